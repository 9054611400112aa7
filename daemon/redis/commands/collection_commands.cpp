// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"

#include "daemon/redis/protocol/glob.h"

#include <algorithm>

namespace dynakv::redis {

Names::Names(const CollectionView &collection, std::span<const QByteArray> words, std::size_t step)
{
    Args names;
    for (std::size_t i = 0; i < words.size(); i += step)
        names.push_back(words[i]);
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    m_all.reserve(names.size());
    for (const std::optional<Item> &stored : collection.findAll(names))
        m_all.push_back({names[m_all.size()], stored});
}

std::size_t Names::indexOf(const QByteArray &name) const
{
    const auto isBefore = [&name](const Named &each) { return each.name < name; };
    return static_cast<std::size_t>(std::ranges::partition_point(m_all, isBefore) - m_all.begin());
}

void removeSpan(const CollectionView &collection, Span span, KeyContext &keyContext, Reply &reply)
{
    if (span.begin < span.end)
        keyContext.editCollection(collection, {.removed = {span}}, reply);
}

Span spanAtEnd(const CollectionView &collection, bool isLast, qint64 count)
{
    const Span all = collection.all();
    return isLast ? Span{collection.moved(all.end, -count, all), all.end}
                  : Span{all.begin, collection.moved(all.begin, count, all)};
}

std::vector<Item> sortedItems(const CollectionView &collection, bool hasNames, bool hasValues,
                              KeyContext &keyContext)
{
    constexpr qsizetype kFrameBytes = 6;
    constexpr qsizetype kSortedItemBytes = 3 * sizeof(Item);
    std::vector<Item> items;
    if (!collection.mayWalk(collection.all()))
        return items;
    qsizetype bytes = 0;
    for (CollectionView::At at = 0; at < collection.end(); at = items.back().next) {
        const Item &item = items.emplace_back(collection.itemAt(at));
        bytes += (hasNames ? kFrameBytes + item.name().size() : 0) +
                 (hasValues ? kFrameBytes + item.value().size() : 0);
        if (bytes > base::limits::kValueBytesMax)
            keyContext.fault = kReplyTooLarge;
        if (keyContext.fault || !keyContext.reserve(kSortedItemBytes))
            return {};
    }
    pages::sortByName(items);
    return items;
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
    if (const auto collection = keyContext.collection(kind, reply))
        reply.integer(collection->count(collection->all()));
}

void removeNamed(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto collection = keyContext.collection(kind, reply);
    if (!collection)
        return;
    CollectionView::Edit edit;
    const Names names(*collection, std::span(args).subspan(2), 1);
    for (const Named &each : names.all()) {
        if (each.stored)
            edit.removed.push_back(each.stored->span());
    }
    reply.integer(std::ssize(edit.removed));
    keyContext.editCollection(*collection, std::move(edit), reply);
}

void scanEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    // Limit for the product of the sizes of pattern and names, which is some milliseconds.
    constexpr qint64 kMatchStepsMax = 8'000'000;
    constexpr qint64 kCountDefault = 10;
    const auto cursor = toCursor(args[2]);
    if (!cursor)
        return reply.error("ERR invalid cursor");
    const auto collection = keyContext.collection(kind, reply);
    if (!collection)
        return;
    QByteArray pattern = "*";
    qint64 wanted = kCountDefault;
    bool hasValues = kind != Collection::Kind::Set;
    for (std::size_t i = 3; i < args.size() && keyContext.exists(); i += 2) {
        if (kind == Collection::Kind::Hash && isWord(args[i], "novalues")) {
            hasValues = false;
            --i;
            continue;
        }
        const auto count = i + 1 < args.size() ? toInteger(args[i + 1]) : 0;
        if (i + 1 < args.size() && isWord(args[i], "match"))
            pattern = args[i + 1];
        else if (!isWord(args[i], "count") || count.value_or(1) < 1)
            return reply.error(kSyntaxError);
        else if (!count)
            return reply.error(kNotAnInteger);
        else
            wanted = *count;
    }
    const QByteArray start = takeLiteralStart(pattern);
    QByteArray found;
    Reply entries(found, false);
    qint64 count = 0;
    qint64 steps = 0;
    // COUNT is a hint, so a huge one gives less than a reply could not hold.
    if (const qint64 entryBytes = keyContext.shownBytes() / std::max<qint64>(collection->end(), 1);
        collection->isLarge())
        wanted = std::min(wanted, 1 + (base::limits::kValueBytesMax / 4 / (entryBytes + 16)));
    const quint64 next = collection->scan(*cursor, wanted, [&](const Item &item) {
        const QByteArray name = item.name();
        if (!name.startsWith(start))
            return;
        steps += pattern.size() > 1 ? qint64{pattern.size()} * (name.size() + 1) : 0;
        if (steps > kMatchStepsMax ||
            !matchesGlob(pattern, QByteArrayView(name).sliced(start.size())))
            return;
        ++count;
        entries.bulk(name);
        if (hasValues)
            entries.bulk(kind == Collection::Kind::Hash ? item.value() : scoreText(item.score()));
    });
    keyContext.addWork(std::min(steps, kMatchStepsMax) / 16);
    if (steps > kMatchStepsMax)
        return reply.error(
            Error(Error::Kind::RequestSize, "ERR the pattern is too long for so many entries"));
    reply.array(2);
    reply.bulk(QByteArray::number(next));
    reply.array(count * (hasValues ? 2 : 1));
    reply.encoded(found);
}

} // namespace dynakv::redis
