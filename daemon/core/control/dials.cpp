// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/dials.h"

#include <algorithm>

namespace dynakv::core {

void Dials::dialDue(const Turn &turn)
{
    if (m_node.state.isOut())
        return;
    if (m_node.dialer.isOutdated(m_node.members.hash()) || m_node.state.clusterId == 0) {
        if (m_parts.address.followLinks(turn)) // The links that used the last address may be gone.
            m_ownRecord.update(turn);
        m_node.dialer.want(wantedDials(), turn.now.monoMs);
    }
    for (Dial &dial : m_node.dialer.due(turn.now.monoMs))
        turn.out.push_back(std::move(dial));
}

void Dials::failed(const DialFailed &failed, const Turn &turn)
{
    static constexpr const char *reasons[] = {"connection refused",
                                              "timed out",
                                              "unreachable",
                                              "unknown host name",
                                              "the name server does not answer",
                                              "failed"};
    const QByteArray fault = reasons[static_cast<size_t>(failed.reason)];
    const auto key =
        m_node.dialer.closed(failed.dial, turn.now.monoMs, false, m_node.random, fault);
    if (!key || key->kind == Dialer::Key::Kind::Check)
        return;
    if (key->kind == Dialer::Key::Kind::Member) {
        // A member that has reached this node in the meantime is alive.
        if (failed.reason == DialFailed::Reason::Refused && !m_node.links.isLinked(key->id)) {
            m_node.detector.refused(key->id, turn.now.monoMs);
            m_parts.catchUp.markGone(key->id);
        }
        return;
    }
    if (m_parts.founding.isForeign(key->id)) {
        m_parts.founding.setForeign(key->id, false);
        m_node.dialer.outdate();
    }
    if (!m_node.links.byPeer().empty())
        return; // It has joined.
    // Logged at the first failure and then at every twelfth.
    const int failures = m_node.dialer.failureCount(*key);
    if ((failures == 1 || failures % 12 == 0) && key->id < m_node.config.join.size()) {
        const base::JoinTarget &target = m_node.config.join[static_cast<size_t>(key->id)];
        turn.warn("cannot reach " + target.api.toString() + " to join (its cluster port " +
                  QByteArray::number(target.cluster.port) + "): " + fault + "; it keeps trying");
    }
}

void Dials::endCheck(NodeId member, const LinkOpened &opened, const Turn &turn)
{
    const MemberRecord *const known = m_node.members.find(member);
    const auto isThere = [&](const auto &each) {
        return each.first != member && isUp(each.second) &&
               each.second.cluster == base::Endpoint{opened.peerHost, known->cluster.port};
    };
    const bool isOther = known != nullptr && std::ranges::any_of(m_node.members.all(), isThere);
    if (known != nullptr && !isOther)
        m_node.history[member].answeredAt = known->cluster;
    m_node.dialer.closed(opened.dial, turn.now.monoMs, false, m_node.random,
                         isOther ? "another member answers" : "");
    m_node.dialer.outdate();
    turn.out.push_back(CloseLink{opened.link});
}

void Dials::answered(size_t join, NodeId node, const QByteArray &host, const Turn &turn)
{
    if (m_parts.founding.isVacant(join))
        m_node.dialer.outdate();
    m_parts.founding.answered(join, node, host);
    const base::Endpoint &name = m_node.members.self().name;
    if (m_parts.founding.ownName(name) == name)
        return;
    if (m_firstName.isEmpty())
        m_firstName = name;
    m_ownRecord.update(turn);
}

void Dials::markSelfDial(const Link &link, const Turn &turn)
{
    if (!link.isOutgoing)
        return;
    m_node.dialer.outdate();
    const auto join = link.join();
    if (!join)
        return;
    const QByteArray address = m_node.config.join[*join].api.toString();
    // Somebody between the nodes can lead a connection back here, so that this node founds a
    // cluster of its own. Then the addresses differ. They also do on the loopback, where the own
    // name of a Debian machine leads to 127.0.1.1.
    if (link.localHost != link.peerHost && !base::Endpoint{link.peerHost, 0}.isLoopback()) {
        m_parts.founding.markTranslated(*join);
        return turn.warn(address + " leads back to this node from " + link.localHost +
                         "; if it is an address of this node, remove it from JOIN");
    }
    const bool wasSelf = m_parts.founding.isSelf(*join);
    answered(*join, m_node.state.node, link.peerHost, turn);
    if (!wasSelf && m_parts.founding.isSelf(*join))
        turn.info(address + " is this node itself: ignored as a join address");
}

void Dials::markForeign(const Link &link)
{
    if (const auto join = link.join()) {
        m_parts.founding.markForeign(m_node.config.join[*join].cluster);
        m_parts.founding.setForeign(*join, true);
        m_node.dialer.outdate();
    } else if (const auto *member =
                   link.dialled ? m_node.members.find(link.dialled->id) : nullptr) {
        m_parts.founding.markForeign(member->cluster);
    }
}

void Dials::linked(NodeId peer, const Turn &turn)
{
    if (const auto known = m_node.history.find(peer); known != m_node.history.end())
        known->second.answeredAt = {}; // It may be behind a firewall by now.
    m_parts.founding.forgetForeign();
    if (m_parts.founding.foreignJoin())
        m_node.dialer.hurry(turn.now.monoMs); // The peer may have come over from the other cluster.
    if (m_parts.address.followLinks(turn))
        m_ownRecord.update(turn);
    m_node.dialer.outdate();
}

/// Returns whether nothing shows yet that the address of \a member is right. A member with a wrong
/// one works, because it dials the others. But the clients' failover does not reach it.
bool Dials::needsCheck(const MemberRecord &member, const Link &link) const
{
    const auto known = m_node.history.find(member.id);
    // A member that does not advertise its address may have changed it since the dial.
    const bool isAdvertised = !link.theirs->advertisedHost.isEmpty();
    const bool wasDialledThere = (link.sent.wanted == member.id && isAdvertised) ||
                                 (link.isOutgoing && link.peerHost == member.cluster.host);
    return !wasDialledThere &&
           (known == m_node.history.end() || known->second.answeredAt != member.cluster);
}

/// Returns whether this node looks for its cluster or for a member at its join addresses. A missing
/// member may be at any of them now, also if the name has led to this node or to a linked one.
bool Dials::isSearching() const
{
    const int others = m_node.members.memberCount() - 1;
    return others == 0 || std::ssize(m_node.links.byPeer()) < others ||
           m_node.readiness != Readiness::Ready;
}

/// Returns the members without a link, and the join addresses where this node searches. It also
/// dials those that lead to no member: new nodes there could form a second cluster unnoticed.
std::map<Dialer::Key, Dialer::Wanted> Dials::wantedDials() const
{
    std::map<Dialer::Key, Dialer::Wanted> wanted;
    auto linked =
        m_node.links.byPeer().begin(); // Both maps have the same order: no search is needed.
    const auto end = m_node.links.byPeer().end();
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || member.cluster.isEmpty())
            continue;
        while (linked != end && linked->first < id)
            ++linked;
        if (linked == end || linked->first != id) {
            // The smaller id dials first, so that two nodes seldom open two links at the same time.
            wanted[{Dialer::Key::Kind::Member, id}] = {member.cluster,
                                                       m_node.state.node < id ? 0 : 300};
        } else if (needsCheck(member, *linked->second)) {
            wanted[{Dialer::Key::Kind::Check, id}] = {member.cluster, Dialer::kRetryMsMax};
        }
    }
    // Outdated names can make this node take another member's name. Check all until they follow.
    const bool searches = isSearching();
    const bool isRenamed = !m_firstName.isEmpty() && m_firstName != m_node.members.self().name;
    for (size_t i = 0; i < m_node.config.join.size(); ++i) {
        if (!searches && !isRenamed && !m_parts.founding.isVacant(i))
            continue;
        const base::Endpoint &target = m_node.config.join[i].cluster;
        const bool isKnown = std::ranges::any_of(m_node.members.all(), [&](const auto &each) {
            return each.first != m_node.state.node && each.second.cluster == target;
        });
        if (!isKnown || m_parts.founding.isForeign(i))
            wanted[{Dialer::Key::Kind::Join, i}] = {target, searches ? 0 : Dialer::kRetryMsMax};
    }
    return wanted;
}

} // namespace dynakv::core
