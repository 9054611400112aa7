// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/send_queue.h"

#include "daemon/cluster/wire/frame_codec.h"

#include <algorithm>
#include <utility>

namespace dynakv::cluster {

bool SendQueue::hasSpace(core::Lane lane, qsizetype frameBytes) const
{
    if (lane == core::Lane::Control)
        return m_controlBytes + frameBytes <= kControlLaneBytesMax;
    return m_dataBytes == 0 || m_dataBytes + frameBytes <= kDataLaneBytesMax;
}

bool SendQueue::add(core::Lane lane, QByteArray frame)
{
    if (!hasSpace(lane, frame.size()))
        return false;
    bytesOf(lane) += frame.size();
    (lane == core::Lane::Control ? m_control : m_data).push_back(std::move(frame));
    return true;
}

QByteArrayView SendQueue::front(qsizetype bytesMax)
{
    if (isEmpty())
        return {};
    if (m_current.isEmpty())
        startNext();
    return QByteArrayView(m_current).sliced(m_written,
                                            std::min(bytesMax, m_current.size() - m_written));
}

/// Selects the next frame or part, as late as possible: a control frame may still overtake.
void SendQueue::startNext()
{
    if (!m_control.empty()) {
        m_lane = core::Lane::Control;
        m_current = std::move(m_control.front());
        m_control.pop_front();
    } else {
        m_lane = core::Lane::Data;
        m_current = takeData();
    }
}

/// Removes and returns the first data frame, or its next part if it is large.
QByteArray SendQueue::takeData()
{
    QByteArray &frame = m_data.front();
    const qsizetype bodyBytes = frame.size() - kFrameHeadBytes;
    if (bodyBytes <= kPartBytesMax) {
        QByteArray whole = std::move(frame);
        m_data.pop_front();
        return whole;
    }
    // Each part has a head of its own, but only one head was counted when the frame was added.
    if (m_splitBytes > 0)
        m_dataBytes += kFrameHeadBytes;
    QByteArray part = partOf(frame, m_splitBytes);
    m_splitBytes += part.size() - kFrameHeadBytes;
    if (m_splitBytes == bodyBytes) {
        m_data.pop_front();
        m_splitBytes = 0;
    }
    return part;
}

void SendQueue::pop(qsizetype bytes)
{
    bytesOf(m_lane) -= bytes;
    m_written += bytes;
    if (m_written == m_current.size()) {
        m_current = QByteArray();
        m_written = 0;
    }
}

} // namespace dynakv::cluster
