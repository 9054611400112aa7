// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/connections.h"

#include "daemon/core/data/invariant.h"

#include <algorithm>
#include <limits>

namespace dynakv::core {

void Connections::establish(Link &link, const Turn &turn)
{
    DYNAKV_INVARIANT(m_node.state.clusterId != 0 && !m_node.state.isOut());
    const NodeId peer = link.theirs->node;
    const bool isNonMember = m_node.members.find(peer) == nullptr;
    if (m_node.readiness == Readiness::Ready && !isNonMember && !isLinkedWithMajority())
        m_node.dialer.hurry(turn.now.monoMs); // The other members are probably back too.
    m_node.links.establish(link, isNonMember, turn.now.monoMs);
    m_events.linkEstablished(link, turn);
}

void Connections::drop(LinkId id, const Turn &turn, Redial redial, const QByteArray &fault)
{
    if (m_node.links.all().contains(id))
        turn.out.push_back(CloseLink{id});
    closed(id, redial, fault, turn);
}

void Connections::dropAll(const Turn &turn)
{
    while (!m_node.links.all().empty())
        drop(m_node.links.all().begin()->first, turn);
}

void Connections::refuse(Link &link, Refusal::Reason reason, const QByteArray &text,
                         const Turn &turn)
{
    warnRarely("refused the link with " + link.peerHost + ": " + text, turn);
    turn.send(link.id, Refusal{reason, text});
    if (reason == Refusal::Reason::ForeignCluster)
        return drop(link.id, turn, link.isForMember() ? Redial::Soon : Redial::Later,
                    "another cluster answers");
    drop(link.id, turn);
}

void Connections::closed(LinkId id, Redial redial, const QByteArray &fault, const Turn &turn)
{
    const auto link = m_node.links.close(id);
    if (!link)
        return;
    constexpr qint64 kSilentMs = 2500; // A little less than the time limit for a Hello.
    constexpr const char *kSilent = "connects, but sends nothing; the node hangs, or the network "
                                    "is too slow or has a wrong MTU";
    const bool wasSilent = !link->theirs && turn.now.monoMs - link->openedMs >= kSilentMs;
    if (link->isOutgoing)
        m_node.dialer.closed(link->dial, turn.now.monoMs, redial == Redial::Later, m_node.random,
                             wasSilent ? kSilent : fault);
    if (!link->isEstablished)
        return;
    const NodeId peer = link->theirs->node;
    if (link->heardMs != 0 && m_node.members.find(peer) != nullptr) {
        m_node.history[peer].contactMs = link->heardMs;
        m_node.history[peer].zone = link->theirs->zone;
    }
    m_node.dialer.outdate();
    if (redial != Redial::Later && !isLinkedWithMajority())
        m_node.dialer.hurry(
            turn.now.monoMs); // A name that led to a linked node may lead further now.
    m_events.linkLost(*link, turn);
}

void Connections::closeIdle(const Turn &turn)
{
    const auto idleAfterMs = [this](const Link &link) { return this->idleAfterMs(link); };
    for (const LinkId id : m_node.links.idle(m_node.members.hash(), turn.now.monoMs, idleAfterMs))
        drop(id, turn);
}

bool Connections::refuseByLevel(Link &link, const Turn &turn)
{
    const QByteArray text = m_parts.levels.refusalOf(*link.theirs);
    if (text.isEmpty())
        return false;
    warnRarely("refused the link with " + link.peerHost + ": " + text, turn);
    // For this reason, the first release shows the text as its state, and dials less often.
    turn.send(link.id, Refusal{Refusal::Reason::ForeignCluster, text});
    drop(link.id, turn, Redial::Later, text);
    return true;
}

void Connections::raiseLevel(FeatureLevel level, const Turn &turn)
{
    if (!m_parts.levels.raise(level))
        return;
    for (const LinkId id : m_node.links.established())
        refuseByLevel(m_node.links.at(id), turn);
}

void Connections::warnRarely(const QByteArray &text, const Turn &turn)
{
    constexpr std::size_t kTextsMax = 64;
    std::erase_if(m_warnedMs, [&](const auto &each) {
        return turn.now.monoMs - each.second >= Dialer::kForeignRetryMs;
    });
    if (m_warnedMs.size() < kTextsMax && m_warnedMs.emplace(text, turn.now.monoMs).second)
        turn.warn(text);
}

bool Connections::isLinkedWithMajority() const
{
    const std::size_t linked = m_node.links.byPeer().size() - m_node.links.nonMemberCount();
    return static_cast<int>(linked) + 1 >= majorityOf(m_node.members.memberCount());
}

/// Returns when \a link counts as idle if nothing more comes on it.
qint64 Connections::idleAfterMs(const Link &link) const
{
    constexpr qint64 kHandshakeMsMax = 3000;
    constexpr qint64 kNonMemberMsMax = 10'000;
    if (!link.isEstablished)
        return link.openedMs + kHandshakeMsMax;
    const MemberRecord *const peer = m_node.members.find(link.theirs->node);
    if (peer == nullptr) {
        // It has not sent its own record, or the member table is full.
        const auto sinceMs = m_node.links.nonMemberSinceMs(link.theirs->node);
        return sinceMs ? *sinceMs + kNonMemberMsMax : std::numeric_limits<qint64>::max();
    }
    return peer->state == MemberState::Down ? m_node.detector.heardUntilMs(peer->id)
                                            : m_node.detector.silentAfterMs(peer->id);
}

} // namespace dynakv::core
