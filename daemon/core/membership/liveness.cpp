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
    const MemberRecord *const known = m_members.find(report.id);
    if (!saysGone(report) || known == nullptr || !isNewer(report, *known) ||
        known->state == MemberState::Suspect || !m_links.isLinked(report.id) ||
        m_detector.isMissed(report.id, nowMs))
        return Verdict::Believed;
    return m_accusations.hold(report, reporter, nowMs) ? Verdict::Unconfirmed : Verdict::Believed;
}

/// Returns whether \a report says that a member is gone which this node hears itself. Believing it
/// would take a healthy member out of the table until it has refuted the report.
bool Liveness::isContradicted(const MemberRecord &report, qint64 nowMs) const
{
    const MemberRecord *const known = m_members.find(report.id);
    return saysGone(report) && m_links.isLinked(report.id) &&
           m_detector.isHeard(report.id, nowMs) && known != nullptr && isNewer(report, *known);
}

std::vector<MemberRecord> Liveness::takeOldReports(qint64 nowMs)
{
    auto reports = m_accusations.takeOld(nowMs);
    std::erase_if(reports, [&](const auto &report) { return isContradicted(report, nowMs); });
    return reports;
}

std::vector<FailureDetector::Finding> Liveness::findings(qint64 nowMs)
{
    if (m_judgedTable == m_members.hash() && m_detector.isCalm(nowMs))
        return {};
    m_judgedTable = m_members.hash();
    const NodeId self = m_members.self().id;
    FailureDetector::Members states;
    states.reserve(m_members.all().size());
    for (const auto &[id, member] : m_members.all()) {
        if (id != self)
            states.emplace_back(id, member.state);
    }
    return m_detector.tick(states, nowMs);
}

bool Liveness::isTrusted(NodeId id, qint64 nowMs) const
{
    if (m_detector.isHeard(id, nowMs))
        return true;
    const MemberRecord *const member = m_members.find(id);
    return member != nullptr && !saysGone(*member) && m_detector.isOnTime(id, nowMs);
}

bool Liveness::isGone(const MemberRecord &member, qint64 nowMs) const
{
    return member.state == MemberState::Down || member.state == MemberState::Left ||
           isLostWhileLeaving(member, nowMs);
}

bool Liveness::isLostWhileLeaving(const MemberRecord &member, qint64 nowMs) const
{
    return member.state == MemberState::Leaving && !m_links.isLinked(member.id) &&
           m_detector.isSilent(member.id, nowMs);
}

} // namespace dynakv::core
