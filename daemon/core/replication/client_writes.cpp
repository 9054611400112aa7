// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/key_hash.h"
#include "daemon/core/replication/client_requests.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <tuple>

namespace dynakv::core {
namespace {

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

} // namespace

ClientRequests::ClientRequests(NodeContext &node, const ClusterMemory &clusterMemory,
                               HintedHandoff &handoff)
    : Part(node)
    , m_clusterMemory(clusterMemory)
    , m_handoff(handoff)
    , m_judge(node, m_replicator,
              [this](auto &write, auto &turn) { return refusalOf(write, turn); })
{
}

void ClientRequests::handle(Asked<WriteRequest> &asked, const Turn &turn)
{
    route(groupOf(std::move(asked.what), answerTo<WriteRequest>(asked.request)), false, turn);
}

void ClientRequests::handle(Asked<WriteGroup> &group, const Turn &turn)
{
    route({std::move(group.what), answerTo<WriteGroup>(group.request)}, false, turn);
}

/// A write passes four functions. route() chooses between this node and a stand-in. distribute()
/// sends conditional writes to their homes. write() lets strong writes wait for the clocks of a
/// majority. coordinate() refuses the write, or passes it to the Replicator.
void ClientRequests::route(Job<WriteGroup> group, bool isForwarded, const Turn &turn)
{
    const auto linkOf = [&](const WriteRequest &write, std::size_t) {
        const Link *const link = standInFor(write, isForwarded, turn.now.monoMs);
        return link != nullptr ? link->id : kOwnLink;
    };
    scatter(std::move(group), linkOf, [&](LinkId link, Job<WriteGroup> &part) {
        if (link == kOwnLink)
            distribute(std::move(part), turn);
        else
            m_forwarder.forward(std::move(part), kNoHome, link, false, turn);
    });
}

/// Returns the link to the member that takes \a write. Null: this node takes or refuses it. A
/// forwarded write goes on only if its sender had an older layout. So it never goes in circles.
const Link *ClientRequests::standInFor(const WriteRequest &write, bool isForwarded,
                                       qint64 nowMs) const
{
    const Placement &placement = m_node.placement;
    const quint8 group = slotOf(write.key).partition;
    const Role role = placement.ownRole(group);
    const bool isReady = m_node.readiness == Readiness::Ready;
    if ((isReady && role == Role::Reader) || (isForwarded && role >= Role::Incoming))
        return nullptr;
    if (!placement.hasLayout())
        return standIn(nowMs);
    if (isReady ? nowMs < m_awakeMs || (m_node.problems & bitOf(ProblemKind::ClockWrong)) != 0
                : standIn(nowMs) == nullptr)
        return nullptr;
    const NodeId home = isJudged(write) ? homeOf(write.key, nowMs) : kNoHome;
    const Link *best = nullptr;
    for (const Link *const link : linksOf(group, nowMs)) {
        const NodeId peer = link->theirs->node;
        if (link->last.caughtUp && m_node.detector.isOnTime(peer, nowMs) &&
            (best == nullptr || peer == home))
            best = link;
    }
    return best;
}

const Link *ClientRequests::standIn(qint64 nowMs) const
{
    const bool isComing =
        m_node.readiness == Readiness::Joining || m_node.readiness == Readiness::CatchingUp;
    // While this node merges, the members lack its keys and would judge conditions wrongly.
    if (!isComing || m_node.state.isMerging || nowMs < m_awakeMs ||
        (m_node.problems & kRefusesWrites) != 0)
        return nullptr;
    for (const Link *const link : servingLinks()) {
        if (m_node.detector.isOnTime(link->theirs->node, nowMs))
            return link;
    }
    return nullptr;
}

/// Writes without a condition are coordinated here. Each conditional write goes to the home of its
/// key. If the home refuses a single write, this node judges it. For a line of a batch it does not,
/// because a later line for the same key may have passed.
void ClientRequests::distribute(Job<WriteGroup> group, const Turn &turn)
{
    constexpr std::size_t kFirstGroup = std::size_t{1} << 30;
    const bool isSingle = group.what.writes.size() == 1;
    // A conditional write is a part of its own. The others are one part for each group.
    const auto partOf = [this](const WriteRequest &write, std::size_t place) {
        return isJudged(write) ? place : kFirstGroup + m_node.placement.groupOf(write.key);
    };
    scatter(std::move(group), partOf, [&](std::size_t name, Job<WriteGroup> &part) {
        const bool mayReturn = isSingle && !part.what.writes.front().isForHome;
        if (name < kFirstGroup)
            judge(std::move(part), mayReturn, turn);
        else
            write(std::move(part), turn);
    });
}

bool ClientRequests::isJudged(const WriteRequest &write)
{
    return write.isForHome || write.keepsValue || !write.condition.isEmpty();
}

/// A strong write first waits for the clocks of a majority, see proceed().
void ClientRequests::write(Job<WriteGroup> group, const Turn &turn)
{
    const WriteRequest &first = group.what.writes.front();
    if (turn.replicas > 1 && isStrong(first.concern, turn.replicas) && !first.asOfClock &&
        !refusalOf(first, false, turn)) {
        auto &round = m_clockRounds[m_node.placement.groupOf(first.key)];
        if (!round)
            round = std::make_shared<ClockRound>();
        return round->add(std::move(group), turn.now.monoMs);
    }
    coordinate(std::move(group), turn);
}

void ClientRequests::coordinate(Job<WriteGroup> group, const Turn &turn)
{
    if (const auto refused = refusalOf(group.what.writes.front(), false, turn))
        return group.answer(std::vector(group.what.writes.size(), *refused), turn);
    const auto refusal = [&](const WriteRequest &each) { return refusalForSpace(each, turn); };
    m_replicator.write(std::move(group), refusal, turn);
}

/// An outgoing voter must not judge. An unfinished write on its disk alone could replace a record
/// that all voters of the next layout hold, and that a read has taken for settled.
bool ClientRequests::mayJudge(quint8 partition, NodeId member) const
{
    const Role role = m_node.placement.roleOf(partition, member);
    return role == Role::Incoming || role == Role::Reader;
}

/// Returns the member that judges conditional writes of \a key: the one that ranks highest for it
/// (rendezvous hashing) among its voters that are up. Members that refuse writes come last, after
/// slow ones.
NodeId ClientRequests::homeOf(QByteArrayView key, qint64 nowMs) const
{
    constexpr quint32 kSlow = kDiskLags | bitOf(ProblemKind::Behind);
    const auto isGood = [&](const auto &each) { return !hasBadLine(each.first, nowMs); };
    const bool isOwnLineBad = std::ranges::none_of(m_node.links.byPeer(), isGood);
    std::tuple<bool, bool, quint64, NodeId> highest;
    const quint8 group = m_node.placement.groupOf(key);
    for (const auto &[id, member] : m_node.members.all()) {
        if (!isUp(member) || !mayJudge(group, id))
            continue;
        const Link *const link = m_node.links.to(id);
        const quint32 problems = id == m_node.state.node ? m_node.problems
                                 : link != nullptr       ? link->last.problems
                                                         : 0;
        const bool isPrompt = (problems & kSlow) == 0 && (isOwnLineBad || !hasBadLine(id, nowMs));
        highest =
            std::max(highest, {(problems & kRefusesWrites) == 0, isPrompt, hashBytes(key, id), id});
    }
    return std::get<3>(highest);
}

/// Returns whether writes do not reach \a member although it has a link, or had one lately. A
/// member that this node does not reach at all stays the home, and other members pass writes on to
/// it.
bool ClientRequests::hasBadLine(NodeId member, qint64 nowMs) const
{
    constexpr qint64 kLagMs = 1000;
    constexpr qint64 kLatelyMs = 10'000;
    if (m_handoff.lagMs(member, nowMs) < kLagMs)
        return false;
    const auto &contactMs = m_node.history[member].contactMs;
    return m_node.links.isLinked(member) || (contactMs && nowMs - *contactMs < kLatelyMs);
}

void ClientRequests::proceed(const Turn &turn)
{
    for (bool hasMore = true; hasMore;) {
        for (ReadJob &question : m_judge.takeQuestions())
            ask(std::move(question), turn);
        for (const auto &[partition, each] : m_clockRounds) {
            auto question = each->takeQuestion(turn.now.monoMs);
            if (!question)
                continue;
            question->what.ballot = m_replicator.newBallot(turn.now);
            const auto then = [this, round = each, id = question->request](const Found &found,
                                                                           const Turn &later) {
                for (Job<WriteGroup> &group : round->answered(id, found.outcome, later))
                    coordinate(std::move(group), later);
            };
            ask({question->what, then}, partition, turn);
        }
        const std::vector<Message> replies = m_acceptor.takeOwnReplies();
        for (const Message &reply : replies) {
            if (const auto *const ack = std::get_if<PushAck>(&reply))
                m_reader.answered(kOwnLink, *ack, turn);
            else
                m_reader.answered(kOwnLink, std::get<CopyReply>(reply), turn);
        }
        hasMore = m_reader.deliver(turn) || !replies.empty();
    }
}

void ClientRequests::layoutChanged(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    for (ReadJob &read : m_reader.takeAll(nowMs)) {
        if (!read.what.key.isEmpty()) // The others belong to the clock rounds.
            ask(std::move(read), turn);
    }
    for (const auto &[partition, round] : std::exchange(m_clockRounds, {})) {
        for (Job<WriteGroup> &group : round->takeAll(nowMs))
            route(std::move(group), true, turn);
    }
    for (const Asked<ListingRequest> &listing : m_listings.takeAll(nowMs))
        handle(listing, turn);
}

/// Returns the link to \a member. If this node does not hear it, returns the link to a member that
/// does, or null.
const Link *ClientRequests::linkTowards(NodeId member, qint64 nowMs) const
{
    const Link *const direct = m_node.links.to(member);
    if (direct != nullptr && m_node.detector.isOnTime(member, nowMs))
        return direct;
    return m_node.links.to(m_node.detector.heardBy(member));
}

/// Sends \a write to the home of its key. See Forwarder::receive() for \a mayReturn.
void ClientRequests::judge(Job<WriteGroup> write, bool mayReturn, const Turn &turn)
{
    const NodeId home = m_node.readiness == Readiness::Ready
                            ? homeOf(write.what.writes.front().key, turn.now.monoMs)
                            : m_node.state.node;
    const quint8 group = m_node.placement.groupOf(write.what.writes.front().key);
    judgeAt(home, linkTowards(home, turn.now.monoMs), std::move(write),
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

/// A reply that several parts may have asked for goes to all of them. Each knows its own ids.
void ClientRequests::receive(const Link &link, const Message &message, const Turn &turn)
{
    const Cases table{
        [&](const Push &push) { m_acceptor.receive(link.id, push, turn); },
        [&](const PushAck &ack) {
            m_replicator.acknowledged(link.id, ack, isSound(link.theirs->node), turn);
            m_reader.answered(link.id, ack, turn);
        },
        [&](const ForwardedWrite &sent) {
            auto group = m_forwarder.accept(link.id, sent, turn);
            if (group && sent.home == kNoHome)
                route(*std::move(group), true, turn);
            else if (group)
                judgeAt(sent.home, m_node.links.to(sent.home), *std::move(group), false, turn);
        },
        [&](const ForwardedOutcome &outcome) {
            if (auto refused = m_forwarder.receive(link.id, outcome, turn))
                judgeAt(m_node.state.node, nullptr, *std::move(refused), false, turn);
        },
        [&](const CopyRequest &request) {
            if (auto reply = m_acceptor.ask(link.id, request, turn)) {
                reply->isBehind = isBehind(turn.now.monoMs) ||
                                  m_node.placement.ownRole(request.key) != Role::Reader;
                turn.send(link.id, *reply);
            }
        },
        [&](const CopyReply &reply) {
            m_node.clock.observe(reply.clock, turn.now);
            m_inquiry.answered(link.id, reply, turn);
            m_reader.answered(link.id, reply, turn);
        },
        [&](const FetchReply &reply) {
            for (const Record &record : reply.records)
                m_node.clock.observe(record.version.clock, turn.now);
            m_reader.answered(link.id, reply, turn);
        },
        [&](const ListRequest &request) {
            // A page from a node that lacks writes would leave out keys without a warning.
            if (m_node.readiness == Readiness::Ready && !isBehind(turn.now.monoMs))
                turn.out.push_back(AnswerListing{link.id, request});
            else
                turn.send(link.id, ListReply{request.id});
        },
        [&](const ListReply &reply) { m_listings.answered(link.id, reply, turn); },
        [](const auto &) {},
    };
    std::visit(table, message);
}

/// Acknowledges the push of a peer, or pushes the write of a client to the other members.
bool ClientRequests::committed(const Committed &committed, const Turn &turn)
{
    const bool isDone = committed.result == Committed::Result::Done;
    if (const auto pushed = m_acceptor.committed(committed, turn)) {
        for (const Record &record : *pushed) {
            if (isDone)
                m_forwarder.stored(record, turn);
        }
        return true;
    }
    const auto *const written = m_replicator.coordinatedAs(committed.ticket);
    const quint8 group = written != nullptr ? m_node.placement.groupOf(written->front().key) : 0;
    if (written != nullptr && isDone)
        m_handoff.missed(absentMembers(group), *written);
    auto pushes = m_replicator.committed(committed, recipients(group, turn.now.monoMs), turn);
    if (!pushes)
        return false;
    for (SentPush &push : *pushes)
        m_handoff.pushed(m_node.links.at(push.link).theirs->node, push.id, std::move(push.keys),
                         turn.now.monoMs);
    return true;
}

void ClientRequests::expire(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    if (m_replicator.hasWrites()) {
        for (const auto &[peer, link] : m_node.links.byPeer()) {
            if (!m_node.detector.isOnTime(peer, nowMs))
                m_replicator.stopWaitingFor(link->id, turn);
        }
        for (const LinkId link : m_replicator.expire(turn)) {
            m_handoff.tookTooLong(m_node.links.at(link).theirs->node, nowMs);
            m_node.links.beatAt(m_node.links.at(link), nowMs); // The member has to know at once.
        }
    }
    m_node.promises.tick(nowMs);
    m_acceptor.sendPromises(turn);
    std::erase_if(m_clockRounds, [&](const auto &each) {
        each.second->expire(turn);
        return each.second->isIdle(nowMs);
    });
    m_judge.tick(turn);
    m_forwarder.expire(turn);
    m_inquiry.expire(turn);
    m_reader.expire(turn);
    m_listings.expire(turn);
}

void ClientRequests::linkLost(const Link &lost, const Turn &turn)
{
    constexpr qint64 kBehindMs = 10'000; // The next link tells more.
    if (lost.last.isReceiverBehind) {
        m_behindUntilMs = turn.now.monoMs + kBehindMs;
        m_behindPeer = lost.theirs->node;
    }
    const LinkId link = lost.id;
    m_acceptor.linkLost(link);
    m_replicator.linkLost(link, turn);
    m_forwarder.linkLost(link, turn);
    m_inquiry.linkLost(link, turn);
    m_reader.linkLost(link, turn);
    m_listings.linkLost(link, turn);
}

void ClientRequests::memberStopped(NodeId member)
{
    if (member == m_behindPeer && m_node.links.byPeer().empty())
        m_behindUntilMs = 0;
}

void ClientRequests::wokeUp(qint64 nowMs)
{
    constexpr qint64 kAwakeMs = 500;
    m_awakeMs = nowMs + kAwakeMs;
}

/// Returns the members that a write is pushed to.
std::vector<Recipient> ClientRequests::recipients(quint8 partition, qint64 nowMs) const
{
    using Pace = Recipient::Pace;
    std::vector<Recipient> recipients;
    recipients.reserve(kCopiesDefault);
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (m_node.placement.roleOf(partition, peer) == Role::None)
            continue;
        // A member that is catching up reads from others, so that writes need not wait for it.
        const bool isPrompt = isCaughtUp(*link) && !m_handoff.isSlow(peer);
        const bool isHeard = m_node.detector.isOnTime(peer, nowMs);
        recipients.push_back({link->id,
                              !isHeard   ? Pace::Silent
                              : isPrompt ? Pace::Prompt
                                         : Pace::Slow,
                              peer});
    }
    return recipients;
}

/// Returns the members that a write cannot be pushed to.
std::vector<NodeId> ClientRequests::absentMembers(quint8 partition) const
{
    std::vector<NodeId> absent;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id != m_node.state.node && member.state != MemberState::Left &&
            !m_node.links.isLinked(id) && m_node.placement.roleOf(partition, id) != Role::None)
            absent.push_back(id);
    }
    return absent;
}

