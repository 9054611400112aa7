// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/replicator.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/data/tombstone_marks.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

namespace dynakv::core {
namespace {

/// A proposal up to this size can join others, and may use the disk reserve if its value stays.
constexpr qsizetype kSmallBytes = 4096;

/// Splits \a records into pushes. Returns the end of each.
std::vector<std::size_t> pushEnds(const std::vector<Record> &records)
{
    std::vector<std::size_t> ends;
    std::size_t first = 0;
    qsizetype bytes = 0;
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (i > first && (bytes >= kPushBytesTarget || i - first >= kPushRecordsMax)) {
            ends.push_back(i);
            first = i;
            bytes = 0;
        }
        bytes += records[i].key.size() + records[i].value.size();
    }
    ends.push_back(records.size());
    return ends;
}

qint64 valueMemoryOf(const std::vector<Record> &records)
{
    qint64 bytes = 0;
    for (const Record &record : records)
        bytes += record.kind == RecordKind::Value ? OwnMemory::bytesOf(record) : 0;
    return bytes;
}

quint64 oldestClockOf(const std::vector<Record> &records)
{
    return std::ranges::min_element(records, {}, &Record::version)->version.clock;
}

Record recordOf(WriteRequest &&write, const Version &version, const Turn &turn)
{
    Record record{std::move(write.key), write.kind, version};
    record.setUpdatedAt(turn.wallMs());
    record.contentType = std::move(write.contentType);
    record.value = std::move(write.value);
    record.expiresAtMs = write.expiryAt(turn.wallMs());
    return record;
}

/// Returns the plain write that has stored \a record, for its home.
WriteRequest writeOf(const Record &record, std::optional<quint64> deletionClock)
{
    WriteRequest write{record.key, record.kind, record.value, record.contentType};
    write.expiresAtMs = record.expiresAtMs;
    if (deletionClock)
        write.purpose = StampedDeletion{*deletionClock, originOf(record)};
    else
        write.purpose = StampedWrite{originOf(record)};
    return write;
}

} // namespace

void Replicator::write(Job<WriteGroup> group, bool hasClocks, const Refusal &refusal,
                       const Turn &turn)
{
    std::vector<WriteRequest> &writes = group.what.writes;
    const auto isLate = [this](const WriteRequest &write) {
        return write.is<PrefixDeletion>() && write.deletionClock() <= m_purgePromise;
    };
    if (std::ranges::any_of(writes, isLate))
        return handOverDeletions(std::move(group), turn);
    Pending pending = begin(std::move(group.answer), writes.front(), turn);
    pending.hasClocks = hasClocks;
    pending.records.reserve(writes.size());
    pending.outcomes.reserve(writes.size());
    for (WriteRequest &write : writes) {
        if (auto refused = refusal(write))
            pending.outcomes.push_back(*std::move(refused));
        else
            stamp(pending, std::move(write), writes.size() == 1, turn);
    }
    append(std::move(pending), turn);
}

Version Replicator::newVersion(const QByteArray &key, Time now)
{
    m_clock.observe(m_acceptor.stateOf(key, 0).version.clock, now);
    return newBallot(now);
}

bool Replicator::propose(Job<WriteRequest> write, Record record,
                         const std::optional<Record> &judged, bool keepsValue,
                         std::span<const Revision> revisions, const Turn &turn)
{
    // Paxos: a proposal has a ballot above the record that it was computed from.
    DYNAKV_INVARIANT(!judged || judged->version < record.version);
    if ((judged ? judged->version : Version{}) < m_acceptor.stateOf(record.key, 0).version)
        return false;
    if (!m_acceptor.accepts(record.key, record.version) || record.version.clock <= m_purgePromise)
        return false;
    Pending next = begin({}, write.what, turn);
    next.isStrong = true;
    updateReplicas(next);
    next.mayUseReserve = keepsValue && record.value.size() <= kSmallBytes; // So locks stay held.
    const auto group = std::ranges::find_if(
        m_proposals, [&](const Pending &each) { return mayJoin(each, next, record); });
    const qint64 deadlineMs = next.deadlineMs;
    Pending &pending =
        group != m_proposals.end() ? *group : m_proposals.emplace_back(std::move(next));
    pending.deadlineMs = std::max(pending.deadlineMs, deadlineMs);
    pending.proposers.push_back(std::move(write.answer));
    m_acceptor.beginStoring(pending.records.emplace_back(std::move(record)));
    if (!revisions.empty())
        m_history.add(revisions, judged ? &*judged : nullptr, pending.history, turn);
    return true;
}

