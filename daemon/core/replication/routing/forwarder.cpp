// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/routing/forwarder.h"

#include "daemon/core/replication/replica/acceptor.h"

#include <algorithm>

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

/// Time for the coordinator's answer to arrive, beyond the time-out of the write.
constexpr qint64 kReturnMs = 250;
constexpr const char *kPeerStops =
    "the node that should store this write is stopping; nothing was changed, try again";

WriteOutcome unknown(const QByteArray &why)
{
    return {.status = Status::TooFewReplicas,
            .detail = "the node that should store this write " + why};
}

} // namespace

void Forwarder::forward(Job<WriteGroup> group, LinkId link, const Turn &turn)
{
    const int timeoutMs = group.what.writes.front().timeoutMs;
    m_outgoing.emplace(++m_node.ids, Outgoing{std::move(group.answer), group.what.writes.size(),
                                              link, turn.now.monoMs + timeoutMs + kReturnMs});
    const qsizetype bytes = bytesOf(group.what.writes);
    m_writes.add(link, {m_node.ids, std::move(group.what.writes)}, bytes);
}

void Forwarder::sendWrites(const Turn &turn)
{
    m_writes.takeAll([&](LinkId link, std::vector<ForwardedGroup> groups) {
        int waitMs = 0;
        for (const ForwardedGroup &group : groups)
            waitMs = std::max(waitMs, group.writes.front().timeoutMs);
        turn.send(link, ForwardedWrite{std::move(groups), m_clock.at(turn.now)}, waitMs);
    });
}

void Forwarder::receive(LinkId link, const GroupOutcome &told, const Turn &turn)
{
    const auto it = m_outgoing.find(told.id);
    if (it == m_outgoing.end() || it->second.link != link ||
        it->second.count != told.outcomes.size())
        return;
    for (const WriteOutcome &outcome : told.outcomes)
        m_clock.observe(outcome.version.clock, turn.now);
    m_outgoing.extract(it).mapped().answer(told.outcomes, turn);
}

/// Returns why this node takes no writes on \a link, or null.
const char *Forwarder::obstacleTo(const Link &link) const
{
    if (m_node.isStopping)
        return kPeerStops;
    // The client may have got an unknown outcome, and has perhaps written a newer value since.
    if (link.reportedTicks > 0)
        return "the node that should store this write was cut off; nothing was changed, "
               "try again";
    return nullptr;
}

std::optional<Job<WriteGroup>> Forwarder::accept(LinkId link, const ForwardedGroup &sent)
{
    if (sent.writes.empty())
        return std::nullopt;
    WriteGroup group{sent.writes};
    Link &from = m_links.at(link);
    if (const char *const why = obstacleTo(from)) {
        m_outcomes.add(link, {sent.id, refusalOf(group, why)});
        return std::nullopt;
    }
    const quint64 client = group.writes.front().client;
    const qsizetype weight = RequestLimit::weightOf(group.writes);
    if (!m_incoming.admit(client, weight)) {
        m_outcomes.add(link, {sent.id, overloadOf(group, RequestLimit::kRefusal)});
        return std::nullopt;
    }
    from.lastForwarded = sent.id;
    // The home may not reach a voter that uses this node as a relay. So it gets the records here.
    std::set<QByteArray> relayed;
    for (const WriteRequest &write : group.writes) {
        const quint8 partition = slotOf(write.key).partition;
        if (write.isJudged() && !m_homes.isHome(partition) &&
            m_node.placement.isVoter(partition, from.theirs->node))
            relayed.insert(write.key);
    }
    const auto answer = [this, link, client, weight, relayed,
                         id = sent.id](WriteGroup::Outcome outcomes, const Turn &later) {
        m_incoming.release(client, weight);
        if (!m_node.links.all().contains(link))
            return;
        for (const QByteArray &key : relayed) {
            if (auto record = m_node.records.find(key))
                later.send(link, Push{++m_node.ids, {*std::move(record)}});
        }
        qsizetype replyBytes = 0;
        for (WriteOutcome &outcome : outcomes) {
            if (!outcome.detail.isEmpty() && outcome.status != Status::Rejected)
                outcome.detail.prepend(m_node.members.self().api.toString() + " says: ");
            replyBytes += outcome.reply.size() + outcome.notes.size() + outcome.detail.size() +
                          waitingBytesOf(outcome.records);
        }
        m_outcomes.add(link, {id, std::move(outcomes)}, replyBytes);
    };
    return Job<WriteGroup>{std::move(group), answer};
}

void Forwarder::sendOutcomes(const Turn &turn)
{
    m_outcomes.takeAll([&turn](LinkId link, std::vector<GroupOutcome> groups) {
        turn.send(link, ForwardedOutcome{std::move(groups)});
    });
}

std::set<LinkId> Forwarder::awaitedLinks() const
{
    std::set<LinkId> links;
    for (const auto &[id, group] : m_outgoing)
        links.insert(group.link);
    return links;
}

void Forwarder::peerStops(const Link &link, const Turn &turn)
{
    const auto isNotTaken = [&link](quint64 id, const Outgoing &group) {
        return group.link == link.id && id > link.last.routing.lastForwarded;
    };
    end(isNotTaken, refusalOf(WriteRequest(), kPeerStops), turn);
}

void Forwarder::linkLost(LinkId link, const Turn &turn)
{
    const auto isOnLink = [link](quint64, const Outgoing &group) { return group.link == link; };
    end(isOnLink, unknown("was lost on the way"), turn);
}

void Forwarder::expire(const Turn &turn)
{
    const auto isLate = [&](quint64, const Outgoing &group) {
        return turn.now.monoMs >= group.deadlineMs || m_homes.isSilent(m_links.at(group.link));
    };
    if (hasWrites())
        end(isLate, unknown("did not answer in time"), turn);
}

/// Answers the writes for which \a isEnded is true. Their answers may forward new ones.
void Forwarder::end(const std::function<bool(quint64, const Outgoing &)> &isEnded,
                    const WriteOutcome &outcome, const Turn &turn)
{
    std::vector<Outgoing> ended;
    for (auto it = m_outgoing.begin(); it != m_outgoing.end();) {
        if (const auto at = it++; isEnded(at->first, at->second))
            ended.push_back(std::move(m_outgoing.extract(at).mapped()));
    }
    for (const Outgoing &group : ended)
        group.answer(std::vector(group.count, outcome), turn);
}

} // namespace dynakv::core
