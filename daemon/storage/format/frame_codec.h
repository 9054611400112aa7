// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/purge_bound.h"
#include "daemon/storage/commit.h"
#include "daemon/storage/format/record_codec.h"
#include "daemon/storage/format/superblock.h"
#include "shared/base/result.h"

#include <QByteArray>
#include <QByteArrayView>

#include <functional>
#include <optional>

namespace dynakv::table {
class Table;
}

/// Encodes and decodes the frames of storage.db. Each frame is written in one piece and contains
/// the checksum of the frame before it. Its own checksums only match in its file, generation and
/// offset. See docs/formats/storage_db.md.
namespace dynakv::storage {

inline constexpr qsizetype kFrameHeaderBytes = 48;
inline constexpr qsizetype kFrameAlignment = 8;
inline constexpr qsizetype kFramePayloadBytesMax = qsizetype{64} << 20;
inline constexpr qsizetype kMetaNameBytesMax = 255;
inline constexpr qsizetype kMetaValueBytesMax = qsizetype{8} << 20;

enum class FrameType : quint8 {
    Batch = 1, ///< One group commit, in the log.
    Base = 2,  ///< Records of one partition in key order, or metas, in the base section.
    Index = 3, ///< Last frame of the base section: the position of each partition.
    Mark = 4,  ///< An empty frame that records up to where the file is synced.
    Seal = 5,  ///< A mark written when the node stops cleanly.
};

/// Tag of a base frame with metas. The tag of other base frames is their partition.
inline constexpr quint32 kMetaFrameTag = 0xFFFF;

/// A position between two frames of a file, and what the next one must contain to continue.
struct FrameChain
{
    quint32 fileSeed = 0;    ///< CRC of file id and generation; seeds every checksum of the file.
    qint64 offset = 0;       ///< Where the next frame starts.
    quint32 previousCrc = 0; ///< Header CRC of the previous frame; the file seed for the first one.
    quint64 nextSeq = 1;     ///< Number of the next frame's first entry.
    bool operator==(const FrameChain &) const = default;
};
/// Returns the position of the first frame of a file.
FrameChain chainAtStart(const FileIdentity &identity, quint64 generation);

struct FrameHeader
{
    quint8 type = 0;            ///< A FrameType, or a type that only newer versions know.
    qsizetype payloadBytes = 0; ///< Including the padding.
    quint32 payloadCrc = 0;
    quint32 entryCount = 0;
    quint32 tag = 0; ///< Partition or kMetaFrameTag in a base frame, otherwise 0.
    quint64 firstSeq = 0;
    qint64 syncedOffset = 0; ///< The file was synced up to here before this frame was written.
    quint32 previousCrc = 0;
    quint32 headerCrc = 0;

    [[nodiscard]] bool is(FrameType expected) const
    {
        return type == static_cast<quint8>(expected);
    }
    [[nodiscard]] qint64 frameBytes() const { return kFrameHeaderBytes + payloadBytes; }
    [[nodiscard]] bool continues(const FrameChain &chain) const
    {
        return previousCrc == chain.previousCrc && firstSeq == chain.nextSeq;
    }
};

/// Collects the entries of one frame.
class FrameBuilder
{
public:
    explicit FrameBuilder(FrameType type = FrameType::Batch, quint32 tag = 0) { clear(type, tag); }

    /// Adds all entries of \a request. If one exceeds a limit or the frame has no space
    /// for them, adds nothing and returns the reason.
    base::Result<void> add(const CommitRequest &request);
    /// Adds a record that the caller has already checked (see checkRecord()).
    void add(const core::RecordView &record);
    void addMeta(QByteArrayView name, QByteArrayView value);
    /// Adds entries that are already encoded, copied from the payload of another frame.
    void addEncoded(QByteArrayView payload, quint32 entryCount);
    [[nodiscard]] bool isEmpty() const { return m_entryCount == 0; }
    [[nodiscard]] quint32 entryCount() const { return m_entryCount; }
    [[nodiscard]] FrameType type() const { return m_type; }
    /// Returns the size of the payload so far, without padding.
    [[nodiscard]] qsizetype payloadBytes() const { return m_bytes.size() - kFrameHeaderBytes; }
    /// Completes the frame and returns its bytes, which are valid until clear(). \a syncedOffset
    /// says up to where the file is synced.
    QByteArrayView seal(const FrameChain &chain, qint64 syncedOffset);
    /// Starts a new frame and reuses the memory.
    void clear(FrameType type, quint32 tag = 0);

private:
    QByteArray m_bytes;
    FrameType m_type = FrameType::Batch;
    quint32 m_tag = 0;
    quint32 m_entryCount = 0;
};

/// Returns an upper limit of the bytes that a request needs in a frame.
qsizetype encodedSize(const CommitRequest &request);

/// Decodes the header of a frame. \a bytes were read from \a offset of the file. Returns nothing if
/// they are not an intact header for that position.
std::optional<FrameHeader> readFrameHeader(QByteArrayView bytes, quint32 fileSeed, qint64 offset);
bool isPayloadIntact(const FrameHeader &header, QByteArrayView payload, quint32 fileSeed,
                     qint64 offset);
/// Returns the position after a frame that starts at \a chain.
FrameChain chainAfter(const FrameHeader &header, const FrameChain &chain);
/// The same for the bytes of a frame that was encoded just now.
FrameChain chainAfter(QByteArrayView frame, const FrameChain &chain);

/// Receives the entries of a frame. The views of a record are valid as long as the payload.
struct EntrySink
{
    std::function<void(const core::RecordView &)> record = [](const auto &) {};
    std::function<void(QByteArrayView name, QByteArrayView value)> meta = [](auto, auto) {};
    /// A reader that keeps records must forget all that it has received of this partition.
    std::function<void(quint8 partition)> drop = [](quint8) {};
    /// It must forget the purgeable records too. Only files from before format 1 have this entry.
    std::function<void(const core::PurgeBound &)> purge = [](const auto &) {};
};
/// Returns a function for EntrySink::meta that puts the metas into \a metas.
inline auto storeIn(Metas &metas)
{
    return [&metas](QByteArrayView name, QByteArrayView value) {
        metas.insert_or_assign(name.toByteArray(), value.toByteArray());
    };
}
/// Returns a sink that keeps the records in \a table, and ignores the metas.
EntrySink sinkInto(table::Table &table);
/// Decodes the entries of an intact frame. The checksums of the records are not compared by
/// default, because the frame's checksum covers them. Errors: Corrupt, or Unsupported for types of
/// entries or frames that only newer versions know.
base::Result<void> readEntries(const FrameHeader &header, QByteArrayView payload,
                               const EntrySink &sink, RecordCheck check = RecordCheck::FormOnly);
/// Decodes entries of a damaged frame up to the first wrong checksum. Returns how many.
quint32 salvageEntries(QByteArrayView payload, const EntrySink &sink);

} // namespace dynakv::storage