/// A group has one deadline, and a member that is full refuses values but no deletes or renewals.
bool Replicator::mayJoin(const Pending &group, const Pending &next, const Record &record) const
{
    constexpr qint64 kDeadlineGapMsMax = 1000;
    const Record &first = group.records.front();
    return group.records.size() < kSharedMax && first.kind == record.kind &&
           std::max(first.value.size(), record.value.size()) <= kSmallBytes &&
           group.mayUseReserve == next.mayUseReserve && group.concern == next.concern &&
           group.durability == next.durability &&
           std::abs(group.deadlineMs - next.deadlineMs) <= kDeadlineGapMsMax &&
           m_node.placement.groupOf(group.partition) == m_node.placement.groupOf(next.partition);
}

void Replicator::appendProposals(const Turn &turn)
{
    for (Pending &pending : m_proposals)
        append(std::move(pending), turn);
    m_proposals.clear();
}

Replicator::Pending Replicator::begin(Job<WriteGroup>::Answer answer, const WriteRequest &first,
                                      const Turn &turn) const
{
    Pending pending{
        std::move(answer), first.concern, first.durability, first.deletionClock(),
        m_node.placement.isStrong(first.concern, m_node.placement.replicasOf(first.key)) &&
            !first.is<PrefixDeletion>()};
    pending.partition = slotOf(first.key).partition;
    pending.author = first.author;
    pending.sinceMs = turn.now.monoMs;
    pending.deadlineMs = turn.now.monoMs + first.timeoutMs;
    updateReplicas(pending);
    return pending;
}

/// N of a write follows the layout.
void Replicator::updateReplicas(Pending &pending) const
{
    WriteOutcome &shared = pending.shared;
    shared.replicas = m_node.placement.replicasOf(pending.partition);
    shared.required = std::max(requiredOf(pending.concern, shared.replicas),
                               pending.isStrong ? majorityOf(shared.replicas) : 1);
}

void Replicator::stamp(Pending &pending, WriteRequest &&request, bool isAlone, const Turn &turn)
{
    const Time now = turn.now;
    const auto asOfClock = request.deletionClock();
    WriteOutcome &outcome = pending.outcomes.emplace_back();
    const auto refuse = [&](WriteOutcome::Status status, const char *detail) {
        outcome = pending.shared;
        outcome.status = status;
        outcome.detail = detail;
    };
    // If the new version is above every record in the table, the key need not be looked up.
    const bool isAboveAll = !isAlone && request.kind == RecordKind::Value && !asOfClock &&
                            m_node.records.newestClock() <= m_clock.at(now);
    const KeyState newest = isAboveAll ? m_acceptor.stateOnTheWay(request.key)
                                       : m_acceptor.stateOf(request.key, turn.wallMs());
    // A newer value stays, but not an old one that was only renewed or taken over.
    if (asOfClock && newest.version.clock >= *asOfClock &&
        m_acceptor.newestTagOf(request.key).clock >= *asOfClock)
        return;
    if (newest.version.clock == std::numeric_limits<quint64>::max())
        return refuse(
            WriteOutcome::Status::ClockOff,
            "this key was written by a clock at the end of time; nothing newer can be written");

    const Author author = std::move(request.author);
    outcome.existed = newest.isLive;
    outcome.version = {asOfClock ? std::max(*asOfClock, newest.version.clock + 1)
                                 : m_clock.next(now, newest.version.clock),
                       m_node.config.bootId};
    // A write beats all that this node knows of its key, and keeps the promise for purging.
    DYNAKV_INVARIANT(newest.version < outcome.version);
    DYNAKV_INVARIANT(outcome.version.clock > m_purgePromise);
    if (request.isEviction)
        outcome.version.writer = evictionWriter(m_node.config.bootId);
    Record &record =
        pending.records.emplace_back(recordOf(std::move(request), outcome.version, turn));
    if (asOfClock && outcome.version.clock > *asOfClock)
        record.setTagAndOrigin(record.version, {*asOfClock, 0}); // Later writes must stay.
    // Only an old clock can be below a promise of this node.
    record.isCopy = asOfClock && !m_acceptor.accepts(record.key, record.version);
    if (record.isCopy)
        pending.outbidAt[pending.records.size() - 1].insert(m_node.state.node);
    m_acceptor.beginStoring(record);
    if (!m_history.follows(record.key))
        return;
    // Deletes of nothing must not push the values out of the history. Only with the lease does this
    // node know that the key has no value.
    if (record.kind == RecordKind::Tombstone && !newest.isLive &&
        m_leases.lease().covers(slotOf(record.key).partition, now.monoMs))
        return;
    const auto replaced = m_node.records.find(record.key);
    const Revision revision{record, author};
    m_history.add({&revision, 1}, replaced ? &*replaced : nullptr, pending.history, turn);
}

