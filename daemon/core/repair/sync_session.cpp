// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sync_session.h"

#include <algorithm>

namespace dynakv::core {

SyncSession::SyncSession(LinkId link, NodeId peer, const Terms &terms, const RecordSource &records,
                         const OwnMemory &ownMemory, quint64 &ids)
    : m_link(link)
    , m_peer(peer)
    , m_terms(terms)
    , m_records(records)
    , m_ownMemory(ownMemory)
    , m_ids(ids)
{
}

void SyncSession::start(const Turn &turn)
{
    m_progress = {turn.now.monoMs};
    m_rootsRequest = ++m_ids;
    turn.send(m_link, RootsRequest{m_rootsRequest});
}

void SyncSession::handle(const RootsReply &reply, const Turn &turn)
{
    if (m_rootsRequest == 0 || reply.id != m_rootsRequest)
        return;
    m_rootsRequest = 0;
    m_progress = {turn.now.monoMs};
    m_peerIsCaughtUp = reply.caughtUp;
    m_theirPromise = reply.promise;
    m_theirHoldings = reply.holdings;
    m_peerMayLack = reply.mayLack;
    if (m_terms.needsPromise && reply.promise == 0)
        return fail();
    const TreeRoots mine = m_records.treeRoots();
    for (size_t i = 0; i < mine.size(); ++i) {
        if (mine[i] != reply.roots[i])
            m_waiting.push_back(static_cast<quint8>(i));
    }
    m_totals.differing = static_cast<int>(m_waiting.size());
    openNext(turn);
}

void SyncSession::openNext(const Turn &turn)
{
    while (m_open.size() < kPartitionsAtOnce && !m_waiting.empty()) {
        const quint8 number = m_waiting.front();
        m_waiting.pop_front();
        Partition &partition = m_open[number];
        await(partition, ++m_ids, Step::Leaves);
        turn.send(m_link, LeavesRequest{partition.awaited, number});
    }
    if (m_open.empty() && m_state == State::Running)
        m_state = m_totals.refused > 0 ? State::Full : State::Complete;
}

void SyncSession::handle(const LeavesReply &reply, const Turn &turn)
{
    const auto at = awaiting(reply.id, Step::Leaves);
    if (at == m_open.end() || at->first != reply.partition)
        return;
    m_progress = {turn.now.monoMs};
    Partition &partition = at->second;
    partition.awaited = 0;
    const TreeLeaves mine = m_records.treeLeaves(at->first);
    partition.isEmptyHere = true;
    for (size_t i = 0; i < mine.size(); ++i) {
        partition.leaves[i] = mine[i] != reply.leaves[i];
        partition.isEmptyHere &= !partition.leaves[i] || mine[i] == 0;
    }
    partition.hasMore = partition.leaves.any();
    proceed(at, turn);
}

void SyncSession::proceed(Partitions::iterator at, const Turn &turn)
{
    Partition &partition = at->second;
    if (partition.awaited != 0 || m_state != State::Running)
        return;
    if (!partition.wanted.empty()) {
        if (partition.brought.empty())
            fetch(partition, turn);
        else
            takeBrought(at, turn);
    } else if (!partition.renewed.empty()) {
        renew(partition, turn);
        if (partition.awaited == 0)
            proceed(at, turn);
    } else if (!partition.given.empty()) {
        await(partition, ++m_ids, Step::Give);
        turn.out.push_back(Resume{partition.awaited});
    } else if (partition.isComparing) {
        await(partition, ++m_ids, Step::Walk);
        turn.out.push_back(Resume{partition.awaited});
    } else if (partition.hasMore) {
        await(partition, ++m_ids, Step::Stamps);
        turn.send(m_link, StampsRequest{partition.awaited, at->first, partition.leaves,
                                        partition.after, partition.isEmptyHere});
    } else {
        m_open.erase(at);
        openNext(turn);
    }
}

bool SyncSession::isWellFormed(quint8 number, const Partition &partition,
                               const StampsReply &reply) const
{
    if (!reply.records.empty() && (!partition.isEmptyHere || !reply.stamps.empty()))
        return false;
    QByteArrayView last = partition.after;
    const auto isNext = [&](const QByteArray &key) {
        const KeySlot slot = slotOf(key);
        const bool isGreater = last < key;
        last = key;
        return isGreater && slot.partition == number && partition.leaves[slot.leaf];
    };
    const auto isNextOf = [&](const auto &each) { return isNext(each.key); };
    if (!std::ranges::all_of(reply.stamps, isNextOf) ||
        !std::ranges::all_of(reply.records, isNextOf))
        return false;
    if (reply.reached.isEmpty())
        return true;
    // Without these checks a peer could send ever smaller steps, and the walk would never end.
    return slotOf(reply.reached).partition == number && last <= reply.reached &&
           partition.after < reply.reached;
}

void SyncSession::handle(const StampsReply &reply, const Turn &turn)
{
    const auto at = awaiting(reply.id, Step::Stamps);
    if (at == m_open.end() || at->first != reply.partition)
        return;
    Partition &partition = at->second;
    if (!isWellFormed(at->first, partition, reply))
        return fail();
    m_progress = {turn.now.monoMs};
    partition.awaited = 0;
    partition.hasMore = !reply.reached.isEmpty();
    partition.theirs = reply.stamps;
    partition.brought = reply.records;
    for (const Record &each : partition.brought)
        partition.theirs.push_back({each.key, stampOf(each)});
    partition.their = 0;
    partition.end = reply.reached;
    partition.isComparing = true;
    m_theirHoldings.watermark = std::max(m_theirHoldings.watermark, reply.watermark);
    compareSlice(at->first, partition);
    proceed(at, turn);
}

/// Compares one slice of this node's records with the peer's stamps.
void SyncSession::compareSlice(quint8 number, Partition &partition)
{
    const QByteArray &end = partition.end;
    const std::vector<KeyStamp> &theirs = partition.theirs;
    std::size_t &their = partition.their;
    const auto wantUnknown = [&](const KeyStamp &unknown) {
        if (!isPurgedHere(unknown.stamp.version.clock))
            partition.wanted.push_back(unknown.key);
    };
    const StampSlice mine = m_records.stamps(number, partition.leaves, partition.after, kVisitsMax);
    for (const KeyStamp &my : mine.stamps) {
        if (!end.isEmpty() && my.key > end)
            break;
        for (; their < theirs.size() && theirs[their].key < my.key; ++their)
            wantUnknown(theirs[their]);
        const bool isShared = their < theirs.size() && theirs[their].key == my.key;
        if (!isShared || theirs[their].stamp < my.stamp)
            sortOwn(partition, my, !isShared);
        else if (my.stamp < theirs[their].stamp)
            partition.wanted.push_back(my.key);
        if (isShared)
            ++their;
    }
    if (!mine.reached.isEmpty() && (end.isEmpty() || mine.reached < end)) {
        partition.after = mine.reached;
        return;
    }
    for (; their < theirs.size(); ++their)
        wantUnknown(theirs[their]);
    partition.theirs.clear();
    partition.after = end;
    partition.isComparing = false;
}

/// Plans to push a record that is newer here or unknown there. Most go unchanged, see renew().
void SyncSession::sortOwn(Partition &partition, const KeyStamp &my, bool isUnknownThere) const
{
    const quint64 clock = my.stamp.version.clock;
    const bool wasPurgedThere =
        isUnknownThere && !m_peerMayLack && clock <= m_theirHoldings.watermark;
    if ((m_terms.isRepairing && wasPurgedThere) || (m_terms.isMerging && clock <= mergeBase()))
        partition.renewed.push_back(my.key);
    else
        partition.given.push_back(my.key);
}

/// - A damaged node may have lost a delete that the others have purged already. It deletes the key
///   again.
/// - A node that joined may bring records that are older than the others' watermark or promises.
///   They get versions right above those, so that recent writes of the members still win.
void SyncSession::renew(Partition &partition, const Turn &turn)
{
    Append append{++m_ids, {}, true};
    qsizetype bytes = 0;
    while (!partition.renewed.empty() && bytes < kPushBytesTarget &&
           append.records.size() < kPushRecordsMax) {
        if (auto record = m_records.find(partition.renewed.front())) {
            const quint64 base = m_terms.isMerging ? mergeBase() : m_theirHoldings.watermark;
            if (!m_terms.isMerging && isPurgedThere(*record)) {
                partition.renewed.pop_front();
                continue; // Deleted here too, and purged soon.
            }
            if (record->version.clock <= base) {
                if (!m_terms.isMerging)
                    *record = {.key = record->key, .kind = RecordKind::Tombstone};
                const qint64 updatedAtMs = updatedAtMsOf(*record);
                record->version = {base + 1, m_terms.writer};
                record->isCopy = true;
                record->setUpdatedAt(updatedAtMs);
                bytes += record->key.size() + record->value.size();
                append.records.push_back(*std::move(record));
            }
            partition.given.push_back(partition.renewed.front());
        }
        partition.renewed.pop_front();
    }
    if (append.records.empty())
        return;
    await(partition, append.ticket, Step::Append);
    turn.out.push_back(std::move(append));
}

void SyncSession::fetch(Partition &partition, const Turn &turn)
{
    FetchRequest request{++m_ids};
    const auto count = std::min<size_t>(partition.wanted.size(), kPieceRecords);
    request.keys.assign(partition.wanted.begin(),
                        partition.wanted.begin() + static_cast<std::ptrdiff_t>(count));
    await(partition, request.id, Step::Fetch);
    turn.send(m_link, std::move(request));
}

void SyncSession::handle(const FetchReply &reply, const Turn &turn)
{
    const auto at = awaiting(reply.id, Step::Fetch);
    if (at == m_open.end())
        return;
    Partition &partition = at->second;
    const size_t asked = std::min<size_t>(partition.wanted.size(), kPieceRecords);
    if (reply.answeredKeys == 0 || reply.answeredKeys > asked)
        return fail();
    m_progress = {turn.now.monoMs};
    partition.awaited = 0;
    const auto answeredEnd = partition.wanted.begin() + reply.answeredKeys;
    std::vector<Record> news;
    for (const Record &record : reply.records) {
        // A record that was not asked for breaks the protocol.
        if (!std::binary_search(partition.wanted.begin(), answeredEnd, record.key))
            return fail();
        if (isNews(record))
            news.push_back(record);
    }
    // A missing record was purged there since its stamp was sent. This node would miss the delete.
    if (reply.records.size() < reply.answeredKeys && (m_terms.isRepairing || m_terms.isMerging))
        return fail();
    partition.wanted.erase(partition.wanted.begin(), answeredEnd);
    store(at, std::move(news), turn);
}

/// Stores the wanted records that came instead of stamps. Both lists are in key order.
void SyncSession::takeBrought(Partitions::iterator at, const Turn &turn)
{
    Partition &partition = at->second;
    std::vector<Record> news;
    auto passed = partition.brought.begin();
    for (const QByteArray &key : partition.wanted) {
        passed = std::ranges::lower_bound(passed, partition.brought.end(), key, {}, &Record::key);
        if (isNews(*passed))
            news.push_back(std::move(*passed));
        ++passed;
    }
    partition.brought.erase(partition.brought.begin(), passed);
    partition.wanted.clear();
    store(at, std::move(news), turn);
}

/// Returns whether \a record is still newer than the table. It may have arrived in another way
/// since it was compared.
bool SyncSession::isNews(const Record &record) const
{
    const auto held = m_records.stampOf(record.key);
    return held ? *held < stampOf(record) : !isPurgedHere(record.version.clock);
}

void SyncSession::store(Partitions::iterator at, std::vector<Record> records, const Turn &turn)
{
    for (Record &record : records)
        record.isCopy = true; // These do not pass the Acceptor.
    Append append{++m_ids, std::move(records), true};
    m_totals.refused += static_cast<qint64>(m_ownMemory.dropUnfit(append.records));
    if (append.records.empty())
        return proceed(at, turn);
    m_totals.fetched += static_cast<qint64>(append.records.size());
    await(at->second, append.ticket, Step::Append);
    turn.out.push_back(std::move(append));
}

bool SyncSession::committed(const Committed &event, const Turn &turn)
{
    const auto at = awaiting(event.ticket, Step::Append);
    if (at == m_open.end())
        return false;
    at->second.awaited = 0; // The Append has ended.
    if (event.result != Committed::Result::Done) {
        m_state = event.result == Committed::Result::NoSpace ? State::Full : State::Failed;
        return true;
    }
    m_progress = {turn.now.monoMs};
    proceed(at, turn);
    return true;
}

bool SyncSession::resumed(const Resumed &event, const Turn &turn)
{
    const auto at = std::find_if(m_open.begin(), m_open.end(), [&](const auto &each) {
        const Partition &partition = each.second;
        return partition.awaited == event.ticket &&
               (partition.step == Step::Walk || partition.step == Step::Give);
    });
    if (at == m_open.end() || event.ticket == 0)
        return false;
    m_progress = {turn.now.monoMs};
    Partition &partition = at->second;
    partition.awaited = 0;
    if (partition.step == Step::Give)
        give(partition, turn);
    else
        compareSlice(at->first, partition);
    proceed(at, turn); // There may be no record left to push.
    return true;
}

void SyncSession::give(Partition &partition, const Turn &turn)
{
    Push push{.id = ++m_ids, .restores = m_terms.watermark != 0};
    qsizetype bytes = 0;
    while (!partition.given.empty() && bytes < kPushBytesTarget &&
           push.records.size() < kPieceRecords) {
        auto record = m_records.find(partition.given.front());
        // The peer has purged these already, and this node does so soon.
        if (record && !isPurgedThere(*record)) {
            bytes += record->key.size() + record->value.size();
            push.records.push_back(std::move(*record));
        }
        partition.given.pop_front();
    }
    if (push.records.empty())
        return;
    partition.givenOut = static_cast<qint64>(push.records.size());
    await(partition, push.id, Step::Push);
    turn.send(m_link, std::move(push));
}

void SyncSession::handle(const PushAck &ack, const Turn &turn)
{
    const auto at = awaiting(ack.id, Step::Push);
    if (at == m_open.end())
        return;
    m_progress = {turn.now.monoMs};
    Partition &partition = at->second;
    partition.awaited = 0;
    if (ack.isStored) {
        m_totals.pushed += partition.givenOut;
    } else {
        m_totals.declined += partition.givenOut + static_cast<qint64>(partition.given.size());
        partition.given.clear(); // The peer's disk is full. Its records can still be fetched.
    }
    proceed(at, turn);
}

std::vector<Ticket> SyncSession::openAppends() const
{
    std::vector<Ticket> tickets;
    for (const auto &[number, partition] : m_open) {
        if (partition.awaited != 0 && partition.step == Step::Append)
            tickets.push_back(partition.awaited);
    }
    return tickets;
}

void SyncSession::tick(qint64 nowMs)
{
    const qint64 idleMs = nowMs - m_progress.lastMs - std::min(m_progress.busyMs, kBusyMsMax);
    if (m_state == State::Running && idleMs > kReplyMsMax)
        fail();
}

void SyncSession::await(Partition &partition, quint64 id, Step step)
{
    partition.awaited = id;
    partition.step = step;
}

/// Returns the partition that waits for \a id in \a step. The step is checked because a peer can
/// guess ids: a message must never pass for the answer of this node's disk.
SyncSession::Partitions::iterator SyncSession::awaiting(quint64 id, Step step)
{
    return std::find_if(m_open.begin(), m_open.end(), [&](const auto &each) {
        return id != 0 && each.second.awaited == id && each.second.step == step;
    });
}

} // namespace dynakv::core
