// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/forwarder.h"

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

/// Limit for the writes of peers. Each counts with kOverheadBytes more, which limits their number.
constexpr qsizetype kIncomingBytesMax = qsizetype{64} << 20;
constexpr qsizetype kOverheadBytes = 4096;
/// Time for the home's answer to arrive, beyond the time-out of the write.
constexpr qint64 kReturnMs = 250;

} // namespace

void Forwarder::forward(Job<WriteRequest> write, NodeId home, LinkId link, bool mayReturn,
                        const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + write.what.timeoutMs + kReturnMs;
    turn.send(link, ForwardedWrite{++m_node.ids, write.what, home});
    m_outgoing.emplace(m_node.ids, Outgoing{std::move(write), link, deadlineMs, mayReturn});
}

std::optional<Job<WriteRequest>> Forwarder::receive(LinkId link, const ForwardedOutcome &outcome,
                                                    const Turn &turn)
{
    const auto it = m_outgoing.find(outcome.id);
    if (it == m_outgoing.end() || it->second.link != link)
        return std::nullopt;
    Outgoing write = std::move(m_outgoing.extract(it).mapped());
    write.outcome = outcome.outcome;
    write.what.timeoutMs = static_cast<int>(write.deadlineMs - kReturnMs - turn.now.monoMs);
    const Status status = write.outcome.status;
    const bool isRefused =
        status == Status::NotReady || status == Status::NoSpace || status == Status::ClockOff;
    if (isRefused && write.mayReturn && write.what.timeoutMs > 0)
        return write;
    const bool isEverywhere = write.what.concern.kind == WriteConcern::Kind::Reachable;
    if (status == Status::Done && !isEverywhere && !isStored(write))
        m_done.emplace(QByteArray(write.what.key), std::move(write));
    else
        write.answer(write.outcome, turn);
    return std::nullopt;
}

void Forwarder::stored(const Record &record, const Turn &turn)
{
    for (auto [at, end] = m_done.equal_range(record.key); at != end;) {
        if (const auto write = at++; write->second.outcome.version <= record.version) {
            write->second.answer(write->second.outcome, turn);
            m_done.erase(write);
        }
    }
}

std::optional<Job<WriteRequest>> Forwarder::accept(LinkId link, const ForwardedWrite &write,
                                                   const Turn &turn)
{
    const qsizetype bytes = write.write.key.size() + write.write.value.size() + kOverheadBytes;
    if (m_incomingBytes + bytes > kIncomingBytesMax) {
        const char *const why =
            "a node that judges or passes on this write has too much to do; try again";
        turn.send(link, ForwardedOutcome{write.id, refusalOf(write.write, why)});
        return std::nullopt;
    }
    m_incomingBytes += bytes;
    const bool isPassedOn = m_node.links.isLinked(write.home);
    const auto answer = [=, this](WriteOutcome outcome, const Turn &later) {
        m_incomingBytes -= bytes;
        if (!m_node.links.all().contains(link))
            return;
        // The home may not reach the peer, so the peer gets the record from this node.
        if (isPassedOn && outcome.status == Status::Done) {
            if (auto record = m_node.records.find(write.write.key))
                later.send(link, Push{++m_node.ids, {*std::move(record)}});
        }
        if (!outcome.detail.isEmpty())
            outcome.detail.prepend(m_node.members.self().api.toString() + " says: ");
        later.send(link, ForwardedOutcome{write.id, std::move(outcome)});
    };
    return Job<WriteRequest>{write.write, answer};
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
        const bool isOver = isLate(each.second) || isStored(each.second);
        if (isOver)
            each.second.answer(each.second.outcome, turn);
        return isOver;
    });
    giveUp(isLate, "did not answer in time", turn);
}

bool Forwarder::isStored(const Outgoing &write) const
{
    return m_node.records.stateOf(write.what.key, 0).version >= write.outcome.version;
}

/// Answers the writes for which \a isLost is true: their outcome is unknown.
void Forwarder::giveUp(const std::function<bool(const Outgoing &)> &isLost, const QByteArray &why,
                       const Turn &turn)
{
    const WriteOutcome unknown{.status = Status::TooFewReplicas,
                               .detail = "the node where this key is at home " + why};
    std::erase_if(m_outgoing, [&](const auto &each) {
        if (!isLost(each.second))
            return false;
        each.second.answer(unknown, turn);
        return true;
    });
}

} // namespace dynakv::core
