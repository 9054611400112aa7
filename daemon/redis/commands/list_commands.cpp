// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"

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
    CollectionView::Edit edit{.listPlace = end == End::Left ? list->begin() : list->end()};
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
std::optional<Item> elementOf(const CollectionView &list, qint64 index)
{
    if (index >= 0) {
        const auto at = list.moved(list.begin(), index, list.all());
        return at < list.end() ? std::optional(list.itemAt(at)) : std::nullopt;
    }
    const auto behind = list.moved(list.end(), index + 1, list.all());
    return behind > list.begin() ? std::optional(list.itemBefore(behind)) : std::nullopt;
}

void pushIfPresent(End end, const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (keyContext.exists())
        pushElements(end, args, keyContext, reply);
    else
        reply.integer(0);
}

/// The options of LPOS.
struct PositionOptions
{
    qint64 rank = 1;                  ///< The first match that counts. Negative: from the end.
    std::optional<qint64> count = {}; ///< 0: all.
    qint64 compared = 0;              ///< The limit for the elements that are compared. 0: none.

    /// Returns the error for the options in \a args, or null.
    const char *read(const Args &args)
    {
        for (std::size_t i = 3; i < args.size(); i += 2) {
            if (i + 1 == args.size())
                return kSyntaxError;
            const auto number = toInteger(args[i + 1]);
            if (isWord(args[i], "rank")) {
                if (!number)
                    return kNotAnInteger;
                if (rank = *number; rank == 0)
                    return "ERR RANK can't be zero: use 1 to start from the first match, 2 from "
                           "the second ... or use negative to start from the end of the list";
            } else if (isWord(args[i], "count")) {
                if (count = number.value_or(-1); count < 0)
                    return "ERR COUNT can't be negative";
            } else if (!isWord(args[i], "maxlen")) {
                return kSyntaxError;
            } else if (compared = number.value_or(-1); compared < 0) {
                return "ERR MAXLEN can't be negative";
            }
        }
        return nullptr;
    }
};

/// Calls \a visit for the first or last \a count elements in \a span that are \a name. The text can
/// only be searched forwards, so this searches growing parts of it.
void visitMatches(const CollectionView &list, const QByteArray &name, Span span, bool isReverse,
                  qint64 count, const auto &visit)
{
    constexpr qint64 kPartElementsMax = 16'384;
    for (qint64 size = 32; span.begin < span.end && count > 0 && list.takeSteps(1);
         size = std::min(16 * size, kPartElementsMax)) {
        const Span part = isReverse ? Span{list.moved(span.end, -size, span), span.end} : span;
        const qint64 wanted = isReverse ? size : std::min(size, count);
        std::vector<Span> found = list.findElements(name, part, wanted);
        if (isReverse) {
            std::ranges::reverse(found);
            span.end = part.begin;
        } else {
            span.begin = std::ssize(found) < wanted ? span.end : found.back().end;
        }
        for (auto item = found.begin(); item != found.end() && count > 0; ++item, --count)
            visit(*item);
    }
}

/// Writes the indexes of the elements that LPOS asks for, and returns their number.
qint64 tellPositions(const CollectionView &list, const QByteArray &name,
                     const PositionOptions &options, Reply &reply)
{
    // No list has as many elements as its text has bytes, and so the sum cannot overflow.
    const qint64 all = list.end() + 1;
    const bool isReverse = options.rank < 0;
    const qint64 skipped = std::min(isReverse ? ~options.rank : options.rank - 1, all);
    const qint64 wanted =
        skipped + (options.count == 0 ? all : std::min(options.count.value_or(1), all));
    const Span span =
        options.compared == 0 ? list.all() : spanAtEnd(list, isReverse, options.compared);
    qint64 matches = 0;
    qint64 index = 0;
    CollectionView::At reached = list.begin();
    visitMatches(list, name, span, isReverse, wanted, [&](const Span &match) {
        if (++matches <= skipped)
            return;
        const CollectionView::At at = match.begin;
        index += at < reached ? -list.count({at, reached}) : list.count({reached, at});
        reached = at;
        reply.integer(index);
    });
    return std::max<qint64>(matches - skipped, 0);
}

} // namespace

