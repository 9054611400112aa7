// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_condition.h"

#include "shared/base/api/row_script.h"
#include "shared/text/score_text.h"

#include <algorithm>

namespace dynakv::admin {

RowCondition conditionOnRow(const QByteArray &key, const text::Collection &stored,
                            const QByteArray &name)
{
    using enum text::Collection::Kind;
    const auto row = std::ranges::find(stored.entries, name, &text::Collection::Entry::name);
    const bool exists = row != stored.entries.end();
    if (stored.kind == List)
        return {{"LPOS", key, name, "COUNT", "2"}, "1"};
    if (stored.kind == Set)
        return {{"SISMEMBER", key, name}, exists ? "1" : "0"};
    if (stored.kind == SortedSet)
        return {{"ZSCORE", key, name}, exists ? text::scoreText(row->score) : QByteArray()};
    if (exists)
        return {{"HGET", key, name}, row->value};
    return {{"HEXISTS", key, name}, "0"};
}

QByteArrayList ifRowsUnchanged(const QByteArray &key, const text::Collection &stored,
                               const QByteArrayList &rows,
                               const std::vector<QByteArrayList> &commands)
{
    std::vector<RowCondition> conditions{{{"EXISTS", key}, "1"}};
    for (const QByteArray &name : rows)
        conditions.push_back(conditionOnRow(key, stored, name));
    return conditionalCommand(key, conditions, commands);
}

QByteArrayList conditionalCommand(const QByteArray &key,
                                  const std::vector<RowCondition> &conditions,
                                  const std::vector<QByteArrayList> &commands)
{
    QByteArrayList words{"EVAL", base::api::kRowScript, "1", key,
                         QByteArray::number(conditions.size())};
    for (const auto &[command, reply] : conditions)
        words << QByteArray::number(command.size()) << command << reply;
    for (const QByteArrayList &command : commands)
        words << QByteArray::number(command.size()) << command;
    return words;
}

} // namespace dynakv::admin
