// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/key_hash.h"
#include "daemon/core/replication/client_requests.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

namespace dynakv::core {
namespace {

constexpr const char *kJustAwake =
    "this node was paused and refuses all writes for half a second; nothing was changed, try again";

} // namespace

ClientRequests::ClientRequests(const NodeParts &node)
    : m_node(node)
    , m_acceptor(node.records, node.ownMemory, node.clock, node.promises, node.durability)
    , m_replicator(node.writer, node.records, m_acceptor, node.clock, node.ids)
    , m_forwarder(node.records, node.ids)
    , m_judge(
          node.records, m_replicator,
          [this](const WriteRequest &write, const Turn &turn) { return refusalOf(write, turn); })
    , m_inquiry(node.self, node.records, node.ids)
    , m_reader(node.records, m_acceptor, node.ids)
    , m_listings(node.ids)
{
}

/// Writes without a condition are coordinated here. A conditional write goes to the home of its
/// key, which judges the conditional writes of that key one after the other.
void ClientRequests::handle(const Asked<WriteRequest> &write, const Turn &turn)
{
    if (isJudged(write.what) && m_node.readiness == Readiness::Ready) {
        const NodeId home = homeOf(write.what.key);
        judgeAt(home, linkTowards(home, turn.now.monoMs), write, turn);
    } else if (needsClocks(write.what, turn)) {
        // proceed() asks for the clocks. Then continueWith() calls coordinate().
        m_clockRound.add(write, turn.now.monoMs);
    } else {
        coordinate(write, turn); // A node that is not ready refuses it there.
    }
}

bool ClientRequests::isJudged(const WriteRequest &write)
{
    return write.isForHome || !write.condition.isEmpty();
}

bool ClientRequests::needsClocks(const WriteRequest &write, const Turn &turn) const
{
    return turn.replicas > 1 && isStrong(write.concern, turn.replicas) && !write.asOfClock &&
           !refusalOf(write.concern, false, turn);
}

/// Returns the member that judges conditional writes of \a key: the one that ranks highest for it
/// (rendezvous hashing) among those that are up. Members that refuse writes come last, after slow
/// ones.
NodeId ClientRequests::homeOf(QByteArrayView key) const
{
    constexpr quint32 kSlow = kDiskLags | bitOf(ProblemKind::Behind);
    std::tuple<bool, bool, quint64, NodeId> highest;
    for (const auto &[id, member] : m_node.members.all()) {
        if (!isUp(member))
            continue;
        const Link *const link = m_node.links.to(id);
        const quint32 problems = id == m_node.self ? m_node.problems
                                 : link != nullptr ? link->last.problems
                                                   : 0;
        highest = std::max(highest, {(problems & kRefusesWrites) == 0, (problems & kSlow) == 0,
                                     hashBytes(key, id), id});
    }
    return std::get<3>(highest);
}

void ClientRequests::proceed(const Turn &turn)
{
    for (bool hasMore = true; hasMore;) {
        for (const Asked<ReadRequest> &question : m_judge.takeQuestions())
            handle(question, turn);
        if (auto question = m_clockRound.takeQuestion(turn.now.monoMs)) {
            question->what.ballot = m_replicator.newBallot(turn.now);
            handle(*question, turn);
        }
        const std::vector<Message> replies = m_acceptor.takeOwnReplies();
        for (const Message &reply : replies) {
            if (const auto *const ack = std::get_if<PushAck>(&reply))
                m_reader.answered(kOwnLink, *ack, turn);
            else
                m_reader.answered(kOwnLink, std::get<CopyReply>(reply), turn);
        }
        std::vector<Found> found = m_reader.takeFound();
        for (Found &each : found)
            continueWith(std::move(each), turn);
        hasMore = !replies.empty() || !found.empty();
    }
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

/// Sends \a write over \a link, on its way to \a home. Without a link, this node judges it.
void ClientRequests::judgeAt(NodeId home, const Link *link, Asked<WriteRequest> write,
                             const Turn &turn)
{
    const MemberRecord *const judge = m_node.members.find(home);
    if (home != m_node.self && link != nullptr && judge != nullptr &&
        turn.now.monoMs >= m_awakeMs) {
        // The home waits for a majority, and this node also waits for its own copy.
        if (write.what.concern.kind == WriteConcern::Kind::Reachable)
            write.what.concern = {WriteConcern::Kind::Quorum};
        m_forwarder.forward(write, *judge, link->id, turn);
    } else if (auto refused = refusalOf(write.what.concern, true, turn)) {
        turn.answer(write.replyTo(), *std::move(refused));
    } else {
        m_judge.add(std::move(write), turn);
    }
}

void ClientRequests::receive(const Link &link, const ForwardedWrite &forwarded, const Turn &turn)
{
    const auto request = m_forwarder.accept(link.id, forwarded);
    if (!request) {
        WriteOutcome outcome{.status = WriteOutcome::Status::NotReady};
        outcome.detail = "a node that judges or passes on this write has too much to do; try again";
        return turn.send(link.id, ForwardedOutcome{forwarded.id, outcome});
    }
    judgeAt(forwarded.home, m_node.links.to(forwarded.home),
            {*request, forwarded.write, Asker::Forwarder}, turn);
}

void ClientRequests::receive(const Link &link, const ForwardedOutcome &outcome, const Turn &turn)
{
    if (auto refused = m_forwarder.receive(link.id, outcome, turn))
        judgeAt(m_node.self, nullptr, *std::move(refused), turn);
}

void ClientRequests::answered(ReplyTo to, std::vector<WriteOutcome> outcomes, const Turn &turn)
{
    if (to.asker == Asker::Forwarder)
        m_forwarder.answered(to.request, std::move(outcomes.front()), turn);
    else if (to.asker == Asker::Judge)
        m_judge.answered(to.request, outcomes.front(), turn);
    else if (to.asker == Asker::Reader)
        settled(std::move(m_unsettled.extract(to.request).mapped()), outcomes.front(), turn);
    else
        m_groups.answered(to.request, std::move(outcomes), turn);
}

void ClientRequests::coordinate(const Asked<WriteRequest> &write, const Turn &turn)
{
    if (auto refused = refusalOf(write.what, turn))
        return turn.answer(write.replyTo(), *std::move(refused));
    m_replicator.write(write, ++m_node.ids, turn);
}

/// Conditional writes of a group are handled one by one. Writes of the same key keep their order.
void ClientRequests::handle(Asked<WriteGroup> &group, const Turn &turn)
{
    if (std::ranges::none_of(group.what.writes, isJudged)) {
        if (needsClocks(group.what.writes.front(), turn))
            return m_clockRound.add(std::move(group), turn.now.monoMs);
        return coordinate(group, turn);
    }
    m_groups.begin(group.request, group.what.writes.size());
    Asked<WriteGroup> here{.asker = Asker::Group};
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < group.what.writes.size(); ++i) {
        WriteRequest &write = group.what.writes[i];
        if (isJudged(write)) {
            handle(Asked<WriteRequest>{m_groups.alone(i), std::move(write), Asker::Group}, turn);
        } else {
            here.what.writes.push_back(std::move(write));
            places.push_back(i);
        }
    }
    if (here.what.writes.empty())
        return;
    here.request = m_groups.together(std::move(places));
    handle(here, turn);
}

void ClientRequests::coordinate(Asked<WriteGroup> &group, const Turn &turn)
{
    if (const auto refused = refusalOf(group.what.writes.front().concern, false, turn)) {
        turn.answer(group.replyTo(), std::vector(group.what.writes.size(), *refused));
        return;
    }
    m_replicator.writeGroup(
        std::move(group),
        [this, &turn](const WriteRequest &write) { return refusalForSpace(write, turn); },
        ++m_node.ids, turn);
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
    if (const auto *const written = m_replicator.coordinatedAs(committed.ticket); written && isDone)
        m_node.handoff.missed(absentMembers(), *written);
    auto pushes = m_replicator.committed(committed, recipients(turn.now.monoMs), turn);
    if (!pushes)
        return false;
    for (SentPush &push : *pushes)
        m_node.handoff.pushed(m_node.links.at(push.link).theirs->node, push.id,
                              std::move(push.keys), turn.now.monoMs);
    return true;
}

void ClientRequests::receive(const Link &link, const Push &push, const Turn &turn)
{
    m_acceptor.receive(link.id, push, ++m_node.ids, turn);
}

void ClientRequests::receive(const Link &link, const PushAck &ack, const Turn &turn)
{
    m_replicator.acknowledged(link.id, ack, isSound(link.theirs->node), turn);
    m_reader.answered(link.id, ack, turn);
}

void ClientRequests::expire(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    if (m_replicator.hasWrites()) {
        for (const auto &[peer, link] : m_node.links.byPeer()) {
            if (!m_node.detector.isOnTime(peer, nowMs))
                m_replicator.stopWaitingFor(link, turn);
        }
        for (const LinkId link : m_replicator.expire(turn)) {
            m_node.handoff.tookTooLong(m_node.links.at(link).theirs->node, nowMs);
            m_node.links.beatAt(m_node.links.at(link), nowMs); // The member has to know at once.
        }
    }
    m_node.promises.tick(nowMs);
    m_acceptor.sendPromises(turn);
    m_clockRound.expire(turn);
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

void ClientRequests::setPurged(quint64 clock, quint64 refused)
{
    m_reader.setPurged(clock);
    m_acceptor.refuseUpTo(refused);
}

/// Returns the members that a write is pushed to.
std::vector<Recipient> ClientRequests::recipients(qint64 nowMs) const
{
    using Pace = Recipient::Pace;
    std::vector<Recipient> recipients;
    recipients.reserve(m_node.links.byPeer().size());
    for (const auto &[peer, id] : m_node.links.byPeer()) {
        // A member that is catching up reads from others, so that writes need not wait for it.
        const bool isPrompt = isCaughtUp(peer, m_node.links.at(id)) && !m_node.handoff.isSlow(peer);
        const bool isHeard = m_node.detector.isOnTime(peer, nowMs);
        recipients.push_back({id, !isHeard ? Pace::Silent : isPrompt ? Pace::Prompt : Pace::Slow});
    }
    return recipients;
}

/// Returns the members that a write cannot be pushed to.
std::vector<NodeId> ClientRequests::absentMembers() const
{
    std::vector<NodeId> absent;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id != m_node.self && member.state != MemberState::Left && !m_node.links.isLinked(id))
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
    return 1 + static_cast<int>(std::count_if(m_node.links.byPeer().begin(),
                                              m_node.links.byPeer().end(), isReachable));
}

std::optional<WriteOutcome> ClientRequests::refusalOf(const WriteRequest &write,
                                                      const Turn &turn) const
{
    auto refused = refusalOf(write.concern, isJudged(write), turn);
    return refused || write.keepsValue ? refused : refusalForSpace(write, turn);
}

/// Returns why this node writes nothing with \a concern now, whatever the key. A write that too few
/// members can take must be refused before it is stored anywhere: later it could replace one that
/// was acknowledged elsewhere.
std::optional<WriteOutcome> ClientRequests::refusalOf(const WriteConcern &concern,
                                                      bool isConditional, const Turn &turn) const
{
    const int replicas = turn.replicas;
    if (auto reason = refusalOfAll(turn.now)) {
        reason->replicas = replicas;
        return reason;
    }
    int required = requiredOf(concern, replicas);
    if (isConditional)
        required = std::max(required, majorityOf(replicas));
    WriteOutcome refused{.status = WriteOutcome::Status::NotReady, .required = required};
    refused.replicas = replicas;
    if (required > replicas) {
        refused.detail = "the cluster has only " + base::api::countText(replicas, "member");
        return refused;
    }
    const int reached = required > 1 ? reachableMembers(turn.now.monoMs) : 1;
    if (required <= reached)
        return std::nullopt;
    refused.detail = QByteArray::number(required) + " of " + QByteArray::number(replicas) +
                     " members must store this write, and this node reaches only " +
                     QByteArray::number(reached) + ", itself included; nothing was changed";
    return refused;
}

/// Returns why this node coordinates no write at all now.
std::optional<WriteOutcome> ClientRequests::refusalOfAll(Time now) const
{
    using Status = WriteOutcome::Status;
    const auto reason = [](Status status, const QByteArray &detail) {
        return WriteOutcome{.status = status, .detail = detail};
    };
    if (m_node.readiness != Readiness::Ready)
        return reason(Status::NotReady, m_node.detail);
    if (now.monoMs < m_awakeMs)
        return reason(Status::NotReady, kJustAwake);
    if ((m_node.problems & bitOf(ProblemKind::FileBroken)) != 0)
        return reason(Status::NotReady, "the disk of this node fails; nothing was changed");
    if (const QByteArray fault = clockFault(); !fault.isEmpty())
        return reason(Status::ClockOff, fault);
    return std::nullopt;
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
        links.byPeer(), [&links](const auto &each) { return links.at(each.second).isClockOff(); });
    const MemberRecord *const peer = m_node.members.find(id);
    return "the clocks of this node and of " + (peer ? peer->api.toString() : "a peer") +
           " differ by " + base::api::durationText(std::abs(links.at(link).clockOffsetMs)) +
           "; set the one that is wrong";
}

std::optional<WriteOutcome> ClientRequests::refusalForSpace(const WriteRequest &write,
                                                            const Turn &turn) const
{
    auto reason = m_node.clusterMemory.refusalOf(write);
    if (!reason)
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NoSpace,
                        .replicas = turn.replicas,
                        .detail = *std::move(reason)};
}

} // namespace dynakv::core
