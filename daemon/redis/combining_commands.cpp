// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"
#include "daemon/redis/numbers.h"

#include <algorithm>
#include <cmath>

/// The unions, intersections and differences of sets and sorted sets.
namespace dynakv::redis {
namespace {

enum class Combination : quint8 { Union, Intersection, Difference };
enum class Aggregate : quint8 { Sum, Min, Max };

struct Operand
{
    Entries entries = {}; ///< In the order of their names.
    double weight = 1;
};

/// One of these commands, as its words describe it.
struct Combining
{
    Combination combination;
    Collection::Kind kind;
    const Command &command;
    std::vector<Operand> operands = {};
    Aggregate aggregate = Aggregate::Sum;
    bool hasScores = false;
    qint64 limit = 0; ///< For the count. 0: none.

    [[nodiscard]] bool isSorted() const { return kind == Collection::Kind::SortedSet; }
    [[nodiscard]] bool onlyCounts() const { return command.name.endsWith("card"); }
    [[nodiscard]] QByteArray keyCountFault(const Args &args) const;
    bool readOperands(std::span<const QByteArray> names, KeyContext &keyContext, Reply &reply);
    const char *readOptions(std::span<const QByteArray> words);
    void add(const Operand &operand, Entries &result) const;
    Entries result();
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

/// Where a sorted set is wanted, the members of a set have the score 1.
bool Combining::readOperands(std::span<const QByteArray> names, KeyContext &keyContext,
                             Reply &reply)
{
    for (const QByteArray &name : names) {
        keyContext.select(name);
        const bool isSet = keyContext.kind() == Collection::Kind::Set;
        const auto members = keyContext.collection(isSet ? Collection::Kind::Set : kind, reply);
        if (!members)
            return false;
        // A command can name a large key thousands of times.
        keyContext.addWork(keyContext.value().size());
        if (keyContext.hasWorkedTooLong()) {
            keyContext.reachLimit(
                "ERR the transaction handles more than 64 MiB; nothing was changed");
            return false;
        }
        Entries &entries = operands.emplace_back().entries;
        members->forEach(members->all(), [&](const Item &item) {
            entries.push_back({item.name(), {}, isSet ? 1 : item.score()});
        });
        if (!isSet)
            std::ranges::sort(entries, {}, &Entry::name);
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
            if (!isWord(word, "sum") && !isWord(word, "min") && !isWord(word, "max"))
                return kSyntaxError;
            aggregate = isWord(word, "sum")   ? Aggregate::Sum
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

/// Merges \a operand into \a result. Both are in the order of their names.
void Combining::add(const Operand &operand, Entries &result) const
{
    const bool isUnion = combination == Combination::Union;
    Entries merged;
    auto next = operand.entries.begin();
    const auto takeUpTo = [&](const QByteArray *name) {
        for (; next != operand.entries.end() && (name == nullptr || next->name < *name); ++next) {
            if (isUnion)
                merged.push_back({next->name, {}, zeroIfNan(next->score * operand.weight)});
        }
    };
    for (Entry &entry : result) {
        takeUpTo(&entry.name);
        const bool isInBoth = next != operand.entries.end() && next->name == entry.name;
        if (isInBoth) {
            // As in Redis, only a union takes infinity times 0 for 0 here.
            const double product = next++->score * operand.weight;
            const double score = isUnion ? zeroIfNan(product) : product;
            entry.score = aggregate == Aggregate::Sum   ? zeroIfNan(entry.score + score)
                          : aggregate == Aggregate::Min ? std::min(entry.score, score)
                                                        : std::max(entry.score, score);
        }
        if (isUnion || isInBoth == (combination == Combination::Intersection))
            merged.push_back(std::move(entry));
    }
    takeUpTo(nullptr);
    result = std::move(merged);
}

Entries Combining::result()
{
    // Redis begins with the smallest one, and the order of a sum can change its last digit.
    if (combination != Combination::Difference)
        std::ranges::stable_sort(operands, {},
                                 [](const Operand &each) { return each.entries.size(); });
    Entries entries = std::move(operands.front().entries);
    for (Entry &entry : entries)
        entry.score = zeroIfNan(entry.score * operands.front().weight);
    for (const Operand &operand : std::span(operands).subspan(1))
        add(operand, entries);
    if (isSorted())
        std::ranges::stable_sort(entries, {}, &Entry::score);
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
    Entries entries = combining.result();
    const qint64 count = std::ssize(entries);
    if (combining.onlyCounts())
        return reply.integer(combining.limit > 0 ? std::min(count, combining.limit) : count);
    if (!command.has(Command::Stores))
        return tellCombined(combining, entries, reply);
    keyContext.select(args[1]);
    if (keyContext.replace(kind, std::move(entries), reply))
        reply.integer(count);
}

} // namespace

void handlers::sunion(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Union, Collection::Kind::Set, args, keyContext, reply);
}

void handlers::sinter(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Intersection, Collection::Kind::Set, args, keyContext, reply);
}

void handlers::sdiff(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Difference, Collection::Kind::Set, args, keyContext, reply);
}

void handlers::zunion(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Union, Collection::Kind::SortedSet, args, keyContext, reply);
}

void handlers::zinter(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Intersection, Collection::Kind::SortedSet, args, keyContext, reply);
}

void handlers::zdiff(const Args &args, KeyContext &keyContext, Reply &reply)
{
    combine(Combination::Difference, Collection::Kind::SortedSet, args, keyContext, reply);
}

} // namespace dynakv::redis
