// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/accusations.h"

#include "daemon/core/membership/member_table.h"

namespace dynakv::core {

bool Accusations::hold(const MemberRecord &report, NodeId accuser, qint64 nowMs)
{
    const auto at = m_accusations.try_emplace(report.id, Accusation{report, accuser, nowMs}).first;
    Accusation &first = at->second;
    // Both speak of the same run of the accused, and it has refuted neither.
    const bool isSameLife = first.report.generation == report.generation &&
                            first.report.incarnation == report.incarnation;
    if (isSameLife && first.accuser != accuser) {
        m_accusations.erase(at);
        return false;
    }
    if (!isSameLife && isNewer(report, first.report))
        first = {report, accuser, nowMs};
    else if (isNewer(report, first.report))
        first.report = report;
    return true;
}

std::vector<MemberRecord> Accusations::takeOld(qint64 nowMs)
{
    std::vector<MemberRecord> reports;
    std::erase_if(m_accusations, [&](const auto &each) {
        const bool isOld = nowMs - each.second.sinceMs >= kLoneMs;
        if (isOld)
            reports.push_back(each.second.report);
        return isOld;
    });
    return reports;
}

} // namespace dynakv::core
