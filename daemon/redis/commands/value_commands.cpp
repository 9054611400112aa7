// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/key_hash.h"
#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/commands/expiry.h"
#include "daemon/redis/commands/handlers.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

QByteArray digestOf(const QByteArray &value)
{
    return QByteArray::number(core::hashBytes(value, 0), 16).rightJustified(16, '0');
}

/// IFEQ, IFNE, IFDEQ or IFDNE.
struct Comparison
{
    bool wantsEqual = true;
    bool isOfDigest = false;

    static std::optional<Comparison> of(QByteArrayView word)
    {
        const bool isEqual = isWord(word, "ifeq") || isWord(word, "ifdeq");
        if (!isEqual && !isWord(word, "ifne") && !isWord(word, "ifdne"))
            return std::nullopt;
        return Comparison{isEqual, word.size() == 5};
    }
    /// Returns whether the key compares like this with \a other, or nothing after an error.
    std::optional<bool> holds(QByteArrayView other, KeyContext &keyContext, Reply &reply) const
    {
        if (!keyContext.exists())
            return !wantsEqual;
        if (!keyContext.expectString(reply))
            return std::nullopt;
        if (isOfDigest && other.size() != 16) {
            reply.error("ERR must be exactly 16 hexadecimal characters");
            return std::nullopt;
        }
        return wantsEqual == (isOfDigest ? isWord(other, digestOf(keyContext.value()))
                                         : other == QByteArrayView(keyContext.value()));
    }
    bool operator==(const Comparison &) const = default;
};

/// The options of SET and GETEX.
struct SetOptions
{
    bool ifMissing = false;
    bool ifPresent = false;
    bool returnsOld = false;
    bool hasExpiryWord = false; ///< KEEPTTL for SET, PERSIST for GETEX.
    std::optional<TimeForm> form = {};
    QByteArrayView time = {};
    std::optional<Comparison> comparison = {};
    QByteArrayView compared = {};
};

std::optional<TimeForm> timeFormOf(QByteArrayView word)
{
    if (isWord(word, "ex") || isWord(word, "exat"))
        return TimeForm{1000, word.size() > 2};
    if (isWord(word, "px") || isWord(word, "pxat"))
        return TimeForm{1, word.size() > 2};
    return std::nullopt;
}

/// Returns nothing if an option is unknown, or excludes another one.
std::optional<SetOptions> readSetOptions(const Args &args, bool isSet)
{
    SetOptions options;
    for (std::size_t i = isSet ? 3 : 2; i < args.size(); ++i) {
        const QByteArray &word = args[i];
        const auto form = timeFormOf(word);
        if (isSet && isWord(word, "nx") && !options.ifPresent) {
            options.ifMissing = true;
        } else if (isSet && isWord(word, "xx") && !options.ifMissing) {
            options.ifPresent = true;
        } else if (isSet && isWord(word, "get")) {
            options.returnsOld = true;
        } else if (const auto wanted = isSet ? Comparison::of(word) : std::nullopt;
                   wanted && options.comparison.value_or(*wanted) == *wanted &&
                   !options.ifMissing && !options.ifPresent && i + 1 < args.size()) {
            options.comparison = wanted;
            options.compared = args[++i];
        } else if (isWord(word, isSet ? "keepttl" : "persist") && !options.form) {
            options.hasExpiryWord = true;
        } else if (form && !options.hasExpiryWord && options.form.value_or(*form) == *form &&
                   i + 1 < args.size()) {
            options.form = form;
            options.time = args[++i];
        } else {
            return std::nullopt;
        }
    }
    return options;
}

void tellValue(const KeyContext &keyContext, Reply &reply)
{
    if (keyContext.exists() && !keyContext.kind())
        reply.bulk(keyContext.value());
    else
        reply.null();
}

/// Does the work of SET. Returns whether the value was stored, or nothing after an error.
/// The only other reply that it writes is the old value.
std::optional<bool> store(const Args &args, const QByteArray &value, const SetOptions &options,
                          KeyContext &keyContext, Reply &reply)
{
    std::optional<qint64> atMs;
    if (options.form &&
        !(atMs = readExpiry(args, options.time, *options.form, true, keyContext, reply)))
        return std::nullopt;
    if (value.size() > keyContext.valueBytesMax()) {
        reply.error(kValueTooLarge);
        return std::nullopt;
    }
    if (options.returnsOld && !keyContext.expectString(reply))
        return std::nullopt;
    const bool isAllowed = !(keyContext.exists() ? options.ifMissing : options.ifPresent);
    const auto holds = isAllowed && options.comparison
                           ? options.comparison->holds(options.compared, keyContext, reply)
                           : isAllowed;
    if (holds && options.returnsOld)
        tellValue(keyContext, reply);
    if (holds != true)
        return holds;
    keyContext.edit() = value;
    if (atMs)
        keyContext.expireAt(*atMs);
    else if (!options.hasExpiryWord)
        keyContext.persist();
    return true;
}

