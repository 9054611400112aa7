// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"
#include "daemon/redis/numbers.h"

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

    void apply(const AddOptions &options, const Entry &wanted, NameIndex &index, Entries &entries)
    {
        const auto at = index.find(wanted.name);
        if (at ? options.ifMissing : options.ifPresent)
            return;
        if (!at) {
            index.add(entries, wanted);
            lastScore = wanted.score;
            ++added;
            return;
        }
        double &stored = entries[*at].score;
        const double score = options.increments ? stored + wanted.score : wanted.score;
        if ((options.ifLess && score >= stored) || (options.ifGreater && score <= stored))
            return;
        lastScore = score;
        if (score != stored && !std::isnan(score)) {
            stored = score;
            ++changed;
        }
    }
};

void addMembers(AddOptions options, const Args &args, KeyContext &keyContext, Reply &reply)
{
    auto words = std::span(args).subspan(2);
    while (!words.empty() && options.take(words.front()))
        words = words.subspan(1);
    if (const char *const fault = options.faultWith(words.size()))
        return reply.error(fault);
    Entries wanted;
    for (std::size_t i = 0; i < words.size(); i += 2) {
        const auto score = toScore(words[i]);
        if (!score)
            return reply.error(kNotAFloat);
        wanted.push_back({words[i + 1], {}, *score});
    }
    Additions done;
    const auto add = [&](Entries &entries) {
        NameIndex index(entries, wanted.size());
        for (const Entry &each : wanted)
            done.apply(options, each, index, entries);
        return done.added + done.changed > 0;
    };
    if (!keyContext.collection(kSortedSet, reply) || !keyContext.editCollection(words, reply, add))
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

/// A range of scores. An end such as `(5` is not a part of it.
struct ScoreRange
{
    double min = 0;
    double max = 0;
    bool excludesMin = false;
    bool excludesMax = false;

    /// Otherwise it writes an error to \a reply.
    static std::optional<ScoreRange> read(const QByteArray &from, const QByteArray &to,
                                          Reply &reply)
    {
        const auto limitOf = [](const QByteArray &text) {
            return toScoreLimit(text.mid(text.startsWith('(') ? 1 : 0));
        };
        const auto least = limitOf(from);
        const auto most = limitOf(to);
        if (least && most)
            return ScoreRange{*least, *most, from.startsWith('('), to.startsWith('(')};
        reply.error("ERR min or max is not a float");
        return std::nullopt;
    }
    [[nodiscard]] Span in(const Entries &entries) const
    {
        const auto countUpTo = [&entries](double score, bool includes) {
            const auto isBefore = [&](const Entry &each) {
                return includes ? each.score <= score : each.score < score;
            };
            return static_cast<std::size_t>(std::ranges::partition_point(entries, isBefore) -
                                            entries.begin());
        };
        const std::size_t begin = countUpTo(min, excludesMin);
        return {begin, std::max(begin, countUpTo(max, !excludesMax))};
    }
};

/// How the members of a reply have their scores.
enum class Scores : quint8 { None, Flat, Pairs };

void tellMembers(const Entries &entries, Span span, bool isReverse, Scores scores, Reply &reply)
{
    reply.array(span.size() * (scores == Scores::Flat ? 2 : 1));
    for (std::size_t i = span.begin; i < span.end; ++i) {
        const Entry &entry = entries[isReverse ? span.end - 1 - (i - span.begin) : i];
        if (scores == Scores::Pairs)
            reply.array(2);
        reply.bulk(entry.name);
        if (scores != Scores::None)
            reply.score(entry.score);
    }
}

/// The options of ZRANGE. Its older forms have the first two in their names.
struct RangeOptions
{
    std::optional<bool> isReverse = {};
    std::optional<bool> isByScore = {};
    bool hasScores = false;
    qint64 offset = 0;
    qint64 limit = -1; ///< Negative: all.

    /// Returns the error for the options in \a args, or null.
    const char *read(const Args &args)
    {
        for (std::size_t i = 4; i < args.size(); ++i) {
            if (isWord(args[i], "withscores")) {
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
            } else if (isWord(args[i], "byscore") && !isByScore) {
                isByScore = true;
            } else {
                return isWord(args[i], "bylex") && !isByScore ? "ERR DynaKV lacks ZRANGE with BYLEX"
                                                              : +kSyntaxError;
            }
        }
        return limit != -1 && isByScore != true ? "ERR syntax error, LIMIT is only supported in "
                                                  "combination with either BYSCORE or BYLEX"
                                                : nullptr;
    }
    /// Returns the part of \a span that LIMIT chooses.
    [[nodiscard]] Span limited(Span span) const
    {
        const qint64 skipped = offset < 0 ? span.size() : std::min(offset, span.size());
        const qint64 left = span.size() - skipped;
        const qint64 count = limit < 0 ? left : std::min(limit, left);
        const std::size_t begin =
            span.begin + static_cast<std::size_t>(isReverse == true ? left - count : skipped);
        return {begin, begin + static_cast<std::size_t>(count)};
    }
};

void tellRange(RangeOptions options, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const char *const fault = options.read(args))
        return reply.error(fault);
    const bool isReverse = options.isReverse == true;
    const auto first = toInteger(args[2]);
    const auto last = toInteger(args[3]);
    std::optional<ScoreRange> range;
    if (options.isByScore == true) {
        if (!(range = ScoreRange::read(args[isReverse ? 3 : 2], args[isReverse ? 2 : 3], reply)))
            return;
    } else if (!first || !last) {
        return reply.error(kNotAnInteger);
    }
    const Collection *const members = keyContext.collection(kSortedSet, reply);
    if (!members)
        return;
    const std::size_t size = members->entries.size();
    Span span =
        range ? options.limited(range->in(members->entries)) : Span::ofIndexes(*first, *last, size);
    if (!range && isReverse)
        span = {size - span.end, size - span.begin};
    const Scores scores = reply.isResp3() ? Scores::Pairs : Scores::Flat;
    tellMembers(members->entries, span, isReverse, options.hasScores ? scores : Scores::None,
                reply);
}

