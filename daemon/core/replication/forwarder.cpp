// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/forwarder.h"

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

/// Limit for the writes of peers. Each counts with kOverheadBytes more, which limits their number.
constexpr qsizetype kIncomingBytesMax = qsizetype{64} << 20;
constexpr qsizetype kOverheadBytes = 1024;
/// Time for the coordinator's answer to arrive, beyond the time-out of the write.
constexpr qint64 kReturnMs = 250;
constexpr const char *kPeerStops =
    "the node that should store this write is stopping; nothing was changed, try again";

} // namespace

void Forwarder::forward(Job<WriteGroup> group, NodeId home, LinkId link, bool mayReturn,
                        const Turn &turn)
{
    const WriteRequest &first = group.what.writes.front();
    const qint64 deadlineMs = turn.now.monoMs + first.timeoutMs + kReturnMs;
    turn.send(link, ForwardedWrite{++m_node.ids, group.what.writes, home, m_clock.at(turn.now)},
              first.timeoutMs);
    m_outgoing.emplace(
        m_node.ids,
        Outgoing{{std::move(group), home, turn.now.monoMs}, link, deadlineMs, mayReturn});
}

std::optional<Forwarder::Forwarded> Forwarder::receive(LinkId link, const ForwardedOutcome &told,
                                                       const Turn &turn)
{
    const auto it = m_outgoing.find(told.id);
    if (it == m_outgoing.end() || it->second.link != link ||
        it->second.what.writes.size() != told.outcomes.size())
        return std::nullopt;
    Outgoing group = std::move(m_outgoing.extract(it).mapped());
    group.outcomes = told.outcomes;
    for (const WriteOutcome &outcome : told.outcomes)
        m_clock.observe(outcome.version.clock, turn.now);
    int &leftMs = group.what.writes.front().timeoutMs;
    leftMs = static_cast<int>(group.deadlineMs - kReturnMs - turn.now.monoMs);
    if (isRefusal(group.outcomes.front().status) && group.mayReturn && leftMs > 0)
        return group;
    group.answer(std::move(group.outcomes), turn);
    return std::nullopt;
}

std::optional<Job<WriteGroup>> Forwarder::accept(LinkId link, const ForwardedWrite &sent,
                                                 const Turn &turn)
{
    if (sent.writes.empty() || (sent.home != kNoHome && sent.writes.size() > 1))
        return std::nullopt;
    WriteGroup group{sent.writes};
    qsizetype bytes = 0;
    for (const WriteRequest &write : group.writes)
        bytes += write.key.size() + write.value.size() + kOverheadBytes;
    if (m_node.isStopping || m_incomingBytes + bytes > kIncomingBytesMax) {
        const char *const why =
            m_node.isStopping
                ? kPeerStops
                : "the node that should store this write has too much to do; try again";
        turn.send(link, ForwardedOutcome{sent.id, refusalOf(group, why)});
        return std::nullopt;
    }
    m_incomingBytes += bytes;
    m_links.at(link).lastForwarded = sent.id;
    m_clock.observe(sent.clock, turn.now);
    const bool isPassedOn = m_node.links.isLinked(sent.home);
    const auto answer = [=, this, id = sent.id, key = sent.writes.front().key](
                            WriteGroup::Outcome outcomes, const Turn &later) {
        m_incomingBytes -= bytes;
        if (!m_node.links.all().contains(link))
            return;
        // The home may not reach the peer, so the peer gets the record from this node.
        if (isPassedOn && outcomes.front().status == Status::Done) {
            if (auto record = m_node.records.find(key))
                later.send(link, Push{++m_node.ids, {*std::move(record)}});
        }
        for (WriteOutcome &outcome : outcomes) {
            if (!outcome.detail.isEmpty() && outcome.status != Status::Rejected)
                outcome.detail.prepend(m_node.members.self().api.toString() + " says: ");
        }
        later.send(link, ForwardedOutcome{id, std::move(outcomes)});
    };
    return Job<WriteGroup>{std::move(group), answer};
}

std::vector<ForwardedOutcome> Forwarder::refusalsOf(const Link &link) const
{
    std::vector<ForwardedOutcome> refusals;
    for (const auto &[id, group] : m_outgoing) {
        if (group.link == link.id && id > link.last.lastForwarded)
            refusals.push_back({id, refusalOf(group.what, kPeerStops)});
    }
    return refusals;
}

void Forwarder::linkLost(LinkId link, const Turn &turn)
{
    giveUp([link](const Outgoing &write) { return write.link == link; }, "was lost on the way",
           turn);
}

void Forwarder::expire(const Turn &turn)
{
    const auto isLate = [&turn](const Outgoing &write) {
        return turn.now.monoMs >= write.deadlineMs;
    };
    giveUp(isLate, "did not answer in time", turn);
}

/// Answers the writes for which \a isLost is true: their outcome is unknown.
void Forwarder::giveUp(const std::function<bool(const Outgoing &)> &isLost, const QByteArray &why,
                       const Turn &turn)
{
    const WriteOutcome unknown{.status = Status::TooFewReplicas,
                               .detail = "the node that should store this write " + why};
    std::erase_if(m_outgoing, [&](const auto &each) {
        if (!isLost(each.second))
            return false;
        each.second.answer(std::vector(each.second.what.writes.size(), unknown), turn);
        return true;
    });
}

} // namespace dynakv::core
