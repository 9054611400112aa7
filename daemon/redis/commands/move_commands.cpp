// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"

/// The commands that move or copy something from their first key to their second. Both can be the
/// same. Each changes the second key first, because only that can fail.
namespace dynakv::redis {
namespace {

/// Returns whether the stored \a key exists, and selects the key \a name again.
bool existsBeside(const QByteArray &key, const QByteArray &name, KeyContext &keyContext)
{
    keyContext.selectStored(key);
    const bool exists = keyContext.exists();
    keyContext.select(name);
    return exists;
}

void renameKey(const Args &args, KeyContext &keyContext)
{
    if (args[1] == args[2])
        return;
    keyContext.moveTo(keyContext.keyOf(args[2]));
}

void moveElement(const Args &args, bool isFromLeft, bool isToLeft, KeyContext &keyContext,
                 Reply &reply)
{
    constexpr auto kKind = Collection::Kind::List;
    const auto source = keyContext.collection(kKind, reply);
    if (!source)
        return;
    if (!keyContext.exists())
        return reply.null();
    // The name can refer to the text, which the next change frees.
    Entry element{source->itemAt(spanAtEnd(*source, !isFromLeft, 1).begin).name()};
    element.name.detach();
    keyContext.select(args[2]);
    const auto target = keyContext.collection(kKind, reply);
    if (!target)
        return;
    CollectionView::Edit edit{.listPlace = isToLeft ? target->begin() : target->end()};
    edit.added.push_back(element);
    if (!keyContext.editCollection(*target, std::move(edit), reply))
        return;
    keyContext.select(args[1]);
    const CollectionView rest = keyContext.collection(kKind, reply).value();
    removeSpan(rest, spanAtEnd(rest, !isFromLeft, 1), keyContext, reply);
    reply.bulk(element.name);
}

} // namespace

namespace handlers {

void rename(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.exists())
        return reply.error(kNoSuchKey);
    renameKey(args, keyContext);
    reply.ok();
}

void renamenx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (!keyContext.exists())
        return reply.error(kNoSuchKey);
    if (existsBeside(keyContext.keyOf(args[2]), args[1], keyContext))
        return reply.integer(0);
    renameKey(args, keyContext);
    reply.integer(1);
}

void copy(const Args &args, KeyContext &keyContext, Reply &reply)
{
    QByteArray target = keyContext.keyOf(args[2]);
    bool replaces = false;
    for (std::size_t i = 3; i < args.size(); ++i) {
        if (isWord(args[i], "replace")) {
            replaces = true;
            continue;
        }
        if (!isWord(args[i], "db") || i + 1 == args.size())
            return reply.error(kSyntaxError);
        const auto prefix = databasePrefix(args[++i]);
        if (!prefix)
            return reply.error(prefix.error());
        target = *prefix + args[2];
    }
    if (target == keyContext.keyOf(args[1]))
        return reply.error("ERR source and destination objects are the same");
    if (const Fault fault = keyContext.faultOf(target, true))
        return reply.error(*fault);
    if (!keyContext.exists() || (existsBeside(target, args[1], keyContext) && !replaces))
        return reply.integer(0);
    keyContext.copyTo(target);
    reply.integer(1);
}

void smove(const Args &args, KeyContext &keyContext, Reply &reply)
{
    constexpr auto kKind = Collection::Kind::Set;
    if (!keyContext.exists())
        return reply.integer(0);
    const auto source = keyContext.collection(kKind, reply);
    keyContext.select(args[2]);
    const auto target = source ? keyContext.collection(kKind, reply) : std::nullopt;
    if (!target)
        return;
    const auto member = source->find(args[3]);
    if (!member || args[1] == args[2])
        return reply.integer(member ? 1 : 0);
    CollectionView::Edit edit;
    if (!target->find(args[3], false))
        edit.added.push_back({args[3]});
    if (!keyContext.editCollection(*target, std::move(edit), reply))
        return;
    keyContext.select(args[1]);
    removeSpan(*source, member->span(), keyContext, reply);
    reply.integer(1);
}

void lmove(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto isEnd = [](const QByteArray &word) {
        return isWord(word, "left") || isWord(word, "right");
    };
    if (!isEnd(args[3]) || !isEnd(args[4]))
        return reply.error(kSyntaxError);
    moveElement(args, isWord(args[3], "left"), isWord(args[4], "left"), keyContext, reply);
}

void rpoplpush(const Args &args, KeyContext &keyContext, Reply &reply)
{
    moveElement(args, false, true, keyContext, reply);
}

std::span<const Command> moveCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"copy", -3, Writes | TwoKeys, 1, 1, copy},
        {"lmove", 5, Writes | Returns | Pops | TwoKeys, 1, 1, lmove},
        {"rename", 3, Writes | TwoKeys, 1, 1, rename},
        {"renamenx", 3, Writes | TwoKeys, 1, 1, renamenx},
        {"rpoplpush", 3, Writes | Returns | Pops | TwoKeys, 1, 1, rpoplpush},
        {"smove", 4, Writes | TwoKeys, 1, 1, smove},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
