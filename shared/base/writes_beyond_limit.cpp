// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/writes_beyond_limit.h"

namespace dynakv::base {

WritesBeyondLimit &WritesBeyondLimit::ofProcess()
{
    static WritesBeyondLimit writes;
    return writes;
}

void WritesBeyondLimit::add(const QByteArray &what, qint64 nowMs)
{
    const std::scoped_lock lock(m_mutex);
    ++m_total;
    m_last = what;
    m_lastMs.push_back(nowMs);
    if (m_lastMs.size() > kWarningCount)
        m_lastMs.pop_front();
}

qint64 WritesBeyondLimit::total() const
{
    const std::scoped_lock lock(m_mutex);
    return m_total;
}

QByteArray WritesBeyondLimit::warning(qint64 nowMs) const
{
    const std::scoped_lock lock(m_mutex);
    return m_lastMs.size() == kWarningCount && nowMs - m_lastMs.front() < kWindowMs ? m_last
                                                                                    : QByteArray();
}

} // namespace dynakv::base
