// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/import_source.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/text/strict_json.h"
#include "shared/transfer/gzip_source.h"

#include <QFileInfo>
#include <QStringDecoder>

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

/// Converts a source to UTF-8 if it begins with the byte order mark of UTF-16, as the files of
/// Windows PowerShell do.
class Utf8Source
{
public:
    explicit Utf8Source(JsonObjects::Source source)
        : m_source(std::move(source))
    {
    }

    Result<QByteArray> operator()(qint64 bytesMax)
    {
        auto piece = m_source(bytesMax);
        if (!piece || piece->isEmpty())
            return piece;
        // UTF-8 has neither of these bytes.
        if (std::exchange(m_isFirst, false) &&
            (piece->front() == '\xFF' || piece->front() == '\xFE'))
            m_utf16 = std::make_shared<QStringDecoder>(QStringDecoder::Utf16);
        if (!m_utf16)
            return piece;
        m_odd += *piece;
        const qsizetype even = m_odd.size() / 2 * 2;
        m_text += m_utf16->decode(m_odd.first(even));
        m_odd.remove(0, even);
        const bool isHalf = !m_text.isEmpty() && m_text.back().isHighSurrogate();
        const QStringView whole = QStringView(m_text).chopped(isHalf ? 1 : 0);
        if (!whole.isValidUtf16())
            return {ErrorCode::Invalid, "the file is not valid UTF-16"};
        const QByteArray bytes = whole.toUtf8();
        m_text.remove(0, whole.size());
        return bytes.isEmpty() ? (*this)(bytesMax) : bytes; // No bytes would mean the end.
    }

private:
    JsonObjects::Source m_source;
    std::shared_ptr<QStringDecoder> m_utf16;
    QByteArray m_odd; ///< Half of a code unit.
    QString m_text;   ///< Half of a surrogate pair.
    bool m_isFirst = true;
};

} // namespace

ImportSource::ImportSource(JsonObjects::Source source, ImportFormat format)
    : m_format(format)
    , m_objects(Utf8Source(decompressed(std::move(source))), kExportLineBytesMax,
                format == ImportFormat::Records)
{
}

Result<std::unique_ptr<ImportSource>> ImportSource::open(base::FileSystem &files,
                                                         const QString &path, ImportFormat format)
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
        },
        format);
}

Result<std::optional<ExportRecord>> ImportSource::next()
{
    while (m_members.empty()) {
        const auto object = m_objects.next();
        const bool isOtherText = object ? !*object || !(*object)->startsWith(kExportStart)
                                        : object.error().code == ErrorCode::Invalid;
        if (m_format == ImportFormat::Export && !m_export.hasHeader() && isOtherText)
            return {ErrorCode::Invalid, "it is not a backup, because it has no header"};
        if (!object && object.error().code == ErrorCode::Invalid)
            return {ErrorCode::Invalid, place(line()) + object.error().message};
        if (!object)
            return object.error();
        const bool isCut = m_export.hasHeader() && !m_export.isComplete();
        if (!*object && isCut)
            return {ErrorCode::Invalid,
                    place(m_export.lines() + 1) + "it is missing, because the file is cut"};
        if (!*object && m_isOfEtcd && !m_hasValue)
            return {ErrorCode::Invalid,
                    place(line()) + "no key of etcd has a value; remove --keys-only"};
        if (!*object)
            return std::optional<ExportRecord>();
        auto record = parse(**object);
        if (!record)
            return record.error();
        if (!*record)
            continue;
        m_hash.add(**object);
        ++m_records;
        return record;
    }
    std::optional record = std::move(m_members.front());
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
            return {ErrorCode::Invalid, place(line()) + members.error().message};
        for (const text::JsonMember &member : *members) {
            const QByteArray key(member.name.constData(), member.name.size()); // A deep copy.
            m_members.push_back({key, member.text.toByteArray()});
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
    auto other = parseOtherRecord(object, m_format == ImportFormat::Consul);
    if (!other)
        return {other.error().code, place(line()) + other.error().message};
    if (!*other)
        return std::optional<ExportRecord>();
    OtherRecord &found = **other;
    m_whyLeftOut = found.whyLeftOut;
    m_flagged += found.hasFlags ? 1 : 0;
    m_isOfEtcd |= found.isOfEtcd;
    m_hasValue |= found.hasValue;
    return std::optional(std::move(found.record));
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
