// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"
#include "daemon/redis/protocol/numbers.h"
#include "daemon/redis/commands/random_entries.h"
#include "daemon/redis/commands/sorted_set_range.h"

#include <algorithm>
#include <cmath>

namespace dynakv::redis {
namespace {

constexpr auto kSortedSet = Collection::Kind::SortedSet;

/// The options of ZADD.
struct AddOptions
{
    bool ifMissing = false;
    bool ifPresent = false;
    bool ifGreater = false;
    bool ifLess = false;
    bool countsChanges = false;
    bool increments = false;

    /// Takes \a word if it is an option.
    bool take(const QByteArray &word)
    {
        bool *const option = isWord(word, "nx")     ? &ifMissing
                             : isWord(word, "xx")   ? &ifPresent
                             : isWord(word, "gt")   ? &ifGreater
                             : isWord(word, "lt")   ? &ifLess
                             : isWord(word, "ch")   ? &countsChanges
                             : isWord(word, "incr") ? &increments
                                                    : nullptr;
        return option != nullptr && (*option = true);
    }
    /// Returns the error for these options before so many \a words, or null.
    [[nodiscard]] const char *faultWith(std::size_t words) const
    {
        if (words == 0 || words % 2 != 0)
            return kSyntaxError;
        if (ifMissing && ifPresent)
            return "ERR XX and NX options at the same time are not compatible";
        if (int{ifGreater} + int{ifLess} + int{ifMissing} > 1)
            return "ERR GT, LT, and/or NX options at the same time are not compatible";
        return increments && words > 2 ? "ERR INCR option supports a single increment-element pair"
                                       : nullptr;
    }
};

/// What ZADD has done.
struct Additions
{
    qint64 added = 0;
    qint64 changed = 0;
    std::optional<double> lastScore = {}; ///< Nothing if the options have ruled the member out.

    /// \a held: the score of the member, or nothing if it is missing.
    void apply(const AddOptions &options, double wanted, std::optional<double> &held)
    {
        if (held ? options.ifMissing : options.ifPresent)
            return;
        if (!held) {
            lastScore = held = wanted;
            ++added;
            return;
        }
        const double score = options.increments ? *held + wanted : wanted;
        if ((options.ifLess && score >= *held) || (options.ifGreater && score <= *held))
            return;
        lastScore = score;
        if (score != *held && !std::isnan(score)) {
            held = score;
            ++changed;
        }
    }
    /// Returns the edit for the \a pairs of scores and members. \a wanted has those scores.
    CollectionView::Edit editFor(const AddOptions &options, const CollectionView &members,
                                 std::span<const QByteArray> pairs,
                                 const std::vector<double> &wanted)
    {
        const Names names(members, pairs.subspan(1), 2);
        std::vector<std::optional<double>> scores;
        for (const Named &each : names.all())
            scores.push_back(each.stored ? std::optional(each.stored->score()) : std::nullopt);
        std::vector<bool> isChanged(scores.size());
        for (std::size_t i = 0; i < wanted.size(); ++i) {
            const std::size_t index = names.indexOf(pairs[2 * i + 1]);
            const qint64 before = added + changed;
            apply(options, wanted[i], scores[index]);
            isChanged[index] = isChanged[index] || added + changed > before;
        }
        CollectionView::Edit edit;
        for (std::size_t i = 0; i < scores.size(); ++i) {
            const Named &each = names.all()[i];
            if (isChanged[i])
                edit.added.push_back({each.name, {}, *scores[i]});
            if (isChanged[i] && each.stored)
                edit.removed.push_back(each.stored->span());
        }
        return edit;
    }
};

void addMembers(AddOptions options, const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto words = std::span(args).subspan(2);
    while (!words.empty() && options.take(words.front()))
        words = words.subspan(1);
    if (const char *const fault = options.faultWith(words.size()))
        return reply.error(fault);
    std::vector<double> wanted;
    for (std::size_t i = 0; i < words.size(); i += 2) {
        const auto score = toScore(words[i]);
        if (!score)
            return reply.error(kNotAFloat);
        wanted.push_back(*score);
    }
    Additions done;
    const auto members = keyContext.collection(kSortedSet, reply);
    if (!members ||
        !keyContext.editCollection(*members, done.editFor(options, *members, words, wanted), reply))
        return;
    if (!options.increments)
        reply.integer(done.added + (options.countsChanges ? done.changed : 0));
    else if (!done.lastScore)
        reply.null();
    else if (std::isnan(*done.lastScore))
        reply.error("ERR resulting score is not a number (NaN)");
    else
        reply.score(*done.lastScore);
}

/// How the members of a reply have their scores.
enum class Scores : quint8 { None, Flat, Pairs };

void tellMembers(const CollectionView &members, Span span, bool isReverse, Scores scores,
                 Reply &reply)
{
    reply.array(members.count(span) * (scores == Scores::Flat ? 2 : 1));
    visitSpan(members, span, isReverse, [&](const Item &item) {
        if (scores == Scores::Pairs)
            reply.array(2);
        reply.bulk(item.name());
        if (scores != Scores::None)
            reply.score(item.score());
    });
}

/// The options of ZRANGE. Its older forms have the first two in their names.
struct RangeOptions
{
    std::optional<bool> isReverse = {};
    std::optional<RangeKind> kind = {};
    bool isStored = false;
    bool hasScores = false;
    qint64 offset = 0;
    qint64 limit = -1; ///< Negative: all.