/// Does the work of MSET and MSETNX. Returns whether the values were stored, or nothing after an
/// error.
std::optional<bool> storePairs(const Args &args, bool ifMissing, KeyContext &keyContext,
                               Reply &reply)
{
    if (args.size() % 2 == 0) {
        reply.error(wrongArity(args[0].toLower()));
        return std::nullopt;
    }
    bool hasAny = false;
    for (std::size_t i = 1; i < args.size(); i += 2) {
        if (args[i + 1].size() > keyContext.valueBytesMax()) {
            reply.error(kValueTooLarge);
            return std::nullopt;
        }
        keyContext.select(args[i]);
        hasAny |= keyContext.exists();
    }
    for (std::size_t i = 1; i < args.size() && !(ifMissing && hasAny); i += 2) {
        keyContext.select(args[i]);
        store(args, args[i + 1], {}, keyContext, reply);
    }
    return !(ifMissing && hasAny);
}

} // namespace

namespace handlers {

void get(const Args &, KeyContext &keyContext, Reply &reply)
{
    if (keyContext.expectString(reply))
        tellValue(keyContext, reply);
}

void set(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto options = readSetOptions(args, true);
    if (!options)
        return reply.error(kSyntaxError);
    const auto isStored = store(args, args[2], *options, keyContext, reply);
    if (isStored && !options->returnsOld) {
        if (*isStored)
            reply.ok();
        else
            reply.null();
    }
}

void setex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (store(args, args[3], {.form = TimeForm{1000}, .time = args[2]}, keyContext, reply))
        reply.ok();
}

void psetex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (store(args, args[3], {.form = TimeForm{1}, .time = args[2]}, keyContext, reply))
        reply.ok();
}

void setnx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto isStored = store(args, args[2], {.ifMissing = true}, keyContext, reply))
        reply.integer(*isStored ? 1 : 0);
}

void getset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    store(args, args[2], {.returnsOld = true}, keyContext, reply);
}

void getdel(const Args &, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.expectString(reply))
        return;
    tellValue(keyContext, reply);
    keyContext.remove();
}

void getex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto options = readSetOptions(args, false);
    if (!options)
        return reply.error(kSyntaxError);
    if (!keyContext.exists())
        return reply.null();
    if (!keyContext.expectString(reply))
        return;
    std::optional<qint64> atMs;
    if (options->form &&
        !(atMs = readExpiry(args, options->time, *options->form, true, keyContext, reply)))
        return;
    tellValue(keyContext, reply);
    if (atMs)
        keyContext.expireAt(*atMs);
    else if (options->hasExpiryWord)
        keyContext.persist();
}

void mget(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const qsizetype bytesMax = reply.bytes() + (keyContext.isLongRun ? base::limits::kValueBytesMax
                                                                     : 2 * core::kGroupBytesMax);
    reply.array(std::ssize(args) - 1);
    for (const QByteArray &name : std::span(args).subspan(1)) {
        keyContext.select(name);
        if (!keyContext.reserve(keyContext.kind() ? 0 : keyContext.value().size()))
            return;
        tellValue(keyContext, reply);
        if (reply.bytes() > bytesMax) // It can name a key many times.
            return keyContext.reachLimit(kReplyTooLarge);
    }
}

void mset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (storePairs(args, false, keyContext, reply))
        reply.ok();
}

void msetnx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const auto isStored = storePairs(args, true, keyContext, reply))
        reply.integer(*isStored ? 1 : 0);
}

void del(const Args &args, KeyContext &keyContext, Reply &reply)
{
    qint64 count = 0;
    for (const QByteArray &name : std::span(args).subspan(1)) {
        keyContext.select(name);
        count += keyContext.exists() ? 1 : 0;
        keyContext.remove();
    }
    reply.integer(count);
}

void delex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() != 2 && args.size() != 4)
        return reply.error(wrongArity("delex"));
    std::optional<bool> goes = keyContext.exists();
    if (keyContext.exists() && args.size() == 4) {
        if (keyContext.kind())
            return reply.error("ERR Key should be of string type if conditions are specified");
        const auto comparison = Comparison::of(args[2]);
        if (!comparison)
            return reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        goes = comparison->holds(args[3], keyContext, reply);
    }
    if (goes)
        reply.integer(*goes ? 1 : 0);
    if (goes == true)
        keyContext.remove();
}

void digest(const Args &, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.exists())
        reply.null();
    else if (keyContext.expectString(reply))
        reply.bulk(digestOf(keyContext.value()));
}

