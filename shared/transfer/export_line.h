// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cache.h"
#include "shared/base/limits.h"
#include "shared/base/result.h"

#include <QByteArray>

#include <map>
#include <optional>
#include <variant>
#include <vector>

/// Reads and writes the lines of an export. docs/formats/export.md describes the format.
namespace dynakv::transfer {

/// Longest line: the largest value as base64 plus 64 KiB for everything else.
inline constexpr qsizetype kExportLineBytesMax =
    base::limits::kValueBytesMax / 3 * 4 + (qsizetype{64} << 10);

/// The first line. It says where the records come from.
struct ExportHeader
{
    QByteArray clusterId = {};
    QByteArray nodeId = {};
    QByteArray prefix = {};
    qint64 startedMs = 0; ///< Unix ms.
    qint64 copies = 0;    ///< The copies of each key in the cluster. 0 unless this is a backup.
    /// Only in a backup: the id of each revoked token, and when the token expires in Unix seconds.
    std::map<QByteArray, qint64> revokedTokens = {};
    std::map<QByteArray, qint64> history = {}; ///< Only in a backup: versions to keep, by prefix.
    std::vector<base::api::Cache> caches = {}; ///< Only in a backup.
    /// The id of the snapshot that all records come from. Empty: the file is no snapshot.
    QByteArray snapshot = {};
    qint64 snapshotAtMs = 0; ///< The moment that the snapshot shows, in Unix ms.
    bool operator==(const ExportHeader &) const = default;
};

/// One setting of a backup, for people. Its text is safe to print on a terminal.
struct SettingText
{
    const char *name = nullptr; ///< `copies`, `history`, `cache` or `revoked`.
    QByteArray text = {};
};
/// Describes each setting in \a header. An export that is not a backup has none.
std::vector<SettingText> describeSettings(const ExportHeader &header);

/// One key with its value and version.
struct ExportRecord
{
    QByteArray key = {};
    QByteArray value = {};       ///< JSON text, unchanged, or any bytes.
    QByteArray contentType = {}; ///< Empty if `value` is JSON text.
    QByteArray version = {};
    qint64 updatedAtMs = 0;
    std::optional<qint64> expiresAtMs = {};
    /// A time to live from the import on, in place of expiresAtMs. Never in an export.
    qint64 ttlSeconds = 0;
    bool hasMore = false; ///< The value is a part of a collection, and the next line has another.
    bool operator==(const ExportRecord &) const = default;
};

/// The partitions that could not be read from a majority, each 0 to 256.
struct Coverage
{
    qint64 withoutMajority = 0;
    qint64 unread = 0; ///< Those of them that no member has given.

    /// Adds the coverage of another page.
    void add(const Coverage &page)
    {
        withoutMajority = qMax(withoutMajority, page.withoutMajority);
        unread = qMax(unread, page.unread);
    }
    bool operator==(const Coverage &) const = default;
};
/// Says what a file with \a coverage may lack. Empty if it lacks nothing.
QByteArray toText(const Coverage &coverage);

/// Returns the prefix whose keys are all back after the keys of \a prefix were restored from a file
/// with \a header and \a coverage. Nothing if the file lacks partitions, or has another prefix.
std::optional<QByteArray> restoredPrefix(const ExportHeader &header, const Coverage &coverage,
                                         const QByteArray &prefix);

/// The last line. If it is missing or does not match, the file is cut or damaged.
struct ExportTrailer
{
    qint64 count = 0;       ///< Records.
    QByteArray sha256 = {}; ///< Hexadecimal, of all previous lines with their line ends.
    Coverage coverage = {};
    bool operator==(const ExportTrailer &) const = default;
};

/// A record of a file that is not an export.
struct OtherRecord
{
    ExportRecord record = {}; ///< The record has no version if the file has none.
    /// Why the key would change its meaning here, as a clause. Empty if it can be imported.
    QByteArray whyLeftOut = {};
    bool isOfEtcd = false;
    bool hasValue = true;  ///< etcd prints no empty value, and none at all with --keys-only.
    bool hasFlags = false; ///< Consul has a number for the key, which DynaKV does not store.
};

using ExportLine = std::variant<ExportHeader, ExportRecord, ExportTrailer>;

/// Returns the line with its line end. A JSON text that contains a line break is written as base64.
QByteArray toLine(const ExportLine &line);

/// Parses a line, given without its line end. Unsupported if the header has a newer version,
/// Invalid for every other error, unknown members included. The caller puts the line number before
/// the message.
base::Result<ExportLine> parseExportLine(QByteArrayView line);

/// Parses an object with the members of a record, of which only the key and the value are needed,
/// or an entry that Consul or etcd has printed. The key of such an entry can have any length,
/// because those stores have other limits. With \a isConsul, each object is an entry of Consul,
/// also without `flags`. An answer of etcd has no record if it has found no key, and many in API
/// v2.
base::Result<std::vector<OtherRecord>> parseOtherRecords(QByteArrayView object,
                                                         bool isConsul = false);

} // namespace dynakv::transfer