void Replicator::append(Pending pending, const Turn &turn)
{
    if (pending.records.empty())
        return answer(pending, WriteOutcome::Status::Done, {}, turn);
    pending.writeCount = pending.records.size();
    for (Record &record : std::exchange(pending.history, {}))
        pending.records.push_back(std::move(record));
    const Ticket ticket = ++m_node.ids;
    turn.out.push_back(Append{ticket, pending.records, pending.mayUseReserve, pending.durability});
    if (pending.durability)
        m_acceptor.appended(ticket, *pending.durability);
    m_unfinishedBytes += valueMemoryOf(pending.records);
    m_pending.emplace(ticket, std::move(pending));
}

void Replicator::remove(Writes::iterator write)
{
    m_unfinishedBytes -= valueMemoryOf(write->second.records);
    DYNAKV_INVARIANT(m_unfinishedBytes >= 0);
    m_pending.erase(write);
}

const std::vector<Record> *Replicator::coordinatedAs(Ticket ticket) const
{
    const auto it = m_pending.find(ticket);
    return it == m_pending.end() ? nullptr : &it->second.records;
}

std::optional<std::vector<SentPush>> Replicator::committed(const Committed &event,
                                                           const std::vector<Recipient> &recipients,
                                                           const Turn &turn)
{
    const auto write = m_pending.find(event.ticket);
    if (write == m_pending.end())
        return std::nullopt;
    Pending &pending = write->second;
    DYNAKV_INVARIANT(pending.state != State::Spreading);
    for (const Record &record : pending.records)
        m_acceptor.endStoring(record, turn);
    const bool isDone = event.result == Committed::Result::Done;
    auto pushes = isDone ? push(write, recipients, turn) : std::vector<SentPush>();
    if (pending.state == State::Abandoned) {
        remove(write);
    } else if (!isDone) {
        const bool isFull = event.result == Committed::Result::NoSpace;
        answer(pending, isFull ? WriteOutcome::Status::NoSpace : WriteOutcome::Status::Failed,
               event.detail, turn);
        remove(write);
    } else {
        pending.state = State::Spreading;
        pending.holders.append(m_node.state.node);
        pending.shared.durability = event.durability;
        proceed(write, turn);
    }
    return pushes;
}

