// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "shared/base/result.h"

#include <QByteArray>

#include <optional>

namespace dynakv::cluster {

/// The first bytes that each side sends. They identify clients that are not DynaKV nodes.
/// The digit is the version of the frame format. The Hello negotiates the version of the messages.
inline constexpr QByteArrayView kPreamble("DKV1");
/// Size of the frame head: length (u32, big endian, without these four bytes), type, flags.
inline constexpr qsizetype kFrameHeadBytes = 6;
/// Limit for frames until the peer's Hello has arrived.
inline constexpr qsizetype kFirstFrameBytesMax = qsizetype{8} << 10;

// Frame flags:

/// A receiver that does not know the frame type closes the link instead of ignoring the frame.
inline constexpr quint8 kMustUnderstand = 0x01;
/// The frame is a part of a large one, and has the same type and other flags. Other frames may be
/// sent between the parts.
inline constexpr quint8 kIsPart = 0x02;
/// More parts follow.
inline constexpr quint8 kHasMore = 0x04;

/// Size of the body of one part.
inline constexpr qsizetype kPartBytesMax = qsizetype{16} << 10;

struct Frame
{
    quint8 type = 0;
    quint8 flags = 0;
    QByteArray body = {};
    bool operator==(const Frame &) const = default;
};

/// Splits the byte stream of one connection into frames and joins frames that were sent in parts.
///
/// It checks each length and allocates memory only for bytes that have arrived. It holds at most
/// one incomplete frame, the parts of another one, and the last fed bytes.
///
/// It stops at the first error.
class FrameParser
{
public:
    /// Sets the limit for a whole frame, including its length field.
    void setFrameBytesMax(qsizetype bytes) { m_frameBytesMax = bytes; }

    void feed(QByteArrayView bytes);
    /// Returns the next whole frame, or nullopt if it needs more bytes or after an error.
    std::optional<Frame> next();
    /// Returns the error, if any: Unsupported if the peer is not a node or uses another preamble,
    /// Corrupt for an invalid length or part.
    [[nodiscard]] const std::optional<base::Error> &fault() const { return m_fault; }
    [[nodiscard]] qsizetype bufferedBytes() const
    {
        return m_buffer.size() - m_position + m_parts.body.size();
    }
    [[nodiscard]] bool hasParts() const { return m_hasParts; }
    [[nodiscard]] qsizetype capacityBytes() const { return m_buffer.capacity(); }

private:
    [[nodiscard]] QByteArrayView pending() const
    {
        return QByteArrayView(m_buffer).sliced(m_position);
    }
    std::optional<Frame> nextFrameOrPart();
    bool addPart(Frame part);
    bool readPreamble();
    void fail(base::ErrorCode code, QByteArray message);

    Frame m_parts = {};      ///< The joined parts of an incomplete frame.
    bool m_hasParts = false; ///< Whether m_parts holds an incomplete frame.
    QByteArray m_buffer = {};
    qsizetype m_position = 0;
    qsizetype m_frameBytesMax = kFirstFrameBytesMax;
    bool m_hasPreamble = false;
    std::optional<base::Error> m_fault = {};
};

/// Returns whether a peer encrypts its messages, by the first bytes that it has sent.
bool isEncrypted(QByteArrayView head);
/// Describes a peer whose first bytes are not what was expected, to help operators who read the
/// log. \a isEncrypting says whether this node has a cluster secret.
QByteArray describeUnknownPeer(QByteArrayView head, bool isEncrypting);

/// Writes the length of \a frame into its first four bytes, which the caller has reserved.
void finishFrame(QByteArray &frame);
QByteArray encodeFrame(const Frame &frame);
/// Returns the part of the encoded \a frame that begins at position \a start of its body.
QByteArray partOf(QByteArrayView frame, qsizetype start);

} // namespace dynakv::cluster
