// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

constexpr auto kList = Collection::Kind::List;
enum class End : quint8 { Left, Right };

void pushElements(End end, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const list = keyContext.collection(kList, reply);
    const auto names = std::span(args).subspan(2);
    const auto push = [&](Entries &entries) {
        Entries added;
        for (const QByteArray &name : names)
            added.push_back({name});
        if (end == End::Left)
            entries.insert(entries.begin(), added.rbegin(), added.rend());
        else
            entries.insert(entries.end(), added.begin(), added.end());
        return true;
    };
    if (list && keyContext.editCollection(names, reply, push))
        reply.integer(std::ssize(list->entries));
}

void popElements(End end, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(wrongArity(args[0].toLower()));
    const bool hasCount = args.size() == 3;
    const auto wanted = hasCount ? readPopCount(args[2], reply) : 1;
    const Collection *const list = wanted ? keyContext.collection(kList, reply) : nullptr;
    if (!list)
        return;
    if (!keyContext.exists())
        return hasCount ? reply.nullArray() : reply.null();
    const std::size_t size = list->entries.size();
    const std::size_t count = std::min(static_cast<std::size_t>(*wanted), size);
    if (hasCount)
        reply.array(static_cast<qint64>(count));
    for (std::size_t i = 0; i < count; ++i)
        reply.bulk(list->entries[end == End::Left ? i : size - 1 - i].name);
    removeSpan(end == End::Left ? Span{0, count} : Span{size - count, size}, keyContext, reply);
}

/// Returns the position that \a index names in \a list. A negative one counts from the end.
std::optional<std::size_t> positionIn(const Collection &list, qint64 index)
{
    const qint64 size = std::ssize(list.entries);
    if (index < -size || index >= size)
        return std::nullopt;
    return static_cast<std::size_t>(index < 0 ? index + size : index);
}

} // namespace

void handlers::lpush(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushElements(End::Left, args, keyContext, reply);
}

void handlers::rpush(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushElements(End::Right, args, keyContext, reply);
}

void handlers::lpop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popElements(End::Left, args, keyContext, reply);
}

void handlers::rpop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popElements(End::Right, args, keyContext, reply);
}

void handlers::llen(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kList, keyContext, reply);
}

void handlers::lrange(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto first = toInteger(args[2]);
    const auto last = toInteger(args[3]);
    if (!first || !last)
        return reply.error(kNotAnInteger);
    const Collection *const list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const Span span = Span::ofIndexes(*first, *last, list->entries.size());
    reply.array(span.size());
    for (std::size_t i = span.begin; i < span.end; ++i)
        reply.bulk(list->entries[i].name);
}

void handlers::lindex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const auto index = toInteger(args[2]);
    if (!index && keyContext.exists())
        reply.error(kNotAnInteger);
    else if (const auto at = positionIn(*list, index.value_or(0)))
        reply.bulk(list->entries[*at].name);
    else
        reply.null();
}

void handlers::lset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const Collection *const list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const auto index = toInteger(args[2]);
    if (!keyContext.exists() || !index)
        return reply.error(keyContext.exists() ? +kNotAnInteger : kNoSuchKey);
    const auto at = positionIn(*list, *index);
    if (!at)
        return reply.error("ERR index out of range");
    const auto replace = [&](Entries &entries) {
        entries[*at].name = args[3];
        return true;
    };
    if (keyContext.editCollection(std::span(args).subspan(3), reply, replace))
        reply.ok();
}

void handlers::lrem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto count = toInteger(args[2]);
    if (!count)
        return reply.error(kNotAnInteger);
    if (!keyContext.collection(kList, reply))
        return;
    qint64 removed = 0;
    keyContext.editCollection({}, reply, [&](Entries &entries) {
        // A negative count removes from the end, and 0 removes all.
        const auto goes = [&](const Entry &each) {
            const bool isLast = *count != 0 && (removed == *count || -removed == *count);
            return !isLast && each.name == args[3] && ++removed > 0;
        };
        if (*count < 0)
            entries.erase(entries.begin(),
                          std::remove_if(entries.rbegin(), entries.rend(), goes).base());
        else
            std::erase_if(entries, goes);
        return removed > 0;
    });
    reply.integer(removed);
}

void handlers::ltrim(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto first = toInteger(args[2]);
    const auto last = toInteger(args[3]);
    if (!first || !last)
        return reply.error(kNotAnInteger);
    const Collection *const list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const Span kept = Span::ofIndexes(*first, *last, list->entries.size());
    // As in Redis, WATCH sees a change even if the list keeps all entries.
    keyContext.editCollection({}, reply, [kept](Entries &entries) {
        entries.resize(kept.end);
        entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(kept.begin));
        return true;
    });
    reply.ok();
}

} // namespace dynakv::redis
