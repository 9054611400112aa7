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

/// Returns the \a commands of \a change as one, which depends only on the \a rows with these names.
QByteArrayList checkedCommandOf(const RowChange &change, const Collection &stored,
                                const QByteArrayList &rows, std::vector<QByteArrayList> commands)
{
    const QByteArray key = redisNameOf(change);
    const auto &ttlSeconds = change.newKeyTtlSeconds;
    std::vector<RowCondition> conditions{{{"EXISTS", key}, ttlSeconds ? "0" : "1"}};
    for (const QByteArray &name : rows)
        conditions.push_back(conditionOnRow(key, stored, name));
    if (ttlSeconds > 0)
        commands.push_back({"EXPIRE", key, QByteArray::number(*ttlSeconds)});
    // The row is added first, so that an error cannot lose it.
    if (const QByteArray &other = change.otherList; !other.isEmpty() && change.entry) {
        conditions.push_back({{"LPOS", other, change.entry->name, "COUNT", "1"}, "1"});
        commands.push_back({"LREM", other, change.isOtherAtHead ? "1" : "-1", change.entry->name});
    } else if (const Collection::Entry *const moved = change.seenEntry();
               moved && !other.isEmpty()) {
        commands.insert(commands.begin(),
                        {change.isOtherAtHead ? "LPUSH" : "RPUSH", other, moved->name});
    }
    return conditionalCommand(key, conditions, commands);
}

/// Plans a \a command that names its row, and depends only on the \a rows with these names.
RowPlan planCommand(const RowChange &change, const QByteArrayList &command,
                    const Collection &stored, const QByteArrayList &rows)
{
    return {{command}, checkedCommandOf(change, stored, rows, {command})};
}

RowPlan planInsertion(const RowChange &change, const QByteArray &element, const Collection &list)
{
    const QByteArray key = redisNameOf(change);
    const int place =
        change.place == kNoRow ? kNoRow : matchRows(*change.seen, list)[std::size_t(change.place)];
    RowPlan plan;
    if (place == kNoRow) {
        plan = planCommand(change, {change.isAtHead ? "LPUSH" : "RPUSH", key, element}, list, {});
    } else if (const QByteArray &next = list.entries[std::size_t(place)].name;
               std::ranges::count(list.entries, next, &Collection::Entry::name) == 1) {
        plan = planCommand(change, {"LINSERT", key, "BEFORE", next, element}, list, {next});
    } else { // Redis finds a place only by its content.
        const QByteArray mark = unusedElementOf(list);
        plan.commands = {{"LSET", key, QByteArray::number(place), mark},
                         {"LINSERT", key, "BEFORE", mark, element},
                         {"LSET", key, QByteArray::number(place + 1), next}};
    }
    plan.effect.place = place;
    return plan;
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
    return checkedCommandOf(change, list, {old}, commands);
}

RowPlan planListChange(const RowChange &change, const SharedCollection &stored)
{
    const QByteArray key = redisNameOf(change);
    if (change.row == kNoRow)
        return planInsertion(change, change.entry->name, *stored);
    const int row = matchRows(*change.seen, *stored)[std::size_t(change.row)];
    if (row == kNoRow)
        return {.objection = tr("Another client has changed the list. This row is gone, or cannot "
                                "be told from an equal one.")};
    const Collection::Entry &old = stored->entries[std::size_t(row)];
    if (old == change.entry)
        return {};
    RowChange effect = change;
    effect.seen = stored;
    effect.row = row;
    if (old != *change.seenEntry())
        return rowConflict(effect, &old);
    const QByteArray index = QByteArray::number(row);
    const QByteArrayList checked = checkedListCommand(change, *stored, old.name);
    if (change.entry)
        return {.commands = {{"LSET", key, index, change.entry->name}},
                .checkedCommand = checked,
                .effect = effect};
    // Redis removes elements only by their content.
    const QByteArray mark = unusedElementOf(*stored);
    return {.commands = {{"LSET", key, index, mark}, {"LREM", key, "1", mark}},
            .checkedCommand = checked,
            .effect = effect};
}

/// Replaces the named row \a old by \a entry, or deletes it. Without \a needsOld, the user has
/// chosen to replace whatever the row has, so that a busy counter can be set.
RowPlan planReplacement(const RowChange &change, const Collection &stored,
                        const Collection::Entry &old, const std::optional<Collection::Entry> &entry,
                        bool needsOld)
{
    const QByteArray key = redisNameOf(change);
    const auto plan = [&](const QByteArrayList &command) {
        RowPlan planned = planCommand(change, command, stored,
                                      needsOld ? QByteArrayList{old.name} : QByteArrayList());
        planned.effect = {.row = int(&old - stored.entries.data()), .entry = entry};
        return planned;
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
    return planCommand(change, command, stored, {entry.name});
}

RowPlan planNamedChange(const RowChange &change, const SharedCollection &stored)
{
    const Collection::Entry *const seen = change.seenEntry();
    const Collection::Entry *const old = seen ? findEntry(*stored, seen->name) : nullptr;
    std::optional<Collection::Entry> entry = change.entry;
    if (!old && !entry)
        return change.otherList.isEmpty()
                   ? RowPlan()
                   : RowPlan{.objection = tr("Another client has deleted this row.")};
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
    plan.effect = {.row = old ? int(old - stored->entries.data()) : kNoRow, .entry = entry};
    if (old)
        plan.next = {change.key, stored, plan.effect.row, {}, false, change.isForced};
    return plan;
}

} // namespace

RowPlan planRowChange(const RowChange &change, const SharedCollection &stored, bool keyExists)
{
    RowChange wanted = change;
    if (keyExists)
        wanted.newKeyTtlSeconds.reset();
    const bool isList = stored->kind == Collection::Kind::List;
    RowPlan plan = isList ? planListChange(wanted, stored) : planNamedChange(wanted, stored);
    if (!change.otherList.isEmpty() && !plan.commands.empty())
        plan.commands = {checkedCommandOf(wanted, *stored, {}, plan.commands)};
    plan.effect = {
        change.key,          stored, plan.effect.row,   isList ? change.entry : plan.effect.entry,
        change.isAtHead,     false,  plan.effect.place, change.otherList,
        change.isOtherAtHead};
    return plan;
}

RowChange reversalOf(const RowChange &done)
{
    const auto after = std::make_shared<Collection>(*done.seen);
    auto &entries = after->entries;
    RowChange back{.key = done.key,
                   .seen = after,
                   .otherList = done.otherList,
                   .isOtherAtHead = done.isOtherAtHead};
    if (const Collection::Entry *const old = done.seenEntry())
        back.entry = *old;
    if (done.entry && done.row != kNoRow) {
        back.row = done.row;
        entries[std::size_t(done.row)] = *done.entry;
    } else if (done.entry) {
        back.row = done.place != kNoRow ? done.place : done.isAtHead ? 0 : int(entries.size());
        entries.insert(entries.begin() + back.row, *done.entry);
    } else {
        entries.erase(entries.begin() + done.row);
        back.place = done.row < std::ssize(entries) ? done.row : kNoRow;
        back.isAtHead = 2 * done.row < std::ssize(entries);
    }
    return back;
}

} // namespace dynakv::admin
