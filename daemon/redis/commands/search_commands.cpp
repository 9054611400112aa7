// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/protocol/glob.h"
#include "daemon/redis/sessions/session.h"
#include "shared/base/monotonic_clock.h"
#include "shared/text/collection.h"

#include <algorithm>

/// SCAN, KEYS and DBSIZE.
namespace dynakv::redis {
namespace {

/// Limit for a pattern from its first wildcard on. The time to match one key grows with it.
constexpr qsizetype kWildcardBytesMax = 128;
constexpr qsizetype kFoundBytesMax = base::limits::kBatchBytesMax;

/// What a command looks for. The cursor of a SCAN is a partition.
struct Sought
{
    enum class Kind : quint8 { Scan, Keys, Count };

    Kind kind = Kind::Count;
    QByteArray start = {};    ///< The plain beginning of the names.
    QByteArray pattern = "*"; ///< For their rest.
    QByteArray type = {};     ///< The TYPE of a SCAN, in lower case. Empty: any.
    int first = 0;            ///< The first partition.

    static std::expected<Sought, const char *> of(const Args &args)
    {
        Sought sought;
        if (isWord(args[0], "keys"))
            sought = {.kind = Kind::Keys, .pattern = args[1]};
        if (const char *const fault = isWord(args[0], "scan") ? sought.readScan(args) : nullptr)
            return std::unexpected(fault);
        sought.start = takeLiteralStart(sought.pattern);
        if (sought.pattern.size() > kWildcardBytesMax)
            return std::unexpected(
                "ERR a pattern has at most 128 bytes from its first wildcard on");
        return sought;
    }
    const char *readScan(const Args &args)
    {
        kind = Kind::Scan;
        const auto cursor = toCursor(args[1]);
        if (!cursor)
            return "ERR invalid cursor";
        first = static_cast<int>(std::min<quint64>(*cursor, core::kPartitionCount));
        for (std::size_t i = 2; i < args.size(); i += 2) {
            if (i + 1 == args.size())
                return kSyntaxError;
            const auto count = toInteger(args[i + 1]);
            if (isWord(args[i], "match"))
                pattern = args[i + 1];
            else if (isWord(args[i], "type"))
                type = args[i + 1].isEmpty() ? "none" : args[i + 1].left(16).toLower();
            else if (!isWord(args[i], "count") || count.value_or(1) < 1)
                return kSyntaxError;
            else if (!count)
                return kNotAnInteger;
        }
        return nullptr;
    }
    [[nodiscard]] bool hasType(std::optional<Collection::Kind> stored) const
    {
        return type.isEmpty() ||
               QByteArrayView(type) == (stored ? text::redisTypeOf(*stored) : "string");
    }
    void answer(const LookedUp &found, Reply &reply) const
    {
        if (found.error)
            return reply.error(*found.error);
        if (kind == Kind::Count)
            return reply.integer(found.count);
        if (kind == Kind::Scan) {
            reply.array(2);
            reply.bulk(QByteArray::number(found.end % core::kPartitionCount));
        }
        reply.array(found.count);
        reply.encoded(found.text);
    }
};

/// A search that is under way.
struct Search : Sought
{
    core::ListQuery query = {};
    std::function<void(const LookedUp &)> then = {};
    std::shared_ptr<base::Reservation> memory = {};
    LookedUp found = {.end = core::kPartitionCount};
    core::Listing page = {}; ///< Its last row is where the next page begins.
    std::size_t matched = 0; ///< The keys of the page that have been compared with the pattern.
};

void searchNextPage(const std::shared_ptr<Search> &search, Session &session);

/// Returns how many partitions probably fit into a page, if \a partitions of them have \a keys.
int partitionsPerPage(qint64 keys, qint64 partitions)
{
    constexpr qint64 kKeysWanted = base::limits::kPageKeysMax * 9 / 10;
    return static_cast<int>(std::clamp<qint64>(kKeysWanted * partitions / std::max<qint64>(keys, 1),
                                               1, core::kPartitionCount));
}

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
            ++search->found.count;
            if (search->kind != Search::Kind::Count)
                Reply(search->found.text, false).bulk(nameOf(key));
        }
        if (search->pattern != "*" && search->matched % 4 == 0 && base::monotonicUs() >= endUs)
            return session.store.later([search, &session] { matchPage(search, session); });
    }
    if (search->found.text.size() > kFoundBytesMax)
        return search->then(
            {Error(Error::Kind::ReplySize, "ERR the reply would be too large; use SCAN")});
    if (!page.hasMore || page.lastRow.isEmpty())
        return search->then(search->found);
    search->query.after = page.lastRow;
    searchNextPage(search, session);
}

