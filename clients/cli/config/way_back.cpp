// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/config/way_back.h"

#include "shared/base/api/timestamp.h"
#include "shared/client/result_reader.h"
#include "shared/console/command_line.h"

#include <limits>

namespace dynakv::cli {
namespace {

/// The two newest entries of each key.
using NewestEntries = std::map<QByteArray, std::vector<client::HistoryEntry>>;

/// Returns no entries if the history of \a prefix is not complete, or cannot be read.
NewestEntries readNewest(Session &session, const QByteArray &prefix)
{
    NewestEntries newest;
    client::HistoryQuery query{.name = prefix, .isPrefix = true};
    do {
        const auto page =
            client::resultOf(session.ask(client::historyRequest(query)), client::readHistoryPage);
        if (!page.ok() || page.value->keep == 0)
            return {};
        for (const client::HistoryEntry &entry : page.value->entries) {
            if (auto &entries = newest[entry.key]; entries.size() < 2)
                entries.push_back(entry);
        }
        query.after = page.value->next;
    } while (!query.after.isEmpty());
    return newest;
}

/// Returns the last Unix time at which all keys of \a changes had their old values.
std::optional<qint64> timeBefore(const NewestEntries &newest,
                                 const std::vector<bulk::Change> &changes)
{
    qint64 firstNewMs = std::numeric_limits<qint64>::max();
    qint64 lastOldMs = 0;
    for (const bulk::Change &change : changes) {
        const auto found = newest.find(change.key);
        if (found == newest.end())
            return std::nullopt;
        const client::HistoryEntry &written = found->second.front();
        const client::HistoryEntry &old = found->second.back();
        const bool isKnown = change.before ? old.version == change.before->version
                                           : written.isCreation || old.isDelete;
        if (!isKnown)
            return std::nullopt;
        firstNewMs = std::min(firstNewMs, written.updatedAtMs);
        lastOldMs =
            std::max(lastOldMs, written.isCreation ? written.absentSinceMs : old.updatedAtMs);
    }
    return lastOldMs < firstNewMs ? std::optional(firstNewMs - 1) : std::nullopt;
}

} // namespace

QByteArray wayBack(Session &session, const QByteArray &prefix,
                   const std::vector<bulk::Change> &changes)
{
    // Only such a prefix is a folder for `revert`.
    const auto unixMs =
        prefix.endsWith('/') ? timeBefore(readNewest(session, prefix), changes) : std::nullopt;
    if (!unixMs)
        return {};
    std::vector<QByteArray> words{"dynakv", "revert", prefix, "--to",
                                  base::api::toTimestamp(*unixMs)};
    const Access &access = session.access();
    if (access.isInArguments)
        words.insert(words.end(), {"--node", session.client().nodeInUse().toString()});
    if (access.isInArguments && !access.file.isEmpty())
        words.insert(words.end(), {"--access-file", access.file.toUtf8()});
    return console::quoted(words);
}

} // namespace dynakv::cli
