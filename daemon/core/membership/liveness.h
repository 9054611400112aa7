// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/accusations.h"
#include "daemon/core/membership/failure_detector.h"
#include "daemon/core/membership/links.h"
#include "daemon/core/membership/member_table.h"

#include <optional>
#include <vector>

namespace dynakv::core {

/// Judges which members are alive: from what this node hears itself (FailureDetector), and from
/// what other members report.
///
/// A report that a member is suspect or down can be wrong, because the reporter has lost its own
/// way to it. So it does not count while this node hears the member, and waits for a second
/// reporter while only one says so (Accusations).
class Liveness
{
public:
    Liveness(FailureDetector &detector, const MemberTable &members, const Links &links)
        : m_detector(detector)
        , m_members(members)
        , m_links(links)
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
    /// Whether \a member does not take part any more, so that it can be forgotten or replaced.
    [[nodiscard]] bool isGone(const MemberRecord &member, qint64 nowMs) const;
    /// Whether \a member has fallen silent while it was leaving. It counts as down then, although
    /// no report of another member outranks its own record.
    [[nodiscard]] bool isLostWhileLeaving(const MemberRecord &member, qint64 nowMs) const;

private:
    [[nodiscard]] bool isContradicted(const MemberRecord &report, qint64 nowMs) const;

    FailureDetector &m_detector;
    const MemberTable &m_members;
    const Links &m_links;
    Accusations m_accusations = {};
    std::optional<quint64> m_judgedTable = {}; ///< Hash of the table that findings() last saw.
};

} // namespace dynakv::core
