// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/frame_codec.h"

#include <QtEndian>

#include <algorithm>
#include <utility>

namespace dynakv::cluster {
namespace {

constexpr qsizetype kLengthBytes = 4;
/// Parsed bytes stay in the buffer up to this size, because removing them moves the rest.
constexpr qsizetype kCompactBytes = qsizetype{64} << 10;

} // namespace

bool isEncrypted(QByteArrayView head)
{
    // A TLS record begins with its type, 20 to 24.
    return !head.isEmpty() && head.front() >= 20 && head.front() <= 24;
}

QByteArray describeUnknownPeer(QByteArrayView head, bool isEncrypting)
{
    if (isEncrypting && head.startsWith(kPreamble))
        return "it has no cluster secret; start it with the --cluster-secret-file of this node";
    if (!isEncrypting && isEncrypted(head))
        return "it requires a cluster secret; start this node with the same --cluster-secret-file";
    constexpr QByteArrayView kHttp[] = {"GET ", "PUT ", "POST", "HEAD", "DELE", "OPTI", "PATC"};
    for (const QByteArrayView method : kHttp) {
        if (head.startsWith(method))
            return "it is an HTTP client; the REST API has another port";
    }
    if (head.startsWith(kPreamble.first(3)))
        return "it is a DynaKV node with an incompatible cluster protocol";
    return "it is not a DynaKV node";
}

void FrameParser::fail(base::ErrorCode code, QByteArray message)
{
    m_fault = base::Error{code, std::move(message)};
    m_buffer.clear();
    m_position = 0;
    m_parts = {};
    m_hasParts = false;
}

void FrameParser::feed(QByteArrayView bytes)
{
    if (m_fault)
        return;
    if (m_position == m_buffer.size()) {
        m_buffer.resize(0);
        m_position = 0;
    } else if (m_position >= kCompactBytes && m_position >= m_buffer.size() / 2) {
        m_buffer.remove(0, m_position);
        m_position = 0;
    }
    m_buffer.append(bytes);
}

bool FrameParser::readPreamble()
{
    if (m_hasPreamble)
        return true;
    const QByteArrayView head = pending();
    const qsizetype known = std::min(head.size(), kPreamble.size());
    if (head.first(known) != kPreamble.first(known)) {
        // The first wrong byte is enough to refuse the peer. The others may show what it is.
        fail(base::ErrorCode::Unsupported, describeUnknownPeer(head, false));
        return false;
    }
    if (head.size() < kPreamble.size())
        return false;
    m_position += kPreamble.size();
    m_hasPreamble = true;
    return true;
}

std::optional<Frame> FrameParser::next()
{
    while (auto frame = nextFrameOrPart()) {
        if ((frame->flags & (kIsPart | kHasMore)) == 0)
            return frame;
        const bool isLast = (frame->flags & kHasMore) == 0;
        if (!addPart(*std::move(frame)))
            return std::nullopt;
        if (isLast) {
            m_hasParts = false;
            return std::exchange(m_parts, {});
        }
    }
    return std::nullopt;
}

/// Appends \a part to m_parts. Only one frame at a time may be sent in parts.
bool FrameParser::addPart(Frame part)
{
    const auto flags = static_cast<quint8>(part.flags & ~(kIsPart | kHasMore));
    if ((part.flags & kIsPart) == 0 ||
        (m_hasParts && (part.type != m_parts.type || flags != m_parts.flags))) {
        fail(base::ErrorCode::Corrupt, "a frame part does not belong to the frame before it");
        return false;
    }
    if (m_parts.body.size() + part.body.size() > m_frameBytesMax - kFrameHeadBytes) {
        fail(base::ErrorCode::Corrupt,
             "a frame in parts has more than " + QByteArray::number(m_frameBytesMax) + " bytes");
        return false;
    }
    m_hasParts = true;
    m_parts.type = part.type;
    m_parts.flags = flags;
    m_parts.body += part.body;
    return true;
}

std::optional<Frame> FrameParser::nextFrameOrPart()
{
    if (m_fault || !readPreamble() || m_buffer.size() - m_position < kLengthBytes)
        return std::nullopt;
    const QByteArrayView bytes = pending();
    const qsizetype length = qsizetype{qFromBigEndian<quint32>(bytes.data())};
    if (length < kFrameHeadBytes - kLengthBytes || length > m_frameBytesMax - kLengthBytes) {
        fail(base::ErrorCode::Corrupt, "a frame has the length " + QByteArray::number(length) +
                                           "; allowed are 2 to " +
                                           QByteArray::number(m_frameBytesMax - kLengthBytes));
        return std::nullopt;
    }
    if (bytes.size() < kLengthBytes + length)
        return std::nullopt;
    Frame frame;
    frame.type = static_cast<quint8>(bytes[kLengthBytes]);
    frame.flags = static_cast<quint8>(bytes[kLengthBytes + 1]);
    frame.body =
        bytes.sliced(kFrameHeadBytes, kLengthBytes + length - kFrameHeadBytes).toByteArray();
    m_position += kLengthBytes + length;
    return frame;
}

void finishFrame(QByteArray &frame)
{
    qToBigEndian(static_cast<quint32>(frame.size() - kLengthBytes), frame.data());
}

QByteArray encodeFrame(const Frame &frame)
{
    QByteArray bytes(kFrameHeadBytes, Qt::Uninitialized);
    bytes[kLengthBytes] = static_cast<char>(frame.type);
    bytes[kLengthBytes + 1] = static_cast<char>(frame.flags);
    bytes += frame.body;
    finishFrame(bytes);
    return bytes;
}

QByteArray partOf(QByteArrayView frame, qsizetype start)
{
    const QByteArrayView body = frame.sliced(kFrameHeadBytes);
    const qsizetype bytes = std::min(kPartBytesMax, body.size() - start);
    const bool hasMore = start + bytes < body.size();
    QByteArray part;
    part.reserve(kFrameHeadBytes + bytes);
    part.append(frame.first(kFrameHeadBytes)).append(body.sliced(start, bytes));
    part[kLengthBytes + 1] =
        static_cast<char>(part[kLengthBytes + 1] | kIsPart | (hasMore ? kHasMore : 0));
    finishFrame(part);
    return part;
}

} // namespace dynakv::cluster