std::vector<SentPush> Replicator::push(Writes::iterator write,
                                       const std::vector<Recipient> &recipients, const Turn &turn)
{
    std::vector<SentPush> pushes;
    if (recipients.empty())
        return pushes;
    Pending &pending = write->second;
    constexpr WriteConcern kOneCopy{WriteConcern::Kind::Count, 1};
    const bool isAwaited = pending.state != State::Abandoned &&
                           (pending.isStrong || pending.concern != kOneCopy ||
                            !m_node.placement.isVoter(pending.partition, m_node.state.node));
    const std::vector<Record> &all = pending.records;
    pending.pushIds.first = m_node.ids;
    auto first = all.begin();
    for (const std::size_t count : pushEnds(all)) {
        const auto end = all.begin() + static_cast<std::ptrdiff_t>(count);
        const std::vector<Record> records(std::exchange(first, end), end);
        std::vector<QByteArray> keys;
        keys.reserve(records.size());
        for (const Record &record : records)
            keys.push_back(record.key);
        for (const Recipient &to : recipients) {
            const quint64 id = ++m_node.ids;
            if (isAwaited) {
                m_awaited.emplace(id, Awaited{to.link, write->first, count - records.size()});
                Share &share = pending.shares[to.link];
                ++share.pushes;
                share.member = to.member;
            }
            turn.send(to.link, Push{id, records},
                      isAwaited ? pending.deadlineMs - turn.now.monoMs : 0);
            pushes.push_back({to.link, id, keys});
        }
    }
    pending.pushIds.second = m_node.ids;
    return pushes;
}

void Replicator::acknowledged(LinkId link, const PushAck &ack, bool isIntact, const Turn &turn)
{
    const auto it = m_awaited.find(ack.id);
    if (it == m_awaited.end() || it->second.link != link)
        return;
    const auto write = m_pending.find(it->second.write);
    Pending &pending = write->second;
    const std::size_t firstRecord = it->second.firstRecord;
    m_awaited.erase(it);
    const auto at = pending.shares.find(link);
    if (at == pending.shares.end())
        return;
    Share &share = at->second;
    share.durability = std::min(share.durability, ack.durability);
    for (const quint64 index : ack.outbid) {
        if (index < pending.writeCount && firstRecord + index < pending.writeCount)
            pending.outbidAt[firstRecord + index].insert(share.member);
    }
    if (ack.isStored && --share.pushes > 0)
        return;
    if (ack.isStored && isIntact) {
        pending.holders.append(share.member);
        pending.shared.durability = std::min(pending.shared.durability, share.durability);
    } else if (ack.isStored) {
        pending.damaged.append(share.member);
    }
    pending.shares.erase(at);
    proceed(write, turn);
}

Replicator::Members Replicator::lackingVoters(const Pending &pending) const
{
    Members lacking;
    for (const NodeId voter : m_node.placement.votersOf(pending.partition)) {
        if (!pending.holders.contains(voter) && !pending.damaged.contains(voter))
            lacking.append(voter);
    }
    return lacking;
}

/// Returns whether waiting can still bring a copy, or make a majority count.
bool Replicator::hasHope(const Pending &pending, qint64 nowMs) const
{
    const auto isThere = [&](NodeId member) {
        return m_node.placement.isVoter(pending.partition, member) &&
               m_leases.isReachable(member, nowMs);
    };
    return std::ranges::any_of(pending.shares,
                               [&](const auto &each) { return isThere(each.second.member); }) ||
           std::ranges::count_if(pending.holders, isThere) >= majorityOf(pending.shared.replicas);
}

/// Returns how many voters hold the write and are not in \a outbidAt.
int Replicator::acceptedBy(const Pending &pending, const std::set<NodeId> &outbidAt) const
{
    return static_cast<int>(std::ranges::count_if(pending.holders, [&](NodeId member) {
        return m_node.placement.isVoter(pending.partition, member) && !outbidAt.contains(member);
    }));
}

/// Answers the proposals that a majority has accepted, if their group \a hasCopies enough. Returns
/// how many voters accept the best of the others, or nothing if there are none.
std::optional<int> Replicator::answerAccepted(Pending &pending, bool hasCopies,
                                              const Turn &turn) const
{
    const int held = acceptedBy(pending, {});
    std::optional<int> best;
    for (std::size_t i = 0; i < pending.proposers.size(); ++i) {
        if (!pending.proposers[i])
            continue;
        const auto outbid = pending.outbidAt.find(i);
        const int accepted =
            outbid == pending.outbidAt.end() ? held : acceptedBy(pending, outbid->second);
        if (hasCopies && accepted >= majorityOf(pending.shared.replicas))
            std::exchange(pending.proposers[i], {})(pending.shared, turn);
        else
            best = std::max(best.value_or(0), accepted);
    }
    return best;
}

