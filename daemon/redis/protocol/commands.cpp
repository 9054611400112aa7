// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/commands.h"

#include "daemon/redis/protocol/key_space.h"
#include "daemon/redis/protocol/unsupported_commands.h"
#include "shared/text/field_text.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// An error repeats at most so much of the input.
constexpr qsizetype kQuotedBytesMax = 128;

Error unknownError(QByteArray text, const QByteArray &missing)
{
    Error error(missing.isEmpty() ? Error::Kind::Plain : Error::Kind::Unsupported, std::move(text));
    error.missing = missing;
    return error;
}

} // namespace

std::size_t behindStreamsWord(const Args &args)
{
    std::size_t i = 1;
    while (i < args.size() && !isWord(args[i], "streams"))
        i += isWord(args[i], "group") ? 3U : isWord(args[i], "noack") ? 1U : 2U;
    return std::min(i + 1, args.size());
}

std::size_t Command::keysEnd(const Args &args) const
{
    if (has(Script)) {
        const qint64 count = toInteger(args[2]).value_or(0);
        // Some programs pass arguments as further keys. So only a run tells which ones it needs.
        return count > 0 && count <= std::ssize(args) - 3 ? 4 : 0;
    }
    if (keyStep == 0)
        return firstKey == 0 ? 0 : std::min(keysBegin(args) + 1, args.size());
    if (has(Streams))
        return (keysBegin(args) + args.size()) / 2;
    if (has(Counted)) {
        const qint64 first = has(Stores) ? 3 : firstKey;
        const qint64 count = toInteger(args[static_cast<std::size_t>(first - 1)]).value_or(0);
        return count > 0 && count <= std::ssize(args) - first
                   ? static_cast<std::size_t>(first + count)
                   : 0;
    }
    return has(TwoKeys) ? 3 : args.size() - (has(EndsWithTimeout) ? 1 : 0);
}

std::vector<QByteArray> Command::furtherKeys(const Args &args, const QByteArray &prefix) const
{
    std::vector<QByteArray> keys;
    if (has(Script) && keysEnd(args) > 0) {
        const auto named = static_cast<std::size_t>(*toInteger(args[2]));
        for (std::size_t i = 1; i < named; ++i)
            keys.push_back(prefix + args[3 + i]);
    }
    for (std::size_t i = 3; name == "copy" && i + 1 < args.size(); ++i) {
        if (const auto other = databasePrefix(args[i + 1]); other && isWord(args[i], "db"))
            keys = {*other + args[2]};
    }
    return keys;
}

std::expected<QByteArray, const char *> databasePrefix(const QByteArray &word)
{
    const auto database = toInteger(word);
    if (!database)
        return std::unexpected(kNotAnInteger);
    if (*database != static_cast<int>(*database))
        return std::unexpected(
            "ERR value is out of range, value must between -2147483648 and 2147483647");
    if (*database < 0 || *database >= kDatabases)
        return std::unexpected("ERR DB index is out of range");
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
               isWord(word, "keepttl") || isWord(word.left(2), "if");
    };
    return has(Replaces) && std::none_of(args.begin() + std::abs(arity), args.end(), needsOld);
}

bool Command::readsValues(const Args &args) const
{
    return !has(IgnoresValues) && !isPlainWrite(args);
}

bool isWord(QByteArrayView word, QByteArrayView lowerCase)
{
    return text::equalsIgnoringCase(word, lowerCase);
}

QByteArray wrongArity(QByteArrayView name)
{
    return "ERR wrong number of arguments for '" + name.toByteArray() + "' command";
}

Error unknownCommand(const Args &args)
{
    const QByteArray missing = unsupportedName(args[0]);
    // Some clients compare the beginning with the error of Redis.
    return unknownError("ERR unknown command '" + args[0].left(kQuotedBytesMax) + "'" +
                            (missing.isEmpty() ? "" : ": DynaKV lacks this command of Redis"),
                        missing);
}

Error unknownSubcommand(const Args &args)
{
    const QByteArray quoted = args[1].left(kQuotedBytesMax);
    return unknownError("ERR unknown subcommand '" + quoted + "'. DynaKV has only a part of " +
                            args[0].toUpper() + '.',
                        unsupportedName(args[0] + '|' + quoted));
}

} // namespace dynakv::redis
