// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands.h"

#include "daemon/redis/handlers.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace dynakv::redis {
namespace {

namespace h = handlers;
using enum Command::Flag;

// Name, number of words, flags, first key, distance of the keys, on a key, on the session.
constexpr Command kCommands[] = {
    {"append", 3, Writes, 1, 0, h::append},
    {"auth", -2, Alone | NeedsNoToken, 0, 0, nullptr, h::auth},
    {"client", -2, 0, 0, 0, nullptr, h::client},
    {"command", -1, 0, 0, 0, nullptr, h::command},
    {"config", -2, 0, 0, 0, nullptr, h::config},
    {"dbsize", 1, Alone, 0, 0, nullptr, h::dbsize},
    {"decr", 2, Writes, 1, 0, h::decr},
    {"decrby", 3, Writes, 1, 0, h::decrby},
    {"del", -2, Writes, 1, 1, h::del, h::splitDel},
    {"discard", 1, NotQueued, 0, 0, nullptr, h::discard},
    {"echo", 2, 0, 0, 0, h::echo},
    {"eval", -3, Writes | Heavy | Script, 3, 1, h::eval, h::prepareEval},
    {"evalsha", -3, Writes | Heavy | Script, 3, 1, h::missingScript, h::prepareEvalsha},
    {"exec", 1, NotQueued, 0, 0, nullptr, h::exec},
    {"exists", -2, 0, 1, 1, h::exists, h::splitExists},
    {"expire", -3, Writes, 1, 0, h::expire},
    {"expireat", -3, Writes, 1, 0, h::expireat},
    {"expiretime", 2, 0, 1, 0, h::expiretime},
    {"flushall", -1, Writes | Alone, 0, 0, nullptr, h::flushall},
    {"flushdb", -1, Writes | Alone, 0, 0, nullptr, h::flushdb},
    {"get", 2, 0, 1, 0, h::get},
    {"getdel", 2, Writes | Heavy, 1, 0, h::getdel},
    {"getex", -2, Writes | Heavy, 1, 0, h::getex},
    {"getrange", 4, 0, 1, 0, h::getrange},
    {"getset", 3, Writes | Heavy, 1, 0, h::getset},
    {"hello", -1, Alone | NeedsNoToken, 0, 0, nullptr, h::hello},
    {"incr", 2, Writes, 1, 0, h::incr},
    {"incrby", 3, Writes, 1, 0, h::incrby},
    {"incrbyfloat", 3, Writes, 1, 0, h::incrbyfloat},
    {"info", -1, 0, 0, 0, nullptr, h::info},
    {"keys", 2, Alone, 0, 0, nullptr, h::keys},
    {"mget", -2, 0, 1, 1, h::mget, h::splitMget},
    {"mset", -3, Writes, 1, 2, h::mset, h::splitMset},
    {"multi", 1, NotQueued, 0, 0, nullptr, h::multi},
    {"persist", 2, Writes, 1, 0, h::persist},
    {"pexpire", -3, Writes, 1, 0, h::pexpire},
    {"pexpireat", -3, Writes, 1, 0, h::pexpireat},
    {"pexpiretime", 2, 0, 1, 0, h::pexpiretime},
    {"ping", -1, 0, 0, 0, h::ping},
    {"psetex", 4, Writes | Replaces, 1, 0, h::psetex},
    {"pttl", 2, 0, 1, 0, h::pttl},
    {"quit", -1, NeedsNoToken | NotQueued, 0, 0, nullptr, h::quit},
    {"reset", 1, Alone | NeedsNoToken | NotQueued, 0, 0, nullptr, h::reset},
    {"scan", -2, Alone, 0, 0, nullptr, h::scan},
    {"script", -2, Alone, 0, 0, nullptr, h::script},
    {"select", 2, 0, 0, 0, nullptr, h::select},
    {"set", -3, Writes | Replaces, 1, 0, h::set},
    {"setex", 4, Writes | Replaces, 1, 0, h::setex},
    {"setnx", 3, Writes, 1, 0, h::setnx},
    {"setrange", 4, Writes | Heavy, 1, 0, h::setrange},
    {"strlen", 2, 0, 1, 0, h::strlen},
    {"time", 1, 0, 0, 0, h::time},
    {"ttl", 2, 0, 1, 0, h::ttl},
    {"type", 2, 0, 1, 0, h::type},
    {"unlink", -2, Writes, 1, 1, h::del, h::splitDel},
    {"unwatch", 1, 0, 0, 0, h::queuedUnwatch, h::unwatch},
    {"watch", -2, Alone | NotQueued, 1, 1, nullptr, h::watch},
};

/// An error repeats at most so much of the input.
constexpr qsizetype kQuotedBytesMax = 128;

} // namespace

std::size_t Command::keysEnd(const Args &args) const
{
    if (has(Script)) {
        const qint64 count = toInteger(args[2]).value_or(0);
        return count > 0 && count <= std::ssize(args) - 3 ? 3 + static_cast<std::size_t>(count) : 0;
    }
    return firstKey == 0 ? 0 : keyStep == 0 ? 2 : args.size();
}

bool Command::isHeavy(const Args &args) const
{
    const auto returnsOld = [](const QByteArray &word) { return isWord(word, "get"); };
    return has(Heavy) ||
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
    const auto textOf = [](const Command &each) {
        return std::string_view(each.name.data(), static_cast<std::size_t>(each.name.size()));
    };
    const Command *const found = std::ranges::lower_bound(kCommands, lowerName, {}, textOf);
    return found != std::end(kCommands) && textOf(*found) == lowerName ? found : nullptr;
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
    QByteArray words;
    for (std::size_t i = 1; i < args.size() && words.size() < kQuotedBytesMax; ++i)
        words += '\'' + args[i].left(kQuotedBytesMax - words.size()) + "' ";
    return "ERR unknown command '" + args[0].left(kQuotedBytesMax) +
           "', with args beginning with: " + words;
}

QByteArray unknownSubcommand(const Args &args)
{
    return "ERR unknown subcommand '" + args[1].left(kQuotedBytesMax) +
           "'. DynaKV has only a part of " + args[0].toUpper() + '.';
}

} // namespace dynakv::redis
