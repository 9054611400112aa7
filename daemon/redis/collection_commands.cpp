// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"

#include "daemon/redis/glob.h"

#include <QSet>

#include <algorithm>

namespace dynakv::redis {

NameIndex::NameIndex(const Entries &entries, std::size_t lookups)
    : m_entries(entries)
{
    constexpr std::size_t kSearchesMax = 16;
    if (lookups <= kSearchesMax)
        return;
    m_table.emplace().reserve(std::ssize(entries));
    for (std::size_t i = 0; i < entries.size(); ++i)
        m_table->insert(entries[i].name, i);
}

std::optional<std::size_t> NameIndex::find(const QByteArray &name) const
{
    const std::size_t index =
        m_table ? m_table->value(name, m_entries.size())
                : static_cast<std::size_t>(std::ranges::find(m_entries, name, &Entry::name) -
                                           m_entries.begin());
    return index < m_entries.size() ? std::optional(index) : std::nullopt;
}

void NameIndex::add(Entries &entries, Entry entry)
{
    if (m_table)
        m_table->insert(entry.name, entries.size());
    entries.push_back(std::move(entry));
}

const Entry *findEntry(const Collection &collection, const QByteArray &name)
{
    const auto index = NameIndex(collection.entries, 1).find(name);
    return index ? &collection.entries[*index] : nullptr;
}

Span Span::ofIndexes(qint64 first, qint64 last, std::size_t size)
{
    const auto count = static_cast<qint64>(size);
    first = std::max<qint64>(first < 0 ? first + count : first, 0);
    last = std::min(last < 0 ? last + count : last, count - 1);
    return first > last ? Span()
                        : Span{static_cast<std::size_t>(first), static_cast<std::size_t>(last + 1)};
}

void removeSpan(Span span, KeyContext &keyContext, Reply &reply)
{
    keyContext.editCollection({}, reply, [span](Entries &entries) {
        const auto begin = entries.begin() + static_cast<std::ptrdiff_t>(span.begin);
        entries.erase(begin, begin + span.size());
        return span.size() > 0;
    });
}

std::optional<qint64> readPopCount(const QByteArray &text, Reply &reply)
{
    const auto count = toInteger(text);
    if (count && *count >= 0)
        return count;
    reply.error("ERR value is out of range, must be positive");
    return std::nullopt;
}

void tellSize(Collection::Kind kind, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const collection = keyContext.collection(kind, reply))
        reply.integer(std::ssize(collection->entries));
}

void removeNamed(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.collection(kind, reply))
        return;
    const QSet<QByteArray> names(args.begin() + 2, args.end());
    std::size_t removed = 0;
    keyContext.editCollection({}, reply, [&](Entries &entries) {
        removed =
            std::erase_if(entries, [&](const Entry &each) { return names.contains(each.name); });
        return removed > 0;
    });
    reply.integer(static_cast<qint64>(removed));
}

void scanEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    // Limit for the product of the sizes of pattern and names, which is some milliseconds.
    constexpr qint64 kMatchStepsMax = 8'000'000;
    if (!toCursor(args[2]))
        return reply.error("ERR invalid cursor");
    const Collection *const collection = keyContext.collection(kind, reply);
    if (!collection)
        return;
    QByteArray pattern = "*";
    for (std::size_t i = 3; i < args.size() && keyContext.exists(); i += 2) {
        const auto count = i + 1 < args.size() ? toInteger(args[i + 1]) : 0;
        if (i + 1 < args.size() && isWord(args[i], "match"))
            pattern = args[i + 1];
        else if (!isWord(args[i], "count") || count.value_or(1) < 1)
            return reply.error(kSyntaxError);
        else if (!count)
            return reply.error(kNotAnInteger);
    }
    const QByteArray start = takeLiteralStart(pattern);
    std::vector<const Entry *> found;
    qint64 steps = 0;
    for (const Entry &entry : collection->entries) {
        if (!entry.name.startsWith(start))
            continue;
        steps += pattern.size() > 1 ? qint64{pattern.size()} * (entry.name.size() + 1) : 0;
        if (steps > kMatchStepsMax)
            return reply.error("ERR the pattern is too long for a collection of this size");
        if (matchesGlob(pattern, QByteArrayView(entry.name).sliced(start.size())))
            found.push_back(&entry);
    }
    keyContext.addWork(steps / 16);
    reply.array(2);
    reply.bulk("0");
    reply.array(std::ssize(found) * (kind == Collection::Kind::Set ? 1 : 2));
    for (const Entry *const entry : found) {
        reply.bulk(entry->name);
        if (kind != Collection::Kind::Set)
            reply.bulk(kind == Collection::Kind::Hash ? entry->value : scoreText(entry->score));
    }
}

} // namespace dynakv::redis
