// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/member_table.h"

#include <map>
#include <optional>

namespace dynakv::core {

/// Returns whether \a claim has priority over \a other. A claim of 0 is unknown.
inline bool isEarlierClaim(quint64 claim, quint64 other)
{
    return claim != 0 && other != 0 && claim < other;
}

/// Protects a node id that two running processes use, because one data directory is a copy of the
/// other. See docs/decisions/0014-copied-directories.md.
///
/// Each process claims the id when it starts. The copy always claims later than the process whose
/// directory was copied. The later one stands down as soon as it has proof that the earlier one
/// runs: it serves nothing, closes its links and stays silent for kStandDownMs. Then it tries
/// again.
class IdentityGuard
{
public:
    static constexpr qint64 kStandDownMs = 10'000;
    /// A member's refusal counts this long. It is longer than the pause between two dials.
    static constexpr qint64 kRefusalMs = 15'000;
    /// A process that has stood down dials again within this time.
    static constexpr qint64 kRedialMs = kStandDownMs + kRefusalMs;

    /// Claims the id now. \a lastClaim is the one in the data directory: the new one is always
    /// later, whatever the wall clock says. \a bootId tells two processes apart.
    quint64 claimId(quint64 lastClaim, quint64 bootId, qint64 wallMs);
    [[nodiscard]] quint64 claim() const { return m_claim; }

    /// A member refused this process, because it is linked with another one of this id.
    void refusedBy(NodeId member, qint64 nowMs) { m_refusalsMs[member] = nowMs; }
    /// A member has accepted this process. That ends every proof against it.
    void acceptedBy(NodeId member);
    /// There is proof that a process with an earlier claim runs. \a where says where it was seen.
    /// Returns false if this was known.
    bool standDown(const QByteArray &where, qint64 nowMs);

    /// Whether this process must neither dial nor accept links.
    [[nodiscard]] bool isSilent() const { return m_isSilent; }
    /// Ends the silence if it has lasted long enough. The id has to be claimed again then, so that
    /// a process that took it in the meantime has priority.
    bool endSilence(qint64 nowMs);

    /// Whether there is proof that an earlier process runs.
    [[nodiscard]] bool hasProof() const { return m_original.has_value(); }
    /// Whether that process was seen at the last attempt to link.
    [[nodiscard]] bool hasFreshProof(qint64 nowMs) const;
    /// Whether this process must not serve. The proof lasts until a member accepts this process. A
    /// node without other members waits until the other process has not been seen for a while.
    [[nodiscard]] bool isDuplicate(int members, qint64 nowMs) const;
    /// Whether one of \a members refused this process lately and has not accepted it since.
    [[nodiscard]] bool isRefused(const MemberTable &members, qint64 nowMs) const;
    /// Explains to an operator why the node \a self does not serve.
    [[nodiscard]] QByteArray detail(NodeId self) const;

private:
    quint64 m_claim = 0;
    std::map<NodeId, qint64> m_refusalsMs = {};
    std::optional<QByteArray> m_original = {}; ///< Where the earlier process was seen.
    qint64 m_provenMs = 0;
    bool m_isSilent = false;
};

} // namespace dynakv::core
