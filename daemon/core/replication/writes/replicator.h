// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/replica/acceptor.h"
#include "daemon/core/replication/writes/history_writer.h"
#include "daemon/core/replication/voting/leases.h"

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
    LinkId link = 0;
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
///                              Spreading                               end
///                                  |
///                                  v
///                   "done" if enough members hold it, "unknown" if they cannot in time
///
/// An answer names a majority only if no member with a lease lacks the write: the copies of a
/// majority must *count*, see Leases. A write without `w` waits for that as long as it can happen.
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
    Replicator(const NodeContext &node, HybridClock &clock, Acceptor &acceptor, Leases &leases)
        : Part(node)
        , m_clock(clock)
        , m_acceptor(acceptor)
        , m_leases(leases)
    {
    }

    /// Stamps plain writes, and appends them together. A single write is a group of
    /// one. All must have one Placement::groupOf(). The caller has checked that this node may
    /// coordinate them. \a refusal is called right
    /// before a write is stamped. A refused write does not stop the others. \a hasClocks: this node
    /// has seen the clock of each acknowledged write. Otherwise the answer names no majority.
    using Refusal = std::function<std::optional<WriteOutcome>(const WriteRequest &)>;
    void write(Job<WriteGroup> group, bool hasClocks, const Refusal &refusal, const Turn &turn);
    /// Returns a version above all that this node has seen.
    Version newBallot(Time now) { return {m_clock.next(now, 0), m_node.config.bootId}; }
    /// The same for a write of \a key.
    Version newVersion(const QByteArray &key, Time now);
    /// Writes \a record, whose version a majority has promised, in place of the record \a judged.
    /// \a write has the options. Returns false and stores nothing if this node has seen a newer
    /// record or promise since. \a keepsValue: the judged record has the same value.
    /// \a revisions are for the history of the key. Call appendProposals() in the same turn.
    bool propose(Job<WriteRequest> write, Record record, const std::optional<Record> &judged,
                 bool keepsValue, std::span<const Revision> revisions, const Turn &turn);
    /// Appends the proposals of this turn. Small ones with the same options share a commit and a
    /// push, but each has its own outcome.
    void appendProposals(const Turn &turn);
    [[nodiscard]] const HistoryWriter &history() const { return m_history; }
    /// Pushes what is now stored here to \a recipients. Returns the pushes, or nothing if \a event
    /// does not answer an Append of this replicator.
    std::optional<std::vector<SentPush>>
    committed(const Committed &event, const std::vector<Recipient> &recipients, const Turn &turn);
    /// Returns the records of a write, or group, whose Append is under way, or null.
    [[nodiscard]] const std::vector<Record> *coordinatedAs(Ticket ticket) const;

    /// A member answers a push. \a isIntact: whether it counts, see Standing.
    void acknowledged(LinkId link, const PushAck &ack, bool isIntact, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes that have waited for an exclusion, or for the end of a hold.
    void reviewAll(const Turn &turn);
    /// Answers the writes whose time is up, and calls the members late that keep writes waiting.
    void expire(const Turn &turn);

    /// A group with plain writes that the homes of their keys have to decide.
    struct Outbid
    {
        Job<WriteGroup>::Answer answer = {};
        WriteGroup::Outcome outcomes = {}; ///< The outcomes of the group, if no write was undone.
        std::vector<WriteRequest> writes = {}; ///< The writes that the homes have to decide.
        std::vector<std::size_t> places = {};  ///< Their indexes in `outcomes`.
        qint64 deadlineMs = 0;
    };
    std::vector<Outbid> takeOutbid() { return std::exchange(m_outbid, {}); }

    /// Returns a promise for PurgeWatermark, at most \a wanted, and below each write that has
    /// no answer yet. The clock must be above \a wanted.
    [[nodiscard]] quint64 promise(quint64 wanted);
    /// Whether a write of a client is under way.
    [[nodiscard]] bool hasWrites() const { return !m_pending.empty(); }
    /// Returns the memory that the values of those writes take at each member.
    [[nodiscard]] qint64 unfinishedBytes() const { return m_unfinishedBytes; }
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
    };
    using Members = QVarLengthArray<NodeId, 4>;
    /// A peer that has not acknowledged all pushes of a write yet.
    struct Share
    {
        std::size_t pushes = 0;
        Durability durability = Durability::Sync; ///< The weakest one of its acknowledgements.
        NodeId member = 0;
    };
    /// One write, or a group of them: appended, acknowledged and answered as one.
    struct Pending
    {
        Job<WriteGroup>::Answer answer = {};
        WriteConcern concern = {};
        std::optional<Durability> durability = {};
        std::optional<quint64> deletionClock = {};
        bool isStrong = false; ///< A majority has to store it.
        /// Instead of `answer`, for each record that a majority has to accept. Empty once called.
        std::vector<Job<WriteRequest>::Answer> proposers = {};
        bool mayUseReserve = false;
        bool hasClocks = true;
        State state = State::Storing;
        qint64 sinceMs = 0;                    ///< When it began to wait for the disk.
        std::optional<qint64> majorityMs = {}; ///< When a majority had stored it.
        qint64 deadlineMs = 0;
        Author author = {};
        std::vector<Record> records = {};
        /// The records of their histories. append() moves them to the end of `records`.
        std::vector<Record> history = {};
        std::size_t writeCount = 0; ///< The size of `records` before that.
        /// Version and existence of each write; one that was refused has its whole outcome.
        std::vector<WriteOutcome> outcomes = {};
        WriteOutcome shared = {}; ///< The other fields, which are the same for all writes.
        quint8 partition = 0;     ///< The partition of the first write.
        Members holders = {};     ///< The intact members that have stored it.
        Members damaged = {};     ///< The other members that have.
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

    [[nodiscard]] Pending begin(Job<WriteGroup>::Answer answer, const WriteRequest &first,
                                const Turn &turn) const;
    void stamp(Pending &pending, WriteRequest &&request, bool isAlone, const Turn &turn);
    void append(Pending pending, const Turn &turn);
    [[nodiscard]] bool mayJoin(const Pending &group, const Pending &next,
                               const Record &record) const;
    std::vector<SentPush> push(Writes::iterator write, const std::vector<Recipient> &recipients,
                               const Turn &turn);
    void updateReplicas(Pending &pending) const;
    [[nodiscard]] Members lackingVoters(const Pending &pending) const;
    [[nodiscard]] bool hasHope(const Pending &pending, qint64 nowMs) const;
    [[nodiscard]] int acceptedBy(const Pending &pending, const std::set<NodeId> &outbidAt) const;
    std::optional<int> answerAccepted(Pending &pending, bool hasCopies, const Turn &turn) const;
    void proceed(Writes::iterator write, const Turn &turn);
    void handOver(Pending &pending);
    void handOverDeletions(Job<WriteGroup> group, const Turn &turn);
    void remove(Writes::iterator write);
    static WriteGroup::Outcome takeOutcomes(Pending &pending, WriteOutcome::Status status,
                                            const QByteArray &detail);
    static void answer(Pending &pending, WriteOutcome::Status status, const QByteArray &detail,
                       const Turn &turn);

    HybridClock &m_clock;
    Acceptor &m_acceptor;
    Leases &m_leases;
    HistoryWriter m_history{m_node, m_clock, m_acceptor};
    std::vector<Pending> m_proposals; ///< The proposals of this turn.
    Writes m_pending;
    qint64 m_unfinishedBytes = 0;
    std::vector<Outbid> m_outbid;
    std::map<quint64, Awaited> m_awaited; ///< Pushes that a write waits for.
    quint64 m_purgePromise = 0;           ///< The greatest result of promise().
    std::multiset<quint64>
        m_handedOver; ///< The oldest clock of each group that homes still decide.
};

} // namespace dynakv::core
