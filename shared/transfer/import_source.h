// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_system.h"
#include "shared/transfer/export_sequence.h"
#include "shared/transfer/json_objects.h"

#include <deque>
#include <memory>
#include <optional>

namespace dynakv::transfer {

/// The kinds of files that cannot be told from lines such as `{"key": "a", "value": "YQ=="}`.
enum class ImportFormat : quint8 {
    Records, ///< An export, such lines, or the complete output of Consul or etcd.
    Object,  ///< JSON objects whose members are the keys and values.
    Consul,  ///< Entries of Consul, which may lack `flags`.
    Export,  ///< Only an export or a backup. Any other file is an error.
};

/// Reads the records of an export, or of a file that another program made, and checks each of them.
/// docs/formats/export.md describes both. Reading can block.
class ImportSource
{
public:
    static base::Result<std::unique_ptr<ImportSource>>
    open(base::FileSystem &files, const QString &path, ImportFormat format = ImportFormat::Records);
    /// The bytes are text for base::TextDecoder. They can be compressed with gzip.
    explicit ImportSource(JsonObjects::Source source, ImportFormat format = ImportFormat::Records);

    /// Returns the next record, or nothing at the end. Invalid if the file is cut or a record is
    /// malformed, or if etcd has left out keys or all values. Corrupt if the trailer of an export
    /// does not match. These errors begin with the line number. Also Corrupt if gzip data is
    /// truncated or damaged. The parts of a collection become one record.
    base::Result<std::optional<ExportRecord>> next();
    /// Returns whether next() has to read more bytes.
    [[nodiscard]] bool mayBlock() { return m_members.empty() && m_objects.mayBlock(); }

    /// Returns the line of the last record.
    [[nodiscard]] qint64 line() const { return m_objects.line(); }
    [[nodiscard]] qint64 records() const { return m_records; } ///< Returned so far.
    /// Has no lines unless the file is an export.
    [[nodiscard]] const ExportSequence &exportSoFar() const { return m_export; }
    /// Returns why the last record must not be imported, as a clause. Empty if it may be.
    [[nodiscard]] const QByteArray &whyLeftOut() const { return m_whyLeftOut; }
    /// Returns the number of records so far that have lost their flags of Consul.
    [[nodiscard]] qint64 flagged() const { return m_flagged; }
    /// Returns whether only the end of the file says if it is complete. Call it after next().
    [[nodiscard]] bool isJudgedByEnd() const { return m_export.hasHeader() || m_isOfEtcd; }
    /// Returns the SHA-256 of the records so far. Call it only once, at the end.
    [[nodiscard]] QByteArray sha256() const { return m_hash.toHex(); }

private:
    base::Result<std::optional<ExportRecord>> parse(QByteArrayView object);
    ExportRecord take(OtherRecord found);

    ImportFormat m_format;
    JsonObjects m_objects;
    std::deque<OtherRecord> m_members = {}; ///< The rest of an object that has many records.
    ExportSequence m_export = {};           ///< Only used if the file is an export.
    Sha256 m_hash;
    qint64 m_records = 0;
    QByteArray m_whyLeftOut = {};
    qint64 m_flagged = 0;
    bool m_isOfEtcd = false;
    bool m_hasValue = false; ///< One record of another program has had a value.
};

/// The result of checking a whole file.
struct ImportPlan
{
    qint64 records = 0;                     ///< Intact records, up to the first error.
    qint64 entries = 0;                     ///< Those of them that are history entries.
    QByteArray sha256 = {};                 ///< The hash of these records.
    std::optional<base::Error> damage = {}; ///< The first error, if there is one.
    ExportHeader header = {};               ///< Only of an export.
    Coverage coverage = {};                 ///< The same.
    bool operator==(const ImportPlan &) const = default;
};

/// Returns whether the file at \a path begins like an export or a backup, or like gzip.
bool isExportFile(const QString &path);

/// Reads \a source to its end.
base::Result<ImportPlan> planImport(ImportSource &source);

} // namespace dynakv::transfer
