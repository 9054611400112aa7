// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/failure_detector.h"
#include "daemon/core/membership/member.h"

#include <map>
#include <vector>

namespace dynakv::core {

/// Holds back the report that a member is suspect or down while only one other member says so.
///
/// A node that lost its own connections would otherwise have healthy members declared down. So a
/// report counts once a second member confirms it, or if the accused has not contradicted it within
/// kLoneMs: perhaps only one member can tell.
class Accusations
{
public:
    /// Time that a report of a single member waits for confirmation.
    static constexpr qint64 kLoneMs = FailureDetector::kProbeAfterMs;

    /// Returns whether \a report has to wait. False: a second member has confirmed it now.
    bool hold(const MemberRecord &report, NodeId accuser, qint64 nowMs);
    /// Takes out the reports that have waited for kLoneMs.
    std::vector<MemberRecord> takeOld(qint64 nowMs);

private:
    struct Accusation
    {
        MemberRecord report = {};
        NodeId accuser = 0;
        qint64 sinceMs = 0;
    };
    std::map<NodeId, Accusation> m_accusations = {}; ///< By the accused.
};

} // namespace dynakv::core
