// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/import_source.h"

#include <QFileInfo>

namespace dynakv::transfer {

using base::ErrorCode;
using base::Result;

namespace {

/// The beginning of an error message.
QByteArray place(qint64 line)
{
    return "line " + QByteArray::number(line) + ": ";
}

} // namespace

Result<std::unique_ptr<ImportSource>> ImportSource::open(base::FileSystem &files,
                                                         const QString &path)
{
    auto opened = files.open(QFileInfo(path).absoluteFilePath(), base::FileSystem::OpenMode::Read);
    if (!opened)
        return opened.error();
    const std::shared_ptr<base::File> file = std::move(*opened);
    return std::make_unique<ImportSource>(
        [file, place = qint64{0}](qint64 bytesMax) mutable -> Result<QByteArray> {
            auto piece = file->readAt(place, bytesMax);
            place += piece ? piece->size() : 0;
            return piece;
        });
}

Result<std::optional<ExportRecord>> ImportSource::next()
{
    while (true) {
        const auto object = m_objects.next();
        if (!object && object.error().code == ErrorCode::Invalid)
            return {ErrorCode::Invalid, place(line()) + object.error().message};
        if (!object)
            return object.error();
        const bool isCut = m_export.hasHeader() && !m_export.isComplete();
        if (!*object && isCut)
            return {ErrorCode::Invalid,
                    place(m_export.lines() + 1) + "it is missing, because the file is cut"};
        if (!*object)
            return std::optional<ExportRecord>();
        auto record = parse(**object);
        if (!record)
            return record.error();
        if (!*record)
            continue;
        m_hash.addData(**object);
        ++m_records;
        return record;
    }
}

/// Returns nothing if \a object is not a record.
Result<std::optional<ExportRecord>> ImportSource::parse(QByteArrayView object)
{
    if (m_export.hasHeader() || (m_records == 0 && object.startsWith("{\"dynakv_export\":"))) {
        auto taken = m_export.take(object);
        if (!taken)
            return taken.error();
        auto *const record = std::get_if<ExportRecord>(&*taken);
        return record ? std::optional(std::move(*record)) : std::nullopt;
    }
    if (object.startsWith("{\"header\":")) // The answer of etcd if it found no key.
        return std::optional<ExportRecord>();
    auto other = parseOtherRecord(object);
    if (!other)
        return {other.error().code, place(line()) + other.error().message};
    m_leases += other->hasLease;
    return std::optional(std::move(other->record));
}

Result<ImportPlan> planImport(ImportSource &source)
{
    ImportPlan plan;
    while (true) {
        const auto record = source.next();
        if (!record && source.records() == 0)
            return record.error();
        if (!record)
            plan.damage = record.error();
        if (!record || !*record)
            break;
    }
    plan.records = source.records();
    plan.sha256 = source.sha256();
    return plan;
}

} // namespace dynakv::transfer
