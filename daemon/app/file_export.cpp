// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/file_commands.h"

#include "daemon/cluster/persisted_state_codec.h"
#include "daemon/storage/file_walk.h"
#include "daemon/storage/storage_worker.h"
#include "daemon/store/table.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/limits.h"
#include "shared/console/exit_code.h"
#include "shared/transfer/export_file.h"

#include <QDateTime>
#include <QDir>
#include <QFileInfo>

#include <cstdio>

namespace dynakv::app {
namespace {

/// The content of a data file.
struct Content
{
    store::Table table;
    core::PersistedState state; ///< Empty if the file has no identity, as after a restore.
};

base::Result<void> readInto(Content &content, const QString &path)
{
    QByteArray state;
    const auto report =
        storage::walkFile(base::realFileSystem(), path, storage::OnDamage::Stop,
                          {[&](const core::RecordView &record) { content.table.apply(record); },
                           [&](QByteArrayView name, QByteArrayView value) {
                               if (name == cluster::kStateMetaName)
                                   state = value.toByteArray();
                           },
                           [&](quint8 partition) { content.table.drop(partition); }});
    if (!report)
        return report.error();
    if (!report->isIntact()) {
        return {base::ErrorCode::Corrupt,
                path.toUtf8() + " is damaged; write its intact part to a new file with "
                                "`dynakvd recover`, then export that"};
    }
    if (state.isEmpty())
        return {};
    auto decoded = cluster::decodeState(state);
    if (!decoded)
        return decoded.error();
    content.state = *std::move(decoded);
    return {};
}

transfer::ExportRecord recordOf(const core::Record &record)
{
    return {record.key,
            record.value,
            record.contentType,
            tagOf(record).toString(),
            core::updatedAtMsOf(record),
            record.expiresAtMs == 0 ? std::nullopt : std::optional(record.expiresAtMs)};
}

base::Result<transfer::ExportTrailer> write(const Content &content, const FileOptions &options)
{
    const qint64 wallMs = QDateTime::currentMSecsSinceEpoch();
    transfer::ExportFile file(base::realFileSystem(), options.output);
    if (const auto created =
            file.create({core::toHex16(content.state.clusterId), core::toHex16(content.state.node),
                         options.prefix, wallMs});
        !created)
        return created.error();
    store::ListQuery query;
    query.prefix = options.prefix;
    query.limit = base::limits::kPageKeysMax;
    query.wallMs = wallMs;
    for (bool hasMore = true; hasMore;) {
        const store::Listing page = content.table.list(query);
        for (const store::ListedKey &row : page.keys) {
            if (const auto added = file.add(recordOf(*content.table.find(row.key))); !added)
                return added.error();
        }
        if (const auto flushed = file.flush(); !flushed)
            return flushed.error();
        query.after = page.lastRow;
        hasMore = page.hasMore;
    }
    return file.finish();
}

base::Result<transfer::ExportTrailer> exportFile(const FileOptions &options)
{
    const QString path = QDir::cleanPath(QDir::current().absoluteFilePath(options.file));
    if (!options.output.isEmpty() && QFileInfo(path).canonicalFilePath() == options.output)
        return {base::ErrorCode::Denied,
                "the export would replace " + path.toUtf8() + "; choose another file name"};
    Content content;
    if (const auto read = readInto(content, path); !read)
        return read.error();
    return write(content, options);
}

} // namespace

int runExport(const FileOptions &options)
{
    const auto trailer = exportFile(options);
    const QByteArray line = trailer ? "exported " + base::api::countText(trailer->count, "key") +
                                          ", sha256 " + trailer->sha256
                                    : trailer.error().message;
    std::fputs(("dynakvd: " + line + '\n').constData(), stderr);
    return static_cast<int>(trailer ? console::ExitCode::Done
                                    : console::fileExitCode(trailer.error().code));
}

} // namespace dynakv::app
