// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"
#include "daemon/core/data/pages.h"
#include "daemon/table/record_pool.h"

#include <QByteArrayView>

#include <array>
#include <memory>

namespace dynakv::table {

/// A record in one block of memory: 24 bytes of fixed fields, the optional fields that it has, and
/// its byte strings. A node may hold tens of millions of records, so every byte counts. For the
/// same reason a block is only aligned to 4 bytes.
///
/// Only become() changes it, under the lock of its partition.
class PackedRecord
{
public:
    struct Deleter
    {
        void operator()(PackedRecord *record) const { record->free(*pool); }
        RecordPool *pool = nullptr;
    };
    using Owner = std::unique_ptr<PackedRecord, Deleter>;

    /// \a record must be within the limits of shared/base/limits.h.
    static PackedRecord *pack(RecordPool &pool, const core::RecordView &record,
                              quint64 contentHash);
    /// \a pool must be the one that was passed to pack().
    void free(RecordPool &pool);

    /// Whether \a other is small, and fits exactly into the block of this record.
    [[nodiscard]] bool canBecome(const PackedRecord &other) const;
    void become(const PackedRecord &other);

    /// Whether the record has to move, see RecordPool::beginEvacuation().
    [[nodiscard]] bool isEvacuated() const
    {
        return packedBytes() <= RecordPool::kPooledBytesMax && RecordPool::isEvacuated(this);
    }

    /// The view is valid as long as this record.
    [[nodiscard]] core::RecordView view() const;

    /// Every key comparison calls this, so it only computes the size of the fields before the key.
    [[nodiscard]] QByteArrayView key() const
    {
        const int skipped = (has(kHasExpiry) ? 8 : 0) + (has(kHasContentHash) ? 8 : 0) +
                            (has(kHasContext) ? 2 : 0) + (has(kIsAhead) ? 4 : 0);
        return {reinterpret_cast<const char *>(this + 1) + skipped, qsizetype{m_keyBytes}};
    }
    [[nodiscard]] core::RecordKind kind() const;
    [[nodiscard]] core::Version version() const { return {joined(m_clock), joined(m_node)}; }
    [[nodiscard]] core::Version tag() const { return has(kHasContext) ? tagOf(view()) : version(); }
    [[nodiscard]] bool isLocked() const { return has(kHasContext) && core::isLocked(view()); }
    [[nodiscard]] qint64 valueBytes() const { return m_valueBytes; }
    [[nodiscard]] qint64 shownBytes() const
    {
        return m_contentTypeBytes == 0 ? m_valueBytes : core::shownBytesOf(view());
    }
    [[nodiscard]] qint64 expiresAtMs() const { return has(kHasExpiry) ? tail().expiresAtMs : 0; }
    [[nodiscard]] quint32 aheadS() const { return has(kIsAhead) ? tail().aheadS : 0; }
    /// Returns about how much memory the record takes, with its entries in the table's indexes.
    [[nodiscard]] qint64 chargedBytes() const;
    /// Stored in large records. For small ones it is computed each time, which saves eight bytes.
    [[nodiscard]] quint64 contentHash() const;
    [[nodiscard]] core::Stamp stamp() const { return {version(), contentHash()}; }
    [[nodiscard]] bool isLive(qint64 wallMs) const;

private:
    static constexpr quint8 kIsTombstone = 1;
    static constexpr quint8 kHasExpiry = 2;
    static constexpr quint8 kHasContext = 4;
    static constexpr quint8 kHasContentHash = 8;
    static constexpr quint8 kIsAhead = 16;
    static constexpr quint8 kIsCopy = 32;
    /// A quint64 member would require an alignment of 8 bytes.
    using Halves = std::array<quint32, 2>;
    static quint64 joined(Halves halves) { return quint64{halves[1]} << 32 | halves[0]; }
    static Halves halvesOf(quint64 number)
    {
        return {static_cast<quint32>(number), static_cast<quint32>(number >> 32)};
    }

    PackedRecord() = default;
    ~PackedRecord() = default;

    /// The optional fields and byte strings, in their stored order. Absent ones are 0 or empty.
    struct Tail
    {
        qint64 expiresAtMs = 0;
        quint64 contentHash = 0;
        quint32 aheadS = 0;
        QByteArrayView key = {};
        QByteArrayView contentType = {};
        QByteArrayView context = {};
        QByteArrayView value = {};
    };
    [[nodiscard]] Tail tail() const;
    [[nodiscard]] std::size_t packedBytes() const;
    [[nodiscard]] bool has(quint8 flag) const { return (m_flags & flag) != 0; }

    Halves m_clock = {};
    Halves m_node = {};
    quint32 m_valueBytes = 0;
    quint16 m_keyBytes = 0;
    quint8 m_contentTypeBytes = 0;
    quint8 m_flags = 0;
};

} // namespace dynakv::table
