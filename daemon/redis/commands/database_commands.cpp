// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/database_commands.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/redis/protocol/glob.h"
#include "daemon/redis/commands/handlers.h"
#include "shared/base/monotonic_clock.h"
#include "shared/text/collection.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Limit for a pattern from its first wildcard on. The time to match one key grows with it.
constexpr qsizetype kWildcardBytesMax = 128;
constexpr qsizetype kFoundBytesMax = base::limits::kBatchBytesMax;

/// A SCAN, KEYS or DBSIZE that is under way. The cursor of a SCAN is a partition.
struct Search
{
    enum class Kind : quint8 { Scan, Keys, Count };

    explicit Search(const Session &session)
        : memory(session.context.memory, session.store.author.token)
    {
    }

    Kind kind = Kind::Keys;
    core::ListQuery query = {.limit = base::limits::kPageKeysMax};
    QByteArray pattern = "*"; ///< The pattern for the part of a key behind the prefix of the query.
    QByteArray type = {};     ///< The TYPE of a SCAN, in lower case. Empty: any.
    int first = 0;            ///< The partitions of this search.
    int end = core::kPartitionCount;
    qint64 count = 0;
    QByteArray found = {};   ///< The names, as replies.
    core::Listing page = {}; ///< Its last row is where the next page begins.
    std::size_t matched = 0; ///< The keys of the page that have been compared with the pattern.
    base::Reservation memory;
};

void answerSearch(const Search &search, Session &session)
{
    Reply reply = session.reply();
    if (search.kind == Search::Kind::Count)
        return reply.integer(search.count);
    if (search.kind == Search::Kind::Scan) {
        reply.array(2);
        reply.bulk(QByteArray::number(search.end % core::kPartitionCount));
    }
    reply.array(search.count);
    reply.encoded(search.found);
}

void searchNextPage(const std::shared_ptr<Search> &search, Session &session);

/// Compares the keys of a page with the pattern. One key can take a quarter of a millisecond, so
/// the other connections get their turn in between.
void matchPage(const std::shared_ptr<Search> &search, Session &session)
{
    constexpr qint64 kSliceUs = 1000;
    const qint64 endUs = base::monotonicUs() + kSliceUs;
    const core::Listing &page = search->page;
    while (search->matched < page.keys.size()) {
        const QByteArray &key = page.keys[search->matched++].key;
        if (matchesGlob(search->pattern, QByteArrayView(key).sliced(search->query.prefix.size()))) {
            ++search->count;
            if (search->kind != Search::Kind::Count)
                Reply(search->found, false).bulk(nameOf(key));
        }
        if (search->matched % 4 == 0 && base::monotonicUs() >= endUs)
            return session.store.later([search, &session] { matchPage(search, session); });
    }
    if (search->found.size() > kFoundBytesMax) {
        session.reply().error(
            Error(Error::Kind::ReplySize, "ERR the reply would be too large; use SCAN"));
    } else if (page.hasMore && !page.lastRow.isEmpty()) {
        search->query.after = page.lastRow;
        return searchNextPage(search, session);
    } else {
        answerSearch(*search, session);
    }
    session.resume();
}

/// Reserves memory for the names so far, and for those of \a page twice: as keys and as replies.
bool reserveFor(Search &search, const core::Listing &page)
{
    qsizetype bytes = search.found.size();
    for (const core::ListedKey &row : page.keys)
        bytes += 2 * row.key.size();
    return search.memory.reserve(bytes);
}

/// Returns the listing of \a page with only the keys that have \a type.
core::Listing keysOfType(const core::ListedPage &page, const QByteArray &type)
{
    core::Listing listing{.hasMore = page.listing.hasMore};
    if (!page.listing.keys.empty())
        listing.lastRow = page.listing.keys.back().key;
    for (const core::Record &record : page.values) {
        const auto kind = text::collectionKindOf(record.contentType);
        if (QByteArrayView(type) == (kind ? text::redisTypeOf(*kind) : "string"))
            listing.keys.push_back({record.key});
    }
    return listing;
}

void searchNextPage(const std::shared_ptr<Search> &search, Session &session)
{
    const core::PartitionSet all = ~core::PartitionSet();
    search->query.partitions =
        all >> static_cast<std::size_t>(core::kPartitionCount - (search->end - search->first))
                   << static_cast<std::size_t>(search->first);
    const auto take = [search, &session](const core::Listing &page, const Fault &error) {
        const int partitions = search->end - search->first;
        if (error) {
            session.reply().error(*error);
        } else if (search->kind == Search::Kind::Scan && page.hasMore && partitions > 1) {
            // A SCAN returns whole partitions: as many as fit into one page, and at least one.
            search->end = search->first + std::max(partitions / 6, 1);
            return searchNextPage(search, session);
        } else if (!reserveFor(*search, page)) {
            session.reply().error(kNoSpace);
        } else {
            search->page = page;
            if (search->type.isEmpty() && !page.keys.empty())
                search->page.lastRow = page.keys.back().key;
            search->matched = 0;
            return matchPage(search, session);
        }
        session.resume();
    };
    if (search->type.isEmpty())
        return session.store.list(search->query, take);
    // Only the record of a key says which type it has.
    session.store.listValues(search->query, [search, take](const auto &page, const auto &error) {
        take(keysOfType(page, search->type), error);
    });
}

void beginSearch(Search::Kind kind, QByteArray pattern, int first, Session &session,
                 const QByteArray &type = {})
{
    const auto search = std::make_shared<Search>(session);
    search->kind = kind;
    search->first = first;
    search->type = type;
    search->query.prefix = session.state.prefix + takeLiteralStart(pattern);
    search->pattern = pattern;
    if (pattern.size() > kWildcardBytesMax)
        return session.reject("ERR a pattern has at most 128 bytes from its first wildcard on");
    if (!session.allows(search->query.prefix, false))
        return;
    if (first >= core::kPartitionCount || search->query.prefix.size() > base::limits::kKeyBytesMax)
        return answerSearch(*search, session);
    session.pause();
    searchNextPage(search, session);
}