/// Answers a write that waits for other members, if its outcome is clear or its time is up.
void Replicator::proceed(Writes::iterator write, const Turn &turn)
{
    Pending &pending = write->second;
    // No write is acknowledged before it is on the disk of its coordinator.
    DYNAKV_INVARIANT(pending.state == State::Spreading &&
                     pending.holders.contains(m_node.state.node));
    if (m_acceptor.isHolding())
        return;
    updateReplicas(pending);
    const qint64 nowMs = turn.now.monoMs;
    const bool isDue = nowMs >= pending.deadlineMs;
    const int majority = majorityOf(pending.shared.replicas);
    const int held = acceptedBy(pending, {}); // The voters that have stored the write.
    int accepted = held; // Those of them that have not promised a later ballot.
    for (const auto &[record, members] : pending.outbidAt)
        accepted = std::min(accepted, acceptedBy(pending, members));
    const bool isOutbid = held >= majority && accepted < majority;

    // Rules 2 and 5 of Leases: a copy counts only if each voter without the write is excluded.
    const Members lacking = lackingVoters(pending);
    const auto counts = [&](NodeId holder) {
        return m_node.placement.isVoter(pending.partition, holder) &&
               m_leases.excludes(holder, lacking);
    };
    const bool majorityCounts = std::ranges::count_if(pending.holders, counts) >= majority;
    if (held >= majority && !majorityCounts) {
        pending.majorityMs = pending.majorityMs.value_or(nowMs);
        if (isDue || nowMs - *pending.majorityMs >= Leases::kRenewMs)
            m_leases.callLate(lacking, turn);
    }
    // Rules 2 and 7: only a write that every later read will see may name a majority.
    pending.shared.acked =
        majorityCounts && pending.hasClocks ? held : std::min(held, majority - 1);

    const int required = pending.shared.required;
    const bool hasCopies = held >= required && (majorityCounts || required < majority);
    const auto unaccepted = answerAccepted(pending, hasCopies, turn);
    const int missing = pending.isStrong ? majority - unaccepted.value_or(held) : 0;
    if (missing <= 0 && hasCopies) {
        if (!majorityCounts && !isDue && pending.concern.kind == WriteConcern::Kind::Reachable &&
            hasHope(pending, nowMs))
            return;
        // Rule 2 of Leases: each later read sees a strong write.
        DYNAKV_INVARIANT(!pending.isStrong || (held >= majority && majorityCounts));
        if (isOutbid && pending.proposers.empty())
            handOver(pending);
        else
            answer(pending, WriteOutcome::Status::Done, {}, turn);
    } else if (isDue || missing > std::ssize(pending.shares)) {
        answer(pending, WriteOutcome::Status::TooFewReplicas,
               isOutbid ? "another request for the same key came at the same time"
               : isDue  ? "too few replicas answered in time"
                        : "too few replicas could store it (check their disks and --max-memory)",
               turn);
    } else {
        return;
    }
    m_awaited.erase(m_awaited.upper_bound(pending.pushIds.first),
                    m_awaited.upper_bound(pending.pushIds.second));
    remove(write);
}

void Replicator::handOver(Pending &pending)
{
    // An outbid change is never repeated, because a later round may have adopted it.
    DYNAKV_INVARIANT(pending.proposers.empty());
    auto answer = [this, clock = m_handedOver.insert(oldestClockOf(pending.records)),
                   then = std::move(pending.answer)](WriteGroup::Outcome outcomes,
                                                     const Turn &later) {
        m_handedOver.erase(clock);
        then(std::move(outcomes), later);
    };
    Outbid group{std::move(answer), takeOutcomes(pending, WriteOutcome::Status::Done, {})};
    group.deadlineMs = pending.deadlineMs;
    for (std::size_t place = 0, record = 0; place < group.outcomes.size(); ++place) {
        if (group.outcomes[place].version == Version{})
            continue; // The write has no record.
        const std::size_t index = record++;
        if (acceptedBy(pending, pending.outbidAt[index]) >= majorityOf(pending.shared.replicas))
            continue;
        WriteRequest &write =
            group.writes.emplace_back(writeOf(pending.records[index], pending.deletionClock));
        write.concern = pending.concern;
        write.durability = pending.durability;
        write.author = pending.author;
        group.places.push_back(place);
    }
    m_outbid.push_back(std::move(group));
}

