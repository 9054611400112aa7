// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/collection_commands.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

constexpr auto kList = Collection::Kind::List;
enum class End : quint8 { Left, Right };

void pushElements(End end, const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    CollectionText::Edit edit{.listPlace = end == End::Left ? list->begin() : list->end()};
    for (const QByteArray &name : std::span(args).subspan(2))
        edit.added.push_back({name});
    if (end == End::Left)
        std::ranges::reverse(edit.added);
    const qint64 size = list->count(list->all()) + std::ssize(edit.added);
    if (keyContext.editCollection(*list, std::move(edit), reply))
        reply.integer(size);
}

void popElements(End end, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (args.size() > 3)
        return reply.error(wrongArity(args[0].toLower()));
    const bool hasCount = args.size() == 3;
    const auto wanted = hasCount ? readPopCount(args[2], reply) : 1;
    const auto list = wanted ? keyContext.collection(kList, reply) : std::nullopt;
    if (!list)
        return;
    if (!keyContext.exists())
        return hasCount ? reply.nullArray() : reply.null();
    const Span span = spanAtEnd(*list, end == End::Right, *wanted);
    if (hasCount)
        reply.array(list->count(span));
    visitSpan(*list, span, end == End::Right,
              [&reply](const Item &item) { reply.bulk(item.name()); });
    removeSpan(*list, span, keyContext, reply);
}

/// Returns the element that \a index names in \a list. A negative one counts from the end.
std::optional<Item> elementOf(const CollectionText &list, qint64 index)
{
    if (index >= 0) {
        const auto at = list.moved(list.begin(), index, list.all());
        return at < list.end() ? std::optional(list.itemAt(at)) : std::nullopt;
    }
    const auto behind = list.moved(list.end(), index + 1, list.all());
    return behind > list.begin() ? std::optional(list.itemBefore(behind)) : std::nullopt;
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
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const Span span = list->spanOf(*first, *last);
    reply.array(list->count(span));
    list->forEach(span, [&reply](const Item &item) { reply.bulk(item.name()); });
}

void handlers::lindex(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const auto index = toInteger(args[2]);
    if (!index && keyContext.exists())
        reply.error(kNotAnInteger);
    else if (const auto item = elementOf(*list, index.value_or(0)))
        reply.bulk(item->name());
    else
        reply.null();
}

void handlers::lset(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const auto index = toInteger(args[2]);
    if (!keyContext.exists() || !index)
        return reply.error(keyContext.exists() ? +kNotAnInteger : kNoSuchKey);
    const auto item = elementOf(*list, *index);
    if (!item)
        return reply.error("ERR index out of range");
    if (keyContext.editCollection(*list, {{item->span()}, {{args[3]}}, item->at}, reply))
        reply.ok();
}

void handlers::lrem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto count = toInteger(args[2]);
    if (!count)
        return reply.error(kNotAnInteger);
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    // A negative count removes from the end, and 0 removes all.
    CollectionText::Edit edit;
    for (Span rest = list->all(); rest.begin < rest.end;) {
        const Item item = *count < 0 ? list->itemBefore(rest.end) : list->itemAt(rest.begin);
        rest = *count < 0 ? Span{rest.begin, item.at} : Span{item.next, rest.end};
        if (item.name() != args[3])
            continue;
        edit.removed.push_back(item.span());
        if (std::ssize(edit.removed) == *count || -std::ssize(edit.removed) == *count)
            break;
    }
    reply.integer(std::ssize(edit.removed));
    keyContext.editCollection(*list, std::move(edit), reply);
}

void handlers::ltrim(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto first = toInteger(args[2]);
    const auto last = toInteger(args[3]);
    if (!first || !last)
        return reply.error(kNotAnInteger);
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const Span kept = list->spanOf(*first, *last);
    // As in Redis, WATCH sees a change even if the list keeps all entries.
    keyContext.editCollection(*list, {{{list->begin(), kept.begin}, {kept.end, list->end()}}},
                              reply);
    reply.ok();
}

} // namespace dynakv::redis
