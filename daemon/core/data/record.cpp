// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/record.h"

#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/lock.h"

#include <QtEndian>

#include <algorithm>
#include <array>
#include <limits>

namespace dynakv::core {
namespace {

/// Result of headHashOf() for a JSON value without expiry and context, like most records.
constexpr quint64 kPlainHeadHash = 0x5F51'D22E'C770'4EE3;
constexpr qsizetype kVersionBytes = 16;

void appendVersion(QByteArray &bytes, const Version &version)
{
    std::array<char, kVersionBytes> encoded;
    qToLittleEndian(version.clock, encoded.data());
    qToLittleEndian(version.writer, encoded.data() + 8);
    bytes.append(encoded.data(), kVersionBytes);
}

Version versionAt(const char *bytes)
{
    return {qFromLittleEndian<quint64>(bytes), qFromLittleEndian<quint64>(bytes + 8)};
}

/// Returns the hash of all fields except key, version and value.
quint64 headHashOf(const RecordView &record)
{
    // The lengths come first, so that two different records never give the same bytes.
    std::array<char, 25> head;
    head[0] = static_cast<char>(record.kind);
    qToLittleEndian(record.expiresAtMs, head.data() + 1);
    qToLittleEndian<qint64>(record.contentType.size(), head.data() + 9);
    qToLittleEndian<qint64>(record.context.size(), head.data() + 17);
    return hashJoined(QByteArrayView(head.data(), head.size()), record.contentType, record.context);
}

} // namespace

Record RecordView::toRecord() const
{
    Record record;
    record.key = key.toByteArray();
    record.kind = kind;
    record.version = version;
    record.expiresAtMs = expiresAtMs;
    record.aheadS = aheadS;
    record.isCopy = isCopy;
    record.contentType = contentType.toByteArray();
    record.context = context.toByteArray();
    record.value = value.toByteArray();
    return record;
}

void Record::setUpdatedAt(qint64 wallMs)
{
    const qint64 aheadMs = tagOf(*this).clockMs() - wallMs;
    aheadS = static_cast<quint32>(
        std::clamp<qint64>(aheadMs / 1000, 0, std::numeric_limits<quint32>::max()));
}

void Record::setTagAndOrigin(const Version &tag, const Version &origin)
{
    context.clear();
    if (tag != version || origin != tag)
        appendVersion(context, tag);
    if (origin != tag)
        appendVersion(context, origin);
}

void Record::takeOver(const Version &newVersion)
{
    const Version tag = tagOf(*this);
    const Version origin = originOf(*this);
    version = newVersion;
    if (!isLocked(*this)) // The context of a lock has both already.
        setTagAndOrigin(tag, origin);
    isCopy = false;
}

bool Record::operator==(const Record &other) const
{
    RecordView mine = viewOf(*this);
    mine.isCopy = other.isCopy;
    return mine == viewOf(other);
}

Version tagOf(const RecordView &record)
{
    const qsizetype bytes = record.context.size();
    return bytes == kVersionBytes || bytes == 2 * kVersionBytes || bytes == kLockedContextBytes
               ? versionAt(record.context.data())
               : record.version;
}

Version tagOf(const Record &record)
{
    return tagOf(viewOf(record));
}

Version originOf(const Record &record)
{
    return record.context.size() == 2 * kVersionBytes || isLocked(record)
               ? versionAt(record.context.constData() + kVersionBytes)
               : tagOf(record);
}

RecordView viewOf(const Record &record)
{
    return {record.key,     record.kind,  record.version, record.expiresAtMs, record.contentType,
            record.context, record.value, record.aheadS,  record.isCopy};
}

quint64 contentHashOf(const RecordView &record)
{
    const bool isPlain = record.kind == RecordKind::Value && record.expiresAtMs == 0 &&
                         record.contentType.isEmpty() && record.context.isEmpty();
    return hashBytes(record.value, isPlain ? kPlainHeadHash : headHashOf(record));
}

quint64 contentHashOf(const Record &record)
{
    return contentHashOf(viewOf(record));
}

Stamp stampOf(const RecordView &record)
{
    return {record.version, contentHashOf(record)};
}

Stamp stampOf(const Record &record)
{
    return stampOf(viewOf(record));
}

} // namespace dynakv::core