void tellRank(bool isReverse, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const members = keyContext.collection(kSortedSet, reply);
    if (const Entry *const entry = members ? findEntry(*members, args[2]) : nullptr)
        reply.integer(isReverse ? &members->entries.back() - entry
                                : entry - members->entries.data());
    else if (members)
        reply.null();
}

void tellScores(std::span<const QByteArray> names, const Collection &members, Reply &reply)
{
    const NameIndex index(members.entries, names.size());
    for (const QByteArray &name : names) {
        if (const auto at = index.find(name))
            reply.score(members.entries[*at].score);
        else
            reply.null();
    }
}

void popMembers(bool isGreatest, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(kSyntaxError);
    const auto wanted = args.size() == 3 ? readPopCount(args[2], reply) : 1;
    const Collection *const members = wanted ? keyContext.collection(kSortedSet, reply) : nullptr;
    if (!members)
        return;
    const std::size_t size = members->entries.size();
    const std::size_t count = std::min(static_cast<std::size_t>(*wanted), size);
    const Span span = isGreatest ? Span{size - count, size} : Span{0, count};
    tellMembers(members->entries, span, isGreatest,
                reply.isResp3() && args.size() == 3 ? Scores::Pairs : Scores::Flat, reply);
    removeSpan(span, keyContext, reply);
}

} // namespace

void handlers::zadd(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addMembers({}, args, keyContext, reply);
}

void handlers::zincrby(const Args &args, KeyContext &keyContext, Reply &reply)
{
    addMembers({.increments = true}, args, keyContext, reply);
}

void handlers::zrem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    removeNamed(kSortedSet, args, keyContext, reply);
}

void handlers::zscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const members = keyContext.collection(kSortedSet, reply))
        tellScores(std::span(args).subspan(2), *members, reply);
}

void handlers::zmscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Collection *const members = keyContext.collection(kSortedSet, reply)) {
        reply.array(std::ssize(args) - 2);
        tellScores(std::span(args).subspan(2), *members, reply);
    }
}

void handlers::zcard(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kSortedSet, keyContext, reply);
}

void handlers::zcount(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto range = ScoreRange::read(args[2], args[3], reply);
    if (const Collection *const members =
            range ? keyContext.collection(kSortedSet, reply) : nullptr)
        reply.integer(range->in(members->entries).size());
}

void handlers::zrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRank(false, args, keyContext, reply);
}

void handlers::zrevrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRank(true, args, keyContext, reply);
}

void handlers::zrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({}, args, keyContext, reply);
}

void handlers::zrevrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = true, .isByScore = false}, args, keyContext, reply);
}

void handlers::zrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = false, .isByScore = true}, args, keyContext, reply);
}

void handlers::zrevrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    tellRange({.isReverse = true, .isByScore = true}, args, keyContext, reply);
}

void handlers::zremrangebyscore(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto range = ScoreRange::read(args[2], args[3], reply);
    const Collection *const members = range ? keyContext.collection(kSortedSet, reply) : nullptr;
    if (!members)
        return;
    const Span span = range->in(members->entries);
    removeSpan(span, keyContext, reply);
    reply.integer(span.size());
}

void handlers::zremrangebyrank(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto first = toInteger(args[2]);
    const auto last = toInteger(args[3]);
    if (!first || !last)
        return reply.error(kNotAnInteger);
    const Collection *const members = keyContext.collection(kSortedSet, reply);
    if (!members)
        return;
    const Span span = Span::ofIndexes(*first, *last, members->entries.size());
    removeSpan(span, keyContext, reply);
    reply.integer(span.size());
}

void handlers::zpopmin(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popMembers(false, args, keyContext, reply);
}

void handlers::zpopmax(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popMembers(true, args, keyContext, reply);
}

void handlers::zscan(const Args &args, KeyContext &keyContext, Reply &reply)
{
    scanEntries(kSortedSet, args, keyContext, reply);
}

} // namespace dynakv::redis
