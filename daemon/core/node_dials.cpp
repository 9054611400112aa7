// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>

namespace dynakv::core {

void Node::Impl::on(const DialFailed &failed)
{
    static constexpr const char *reasons[] = {"connection refused",
                                              "timed out",
                                              "unreachable",
                                              "unknown host name",
                                              "the name server does not answer",
                                              "failed"};
    const QByteArray fault = reasons[static_cast<size_t>(failed.reason)];
    const auto key = m_node.dialer.closed(failed.dial, m_now.monoMs, false, m_node.random, fault);
    if (!key || key->kind == Dialer::Key::Kind::Check)
        return;
    if (key->kind == Dialer::Key::Kind::Member) {
        // A member that has reached this node in the meantime is alive.
        if (failed.reason == DialFailed::Reason::Refused && !m_node.links.isLinked(key->id)) {
            m_node.detector.refused(key->id, m_now.monoMs);
            m_catchUp.markGone(key->id);
        }
        return;
    }
    if (m_founding.isForeign(key->id)) {
        m_founding.setForeign(key->id, false);
        m_node.dialer.outdate();
    }
    if (!m_node.links.byPeer().empty())
        return; // It has joined.
    // Logged at the first failure and then at every twelfth.
    const int failures = m_node.dialer.failureCount(*key);
    if ((failures == 1 || failures % 12 == 0) && key->id < m_node.config.join.size()) {
        const base::JoinTarget &target = m_node.config.join[static_cast<size_t>(key->id)];
        warn("cannot reach " + target.api.toString() + " to join (its cluster port " +
             QByteArray::number(target.cluster.port) + "): " + fault + "; it keeps trying");
    }
}

/// Something has answered at the address of \a member, see needsCheck().
void Node::Impl::endCheck(NodeId member, const LinkOpened &opened)
{
    const MemberRecord *const known = m_node.members.find(member);
    const auto isThere = [&](const auto &each) {
        return each.first != member && isUp(each.second) &&
               each.second.cluster == base::Endpoint{opened.peerHost, known->cluster.port};
    };
    const bool isOther = known != nullptr && std::ranges::any_of(m_node.members.all(), isThere);
    if (known != nullptr && !isOther)
        m_node.history[member].answeredAt = known->cluster;
    m_node.dialer.closed(opened.dial, m_now.monoMs, false, m_node.random,
                         isOther ? "another member answers" : "");
    m_node.dialer.outdate();
    m_out.push_back(CloseLink{opened.link});
}

/// Returns whether nothing shows yet that the address of \a member is right. A member with a wrong
/// one works, because it dials the others. But the clients' failover does not reach it.
bool Node::Impl::needsCheck(const MemberRecord &member, const Link &link) const
{
    const auto known = m_node.history.find(member.id);
    // A member that does not advertise its address may have changed it since the dial.
    const bool isAdvertised = !link.theirs->advertisedHost.isEmpty();
    const bool wasDialledThere = (link.sent.wanted == member.id && isAdvertised) ||
                                 (link.isOutgoing && link.peerHost == member.cluster.host);
    return !wasDialledThere &&
           (known == m_node.history.end() || known->second.answeredAt != member.cluster);
}

/// This node has dialled itself on \a link.
void Node::Impl::markSelfDial(const Link &link)
{
    if (!link.isOutgoing)
        return;
    m_node.dialer.outdate();
    const auto join = joinOf(link);
    if (!join)
        return;
    const QByteArray address = m_node.config.join[*join].api.toString();
    // Somebody between the nodes can lead a connection back here, so that this node founds a
    // cluster of its own. Then the addresses differ. They also do on the loopback, where the own
    // name of a Debian machine leads to 127.0.1.1.
    if (link.localHost != link.peerHost && !base::Endpoint{link.peerHost, 0}.isLoopback()) {
        m_founding.markTranslated(*join);
        return warn(address + " leads back to this node from " + link.localHost +
                    "; if it is an address of this node, remove it from JOIN");
    }
    const bool wasSelf = m_founding.isSelf(*join);
    answered(*join, m_node.state.node, link.peerHost);
    if (!wasSelf && m_founding.isSelf(*join))
        info(address + " is this node itself: ignored as a join address");
}

/// \a node, which may be this one, has answered at a join address. So this node may learn its name.
void Node::Impl::answered(size_t join, NodeId node, const QByteArray &host)
{
    if (m_founding.isVacant(join))
        m_node.dialer.outdate();
    m_founding.answered(join, node, host);
    const base::Endpoint &name = m_node.members.self().name;
    if (m_founding.ownName(name) == name)
        return;
    if (m_firstName.isEmpty())
        m_firstName = name;
    updateSelf();
}

/// Returns the index of the join address that was dialled for \a link.
std::optional<size_t> Node::Impl::joinOf(const Link &link)
{
    if (!link.dialled || link.dialled->kind != Dialer::Key::Kind::Join)
        return std::nullopt;
    return static_cast<size_t>(link.dialled->id);
}

/// Another cluster has answered where this node has opened \a link.
void Node::Impl::markForeign(const Link &link)
{
    if (const auto join = joinOf(link)) {
        m_founding.markForeign(m_node.config.join[*join].cluster);
        m_founding.setForeign(*join, true);
        m_node.dialer.outdate();
    } else if (const auto *member =
                   link.dialled ? m_node.members.find(link.dialled->id) : nullptr) {
        m_founding.markForeign(member->cluster);
    }
}

/// Returns whether this node reaches no member of its cluster, and another cluster runs at all its
/// join addresses. That happens if a backup was restored as a new cluster, and an old member is
/// started with JOIN to it.
bool Node::Impl::isLostToOtherCluster() const
{
    return m_node.members.memberCount() > 1 && m_node.links.byPeer().empty() &&
           m_founding.isForeignEverywhere();
}

/// Takes the next step towards a new cluster, at each tick.
void Node::Impl::proceedFounding()
{
    constexpr qint64 kQuietStartMs = 2000;
    m_founding.forgetOldHellos(m_now.monoMs);
    chooseCluster();
    if (m_node.state.clusterId != 0 || m_identity != Identity::Settled)
        return;
    const quint64 agreed = m_node.saver.stored().founders;
    const Founding::Step step = m_founding.next(agreed);
    if (step == Founding::Step::Found)
        return foundCluster(Founding::clusterIdOf(agreed));
    if (step == Founding::Step::Agree)
        m_node.saver.edit().founders = m_founding.founders();
    if (m_founding.hasNews(agreed))
        m_node.dialer.hurry(m_now.monoMs);
    if (m_now.monoMs - m_started.monoMs >= kQuietStartMs && m_founding.hasNewDetail())
        info(m_founding.detail());
}

void Node::Impl::dialDue()
{
    if (m_node.state.isOut())
        return;
    if (m_node.dialer.isOutdated(m_node.members.hash()) || m_node.state.clusterId == 0) {
        if (m_address.followLinks(turn())) // The links that used the last address may be gone.
            updateSelf();
        m_node.dialer.want(wantedDials(), m_now.monoMs);
    }
    for (Dial &dial : m_node.dialer.due(m_now.monoMs))
        m_out.push_back(std::move(dial));
}

/// Returns whether this node looks for its cluster or for a member at its join addresses. A missing
/// member may be at any of them now, also if the name has led to this node or to a linked one.
bool Node::Impl::isSearching() const
{
    const int others = m_node.members.memberCount() - 1;
    return others == 0 || std::ssize(m_node.links.byPeer()) < others ||
           m_node.readiness != Readiness::Ready;
}

/// Returns the members without a link, and the join addresses where this node searches. It also
/// dials those that lead to no member: new nodes there could form a second cluster unnoticed.
std::map<Dialer::Key, Dialer::Wanted> Node::Impl::wantedDials() const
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
        if (!searches && !isRenamed && !m_founding.isVacant(i))
            continue;
        const base::Endpoint &target = m_node.config.join[i].cluster;
        const bool isKnown = std::ranges::any_of(m_node.members.all(), [&](const auto &each) {
            return each.first != m_node.state.node && each.second.cluster == target;
        });
        if (!isKnown || m_founding.isForeign(i))
            wanted[{Dialer::Key::Kind::Join, i}] = {target, searches ? 0 : Dialer::kRetryMsMax};
    }
    return wanted;
}

} // namespace dynakv::core
