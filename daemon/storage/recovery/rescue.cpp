// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/rescue.h"

#include "daemon/storage/compaction/snapshot_writer.h"
#include "daemon/storage/data_paths.h"

#include <algorithm>
#include <set>

namespace dynakv::storage {
namespace {

/// The content of a file, held in memory.
struct Content
{
    table::Table table;
    Metas metas;

    [[nodiscard]] EntrySink sink()
    {
        EntrySink sink = sinkInto(table);
        sink.meta = storeIn(metas);
        return sink;
    }
};

base::Result<qint64> write(base::FileSystem &files, const Content &content, quint64 nextSeq,
                           const SnapshotWriter::Target &target, const QString &path)
{
    SnapshotWriter::Source source;
    source.table = &content.table;
    source.metas = content.metas;
    source.logStart.nextSeq = nextSeq;
    SnapshotWriter writer(files, std::move(source), target);
    for (bool isDone = false; !isDone;) {
        const auto step = writer.step();
        if (!step)
            return step.error();
        isDone = *step;
    }
    if (const auto finished = writer.finish(true); !finished)
        return finished.error();
    if (const auto renamed = files.rename(target.path, path); !renamed)
        return renamed.error();
    if (const auto synced = files.syncDirectory(parentOf(path)); !synced)
        return synced.error();
    return writer.writtenBytes();
}

QByteArray lossText(const FileReport &report)
{
    if (report.damages.empty())
        return "nothing acknowledged is known to be missing";
    const Damage &first = report.damages.front();
    return QByteArray::number(report.damages.size()) +
           " damaged parts were skipped, the first at byte " + QByteArray::number(first.offset);
}

using Names = std::set<QString>;

/// Returns the suffixes (after `storage.db`) of the files to rename. The empty suffix of storage.db
/// itself is the last one. If a crash interrupts the renaming, storage.db is still there and the
/// rest can be renamed later.
std::vector<QString> suffixesIn(const Names &names, const DataPaths &paths)
{
    std::vector<QString> suffixes;
    for (const QString &name : names) {
        if (paths.isCompanion(name))
            suffixes.push_back(name.sliced(paths.file.size() - paths.directory.size() - 1));
    }
    suffixes.emplace_back();
    return suffixes;
}

QString freeName(const Names &names, const std::vector<QString> &suffixes, const QString &wanted)
{
    for (int number = 1;; ++number) {
        const QString name = wanted +
                             (number == 1 ? QString() : QStringLiteral("-%1").arg(number)) +
                             QStringLiteral(".db");
        const bool isFree = std::ranges::none_of(
            suffixes, [&](const QString &suffix) { return names.contains(name + suffix); });
        if (isFree)
            return name;
    }
}

} // namespace

base::Result<FileReport> recoverInto(base::FileSystem &files, const QString &from,
                                     const QString &to, OnDamage onDamage)
{
    if (files.open(to, base::FileSystem::OpenMode::Read))
        return base::Error{base::ErrorCode::Conflict,
                           to.toUtf8() + " exists already; choose another file name"};
    Content content;
    auto report = walkFile(files, from, onDamage, content.sink());
    if (!report)
        return report;
    content.metas.insert_or_assign(kLossMetaName.toByteArray(), lossText(*report));
    const SnapshotWriter::Target target = {to + QStringLiteral(".partial"),
                                           report->superblock.identity,
                                           report->superblock.generation + 1};
    const auto written = write(files, content, report->lastSeq + 1, target, to);
    if (written)
        return report;
    (void)files.remove(target.path).has_value(); // It is useless, and may fill the disk.
    return written.error();
}

base::Result<QString> setFileAside(base::FileSystem &files, const QString &directory,
                                   const NameAside &nameFor)
{
    const DataPaths paths(directory);
    if (const auto listed = files.list(directory); !listed)
        return listed.error();
    const auto lock = lockDataDirectory(files, paths);
    if (!lock && lock.error().code == base::ErrorCode::Busy)
        return base::Error{base::ErrorCode::Busy,
                           directory.toUtf8() + " is in use by a dynakvd; stop it"};
    if (!lock)
        return lock.error();
    const auto listed = files.list(directory);
    if (!listed)
        return listed.error();
    const Names names(listed->begin(), listed->end());
    Metas metas;
    if (const auto report = walkFile(files, paths.file, OnDamage::Skip, {.meta = storeIn(metas)});
        !report)
        return report.error();
    const auto wanted = nameFor(metas);
    if (!wanted)
        return wanted.error();
    const auto suffixes = suffixesIn(names, paths);
    const QString path = directory + QLatin1Char('/') + freeName(names, suffixes, *wanted);
    for (const QString &suffix : suffixes) {
        if (const auto renamed = files.rename(paths.file + suffix, path + suffix); !renamed)
            return renamed.error();
    }
    if (const auto synced = files.syncDirectory(directory); !synced)
        return synced.error();
    return path;
}

} // namespace dynakv::storage