    /// Returns the error for the options in \a args, or null.
    const char *read(std::span<const QByteArray> args)
    {
        for (std::size_t i = 4; i < args.size(); ++i) {
            if (isWord(args[i], "withscores") && !isStored) {
                hasScores = true;
            } else if (isWord(args[i], "limit") && i + 2 < args.size()) {
                const auto skipped = toInteger(args[++i]);
                const auto count = toInteger(args[++i]);
                if (!skipped || !count)
                    return kNotAnInteger;
                offset = *skipped;
                limit = *count;
            } else if (isWord(args[i], "rev") && !isReverse) {
                isReverse = true;
            } else if (isWord(args[i], "byscore") && !kind) {
                kind = RangeKind::Score;
            } else if (isWord(args[i], "bylex") && !kind) {
                kind = RangeKind::Lex;
            } else {
                return kSyntaxError;
            }
        }
        kind = kind.value_or(RangeKind::Rank);
        if (limit != -1 && kind == RangeKind::Rank)
            return "ERR syntax error, LIMIT is only supported in combination with either BYSCORE "
                   "or BYLEX";
        return hasScores && kind == RangeKind::Lex
                   ? "ERR syntax error, WITHSCORES not supported in combination with BYLEX"
                   : nullptr;
    }
    /// Returns the part of \a span that LIMIT chooses.
    [[nodiscard]] Span limited(const CollectionView &members, Span span) const
    {
        if (offset < 0)
            return {};
        if (isReverse == true) {
            const auto end = members.moved(span.end, -offset, span);
            return {limit < 0 ? span.begin : members.moved(end, -limit, span), end};
        }
        const auto begin = members.moved(span.begin, offset, span);
        return {begin, limit < 0 ? span.end : members.moved(begin, limit, span)};
    }
};

/// Calls \a use with the selected sorted set and the members that \a args choose, or answers with
/// an error. The bounds are the third and the fourth word.
void useRange(RangeOptions &options, std::span<const QByteArray> args, KeyContext &keyContext,
              Reply &reply, const auto &use)
{
    if (const char *const fault = options.read(args))
        return reply.error(fault);
    const bool isReverse = options.isReverse == true;
    const bool isByRank = options.kind == RangeKind::Rank;
    const bool isUpperFirst = isReverse && !isByRank;
    const auto range = SortedSetRange::read(*options.kind, args[isUpperFirst ? 3 : 2],
                                            args[isUpperFirst ? 2 : 3], reply);
    const auto members = range ? keyContext.collection(kSortedSet, reply) : std::nullopt;
    if (!members)
        return;
    const Span whole = range->in(*members, isReverse);
    use(*members, isByRank ? whole : options.limited(*members, whole));
}

void tellRange(RangeOptions options, const Args &args, KeyContext &keyContext, Reply &reply)
{
    useRange(options, args, keyContext, reply, [&](const CollectionView &members, Span span) {
        const Scores scores = reply.isResp3() ? Scores::Pairs : Scores::Flat;
        tellMembers(members, span, options.isReverse == true,
                    options.hasScores ? scores : Scores::None, reply);
    });
}

void countRange(RangeKind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto range = SortedSetRange::read(kind, args[2], args[3], reply);
    if (const auto members = range ? keyContext.collection(kSortedSet, reply) : std::nullopt)
        reply.integer(members->count(range->in(*members)));
}

void removeRange(RangeKind kind, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto range = SortedSetRange::read(kind, args[2], args[3], reply);
    const auto members = range ? keyContext.collection(kSortedSet, reply) : std::nullopt;
    if (!members)
        return;
    const Span span = range->in(*members);
    reply.integer(members->count(span));
    removeSpan(*members, span, keyContext, reply);
}

void tellRank(bool isReverse, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 4)
        return reply.error(wrongArity(args[0].toLower()));
    const bool hasScore = args.size() == 4;
    if (hasScore && !isWord(args[3], "withscore"))
        return reply.error(kSyntaxError);
    const auto members = keyContext.collection(kSortedSet, reply);
    if (!members)
        return;
    const auto item = members->find(args[2]);
    if (!item)
        return hasScore ? reply.nullArray() : reply.null();
    if (hasScore)
        reply.array(2);
    reply.integer(members->count(isReverse ? Span{item->next, members->end()}
                                           : Span{members->begin(), item->at}));
    if (hasScore)
        reply.score(item->score());
}

void tellScores(std::span<const QByteArray> names, const CollectionView &members, Reply &reply)
{
    for (const std::optional<Item> &item : members.findAll(names, false)) {
        if (item)
            reply.score(item->score());
        else
            reply.null();
    }
}

void popMembers(bool isGreatest, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(kSyntaxError);
    const auto wanted = args.size() == 3 ? readPopCount(args[2], reply) : 1;
    const auto members = wanted ? keyContext.collection(kSortedSet, reply) : std::nullopt;
    if (!members)
        return;
    const Span span = spanAtEnd(*members, isGreatest, *wanted);
    tellMembers(*members, span, isGreatest,
                reply.isResp3() && args.size() == 3 ? Scores::Pairs : Scores::Flat, reply);
    removeSpan(*members, span, keyContext, reply);
}

} // namespace

