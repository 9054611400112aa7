// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/doubts.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <vector>

namespace dynakv::core {

/// One anti-entropy session with one peer, led by this node.
///
/// It compares the roots of the 256 partitions, then the leaves of those that differ, then the
/// stamps in the leaves that differ. It fetches the records that are newer there, and pushes those
/// that are newer here. If this node has no records in a leaf, the peer sends records instead of
/// stamps.
///
/// Only partitions are compared for which the peer is a voter. If this node has no
/// role for one, it only gives. A new layout ends the session.
///
/// Memory is limited on both sides: at most kOpenPartitionsMax partitions are compared at a time,
/// and each has one message under way. No call looks at more than kVisitsMax records.
class SyncSession : Part
{
public:
    static constexpr qint64 kReplyMsMax = 10'000; ///< It fails after this time without progress.
    /// Extra time while the link is busy: enough for 16 MiB at 150 kbit/s.
    static constexpr qint64 kBusyMsMax = 900'000;
    /// A node that catches up or lacks a lease only needs to fetch, unless Terms::mustGive is set.
    /// After this time it postpones the records that it has not given yet. So a slow peer does not
    /// hold it up.
    static constexpr qint64 kGivingMsMax = 3000;
    static constexpr int kOpenPartitionsMax = 32;

    enum class State : quint8 {
        Running,
        Complete,
        Full, ///< Ended, but this node lacks records: it has no space for them.
        Failed,
    };
    /// What this node's state means for the anti-entropy session.
    struct Terms
    {
        quint64 promise = 0;     ///< See PurgeWatermark.
        qint64 expiredMs = 0;    ///< See PurgeBound.
        quint64 membersHash = 0; ///< The members that the promise is for.
        /// It has lost records, and may hold values whose delete is among them.
        bool isRepairing = false;
        /// It needs the peer's promise, to know above which clock it has to stamp.
        bool needsPromise = false;
        NodeId peer = 0;
        /// A repair or a move waits until the peer has its records.
        bool mustGive = false;
        bool isForReads = false;  ///< A lease or a request waits until this node has the records.
        bool onlyFetches = false; ///< The peer gets the records of this node later, or as hints.
        Doubts *doubts = nullptr; ///< Set if it was retired. It outlives the session.
    };
    struct Totals
    {
        int differing = 0;   ///< Partitions whose roots differed at the start.
        qint64 fetched = 0;  ///< Records stored here.
        qint64 pushed = 0;   ///< Records that the peer has stored.
        qint64 declined = 0; ///< Records that the peer has refused, or that were postponed.
        qint64 refused = 0;  ///< Fetched records that this node has not stored. Any means Full.
    };

    /// Adds the ticket of each of its Appends to \a appends.
    SyncSession(const NodeContext &node, Links &links, LinkId link, const Terms &terms,
                std::set<Ticket> &appends)
        : Part(node)
        , m_links(links)
        , m_link(link)
        , m_terms(terms)
        , m_appends(appends)
    {
    }

    void start(const Turn &turn);
    void handle(const RootsReply &reply, const Turn &turn);
    void handle(const LeavesReply &reply, const Turn &turn);
    void handle(const StampsReply &reply, const Turn &turn);
    void handle(const FetchReply &reply, const Turn &turn);
    void handle(const PushAck &ack, const Turn &turn);
    /// Returns false if \a event does not answer an Append of this session.
    bool committed(const Committed &event, const Turn &turn);
    /// Returns false if \a event does not answer a Resume of this session.
    bool resumed(const Resumed &event, const Turn &turn);
    void tick(const Turn &turn);
    void linkWasBusy() { m_progress.busyMs += kTickMs; }

