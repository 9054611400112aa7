// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/monotonic_clock.h"

#include <QByteArray>

#include <deque>
#include <mutex>

namespace dynakv::base {

/// Counts the writes that a node has refused because they pass a limit. Such a write fails again
/// each time, and often only an operator can help.
///
/// Thread: any.
class WritesBeyondLimit
{
public:
    /// So many refusals within kWindowMs need attention.
    static constexpr std::size_t kWarningCount = 5;
    static constexpr qint64 kWindowMs = 300'000;

    static WritesBeyondLimit &ofProcess();

    /// \a what names the request and the limit, but no key or value.
    void add(const QByteArray &what, qint64 nowMs = monotonicMs());
    [[nodiscard]] qint64 total() const;
    /// Returns `what` of the last refusal if they need attention, and otherwise nothing.
    [[nodiscard]] QByteArray warning(qint64 nowMs = monotonicMs()) const;

private:
    mutable std::mutex m_mutex;
    qint64 m_total = 0;
    std::deque<qint64> m_lastMs = {}; ///< The times of the last kWarningCount refusals.
    QByteArray m_last = {};
};

} // namespace dynakv::base
