// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/note_relay.h"

#include <span>

namespace dynakv::cluster {

void NoteRelay::Missed::add(const QByteArray &topic)
{
    if (topics.size() < core::kNotesMax)
        topics.insert(topic);
    hasOthers |= !topics.contains(topic);
}

void NoteRelay::setView(const core::ClusterView &view)
{
    std::map<core::NodeId, Peer> before = std::exchange(m_peers, {});
    for (const core::MemberView &member : view.members) {
        if (member.isSelf || member.state == core::MemberState::Left)
            continue;
        m_peers.insert(before.extract(member.id));
        m_peers.try_emplace(member.id);
    }
}

void NoteRelay::add(const core::Note &note, core::Broadcaster::TakeAnswers done, qint64 nowMs)
{
    constexpr qsizetype kOverheadBytes = 128;
    const std::shared_ptr<Answers> answers(new Answers, [done = std::move(done)](Answers *all) {
        const std::unique_ptr<Answers> owned(all);
        done(std::move(*owned));
    });
    Queued queued{std::make_shared<const core::Note>(note), note.body.size() + kOverheadBytes,
                  nowMs};
    for (const QByteArray &topic : note.topics)
        queued.bytes += topic.size() + kOverheadBytes;
    for (auto &[member, peer] : m_peers) {
        while (!peer.waiting.empty() && peer.waitingBytes + queued.bytes > kBytesMax)
            miss(peer, takeFirst(peer));
        queued.answers = peer.isLate || m_linkTo(member) == 0 ? nullptr : answers;
        peer.waiting.push_back(queued);
        peer.waitingBytes += queued.bytes;
        sendNext(member, peer, nowMs);
    }
}

NoteRelay::Queued NoteRelay::takeFirst(Peer &peer)
{
    Queued first = std::move(peer.waiting.front());
    peer.waiting.pop_front();
    peer.waitingBytes -= first.bytes;
    return first;
}

void NoteRelay::miss(Peer &peer, const Queued &queued)
{
    for (const QByteArray &topic : queued.note->topics)
        peer.missed.add(topic);
}

void NoteRelay::sendNext(core::NodeId member, Peer &peer, qint64 nowMs)
{
    if (peer.sent || (peer.waiting.empty() && peer.missed.topics.empty()))
        return;
    const core::LinkId link = m_linkTo(member);
    if (link == 0)
        return;
    Batch &batch =
        peer.sent.emplace(Batch{++m_ids, link, nowMs, {}, std::exchange(peer.missed, {})});
    core::NotesRequest request{.id = batch.id, .hasMissedOthers = batch.missed.hasOthers};
    for (const QByteArray &topic : batch.missed.topics)
        request.missedTopics.push_back({topic});
    for (qsizetype bytes = 0; !peer.waiting.empty() && bytes < core::kPushBytesTarget &&
                              batch.notes.size() < core::kNotesMax;) {
        const Queued &queued = batch.notes.emplace_back(takeFirst(peer));
        request.bodies.push_back({queued.note->body});
        bytes += queued.bytes;
        if (queued.note->topics.empty())
            break; // The answers to two questions may not fit into one frame.
    }
    m_send(link, request);
}

void NoteRelay::receive(core::NodeId member, const core::NotesReply &reply, qint64 nowMs)
{
    const auto at = m_peers.find(member);
    if (at == m_peers.end() || !at->second.sent || at->second.sent->id != reply.id)
        return;
    Peer &peer = at->second;
    const std::vector<Queued> &notes = peer.sent->notes;
    for (std::size_t i = 0; i < std::min(notes.size(), reply.answers.size()); ++i) {
        if (notes[i].answers)
            notes[i].answers->push_back(reply.answers[i].bytes);
    }
    peer.sent.reset();
    peer.isLate = false;
    sendNext(member, peer, nowMs);
}

void NoteRelay::tick(qint64 nowMs)
{
    for (auto &[member, peer] : m_peers) {
        if (peer.sent &&
            (peer.sent->link != m_linkTo(member) || nowMs - peer.sent->sentMs >= kAgeMsMax)) {
            for (const Queued &queued : peer.sent->notes)
                miss(peer, queued);
            for (const QByteArray &topic : peer.sent->missed.topics)
                peer.missed.add(topic);
            peer.missed.hasOthers |= peer.sent->missed.hasOthers;
            peer.sent.reset();
        }
        while (!peer.waiting.empty() && nowMs - peer.waiting.front().sinceMs >= kAgeMsMax)
            miss(peer, takeFirst(peer));
        sendNext(member, peer, nowMs);
        // Without a batch under way, notes wait only for a link.
        const bool isLate =
            peer.sent ? nowMs - peer.sent->sentMs >= kPatienceMs : !peer.waiting.empty();
        if (!isLate || std::exchange(peer.isLate, true))
            continue;
        for (Queued &queued : peer.waiting)
            queued.answers.reset();
        for (Queued &queued : peer.sent ? peer.sent->notes : std::span<Queued>())
            queued.answers.reset();
    }
}

} // namespace dynakv::cluster
