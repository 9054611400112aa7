// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/acceptor.h"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace dynakv::core {

/// The result of a read that another part of the node continues with.
struct Found
{
    Asked<ReadRequest> read = {};
    qint64 deadlineMs = 0;
    ReadOutcome outcome = {};
    bool isPromised = false; ///< A majority has promised the ballot, and the record is below it.
};

/// Reads that must not be answered from this node's table alone. Members are asked for the version
/// that they hold. When enough have answered, the client gets the newest record, from this node's
/// table or from the member that has it. Members with an older version are sent the record too
/// (read repair).
///
/// A strong read waits for that repair until the record is *settled*: a majority has accepted it
/// (Attiya, Bar-Noy and Dolev 1995), or every member holds it and stores nothing else.
///
/// Only members that hold everything they have acknowledged count. So a majority that was written
/// and one that is read have a member in common. Members that lack writes of others, for example
/// because their disks are full, are not enough: the read waits for one that keeps up, or for all
/// that can be asked. A member that has not answered for kStalledMs is not waited for.
///
/// The driver limits the number of reads, this class the bytes that are fetched at a time.
class QuorumReader
{
public:
    static constexpr qint64 kStalledMs = 1000;

    /// \a ids numbers messages and is shared with the node, so that a reply names one message.
    QuorumReader(const RecordSource &records, Acceptor &acceptor, quint64 &ids)
        : m_records(records)
        , m_acceptor(acceptor)
        , m_ids(ids)
    {
    }

    /// \a links: to the members that are caught up. \a isReady: whether this node is.
    /// \a members: the size of the cluster, with members that do not belong to N yet.
    void read(const Asked<ReadRequest> &read, const std::vector<LinkId> &links, bool isReady,
              int members, const Turn &turn);
    void answered(LinkId link, const CopyReply &reply, const Turn &turn);
    void answered(LinkId link, const FetchReply &reply, const Turn &turn);
    void answered(LinkId link, const PushAck &ack, const Turn &turn);
    /// Takes the results of the node's own reads, and of clients' strong reads whose record could
    /// not be settled or has expired.
    std::vector<Found> takeFound() { return std::exchange(m_found, {}); }
    void linkLost(LinkId link, const Turn &turn);
    /// This node purges up to \a clock, see PurgeWatermark.
    void setPurged(quint64 clock) { m_purgedUpTo = clock; }
    /// Answers the reads whose time is up.
    void expire(const Turn &turn);

private:
    struct Fetch
    {
        quint64 id = 0;
        LinkId link = 0;
        qint64 bytes = 0;
        qint64 dueMs = 0; ///< When another member is asked for it. 0: not set yet.
    };
    enum class Repair : quint8 { None, Sent, Accepted, Refused };
    struct Answer : CopyReply
    {
        Repair repair = Repair::None;
    };
    struct Open : Found
    {
        int members = 0;
        qint64 beganMs = 0;
        std::map<quint64, LinkId> awaited = {}; ///< Questions and repairs, by message.
        std::map<LinkId, Answer> answers = {};
        std::optional<Fetch> fetch = {};
        std::optional<Stamp> chosen = {}; ///< Of the record in the outcome, once that is known.
    };
    using Reads = std::map<quint64, Open>;

    [[nodiscard]] Reads::iterator readOf(quint64 message);
    void await(Reads::iterator at, quint64 message, LinkId link);
    Reads::iterator takeAwaited(quint64 message, LinkId link);
    void proceed(Reads::iterator at, const Turn &turn);
    static bool isLate(Open &open, qint64 nowMs);
    void fetch(Reads::iterator at, LinkId from, const Turn &turn);
    void endFetch(Open &open);
    void choose(Reads::iterator at, std::optional<Record> newest, const Turn &turn);
    void settle(Reads::iterator at, const Turn &turn);
    quint64 push(LinkId link, const Record &record, const Turn &turn);
    void finish(Reads::iterator at, const Turn &turn);
    void fail(Reads::iterator at, ReadOutcome::Status status, const char *detail, const Turn &turn);

    const RecordSource &m_records;
    Acceptor &m_acceptor;
    quint64 &m_ids;
    quint64 m_purgedUpTo = 0;
    Reads m_reads = {};                         ///< Under numbers of this class.
    std::map<quint64, quint64> m_messages = {}; ///< The read that a message is for.
    std::set<LinkId> m_stalled = {};            ///< Until their next answer.
    qint64 m_fetchBytes = 0;
    std::vector<Found> m_found = {};
};

} // namespace dynakv::core
