// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Retires a dead member when the others need the memory, so that they purge deleted keys without
/// it. It stays a member. The rules are in docs/decisions/0043-retiring.md:
///
/// 1. **Decide.** The first member that is up retires the only one that is down, if all others
///    agree.
/// 2. **Fence.** A node stores the retirement before it tells others, and refuses that member.
/// 3. **Purge.** The watermark leaves the retired member out, see Purger.
/// 4. **Repair.** A node that learns of its own retirement stores that it may lack records. Its
///    next Hello shows that, and ends the fence.
///
/// Hellos and heartbeats carry the last Retirement that a node has stored. Times are monotonic.
class Retiring : Part
{
public:
    /// A member is retired only after this time, or after half the purge delay if that is longer.
    static constexpr qint64 kDownMsMin = 60'000;

    enum class News : quint8 {
        None,
        Changed,     ///< A retirement has begun or ended.
        SelfRetired, ///< This node has to be repaired.
    };

    Retiring(const NodeContext &node, StateSaver &saver, const HybridClock &clock)
        : Part(node)
        , m_saver(saver)
        , m_clock(clock)
    {
    }

    /// Takes the last retirement that \a peer knows, and its \a watermark.
    News heard(NodeId peer, const Retirement &told, quint64 watermark, const Turn &turn);
    /// Retires a member if this node decides, and all conditions hold. Returns true then.
    bool tick(const Turn &turn);
    /// To be called after each save. Returns whether stored() has changed.
    bool saved();

    /// Returns what this node tells its peers.
    [[nodiscard]] const Retirement &stored() const { return m_stored; }
    /// Returns the member that this node agrees to retire, and for how long it has been down.
    [[nodiscard]] Consent consent(qint64 nowMs) const;
    /// Whether, on some node, the keys that wait for the purge take half of the space that the
    /// other data leaves.
    [[nodiscard]] bool isMemoryShort() const;
    /// Says that \a member, which is down, is retired, or why it is not. For operators.
    [[nodiscard]] QByteArray describe(NodeId member, qint64 nowMs) const;

private:
    [[nodiscard]] NodeId onlyDownMember() const;
    [[nodiscard]] QByteArray ownObstacle(NodeId member) const;
    [[nodiscard]] QByteArray obstacle(NodeId member, qint64 nowMs) const;
    void set(const Retirement &retirement, const Turn &turn);

    StateSaver &m_saver;
    const HybridClock &m_clock;
    Retirement m_stored = m_node.state.retirement;
    /// A cache for onlyDownMember(): the hash of the member table, and the result.
    mutable std::pair<quint64, NodeId> m_onlyDown = {};
};

} // namespace dynakv::core
