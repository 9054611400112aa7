// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/activity.h"
#include "shared/base/api/activity_report.h"

#include <deque>
#include <mutex>

namespace dynakv::rest {

/// The load of this node in the last hour.
///
/// Thread: any.
class LoadHistory
{
public:
    /// Gets the \a totals since the start about every second, and keeps a sample when one is due.
    void add(qint64 monoMs, qint64 wallMs, const server::Activity::Responses &totals,
             qint64 memoryBytes);
    /// Returns the oldest first.
    [[nodiscard]] std::vector<base::api::LoadSample> samples() const;

private:
    mutable std::mutex m_mutex;
    std::deque<base::api::LoadSample> m_samples = {};
    std::optional<qint64> m_lastMs = {};
    server::Activity::Responses m_totals = {};
};

} // namespace dynakv::rest
