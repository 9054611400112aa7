// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/acceptor.h"

#include <QVarLengthArray>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace dynakv::core {

/// A member that writes are pushed to.
struct Recipient
{
    /// Whether a write that wants every reachable member waits for this one.
    enum class Pace : quint8 {
        Silent, ///< Not heard lately: no.
        Slow,   ///< It does not keep up: only while no other member has the write.
        Prompt, ///< Yes. After kKeepUpMs it is treated as Slow.
    };
    LinkId link = 0;
    Pace pace = Pace::Prompt;
    NodeId member = 0;
};

/// A push that was sent.
struct SentPush
{
    LinkId link = 0;
    quint64 id = 0;
    std::vector<QByteArray> keys = {};
};

/// Coordinates writes: stamps them, appends them here, pushes them to the other members, counts who
/// has them durably, and answers. A write has one version, and is in one State:
///
///     default write ---------------+
///     w=quorum --> ClockRound -----+
///     update ----> UpdateJudge ----+
///                                  v
///          error <-- disk fails - Storing -- time-out: "unknown" --> Abandoned
///                                  | stored here: push                  | stored here: push
///                                  v                                    v
///                              Spreading -- kKeepUpMs --> Late         end
///                                  |                       |
///                                  +-----------+-----------+
///                                              v
///                   "done" if enough members hold it, "unknown" if they cannot in time
///
/// If a majority holds a plain write, but promises keep it from accepting it, an update may undo
/// the write. Then it is not answered here, see takeOutbid().
///
/// Learners get the pushes too. Acknowledgements count by the layout at the time of the answer.
///
/// Pushes that a link loses are not repeated here: hints and anti-entropy do that. Bounded by its
/// callers: writes in flight by the driver, pushes by the link's queue.
class Replicator : Part
{
public:
    /// A member that takes longer to store a write does not keep up.
    static constexpr qint64 kKeepUpMs = 250;

    Replicator(NodeContext &node, Acceptor &acceptor)
        : Part(node)
        , m_acceptor(acceptor)
    {
    }

    /// Stamps plain writes, and appends them together. A single write is a group of
    /// one. All must have one Placement::groupOf(). The caller has checked that this node may
    /// coordinate them. \a refusal is called right
    /// before a write is stamped. A refused write does not stop the others.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &)>;
    void write(Job<WriteGroup> group, const Refusal &refusal, const Turn &turn);
    /// Returns a version above all that this node has seen.
    Version newBallot(Time now) { return {m_node.clock.next(now, 0), m_node.config.bootId}; }
    /// The same for a write of \a key.
    Version newVersion(const QByteArray &key, Time now);
    /// Writes \a record, whose version a majority has promised, in place of the version \a judged.
    /// \a write has the options. Returns false and stores nothing if this node has seen a newer
    /// record or promise since. \a keepsValue: the judged record has the same value.
    bool propose(const Job<WriteGroup> &write, Record record, const Version &judged,
                 bool keepsValue, const Turn &turn);
    /// Pushes what is now stored here to \a recipients. Returns the pushes, or nothing if \a event
    /// does not answer an Append of this replicator.
    std::optional<std::vector<SentPush>>
    committed(const Committed &event, const std::vector<Recipient> &recipients, const Turn &turn);
    /// Returns the records of a write, or group, whose Append is under way, or null.
    [[nodiscard]] const std::vector<Record> *coordinatedAs(Ticket ticket) const;