/// Returns whether a write that \a id holds counts.
bool ClientRequests::isSound(NodeId id) const
{
    const MemberRecord *const member = m_node.members.find(id);
    return member != nullptr && isCounted(*member);
}

int ClientRequests::reachableMembers(qint64 nowMs) const
{
    const auto isReachable = [this, nowMs](const auto &each) {
        return isSound(each.first) && m_node.detector.isOnTime(each.first, nowMs);
    };
    return 1 + static_cast<int>(std::ranges::count_if(m_node.links.byPeer(), isReachable));
}

int ClientRequests::reachableVoters(quint8 partition, qint64 nowMs) const
{
    if (!m_node.placement.hasLayout())
        return reachableMembers(nowMs);
    const auto isReachable = [this, nowMs](NodeId id) {
        return id == m_node.state.node ||
               (m_node.links.isLinked(id) && isSound(id) && m_node.detector.isOnTime(id, nowMs));
    };
    return static_cast<int>(
        std::ranges::count_if(m_node.placement.layout().groups[partition].voters, isReachable));
}

/// Returns why this node cannot propose \a write as the judge of its key.
std::optional<WriteOutcome> ClientRequests::refusalOf(const WriteRequest &write,
                                                      const Turn &turn) const
{
    auto refused = refusalOf(write, true, turn);
    return refused || write.keepsValue ? refused : refusalForSpace(write, turn);
}