    [[nodiscard]] State state() const { return m_state; }
    /// Whether it has ended after all partitions, with or without space for the records.
    [[nodiscard]] bool hasVisitedAll() const
    {
        return m_state == State::Complete || (m_state == State::Full && m_open.empty());
    }
    /// Whether it has left records for the next anti-entropy session, see kGivingMsMax.
    [[nodiscard]] bool hasPostponed() const { return m_terms.onlyFetches && m_totals.declined > 0; }
    [[nodiscard]] LinkId link() const { return m_link; }
    [[nodiscard]] const Terms &terms() const { return m_terms; }
    [[nodiscard]] const RootsReply &theirs() const { return m_theirs; }
    [[nodiscard]] const Totals &totals() const { return m_totals; }

private:
    enum class Step : quint8 { Leaves, Stamps, Fetch, Append, Push, Resume };
    struct Partition
    {
        quint8 number = 0;
        LeafSet leaves = {};
        bool isEmptyHere = false;          ///< This node has no records in these leaves.
        QByteArray after = {};             ///< The last key that was compared.
        bool hasMore = true;               ///< The peer has more keys behind `end`.
        bool isComparing = false;          ///< A slice of stamps is being compared.
        QByteArray end = {};               ///< End of that slice. Empty: the last key.
        std::vector<KeyStamp> theirs = {}; ///< The peer's stamps in the slice.
        std::size_t their = 0;             ///< How many of them were compared.
        std::vector<Record> brought = {};  ///< Records that came instead of stamps.
        std::deque<QByteArray> wanted = {};
        std::deque<QByteArray> given = {};
        /// Keys for renew(), and whether the peer has no record of them.
        std::deque<std::pair<QByteArray, bool>> renewed = {};
        qint64 givenOut = 0;      ///< Records in the Push under way.
        bool isFetched = false;   ///< The Append under way has records of the peer.
        quint64 awaited = 0;      ///< Id of the message or Append under way.
        Step step = Step::Leaves; ///< What that one is for.
    };
    using Partitions = std::map<quint8, Partition>;

    Partitions::iterator take(quint64 id, Step step, const Turn &turn);
    quint64 await(Partition &partition, Step step);
    void append(Partition &partition, Append effect, const Turn &turn);
    void proceed(Partitions::iterator at, const Turn &turn);
    void openNext(const Turn &turn);
    void fetch(Partition &partition, const Turn &turn);
    void takeBrought(Partitions::iterator at, const Turn &turn);
    void store(Partitions::iterator at, std::vector<Record> records, const Turn &turn);
    void noteUnstored(quint8 number);
    [[nodiscard]] bool takesNewKeys() const;
    [[nodiscard]] bool isNews(quint8 number, const Record &record) const;
    void doPiece(Partitions::iterator at, const Turn &turn);
    void give(Partition &partition, const Turn &turn);
    void renew(Partition &partition, const Turn &turn);
    void sortOwn(Partition &partition, const KeyStamp &my, bool isUnknownThere) const;
    void compareSlice(quint8 number, Partition &partition);
    bool isWellFormed(quint8 number, const Partition &partition, const StampsReply &reply) const;
    [[nodiscard]] bool isPurgedThere(const Record &record) const
    {
        return isPurgeable(record, {m_theirWatermark, m_terms.expiredMs});
    }
    void fail() { m_state = State::Failed; }

    Links &m_links;
    LinkId m_link;
    Terms m_terms;
    std::set<Ticket> &m_appends;
    State m_state = State::Running;
    bool m_isDiskFull = false; ///< The disk has refused records. Only deletes are fetched then.
    Totals m_totals;
    qint64 m_beganMs = 0;
    struct Progress
    {
        qint64 lastMs = 0;
        qint64 busyMs = 0; ///< How long the link has been busy since then.
    };
    Progress m_progress = {};
    quint64 m_rootsRequest = 0;
    RootsReply m_theirs = {};
    quint64 m_theirWatermark = 0; ///< The greatest one in any reply.
    std::deque<quint8> m_waiting; ///< Differing partitions that were not begun yet.
    Partitions m_open;
};

} // namespace dynakv::core
