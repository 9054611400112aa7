// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/liveness.h"

namespace dynakv::core {
namespace {

bool saysGone(const MemberRecord &report)
{
    return report.state == MemberState::Suspect || report.state == MemberState::Down;
}

} // namespace

Liveness::Verdict Liveness::judge(const MemberRecord &report, NodeId reporter, qint64 nowMs)
{
    if (isContradicted(report, nowMs))
        return Verdict::Contradicted;
    const MemberRecord *const known = m_node.members.find(report.id);
    if (!saysGone(report) || known == nullptr || !isNewer(report, *known) ||
        known->state == MemberState::Suspect || !m_node.links.isLinked(report.id) ||
        m_detector.isMissed(report.id, nowMs))
        return Verdict::Believed;
    const auto at = m_accusations.try_emplace(report.id, Accusation{report, reporter, nowMs}).first;
    Accusation &first = at->second;
    // Both speak of the same run of the accused, and it has refuted neither.
    const bool isSameLife = first.report.generation == report.generation &&
                            first.report.incarnation == report.incarnation;
    if (isSameLife && first.accuser != reporter) {
        m_accusations.erase(at);
        return Verdict::Believed;
    }
    if (isNewer(report, first.report))
        first = {report, reporter, isSameLife ? first.sinceMs : nowMs};
    return Verdict::Unconfirmed;
}

/// Returns whether \a report says that a member is gone which this node hears itself. Believing it
/// would take a healthy member out of the table until it has refuted the report.
bool Liveness::isContradicted(const MemberRecord &report, qint64 nowMs) const
{
    const MemberRecord *const known = m_node.members.find(report.id);
    return saysGone(report) && m_node.links.isLinked(report.id) &&
           m_detector.isHeard(report.id, nowMs) && known != nullptr && isNewer(report, *known);
}

std::vector<MemberRecord> Liveness::takeOldReports(qint64 nowMs)
{
    std::vector<MemberRecord> reports;
    std::erase_if(m_accusations, [&](const auto &each) {
        const bool isOld = nowMs - each.second.sinceMs >= kLoneMs;
        if (isOld && !isContradicted(each.second.report, nowMs))
            reports.push_back(each.second.report);
        return isOld;
    });
    return reports;
}

std::vector<FailureDetector::Finding> Liveness::findings(qint64 nowMs)
{
    if (m_judgedTable == m_node.members.hash() && m_detector.isCalm(nowMs))
        return {};
    m_judgedTable = m_node.members.hash();
    FailureDetector::Members states;
    states.reserve(m_node.members.all().size());
    for (const auto &[id, member] : m_node.members.all()) {
        if (id != m_node.state.node)
            states.emplace_back(id, member.state);
    }
    return m_detector.tick(states, nowMs);
}

bool Liveness::isTrusted(NodeId id, qint64 nowMs) const
{
    if (m_detector.isHeard(id, nowMs))
        return true;
    const MemberRecord *const member = m_node.members.find(id);
    return member != nullptr && !saysGone(*member) && m_detector.isOnTime(id, nowMs);
}

MemberState shownStateOf(const NodeContext &node, const MemberRecord &member, qint64 nowMs)
{
    const bool isLost = member.state == MemberState::Leaving && !node.links.isLinked(member.id) &&
                        node.detector.isSilent(member.id, nowMs);
    return isLost ? MemberState::Down : member.state;
}

bool isGone(const NodeContext &node, const MemberRecord &member, qint64 nowMs)
{
    return shownStateOf(node, member, nowMs) == MemberState::Down;
}

} // namespace dynakv::core
