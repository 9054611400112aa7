// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/file_commands.h"

#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/storage/recovery/merged_files.h"
#include "daemon/tools/stored_trees.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/hidden_keys.h"
#include "shared/base/api/timestamp.h"
#include "shared/console/exit_code.h"
#include "shared/console/terminal.h"
#include "shared/transfer/export_file.h"

#include <QDateTime>
#include <QDir>
#include <QFileInfo>

#include <algorithm>
#include <array>
#include <cstdio>

namespace dynakv::tools {
namespace {

using States = std::vector<core::PersistedState>; ///< One for each file. Empty after a restore.

/// Returns the absolute paths of the files to read. A directory stands for its files `*.db`.
base::Result<QStringList> pathsToExport(const FileOptions &options)
{
    QStringList paths;
    for (const QString &input : options.inputs) {
        const QFileInfo named(input);
        const QFileInfoList files =
            named.isDir() ? QDir(input).entryInfoList({QStringLiteral("*.db")}, QDir::Files)
                          : QFileInfoList{named};
        if (files.isEmpty())
            return base::Error{base::ErrorCode::Invalid,
                               input.toUtf8() + " has no file that ends with .db"};
        for (const QFileInfo &file : files) {
            paths += QDir::cleanPath(file.absoluteFilePath());
            if (!options.output.isEmpty() && file.canonicalFilePath() == options.output)
                return base::Error{base::ErrorCode::Denied, "the export would replace " +
                                                                paths.last().toUtf8() +
                                                                "; choose another file name"};
        }
    }
    return paths;
}

/// Adds the state in \a metas to \a states, and returns the partitions of its file that count.
base::Result<core::PartitionSet> addState(States &states, const storage::Metas &metas,
                                          const QString &path)
{
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    const auto state = stored == metas.end() ? core::PersistedState()
                                             : cluster::decodeStateToExport(stored->second);
    if (!state)
        return state.error();
    // Two files of one member are from different times. Other old files only cause a warning.
    for (const core::PersistedState &other : states) {
        if (other.clusterId != state->clusterId || other.node == state->node || other.isOut() ||
            state->isOut())
            return base::Error{
                base::ErrorCode::Invalid,
                path.toUtf8() +
                    " does not go with the files before it. They must be from different "
                    "members of one cluster; export other files one by one"};
    }
    states.push_back(*state);
    // A forgotten node may have writes that it could not hand over.
    return state->isOut() ? ~core::PartitionSet() : partitionsIn(*state);
}

/// Returns whether the cluster of \a state is so large that a member may lack some partitions.
bool isPartitioned(const core::PersistedState &state)
{
    const auto isSmall = [&state](const core::Group &group) {
        return group.isVoter(state.node) && std::ssize(group.voters) <= core::kCopiesDefault;
    };
    return std::ssize(state.members) > core::kCopiesDefault ||
           !std::ranges::all_of(state.layout.groups, isSmall);
}

/// What the files say about the purges that some of them have missed.
struct Purges
{
    quint64 watermark = 0;           ///< The highest one of all files.
    core::PartitionSet current = {}; ///< The partitions of the files that are not behind.

