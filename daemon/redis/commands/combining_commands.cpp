// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"
#include "daemon/redis/protocol/numbers.h"

#include <algorithm>
#include <cmath>
#include <map>

/// The unions, intersections and differences of sets and sorted sets.
namespace dynakv::redis {
namespace {

enum class Combination : quint8 { Union, Intersection, Difference };
enum class Aggregate : quint8 { Sum, Min, Max };

struct Operand
{
    CollectionView members;
    qint64 size = 0;
    double weight = 1;
};

/// One of these commands, as its words describe it.
struct Combining
{
    Combination combination;
    Collection::Kind kind;
    const Command &command;
    std::vector<Operand> operands = {};
    qint64 allMembers = 0; ///< The sum of the sizes of the different operands.
    Aggregate aggregate = Aggregate::Sum;
    bool countsOperands = false; ///< Each member has the score 1 in each of them.
    bool hasScores = false;
    qint64 limit = 0; ///< For the count. 0: none.

    [[nodiscard]] bool isSorted() const { return kind == Collection::Kind::SortedSet; }
    [[nodiscard]] bool onlyCounts() const { return command.name.endsWith("card"); }
    [[nodiscard]] QByteArray keyCountFault(const Args &args) const;
    bool readOperands(std::span<const QByteArray> names, KeyContext &keyContext, Reply &reply);
    const char *readOptions(std::span<const QByteArray> words);
    bool add(const Operand &operand, bool isFirst, Entries &result, KeyContext &keyContext) const;
    std::optional<Entries> result(KeyContext &keyContext);
};

double zeroIfNan(double number)
{
    return std::isnan(number) ? 0 : number;
}

QByteArray Combining::keyCountFault(const Args &args) const
{
    const auto count = toInteger(args[command.has(Command::Stores) ? 2 : 1]);
    if (!isSorted())
        return count > 0 ? "ERR Number of keys can't be greater than number of args"
                         : "ERR numkeys should be greater than 0";
    if (!count)
        return kNotAnInteger;
    return *count > 0 ? QByteArray(kSyntaxError)
                      : "ERR at least 1 input key is needed for '" + command.name.toByteArray() +
                            "' command";
}

bool Combining::readOperands(std::span<const QByteArray> names, KeyContext &keyContext,
                             Reply &reply)
{
    std::map<QByteArray, qint64> sizes;
    for (const QByteArray &name : names) {
        keyContext.select(name);
        const bool isSet = keyContext.kind() == Collection::Kind::Set;
        const auto members = keyContext.collection(isSet ? Collection::Kind::Set : kind, reply);
        if (!members)
            return false;
        // A command can name a large key thousands of times. Pages have a limit of their own.
        const auto [size, isNew] = sizes.try_emplace(name);
        keyContext.addWork(isNew && members->isLarge() ? 0 : keyContext.shownBytes());
        if (keyContext.hasWorkedTooLong()) {
            keyContext.reachLimit(Error::unchanged(Error::Kind::TransactionLimit,
                                                   "ERR the transaction handles more than 64 MiB"));
            return false;
        }
        if (isNew) {
            size->second = members->count(members->all());
            allMembers += size->second;
        }
        operands.push_back({*members, size->second});
    }
    return true;
}

/// Returns the error for the options, or null.
const char *Combining::readOptions(std::span<const QByteArray> words)
{
    const bool takesWeights = isSorted() && !onlyCounts() && combination != Combination::Difference;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const std::size_t left = words.size() - i - 1;
        if (takesWeights && isWord(words[i], "weights") && left >= operands.size()) {
            for (Operand &operand : operands) {
                const auto weight = toScore(words[++i]);
                if (!weight)
                    return "ERR weight value is not a float";
                operand.weight = *weight;
            }
        } else if (takesWeights && isWord(words[i], "aggregate") && left > 0) {
            const QByteArray &word = words[++i];
            countsOperands = isWord(word, "count");
            const bool isSum = countsOperands || isWord(word, "sum");
            if (!isSum && !isWord(word, "min") && !isWord(word, "max"))
                return kSyntaxError;
            aggregate = isSum                 ? Aggregate::Sum
                        : isWord(word, "min") ? Aggregate::Min
                                              : Aggregate::Max;
        } else if (!onlyCounts() && !command.has(Command::Stores) &&
                   isWord(words[i], "withscores")) {
            hasScores = true;
        } else if (!onlyCounts() || !isWord(words[i], "limit") || left == 0) {
            return kSyntaxError;
        } else if (limit = toInteger(words[++i]).value_or(-1); limit < 0) {
            return "ERR LIMIT can't be negative";
        }
    }
    return nullptr;
}

/// Merges \a operand into \a result, which is in the order of its names. Only the result is
/// unpacked. Returns false if there is no memory.
bool Combining::add(const Operand &operand, bool isFirst, Entries &result,
                    KeyContext &keyContext) const
{
    const bool addsNew = isFirst || combination == Combination::Union;
    // Where a sorted set is wanted, the members of a set have the score 1.
    const bool isSet = operand.members.kind() == Collection::Kind::Set;
    const std::size_t oldSize = result.size();
    std::vector<bool> isInBoth(oldSize);
    // A small set has its members in the order of their names too.
    const bool isInOrder = isSet && !operand.members.isLarge();
    const auto scoreOf = [&](const Item &item) {
        // As in Redis, an intersection takes infinity times 0 for 0 only in its first operand.
        const double product = (isSet || countsOperands ? 1 : item.score()) * operand.weight;
        return addsNew ? zeroIfNan(product) : product;
    };
    const auto merge = [&](std::size_t index, double score) {
        isInBoth[index] = true;
        double &held = result[index].score;
        held = aggregate == Aggregate::Sum   ? zeroIfNan(held + score)
               : aggregate == Aggregate::Min ? std::min(held, score)
                                             : std::max(held, score);
    };
    constexpr qint64 kItemsPerSearch = 16;
    const bool searches = operand.members.isLarge() && !addsNew &&
                          std::ssize(result) * kItemsPerSearch < operand.size;
    for (std::size_t i = 0; searches && i < oldSize; ++i) {
        if (const auto item = operand.members.findAll({&result[i].name, 1}, false).front())
            merge(i, scoreOf(*item));
    }
    std::size_t index = 0;
    for (CollectionView::At at = operand.members.begin();
         !searches && at < operand.members.end();) {
        const Item item = operand.members.itemAt(at);
        at = item.next;
        const QByteArray name = item.name();
        const auto old = std::span(result).first(oldSize);
        if (!isInOrder) {
            index = static_cast<std::size_t>(std::ranges::lower_bound(old, name, {}, &Entry::name) -
                                             old.begin());
        }
        while (index < oldSize && old[index].name < name)
            ++index;
        if (index < oldSize && old[index].name == name) {
            merge(index, scoreOf(item));
        } else if (addsNew) {
            if (!keyContext.reserve(copiedBytesOf(name)))
                return false;
            result.push_back({name, {}, scoreOf(item)});
        }
    }
    if (addsNew) {
        const auto added = result.begin() + static_cast<std::ptrdiff_t>(oldSize);
        if (!isInOrder)
            std::ranges::sort(added, result.end(), {}, &Entry::name);
        std::ranges::inplace_merge(result, added, {}, &Entry::name);
        return true;
    }
    std::size_t kept = 0;
    for (std::size_t i = 0; i < oldSize; ++i) {
        if (isInBoth[i] == (combination == Combination::Intersection))
            std::swap(result[kept++], result[i]);
    }
    result.resize(kept);
    return true;
}

/// Returns nothing if there is no memory.
std::optional<Entries> Combining::result(KeyContext &keyContext)
{
    // An Entry, and the buffer for merging it or for writing it as JSON.
    constexpr qsizetype kMemberBytes = 96;
    // Redis begins with the smallest one, and the order of a sum can change its last digit.
    if (combination != Combination::Difference)
        std::ranges::stable_sort(operands, {}, &Operand::size);
    const qint64 sizeMax = combination == Combination::Union ? allMembers : operands.front().size;
    if (!keyContext.reserve(sizeMax * kMemberBytes))
        return std::nullopt;
    Entries entries;
    entries.reserve(static_cast<std::size_t>(sizeMax));
    for (const Operand &operand : operands) {
        if (!add(operand, &operand == &operands.front(), entries, keyContext))
            return std::nullopt;
    }
    if (isSorted())
        std::ranges::sort(entries, Collection::isBefore);
    for (Entry &entry : isSorted() ? std::span<Entry>() : entries)
        entry.score = 0; // Otherwise the set would be stored in the order of these.
    return entries;
}

void tellCombined(const Combining &combining, const Entries &entries, Reply &reply)
{
    const bool isFlat = combining.hasScores && !reply.isResp3();
    if (combining.isSorted())
        reply.array(std::ssize(entries) * (isFlat ? 2 : 1));
    else
        reply.set(std::ssize(entries));
    for (const Entry &entry : entries) {
        if (combining.hasScores && !isFlat)
            reply.array(2);
        reply.bulk(entry.name);
        if (combining.hasScores)
            reply.score(entry.score);
    }
}

void combine(Combination combination, Collection::Kind kind, const Args &args,
             KeyContext &keyContext, Reply &reply)
{
    const Command &command = *findCommand(args[0]);
    Combining combining{combination, kind, command};
    const std::size_t first =
        1U + (command.has(Command::Stores) ? 1U : 0U) + (command.has(Command::Counted) ? 1U : 0U);
    const std::size_t end = command.keysEnd(args);
    if (end == 0)
        return reply.error(combining.keyCountFault(args));
    // Redis checks the options first for sets, and the kinds first for sorted sets.
    const auto options = std::span(args).subspan(end);
    const char *fault = combining.isSorted() ? nullptr : combining.readOptions(options);
    if (fault == nullptr &&
        !combining.readOperands(std::span(args).first(end).subspan(first), keyContext, reply))
        return;
    if (fault = combining.isSorted() ? combining.readOptions(options) : fault; fault != nullptr)
        return reply.error(fault);
    auto entries = combining.result(keyContext);
    if (!entries)
        return;
    const qint64 count = std::ssize(*entries);
    if (combining.onlyCounts())
        return reply.integer(combining.limit > 0 ? std::min(count, combining.limit) : count);
    if (!command.has(Command::Stores))
        return tellCombined(combining, *entries, reply);
    keyContext.select(args[1]);
    if (keyContext.replace(kind, *std::move(entries), reply))
        reply.integer(count);
}

} // namespace

