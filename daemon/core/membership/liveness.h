// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Judges which members are alive: from what this node hears itself (FailureDetector), and from
/// what other members report.
///
/// A report that a member is suspect or down can be wrong, because the reporter has lost its own
/// way to it. So it does not count while this node hears the member. Else it counts once a second
/// member confirms it, or after kLoneMs: perhaps only one member can tell.
class Liveness : Part
{
public:
    static constexpr qint64 kLoneMs = FailureDetector::kProbeAfterMs;

    Liveness(const NodeContext &node, FailureDetector &detector)
        : Part(node)
        , m_detector(detector)
    {
    }

    enum class Verdict : quint8 { Believed, Contradicted, Unconfirmed };
    /// Judges a \a report of the member \a reporter.
    Verdict judge(const MemberRecord &report, NodeId reporter, qint64 nowMs);
    /// Returns the unconfirmed reports that have waited long enough to be believed.
    std::vector<MemberRecord> takeOldReports(qint64 nowMs);
    /// Returns what the failure detector finds now. Nearly always that is nothing, at little cost.
    std::vector<FailureDetector::Finding> findings(qint64 nowMs);

    /// Whether a link with \a id works, as far as this node knows: it was heard just now, or it is
    /// due to be heard later and the members that monitor it do not suspect it.
    [[nodiscard]] bool isTrusted(NodeId id, qint64 nowMs) const;

private:
    struct Accusation
    {
        MemberRecord report = {};
        NodeId accuser = 0;
        qint64 sinceMs = 0;
    };

    [[nodiscard]] bool isContradicted(const MemberRecord &report, qint64 nowMs) const;

    FailureDetector &m_detector;
    std::map<NodeId, Accusation> m_accusations = {}; ///< Unconfirmed reports, by the accused.
    std::optional<quint64> m_judgedTable = {}; ///< Hash of the table that findings() last saw.
};

/// Returns the state of \a member for operators. One that has fallen silent while it was leaving is
/// down, although no report of another member outranks its own record.
MemberState shownStateOf(const NodeContext &node, const MemberRecord &member, qint64 nowMs);
/// Returns whether \a member does not take part any more, so that it can be forgotten or replaced.
bool isGone(const NodeContext &node, const MemberRecord &member, qint64 nowMs);

} // namespace dynakv::core
