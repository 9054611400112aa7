// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/fence.h"

namespace dynakv::core {

/// Retires a dead or sick member when the others need the space, so that they purge deleted keys
/// without it. It stays a member. The rules are in docs/decisions/0043-retiring.md:
///
/// 1. **Decide.** The *candidate* is the only member that is down, or else the only sick one. The
///    first other member retires it, if all the rest agree.
/// 2. **Fence.** A node stores the retirement before it tells others, and refuses that member.
/// 3. **Purge.** The watermark leaves the retired member out, see Purger.
/// 4. **Repair.** A node that learns of its own retirement stores that it may lack records. When
///    it is well, see Fence, its next Hello ends the fence.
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
    /// Notes why the fenced sender of \a hello does not return yet.
    void heardFenced(const Hello &hello, qint64 nowMs);
    /// Retires a member if this node decides and all conditions hold, or ends the fence of this
    /// node. Returns true then.
    bool tick(const Turn &turn);
    /// To be called after each save. Returns whether stored() has changed.
    bool saved();

    /// Returns what this node tells its peers.
    [[nodiscard]] const Retirement &stored() const { return m_stored; }
    [[nodiscard]] Fence &fence() { return m_fence; }
    [[nodiscard]] const Fence &fence() const { return m_fence; }
    /// Returns the candidate, if it is sick and not this node. Otherwise 0.
    [[nodiscard]] NodeId sickMember() const;
    /// Returns the member that this node agrees to retire, and for how long it has been unwell.
    [[nodiscard]] Consent consent(qint64 nowMs) const;
    /// Whether, on a node other than \a member, the keys that wait for the purge take half of the
    /// memory or disk that the other data leaves.
    [[nodiscard]] bool isSpaceShort(NodeId member) const;
    /// Whether the purge is so late that a member may be retired for it.
    [[nodiscard]] bool isPurgeOverdue(Time now) const;
    /// Says that \a member, which is down or sick, is retired, or why it is not. For operators.
    [[nodiscard]] QByteArray describe(NodeId member, Time now) const;
    /// Returns why the retired \a member stays fenced although it runs. Empty: it does not answer.
    [[nodiscard]] QByteArray whyFenced(NodeId member, qint64 nowMs) const;

private:
    [[nodiscard]] NodeId onlyDownMember() const;
    [[nodiscard]] NodeId candidate() const;
    [[nodiscard]] qint64 unwellSinceMs(NodeId member) const;
    [[nodiscard]] qint64 downMsMin() const;
    [[nodiscard]] QByteArray ownObstacle(NodeId member) const;
    [[nodiscard]] QByteArray obstacle(NodeId member, Time now) const;
    bool endFence(const Turn &turn);
    void set(const Retirement &retirement, const Turn &turn);

    StateSaver &m_saver;
    const HybridClock &m_clock;
    Retirement m_stored = m_node.state.retirement;
    Fence m_fence{m_node};
    /// The result of onlySickMember() at the last tick, and since when it has been the same.
    struct
    {
        NodeId member = 0;
        qint64 sinceMs = 0;
    } m_sick;
    /// What the retired member has said in its last Hello.
    struct
    {
        QByteArray why = {};
        qint64 atMs = 0;
    } m_fenced;
    /// A cache for onlyDownMember(): the hash of the member table, and the result.
    mutable std::pair<quint64, NodeId> m_onlyDown = {};
};

} // namespace dynakv::core
