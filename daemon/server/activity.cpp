// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/activity.h"

#include <algorithm>
#include <map>
#include <utility>

namespace dynakv::server {
namespace {

constexpr qint64 kSliceMs = 900; ///< Less than a second, because timers can come early.
constexpr std::size_t kSlices = 3;
/// The mean gap between two samples doubles after so many.
constexpr int kSamplesPerGap = 256;
/// With fewer samples, an estimate says nothing.
constexpr int kHitsMin = 3;

/// Returns the rows for the entries of \a sketches, which cover \a ms together.
std::vector<base::api::BusyRow> rowsOf(const std::vector<const SpaceSaving *> &sketches,
                                       bool hasKeys, qint64 ms)
{
    const bool isExact = std::ranges::all_of(sketches, &SpaceSaving::isExact);
    std::map<QByteArray, SpaceSaving::Entry> sums;
    for (const SpaceSaving *const sketch : sketches) {
        for (const SpaceSaving::Entry &entry : sketch->entries()) {
            SpaceSaving::Entry &sum = sums[entry.name];
            sum = {{}, entry.caller, sum.weight + entry.weight, sum.hits + entry.hits};
        }
    }
    std::vector<base::api::BusyRow> rows;
    for (const auto &[name, sum] : sums) {
        if (isExact || sum.hits >= kHitsMin)
            rows.push_back({hasKeys ? name : QByteArray(), *sum.caller,
                            static_cast<double>(sum.weight) * 1000 / static_cast<double>(ms),
                            !isExact});
    }
    return rows;
}

} // namespace

void Activity::addSample(const CallerPtr &caller, const QByteArray &key)
{
    m_slice.clients.add(caller->identity(), caller, m_gap);
    if (!key.isEmpty())
        m_slice.keys.add(key, caller, m_gap);
    // A fixed gap would always miss a key that a client sends in a fixed rhythm.
    const qint64 meanGap = qint64{1} << std::min(++m_slice.samples / kSamplesPerGap, 20);
    m_gap = 1 + static_cast<qint64>(m_random()) % (2 * meanGap - 1);
    m_untilSample = m_gap;
}

bool Activity::tick(qint64 nowMs)
{
    if (nowMs - m_slice.beganMs < kSliceMs)
        return false;
    m_gap = m_untilSample = 1;
    const std::scoped_lock lock(m_mutex);
    m_complete.push_back(
        std::exchange(m_slice, {nowMs, {responses(Port::Http), responses(Port::Second)}}));
    if (m_complete.size() > kSlices)
        m_complete.pop_front();
    return true;
}

Activity::Responses Activity::responses(Port port) const
{
    const Totals &totals = m_totals[static_cast<std::size_t>(port)];
    base::HistogramCounts tookUs = totals.tookUs.counts();
    const qint64 immediate = totals.immediate.value();
    tookUs.buckets.front() += immediate;
    tookUs.count += immediate;
    return {tookUs, totals.errors.value()};
}

Activity::Report Activity::report() const
{
    const std::scoped_lock lock(m_mutex);
    if (m_complete.empty())
        return {};
    const Slice &first = m_complete.front();
    Report report{m_slice.beganMs - first.beganMs};
    for (std::size_t i = 0; i < report.responses.size(); ++i)
        report.responses[i] = {m_slice.before[i].tookUs.since(first.before[i].tookUs),
                               m_slice.before[i].errors - first.before[i].errors};
    std::vector<const SpaceSaving *> keys;
    std::vector<const SpaceSaving *> clients;
    for (const Slice &slice : m_complete) {
        keys.push_back(&slice.keys);
        clients.push_back(&slice.clients);
    }
    report.keys = rowsOf(keys, true, report.ms);
    report.clients = rowsOf(clients, false, report.ms);
    return report;
}

} // namespace dynakv::server
