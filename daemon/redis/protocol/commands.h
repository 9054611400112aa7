// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/lookup.h"

#include <expected>
#include <functional>
#include <span>

namespace dynakv::redis {

class Session;
class KeyContext;

/// Runs a command on its keys. The number of \a args fits the table, the client may use these keys,
/// and the first one is selected.
using KeyHandler = void(const Args &args, KeyContext &keyContext, Reply &reply);
/// Runs a command that needs the connection, or has to prepare its work on keys. It may take \a
/// args.
using SessionHandler = void(Args &args, Session &session);
/// Gives the result of \a wanted. If its task \a hasAsked before, it also gives those that will
/// probably follow. An error ends the task.
using LookupHandler = void(const Lookup &wanted, bool hasAsked, Session &session,
                           const std::function<void(const Lookups &, const Fault &)> &then);

/// Returns the index behind the option STREAMS of XREAD or XREADGROUP, or the number of \a args.
std::size_t behindStreamsWord(const Args &args);

/// One line of a table of commands.
struct Command
{
    enum Flag : int {
        Writes = 1,
        /// Can take long on a small value. It runs in an update of its own, and not on the node
        /// thread.
        Heavy = 2,
        Alone = 4, ///< Begins when all earlier commands of its connection have ended.
        NeedsNoToken = 8,
        NotQueued = 16, ///< Runs immediately between MULTI and EXEC.
        Script = 32,    ///< Its third word is the number of its keys. It begins with the first.
        Replaces = 64,  ///< It stores a value. Only with an option does the old value matter.
        Returns = 128, ///< A write whose reply can be as large as the value. It has its own update.
        /// Uses the state of the connection, or is about the port. A Request cannot have it.
        Connected = 256,
        TwoKeys = 512,
        /// The word before the first key is the number of keys. With Stores it follows that key.
        Counted = 1024,
        Stores = 2048,           ///< It writes only its first key, and reads the others.
        CreatesNothing = 4096,   ///< A write that leaves a missing key as it is.
        Deletes = 1 << 13,       ///< It does nothing else.
        IgnoresValues = 1 << 14, ///< It needs at most to know whether its keys exist.
        Publishes = 1 << 15,
        Watches = 1 << 16,
        /// With several members it runs as a transaction. So its node learns the outcome, also if
        /// another node fails.
        Pops = 1 << 17,
        EndsWithTimeout = 1 << 18,
        Streams = 1 << 19, ///< Its keys are the first half of the words behind STREAMS.
    };

    QByteArrayView name = {}; ///< The name in lower case.
    int arity = 0;            ///< The number of words. Negative: at least so many.
    int flags = 0;
    int firstKey = 0;                    ///< Index of the first key. 0: there is none.
    int keyStep = 0;                     ///< Distance between several keys. 0: there is only one.
    KeyHandler *onKey = nullptr;         ///< Null: not allowed in a transaction or a script.
    SessionHandler *onSession = nullptr; ///< Null: Session::runOnKey() does the work.
    LookupHandler *onLookup = nullptr;   ///< See KeyContext::lookUp().

    [[nodiscard]] bool has(Flag flag) const { return (flags & flag) != 0; }
    [[nodiscard]] bool fits(const Args &args) const
    {
        return arity < 0 ? std::ssize(args) >= -arity : std::ssize(args) == arity;
    }
    /// Returns whether \a isTrue holds for each key in \a args, which must fit.
    bool allKeys(const Args &args, auto isTrue) const
    {
        for (std::size_t i = keysBegin(args), end = keysEnd(args); i < end;
             i += static_cast<std::size_t>(qMax(keyStep, 1))) {
            if (!(i == 2 && has(Counted) && has(Stores)) && !isTrue(args[i]))
                return false;
        }
        return true;
    }
    /// Whether it can change \a key, which must be an element of \a args.
    [[nodiscard]] bool writes(const Args &args, const QByteArray &key) const
    {
        return has(Writes) &&
               (has(Stores) ? &key == &args[keysBegin(args)] : name != "copy" || &key == &args[2]);
    }
    /// Whether it can give \a key a value if that has none.
    [[nodiscard]] bool creates(const Args &args, const QByteArray &key) const
    {
        return !has(CreatesNothing) && writes(args, key);
    }
    /// Whether it needs more of its keys than whether they exist.
    [[nodiscard]] bool readsValues(const Args &args) const;
    /// Returns the stored keys that \a args name besides those of allKeys(), and that it may use.
    [[nodiscard]] std::vector<QByteArray> furtherKeys(const Args &args,
                                                      const QByteArray &prefix) const;
    [[nodiscard]] bool returnsValue(const Args &args) const;
    /// Returns whether the old value of the key matters neither for the new one nor for the reply.
    [[nodiscard]] bool isPlainWrite(const Args &args) const;
    [[nodiscard]] std::size_t keysBegin(const Args &args) const
    {
        return has(Streams) ? behindStreamsWord(args) : static_cast<std::size_t>(firstKey);
    }
    /// Returns the index behind the last key.
    [[nodiscard]] std::size_t keysEnd(const Args &args) const;
};

// commands/command_table.cpp defines these two, because a script is a command that calls commands.
/// Returns all commands, sorted by name.
std::span<const Command> commands();
/// Returns the command \a name, in upper or lower case, or null.
const Command *findCommand(QByteArrayView name);

/// Reads the number of a database, and returns its prefix. Otherwise it returns the error.
std::expected<QByteArray, const char *> databasePrefix(const QByteArray &word);

/// Whether \a word is \a lowerCase, in upper or lower case.
bool isWord(QByteArrayView word, QByteArrayView lowerCase);

/// Clients choose their commands by this version. From 7.4 on they expect fields with an expiry.
inline constexpr char kRedisVersion[] = "7.2.0";
inline constexpr int kRedisVersionNumber = 0x070200;
inline constexpr char kSyntaxError[] = "ERR syntax error";
inline constexpr char kNotAnInteger[] = "ERR value is not an integer or out of range";
inline const Error kValueTooLarge(Error::Kind::ValueSize,
                                  "ERR string exceeds maximum allowed size (--max-value-bytes)");
inline const Error kCollectionTooLarge = Error::unchanged(
    Error::Kind::ValueSize,
    "ERR the collection would exceed the maximum allowed size (--max-value-bytes), which holds "
    "until all members are upgraded");
inline const Error kEntryTooLarge = Error::unchanged(
    Error::Kind::ValueSize, "ERR an entry exceeds the maximum allowed size (--max-value-bytes)");
inline constexpr char kWrongType[] =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr char kNoSuchKey[] = "ERR no such key";
inline const Error kCrossSlot(Error::Kind::SeveralKeys,
                              "CROSSSLOT Keys in request don't hash to the same slot: in DynaKV, "
                              "several keys need a transaction");
inline const Error kReplyTooLarge =
    Error::unchanged(Error::Kind::ReplySize, "ERR the reply would be too large");
inline const Error kNotInScript(Error::Kind::NotInScript,
                                "ERR This Redis command is not allowed from script");
QByteArray wrongArity(QByteArrayView name);
Error unknownCommand(const Args &args);
/// For the second word of \a args.
Error unknownSubcommand(const Args &args);

} // namespace dynakv::redis
