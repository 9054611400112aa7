// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/import_source.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/text_decoder.h"
#include "shared/text/collection_parts.h"
#include "shared/text/strict_json.h"
#include "shared/transfer/foreign_snapshot.h"
#include "shared/transfer/gzip_source.h"

#include <QDir>
#include <QFileInfo>

namespace dynakv::transfer {

using base::ErrorCode;
using base::Result;

namespace {

/// The beginning of an error message.
constexpr QByteArrayView kExportStart("{\"dynakv_export\":");

QByteArray place(qint64 line)
{
    return "line " + QByteArray::number(line) + ": ";
}

/// Returns \a source as UTF-8.
JsonObjects::Source decoded(JsonObjects::Source source)
{
    return [source = std::move(source), decoder = std::make_shared<base::TextDecoder>()](
               qint64 bytesMax) -> Result<QByteArray> {
        while (true) {
            auto piece = source(bytesMax);
            if (!piece)
                return piece;
            auto text = decoder->decode(*piece, piece->isEmpty());
            if (!text)
                return base::Error{
                    ErrorCode::Invalid,
                    "the file is not valid UTF-16 or UTF-8, which its byte order mark names"};
            if (!text->isEmpty() || piece->isEmpty()) // No bytes would mean the end.
                return *std::move(text);
        }
    };
}

} // namespace

ImportSource::ImportSource(JsonObjects::Source source, ImportFormat format)
    : m_format(format)
    , m_objects(decoded(refusingSnapshots(decompressed(std::move(source)))), kExportLineBytesMax,
                format == ImportFormat::Records)
{
}

Result<std::unique_ptr<ImportSource>> ImportSource::open(base::FileSystem &files,
                                                         const QString &path, ImportFormat format)
{
    // Since Redis 7, an AOF is a folder. Its manifest gets the error that says how to load it.
    const QFileInfoList manifests =
        QDir(path).entryInfoList({QStringLiteral("*.aof.manifest")}, QDir::Files);
    auto opened = files.open(manifests.value(0, QFileInfo(path)).absoluteFilePath(),
                             base::FileSystem::OpenMode::Read);
    if (!opened)
        return opened.error();
    const std::shared_ptr<base::File> file = std::move(*opened);
    return std::make_unique<ImportSource>(
        [file, place = qint64{0}](qint64 bytesMax) mutable -> Result<QByteArray> {
            auto piece = file->readAt(place, bytesMax);
            place += piece ? piece->size() : 0;
            return piece;
        },
        format);
}

Result<std::optional<ExportRecord>> ImportSource::next()
{
    QByteArray parts;
    while (m_members.empty()) {
        const auto object = m_objects.next();
        const bool isOtherText = object ? !*object || !(*object)->startsWith(kExportStart)
                                        : object.error().code == ErrorCode::Invalid;
        if (m_format == ImportFormat::Export && !m_export.hasHeader() && isOtherText)
            return base::Error{ErrorCode::Invalid, "it is not a backup, because it has no header"};
        if (!object && object.error().code == ErrorCode::Invalid)
            return base::Error{ErrorCode::Invalid, place(line()) + object.error().message};
        if (!object)
            return object.error();
        const bool isCut = m_export.hasHeader() && !m_export.isComplete();
        if (!*object && isCut)
            return base::Error{ErrorCode::Invalid, place(m_export.lines() + 1) +
                                                       "it is missing, because the file is cut"};
        if (!*object && m_isOfEtcd && !m_hasValue)
            return base::Error{ErrorCode::Invalid,
                               place(line()) + "no key of etcd has a value; remove --keys-only"};
        if (!*object)
            return std::optional<ExportRecord>();
        auto record = parse(**object);
        if (!record)
            return record.error();
        if (!*record)
            continue;
        m_hash.add(**object);
        if ((*record)->hasMore || !parts.isEmpty())
            text::appendPart(parts, (*record)->value);
        if ((*record)->hasMore)
            continue;
        if (!parts.isEmpty())
            (*record)->value = std::move(parts);
        ++m_records;
        return record;
    }
    std::optional record = take(std::move(m_members.front()));
    m_members.pop_front();
    m_hash.add(text::toJsonString(record->key) + record->value);
    ++m_records;
    return record;
}

/// Returns nothing if \a object is not one record.
Result<std::optional<ExportRecord>> ImportSource::parse(QByteArrayView object)
{
    if (m_format == ImportFormat::Object) {
        const auto members = text::parseJsonObject(object);
        if (!members)
            return base::Error{ErrorCode::Invalid, place(line()) + members.error().message};
        for (const text::JsonMember &member : *members) {
            const QByteArray key(member.name.constData(), member.name.size()); // A deep copy.
            m_members.push_back({{key, member.text.toByteArray()}});
        }
        return std::optional<ExportRecord>();
    }
    if (m_export.hasHeader() || (m_records == 0 && object.startsWith(kExportStart))) {
        auto taken = m_export.take(object);
        if (!taken)
            return taken.error();
        auto *const record = std::get_if<ExportRecord>(&*taken);
        return record ? std::optional(std::move(*record)) : std::nullopt;
    }
    auto others = parseOtherRecords(object, m_format == ImportFormat::Consul);
    if (!others)
        return base::Error{others.error().code, place(line()) + others.error().message};
    if (others->size() == 1)
        return std::optional(take(std::move(others->front())));
    std::ranges::move(*others, std::back_inserter(m_members));
    return std::optional<ExportRecord>();
}

/// Notes what \a found says besides its record, which is the next one to return.
ExportRecord ImportSource::take(OtherRecord found)
{
    m_whyLeftOut = found.whyLeftOut;
    m_flagged += found.hasFlags ? 1 : 0;
    m_isOfEtcd |= found.isOfEtcd;
    m_hasValue |= found.hasValue;
    return std::move(found.record);
}

bool isExportFile(const QString &path)
{
    QFile file(path);
    const QByteArray start =
        file.open(QIODevice::ReadOnly) ? file.read(kExportStart.size()) : QByteArray();
    return start.startsWith(kExportStart) || start.startsWith(kGzipMagic);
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
        plan.entries += base::api::isHidden((*record)->key) ? 1 : 0;
    }
    plan.records = source.records();
    plan.sha256 = source.sha256();
    plan.header = source.exportSoFar().header();
    plan.coverage = source.exportSoFar().coverage();
    return plan;
}

} // namespace dynakv::transfer
