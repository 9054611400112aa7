// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"
#include "daemon/redis/protocol/numbers.h"
#include "daemon/redis/sessions/session.h"

#include <cmath>

/// The pops that choose among several keys, and those that can wait.
namespace dynakv::redis {
namespace {

/// What such a command asks for.
struct Pop
{
    std::span<const QByteArray> keys = {};
    Collection::Kind kind = Collection::Kind::List;
    bool isLast = false;
    std::optional<qint64> count = {}; ///< Nothing: one entry, which has no array of its own.
    qint64 timeoutMs = 0;
};
using ReadPop = std::expected<Pop, const char *>;

ReadPop withTimeout(Pop pop, const QByteArray &word)
{
    const auto seconds = toFloat(word);
    if (!seconds)
        return std::unexpected("ERR timeout is not a float or out of range");
    const long double ms = std::ceil(*seconds * 1000);
    if (ms < 0)
        return std::unexpected("ERR timeout is negative");
    if (ms >= 0x1p63L)
        return std::unexpected("ERR timeout is out of range");
    pop.timeoutMs = static_cast<qint64>(ms);
    return pop;
}

/// BLPOP, BRPOP, BZPOPMIN and BZPOPMAX.
template <Collection::Kind kind, bool isLast>
ReadPop readSinglePop(const Args &args)
{
    return withTimeout({std::span(args).subspan(1, args.size() - 2), kind, isLast}, args.back());
}

/// LMPOP, ZMPOP, and their forms with a timeout.
template <Collection::Kind kind, bool waits>
ReadPop readCountedPop(const Args &args)
{
    auto words = std::span(args).subspan(waits ? 2 : 1);
    const qint64 keys = toInteger(words.front()).value_or(0);
    if (keys <= 0)
        return std::unexpected("ERR numkeys should be greater than 0");
    if (keys >= std::ssize(words) - 1)
        return std::unexpected(kSyntaxError);
    Pop pop{words.subspan(1, static_cast<std::size_t>(keys)), kind};
    words = words.subspan(1 + pop.keys.size());
    const bool isList = kind == Collection::Kind::List;
    pop.isLast = isWord(words[0], isList ? "right" : "max");
    if (!pop.isLast && !isWord(words[0], isList ? "left" : "min"))
        return std::unexpected(kSyntaxError);
    const bool hasCount = words.size() >= 3 && isWord(words[1], "count");
    pop.count = hasCount ? toInteger(words[2]).value_or(0) : 1;
    if (pop.count <= 0)
        return std::unexpected("ERR count should be greater than 0");
    if (words.size() != (hasCount ? 3U : 1U))
        return std::unexpected(kSyntaxError);
    return waits ? withTimeout(pop, args[1]) : pop;
}

/// BLMOVE and BRPOPLPUSH.
ReadPop readMove(const Args &args)
{
    const auto isEnd = [](const QByteArray &word) {
        return isWord(word, "left") || isWord(word, "right");
    };
    if (args.size() == 6 && !(isEnd(args[3]) && isEnd(args[4])))
        return std::unexpected(kSyntaxError);
    return withTimeout({std::span(args).subspan(1, 1)}, args.back());
}

void popFromFirst(const Pop &pop, KeyContext &keyContext, Reply &reply)
{
    const auto name = std::ranges::find_if(pop.keys, [&keyContext](const QByteArray &each) {
        keyContext.select(each);
        return keyContext.exists();
    });
    if (name == pop.keys.end())
        return reply.nullArray();
    const auto entries = keyContext.collection(pop.kind, reply);
    if (!entries)
        return;
    const bool hasScores = pop.kind == Collection::Kind::SortedSet;
    const Span span = spanAtEnd(*entries, pop.isLast, pop.count.value_or(1));
    reply.array(hasScores && !pop.count ? 3 : 2);
    reply.bulk(*name);
    if (pop.count)
        reply.array(entries->count(span));
    visitSpan(*entries, span, pop.isLast, [&](const Item &item) {
        if (hasScores && pop.count)
            reply.array(2);
        reply.bulk(item.name());
        if (hasScores)
            reply.score(item.score());
    });
    removeSpan(*entries, span, keyContext, reply);
}

/// Returns the command that puts back what popFromFirst() has answered.
Args undoingOf(Collection::Kind kind, bool isLast, QByteArrayView reply)
{
    const Args taken = stringsOf(reply);
    Args command{isLast ? "rpush" : "lpush", taken.front()};
    if (kind == Collection::Kind::SortedSet)
        command = {"zadd", taken.front(), "nx"};
    command.insert(command.end(), taken.rbegin(), taken.rend() - 1);
    return command;
}

template <auto read>
void popNow(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const ReadPop pop = read(args))
        popFromFirst(*pop, keyContext, reply);
    else
        reply.error(pop.error());
}

void moveNow(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const ReadPop move = readMove(args); !move)
        return reply.error(move.error());
    findCommand(args.size() == 6 ? "lmove" : "rpoplpush")->onKey(args, keyContext, reply);
}

template <auto read, bool hasDestination = false>
void popOrWait(Args &args, Session &session)
{
    const ReadPop pop = read(args);
    if (!pop)
        return session.reply().error(pop.error());
    Blocking blocking{args,
                      {pop->keys.begin(), pop->keys.end()},
                      pop->timeoutMs,
                      text::redisTypeOf(pop->kind).toByteArray()};
    if (!hasDestination)
        blocking.undoing = std::bind_front(undoingOf, pop->kind, pop->isLast);
    session.block(std::move(blocking));
}

} // namespace

std::span<const Command> handlers::popCommands()
{
    using enum Command::Flag;
    using enum Collection::Kind;
    constexpr int kPops = Writes | CreatesNothing | Returns | Pops;
    constexpr int kWaits = kPops | Alone | EndsWithTimeout;
    constexpr int kMoves = Writes | Returns | Pops | Alone | TwoKeys;
    static constexpr auto kLeft = readSinglePop<List, false>;
    static constexpr auto kRight = readSinglePop<List, true>;
    static constexpr auto kLeast = readSinglePop<SortedSet, false>;
    static constexpr auto kGreatest = readSinglePop<SortedSet, true>;
    static constexpr auto kLists = readCountedPop<List, true>;
    static constexpr auto kSets = readCountedPop<SortedSet, true>;
    static constexpr Command kTable[] = {
        {"blmove", 6, kMoves, 1, 1, moveNow, popOrWait<readMove, true>},
        {"blmpop", -5, kPops | Alone | Counted, 3, 1, popNow<kLists>, popOrWait<kLists>},
        {"blpop", -3, kWaits, 1, 1, popNow<kLeft>, popOrWait<kLeft>},
        {"brpop", -3, kWaits, 1, 1, popNow<kRight>, popOrWait<kRight>},
        {"brpoplpush", 4, kMoves, 1, 1, moveNow, popOrWait<readMove, true>},
        {"bzmpop", -5, kPops | Alone | Counted, 3, 1, popNow<kSets>, popOrWait<kSets>},
        {"bzpopmax", -3, kWaits, 1, 1, popNow<kGreatest>, popOrWait<kGreatest>},
        {"bzpopmin", -3, kWaits, 1, 1, popNow<kLeast>, popOrWait<kLeast>},
        {"lmpop", -4, kPops | Counted, 2, 1, popNow<readCountedPop<List, false>>},
        {"zmpop", -4, kPops | Counted, 2, 1, popNow<readCountedPop<SortedSet, false>>},
    };
    return kTable;
}

} // namespace dynakv::redis
