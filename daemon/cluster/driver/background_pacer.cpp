// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/background_pacer.h"

#include "shared/base/mailbox.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace dynakv::cluster {

BackgroundPacer::BackgroundPacer(base::Mailbox &inbox, std::function<qint64()> nowUs)
    : m_inbox(inbox)
    , m_nowUs(std::move(nowUs))
{
    m_rest.setSingleShot(true);
    m_rest.setTimerType(Qt::PreciseTimer);
    connect(&m_rest, &QTimer::timeout, this, &BackgroundPacer::runNext);
}

void BackgroundPacer::add(Task task)
{
    m_tasks.push_back(std::move(task));
    if (!m_isScheduled)
        scheduleNext();
}

void BackgroundPacer::skipRests()
{
    m_isSkippingRests = true;
    if (m_rest.isActive())
        m_rest.start(0);
}

void BackgroundPacer::scheduleNext()
{
    m_isScheduled = true;
    const qint64 restUs = m_restUntilUs - m_nowUs();
    if (restUs >= kRestUsMin && !m_isSkippingRests)
        m_rest.start(
            std::chrono::ceil<std::chrono::milliseconds>(std::chrono::microseconds(restUs)));
    else
        m_inbox.post([this] { runNext(); });
}

void BackgroundPacer::runNext()
{
    const Task task = std::move(m_tasks.front());
    m_tasks.pop_front();
    const qint64 startUs = m_nowUs();
    task();
    // A timer can fire up to 1 ms late. Subtract that from the next rest.
    m_restUntilUs =
        std::max(m_restUntilUs, startUs - kRestUsMin) + (m_nowUs() - startUs) * (1 + kRestPerWork);
    m_isScheduled = false;
    if (!m_tasks.empty())
        scheduleNext();
}

} // namespace dynakv::cluster
