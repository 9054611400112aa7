// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/anti_entropy.h"

#include <utility>

namespace dynakv::core {

void AntiEntropy::plan(NodeId peer, qint64 dueMs)
{
    const auto at = m_dueMs.find(peer);
    if (at != m_dueMs.end() && at->second <= dueMs)
        return;
    cancel(peer);
    m_dueMs[peer] = dueMs;
    m_plan.emplace(dueMs, peer);
}

void AntiEntropy::cancel(NodeId peer)
{
    const auto at = m_dueMs.find(peer);
    if (at == m_dueMs.end())
        return;
    m_plan.erase({at->second, peer});
    m_dueMs.erase(at);
}

bool AntiEntropy::isPlanned(NodeId peer) const
{
    return isRunningWith(peer) || m_dueMs.contains(peer);
}

bool AntiEntropy::isPeriodic(qint64 nowMs, Random &random)
{
    if (nowMs < m_periodicMs)
        return false;
    m_periodicMs = nowMs + random.around(kPeriodMs);
    return true;
}

std::optional<NodeId> AntiEntropy::takeDue(qint64 nowMs)
{
    if (m_session || m_plan.empty() || m_plan.begin()->first > nowMs)
        return std::nullopt;
    const NodeId peer = m_plan.begin()->second;
    cancel(peer);
    return peer;
}

void AntiEntropy::begin(LinkId link, NodeId peer, const SyncSession::Terms &terms, const Turn &turn)
{
    m_session = std::make_unique<SyncSession>(link, peer, terms, m_records, m_ownMemory, m_ids);
    m_began = turn.now;
    m_beganId = m_ids;
    m_session->start(turn);
}

bool AntiEntropy::isRunningWith(NodeId peer) const
{
    return m_session && m_session->peer() == peer;
}

bool AntiEntropy::committed(const Committed &event, const Turn &turn)
{
    m_strayAppends.erase(event.ticket);
    return m_session && m_session->committed(event, turn);
}

bool AntiEntropy::resumed(const Resumed &event, const Turn &turn)
{
    return m_session && m_session->resumed(event, turn);
}

void AntiEntropy::tick(qint64 nowMs)
{
    if (m_session)
        m_session->tick(nowMs);
}

void AntiEntropy::abandon()
{
    if (!m_session)
        return;
    for (const Ticket ticket : m_session->openAppends())
        m_strayAppends.insert(ticket);
    m_session.reset();
}

void AntiEntropy::linkWasBusy(LinkId link)
{
    if (m_session && m_session->link() == link)
        m_session->linkWasBusy();
}

void AntiEntropy::linkLost(LinkId link)
{
    if (m_session && m_session->link() == link)
        abandon();
}

void AntiEntropy::setWatermark(quint64 watermark)
{
    if (m_session)
        m_session->setWatermark(watermark);
}

std::optional<AntiEntropy::Result> AntiEntropy::takeResult()
{
    if (!m_session || m_session->state() == SyncSession::State::Running)
        return std::nullopt;
    Result result{m_session->peer(),
                  m_session->state(),
                  m_session->totals(),
                  m_session->terms(),
                  m_session->peerIsCaughtUp(),
                  m_session->theirPromise(),
                  m_session->theirHoldings(),
                  m_began,
                  m_beganId};
    abandon();
    m_counts.fetched += result.totals.fetched;
    m_counts.pushed += result.totals.pushed;
    m_counts.completed += result.state == SyncSession::State::Complete ? 1 : 0;
    m_counts.outOfRoom += result.state == SyncSession::State::Full ? 1 : 0;
    m_counts.failed += result.state == SyncSession::State::Failed ? 1 : 0;
    return result;
}

bool AntiEntropy::isStoring() const
{
    return !m_strayAppends.empty() || (m_session && !m_session->openAppends().empty());
}

} // namespace dynakv::core