    /// A member answers a push. \a isSound: whether it counts, see Standing.
    void acknowledged(LinkId link, const PushAck &ack, bool isSound, const Turn &turn);
    /// The member on \a link is silent. Writes no longer wait for it.
    void stopWaitingFor(LinkId link, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes whose time is up. Returns the links whose members did not keep up.
    std::set<LinkId> expire(const Turn &turn);

    /// A group that is stored, but with plain writes that the homes of their keys have to decide.
    struct Outbid
    {
        Job<WriteGroup>::Answer answer = {};
        WriteGroup::Outcome outcomes = {};     ///< Of the group, if no write was undone.
        std::vector<WriteRequest> writes = {}; ///< For the homes.
        std::vector<std::size_t> places = {};  ///< Their indexes in `outcomes`.
        qint64 deadlineMs = 0;
    };
    std::vector<Outbid> takeOutbid() { return std::exchange(m_outbid, {}); }

    /// Returns a promise for PurgeWatermark, at most \a wanted. The clock must be above \a wanted.
    [[nodiscard]] quint64 promise(quint64 wanted, qint64 nowMs);
    /// Whether a write of a client is under way.
    [[nodiscard]] bool hasWrites() const { return !m_pending.empty(); }
    /// Whether one with a ticket up to \a last is.
    [[nodiscard]] bool hasWritesUpTo(Ticket last) const
    {
        return hasWrites() && m_pending.begin()->first <= last;
    }
    /// Returns for how long the oldest write or push has waited for the disk. 0: none does.
    [[nodiscard]] qint64 diskWaitMs(qint64 nowMs) const;

private:
    enum class State : quint8 {
        Storing,   ///< It waits for this node's disk.
        Abandoned, ///< The same, but the client has been answered.
        Spreading, ///< It waits for other members.
        Late,      ///< The same, but no longer for every reachable member.
    };
    /// A peer that has not acknowledged all pushes of a write yet.
    struct Share
    {
        std::size_t pushes = 0;
        Durability durability = Durability::Sync; ///< The weakest one of its acknowledgements.
        Recipient::Pace pace = Recipient::Pace::Silent;
        NodeId member = 0;
    };
    /// One write, or a group of them: appended, acknowledged and answered as one.
    struct Pending
    {
        Job<WriteGroup>::Answer answer = {};
        WriteConcern concern = {};
        std::optional<Durability> durability = {};
        std::optional<quint64> asOfClock = {};
        bool isStrong = false;   ///< A majority has to store it.
        bool isProposal = false; ///< A majority has to accept it.
        State state = State::Storing;
        qint64 sinceMs = 0; ///< When it began to wait for the disk, or for other members.
        qint64 deadlineMs = 0;
        std::vector<Record> records = {};
        /// Version and existence of each write; one that was refused has its whole outcome.
        std::vector<WriteOutcome> outcomes = {};
        WriteOutcome shared = {}; ///< The other fields, which are the same for all writes.
        quint8 partition = 0;     ///< Of the first write.
        QVarLengthArray<NodeId, 4> holders = {}; ///< The members that have stored it.
        std::map<LinkId, Share> shares = {};
        std::pair<quint64, quint64> pushIds = {}; ///< Above the first, up to the second.
        /// The members that do not accept a record, by its index in `records`.
        std::map<std::size_t, std::set<NodeId>> outbidAt = {};
    };
    using Writes = std::map<Ticket, Pending>;
    struct Awaited
    {
        LinkId link = 0;
        Ticket write = 0;
        std::size_t firstRecord = 0; ///< Index in Pending::records.
    };

    /// A deletion by prefix may continue for this long after its last write, see `asOfClock`.
    static constexpr qint64 kAsOfMs = 60'000;

    [[nodiscard]] Pending begin(Job<WriteGroup>::Answer answer, const WriteRequest &first,
                                const Turn &turn) const;
    void stamp(Pending &pending, WriteRequest &&asked, bool isAlone, const Turn &turn);
    void append(Pending pending, bool mayUseReserve, const Turn &turn);
    std::vector<SentPush> push(Writes::iterator write, const std::vector<Recipient> &recipients,
                               const Turn &turn);
    void updateReplicas(Pending &pending, int members) const;
    [[nodiscard]] bool waitsForReachable(const Pending &pending) const;
    [[nodiscard]] int acceptedBy(const Pending &pending, const std::set<NodeId> &outbidAt) const;
    void proceed(Writes::iterator write, const Turn &turn);
    void handOver(Pending &pending, const Turn &turn);
    static WriteGroup::Outcome takeOutcomes(Pending &pending, WriteOutcome::Status status,
                                            const QByteArray &detail);
    static void answer(Pending &pending, WriteOutcome::Status status, const QByteArray &detail,
                       const Turn &turn);

    Acceptor &m_acceptor;
    Writes m_pending;
    std::vector<Outbid> m_outbid;
    std::map<quint64, Awaited> m_awaited;    ///< Pushes that a write waits for.
    quint64 m_purgePromise = 0;              ///< The greatest result of promise().
    std::map<quint64, qint64> m_asOfUntilMs; ///< Clocks that a deletion by prefix may still use.
};

} // namespace dynakv::core
