// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/http_metrics.h"

#include "daemon/rest/router.h"

#include <algorithm>

namespace dynakv::rest {
namespace {

/// Returns the index of \a wanted, or the last index, which stands for all others.
template <typename List, typename Wanted>
std::size_t indexIn(const List &list, const Wanted &wanted)
{
    const auto found = std::find(list.begin(), list.end() - 1, wanted);
    return static_cast<std::size_t>(found - list.begin());
}

} // namespace

void EndpointMetrics::add(int status, qint64 tookUs)
{
    m_byStatus[indexIn(kStatuses, status)].add();
    m_tookUs.add(tookUs);
}

qint64 EndpointMetrics::count(int status) const
{
    return m_byStatus[indexIn(kStatuses, status)].value();
}

HttpMetrics::HttpMetrics()
    : endpoints(routes().size() + 1)
{
}

qint64 AllMetrics::sum(const std::function<qint64(const HttpMetrics &)> &value) const
{
    qint64 total = 0;
    for (const auto &thread : threads)
        total += value(*thread);
    return total;
}

qint64 AllMetrics::of(base::Counter HttpMetrics::*counter) const
{
    return sum([counter](const HttpMetrics &each) { return (each.*counter).value(); });
}

qint64 AllMetrics::of(base::Counter server::ConnectionMetrics::*counter) const
{
    return sum([counter](const HttpMetrics &each) { return (each.connections.*counter).value(); });
}

qint64 AllMetrics::answers(std::size_t endpoint, int status) const
{
    return sum([=](const HttpMetrics &each) { return each.endpoints[endpoint].count(status); });
}

base::HistogramCounts AllMetrics::tookUs(std::size_t endpoint) const
{
    base::HistogramCounts total;
    for (const auto &thread : threads)
        total += thread->endpoints[endpoint].tookUs().counts();
    return total;
}

base::HistogramCounts AllMetrics::redisUs() const
{
    base::HistogramCounts total;
    for (const auto &thread : threads)
        total += thread->connections.activity.responses(server::Port::Second).tookUs;
    return total;
}

} // namespace dynakv::rest
