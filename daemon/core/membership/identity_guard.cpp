// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/identity_guard.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

quint64 IdentityGuard::claimId(quint64 lastClaim, quint64 bootId, qint64 wallMs)
{
    constexpr int kRandomBits = 16;
    const auto now = static_cast<quint64>(std::max<qint64>(wallMs, 0));
    const quint64 clock = std::max(now, (lastClaim >> kRandomBits) + 1) << kRandomBits;
    m_claim = clock | (bootId & 0xffff);
    return m_claim;
}

void IdentityGuard::acceptedBy(NodeId member)
{
    m_refusalsMs.erase(member);
    m_original.reset();
}

bool IdentityGuard::standDown(const QByteArray &where, qint64 nowMs)
{
    const bool isNews = !m_original;
    m_original = where;
    m_provenMs = nowMs;
    m_isSilent = true;
    return isNews;
}

bool IdentityGuard::endSilence(qint64 nowMs)
{
    if (!m_isSilent || nowMs - m_provenMs < kStandDownMs)
        return false;
    m_isSilent = false;
    return true;
}

bool IdentityGuard::hasFreshProof(qint64 nowMs) const
{
    return hasProof() && nowMs - m_provenMs <= kRedialMs;
}

bool IdentityGuard::isDuplicate(int members, qint64 nowMs) const
{
    return members > 1 ? hasProof() : hasFreshProof(nowMs);
}

bool IdentityGuard::isRefused(const MemberTable &members, qint64 nowMs) const
{
    return std::ranges::any_of(m_refusalsMs, [&](const auto &each) {
        const MemberRecord *const member = members.find(each.first);
        const bool isMember = member != nullptr && member->state != MemberState::Left;
        return isMember && nowMs - each.second < kRefusalMs;
    });
}

QByteArray IdentityGuard::detail(NodeId self) const
{
    QByteArray text = "another running node has the id " + toHex16(self) +
                      " of this one: one data directory is a copy of the other; empty the one with "
                      "the older data";
    if (m_original) {
        text +=
            ". The other one began earlier and goes on (" + *m_original +
            "), this one serves nothing. Before you empty one, save its keys with `dynakvd export`";
    }
    return text;
}

} // namespace dynakv::core