namespace handlers {

void sunion(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Union, Collection::Kind::Set, args, keyContext, reply);
}

void sinter(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Intersection, Collection::Kind::Set, args, keyContext, reply);
}

void sdiff(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Difference, Collection::Kind::Set, args, keyContext, reply);
}

void zunion(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Union, Collection::Kind::SortedSet, args, keyContext, reply);
}

void zinter(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Intersection, Collection::Kind::SortedSet, args, keyContext, reply);
}

void zdiff(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Difference, Collection::Kind::SortedSet, args, keyContext, reply);
}

std::span<const Command> combiningCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"sdiff", -2, 0, 1, 1, sdiff},
        {"sdiffstore", -3, Writes | Stores, 1, 1, sdiff},
        {"sinter", -2, 0, 1, 1, sinter},
        {"sintercard", -3, Counted, 2, 1, sinter},
        {"sinterstore", -3, Writes | Stores, 1, 1, sinter},
        {"sunion", -2, 0, 1, 1, sunion},
        {"sunionstore", -3, Writes | Stores, 1, 1, sunion},
        {"zdiff", -3, Counted, 2, 1, zdiff},
        {"zdiffstore", -4, Writes | Counted | Stores, 1, 1, zdiff},
        {"zinter", -3, Counted, 2, 1, zinter},
        {"zintercard", -3, Counted, 2, 1, zinter},
        {"zinterstore", -4, Writes | Counted | Stores, 1, 1, zinter},
        {"zunion", -3, Counted, 2, 1, zunion},
        {"zunionstore", -4, Writes | Counted | Stores, 1, 1, zunion},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