/// Returns why this node cannot coordinate \a write now, whatever its size. A write that too few
/// members can take must be refused before it is stored anywhere: later it could replace one that
/// was acknowledged elsewhere.
std::optional<WriteOutcome> ClientRequests::refusalOf(const WriteRequest &write, bool isConditional,
                                                      const Turn &turn) const
{
    using Status = WriteOutcome::Status;
    const Placement &placement = m_node.placement;
    const quint8 group = placement.groupOf(write.key);
    const int replicas = placement.replicasOf(group, turn.replicas);
    const int required = std::max(placement.requiredOf(write.concern, replicas),
                                  isConditional ? majorityOf(replicas) : 1);
    const auto refusal = [&](const QByteArray &detail, Status status = Status::NotReady) {
        return WriteOutcome{
            .status = status, .required = required, .replicas = replicas, .detail = detail};
    };
    if (m_node.readiness != Readiness::Ready)
        return refusal(m_node.detail);
    if (turn.now.monoMs < m_awakeMs)
        return refusal("this node was paused and refuses all writes for half a second; nothing was "
                       "changed, try again");
    if ((m_node.problems & bitOf(ProblemKind::FileBroken)) != 0)
        return refusal("the disk of this node fails; nothing was changed");
    if (const QByteArray fault = clockFault(); !fault.isEmpty())
        return refusal(fault, Status::ClockOff);
    if (!placement.isVoter(group, m_node.state.node))
        return refusal("this node reaches none of the members that have this key; nothing was "
                       "changed");
    if (isConditional && !mayJudge(group, m_node.state.node))
        return refusal("this key is moving to another member; nothing was changed, try again");
    if (required > replicas) {
        return refusal((placement.hasLayout() ? "this key is on only " : "the cluster has only ") +
                       base::api::countText(replicas, "member"));
    }
    const int reached = required > 1 ? reachableVoters(group, turn.now.monoMs) : 1;
    if (required <= reached)
        return std::nullopt;
    return refusal(QByteArray::number(required) + " of " + QByteArray::number(replicas) +
                   " members must store this write, and this node reaches only " +
                   QByteArray::number(reached) + ", itself included; nothing was changed");
}

QByteArray ClientRequests::clockFault() const
{
    const Links &links = m_node.links;
    if (!links.isClockOff())
        return {};
    if (const qint64 correctionMs = links.clockCorrectionMs(0);
        std::abs(correctionMs) > Link::kClockOffMsMax) {
        return "this node's clock is " + base::api::durationText(std::abs(correctionMs)) +
               (correctionMs < 0 ? " ahead of" : " behind") +
               " those of most other members; set it";
    }
    // Neither clock has a majority, so either can be the wrong one.
    const auto &[id, link] = *std::ranges::find_if(
        links.byPeer(), [](const auto &each) { return each.second->isClockOff(); });
    const MemberRecord *const peer = m_node.members.find(id);
    return "the clocks of this node and of " + (peer ? peer->api.toString() : "a peer") +
           " differ by " + base::api::durationText(std::abs(link->clockOffsetMs)) +
           "; set the one that is wrong";
}

std::optional<WriteOutcome> ClientRequests::refusalForSpace(const WriteRequest &write,
                                                            const Turn &turn) const
{
    auto reason = m_clusterMemory.refusalOf(write);
    if (!reason)
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NoSpace,
                        .replicas = turn.replicas,
                        .detail = *std::move(reason)};
}

} // namespace dynakv::core
