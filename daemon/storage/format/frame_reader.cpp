// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/format/frame_reader.h"

#include <algorithm>

namespace dynakv::storage {
namespace {

/// The heap would get a larger block from the system each time, which has to clear it.
constexpr qint64 kReadStepBytes = qint64{1} << 18;

base::Result<qint64> tornBytes(FileWindow &window, qint64 start)
{
    qint64 torn = 0;
    for (qint64 offset = start; offset < window.fileBytes(); offset += kReadStepBytes) {
        const auto bytes = window.at(offset, kReadStepBytes);
        if (!bytes)
            return bytes.error();
        const auto last =
            std::find_if(bytes->rbegin(), bytes->rend(), [](char byte) { return byte != '\0'; });
        if (last != bytes->rend())
            torn = offset - start + (bytes->rend() - last);
    }
    return torn;
}

} // namespace

base::Result<QByteArrayView> FileWindow::at(qint64 offset, qint64 length)
{
    const qint64 wanted = qBound<qint64>(0, m_fileBytes - offset, length);
    if (offset < m_start || offset + wanted > m_start + m_bytes.size()) {
        const qint64 step = qMin(qMax(wanted, kReadStepBytes), m_fileBytes - offset);
        auto bytes = m_file.readAt(offset, qMax<qint64>(0, step));
        if (!bytes && m_skipsUnreadable)
            bytes = readBlocks(offset, offset + step);
        if (!bytes)
            return bytes.error();
        if (bytes->size() < wanted)
            return base::Error{base::ErrorCode::Io, "the file became shorter while it was read"};
        m_bytes = *std::move(bytes);
        m_start = offset;
    }
    return QByteArrayView(m_bytes).sliced(offset - m_start, wanted);
}

QByteArray FileWindow::readBlocks(qint64 offset, qint64 end)
{
    constexpr qint64 kBlockBytes = 4096;
    QByteArray bytes;
    for (qint64 length = 0; offset < end; offset += length) {
        length = qMin(kBlockBytes - offset % kBlockBytes, end - offset);
        const auto block = m_file.readAt(offset, length);
        bytes += block ? *block : QByteArray(length, '\0');
        if (!block)
            m_unreadableEnd = qMax(m_unreadableEnd, offset + length);
    }
    return bytes;
}

base::Result<std::optional<FrameHeader>> headerAt(FileWindow &window, quint32 fileSeed,
                                                  qint64 offset)
{
    const auto head = window.at(offset, kFrameHeaderBytes);
    if (!head)
        return head.error();
    return readFrameHeader(*head, fileSeed, offset);
}

base::Result<std::optional<Frame>> frameAt(FileWindow &window, quint32 fileSeed, qint64 offset)
{
    const auto header = headerAt(window, fileSeed, offset);
    if (!header)
        return header.error();
    if (!*header)
        return std::optional<Frame>();
    const auto payload = window.at(offset + kFrameHeaderBytes, (*header)->payloadBytes);
    if (!payload)
        return payload.error();
    const bool isIntact = payload->size() == (*header)->payloadBytes &&
                          isPayloadIntact(**header, *payload, fileSeed, offset);
    return isIntact ? std::optional(Frame{**header, offset, *payload}) : std::nullopt;
}

base::Result<std::optional<Frame>> FrameReader::next()
{
    auto frame = frameAt(m_window, m_chain.fileSeed, m_chain.offset);
    if (!frame || !*frame)
        return frame;
    if (!(*frame)->header.continues(m_chain))
        return std::optional<Frame>();
    m_chain = chainAfter((*frame)->header, m_chain);
    return frame;
}

base::Result<LogEnd> examineLogEnd(FileWindow &window, const FrameChain &chain)
{
    LogEnd end;
    const auto torn = tornBytes(window, chain.offset);
    if (!torn)
        return torn.error();
    end.torn = *torn;
    const qint64 stop = chain.offset + end.torn;
    for (qint64 offset = chain.offset + kFrameAlignment; offset < stop; offset += kFrameAlignment) {
        const auto header = headerAt(window, chain.fileSeed, offset);
        if (!header)
            return header.error();
        if (!*header)
            continue;
        end.provenOffset = qMax(end.provenOffset, (*header)->syncedOffset);
        if (end.laterSeq == 0) {
            end.laterSeq = (*header)->firstSeq;
            end.laterOffset = offset;
        }
    }
    return end;
}

} // namespace dynakv::storage
