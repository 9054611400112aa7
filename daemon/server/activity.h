// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/space_saving.h"
#include "shared/base/histogram.h"

#include <array>
#include <deque>
#include <mutex>
#include <random>

namespace dynakv::server {

/// The port at which a client has arrived.
enum class Port : quint8 { Http, Second };

/// What the clients of one HTTP thread do: how many responses they get, and which keys and clients
/// are the busiest. It works in slices of a second, and reports the last three that are complete.
///
/// The first requests of a slice are all counted for their key and client. Later ones are sampled
/// at random, with a gap that grows, so that a busy thread spends little on this.
///
/// Thread: one writes. Any may call the const functions.
class Activity
{
public:
    struct Responses
    {
        base::HistogramCounts tookUs = {};
        qint64 errors = 0;
    };
    struct Report
    {
        qint64 ms = 0; ///< The time that it covers. 0: no slice is complete yet.
        std::array<Responses, 2> responses = {}; ///< The responses of each Port.
        std::vector<base::api::BusyRow> keys = {};
        std::vector<base::api::BusyRow> clients = {};
    };

    void addResponse(Port port, qint64 tookUs, bool isError)
    {
        Totals &totals = m_totals[static_cast<std::size_t>(port)];
        if (tookUs == 0)
            totals.immediate.add();
        else
            totals.tookUs.add(tookUs);
        if (isError)
            totals.errors.add();
    }
    /// Call it for each key of a request, or once if it has none. If it returns true, the caller
    /// must pass that key to addSample().
    [[nodiscard]] bool isSampled() { return --m_untilSample == 0; }
    /// \a key is empty if the request has none.
    void addSample(const CallerPtr &caller, const QByteArray &key);
    /// Ends the slice if it is about a second old, and then returns true. \a nowMs begins at 0.
    bool tick(qint64 nowMs);

    [[nodiscard]] Report report() const;
    /// Returns all responses since the start.
    [[nodiscard]] Responses responses(Port port) const;

private:
    struct Totals
    {
        base::Histogram tookUs;
        base::Counter immediate; ///< Responses that took no time. This is cheaper than a histogram.
        base::Counter errors;
    };
    struct Slice
    {
        qint64 beganMs = 0;
        std::array<Responses, 2> before = {}; ///< The totals at that time.
        SpaceSaving keys = {};
        SpaceSaving clients = {};
        int samples = 0;
    };

    std::array<Totals, 2> m_totals = {};
    qint64 m_gap = 1; ///< The number of requests that the next sample stands for.
    qint64 m_untilSample = 1;
    std::minstd_rand m_random = {};
    Slice m_slice = {};
    /// Guards the complete slices, and the fields `beganMs` and `before` of the current one.
    mutable std::mutex m_mutex;
    std::deque<Slice> m_complete = {};
};

} // namespace dynakv::server
