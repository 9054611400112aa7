// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/forwarder.h"

namespace dynakv::core {
namespace {

using Kind = WriteConcern::Kind;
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
    WriteRequest &first = group.what.writes.front();
    const qint64 deadlineMs = turn.now.monoMs + first.timeoutMs + kReturnMs;
    constexpr quint32 kCannotStore = bitOf(ProblemKind::DiskFull) | bitOf(ProblemKind::FileBroken);
    const bool canStore =
        (m_node.problems & kCannotStore) == 0 &&
        m_node.ownMemory.usedPermille() <=
            (home != kNoHome ? OwnMemory::kLimitPermille : OwnMemory::kFullPermille);
    // Reachable can replace Quorum only for an update, which needs a majority anyway.
    Kind &kind = first.concern.kind;
    const bool mayWaitForAll = kind == Kind::Reachable || (kind == Kind::Quorum && home != kNoHome);
    const bool needsCopy = canStore || !mayWaitForAll;
    if (!needsCopy || (mayWaitForAll && m_node.disk.lags()))
        kind = Kind::Reachable;
    turn.send(link,
              ForwardedWrite{++m_node.ids, group.what.writes, home, m_node.clock.at(turn.now)},
              first.timeoutMs);
    m_outgoing.emplace(
        m_node.ids,
        Outgoing{
            {std::move(group), home, turn.now.monoMs}, link, deadlineMs, mayReturn, needsCopy});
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
        m_node.clock.observe(outcome.version.clock, turn.now);
    int &leftMs = group.what.writes.front().timeoutMs;
    leftMs = static_cast<int>(group.deadlineMs - kReturnMs - turn.now.monoMs);
    if (isRefusal(group.outcomes.front().status) && group.mayReturn && leftMs > 0)
        return group;
    awaitCopies(std::move(group), turn);
    return std::nullopt;
}

/// Returns the last key whose write is done, but cannot be read here yet, or null.
const QByteArray *Forwarder::missingKey(const Outgoing &group) const
{
    // Do not wait for a slow disk once this node is behind: other members answer its reads then.
    const auto link = m_node.links.all().find(group.link);
    if (m_node.disk.lags() && link != m_node.links.all().end() &&
        link->second.last.isReceiverBehind)
        return nullptr;
    for (std::size_t i = group.outcomes.size(); group.needsCopy && i-- > 0;) {
        const QByteArray &key = group.what.writes[i].key;
        if (group.outcomes[i].status == Status::Done &&
            m_node.placement.ownRole(key) == Role::Reader &&
            m_node.records.stateOf(key, 0).version < group.outcomes[i].version)
            return &key;
    }
    return nullptr;
}

void Forwarder::awaitCopies(Outgoing group, const Turn &turn)
{
    if (const QByteArray *const key = missingKey(group))
        m_done.emplace(QByteArray(*key), std::move(group));
    else
        group.answer(std::move(group.outcomes), turn);
}

void Forwarder::stored(const Record &record, const Turn &turn)
{
    std::vector<Outgoing> waiting;
    while (auto next = m_done.extract(record.key))
        waiting.push_back(std::move(next.mapped()));
    for (Outgoing &group : waiting)
        awaitCopies(std::move(group), turn);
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
    m_node.links.at(link).lastForwarded = sent.id;
    m_node.clock.observe(sent.clock, turn.now);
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

/// A write that is done stays done. Its record can still arrive from another member.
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
    std::erase_if(m_done, [&, this](const auto &each) {
        const bool isOver = isLate(each.second) || missingKey(each.second) == nullptr;
        if (isOver)
            each.second.answer(each.second.outcomes, turn);
        return isOver;
    });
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
