// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_edit.h"

#include "admin-gui/values/tables/row_condition.h"
#include "shared/text/collection.h"
#include "shared/text/json_text.h"
#include "shared/text/line_diff.h"
#include "shared/text/merge_patch.h"
#include "shared/text/strict_json.h"

#include <QHash>
#include <QLocale>
#include <QSet>

#include <algorithm>

/// Describes an edit as an update, which a node applies to the value that it has then.
namespace dynakv::admin {
namespace {

using RedisCommands = std::vector<QByteArrayList>;

/// Returns the members of a merge patch from the object \a from to the object \a to.
QByteArrayList patchMembers(const text::JsonMember &from, const text::JsonMember &to)
{
    QHash<QByteArray, const text::JsonMember *> left;
    for (const text::JsonMember &member : from.parts)
        left.insert(member.name, &member);
    QByteArrayList members;
    const auto add = [&members](const text::JsonMember &member, const QByteArray &json) {
        members += text::toJsonString(member.name) + ':' + json;
    };
    for (const text::JsonMember &member : to.parts) {
        const text::JsonMember *const old = left.take(member.name);
        if (old && old->text.startsWith('{') && member.text.startsWith('{')) {
            if (const QByteArrayList inner = patchMembers(*old, member); !inner.isEmpty())
                add(member, '{' + inner.join(',') + '}');
        } else if (!old || text::compactJson(old->text) != text::compactJson(member.text)) {
            add(member, member.text.toByteArray());
        }
    }
    for (const text::JsonMember *removed : std::as_const(left))
        add(*removed, "null");
    return members;
}

/// Returns nothing unless both texts are objects.
std::optional<QByteArray> patchBetween(const QByteArray &from, const QByteArray &to)
{
    const auto one = text::parseJsonMembers(QByteArrayView(from).trimmed(), text::kJsonDepthMax);
    const auto other = text::parseJsonMembers(QByteArrayView(to).trimmed(), text::kJsonDepthMax);
    if (!one || !other)
        return std::nullopt;
    return '{' + patchMembers(*one, *other).join(',') + '}';
}

RedisCommands commandsByName(const QByteArray &name, const text::Collection &from,
                             const text::Collection &to)
{
    using enum text::Collection::Kind;
    QByteArrayList add{from.kind == Hash ? "HSET" : from.kind == Set ? "SADD" : "ZADD", name};
    QByteArrayList remove{from.kind == Hash ? "HDEL" : from.kind == Set ? "SREM" : "ZREM", name};
    QHash<QByteArray, const text::Collection::Entry *> left;
    for (const text::Collection::Entry &entry : from.entries)
        left.insert(entry.name, &entry);
    for (const text::Collection::Entry &entry : to.entries) {
        if (const auto *const old = left.take(entry.name); old && *old == entry)
            continue;
        if (from.kind == SortedSet)
            add += QByteArray::number(entry.score, 'g', QLocale::FloatingPointShortest);
        add += entry.name;
        if (from.kind == Hash)
            add += entry.value;
    }
    remove += left.keys();
    // A key loses its expiry with its last entry, so new entries come first.
    RedisCommands commands{add, remove};
    std::erase_if(commands, [](const QByteArrayList &words) { return words.size() == 2; });
    return commands;
}

/// Finds each place by an element that the list has only once.
RedisCommands commandsForList(const QByteArray &name, const text::Collection &from,
                              const text::Collection &to)
{
    constexpr qsizetype commandsMax = 1000; // The limit of a MULTI.
    const auto elementsOf = [](const text::Collection &list) {
        QByteArrayList elements;
        for (const text::Collection::Entry &entry : list.entries)
            elements += entry.name;
        return elements;
    };
    const QByteArrayList before = elementsOf(from);
    const QByteArrayList after = elementsOf(to);
    RedisCommands commands;
    for (const text::Difference &each : text::differencesOf(before, after)) {
        if (std::ssize(commands) + each.leftCount + each.rightCount > commandsMax)
            return {};
        const QByteArrayList added = after.mid(each.right, each.rightCount);
        if (each.left == before.size()) {
            commands.push_back(QByteArrayList{"RPUSH", name} + added);
            continue;
        }
        const QByteArrayList removed = before.mid(each.left, each.leftCount);
        const QByteArray &pivot = before[each.left];
        const bool isPivotUnique = before.count(pivot) == 1 && after.count(pivot) == 1;
        if (removed.isEmpty() && !isPivotUnique)
            return {};
        for (const QByteArray &element : added)
            commands.push_back({"LINSERT", name, "BEFORE", pivot, element});
        for (const QByteArray &element : removed) {
            if (before.count(element) > 1 || after.contains(element))
                return {};
            commands.push_back({"LREM", name, "1", element});
        }
    }
    return commands;
}

/// Returns the names of the rows that differ, or that only one side has.
QSet<QByteArray> changedRows(const text::Collection &from, const text::Collection &to)
{
    QHash<QByteArray, const text::Collection::Entry *> left;
    for (const text::Collection::Entry &entry : from.entries)
        left.insert(entry.name, &entry);
    QSet<QByteArray> names;
    for (const text::Collection::Entry &entry : to.entries)
        if (const auto *const old = left.take(entry.name); !old || *old != entry)
            names += entry.name;
    return names + QSet<QByteArray>(left.keyBegin(), left.keyEnd());
}

} // namespace

std::optional<QByteArray> ValueEdit::patchFor(const client::Value &stored,
                                              const QByteArray &merged) const
{
    const auto patch =
        stored.isRaw || isWhole ? std::nullopt : patchBetween(base.bytes, mine.bytes);
    if (!patch)
        return std::nullopt;
    // A patch replaces an array as a whole, and takes null for a removal.
    const auto patched = text::mergePatch(stored.bytes, *patch);
    return patched && patchBetween(*patched, merged) == QByteArray("{}") ? patch : std::nullopt;
}

QByteArrayList ValueEdit::checkedCommandFor(const QByteArray &name, const client::Value &stored,
                                            const QByteArray &merged) const
{
    using text::Collection;
    constexpr qsizetype wordsMax = 2002; // A script has little time, and a small stack.
    const RedisCommands commands = commandsFor(name, stored, merged);
    const auto isLong = [](const QByteArrayList &words) { return words.size() > wordsMax; };
    if (commands.empty() || std::ranges::any_of(commands, isLong))
        return {};
    const Collection::Kind kind = *text::tableKindOf(stored.contentType);
    const Collection from = *Collection::fromJson(kind, stored.bytes);
    QSet<QByteArray> rows;
    if (kind == Collection::Kind::List) {
        for (const QByteArrayList &words : commands)
            if (words[0] != "RPUSH")
                rows += words[3]; // The pivot of LINSERT, or the element of LREM.
    } else {
        rows = changedRows(from, *Collection::fromJson(kind, merged));
        // Where both sides have changed a row, the user has chosen to replace whatever it has.
        if (const auto seen = Collection::fromJson(kind, base.bytes))
            rows -= changedRows(*seen, from);
    }
    return ifRowsUnchanged(name, from, rows.values(), commands);
}

std::vector<QByteArrayList> commandsFor(const QByteArray &name, const client::Value &stored,
                                        const QByteArray &merged)
{
    const auto kind = text::tableKindOf(stored.contentType);
    if (!kind)
        return {};
    const auto from = text::Collection::fromJson(*kind, stored.bytes);
    const auto to = text::Collection::fromJson(*kind, merged);
    if (!from || !to)
        return {};
    return kind == text::Collection::Kind::List ? commandsForList(name, *from, *to)
                                                : commandsByName(name, *from, *to);
}

} // namespace dynakv::admin
