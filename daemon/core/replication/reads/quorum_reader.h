// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/replica/acceptor.h"
#include "daemon/core/replication/voting/leases.h"

#include <QVarLengthArray>

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace dynakv::core {

/// Asks a majority to promise \a ballot, and for the newest record: phase 1 of Paxos.
struct PromiseRequest
{
    QByteArray key = {};
    Version ballot = {};
    bool isForUpdate = false; ///< See Prepare.
    int timeoutMs = 0;
    /// See ReadRequest. The ballot is then zero, which no member promises, so this only reads.
    std::optional<Version> expected = {};
};

/// The result of a read or of a PromiseRequest.
struct Found
{
    ReadRequest read = {};
    qint64 deadlineMs = 0;
    ReadOutcome outcome = {};
    /// The ballot, if a majority has promised it and the record is below it.
    std::optional<Version> promised = {};
};
using ReadJob = Job<ReadRequest, Found>;
using PromiseJob = Job<PromiseRequest, Found>;
using Question = std::variant<ReadJob, PromiseJob>;

/// Reads that must not be answered from this node's table alone. Members are asked for the version
/// that they hold. When enough have answered, the client gets the newest record, from this node's
/// table or from the member that has it. Members with an older version are sent the record too
/// (read repair).
///
/// A strong read waits for that repair until the record is *settled*: a majority has accepted it
/// (Attiya, Bar-Noy and Dolev 1995), or every member holds it and stores nothing else.
///
/// Only members that hold everything they have acknowledged count. So a majority that was written
/// and one that is read have a member in common. A plain read needs a majority too, or one
/// member with a lease. If the members that can answer are too few for that, it is *stale*.
///
/// A node without the partition asks the first member for the record itself. If one answer is
/// enough, it asks the others only when that member fails, has no lease or is slow.
///
/// A PromiseRequest finds the newest record in the same way. With the promises of a majority, it
/// does not wait until the record is settled.
///
/// The driver limits the number of reads, this class the bytes that are fetched at a time.
class QuorumReader : Part
{
public:
    QuorumReader(const NodeContext &node, Acceptor &acceptor, const Leases &leases)
        : Part(node)
        , m_acceptor(acceptor)
        , m_leases(leases)
    {
    }

    /// \a links: to the voters of the key that are caught up, the best first. \a isReady: whether
    /// this node is such a voter.
    void ask(Question question, const std::vector<LinkId> &links, bool isReady, const Turn &turn);
    /// Sends the prepares of this turn.
    void sendPrepares(const Turn &turn);
    /// Takes out the questions that are under way, each with the time it has left.
    std::vector<Question> takeAll(qint64 nowMs);
    void answered(LinkId link, const CopyReply &reply, const Turn &turn);
    void answered(LinkId link, const Promise &promise, const Turn &turn);
    void answered(LinkId link, const FetchReply &reply, const Turn &turn);
    void answered(LinkId link, const PushAck &ack, const Turn &turn);
    /// Answers the reads that have ended. Their answers may begin new ones. Returns false if there
    /// were none.
    bool deliver(const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the reads whose time is up.
    void expire(const Turn &turn);

private:
    struct Fetch
    {
        LinkId link = 0;
        qint64 bytes = 0;
        qint64 dueMs = 0; ///< When another member is asked for it. 0: not set yet.
    };
    enum class Repair : quint8 { None, Sent, Accepted, Refused };
    struct Answer : CopyReply
    {
        bool isPromised = false;
        Repair repair = Repair::None;
    };
    struct Open : Found
    {
        ReadJob::Answer answer = {};
        qint64 beganMs = 0;
        std::optional<PromiseRequest> promise = {}; ///< Nothing for a read.
        QVarLengthArray<LinkId, 4> awaited = {};    ///< Asked for their version.
        std::map<LinkId, Answer> answers = {};
        std::optional<Fetch> fetch = {};
        /// The stamp of the record in the outcome, once that is known.
        std::optional<Stamp> chosen = {};
        std::vector<LinkId> spares = {}; ///< Not asked yet.
    };
    using Reads = std::map<quint64, Open>;

    void begin(ReadJob read, const std::vector<LinkId> &links, bool isReady, const Turn &turn);
    void begin(PromiseJob job, const std::vector<LinkId> &links, bool isReady, const Turn &turn);
    Reads::iterator open(ReadJob read, qint64 nowMs);
    static Question questionOf(Open open, qint64 nowMs);
    void take(LinkId link, Answer answer, const Turn &turn);
    void askSpares(Reads::iterator at, const Turn &turn);
    void beginAgain(Reads::iterator at, const Turn &turn);
    [[nodiscard]] std::optional<Record> ownRecord(const QByteArray &key) const;
    [[nodiscard]] bool reaches(const Stamp &newest, const Version &version) const;
    [[nodiscard]] bool mayHearMore(const Open &open, qint64 nowMs) const;
    void proceed(Reads::iterator at, const Turn &turn);
    static bool isLate(Open &open, qint64 nowMs);
    void fetch(Reads::iterator at, LinkId from, const Turn &turn);
    void endFetch(Open &open);
    void choose(Reads::iterator at, std::optional<Record> newest, const Turn &turn);
    void settle(Reads::iterator at, const Turn &turn);
    void finish(Reads::iterator at) { m_ended.push_back(m_reads.extract(at)); }
    void fail(Reads::iterator at, ReadOutcome::Status status, const char *detail);

    Acceptor &m_acceptor;
    const Leases &m_leases;
    Reads m_reads = {}; ///< The reads by the id of their messages.
    Outbox<Prepare> m_prepares = {};
    qint64 m_fetchBytes = 0;
    std::vector<Reads::node_type> m_ended = {};
};

} // namespace dynakv::core
