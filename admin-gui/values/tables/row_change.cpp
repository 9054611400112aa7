// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/row_change.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/values/editing/value_edit.h"
#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/row_condition.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/text/score_text.h"

#include <QSet>

#include <algorithm>

namespace dynakv::admin {
namespace {

using text::Collection;

QByteArray redisNameOf(const RowChange &change)
{
    return Place::of(change.key).nameOf(change.key);
}

const Collection::Entry *findEntry(const Collection &collection, const QByteArray &name)
{
    const auto found = std::ranges::find(collection.entries, name, &Collection::Entry::name);
    return found == collection.entries.end() ? nullptr : &*found;
}

bool hasSameContent(const Collection::Entry &one, const Collection::Entry &other)
{
    return one.value == other.value && one.score == other.score;
}

RowPlan rowConflict(RowChange forced, const Collection::Entry *stored)
{
    const Collection::Kind kind = forced.seen->kind;
    const RowPart part = kind == Collection::Kind::SortedSet ? RowPart::Score : textPartOf(kind);
    // The user has agreed to replace one element of a list, and not whatever comes to its place.
    forced.isForced = kind != Collection::Kind::List;
    return {.objection = stored ? tr("Another client has changed this row to “%1”.")
                                      .arg(excerptOf(bytesOf(*stored, part)))
                                : tr("Another client has deleted this row."),
            .forced = std::move(forced)};
}

/// Returns the shortest number that is no element of \a list. A long one might not fit into it.
QByteArray unusedElementOf(const Collection &list)
{
    QSet<QByteArrayView> elements;
    for (const Collection::Entry &entry : list.entries)
        elements.insert(entry.name);
    QByteArray unused;
    for (int number = 0; elements.contains(unused); ++number)
        unused = QByteArray::number(number);
    return unused;
}

/// Plans a \a command that names its row, and depends only on the \a rows with these names.
RowPlan planCommand(const QByteArrayList &command, const Collection &stored,
                    const QByteArrayList &rows)
{
    return {{command}, ifRowsUnchanged(command[1], stored, rows, {command})};
}

/// Returns RowPlan::checkedCommand for the change of the element \a old.
QByteArrayList checkedListCommand(const RowChange &change, const Collection &list,
                                  const QByteArray &old)
{
    if (std::ranges::count(list.entries, old, &Collection::Entry::name) > 1)
        return {};
    const QByteArray key = redisNameOf(change);
    std::vector<QByteArrayList> commands;
    if (change.entry)
        commands.push_back({"LINSERT", key, "BEFORE", old, change.entry->name});
    commands.push_back({"LREM", key, "1", old});
    return ifRowsUnchanged(key, list, {old}, commands);
}

RowPlan planListChange(const RowChange &change, const SharedCollection &stored)
{
    const QByteArray key = redisNameOf(change);
    if (change.row == kNoRow)
        return planCommand({change.isAtHead ? "LPUSHX" : "RPUSHX", key, change.entry->name},
                           *stored, {});
    const int row = matchRows(*change.seen, *stored)[std::size_t(change.row)];
    if (row == kNoRow)
        return {.objection = tr("Another client has changed the list. This row is gone, or cannot "
                                "be told from an equal one.")};
    const Collection::Entry &old = stored->entries[std::size_t(row)];
    if (old == change.entry)
        return {};
    if (old != *change.seenEntry())
        return rowConflict({change.key, stored, row, change.entry}, &old);
    const QByteArray index = QByteArray::number(row);
    const QByteArrayList checked = checkedListCommand(change, *stored, old.name);
    if (change.entry)
        return {{{"LSET", key, index, change.entry->name}}, checked};
    // Redis removes elements only by their content.
    const QByteArray mark = unusedElementOf(*stored);
    return {{{"LSET", key, index, mark}, {"LREM", key, "1", mark}}, checked};
}

/// Replaces the named row \a old by \a entry, or deletes it. Without \a needsOld, the user has
/// chosen to replace whatever the row has, so that a busy counter can be set.
RowPlan planReplacement(const RowChange &change, const Collection &stored,
                        const Collection::Entry &old, const std::optional<Collection::Entry> &entry,
                        bool needsOld)
{
    const QByteArray key = redisNameOf(change);
    const auto plan = [&](const QByteArrayList &command) {
        return planCommand(command, stored, needsOld ? QByteArrayList{old.name} : QByteArrayList());
    };
    if (old == entry)
        return {};
    if (stored.kind == Collection::Kind::Set)
        return plan({"SREM", key, old.name});
    if (stored.kind == Collection::Kind::Hash)
        return entry ? plan({"HSET", key, old.name, entry->value}) : plan({"HDEL", key, old.name});
    return entry ? plan({"ZADD", key, text::scoreText(entry->score), old.name})
                 : plan({"ZREM", key, old.name});
}

/// Applies the user's changes of a field that holds JSON to its \a stored value. They win where
/// both have changed the same member only if the user has said so.
std::optional<Collection::Entry> mergedField(const RowChange &change,
                                             const Collection::Entry &stored)
{
    Collection::Entry mine = change.entry.value();
    const QByteArray &seen = change.seenEntry()->value;
    if (mine.name != stored.name || !isJsonTree(seen) || !isJsonTree(stored.value) ||
        !isJsonTree(mine.value))
        return std::nullopt;
    const ValueEdit edit{.base = {.bytes = seen, .version = "seen"},
                         .mine = {mine.value},
                         .prefersMine = change.isForced};
    const auto merged = edit.appliedTo({stored.value});
    if (!merged)
        return std::nullopt;
    mine.value = *merged;
    return mine;
}

RowPlan planAddition(const RowChange &change, const Collection &stored,
                     const Collection::Entry &entry)
{
    const QByteArray key = redisNameOf(change);
    QByteArrayList command{"SADD", key, entry.name};
    if (change.seen->kind == Collection::Kind::Hash)
        command = {"HSETNX", key, entry.name, entry.value};
    else if (change.seen->kind == Collection::Kind::SortedSet)
        command = {"ZADD", key, "NX", text::scoreText(entry.score), entry.name};
    return planCommand(command, stored, {entry.name});
}

} // namespace

RowPlan planRowChange(const RowChange &change, const SharedCollection &stored)
{
    if (stored->kind == Collection::Kind::List)
        return planListChange(change, stored);
    const Collection::Entry *const seen = change.seenEntry();
    const Collection::Entry *const old = seen ? findEntry(*stored, seen->name) : nullptr;
    std::optional<Collection::Entry> entry = change.entry;
    if (!old && !entry)
        return {};
    if (seen && !old && !change.isForced)
        return rowConflict(change, nullptr);
    if (old && entry && hasSameContent(*entry, *seen) && !change.isForced)
        entry = {entry->name, old->value, old->score};
    if (const auto merged =
            old && entry && *old != *seen ? mergedField(change, *old) : std::nullopt)
        return planReplacement(change, *stored, *old, merged, true);
    if (old && *old != *seen && !(entry && hasSameContent(*entry, *old)) && !change.isForced)
        return rowConflict(change, old);
    if (old && (!entry || entry->name == old->name))
        return planReplacement(change, *stored, *old, entry, !change.isForced);
    if (findEntry(*stored, entry->name))
        return {.objection = tr("“%1” already exists.").arg(excerptOf(entry->name))};
    RowPlan plan = planAddition(change, *stored, *entry);
    if (old)
        plan.next = {change.key, stored, int(old - stored->entries.data()),
                     {},         false,  change.isForced};
    return plan;
}

} // namespace dynakv::admin
