// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"
#include "shared/base/result.h"

#include <QByteArray>
#include <QByteArrayView>

/// Encodes and decodes records. The data file and messages between nodes both use this
/// encoding (docs/formats/storage_db.md).
///
///   op u8 (0 value, 1 tombstone) | flags u8 (1 expiry, 2 type, 4 context, 8 ahead, 16 copy)
///   | varint key length | varint value length | [varint content type length]
///   | [varint context length] | u64 clock | u64 node | [i64 expiry] | [u32 ahead] | key
///   | [content type] | [context] | value | u32 CRC-32C of everything before it
///
/// Each record has exactly one encoding; decoding accepts no other. Thread: any.
namespace dynakv::storage {

/// Returns an error if the record exceeds the limits in shared/base/limits.h. Such a record could
/// be encoded but not decoded, so every record from outside must be checked before it is encoded.
base::Result<void> checkRecord(const core::Record &record);

/// Returns how many bytes encodeRecord() appends.
qsizetype encodedSize(const core::RecordView &record);
inline qsizetype encodedSize(const core::Record &record)
{
    return encodedSize(core::viewOf(record));
}

/// Appends the encoding to \a out. \a record must pass checkRecord().
void encodeRecord(const core::RecordView &record, QByteArray &out);
inline void encodeRecord(const core::Record &record, QByteArray &out)
{
    encodeRecord(core::viewOf(record), out);
}

enum class RecordCheck : quint8 {
    Checksum, ///< Compare the record's checksum. Required for data from outside.
    FormOnly, ///< Skip that, because the checksum of the surrounding frame was already compared.
};

/// Decodes the record at the front of \a in and removes it from there. The record's views are valid
/// as long as the bytes. The error is Corrupt if the bytes are incomplete, damaged, not in the one
/// valid encoding, or exceed a limit; \a in is then unchanged. Does not allocate memory.
base::Result<core::RecordView> decodeRecordView(QByteArrayView &in, RecordCheck check);
/// Decodes a record, compares its checksum and copies the bytes.
base::Result<core::Record> decodeRecord(QByteArrayView &in);

} // namespace dynakv::storage
