// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/tools/file_options.h"
#include "daemon/core/data/member.h"
#include "daemon/storage/commit.h"
#include "shared/base/result.h"
#include "shared/transfer/export_line.h"

#include <QByteArrayList>
#include <QStringList>

#include <vector>

/// The commands that work on the files of a stopped node. Each function returns the exit code.
namespace dynakv::tools {

/// Runs `dynakvd verify FILE`: checks the whole file and prints what it holds. Returns 0 (intact),
/// 1 (the end is torn, which a start repairs) or 65 (damaged, or not a data file). Changes nothing.
int runVerify(const FileOptions &options);
/// Runs `dynakvd recover --prefix|--salvage FILE NEW`. Returns 0 if NEW was written.
int runRecover(const FileOptions &options);
/// Runs `dynakvd set-aside`: renames the data file of a forgotten or refused node. A new node
/// can then use the directory, and the old data can still be exported. Refuses files of other
/// nodes.
int runSetAside(const FileOptions &options);

/// Runs `dynakvd export FILE...`: exports the newest value of each key in files that no node uses,
/// those of stopped members. Refuses a damaged file, and files that lack a partition. Leaves out
/// the keys that only a member has which has missed their purge.
int runExport(const FileOptions &options);

/// Returns the live \a record as an export has it.
transfer::ExportRecord exportRecordOf(const core::Record &record);

/// Fails unless the files with \a states have all partitions. Returns warnings if writes may be
/// missing anyway. \a timesMs says when each file was written. There must be at least one file.
base::Result<QByteArrayList> checkCoverage(const std::vector<core::PersistedState> &states,
                                           const std::vector<qint64> &timesMs);

/// Prints a warning if \a metas say that `dynakvd recover` wrote the file at \a path.
void warnIfRecovered(const QString &path, const storage::Metas &metas);

/// Returns the partitions for which the node with \a state is a voter. Without a layout: all.
core::PartitionSet partitionsIn(const core::PersistedState &state);

/// Returns the sorted names of the files that were set aside in a data directory.
QStringList filesSetAside(const QString &directory);

} // namespace dynakv::tools
