// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/anti_entropy.h"

namespace dynakv::core {

void AntiEntropy::plan(NodeId peer, qint64 dueMs)
{
    qint64 &plannedMs = m_dueMs.try_emplace(peer, dueMs).first->second;
    plannedMs = std::min(plannedMs, dueMs);
}

bool AntiEntropy::isPeriodic(qint64 nowMs)
{
    if (nowMs < m_periodicMs)
        return false;
    m_periodicMs = nowMs + m_random.around(kPeriodMs);
    return true;
}

std::optional<NodeId> AntiEntropy::takeDue(qint64 nowMs)
{
    const auto first =
        std::ranges::min_element(m_dueMs, {}, [](auto &each) { return each.second; });
    if (m_running || first == m_dueMs.end() || first->second > nowMs)
        return std::nullopt;
    return m_dueMs.extract(first).key();
}

void AntiEntropy::restart(qint64 nowMs)
{
    if (m_running)
        plan(m_running->peer, nowMs);
    abandon();
}

void AntiEntropy::begin(const Link &link, SyncSession::Terms terms, const Turn &turn)
{
    terms.peer = link.theirs->node;
    m_running =
        std::make_unique<SyncResult>(SyncResult{link.theirs->node,
                                                turn.now.monoMs,
                                                m_node.ids,
                                                {m_node, m_links, link.id, terms, m_appends}});
    m_running->session.start(turn);
}

SyncSession *AntiEntropy::running(std::optional<LinkId> link) const
{
    return m_running && (!link || m_running->session.link() == link) ? &m_running->session
                                                                     : nullptr;
}

bool AntiEntropy::committed(const Committed &event, const Turn &turn)
{
    m_appends.erase(event.ticket);
    return m_running && m_running->session.committed(event, turn);
}

std::unique_ptr<AntiEntropy::SyncResult> AntiEntropy::takeEnded()
{
    using State = SyncSession::State;
    if (!m_running || m_running->session.state() == State::Running)
        return nullptr;
    const SyncSession &ended = m_running->session;
    m_counts.fetched += ended.totals().fetched;
    m_counts.pushed += ended.totals().pushed;
    m_counts.completed += ended.state() == State::Complete ? 1 : 0;
    m_counts.outOfSpace += ended.state() == State::Full ? 1 : 0;
    m_counts.failed += ended.state() == State::Failed ? 1 : 0;
    return std::move(m_running);
}

} // namespace dynakv::core