/// Tells the bytes of the name and the value, without those that the table needs to manage them.
void memory(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!isWord(args[1], "usage"))
        return reply.error(unknownSubcommand(args));
    if (args.size() < 3)
        return reply.error(wrongArity("memory|usage"));
    for (std::size_t i = 3; i < args.size(); i += 2) {
        const bool isOption = isWord(args[i], "samples") && i + 1 < args.size();
        if (const auto samples = isOption ? toInteger(args[i + 1]) : -1; samples < 0)
            return reply.error(samples ? +kSyntaxError : kNotAnInteger);
    }
    if (keyContext.exists())
        reply.integer(keyContext.keyOf(args[2]).size() + keyContext.shownBytes());
    else
        reply.null();
}

void exists(const Args &args, KeyContext &keyContext, Reply &reply)
{
    reply.integer(std::ranges::count_if(std::span(args).subspan(1), [&](const QByteArray &name) {
        keyContext.select(name);
        return keyContext.exists();
    }));
}

void type(const Args &, KeyContext &keyContext, Reply &reply)
{
    const auto kind = keyContext.kind();
    reply.status(kind                  ? text::redisTypeOf(*kind)
                 : keyContext.exists() ? "string"
                                       : QByteArrayView("none"));
}

void strlen(const Args &, KeyContext &keyContext, Reply &reply)
{
    if (keyContext.expectString(reply))
        reply.integer(keyContext.value().size());
}

void append(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.expectString(reply))
        return;
    if (keyContext.value().size() + args[2].size() > keyContext.valueBytesMax())
        return reply.error(kValueTooLarge);
    reply.integer(keyContext.edit().append(args[2]).size());
}

void getrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto from = toInteger(args[2]);
    const auto to = toInteger(args[3]);
    if (!from || !to)
        return reply.error(kNotAnInteger);
    if (!keyContext.expectString(reply))
        return;
    const qint64 size = keyContext.value().size();
    const auto indexOf = [size](qint64 at) { return std::max<qint64>(at < 0 ? size + at : at, 0); };
    const qint64 first = indexOf(*from);
    const qint64 last = std::min(indexOf(*to), size - 1);
    const bool isEmpty = first > last || (*from < 0 && *to < *from);
    reply.bulk(isEmpty ? QByteArrayView()
                       : QByteArrayView(keyContext.value()).sliced(first, last - first + 1));
}

void setrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto offset = toInteger(args[2]);
    const QByteArray &part = args[3];
    if (!offset)
        return reply.error(kNotAnInteger);
    if (*offset < 0)
        return reply.error("ERR offset is out of range");
    if (!keyContext.expectString(reply))
        return;
    if (part.isEmpty())
        return reply.integer(keyContext.value().size());
    // Redis refuses this too, so it must not count as a difference.
    if (*offset > CommandReader::kRedisStringBytesMax - part.size())
        return reply.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
    if (*offset > keyContext.valueBytesMax() - part.size())
        return reply.error(kValueTooLarge);
    QByteArray &value = keyContext.edit();
    value.append(std::max<qsizetype>(*offset + part.size() - value.size(), 0), '\0');
    std::ranges::copy(part, value.begin() + *offset);
    reply.integer(value.size());
}

std::span<const Command> valueCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"append", 3, Writes, 1, 0, append},
        {"del", -2, Writes | CreatesNothing | Deletes | IgnoresValues, 1, 1, del},
        {"delex", -2, Writes | CreatesNothing | Deletes, 1, 0, delex},
        {"digest", 2, 0, 1, 0, digest},
        {"exists", -2, IgnoresValues, 1, 1, exists, readSeveral},
        {"get", 2, 0, 1, 0, get},
        {"getdel", 2, Writes | CreatesNothing | Returns, 1, 0, getdel},
        {"getex", -2, Writes | CreatesNothing | Returns, 1, 0, getex},
        {"getrange", 4, 0, 1, 0, getrange},
        {"getset", 3, Writes | Returns, 1, 0, getset},
        {"memory", -2, 0, 2, 0, memory},
        {"mget", -2, 0, 1, 1, mget, readSeveral},
        {"mset", -3, Writes | IgnoresValues, 1, 2, mset},
        {"msetnx", -3, Writes | IgnoresValues, 1, 2, msetnx},
        {"psetex", 4, Writes | Replaces, 1, 0, psetex},
        {"set", -3, Writes | Replaces, 1, 0, set},
        {"setex", 4, Writes | Replaces, 1, 0, setex},
        {"setnx", 3, Writes, 1, 0, setnx},
        {"setrange", 4, Writes | Heavy, 1, 0, setrange},
        {"strlen", 2, 0, 1, 0, strlen},
        {"substr", 4, 0, 1, 0, getrange},
        {"touch", -2, IgnoresValues, 1, 1, exists, readSeveral},
        {"type", 2, 0, 1, 0, type},
        {"unlink", -2, Writes | CreatesNothing | Deletes | IgnoresValues, 1, 1, del},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