namespace handlers {

void zadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addMembers({}, args, keyContext, reply);
}

void zincrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addMembers({.increments = true}, args, keyContext, reply);
}

void zrem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kSortedSet, args, keyContext, reply);
}

void zscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto members = keyContext.collection(kSortedSet, reply))
        tellScores(std::span(args).subspan(2), *members, reply);
}

void zmscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto members = keyContext.collection(kSortedSet, reply)) {
        reply.array(std::ssize(args) - 2);
        tellScores(std::span(args).subspan(2), *members, reply);
    }
}

void zcard(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kSortedSet, keyContext, reply);
}

void zcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    countRange(RangeKind::Score, args, keyContext, reply);
}

void zlexcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    countRange(RangeKind::Lex, args, keyContext, reply);
}

void zrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRank(false, args, keyContext, reply);
}

void zrevrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRank(true, args, keyContext, reply);
}

void zrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({}, args, keyContext, reply);
}

void zrangestore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    RangeOptions options{.isStored = true};
    keyContext.select(args[2]);
    const auto store = [&](const CollectionView &members, Span span) {
        Entries entries;
        members.forEach(span, [&](const Item &item) {
            const QByteArray name = item.name();
            if (!keyContext.fault &&
                keyContext.reserve(3 * (qsizetype{sizeof(Entry)} + name.size())))
                entries.push_back({{name.constData(), name.size()}, {}, item.score()});
        });
        const qint64 count = std::ssize(entries);
        keyContext.select(args[1]);
        if (keyContext.replace(kSortedSet, std::move(entries), reply))
            reply.integer(count);
    };
    useRange(options, std::span(args).subspan(1), keyContext, reply, store);
}

void zrevrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = true, .kind = RangeKind::Rank}, args, keyContext, reply);
}

void zrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = false, .kind = RangeKind::Score}, args, keyContext, reply);
}

void zrevrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = true, .kind = RangeKind::Score}, args, keyContext, reply);
}

void zrangebylex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = false, .kind = RangeKind::Lex}, args, keyContext, reply);
}

void zrevrangebylex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = true, .kind = RangeKind::Lex}, args, keyContext, reply);
}

void zremrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeRange(RangeKind::Score, args, keyContext, reply);
}

void zremrangebyrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeRange(RangeKind::Rank, args, keyContext, reply);
}

void zremrangebylex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeRange(RangeKind::Lex, args, keyContext, reply);
}

void zpopmin(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popMembers(false, args, keyContext, reply);
}

void zpopmax(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popMembers(true, args, keyContext, reply);
}

void zscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kSortedSet, args, keyContext, reply);
}

void zrandmember(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRandomEntries(kSortedSet, args, keyContext, reply);
}

std::span<const Command> sortedSetCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"zadd", -4, Writes, 1, 0, zadd},
        {"zcard", 2, 0, 1, 0, zcard},
        {"zcount", 4, 0, 1, 0, zcount},
        {"zincrby", 4, Writes, 1, 0, zincrby},
        {"zlexcount", 4, 0, 1, 0, zlexcount},
        {"zmscore", -3, 0, 1, 0, zmscore},
        {"zpopmax", -2, Writes | CreatesNothing | Returns | Pops, 1, 0, zpopmax},
        {"zpopmin", -2, Writes | CreatesNothing | Returns | Pops, 1, 0, zpopmin},
        {"zrandmember", -2, 0, 1, 0, zrandmember},
        {"zrange", -4, 0, 1, 0, zrange},
        {"zrangebylex", -4, 0, 1, 0, zrangebylex},
        {"zrangebyscore", -4, 0, 1, 0, zrangebyscore},
        {"zrangestore", -5, Writes | Heavy | Stores | TwoKeys, 1, 1, zrangestore},
        {"zrank", -3, 0, 1, 0, zrank},
        {"zrem", -3, Writes | CreatesNothing, 1, 0, zrem},
        {"zremrangebylex", 4, Writes | CreatesNothing, 1, 0, zremrangebylex},
        {"zremrangebyrank", 4, Writes | CreatesNothing, 1, 0, zremrangebyrank},
        {"zremrangebyscore", 4, Writes | CreatesNothing, 1, 0, zremrangebyscore},
        {"zrevrange", -4, 0, 1, 0, zrevrange},
        {"zrevrangebylex", -4, 0, 1, 0, zrevrangebylex},
        {"zrevrangebyscore", -4, 0, 1, 0, zrevrangebyscore},
        {"zrevrank", -3, 0, 1, 0, zrevrank},
        {"zscan", -3, 0, 1, 0, zscan},
        {"zscore", 3, 0, 1, 0, zscore},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
