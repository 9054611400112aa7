// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sentinel/sentinel.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

QByteArray switchMessage(const QByteArray &service, const base::Endpoint &from,
                         const base::Endpoint &to)
{
    return service + ' ' + from.host + ' ' + QByteArray::number(from.port) + ' ' + to.host + ' ' +
           QByteArray::number(to.port);
}

} // namespace

bool lacksMajority(const core::ClusterView &view)
{
    using core::MemberState;
    if (view.readiness == core::Readiness::Left)
        return true;
    if (view.ownProblem(core::ProblemKind::NoMajority) == nullptr)
        return false;
    const auto self = std::ranges::find_if(view.members, &core::MemberView::isSelf);
    int present = 0;
    int reached = 0;
    for (const core::MemberView &member : view.members) {
        const bool isUp = member.state == MemberState::Alive &&
                          std::ranges::count(self->unreached, member.id) == 0;
        present += member.state != MemberState::Left ? 1 : 0;
        reached += member.isSelf || isUp ? 1 : 0;
    }
    // If all members have all keys, the count of the copies is the same, but is known earlier.
    return 2 * (present <= view.placement.copies ? view.placement.copiesUp : reached) <= present;
}

bool serves(const core::ClusterView &view)
{
    return view.readiness == core::Readiness::Ready && !lacksMajority(view);
}

std::optional<base::Endpoint> redisAddressOf(const core::MemberView &member)
{
    const auto api = base::parseEndpoint(member.address);
    if (!api || member.redisPort == 0 || member.state == core::MemberState::Left)
        return std::nullopt;
    return base::Endpoint{api->host, member.redisPort};
}

ServingMembers servingMembers(const core::ClusterView &view)
{
    const auto isNotReady = [](const core::Problem &problem) {
        return problem.kind == core::ProblemKind::NotReady;
    };
    ServingMembers serving;
    for (const core::MemberView &member : view.members) {
        const auto address = redisAddressOf(member);
        const bool isServing = member.isSelf
                                   ? serves(view)
                                   : member.state == core::MemberState::Alive &&
                                         std::ranges::none_of(member.problems, isNotReady);
        if (address && isServing)
            serving.emplace(member.id, *address);
    }
    return serving;
}

std::vector<QByteArray> SwitchWatch::follow(const core::ClusterView &view,
                                            const SentinelConfig &config,
                                            const QByteArray &localHost)
{
    std::vector<QByteArray> messages;
    if (!serves(view))
        return messages;
    const ServingMembers before = std::exchange(m_serving, servingMembers(view));
    const auto gone = std::ranges::find_if(
        before, [this](const auto &each) { return !m_serving.contains(each.first); });
    if (gone != before.end())
        messages.push_back(
            switchMessage(config.service, gone->second, config.ownAddress(localHost)));
    if (!config.isBehindNat && !before.empty() && !m_serving.empty() &&
        before.begin()->first != m_serving.begin()->first)
        messages.push_back(switchMessage(config.commonService(), before.begin()->second,
                                         m_serving.begin()->second));
    return messages;
}

bool MajorityWait::isOver(const core::ClusterView &view, qint64 nowMs)
{
    const bool isLacking = lacksMajority(view);
    m_endMs = isLacking ? m_endMs.value_or(nowMs + kWaitMs) : nowMs;
    return isLacking && nowMs >= *m_endMs;
}

} // namespace dynakv::redis
