// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/key_hash.h"
#include "daemon/core/replication/client_requests.h"
#include "daemon/core/replication/joined_writes.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <tuple>

/// Chooses the node that does the work for a request.
namespace dynakv::core {
namespace {

/// The problems that make a member slow.
constexpr quint32 kSlow = kDiskLags | bitOf(ProblemKind::Behind) | bitOf(ProblemKind::Pausing);

/// Splits \a group by the result of \a partOf for each write. Passes each part and that result to
/// \a handle. The group is answered when all parts are.
void scatter(Job<WriteGroup> group, auto partOf, auto handle)
{
    std::vector<WriteRequest> &writes = group.what.writes;
    const std::size_t count = writes.size();
    if (count == 1)
        return handle(partOf(writes.front(), 0), group);
    std::map<decltype(partOf(writes.front(), 0)), std::vector<std::size_t>> parts;
    for (std::size_t place = 0; place < count; ++place)
        parts[partOf(writes[place], place)].push_back(place);
    if (parts.size() == 1)
        return handle(parts.begin()->first, group);
    const auto all =
        std::make_shared<std::pair<std::size_t, WriteGroup::Outcome>>(parts.size(), count);
    const int timeoutMs = writes.front().timeoutMs;
    for (const auto &[name, indexes] : parts) {
        Job<WriteGroup> part;
        for (const std::size_t place : indexes)
            part.what.writes.push_back(std::move(writes[place]));
        part.what.writes.front().timeoutMs = timeoutMs;
        part.answer = [all, places = indexes, answer = group.answer](WriteGroup::Outcome some,
                                                                     const Turn &later) {
            auto &[missing, outcomes] = *all;
            for (std::size_t i = 0; i < places.size(); ++i)
                outcomes[places[i]] = std::move(some[i]);
            if (--missing == 0)
                answer(std::move(outcomes), later);
        };
        handle(name, part);
    }
}

/// Returns both ends of each connection between the voters of \a partition that a member reports in
/// \a list. \a own is that list of \a node. One end's report is enough, because \a node may not
/// hear the other end.
std::multiset<NodeId> reportedEndsOf(const NodeContext &node, quint8 partition,
                                     const std::vector<NodeId> &own,
                                     std::vector<NodeId> Heartbeat::*list)
{
    std::set<std::pair<NodeId, NodeId>> connections;
    std::multiset<NodeId> ends;
    const auto add = [&](NodeId reporter, const std::vector<NodeId> &reported) {
        for (const NodeId other : reported) {
            if (node.placement.isVoter(partition, reporter) &&
                node.placement.isVoter(partition, other) &&
                connections.emplace(std::minmax(reporter, other)).second)
                ends.insert({reporter, other});
        }
    };
    add(node.state.node, own);
    for (const auto &[peer, link] : node.links.byPeer())
        add(peer, link->last.*list);
    return ends;
}

std::multiset<NodeId> brokenEndsOf(const NodeContext &node, quint8 partition)
{
    return reportedEndsOf(node, partition, node.unreached, &Heartbeat::unreached);
}

} // namespace

void ClientRequests::handle(std::span<Asked<WriteRequest>> writes, const Turn &turn)
{
    for (auto &[request, what] : writes)
        route(groupOf(std::move(what), answerTo<WriteRequest>(request)), Origin::Client, turn);
    for (auto &[partition, singles] : std::exchange(m_arrived, {})) {
        for (Job<WriteGroup> &group : joinNeighbours(std::move(singles)))
            write(std::move(group), turn);
    }
}

void ClientRequests::handle(Asked<WriteGroup> &group, const Turn &turn)
{
    route({std::move(group.what), answerTo<WriteGroup>(group.request)}, Origin::Batch, turn);
}

/// A write passes four functions. route() chooses between this node and a stand-in. distribute()
/// sends updates to their homes. write() lets writes wait for the clocks of a
/// majority. coordinate() refuses the write, or passes it to the Replicator.
void ClientRequests::route(Job<WriteGroup> group, Origin origin, const Turn &turn)
{
    const auto linkOf = [&](const WriteRequest &write, std::size_t) {
        // A restored entry has a version of another cluster. Later writes must get greater ones.
        if (const auto entry = HistoryEntry::fromRecordKey(write.key))
            m_clock.observe(entry->version.clock, turn.now);
        const Link *const link = standInFor(write, origin == Origin::Peer, turn.now.monoMs);
        return link != nullptr ? link->id : kOwnLink;
    };
    scatter(std::move(group), linkOf, [&](LinkId link, Job<WriteGroup> &part) {
        if (link == kOwnLink)
            distribute(std::move(part), origin, turn);
        else
            m_forwarder.forward(std::move(part), kNoHome, link, origin == Origin::Client, turn);
    });
}

/// If the home has refused a single write, this node judges it. If a stand-in has, one other member
/// is tried.
void ClientRequests::tryElsewhere(Forwarder::Forwarded refused, LinkId refuser, const Turn &turn)
{
    Job<WriteGroup> &write = refused;
    if (refused.home != kNoHome)
        return judgeAt(m_node.state.node, nullptr, std::move(write), false, turn);
    // After a long wait, the client may have given up and written a newer value through another
    // node.
    constexpr qint64 kWaitMsMax = 500;
    const WriteRequest &asked = write.what.writes.front();
    const bool mayRepeat = isJudged(asked) || turn.now.monoMs - refused.sentMs < kWaitMsMax;
    if (const Link *const other =
            mayRepeat ? standInFor(asked, false, turn.now.monoMs, refuser) : nullptr)
        m_forwarder.forward(std::move(write), kNoHome, other->id, false, turn);
    else
        write.answer(std::move(refused.outcomes), turn);
}

/// Returns the link to the member that takes \a write. Null: this node takes or refuses it. A
/// forwarded write goes on only if its sender had an older layout. So it never goes in circles.
const Link *ClientRequests::standInFor(const WriteRequest &write, bool isForwarded, qint64 nowMs,
                                       LinkId except) const
{
    const Placement &placement = m_node.placement;
    const quint8 group = slotOf(write.key).partition;
    const Role role = placement.ownRole(group);
    const bool isReady = m_node.readiness == Readiness::Ready;
    if ((isReady && role == Role::Reader) || (isForwarded && role >= Role::Incoming))
        return nullptr;
    if (isReady ? nowMs < m_awakeMs || (m_node.problems & bitOf(ProblemKind::ClockWrong)) != 0
                : standIn(nowMs) == nullptr)
        return nullptr;
    const NodeId home = isJudged(write) ? homeOf(write.key, nowMs) : kNoHome;
    const Link *best = nullptr;
    for (const Link *const link : linksOf(group, nowMs)) {
        const NodeId peer = link->theirs->node;
        if (link->id != except && link->last.caughtUp && m_node.detector.isOnTime(peer, nowMs) &&
            (best == nullptr || peer == home))
            best = link;
    }
    return best;
}

const Link *ClientRequests::standIn(qint64 nowMs) const
{
    const bool isComing =
        m_node.readiness == Readiness::Joining || m_node.readiness == Readiness::CatchingUp;
    if (!isComing || nowMs < m_awakeMs || (m_node.problems & kRefusesWrites) != 0)
        return nullptr;
    for (const Link *const link : servingLinks()) {
        if (m_node.detector.isOnTime(link->theirs->node, nowMs))
            return link;
    }
    return nullptr;
}

/// Plain writes are coordinated here. Each update goes to the home of its key. If the home refuses
/// a single update, this node judges it. For a line of a batch it does not, because a later line
/// for the same key may have passed.
void ClientRequests::distribute(Job<WriteGroup> group, Origin origin, const Turn &turn)
{
    constexpr std::size_t kFirstGroup = std::size_t{1} << 30;
    const bool isSingle = group.what.writes.size() == 1;
    // An update is a part of its own. The others are one part for each group.
    const auto partOf = [this](const WriteRequest &write, std::size_t place) {
        return isJudged(write) ? place : kFirstGroup + m_node.placement.groupOf(write.key);
    };
    scatter(std::move(group), partOf, [&](std::size_t name, Job<WriteGroup> &part) {
        const WriteRequest &first = part.what.writes.front();
        const bool mayReturn = first.origin || (isSingle && !first.isForHome);
        if (name < kFirstGroup)
            judge(std::move(part), mayReturn, turn);
        else if (isSingle && origin != Origin::Batch && followsUpdates(first, turn))
            followUpdates(std::move(part), turn);
        else if (origin == Origin::Client)
            m_arrived[static_cast<quint8>(name - kFirstGroup)].push_back(std::move(part));
        else
            write(std::move(part), turn);
    });
}

bool ClientRequests::isJudged(const WriteRequest &write)
{
    return write.isUpdate() || write.isForHome || write.origin;
}

/// Returns the link to \a member. If this node does not hear it, returns the link to a member that
/// does, or null. A voter of \a partition comes first, because it can pass on records too.
const Link *ClientRequests::linkTowards(NodeId member, quint8 partition, qint64 nowMs) const
{
    const Link *const direct = m_node.links.to(member);
    if (direct != nullptr && m_node.detector.isOnTime(member, nowMs))
        return direct;
    const Link *witness = nullptr;
    for (const NodeId peer : m_node.detector.witnessesOf(member)) {
        const Link *const link = m_node.links.to(peer);
        if (link == nullptr || !m_node.detector.isOnTime(peer, nowMs))
            continue;
        if (mayJudge(partition, peer))
            return link;
        witness = witness != nullptr ? witness : link;
    }
    if (witness == nullptr)
        return nullptr;
    // No witness is a voter, so take a voter that reports no broken connection.
    for (const Link *const link : servingLinks()) {
        const NodeId peer = link->theirs->node;
        const bool hearsAll = (link->last.problems & bitOf(ProblemKind::ConnectionBroken)) == 0;
        if (hearsAll && mayJudge(partition, peer) && m_node.detector.isOnTime(peer, nowMs))
            return link;
    }
    return witness;
}

/// Sends \a write to the home of its key. See Forwarder::receive() for \a mayReturn.
void ClientRequests::judge(Job<WriteGroup> write, bool mayReturn, const Turn &turn)
{
    const NodeId home = m_node.readiness == Readiness::Ready
                            ? homeOf(write.what.writes.front().key, turn.now.monoMs)
                            : m_node.state.node;
    const quint8 group = m_node.placement.groupOf(write.what.writes.front().key);
    judgeAt(home, linkTowards(home, group, turn.now.monoMs), std::move(write),
            mayReturn && mayJudge(group, m_node.state.node), turn);
}

/// Sends \a write over \a link, on its way to \a home. Without a link, this node judges it.
void ClientRequests::judgeAt(NodeId home, const Link *link, Job<WriteGroup> write, bool mayReturn,
                             const Turn &turn)
{
    WriteRequest &asked = write.what.writes.front();
    if (link != nullptr && m_node.members.find(home) != nullptr && turn.now.monoMs >= m_awakeMs) {
        m_forwarder.forward(std::move(write), home, link->id, mayReturn, turn);
    } else if (const Link *const other =
                   home == m_node.state.node && !mayJudge(m_node.placement.groupOf(asked.key), home)
                       ? standInFor(asked, false, turn.now.monoMs)
                       : nullptr) {
        m_forwarder.forward(std::move(write), kNoHome, other->id, false,
                            turn); // The key has moved.
    } else if (auto refused = refusalOf(asked, true, turn)) {
        write.answer({*std::move(refused)}, turn);
    } else {
        const auto then = [answer = std::move(write.answer)](auto outcome, const Turn &later) {
            answer({std::move(outcome)}, later);
        };
        m_judge.add({std::move(asked), then}, turn);
    }
}

/// An outgoing voter must not judge. An unfinished write on its disk alone could replace a record
/// that all voters of the next layout hold, and that a read has taken for settled.
bool ClientRequests::mayJudge(quint8 partition, NodeId member) const
{
    const Role role = m_node.placement.roleOf(partition, member);
    return role == Role::Incoming || role == Role::Reader;
}

/// Returns the member that judges the updates of \a key: the one that ranks highest for it
/// (rendezvous hashing) among its voters that are up. Voters with a problem rank lower, from bad to
/// worst: slow connections, a slow process, broken connections, unable to store, gone.
///
/// Two homes at once outbid each other. So the rank uses only what all members are told.
NodeId ClientRequests::homeOf(QByteArrayView key, qint64 nowMs) const
{
    std::tuple<bool, bool, std::size_t, bool, std::size_t, quint64, NodeId> highest;
    const quint8 group = m_node.placement.groupOf(key);
    const auto brokenEnds = brokenEndsOf(m_node, group);
    const auto slowEnds = reportedEndsOf(m_node, group, m_node.slow, &Heartbeat::slow);
    for (const auto &[id, member] : m_node.members.all()) {
        if (!isUp(member) || !mayJudge(group, id))
            continue;
        const bool isSelf = id == m_node.state.node;
        const Link *const link = m_node.links.to(id);
        const bool isThere = isSelf || linkTowards(id, group, nowMs) != nullptr;
        const quint32 problems = isSelf ? m_node.problems | (m_node.isStopping ? kIsStopping : 0)
                                 : link != nullptr ? link->last.problems
                                                   : 0;
        const quint32 used = isSelf            ? m_node.ownMemory.usedPermille()
                             : link != nullptr ? link->last.memoryUsedPermille
                                               : 0;
        const bool stores = (problems & kRefusesWrites) == 0 && used <= OwnMemory::kLimitPermille;
        highest = std::max(highest, {isThere, stores, brokenEnds.size() - brokenEnds.count(id),
                                     (problems & kSlow) == 0, slowEnds.size() - slowEnds.count(id),
                                     hashBytes(key, id), id});
    }
    return std::get<6>(highest);
}

std::vector<NodeId> ClientRequests::slowMembers(qint64 nowMs) const
{
    std::vector<NodeId> slow;
    for (const auto &[id, member] : m_node.members.all()) {
        const Link *const link = m_node.links.to(id);
        if (id != m_node.state.node && isUp(member) && slow.size() < kLinkedMax &&
            (hasBadLine(id, nowMs) || (link != nullptr && link->isSlow())))
            slow.push_back(id);
    }
    return slow;
}

/// Returns whether writes do not reach \a member although it has a link, or had one lately.
bool ClientRequests::hasBadLine(NodeId member, qint64 nowMs) const
{
    if (!m_handoff.lagsLately(member, nowMs))
        return false;
    const auto &contactMs = m_node.historyOf(member).contactMs;
    return m_node.links.isLinked(member) ||
           (contactMs && nowMs - *contactMs < HintedHandoff::kLatelyMs);
}

/// Returns the links to the voters of \a partition. The best one for a request comes first.
/// Members that are about equally near share the partitions.
std::vector<const Link *> ClientRequests::linksOf(quint8 partition, qint64 nowMs) const
{
    constexpr double kNearMs = 5;
    std::vector<const Link *> links;
    links.reserve(kCopiesDefault);
    const Group &group = m_node.placement.layout().groups[partition];
    const auto brokenEnds = brokenEndsOf(m_node, partition);
    using Rank = std::tuple<bool, bool, bool, std::size_t, bool, double, std::size_t, const Link *>;
    QVarLengthArray<Rank, 8> ranked;
    for (std::size_t i = 0; i < group.voters.size(); ++i) {
        const NodeId voter = group.voters[(partition + i) % group.voters.size()];
        if (const Link *const link = m_node.links.to(voter)) {
            ranked.append({!m_node.detector.isOnTime(voter, nowMs),
                           group.roleOf(voter) != Role::Reader,
                           (link->last.problems & kRefusesWrites) != 0, brokenEnds.count(voter),
                           (link->last.problems & kSlow) != 0 || m_leases.isBlamed(voter) ||
                               hasBadLine(voter, nowMs),
                           std::floor(link->rttMs.value_or(0) / kNearMs), i, link});
        }
    }
    std::ranges::sort(ranked);
    for (const auto &each : ranked)
        links.push_back(std::get<const Link *>(each));
    return links;
}

} // namespace dynakv::core
