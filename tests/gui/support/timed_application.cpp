// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/timed_application.h"

#include <QEvent>

#include <chrono>
#include <ctime>
#include <utility>

namespace dynakv::test {

double TimedApplication::workedMs()
{
#ifdef CLOCK_THREAD_CPUTIME_ID
    timespec time = {};
    if (::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0)
        return static_cast<double>(time.tv_sec) * 1000 + static_cast<double>(time.tv_nsec) / 1e6;
#endif
    const std::chrono::duration<double, std::milli> now =
        std::chrono::steady_clock::now().time_since_epoch();
    return now.count();
}

bool TimedApplication::notify(QObject *receiver, QEvent *event)
{
    // The time of a nested event counts for the outer one. Socket events do not count: in this
    // thread only fake nodes have sockets, because the client uses another thread.
    if (m_isInside || event->type() == QEvent::SockAct)
        return QApplication::notify(receiver, event);
    m_isInside = true;
    // The receiver may be deleted.
    const QByteArray name = QByteArray(receiver->metaObject()->className()) + ", event " +
                            QByteArray::number(event->type());
    const double before = workedMs();
    const bool result = QApplication::notify(receiver, event);
    const double tookMs = workedMs() - before;
    m_isInside = false;
    if (tookMs > m_longest.ms)
        m_longest = {tookMs, name};
    return result;
}

TimedApplication::Event TimedApplication::takeLongest()
{
    return std::exchange(m_longest, {});
}

} // namespace dynakv::test
