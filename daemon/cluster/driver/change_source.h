// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"
#include "daemon/table/change_ring.h"

#include <functional>
#include <map>
#include <optional>

namespace dynakv::cluster {

using SendMessage = std::function<void(core::LinkId, const core::Message &)>;

/// Returns whether a node has caught up. Before that, the changes of its table are old ones.
inline bool hasCaughtUp(core::Readiness readiness)
{
    return readiness >= core::Readiness::Ready && readiness != core::Readiness::Left;
}

/// Sends the changes of this node's table to the members that follow them, see ChangeFollower. It
/// keeps one request for each link, until there are changes or a second has passed.
///
/// Thread: the node thread.
class ChangeSource
{
public:
    /// Interval of answerWaiting(). Under load, it decides how many changes a reply has.
    static constexpr int kAnswerMs = 10;

    ChangeSource(const table::ChangeRing &changes, SendMessage send)
        : m_changes(changes)
        , m_send(std::move(send))
    {
    }

    void setReadiness(core::Readiness readiness);
    void receive(core::LinkId link, const core::ChangesRequest &request);
    void answerWaiting();
    [[nodiscard]] bool hasWaiting() const { return !m_waiting.empty(); }

private:
    struct Waiting
    {
        core::ChangesRequest request = {};
        qint64 sinceNs = 0;
    };

    bool answer(core::LinkId link, Waiting &waiting);
    void read(core::ChangesRequest &request, core::ChangesReply &reply) const;

    const table::ChangeRing &m_changes;
    SendMessage m_send;
    std::optional<qint64> m_caughtUpNs = {};
    quint64 m_run = 0; ///< See core::ChangesReply.
    std::map<core::LinkId, Waiting> m_waiting = {};
};

} // namespace dynakv::cluster