/// Reserves memory for the names so far, and for those of \a page twice: as keys and as replies.
bool reserveFor(Search &search, const core::Listing &page)
{
    qsizetype bytes = search.found.text.size();
    for (const core::ListedKey &row : page.keys)
        bytes += 2 * row.key.size();
    return search.memory->reserve(bytes);
}

/// Returns the listing of \a page with only the keys that have the type of \a sought.
core::Listing keysOfType(const core::ListedPage &page, const Sought &sought)
{
    core::Listing listing{.hasMore = page.listing.hasMore};
    listing.totalEstimate = page.listing.totalEstimate;
    if (!page.listing.keys.empty())
        listing.lastRow = page.listing.keys.back().key;
    for (const core::Record &record : page.values) {
        if (sought.hasType(text::collectionKindOf(record.contentType)))
            listing.keys.push_back({record.key});
    }
    return listing;
}

void searchNextPage(const std::shared_ptr<Search> &search, Session &session)
{
    const core::PartitionSet all = ~core::PartitionSet();
    search->query.partitions =
        all >> static_cast<std::size_t>(core::kPartitionCount - (search->found.end - search->first))
                   << static_cast<std::size_t>(search->first);
    const auto take = [search, &session](const core::Listing &page, const Fault &error) {
        const int partitions = search->found.end - search->first;
        if (error) {
            search->then({error});
        } else if (search->kind == Search::Kind::Scan && page.hasMore && partitions > 1) {
            // A SCAN returns whole partitions: as many as fit into one page, and at least one.
            search->found.end =
                search->first +
                std::min(partitionsPerPage(page.totalEstimate, partitions), partitions / 2);
            searchNextPage(search, session);
        } else if (!reserveFor(*search, page)) {
            search->then({kNoSpace});
        } else {
            search->page = page;
            if (search->type.isEmpty() && !page.keys.empty())
                search->page.lastRow = page.keys.back().key;
            search->matched = 0;
            matchPage(search, session);
        }
    };
    if (search->type.isEmpty())
        return session.store.list(search->query, take);
    // Only the record of a key says which type it has.
    session.store.listValues(search->query, [search, take](const auto &page, const auto &error) {
        take(keysOfType(page, *search), error);
    });
}

/// Returns the result if it needs no listing.
std::optional<LookedUp> knownResult(const Sought &sought, const QByteArray &prefix,
                                    Session &session)
{
    const QByteArray start = prefix + sought.start;
    if (!session.host.rights()->mayRead(start)) {
        session.host.logRefusal("NOPERM");
        return LookedUp{noPermission(start, false)};
    }
    if (sought.first == core::kPartitionCount || start.size() > base::limits::kKeyBytesMax)
        return LookedUp{.end = core::kPartitionCount};
    const auto count =
        sought.kind == Sought::Kind::Count ? session.store.countAlone(prefix) : std::nullopt;
    return count ? std::optional(LookedUp{.count = *count}) : std::nullopt;
}

