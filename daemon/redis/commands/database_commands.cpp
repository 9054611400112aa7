// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/database_commands.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/redis/commands/handlers.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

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
        {"flushall", -1, Writes | Alone, 0, 0, nullptr, flushall},
        {"flushdb", -1, Writes | Alone, 0, 0, nullptr, flushdb},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
