// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/connection_metrics.h"
#include "shared/base/histogram.h"

#include <array>
#include <functional>
#include <memory>
#include <vector>

namespace dynakv::rest {

/// Counts the responses of one endpoint.
class EndpointMetrics
{
public:
    void add(int status, qint64 tookUs);

    /// Statuses with their own counter. All others count as 0.
    static constexpr std::array kStatuses{200, 202, 204, 207, 304, 400, 403, 404, 405, 409,
                                          411, 412, 413, 415, 429, 500, 501, 503, 0};
    [[nodiscard]] qint64 count(int status) const;
    [[nodiscard]] const base::Histogram &tookUs() const { return m_tookUs; }

private:
    std::array<base::Counter, kStatuses.size()> m_byStatus;
    base::Histogram m_tookUs; ///< The time from the complete request to the complete response.
};

/// Counters of one HTTP thread. Only that thread writes them, and any thread may read them.
struct HttpMetrics
{
    HttpMetrics();

    server::ConnectionMetrics connections;
    std::vector<EndpointMetrics> endpoints; ///< See endpointIndexOf().
    base::Counter waitingRequests;          ///< Requests that wait for the node thread now.
    base::Counter watchers;                 ///< Open event streams.
    base::Counter watchEvents;              ///< Changes sent to watchers.
    base::Counter watchResets;              ///< How often a watcher had to list again.
};

/// Adds up the counters of all HTTP threads.
struct AllMetrics
{
    std::vector<std::shared_ptr<HttpMetrics>> threads = {};

    [[nodiscard]] qint64 sum(const std::function<qint64(const HttpMetrics &)> &value) const;
    [[nodiscard]] qint64 of(base::Counter HttpMetrics::*counter) const;
    [[nodiscard]] qint64 of(base::Counter server::ConnectionMetrics::*counter) const;
    [[nodiscard]] qint64 answers(std::size_t endpoint, int status) const;
    [[nodiscard]] base::HistogramCounts tookUs(std::size_t endpoint) const;
    /// Returns the times of all Redis commands so far.
    [[nodiscard]] base::HistogramCounts redisUs() const;
};

} // namespace dynakv::rest
