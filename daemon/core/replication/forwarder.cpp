// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/forwarder.h"

namespace dynakv::core {
namespace {

constexpr std::size_t kIncomingMax = 10'000;
constexpr qsizetype kIncomingBytesMax = qsizetype{64} << 20;
/// Time for the home's answer to arrive, beyond the time-out of the write.
constexpr qint64 kReturnMs = 250;

} // namespace

void Forwarder::forward(const Asked<WriteRequest> &write, const MemberRecord &home, LinkId link,
                        const Turn &turn)
{
    const quint64 id = ++m_ids;
    m_outgoing.emplace(id, Outgoing{write,
                                    home.api.toString(),
                                    link,
                                    turn.now.monoMs + write.what.timeoutMs + kReturnMs,
                                    {}});
    turn.send(link, ForwardedWrite{id, write.what, home.id});
}

std::optional<Asked<WriteRequest>> Forwarder::receive(LinkId link, const ForwardedOutcome &outcome,
                                                      const Turn &turn)
{
    using Status = WriteOutcome::Status;
    const auto it = m_outgoing.find(outcome.id);
    if (it == m_outgoing.end() || it->second.link != link || it->second.done)
        return std::nullopt;
    const Status status = outcome.outcome.status;
    if (status == Status::Done && !holds(it->second.what.key, outcome.outcome.version)) {
        it->second.done = outcome.outcome;
        m_awaited.emplace(it->second.what.key, outcome.id);
        return std::nullopt;
    }
    Outgoing write = std::move(m_outgoing.extract(it).mapped());
    write.what.timeoutMs = static_cast<int>(write.deadlineMs - kReturnMs - turn.now.monoMs);
    const bool isRefused =
        status == Status::NotReady || status == Status::NoSpace || status == Status::ClockOff;
    // Not for the writes of a group, which must keep their order.
    if (isRefused && write.asker == Asker::Client && write.what.timeoutMs > 0)
        return write;
    answer(write, outcome.outcome, turn);
    return std::nullopt;
}

/// Answers a write that was forwarded. If it was passed on for another member, that one gets the
/// record first, because the home may not reach it.
void Forwarder::answer(const Outgoing &write, WriteOutcome outcome, const Turn &turn)
{
    const bool isForPeer = write.asker == Asker::Forwarder;
    const LinkId peer = isForPeer ? m_incoming.at(write.request).link : 0;
    if (peer != 0 && outcome.status == WriteOutcome::Status::Done) {
        if (auto record = m_records.find(write.what.key))
            turn.send(peer, Push{++m_ids, {*std::move(record)}});
    }
    // The reason is one of the home: its disk is full, for example, not this node's.
    if (!outcome.detail.isEmpty() && !isForPeer)
        outcome.detail = write.home + ", which judges this write, says: " + outcome.detail;
    turn.answer(write.replyTo(), std::move(outcome));
}

void Forwarder::stored(const Record &record, const Turn &turn)
{
    auto [at, end] = m_awaited.equal_range(record.key);
    while (at != end) {
        const auto write = m_outgoing.find(at->second);
        if (write->second.done->version > record.version) {
            ++at;
            continue;
        }
        answer(write->second, *write->second.done, turn);
        m_outgoing.erase(write);
        at = m_awaited.erase(at);
    }
}

std::optional<RequestId> Forwarder::accept(LinkId link, const ForwardedWrite &write)
{
    const qsizetype bytes = write.write.key.size() + write.write.value.size();
    if (m_incoming.size() >= kIncomingMax || m_incomingBytes + bytes > kIncomingBytesMax)
        return std::nullopt;
    const RequestId request = ++m_lastIncoming;
    m_incoming.emplace(request, Incoming{link, write.id, bytes});
    m_incomingBytes += bytes;
    return request;
}

void Forwarder::answered(RequestId request, WriteOutcome outcome, const Turn &turn)
{
    const auto write = m_incoming.extract(request);
    m_incomingBytes -= write.mapped().bytes;
    if (write.mapped().link != 0)
        turn.send(write.mapped().link, ForwardedOutcome{write.mapped().id, std::move(outcome)});
}

void Forwarder::linkLost(LinkId link, const Turn &turn)
{
    for (auto &[request, write] : m_incoming) {
        if (write.link == link)
            write.link = 0; // The write continues. Its outcome is not sent.
    }
    std::erase_if(m_outgoing, [&, this](const auto &each) {
        // A write that is done stays done. Its record can still arrive from another member.
        if (each.second.link != link || each.second.done)
            return false;
        answerUnknown(each.second, "the node where this key is at home was lost on the way", turn);
        return true;
    });
}

void Forwarder::expire(const Turn &turn)
{
    std::erase_if(m_awaited, [&, this](const auto &each) {
        const auto write = m_outgoing.find(each.second);
        if (turn.now.monoMs < write->second.deadlineMs &&
            !holds(each.first, write->second.done->version))
            return false;
        answer(write->second, *write->second.done, turn);
        m_outgoing.erase(write);
        return true;
    });
    std::erase_if(m_outgoing, [&, this](const auto &each) {
        if (each.second.done || turn.now.monoMs < each.second.deadlineMs)
            return false;
        answerUnknown(each.second, "the node where this key is at home did not answer in time",
                      turn);
        return true;
    });
}

bool Forwarder::holds(const QByteArray &key, const Version &version) const
{
    const auto stamp = m_records.stampOf(key);
    return stamp && stamp->version >= version;
}

void Forwarder::answerUnknown(const Outgoing &write, const char *why, const Turn &turn)
{
    WriteOutcome outcome;
    outcome.status = WriteOutcome::Status::TooFewReplicas;
    outcome.detail = why;
    turn.answer(write.replyTo(), outcome);
}

} // namespace dynakv::core