/// This node has promised not to give the clock of a deletion by prefix any more. The homes need no
/// old clock, because they compare it with the settled record.
void Replicator::handOverDeletions(Job<WriteGroup> group, const Turn &turn)
{
    std::vector<WriteRequest> &writes = group.what.writes;
    Outbid late{std::move(group.answer), WriteGroup::Outcome(writes.size())};
    late.deadlineMs = turn.now.monoMs + writes.front().timeoutMs;
    for (WriteRequest &write : writes) {
        if (const auto clock = write.deletionClock())
            write.purpose = StampedDeletion{*clock, {*clock, 0}};
        late.places.push_back(late.places.size());
    }
    late.writes = std::move(writes);
    m_outbid.push_back(std::move(late));
}

WriteGroup::Outcome Replicator::takeOutcomes(Pending &pending, WriteOutcome::Status status,
                                             const QByteArray &detail)
{
    for (WriteOutcome &each : pending.outcomes) {
        if (each.status != WriteOutcome::Status::Done)
            continue; // Refused.
        each.status = status;
        each.detail = detail;
        each.durability = pending.shared.durability;
        each.acked = pending.shared.acked;
        each.required = pending.shared.required;
        each.replicas = pending.shared.replicas;
    }
    return std::move(pending.outcomes);
}

void Replicator::answer(Pending &pending, WriteOutcome::Status status, const QByteArray &detail,
                        const Turn &turn)
{
    if (pending.proposers.empty())
        return pending.answer(takeOutcomes(pending, status, detail), turn);
    WriteOutcome outcome = pending.shared;
    outcome.status = status;
    outcome.detail = detail;
    for (auto &proposer : pending.proposers) {
        if (proposer)
            std::exchange(proposer, {})(outcome, turn);
    }
}

void Replicator::reviewAll(const Turn &turn)
{
    for (auto it = m_pending.begin(); it != m_pending.end();) {
        if (const auto write = it++; write->second.state == State::Spreading)
            proceed(write, turn);
    }
}

void Replicator::linkLost(LinkId link, const Turn &turn)
{
    for (auto it = m_pending.begin(); it != m_pending.end();) {
        if (const auto write = it++; write->second.shares.erase(link) > 0)
            proceed(write, turn);
    }
}

void Replicator::expire(const Turn &turn)
{
    for (auto it = m_pending.begin(); it != m_pending.end();) {
        const auto write = it++;
        Pending &pending = write->second;
        if (pending.state == State::Storing && turn.now.monoMs >= pending.deadlineMs) {
            pending.state = State::Abandoned;
            answer(pending, WriteOutcome::Status::TooFewReplicas,
                   "the disk of this node did not take it in time", turn);
        }
        if (pending.state == State::Spreading)
            proceed(write, turn);
    }
}

quint64 Replicator::promise(quint64 wanted)
{
    const auto below = [&wanted](quint64 clock) {
        wanted = std::min(wanted, std::max<quint64>(clock, 1) - 1);
    };
    below(m_acceptor.oldestPushed());
    // The home of an outbid write has to see whether its key was deleted since.
    if (!m_handedOver.empty())
        below(*m_handedOver.begin());
    for (const auto &[ticket, pending] : m_pending)
        below(oldestClockOf(pending.records));
    m_purgePromise = std::max(m_purgePromise, wanted);
    return wanted;
}

qint64 Replicator::diskWaitMs(qint64 nowMs) const
{
    const auto oldest = std::ranges::find_if(
        m_pending, [](const auto &each) { return each.second.state < State::Spreading; });
    return std::max(oldest == m_pending.end() ? 0 : nowMs - oldest->second.sinceMs,
                    m_acceptor.diskWaitMs(nowMs));
}

} // namespace dynakv::core
