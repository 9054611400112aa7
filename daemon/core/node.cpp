// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node.h"

#include "daemon/core/node_impl.h"

#include <utility>

namespace dynakv::core {

Node::Node(NodeConfig config, PersistedState state, const RecordSource &records)
    : m_impl(std::make_unique<Impl>(std::move(config), std::move(state), records))
{
}

Node::~Node() = default;

Effects Node::start(Time now, quint64 newestClock)
{
    return m_impl->start(now, newestClock);
}

Effects Node::handle(Event event, Time now)
{
    return m_impl->handle(std::move(event), now);
}

ClusterView Node::view() const
{
    return m_impl->view();
}

Readiness Node::readiness() const
{
    return m_impl->context().shownReadiness();
}

const ReadLease &Node::lease() const
{
    return m_impl->parts().leases.lease();
}

std::optional<MemberState> Node::stateOf(NodeId member) const
{
    return m_impl->stateOf(member);
}

LinkId Node::linkTo(NodeId peer) const
{
    const Link *const link = m_impl->context().links.to(peer);
    return link != nullptr ? link->id : 0;
}

NodeId Node::peerAt(LinkId link) const
{
    const auto at = m_impl->context().links.all().find(link);
    return at != m_impl->context().links.all().end() && at->second.isEstablished
               ? at->second.theirs->node
               : 0;
}

bool Node::hasWritesOfPeers() const
{
    return m_impl->parts().requests.hasWritesOfPeers();
}

const PersistedState &Node::persistedState() const
{
    return m_impl->context().state;
}

Node::Impl::Impl(NodeConfig config, PersistedState state, const RecordSource &records)
    : m_node{std::move(config), records, StateSaver(std::move(state))}
{
}

std::optional<MemberState> Node::Impl::stateOf(NodeId id) const
{
    if (m_node.members.hasLeft(id))
        return MemberState::Left;
    const MemberRecord *const member = m_node.members.find(id);
    return member ? std::optional(shownStateOf(m_node, *member, m_now.monoMs)) : std::nullopt;
}

} // namespace dynakv::core
