// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/file_commands.h"

#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/core/state/placement.h"
#include "daemon/storage/recovery/rescue.h"
#include "daemon/storage/storage_worker.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/timestamp.h"
#include "shared/console/exit_code.h"
#include "shared/console/terminal.h"
#include "shared/text/json_text.h"
#include "shared/transfer/import_source.h"

#include <QDateTime>
#include <QDir>
#include <QFile>

#include <cerrno>
#include <cstdio>

namespace dynakv::tools {
namespace {

using base::api::countText;
using console::ExitCode;

/// Returns the exit code for an error of a command that works on the files of a node.
ExitCode exitCodeOf(base::ErrorCode code)
{
    switch (code) {
    case base::ErrorCode::Corrupt:
    case base::ErrorCode::Unsupported:
    case base::ErrorCode::NotFound:
        return ExitCode::BadData;
    case base::ErrorCode::Conflict:
    case base::ErrorCode::Busy:
    case base::ErrorCode::Denied:
        return ExitCode::CannotCreate;
    default:
        return ExitCode::Io;
    }
}

QString absolute(const QString &path)
{
    return QDir::cleanPath(QDir::current().absoluteFilePath(path));
}

int fail(const base::Error &error)
{
    console::print(stderr, "dynakvd: " + error.message + '\n');
    return static_cast<int>(exitCodeOf(error.code));
}

/// The same for a command that reads \a source and writes somewhere else.
int failToCopy(const QString &source, base::Error error)
{
    if (error.code == base::ErrorCode::NotFound && QFile::exists(source))
        error.code = base::ErrorCode::Denied; // The directory for the copy is missing.
    return fail(error);
}

int finish(const QByteArray &text)
{
    console::print(stdout, text);
    return static_cast<int>(ExitCode::Done);
}

const char *verdictOf(const storage::FileReport &report)
{
    if (!report.isIntact())
        return "damaged";
    return report.tornBytes > 0 ? "torn" : "intact";
}

QByteArray recordsText(quint64 count)
{
    return countText(static_cast<qint64>(count), "record");
}

QByteArray toText(const storage::Damage &damage)
{
    QByteArray text = "damage     byte " + QByteArray::number(damage.offset) + ", " +
                      countText(damage.bytes, "byte") +
                      (damage.isInBase ? " of the base section" : " of the log");
    if (damage.lastSeq != 0) {
        text += ", entries " + QByteArray::number(damage.firstSeq) + " to " +
                QByteArray::number(damage.lastSeq);
    }
    if (damage.savedRecords != 0)
        text += ", " + recordsText(damage.savedRecords) + " of it saved";
    return text + '\n';
}

QByteArray line(const char *name, const QByteArray &value)
{
    return QByteArray(name).leftJustified(11) + value + '\n';
}

/// The node that wrote the file. 0 if its identity cannot be read.
struct Owner
{
    core::NodeId node = 0;
    quint64 clusterId = 0;
    qint64 partitions = core::kPartitionCount;
};

Owner ownerIn(const storage::Metas &metas)
{
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    if (stored == metas.end())
        return {};
    const auto state = cluster::decodeStateToExport(stored->second);
    if (!state)
        return {};
    return {state->node, state->clusterId, static_cast<qint64>(partitionsIn(*state).count())};
}

QByteArray shareText(const Owner &owner)
{
    return "only this node's part of the cluster, " + QByteArray::number(owner.partitions) +
           " of 256 partitions";
}

QByteArray toText(const Owner &owner)
{
    if (owner.node == 0)
        return "unknown: the readable part of the file has no node identity";
    return core::toHex16(owner.node) + " of cluster " + core::toHex16(owner.clusterId) +
           (owner.partitions < core::kPartitionCount ? "; the file has " + shareText(owner)
                                                     : QByteArray());
}

QByteArray toText(const storage::FileReport &report)
{
    const storage::Superblock &superblock = report.superblock;
    QByteArray text = line("verdict", verdictOf(report));
    text += line("file", superblock.identity.fileId.toHex() + ", generation " +
                             QByteArray::number(superblock.generation));
    text += line("created", QDateTime::fromMSecsSinceEpoch(superblock.identity.createdMs)
                                .toUTC()
                                .toString(Qt::ISODate)
                                .toUtf8());
    text += line("base", recordsText(report.baseRecords) + ", content " +
                             QByteArray::number(report.contentHash, 16).rightJustified(16, '0'));
    text += line("log", recordsText(report.logRecords) + ", up to entry " +
                            QByteArray::number(report.lastSeq) +
                            (report.isSealed ? ", sealed by a clean stop" : ""));
    text += line("bytes", QByteArray::number(report.fileBytes) + ", the log ends at " +
                              QByteArray::number(report.logEnd));
    if (report.tornBytes > 0) {
        text += line("torn end", countText(report.tornBytes, "byte") +
                                     " of an unfinished write; the next start removes them");
    }
    if (report.isSuperblockDamaged)
        text += "damage     one of the two superblocks; a start rewrites the file\n";
    if (!report.isIndexRight)
        text += "damage     the base section does not match its index\n";
    for (const storage::Damage &damage : report.damages)
        text += toText(damage);
    return text;
}

/// Returns the complete text of \a json in indented lines.
QByteArray inLines(base::api::JsonWriter &json)
{
    return text::prettyJson(json.take()) + '\n';
}

void writeDamage(base::api::JsonWriter &json, const storage::Damage &damage)
{
    json.beginObject().integer("offset", damage.offset).integer("bytes", damage.bytes);
    json.text("section", damage.isInBase ? "base" : "log");
    json.integer("saved_records", static_cast<qint64>(damage.savedRecords));
    if (damage.lastSeq != 0) {
        json.integer("first_missing", static_cast<qint64>(damage.firstSeq));
        json.integer("last_missing", static_cast<qint64>(damage.lastSeq));
    }
    json.endObject();
}

QByteArray toJson(const storage::FileReport &report, const Owner &owner)
{
    base::api::JsonWriter json;
    const auto writeId = [&json](const char *name, quint64 id) {
        if (id == 0)
            json.null(name);
        else
            json.text(name, core::toHex16(id));
    };
    const storage::Superblock &superblock = report.superblock;
    json.beginObject().text("verdict", verdictOf(report));
    json.text("file_id", superblock.identity.fileId.toHex());
    json.integer("generation", static_cast<qint64>(superblock.generation));
    json.integer("created_ms", superblock.identity.createdMs);
    writeId("node_id", owner.node);
    writeId("cluster_id", owner.clusterId);
    json.integer("partitions", owner.partitions);
    json.integer("base_records", static_cast<qint64>(report.baseRecords));
    json.integer("log_records", static_cast<qint64>(report.logRecords));
    json.integer("last_entry", static_cast<qint64>(report.lastSeq));
    json.text("content_hash", core::toHex16(report.contentHash));
    json.integer("file_bytes", report.fileBytes).integer("log_end", report.logEnd);
    json.flag("is_sealed", report.isSealed).integer("torn_bytes", report.tornBytes);
    json.flag("superblock_damaged", report.isSuperblockDamaged);
    json.flag("index_right", report.isIndexRight).beginArray("damages");
    for (const storage::Damage &damage : report.damages)
        writeDamage(json, damage);
    return inLines(json.endArray().endObject());
}

/// Returns the new name for the file. Conflict unless the node knows that it was forgotten or
/// refused: otherwise the file may hold acknowledged writes of a member.
base::Result<QString> newNameFor(const storage::Metas &metas)
{
    const auto stored = metas.find(cluster::kStateMetaName.toByteArray());
    if (stored == metas.end())
        return base::Error{base::ErrorCode::Conflict, "this file was never used by a node"};
    const auto state = cluster::decodeState(stored->second);
    if (!state)
        return state.error();
    if (!state->isOut()) {
        return base::Error{
            base::ErrorCode::Conflict,
            "as far as this directory knows, node " + core::toHex16(state->node) +
                " is a member of its cluster. If it was forgotten while it was down, start "
                "it once, so that it learns this from the other members"};
    }
    return QStringLiteral("set-aside-") + QString::fromLatin1(core::toHex16(state->node));
}

QByteArray nextSteps(const QString &path)
{
    return path.toUtf8() + " holds the node's data; read it with `dynakvd export`. To use "
                           "the directory for a new node, start it with the address of a member.\n";
}

bool isStandardInput(const QString &path)
{
    return path == QLatin1String("-") || path == QLatin1String("/dev/stdin");
}

base::Result<std::unique_ptr<transfer::ImportSource>> openBackup(const QString &path)
{
    constexpr auto kFormat = transfer::ImportFormat::Export;
    if (!isStandardInput(path))
        return transfer::ImportSource::open(base::realFileSystem(), path, kFormat);
    const auto read = [](qint64 bytesMax) -> base::Result<QByteArray> {
        QByteArray piece(bytesMax, Qt::Uninitialized);
        const qint64 count = console::readInput(piece.data(), static_cast<unsigned>(bytesMax));
        if (count < 0)
            return base::Error{base::ErrorCode::Io,
                               "cannot read standard input: " + qt_error_string(errno).toUtf8()};
        return piece.first(count);
    };
    return std::make_unique<transfer::ImportSource>(read, kFormat);
}

void writeSettings(base::api::JsonWriter &json, const transfer::ExportHeader &header)
{
    if (header.copies != 0)
        json.integer("copies", header.copies);
    json.beginArray("history");
    for (const auto &[prefix, keep] : header.history)
        json.beginObject().bytes("prefix", prefix).integer("keep", keep).endObject();
    json.endArray().beginArray("caches");
    for (const base::api::Cache &cache : header.caches)
        writeCache(json, cache);
    json.endArray().beginArray("revoked_tokens");
    for (const auto &[id, untilSeconds] : header.revokedTokens)
        json.beginObject().text("id", id).integer("until_seconds", untilSeconds).endObject();
    json.endArray();
}

int verifyBackup(const FileOptions &options)
{
    const auto source = openBackup(options.file);
    const auto plan = source ? transfer::planImport(**source) : source.error();
    const auto damage = plan ? plan->damage : plan.error();
    base::api::JsonWriter json;
    json.beginObject();
    QByteArray text;
    const auto add = [&](const char *name, const QByteArray &value) {
        json.text(name, value);
        // The file must not be able to forge or hide a line.
        text += line(name, console::escapedLine(QString::fromUtf8(value)));
    };
    const QByteArray lack = damage ? QByteArray() : toText(plan->coverage);
    const bool isRefused = !lack.isEmpty() && !options.isMajorityWaived;
    add("verdict", damage ? "damaged" : isRefused ? "incomplete" : "intact");
    if (damage) {
        add("damage", damage->message);
    } else {
        add("cluster", plan->header.clusterId);
        add("started", base::api::toTimestamp(plan->header.startedMs));
        const bool isSnapshot = !plan->header.snapshot.isEmpty();
        const QByteArray moment = base::api::toTimestamp(plan->header.snapshotAtMs);
        json.flag("snapshot", isSnapshot);
        if (isSnapshot)
            json.text("snapshot_at", moment);
        text +=
            line("snapshot", isSnapshot ? "yes, of " + moment
                                        : QByteArray("no, it can have a part of a transaction"));
        add("content", countText(plan->records - plan->entries, "key") +
                           (plan->entries > 0 ? " and " + countText(plan->entries, "version") +
                                                    " of their history"
                                              : QByteArray()));
        if (!lack.isEmpty())
            add("warning", isRefused ? lack + "; to accept that, add --without-majority" : lack);
        writeSettings(json, plan->header);
        for (const transfer::SettingText &setting : describeSettings(plan->header))
            text += line(setting.name, setting.text);
    }
    console::print(stdout, options.isJson ? inLines(json.endObject()) : text);
    return static_cast<int>(damage || isRefused ? ExitCode::BadData : ExitCode::Done);
}

} // namespace

int runVerify(const FileOptions &options)
{
    if (QFileInfo(options.file).isDir()) {
        return fail({base::ErrorCode::Invalid,
                     options.file.toUtf8() +
                         " is a directory; run `dynakvd verify` on each of its .db files"});
    }
    if (isStandardInput(options.file) || transfer::isExportFile(options.file))
        return verifyBackup(options);
    storage::Metas metas;
    const storage::EntrySink sink{[](const core::RecordView &) {},
                                  [&metas](QByteArrayView name, QByteArrayView value) {
                                      metas[name.toByteArray()] = value.toByteArray();
                                  }};
    const auto report = storage::walkFile(base::realFileSystem(), absolute(options.file),
                                          storage::OnDamage::Skip, sink);
    if (!report)
        return fail(report.error());
    warnIfRecovered(options.file, metas);
    const Owner owner = ownerIn(metas);
    console::print(stdout, options.isJson ? toJson(*report, owner)
                                          : toText(*report) + line("node", toText(owner)));
    if (!report->isIntact())
        return static_cast<int>(ExitCode::BadData);
    return static_cast<int>(report->tornBytes > 0 ? ExitCode::TornEnd : ExitCode::Done);
}

int runRecover(const FileOptions &options)
{
    const auto report = storage::recoverInto(
        base::realFileSystem(), absolute(options.file), absolute(options.newFile),
        options.salvages ? storage::OnDamage::Skip : storage::OnDamage::Stop);
    if (!report)
        return failToCopy(options.file, report.error());
    return finish(toText(*report) + "written    " + options.newFile.toUtf8() +
                  "; use it to replace the old file, which was not changed, or export it. The "
                  "node compares its data with the other members before it serves clients.\n");
}

void warnIfRecovered(const QString &path, const storage::Metas &metas)
{
    const auto loss = metas.find(storage::kLossMetaName.toByteArray());
    if (loss != metas.end() && !loss->second.isEmpty())
        console::print(stderr, "dynakvd: warning: " + path.toUtf8() +
                                   " is the rest of a damaged file, so keys may be missing\n");
}

core::PartitionSet partitionsIn(const core::PersistedState &state)
{
    if (state.layout.groups.isEmpty())
        return ~core::PartitionSet(); // The state was lost, or the file was never in a cluster.
    return core::Placement(state.node, core::kCopiesDefault, state.layout)
        .partitionsOf(state.node, core::Role::Incoming);
}

QStringList filesSetAside(const QString &directory)
{
    return QDir(directory).entryList({QStringLiteral("set-aside-*.db")}, QDir::Files, QDir::Name);
}

int runSetAside(const FileOptions &options)
{
    const QString directory = absolute(options.dataDir);
    const auto path = storage::setFileAside(base::realFileSystem(), directory, newNameFor);
    if (path) {
        return finish("set aside: " + nextSteps(*path));
    }
    // The file was renamed by an earlier run.
    const QStringList before = filesSetAside(directory);
    if (path.error().code == base::ErrorCode::NotFound && !before.isEmpty()) {
        return finish("already set aside: " +
                      nextSteps(directory + QLatin1Char('/') + before.last()));
    }
    console::print(stderr, "dynakvd: " + path.error().message + '\n');
    // The file may belong to a member, so a person has to decide.
    const bool isRefused = path.error().code == base::ErrorCode::Conflict;
    return static_cast<int>(isRefused ? ExitCode::Unsafe : exitCodeOf(path.error().code));
}

} // namespace dynakv::tools
