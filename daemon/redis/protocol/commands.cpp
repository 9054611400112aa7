// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/commands.h"

#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/protocol/key_space.h"
#include "daemon/redis/protocol/unsupported_commands.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <unordered_map>

namespace dynakv::redis {
namespace {

namespace h = handlers;
using enum Command::Flag;

// Name, number of words, flags, first key, distance of the keys, on a key, on the session.
constexpr Command kCommands[] = {
    {"append", 3, Writes, 1, 0, h::append},
    {"auth", -2, Alone | NeedsNoToken | Connected, 0, 0, nullptr, h::auth},
    {"client", -2, Connected, 0, 0, nullptr, h::client},
    {"command", -1, 0, 0, 0, nullptr, h::command},
    {"config", -2, Alone, 0, 0, nullptr, h::config},
    {"copy", -3, Writes | Recent | TwoKeys, 1, 1, h::copy},
    {"dbsize", 1, Alone, 0, 0, nullptr, h::dbsize},
    {"decr", 2, Writes, 1, 0, h::decr},
    {"decrby", 3, Writes, 1, 0, h::decrby},
    {"del", -2, Writes | CreatesNothing, 1, 1, h::del},
    {"discard", 1, NotQueued | Connected, 0, 0, nullptr, h::discard},
    {"echo", 2, 0, 0, 0, h::echo},
    {"eval", -3, Writes | Heavy | Script, 3, 1, h::eval, h::prepareEval},
    {"eval_ro", -3, Heavy | Script, 3, 1, h::eval, h::prepareEval},
    {"evalsha", -3, Writes | Heavy | Script, 3, 1, h::missingScript, h::prepareEvalsha},
    {"evalsha_ro", -3, Heavy | Script, 3, 1, h::missingScript, h::prepareEvalsha},
    {"exec", 1, NotQueued | Connected, 0, 0, nullptr, h::exec},
    {"exists", -2, 0, 1, 1, h::exists, h::readSeveral},
    {"expire", -3, Writes | CreatesNothing, 1, 0, h::expire},
    {"expireat", -3, Writes | CreatesNothing, 1, 0, h::expireat},
    {"expiretime", 2, 0, 1, 0, h::expiretime},
    {"flushall", -1, Writes | Alone, 0, 0, nullptr, h::flushall},
    {"flushdb", -1, Writes | Alone, 0, 0, nullptr, h::flushdb},
    {"get", 2, 0, 1, 0, h::get},
    {"getdel", 2, Writes | CreatesNothing | Returns, 1, 0, h::getdel},
    {"getex", -2, Writes | CreatesNothing | Returns, 1, 0, h::getex},
    {"getrange", 4, 0, 1, 0, h::getrange},
    {"getset", 3, Writes | Returns, 1, 0, h::getset},
    {"hdel", -3, Writes | CreatesNothing, 1, 0, h::hdel},
    {"hello", -1, Alone | NeedsNoToken | Connected, 0, 0, nullptr, h::hello},
    {"hexists", 3, 0, 1, 0, h::hexists},
    {"hget", 3, 0, 1, 0, h::hget},
    {"hgetall", 2, 0, 1, 0, h::hgetall},
    {"hincrby", 4, Writes, 1, 0, h::hincrby},
    {"hincrbyfloat", 4, Writes, 1, 0, h::hincrbyfloat},
    {"hkeys", 2, 0, 1, 0, h::hkeys},
    {"hlen", 2, 0, 1, 0, h::hlen},
    {"hmget", -3, 0, 1, 0, h::hmget},
    {"hmset", -4, Writes, 1, 0, h::hmset},
    {"hrandfield", -2, Recent, 1, 0, h::hrandfield},
    {"hscan", -3, 0, 1, 0, h::hscan},
    {"hset", -4, Writes, 1, 0, h::hset},
    {"hsetnx", 4, Writes, 1, 0, h::hsetnx},
    {"hstrlen", 3, 0, 1, 0, h::hstrlen},
    {"hvals", 2, 0, 1, 0, h::hvals},
    {"incr", 2, Writes, 1, 0, h::incr},
    {"incrby", 3, Writes, 1, 0, h::incrby},
    {"incrbyfloat", 3, Writes, 1, 0, h::incrbyfloat},
    {"info", -1, 0, 0, 0, nullptr, h::info},
    {"keys", 2, Alone, 0, 0, nullptr, h::keys},
    {"lindex", 3, 0, 1, 0, h::lindex},
    {"linsert", 5, Writes | CreatesNothing | Recent, 1, 0, h::linsert},
    {"llen", 2, 0, 1, 0, h::llen},
    {"lmove", 5, Writes | Returns | Recent | TwoKeys, 1, 1, h::lmove},
    {"lpop", -2, Writes | CreatesNothing | Returns, 1, 0, h::lpop},
    {"lpos", -3, Recent, 1, 0, h::lpos},
    {"lpush", -3, Writes, 1, 0, h::lpush},
    {"lpushx", -3, Writes | CreatesNothing | Recent, 1, 0, h::lpushx},
    {"lrange", 4, 0, 1, 0, h::lrange},
    {"lrem", 4, Writes | CreatesNothing, 1, 0, h::lrem},
    {"lset", 4, Writes | CreatesNothing, 1, 0, h::lset},
    {"ltrim", 4, Writes | CreatesNothing, 1, 0, h::ltrim},
    {"mget", -2, 0, 1, 1, h::mget, h::readSeveral},
    {"mset", -3, Writes, 1, 2, h::mset},
    {"msetnx", -3, Writes, 1, 2, h::msetnx},
    {"multi", 1, NotQueued | Connected, 0, 0, nullptr, h::multi},
    {"persist", 2, Writes | CreatesNothing, 1, 0, h::persist},
    {"pexpire", -3, Writes | CreatesNothing, 1, 0, h::pexpire},
    {"pexpireat", -3, Writes | CreatesNothing, 1, 0, h::pexpireat},
    {"pexpiretime", 2, 0, 1, 0, h::pexpiretime},
    {"ping", -1, 0, 0, 0, h::ping},
    {"psetex", 4, Writes | Replaces, 1, 0, h::psetex},
    {"psubscribe", -2, Alone | Connected, 0, 0, nullptr, h::psubscribe},
    {"pttl", 2, 0, 1, 0, h::pttl},
    {"publish", 3, Recent, 0, 0, h::publishLater, h::publish},
    {"pubsub", -2, Alone | Recent, 0, 0, nullptr, h::pubsub},
    {"punsubscribe", -1, Alone | Connected, 0, 0, nullptr, h::punsubscribe},
    {"quit", -1, NeedsNoToken | NotQueued | Connected, 0, 0, nullptr, h::quit},
    {"rename", 3, Writes | TwoKeys, 1, 1, h::rename},
    {"renamenx", 3, Writes | Recent | TwoKeys, 1, 1, h::renamenx},
    {"reset", 1, Alone | NeedsNoToken | NotQueued | Connected, 0, 0, nullptr, h::reset},
    {"role", 1, 0, 0, 0, nullptr, h::role},
    {"rpop", -2, Writes | CreatesNothing | Returns, 1, 0, h::rpop},
    {"rpoplpush", 3, Writes | Returns | Recent | TwoKeys, 1, 1, h::rpoplpush},
    {"rpush", -3, Writes, 1, 0, h::rpush},
    {"rpushx", -3, Writes | CreatesNothing | Recent, 1, 0, h::rpushx},
    {"sadd", -3, Writes, 1, 0, h::sadd},
    {"scan", -2, Alone, 0, 0, nullptr, h::scan},
    {"scard", 2, 0, 1, 0, h::scard},
    {"script", -2, Alone, 0, 0, nullptr, h::script},
    {"sdiff", -2, Recent, 1, 1, h::sdiff},
    {"sdiffstore", -3, Writes | Recent | Stores, 1, 1, h::sdiff},
    {"select", 2, Connected, 0, 0, nullptr, h::select},
    {"sentinel", -2, Connected, 0, 0, nullptr, h::sentinel},
    {"set", -3, Writes | Replaces, 1, 0, h::set},
    {"setex", 4, Writes | Replaces, 1, 0, h::setex},
    {"setnx", 3, Writes, 1, 0, h::setnx},
    {"setrange", 4, Writes | Heavy, 1, 0, h::setrange},
    {"sinter", -2, Recent, 1, 1, h::sinter},
    {"sintercard", -3, Recent | Counted, 2, 1, h::sinter},
    {"sinterstore", -3, Writes | Recent | Stores, 1, 1, h::sinter},
    {"sismember", 3, 0, 1, 0, h::sismember},
    {"smembers", 2, 0, 1, 0, h::smembers},
    {"smismember", -3, 0, 1, 0, h::smismember},
    {"smove", 4, Writes | Recent | TwoKeys, 1, 1, h::smove},
    {"sort", -2, Recent, 1, 0, h::sort},
    {"sort_ro", -2, Recent, 1, 0, h::sort},
    {"spop", -2, Writes | CreatesNothing | Returns, 1, 0, h::spop},
    {"srandmember", -2, 0, 1, 0, h::srandmember},
    {"srem", -3, Writes | CreatesNothing, 1, 0, h::srem},
    {"sscan", -3, 0, 1, 0, h::sscan},
    {"strlen", 2, 0, 1, 0, h::strlen},
    {"subscribe", -2, Alone | Connected, 0, 0, nullptr, h::subscribe},
    {"substr", 4, Recent, 1, 0, h::getrange},
    {"sunion", -2, Recent, 1, 1, h::sunion},
    {"sunionstore", -3, Writes | Recent | Stores, 1, 1, h::sunion},
    {"time", 1, 0, 0, 0, h::time},
    {"touch", -2, Recent, 1, 1, h::exists, h::readSeveral},
    {"ttl", 2, 0, 1, 0, h::ttl},
    {"type", 2, 0, 1, 0, h::type},
    {"unlink", -2, Writes | CreatesNothing, 1, 1, h::del},
    {"unsubscribe", -1, Alone | Connected, 0, 0, nullptr, h::unsubscribe},
    {"unwatch", 1, Connected, 0, 0, h::queuedUnwatch, h::unwatch},
    {"watch", -2, Alone | NotQueued | Connected, 1, 1, nullptr, h::watch},
    {"zadd", -4, Writes, 1, 0, h::zadd},
    {"zcard", 2, 0, 1, 0, h::zcard},
    {"zcount", 4, 0, 1, 0, h::zcount},
    {"zdiff", -3, Recent | Counted, 2, 1, h::zdiff},
    {"zdiffstore", -4, Writes | Recent | Counted | Stores, 1, 1, h::zdiff},
    {"zincrby", 4, Writes, 1, 0, h::zincrby},
    {"zinter", -3, Recent | Counted, 2, 1, h::zinter},
    {"zintercard", -3, Recent | Counted, 2, 1, h::zinter},
    {"zinterstore", -4, Writes | Recent | Counted | Stores, 1, 1, h::zinter},
    {"zlexcount", 4, Recent, 1, 0, h::zlexcount},
    {"zmscore", -3, 0, 1, 0, h::zmscore},
    {"zpopmax", -2, Writes | CreatesNothing | Returns, 1, 0, h::zpopmax},
    {"zpopmin", -2, Writes | CreatesNothing | Returns, 1, 0, h::zpopmin},
    {"zrandmember", -2, Recent, 1, 0, h::zrandmember},
    {"zrange", -4, 0, 1, 0, h::zrange},
    {"zrangebylex", -4, Recent, 1, 0, h::zrangebylex},
    {"zrangebyscore", -4, 0, 1, 0, h::zrangebyscore},
    {"zrank", 3, 0, 1, 0, h::zrank},
    {"zrem", -3, Writes | CreatesNothing, 1, 0, h::zrem},
    {"zremrangebylex", 4, Writes | CreatesNothing | Recent, 1, 0, h::zremrangebylex},
    {"zremrangebyrank", 4, Writes | CreatesNothing, 1, 0, h::zremrangebyrank},
    {"zremrangebyscore", 4, Writes | CreatesNothing, 1, 0, h::zremrangebyscore},
    {"zrevrange", -4, 0, 1, 0, h::zrevrange},
    {"zrevrangebylex", -4, Recent, 1, 0, h::zrevrangebylex},
    {"zrevrangebyscore", -4, 0, 1, 0, h::zrevrangebyscore},
    {"zrevrank", 3, 0, 1, 0, h::zrevrank},
    {"zscan", -3, 0, 1, 0, h::zscan},
    {"zscore", 3, 0, 1, 0, h::zscore},
    {"zunion", -3, Recent | Counted, 2, 1, h::zunion},
    {"zunionstore", -4, Writes | Recent | Counted | Stores, 1, 1, h::zunion},
};

/// An error repeats at most so much of the input.
constexpr qsizetype kQuotedBytesMax = 128;

} // namespace

std::size_t Command::keysEnd(const Args &args) const
{
    if (has(Script)) {
        const qint64 count = toInteger(args[2]).value_or(0);
        // Some programs pass arguments as further keys. So only a run tells which ones it needs.
        return count > 0 && count <= std::ssize(args) - 3 ? 4 : 0;
    }
    if (keyStep == 0)
        return firstKey == 0 ? 0 : 2;
    if (has(Counted)) {
        const qint64 first = has(Stores) ? 3 : 2;
        const qint64 count = toInteger(args[static_cast<std::size_t>(first - 1)]).value_or(0);
        return count > 0 && count <= std::ssize(args) - first
                   ? static_cast<std::size_t>(first + count)
                   : 0;
    }
    return has(TwoKeys) ? 3 : args.size();
}

std::vector<QByteArray> Command::furtherKeys(const Args &args, const QByteArray &prefix) const
{
    std::vector<QByteArray> keys;
    if (has(Script) && keysEnd(args) > 0) {
        const auto named = static_cast<std::size_t>(*toInteger(args[2]));
        for (std::size_t i = 1; i < named; ++i)
            keys.push_back(prefix + args[3 + i]);
    }
    for (std::size_t i = 3; onKey == h::copy && i + 1 < args.size(); ++i) {
        if (const auto other = databasePrefix(args[i + 1]); other && isWord(args[i], "db"))
            keys = {*other + args[2]};
    }
    return keys;
}

std::expected<QByteArray, const char *> databasePrefix(const QByteArray &word)
{
    using Result = std::expected<QByteArray, const char *>;
    const auto database = toInteger(word);
    if (!database)
        return Result(std::unexpect, kNotAnInteger);
    if (*database != static_cast<int>(*database))
        return Result(std::unexpect,
                      "ERR value is out of range, value must between -2147483648 and 2147483647");
    if (*database < 0 || *database >= kDatabases)
        return Result(std::unexpect, "ERR DB index is out of range");
    return prefixOf(static_cast<int>(*database));
}

bool Command::returnsValue(const Args &args) const
{
    const auto returnsOld = [](const QByteArray &word) { return isWord(word, "get"); };
    return has(Returns) ||
           (has(Replaces) && std::any_of(args.begin() + std::abs(arity), args.end(), returnsOld));
}

bool Command::isPlainWrite(const Args &args) const
{
    const auto needsOld = [](const QByteArray &word) {
        return isWord(word, "nx") || isWord(word, "xx") || isWord(word, "get") ||
               isWord(word, "keepttl");
    };
    return has(Replaces) && std::none_of(args.begin() + std::abs(arity), args.end(), needsOld);
}

bool Command::readsValues(const Args &args) const
{
    return onKey != h::del && onKey != h::exists && onKey != h::mset && onKey != h::msetnx &&
           !isPlainWrite(args);
}

std::span<const Command> commands()
{
    return kCommands;
}

const Command *findCommand(QByteArrayView name)
{
    std::array<char, 16> lower{};
    if (name.size() > std::ssize(lower))
        return nullptr;
    std::ranges::transform(name, lower.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
    });
    const std::string_view lowerName(lower.data(), static_cast<std::size_t>(name.size()));
    static const auto byName = [] {
        std::unordered_map<std::string_view, const Command *> all;
        for (const Command &each : kCommands)
            all[{each.name.data(), static_cast<std::size_t>(each.name.size())}] = &each;
        return all;
    }();
    const auto found = byName.find(lowerName);
    return found != byName.end() ? found->second : nullptr;
}

bool isWord(QByteArrayView word, QByteArrayView lowerCase)
{
    return text::equalsIgnoringCase(word, lowerCase);
}

QByteArray wrongArity(QByteArrayView name)
{
    return "ERR wrong number of arguments for '" + name.toByteArray() + "' command";
}

QByteArray unknownCommand(const Args &args)
{
    // Some clients compare the beginning with the error of Redis.
    return "ERR unknown command '" + args[0].left(kQuotedBytesMax) + "'" +
           (unsupportedName(args[0]).isEmpty() ? "" : ": DynaKV lacks this command of Redis");
}

QByteArray unknownSubcommand(const Args &args)
{
    return "ERR unknown subcommand '" + args[1].left(kQuotedBytesMax) +
           "'. DynaKV has only a part of " + args[0].toUpper() + '.';
}

} // namespace dynakv::redis
