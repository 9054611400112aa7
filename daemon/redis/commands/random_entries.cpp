// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/random_entries.h"

#include <QRandomGenerator>

#include <algorithm>
#include <limits>
#include <set>

namespace dynakv::redis {
namespace {

/// The steps that it takes to choose one entry.
constexpr qint64 kStepsPerChoice = 8;
/// The memory of a chosen entry: its Item, and its index in a std::set.
constexpr qsizetype kChoiceBytes = 96;

/// Returns the entries with the \a indexes, which must be in ascending order.
std::vector<Item> entriesAt(const CollectionView &collection, const auto &indexes)
{
    std::vector<Item> entries;
    entries.reserve(indexes.size());
    CollectionView::At at = collection.begin();
    for (qint64 reached = 0; const qint64 index : indexes) {
        const bool isRepeated = index == reached && !entries.empty();
        at = collection.moved(at, index - std::exchange(reached, index), collection.all());
        entries.push_back(isRepeated ? entries.back() : collection.itemAt(at));
    }
    return entries;
}

/// Returns \a count entries in a random order. An entry can come several times. Returns nothing if
/// the reply would be larger than a value.
std::optional<std::vector<Item>> repeatedEntries(const CollectionView &collection, qint64 count,
                                                 bool hasValues, KeyContext &keyContext)
{
    constexpr qsizetype kFrameBytes = 14;
    const qsizetype bytesMax = keyContext.valueBytesMax();
    const qint64 size = collection.count(collection.all());
    if (size > 0 && count > bytesMax / kFrameBytes)
        return std::nullopt;
    if (size == 0 || !collection.takeSteps(kStepsPerChoice * count) ||
        !keyContext.reserve(count * qsizetype{sizeof(qint64) + sizeof(Item)}))
        return std::vector<Item>();
    QRandomGenerator &random = keyContext.random();
    std::vector<qint64> indexes(static_cast<std::size_t>(count));
    std::ranges::generate(indexes, [&] { return random.bounded(size); });
    std::ranges::sort(indexes);
    std::vector<Item> entries = entriesAt(collection, indexes);
    std::shuffle(entries.begin(), entries.end(), random);
    qint64 bytes = 0;
    for (const Item &item : entries)
        bytes += item.nameJson.size() + (hasValues ? item.valueJson.size() : 0) + kFrameBytes;
    if (bytes > bytesMax)
        return std::nullopt;
    if (!keyContext.reserve(bytes))
        entries.clear();
    return entries;
}

/// Returns the error for the words behind the key, or null.
const char *faultOfCount(Collection::Kind kind, const Args &args, std::optional<qint64> count)
{
    constexpr qint64 kMax = std::numeric_limits<qint64>::max();
    if (kind == Collection::Kind::Set && args.size() > 3)
        return kSyntaxError;
    if (!count)
        return kNotAnInteger;
    if (*count < -kMax)
        return "ERR value is out of range, value must between -9223372036854775807 and "
               "9223372036854775807";
    if (args.size() <= 3)
        return nullptr;
    if (args.size() > 4 ||
        !isWord(args[3], kind == Collection::Kind::Hash ? "withvalues" : "withscores"))
        return kSyntaxError;
    return std::abs(*count) > kMax / 2 ? "ERR value is out of range" : nullptr;
}

} // namespace

std::vector<Item> randomEntries(const CollectionView &collection, qint64 count,
                                KeyContext &keyContext)
{
    // The algorithm of Floyd needs one random number for each entry that it chooses.
    const qint64 size = collection.count(collection.all());
    if (!collection.takeSteps(kStepsPerChoice * std::min(count, size)) ||
        !keyContext.reserve(kChoiceBytes * std::min(count, size)))
        return {};
    std::set<qint64> indexes;
    for (qint64 last = size - std::min(count, size); last < size; ++last) {
        if (!indexes.insert(keyContext.random().bounded(last + 1)).second)
            indexes.insert(last);
    }
    return entriesAt(collection, indexes);
}

void tellRandomEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext,
                       Reply &reply)
{
    const bool hasCount = args.size() > 2;
    const bool hasValues = args.size() > 3;
    const auto count = hasCount ? toInteger(args[2]) : 1;
    if (const char *const fault = faultOfCount(kind, args, count))
        return reply.error(fault);
    const auto collection = keyContext.collection(kind, reply);
    if (!collection)
        return;
    const auto chosen = *count < 0 ? repeatedEntries(*collection, -*count, hasValues, keyContext)
                                   : randomEntries(*collection, *count, keyContext);
    if (!chosen)
        return reply.error(kReplyTooLarge);
    const bool hasPairs = hasValues && reply.isResp3();
    if (hasCount)
        reply.array(std::ssize(*chosen) * (hasValues && !hasPairs ? 2 : 1));
    else if (chosen->empty())
        reply.null();
    for (const Item &item : *chosen) {
        if (hasPairs)
            reply.array(2);
        reply.bulk(item.name());
        if (hasValues && kind == Collection::Kind::Hash)
            reply.bulk(item.value());
        else if (hasValues)
            reply.score(item.score());
    }
}

} // namespace dynakv::redis
