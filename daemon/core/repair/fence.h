// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Tells a retired node when it is well enough to end its fence. If it returned while it is sick,
/// it would hold the purge back again.
///
/// A fenced node has no links. It still dials all members, and each answers with its Hello and its
/// member table. The node is well when it can store, has lately got a Hello from each member that
/// such a table calls up, and its clock agrees with most of theirs.
class Fence : Part
{
public:
    /// Hellos and tables count for this long. Each member is dialled twice a second.
    static constexpr qint64 kFreshMs = 3000;

    using Part::Part;

    void heard(const Hello &hello, Time now);
    /// Takes the member table of a peer.
    void heard(const Gossip &table, qint64 nowMs);

    /// Returns why the node stays fenced, for operators: "its clock is wrong". Empty: it is well.
    [[nodiscard]] QByteArray obstacle(qint64 nowMs) const;

private:
    struct Greeting
    {
        qint64 atMs = 0;
        bool isClockOff = false;
    };
    std::map<NodeId, Greeting> m_greetings = {};
    std::map<NodeId, qint64> m_upAtMs = {}; ///< When a table last called each member up.
    std::optional<qint64> m_tableMs = {};
};

} // namespace dynakv::core