    /// Whether the file with \a state can have values that the others have deleted and purged: that
    /// of a retired member, or an old copy.
    [[nodiscard]] bool isBehind(const core::PersistedState &state) const
    {
        return state.wasRetired || (state.heldUpTo != 0 && state.heldUpTo < watermark);
    }
};

void reportDoubtful(qint64 leftOut, qint64 kept)
{
    if (leftOut > 0)
        console::print(stderr,
                       "dynakvd: doubtful keys left out: " + QByteArray::number(leftOut) +
                           ". Only the file of a retired member or an outdated file has them, so "
                           "they were probably deleted. --include-doubtful exports them\n");
    if (kept > 0)
        console::print(stderr,
                       "dynakvd: warning: the export has " + base::api::countText(kept, "key") +
                           " from the file of a retired member or an outdated file, which may have "
                           "been deleted since\n");
}

/// Writes the large collection of \a root in parts. With --partial it leaves out one that lacks
/// pages.
base::Result<void> writeParts(const core::Record &root, StoredTrees &trees,
                              transfer::ExportFile &file, const FileOptions &options)
{
    auto parted = trees.partsOf(root, std::numeric_limits<qint64>::max());
    if (!parted && parted.error().code == base::ErrorCode::NotFound) {
        if (!options.allowsPartial)
            return base::Error{parted.error().code, parted.error().message +
                                                        "; name the files of more members, or add "
                                                        "--partial to leave that key out"};
        console::print(stderr,
                       "dynakvd: warning: " + parted.error().message + ", which is left out\n");
        return {};
    }
    if (!parted || parted->record.kind != core::RecordKind::Value)
        return parted ? base::Result<void>() : parted.error();
    const core::Record &record = parted->record;
    for (const QByteArray &part : parted->parts) {
        transfer::ExportRecord line =
            exportRecordOf(core::isRoot(record) ? pages::withJson(record, part) : record);
        line.hasMore = &part != &parted->parts.back();
        if (auto added = file.add(line).and_then([&file] { return file.flush(); }); !added)
            return added;
    }
    return {};
}

base::Result<transfer::ExportTrailer> write(const StoredTrees::ReadAll &readAll,
                                            const States &states, const Purges &purges,
                                            const FileOptions &options)
{
    constexpr qsizetype kFlushBytes = qsizetype{256} << 10;
    const qint64 wallMs = QDateTime::currentMSecsSinceEpoch();
    transfer::ExportFile file(base::realFileSystem(), options.output);
    const core::NodeId node = states.size() == 1 ? states.front().node : 0;
    if (const auto created = file.create(
            {core::toHex16(states.front().clusterId), core::toHex16(node), options.prefix, wallMs});
        !created)
        return created.error();
    qsizetype bytes = 0;
    qint64 expired = 0;
    qint64 doubtfulLeftOut = 0;
    qint64 doubtfulKept = 0;
    StoredTrees trees(readAll);
    const auto written =
        readAll([&](const core::Record &record, bool isOnlyBehind) -> base::Result<void> {
            if (!record.key.startsWith(options.prefix) || base::api::isHidden(record.key))
                return {};
            expired += record.isExpired(wallMs) ? 1 : 0;
            if (!record.isLive(wallMs))
                return {};
            if (isOnlyBehind && record.version.clock <= purges.watermark) {
                const bool isKept =
                    options.includesDoubtful || !purges.current[core::slotOf(record.key).partition];
                ++(isKept ? doubtfulKept : doubtfulLeftOut);
                if (!isKept)
                    return {};
            }
            if (core::isRoot(record))
                return writeParts(record, trees, file, options);
            bytes += storage::encodedSize(record);
            if (auto added = file.add(exportRecordOf(record)); !added || bytes < kFlushBytes)
                return added;
            bytes = 0;
            return file.flush();
        });
    if (expired > 0)
        console::print(stderr, "dynakvd: expired values left out: " + QByteArray::number(expired) +
                                   "; the clock of this machine says " +
                                   base::api::toTimestamp(wallMs) + '\n');
    reportDoubtful(doubtfulLeftOut, doubtfulKept);
    // A restore must not take such a file for the whole cluster.
    core::PartitionSet unread = ~core::PartitionSet();
    for (const core::PersistedState &state : states)
        unread &= state.isOut() ? core::PartitionSet() : ~partitionsIn(state);
    const auto count = static_cast<qint64>(unread.count());
    return written ? file.finish({count, count}) : written.error();
}

base::Result<transfer::ExportTrailer> exportFiles(const FileOptions &options)
{
    const auto paths = pathsToExport(options);
    if (!paths)
        return paths.error();
    storage::MergedFiles merged(base::realFileSystem());
    States states;
    std::vector<qint64> timesMs;
    std::vector<std::pair<storage::MergedFiles::Checked, core::PartitionSet>> files;
    Purges purges;
    for (const QString &path : *paths) {
        auto file = merged.check(path);
        if (!file)
            return file.error();
        timesMs.push_back(QFileInfo(path).lastModified().toMSecsSinceEpoch());
        warnIfRecovered(path, file->metas);
        const auto chosen = addState(states, file->metas, path);
        if (!chosen)
            return chosen.error();
        files.emplace_back(*std::move(file), *chosen);
        purges.watermark = std::max(purges.watermark, states.back().watermark);
    }
    for (std::size_t i = 0; i < files.size(); ++i)
        purges.current |= purges.isBehind(states[i]) ? core::PartitionSet() : files[i].second;
    const auto readAll = [&](const StoredTrees::Visitor &visit) -> base::Result<void> {
        storage::MergedFiles all(base::realFileSystem());
        for (std::size_t i = 0; i < files.size(); ++i) {
            const auto &[file, chosen] = files[i];
            if (auto added = all.add(file, chosen, purges.isBehind(states[i])); !added)
                return added;
        }
        return all.read(visit);
    };
    const auto warnings = checkCoverage(states, timesMs);
    const base::Result<void> whole = warnings ? base::Result<void>() : warnings.error();
    if (!whole && !options.allowsPartial && !states.front().isOut())
        return base::Error{
            whole.error().code,
            whole.error().message +
                "; name the files of more members, or add --partial to export what there is"};
    if (!whole)
        console::print(stderr, "dynakvd: warning: " + whole.error().message + '\n');
    for (const QByteArray &warning : warnings ? *warnings : QByteArrayList())
        console::print(stderr, "dynakvd: warning: " + warning + '\n');
    return write(readAll, states, purges, options);
}

} // namespace

transfer::ExportRecord exportRecordOf(const core::Record &record)
{
    return {record.key,
            record.value,
            record.contentType,
            tagOf(record).toString(),
            core::updatedAtMsOf(record),
            record.expiresAtMs == 0 ? std::nullopt : std::optional(record.expiresAtMs)};
}

base::Result<QByteArrayList> checkCoverage(const States &states, const std::vector<qint64> &timesMs)
{
    const bool needsIntact = std::ranges::any_of(states, isPartitioned);
    std::array<std::size_t, core::kPartitionCount> files = {};
    for (const core::PersistedState &state : states) {
        const auto held =
            needsIntact && !state.isIntact() ? core::PartitionSet() : partitionsIn(state);
        for (std::size_t i = 0; i < files.size(); ++i)
            files[i] += held[i] ? 1U : 0U;
    }
    if (const auto missing = std::ranges::count(files, 0U); missing > 0)
        return base::Error{
            base::ErrorCode::Invalid,
            QByteArray::number(missing) +
                " of 256 partitions are in none of the files, or only in those of nodes that "
                "were joining or being repaired"};
    const auto [oldest, newest] = std::ranges::minmax_element(
        states, {}, [](const auto &state) { return state.layout.step; });
    if (newest->layout.step - oldest->layout.step > 1)
        return base::Error{
            base::ErrorCode::Invalid,
            "partitions have moved between the times of the files, so writes may be missing"};
    int thin = 0;
    for (std::size_t i = 0; i < files.size(); ++i) {
        // Fewer files can all be from outside of the majority that has a write.
        const std::size_t voters =
            newest->layout.groups.value(static_cast<qsizetype>(i)).voters.size();
        thin += files[i] < voters - voters / 2 ? 1 : 0;
    }
    QByteArrayList warnings;
    if (thin > 0)
        warnings += "the files have too few copies of " + QByteArray::number(thin) +
                    " of 256 partitions, so they may lack recent writes, even those with w=quorum";
    constexpr qint64 kApartMsMax = 3'600'000;
    if (std::ranges::max(timesMs) - std::ranges::min(timesMs) > kApartMsMax)
        warnings += "the files were written more than an hour apart; unless a clock was wrong, the "
                    "export may have old values and deleted keys";
    return warnings;
}

int runExport(const FileOptions &options)
{
    const auto trailer = exportFiles(options);
    const QByteArray line = trailer ? "exported " + base::api::countText(trailer->count, "key") +
                                          ", sha256 " + trailer->sha256
                                    : trailer.error().message;
    std::fputs(("dynakvd: " + line + '\n').constData(), stderr);
    return static_cast<int>(trailer ? console::ExitCode::Done
                                    : console::fileExitCode(trailer.error().code));
}

} // namespace dynakv::tools
