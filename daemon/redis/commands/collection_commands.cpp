// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"

#include "daemon/redis/protocol/glob.h"

#include <algorithm>

namespace dynakv::redis {

Names::Names(const CollectionText &collection, std::span<const QByteArray> words, std::size_t step)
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

void removeSpan(const CollectionText &collection, Span span, KeyContext &keyContext, Reply &reply)
{
    if (span.begin < span.end)
        keyContext.editCollection(collection, {.removed = {span}}, reply);
}

Span spanAtEnd(const CollectionText &collection, bool isLast, qint64 count)
{
    const Span all = collection.all();
    return isLast ? Span{collection.moved(all.end, -count, all), all.end}
                  : Span{all.begin, collection.moved(all.begin, count, all)};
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
    CollectionText::Edit edit;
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
    if (!toCursor(args[2]))
        return reply.error("ERR invalid cursor");
    const auto collection = keyContext.collection(kind, reply);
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
    QByteArray found;
    Reply entries(found, false);
    qint64 count = 0;
    qint64 steps = 0;
    collection->forEach(collection->all(), [&](const Item &item) {
        const QByteArray name = item.name();
        if (!name.startsWith(start))
            return;
        steps += pattern.size() > 1 ? qint64{pattern.size()} * (name.size() + 1) : 0;
        if (steps > kMatchStepsMax ||
            !matchesGlob(pattern, QByteArrayView(name).sliced(start.size())))
            return;
        ++count;
        entries.bulk(name);
        if (kind != Collection::Kind::Set)
            entries.bulk(kind == Collection::Kind::Hash ? item.value() : scoreText(item.score()));
    });
    keyContext.addWork(std::min(steps, kMatchStepsMax) / 16);
    if (steps > kMatchStepsMax)
        return reply.error(Error(Error::Kind::RequestSize,
                                 "ERR the pattern is too long for a collection of this size"));
    reply.array(2);
    reply.bulk("0");
    reply.array(count * (kind == Collection::Kind::Set ? 1 : 2));
    reply.encoded(found);
}

} // namespace dynakv::redis