/// A flush that is under way.
struct Flush
{
    QByteArray name;
    std::vector<QByteArray> prefixes; ///< The last one is being deleted.
    quint64 clock = 0;                ///< Keys with a later tag stay.
    std::optional<QByteArray> after = {};
    bool hasBegun = false; ///< Some keys may have been deleted.
};

void endFlush(const Flush &job, const Fault &error, Session &session)
{
    session.host.logOperation(job.name, !error ? "done" : "failed");
    if (!error)
        session.reply().ok();
    else if (job.hasBegun)
        session.reply().error(Error::unknown("some keys may have been deleted; " + error->text));
    else
        session.reply().error(*error);
    session.resume();
}

void flushNextPage(Flush job, Session &session)
{
    if (job.prefixes.empty())
        return endFlush(job, {}, session);
    const core::ListQuery query{.prefix = job.prefixes.back(),
                                .after = job.after,
                                .limit = base::limits::kPageKeysMax,
                                .hasLocked = true};
    const auto deletePage = [job, &session](const core::Listing &page, auto &error) mutable {
        if (error)
            return endFlush(job, error, session);
        job.after.reset();
        if (page.hasMore && !page.keys.empty())
            job.after = page.keys.back().key;
        else
            job.prefixes.pop_back();
        if (page.keys.empty())
            return flushNextPage(job, session);
        std::vector<core::WriteRequest> deletes;
        for (const core::ListedKey &row : page.keys) {
            deletes.push_back({.key = row.key,
                               .kind = core::RecordKind::Tombstone,
                               .concern = {core::WriteConcern::Kind::Quorum},
                               .purpose = core::PrefixDeletion{job.clock}});
        }
        const auto memory = session.store.newReservation();
        if (!memory->take(core::memoryOfDeletes(deletes)))
            return endFlush(job, kNoSpace, session);
        job.hasBegun = true;
        session.store.write(std::move(deletes), [job, memory, &session](const auto &errors) {
            const auto failed =
                std::ranges::find_if(errors, [](const Fault &fault) { return fault.has_value(); });
            if (failed == errors.end())
                flushNextPage(job, session);
            else
                endFlush(job, *failed, session);
        });
    };
    session.store.list(query, deletePage);
}

} // namespace

void flush(const QByteArray &name, std::span<const QByteArray> options,
           std::vector<QByteArray> prefixes, Session &session)
{
    if (options.size() > 1 ||
        (!options.empty() && !isWord(options[0], "sync") && !isWord(options[0], "async")))
        return session.reject(kSyntaxError);
    if (!std::ranges::all_of(prefixes, [&](auto &prefix) { return session.allows(prefix, true); }))
        return;
    // The connection can end before the flush does.
    session.host.logOperation(name, "begun");
    session.pause();
    session.store.cut([name, prefixes = std::move(prefixes), &session](quint64 clock, auto &error) {
        const Flush job{name, prefixes, clock};
        if (!error)
            flushNextPage(job, session);
        else
            endFlush(job, error, session);
    });
}

namespace handlers {

void scan(Args &args, Session &session)
{
    const auto cursor = toCursor(args[1]);
    if (!cursor)
        return session.reject("ERR invalid cursor");
    QByteArray pattern = "*";
    std::optional<QByteArray> type;
    for (std::size_t i = 2; i < args.size(); i += 2) {
        if (i + 1 == args.size())
            return session.reject(kSyntaxError);
        const auto count = toInteger(args[i + 1]);
        if (isWord(args[i], "match"))
            pattern = args[i + 1];
        else if (isWord(args[i], "type"))
            type = args[i + 1].left(16).toLower();
        else if (!isWord(args[i], "count") || count.value_or(1) < 1)
            return session.reject(kSyntaxError);
        else if (!count)
            return session.reject(kNotAnInteger);
    }
    const bool isAtEnd = *cursor >= core::kPartitionCount || (type && type->isEmpty());
    beginSearch(Search::Kind::Scan, pattern,
                isAtEnd ? core::kPartitionCount : static_cast<int>(*cursor), session,
                type.value_or(QByteArray()));
}

void keys(Args &args, Session &session)
{
    beginSearch(Search::Kind::Keys, args[1], 0, session);
}

void dbsize(Args &, Session &session)
{
    const auto count = session.store.countAlone(session.state.prefix);
    if (!count)
        beginSearch(Search::Kind::Count, "*", 0, session);
    else if (session.allows(session.state.prefix, false))
        session.reply().integer(*count);
}

void flushdb(Args &args, Session &session)
{
    flush("FLUSHDB of " + session.state.prefix, std::span(args).subspan(1), {session.state.prefix},
          session);
}

void flushall(Args &args, Session &session)
{
    std::vector<QByteArray> prefixes;
    for (int database = 0; database < kDatabases; ++database)
        prefixes.push_back(prefixOf(database));
    flush("FLUSHALL", std::span(args).subspan(1), prefixes, session);
}

std::span<const Command> databaseCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"dbsize", 1, Alone, 0, 0, nullptr, dbsize},
        {"flushall", -1, Writes | Alone, 0, 0, nullptr, flushall},
        {"flushdb", -1, Writes | Alone, 0, 0, nullptr, flushdb},
        {"keys", 2, Alone, 0, 0, nullptr, keys},
        {"scan", -2, Alone, 0, 0, nullptr, scan},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
