// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/driver/change_source.h"
#include "daemon/core/broadcaster.h"

#include <deque>
#include <set>

namespace dynakv::cluster {

/// Sends the notes of this node to the other members. A link carries one batch of them at a time,
/// so a flood never fills its queue. The other notes wait here, and are dropped if they are too
/// many or too old. The next batch tells the member their topics.
/// See docs/decisions/0050-publishing.md.
///
/// Times are monotonic. Thread: the node thread.
class NoteRelay
{
public:
    /// A sender does not wait for a member that has owed an answer for so long.
    static constexpr qint64 kPatienceMs = 500;
    static constexpr qint64 kAgeMsMax = 5000;
    /// Limit for the notes that wait for one member. Those of all members share their memory.
    static constexpr qsizetype kBytesMax = qsizetype{16} << 20;

    /// \a linkTo returns the link to a member, or 0.
    NoteRelay(std::function<core::LinkId(core::NodeId)> linkTo, SendMessage send)
        : m_linkTo(std::move(linkTo))
        , m_send(std::move(send))
    {
    }

    void setView(const core::ClusterView &view);
    void add(const core::Note &note, core::Broadcaster::TakeAnswers done, qint64 nowMs);
    void receive(core::NodeId member, const core::NotesReply &reply, qint64 nowMs);
    void tick(qint64 nowMs);

private:
    using Answers = std::vector<QByteArray>;
    struct Queued
    {
        std::shared_ptr<const core::Note> note = {};
        qsizetype bytes = 0;
        qint64 sinceMs = 0;
        /// Null if the sender does not wait for this member. Its last owner gives it to the sender.
        std::shared_ptr<Answers> answers = {};
    };
    struct Missed
    {
        std::set<QByteArray> topics = {};
        bool hasOthers = false;

        void add(const QByteArray &topic);
    };
    struct Batch
    {
        quint64 id = 0;
        core::LinkId link = 0;
        qint64 sentMs = 0;
        std::vector<Queued> notes = {};
        Missed missed = {};
    };
    struct Peer
    {
        std::deque<Queued> waiting = {};
        qsizetype waitingBytes = 0;
        Missed missed = {};
        std::optional<Batch> sent = {};
        bool isLate = false; ///< Until it answers again.
    };

    static Queued takeFirst(Peer &peer);
    static void miss(Peer &peer, const Queued &queued);
    void sendNext(core::NodeId member, Peer &peer, qint64 nowMs);

    std::function<core::LinkId(core::NodeId)> m_linkTo;
    SendMessage m_send;
    std::map<core::NodeId, Peer> m_peers = {};
    quint64 m_ids = 0;
};

} // namespace dynakv::cluster
