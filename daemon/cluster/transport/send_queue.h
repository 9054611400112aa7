// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"

#include <QByteArray>

#include <deque>

namespace dynakv::cluster {

inline constexpr qsizetype kControlLaneBytesMax = qsizetype{1} << 20;
inline constexpr qsizetype kDataLaneBytesMax = qsizetype{8} << 20;

/// Frames that wait to be written to one link, in a control lane and a data lane.
///
/// Control frames are written first. A large data frame is split into parts, and control frames may
/// be written between them, so that no heartbeat waits behind a large value. The size of each lane
/// is limited. An empty data lane accepts one frame of any size, because the largest value can
/// exceed the limit.
class SendQueue
{
public:
    [[nodiscard]] bool hasSpace(core::Lane lane, qsizetype frameBytes) const;
    /// Returns false if the lane is full and the frame was not added.
    [[nodiscard]] bool add(core::Lane lane, QByteArray frame);

    /// Returns the next bytes to write, at most \a bytesMax, or nothing if the queue is empty. The
    /// bytes belong to one frame or part, which is finished before the next one starts.
    QByteArrayView front(qsizetype bytesMax);
    /// Removes the first \a bytes of front() after they were written.
    void pop(qsizetype bytes);

    [[nodiscard]] bool isEmpty() const { return m_controlBytes + m_dataBytes == 0; }
    /// Returns the bytes that are not written yet.
    [[nodiscard]] qsizetype controlBytes() const { return m_controlBytes; }
    [[nodiscard]] qsizetype dataBytes() const { return m_dataBytes; }

private:
    void startNext();
    QByteArray takeData();
    qsizetype &bytesOf(core::Lane lane)
    {
        return lane == core::Lane::Control ? m_controlBytes : m_dataBytes;
    }

    std::deque<QByteArray> m_control = {};
    std::deque<QByteArray> m_data = {};
    qsizetype m_splitBytes = 0; ///< How much of the first data frame's body is already in parts.
    qsizetype m_controlBytes = 0;
    qsizetype m_dataBytes = 0;
    QByteArray m_current = {};               ///< The frame or part that is being written, if any.
    qsizetype m_written = 0;                 ///< Bytes of m_current that are written.
    core::Lane m_lane = core::Lane::Control; ///< The lane of m_current.
};

} // namespace dynakv::cluster