namespace handlers {

void lpush(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushElements(End::Left, args, keyContext, reply);
}

void rpush(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushElements(End::Right, args, keyContext, reply);
}

void lpop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popElements(End::Left, args, keyContext, reply);
}

void rpop(const Args &args, KeyContext &keyContext, Reply &reply)
{
    popElements(End::Right, args, keyContext, reply);
}

void llen(const Args &, KeyContext &keyContext, Reply &reply)
{
    tellSize(kList, keyContext, reply);
}

void lrange(const Args &args, KeyContext &keyContext, Reply &reply)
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

void lindex(const Args &args, KeyContext &keyContext, Reply &reply)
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

void lset(const Args &args, KeyContext &keyContext, Reply &reply)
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

void lrem(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto count = toInteger(args[2]);
    if (!count)
        return reply.error(kNotAnInteger);
    if (count == std::numeric_limits<qint64>::min())
        return reply.error("ERR value is out of range, value must between -9223372036854775807 and "
                           "9223372036854775807");
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    // A negative count removes from the end, and 0 removes all.
    CollectionView::Edit edit;
    const qint64 all = list->end();
    const qint64 wanted = *count == 0 ? all : std::abs(std::clamp(*count, -all, all));
    visitMatches(*list, args[3], list->all(), *count < 0, wanted, [&](const Span &match) {
        // A vector that grows has up to twice the space that it needs.
        if (!keyContext.fault && keyContext.reserve(2 * qsizetype{sizeof(Span)}))
            edit.removed.push_back(match);
    });
    reply.integer(std::ssize(edit.removed));
    keyContext.editCollection(*list, std::move(edit), reply);
}

void ltrim(const Args &args, KeyContext &keyContext, Reply &reply)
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

void lpushx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushIfPresent(End::Left, args, keyContext, reply);
}

void rpushx(const Args &args, KeyContext &keyContext, Reply &reply)
{
    pushIfPresent(End::Right, args, keyContext, reply);
}

void linsert(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const bool isAfter = isWord(args[2], "after");
    if (!isAfter && !isWord(args[2], "before"))
        return reply.error(kSyntaxError);
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    const std::vector<Span> pivots = list->findElements(args[3], list->all(), 1);
    if (pivots.empty())
        return reply.integer(keyContext.exists() ? -1 : 0);
    const qint64 size = list->count(list->all()) + 1;
    const CollectionView::At place = isAfter ? pivots.front().end : pivots.front().begin;
    if (keyContext.editCollection(*list, {{}, {{args[4]}}, place}, reply))
        reply.integer(size);
}

void lpos(const Args &args, KeyContext &keyContext, Reply &reply)
{
    PositionOptions options;
    if (const char *const fault = options.read(args))
        return reply.error(fault);
    const auto list = keyContext.collection(kList, reply);
    if (!list)
        return;
    QByteArray indexes;
    Reply writer(indexes, false);
    const qint64 count = tellPositions(*list, args[2], options, writer);
    if (options.count)
        reply.array(count);
    else if (count == 0)
        reply.null();
    reply.encoded(indexes);
}

std::span<const Command> listCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"lindex", 3, 0, 1, 0, lindex},
        {"linsert", 5, Writes | CreatesNothing, 1, 0, linsert},
        {"llen", 2, 0, 1, 0, llen},
        {"lpop", -2, Writes | CreatesNothing | Returns | Pops, 1, 0, lpop},
        {"lpos", -3, 0, 1, 0, lpos},
        {"lpush", -3, Writes, 1, 0, lpush},
        {"lpushx", -3, Writes | CreatesNothing, 1, 0, lpushx},
        {"lrange", 4, 0, 1, 0, lrange},
        {"lrem", 4, Writes | CreatesNothing, 1, 0, lrem},
        {"lset", 4, Writes | CreatesNothing, 1, 0, lset},
        {"ltrim", 4, Writes | CreatesNothing, 1, 0, ltrim},
        {"rpop", -2, Writes | CreatesNothing | Returns | Pops, 1, 0, rpop},
        {"rpush", -3, Writes, 1, 0, rpush},
        {"rpushx", -3, Writes | CreatesNothing, 1, 0, rpushx},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
