// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/replica/outbox.h"
#include "daemon/core/state/node_context.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace dynakv::core {

/// Returns about how much memory \a records take while they wait for the disk.
qsizetype waitingBytesOf(const std::vector<Record> &records);

/// This node as a replica, the acceptor of Paxos: stores pushed records, tells what it holds, and
/// makes promises. It knows which records are on their way to the disk.
///
/// The greater version always wins in the table. But a record below a promise is not *accepted*: it
/// is stored as a *copy*, and does not count towards the majority of a strong request.
class Acceptor : Part
{
public:
    /// Pushes are refused while more than kSlowBytes wait for the disk, the oldest since kSlowMs.
    /// Small ones get a third more. Before that, the driver stops reading to slow down the peers.
    /// It cannot do so for long, because it then misses their heartbeats.
    static constexpr qsizetype kSlowBytes = qsizetype{24} << 20;
    static constexpr qint64 kSlowMs = 900;

    Acceptor(const NodeContext &node, HybridClock &clock, Links &links, OwnMemory &ownMemory,
             Promises &promises)
        : Part(node)
        , m_clock(clock)
        , m_links(links)
        , m_ownMemory(ownMemory)
        , m_promises(promises)
    {
    }

    /// Stores the pushed records that are newer than the table. If there are none, acknowledges
    /// immediately. Records without space are left out, and the push is refused.
    void receive(LinkId link, const Push &push, const Turn &turn);
    CopyReply replyTo(const CopyRequest &request, const Turn &turn);
    /// Moves this node's clock past \a clock and past all records. Returns where it is then.
    quint64 observeClock(quint64 clock, Time now);
    /// Gives or refuses a promise. The answer waits until the disk has all that the promise needs.
    void prepare(LinkId link, const Prepare &prepare, const Turn &turn);
    /// Sends the promises of this turn.
    void sendPromises(const Turn &turn);
    /// Takes the replies to kOwnLink.
    using OwnReply = std::variant<PushAck, Promise>;
    std::vector<OwnReply> takeOwnReplies() { return std::exchange(m_ownReplies, {}); }
    /// To be called for every Append. Returns whether it was the Append of a push.
    bool committed(const Committed &event, const Turn &turn);
    /// Answers the prepares that waited for the node's state. Drops those that waited too long.
    void reviewPromises(const Turn &turn);
    void linkLost(LinkId link);

    /// From now on, no copy of this node counts for a write, see ViewHolder.
    void beginHold() { m_heldAcks.emplace(); }
    void endHold(const Turn &turn);
    [[nodiscard]] bool isHolding() const { return m_heldAcks.has_value(); }

    /// Counts \a record as on its way to the table, until endStoring().
    void beginStoring(const Record &record);
    void endStoring(const Record &record, const Turn &turn);
    /// Notes an Append that has its own durability.
    void appended(Ticket ticket, Durability durability);
    /// Returns the newest state of \a key, in the table or on its way there.
    [[nodiscard]] KeyState stateOf(const QByteArray &key, qint64 wallMs) const;
    [[nodiscard]] KeyState stateOnTheWay(const QByteArray &key) const;
    /// Visits the first \a visits keys on their way to the table that begin with \a prefix.
    void visitOnTheWay(const QByteArray &prefix, int visits, const KeyVisitor &visit) const;
    /// Returns the tag of the record that stateOf() describes.
    [[nodiscard]] Version newestTagOf(const QByteArray &key) const;
    /// Returns whether this node accepts \a version of \a key now, or has accepted it before.
    [[nodiscard]] bool accepts(const QByteArray &key, const Version &version) const;

    /// Counts the purged records that peers have pushed, see PersistedState::refusedUpTo().
    [[nodiscard]] qint64 refusedCount() const { return m_refusedCount; }
    /// Returns for how long the oldest push has waited for the disk. 0: none does.
    [[nodiscard]] qint64 diskWaitMs(qint64 nowMs) const
    {
        return m_received.empty() ? 0 : nowMs - m_received.begin()->second.arrivedMs;
    }
    /// Whether the Append of a push with a ticket up to \a last is under way.
    [[nodiscard]] bool hasPushesUpTo(Ticket last) const
    {
        return !m_received.empty() && m_received.begin()->first <= last;
    }
    /// Returns the least clock of the pushed records on their way, or the greatest number.
    [[nodiscard]] quint64 oldestPushed() const;

private:
    struct Received
    {
        std::optional<LinkId> link = {}; ///< Nothing: it was lost.
        PushAck ack = {};
        std::vector<Record> records = {};
        qint64 arrivedMs = 0;
        qsizetype bytes = 0;
    };
    /// A key with Appends under way.
    struct InFlight
    {
        KeyState state = {}; ///< The state after all of them.
        Version tag = {};
        int count = 0;
        qint64 growthBytes = 0; ///< How much the largest of them would grow the table.
    };
    /// A promise whose reply waits for the disk.
    struct Promised
    {
        LinkId link = 0;
        Prepare prepare = {};
        Version onTheWay = {}; ///< Accepted before the promise, so the reply must not miss it.
        qint64 sinceMs = 0;
    };

    static constexpr std::size_t kPromisedMax = 50'000;

    bool answerIfStored(const Promised &promised, const Turn &turn);
    void answer(LinkId link, const Prepare &prepare, bool isGiven, const Turn &turn);
    void send(LinkId link, PushAck ack, const Turn &turn);

    HybridClock &m_clock;
    Links &m_links;
    OwnMemory &m_ownMemory;
    Promises &m_promises;
    std::map<Ticket, Received> m_received;
    qsizetype m_receivedBytes = 0;
    std::map<QByteArray, InFlight> m_inFlight;
    std::multimap<QByteArray, Promised> m_promised;
    Outbox<Promise> m_answers;
    std::vector<OwnReply> m_ownReplies;
    std::optional<std::vector<std::pair<LinkId, PushAck>>> m_heldAcks; ///< Set during a hold.
    /// Every record in the table is at least this durable. Records are appended to one file, so
    /// that a sync for the last one covers all before it.
    Durability m_heldAtLeast = Durability::Sync;
    Ticket m_lastWish = 0; ///< The last Append with its own durability.
    qint64 m_refusedCount = 0;
};

} // namespace dynakv::core
