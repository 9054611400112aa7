// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/broadcaster.h"
#include "daemon/redis/channels/subscriptions.h"
#include "daemon/redis/channels/task_gate.h"

namespace dynakv::redis {

/// Tells the other nodes how many subscribers each channel and pattern has here, see Audience. A
/// report has the names that have changed, and one is under way at a time. If a node has missed a
/// report, all names are reported again. Decision 0050 has their form.
///
/// Thread: changed() and tick() any. The rest runs in the tasks of the gate.
class SubscriberReports
{
public:
    static constexpr char kNote[] = "subscribers";
    static constexpr char kMissed[] = "missed"; ///< The answer that asks for all names.

    /// The references must be valid until \a gate is closed. \a members is null without a cluster.
    SubscriberReports(const Subscriptions &subscriptions, core::Broadcaster *const &members,
                      TaskGate gate);

    void changed(const QByteArray &name, bool isPattern);
    /// Sends a sign of life, if this node has subscribers.
    void tick();

private:
    void send();
    [[nodiscard]] QByteArray readersOf(const QByteArray &name, bool isPattern) const;
    void takeAnswers(const std::vector<QByteArray> &answers);

    const Subscriptions &m_subscriptions;
    core::Broadcaster *const &m_members;
    TaskGate m_gate;
    const QByteArray m_id;
    quint64 m_number = 0;
    bool m_isUnderWay = false;
    bool m_beginsAgain = true;
    std::set<std::pair<bool, QByteArray>> m_changed = {}; ///< The flag is set for a pattern.
};

} // namespace dynakv::redis