void beginSearch(const Sought &sought, const QByteArray &prefix, Session &session,
                 std::function<void(const LookedUp &)> then)
{
    const core::ListQuery query{.prefix = prefix + sought.start,
                                .limit = base::limits::kPageKeysMax};
    const auto search =
        std::make_shared<Search>(sought, query, std::move(then), session.store.newReservation());
    const auto here = static_cast<qint64>(session.store.view().placement.readable.count());
    if (sought.kind == Sought::Kind::Scan && sought.start.isEmpty() && here > 0) {
        const int fitting = partitionsPerPage(session.store.countHere(prefix), here);
        search->found.end = std::min(sought.first + fitting, search->found.end);
    }
    searchNextPage(search, session);
}

void searchNow(Args &args, Session &session)
{
    const auto sought = Sought::of(args);
    if (!sought)
        return session.reject(sought.error());
    Reply reply = session.reply();
    if (const auto known = knownResult(*sought, session.state.prefix, session))
        return sought->answer(*known, reply);
    session.pause();
    beginSearch(*sought, session.state.prefix, session, [sought, &session](const LookedUp &found) {
        Reply later = session.reply();
        sought->answer(found, later);
        session.resume();
    });
}

/// A script that asks again probably follows the cursor to its end.
void lookUpNames(const Lookup &wanted, bool hasAsked, Session &session,
                 const Store::Then<Lookups> &then)
{
    const Sought sought = Sought::of(wanted.second).value();
    session.store.refresh();
    if (const auto known = knownResult(sought, wanted.first, session))
        return then({{wanted, *known}}, {});
    beginSearch(sought, wanted.first, session, [=, &session](const LookedUp &found) {
        if (!hasAsked || found.error || found.end == core::kPartitionCount)
            return then({{wanted, found}}, found.error);
        Lookup next = wanted;
        next.second[1] = QByteArray::number(found.end);
        const auto memory = session.store.newReservation();
        if (!memory->take(found.text.size()))
            return then({}, kNoSpace);
        lookUpNames(next, true, session,
                    [wanted, found, then, memory](Lookups rest, const Fault &error) {
                        rest.emplace(wanted, found);
                        then(rest, error);
                    });
    });
}

/// The node has searched before the run, so the changes of the run are added.
void searchInRun(const Args &args, KeyContext &keyContext, Reply &reply)
{
    const auto sought = Sought::of(args);
    if (!sought)
        return reply.error(sought.error());
    const LookedUp &before = keyContext.lookUp(args);
    if (keyContext.fault || !keyContext.reserve(2 * before.text.size()))
        return;
    LookedUp found{before.error, {}, before.count, before.end};
    std::set<QByteArray> used;
    qint64 added = 0;
    qint64 growth = 0;
    keyContext.visitUsed(sought->start, [&](const QByteArray &key, bool existed) {
        growth += int{keyContext.exists()} - int{existed};
        const QByteArrayView name = nameOf(key);
        const int partition = core::slotOf(key).partition;
        if (partition < sought->first || partition >= found.end ||
            !matchesGlob(sought->pattern, name.sliced(sought->start.size())))
            return;
        used.insert(name.toByteArray());
        if (keyContext.exists() && sought->hasType(keyContext.kind())) {
            Reply(found.text, false).bulk(name);
            ++added;
        }
    });
    for (const QByteArray &name :
         stringsOf(QByteArray('*' + QByteArray::number(before.count) + "\r\n" + before.text))) {
        if (!used.contains(name)) {
            Reply(found.text, false).bulk(name);
            ++added;
        }
    }
    found.count = sought->kind == Sought::Kind::Count ? found.count + growth : added;
    keyContext.addWork(found.text.size());
    sought->answer(found, reply);
}

} // namespace

std::span<const Command> handlers::searchCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"dbsize", 1, Alone, 0, 0, searchInRun, searchNow, lookUpNames},
        {"keys", 2, Alone, 0, 0, searchInRun, searchNow, lookUpNames},
        {"scan", -2, Alone, 0, 0, searchInRun, searchNow, lookUpNames},
    };
    return kTable;
}

} // namespace dynakv::redis
