// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sync_session.h"

#include "daemon/core/data/pages.h"
#include "daemon/core/repair/early_purge.h"

#include <algorithm>

namespace dynakv::core {

void SyncSession::start(const Turn &turn)
{
    m_progress = {turn.now.monoMs};
    m_rootsRequest = ++m_node.ids;
    turn.send(m_link, RootsRequest{m_rootsRequest});
}

void SyncSession::handle(const RootsReply &reply, const Turn &turn)
{
    if (m_rootsRequest == 0 || reply.id != m_rootsRequest)
        return;
    m_rootsRequest = 0;
    m_beganMs = turn.now.monoMs; // Before its reply, the peer may have replayed hints for long.
    m_progress = {m_beganMs};
    m_theirs = reply;
    // A retired member may have got a later watermark from another peer.
    m_theirWatermark =
        std::max(reply.holdings.watermark, m_node.state.wasRetired ? m_node.state.watermark : 0);
    if (m_terms.needsPromise && reply.promise == 0)
        return fail();
    const TreeRoots mine = m_node.records.treeRoots();
    for (size_t i = 0; i < mine.size(); ++i) {
        const auto number = static_cast<quint8>(i);
        if (mine[i] != reply.roots[i] && m_node.placement.isVoter(number, m_terms.peer) &&
            (mine[i] != 0 || m_node.placement.ownRole(number) != Role::None))
            m_waiting.push_back(number);
    }
    // Each node uses its own order. Otherwise peers that compare with one node at the same time
    // would all send it the same records.
    std::ranges::sort(m_waiting, {},
                      [this](quint8 number) { return Random(m_node.state.node + number).next(); });
    m_totals.differing = static_cast<int>(m_waiting.size());
    openNext(turn);
}

void SyncSession::openNext(const Turn &turn)
{
    while (m_open.size() < kOpenPartitionsMax && !m_waiting.empty()) {
        const quint8 number = m_waiting.front();
        m_waiting.pop_front();
        turn.send(m_link, LeavesRequest{await(m_open[number] = {number}, Step::Leaves), number});
    }
    if (m_open.empty() && m_state == State::Running)
        m_state = m_totals.refused > 0 ? State::Full : State::Complete;
}

void SyncSession::handle(const LeavesReply &reply, const Turn &turn)
{
    const auto at = take(reply.id, Step::Leaves, turn);
    if (at == m_open.end())
        return;
    if (at->first != reply.partition)
        return fail();
    Partition &partition = at->second;
    const TreeLeaves mine = m_node.records.treeLeaves(at->first);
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
    if (m_node.placement.ownRole(partition.number) == Role::None)
        partition.wanted.clear();
    if (partition.isEmptyHere && !takesNewKeys())
        partition.hasMore = false; // The peer would send records instead of stamps.
    if (!partition.wanted.empty()) {
        if (partition.brought.empty())
            fetch(partition, turn);
        else
            takeBrought(at, turn);
    } else if (!partition.renewed.empty()) {
        renew(partition, turn);
        if (partition.awaited == 0)
            proceed(at, turn);
    } else if (!partition.given.empty() || partition.isComparing) {
        if (purgesEarly(m_node))
            doPiece(at, turn);
        else
            turn.out.push_back(Resume{await(partition, Step::Resume)});
    } else if (partition.hasMore) {
        turn.send(m_link, StampsRequest{await(partition, Step::Stamps), at->first, partition.leaves,
                                        partition.after, partition.isEmptyHere});
    } else {
        m_open.erase(at);
        openNext(turn);
    }
}

/// A full node that has refused records fetches only the keys that it has. Those can make space.
bool SyncSession::takesNewKeys() const
{
    return !m_isDiskFull &&
           (m_totals.refused == 0 || m_node.ownMemory.usedPermille() <= OwnMemory::kLimitPermille);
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
    const auto at = take(reply.id, Step::Stamps, turn);
    if (at == m_open.end())
        return;
    Partition &partition = at->second;
    if (at->first != reply.partition || !isWellFormed(at->first, partition, reply))
        return fail();
    partition.hasMore = !reply.reached.isEmpty();
    partition.theirs = reply.stamps;
    partition.brought = reply.records;
    for (const Record &each : partition.brought)
        partition.theirs.push_back({each.key, stampOf(each)});
    partition.their = 0;
    partition.end = reply.reached;
    partition.isComparing = true;
    m_theirWatermark = std::max(m_theirWatermark, reply.watermark);
    compareSlice(at->first, partition);
    proceed(at, turn);
}

/// Compares one slice of this node's records with the peer's stamps.
void SyncSession::compareSlice(quint8 number, Partition &partition)
{
    const QByteArray &end = partition.end;
    const std::vector<KeyStamp> &theirs = partition.theirs;
    std::size_t &their = partition.their;
    const bool hasSpace = takesNewKeys();
    const auto wantUnknown = [&](const KeyStamp &unknown) {
        if (hasSpace && unknown.stamp.version.clock > m_node.refusedUpTo(number))
            partition.wanted.push_back(unknown.key);
    };
    const StampSlice mine =
        m_node.records.stamps(number, partition.leaves, partition.after, kVisitsMax);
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
    const bool hasAllThere =
        !m_theirs.mayLack &&
        m_node.placement.roleOf(partition.number, m_terms.peer) >= Role::Outgoing;
    // A partition that this node has given up gets no deletes, and an old file can bring it back.
    // So its old records are not sent, unless all voters were lost.
    const auto isOnlyVoter = [&] {
        const Group &group = m_node.placement.layout().groups[partition.number];
        return group.incoming == m_terms.peer && group.voters.size() == 1;
    };
    const bool isOld = isUnknownThere && clock <= m_theirWatermark && !isOnlyVoter();
    const Role role = m_node.placement.ownRole(partition.number);
    const bool mayLackDelete = role != Role::None && (m_terms.isRepairing || role < Role::Outgoing);
    const bool wasMissed = m_terms.isRepairing && clock <= m_theirWatermark;
    if (isOld && role != Role::None && m_terms.doubts != nullptr && m_theirs.mayLack) {
        const Doubts::Verdict verdict =
            m_terms.doubts->judge(m_terms.peer, partition.number, my.key);
        if (verdict == Doubts::Verdict::Doubtful)
            partition.renewed.emplace_back(my.key, true);
        else if (verdict == Doubts::Verdict::Kept)
            partition.given.push_back(my.key);
    } else if (mayLackDelete && (isOld || (wasMissed && !isUnknownThere)) && hasAllThere)
        partition.renewed.emplace_back(my.key, isUnknownThere);
    else if (!isOld || role >= Role::Outgoing)
        partition.given.push_back(my.key);
}

/// A node that is being repaired, or gets the partition again, may lack a delete that the others
/// have purged already. It deletes the key again.
///
/// A retired member can also have a write from before the watermark that replaces the peer's
/// record. That write gets a version above the watermark, or members would purge it before all have
/// it. It keeps its place in the order of writes, because the peer has all others up to there.
void SyncSession::renew(Partition &partition, const Turn &turn)
{
    std::vector<Record> renewed;
    std::vector<Record> doubtful;
    qsizetype bytes = 0;
    while (!partition.renewed.empty() && bytes < kPushBytesTarget &&
           renewed.size() < kPushRecordsMax) {
        const auto [key, isUnknownThere] = std::move(partition.renewed.front());
        partition.renewed.pop_front();
        auto record = m_node.records.find(key);
        if (!record && !isUnknownThere)
            return fail(); // It was purged here since, so the peer's record is needed.
        if (!record || (isUnknownThere && isPurgedThere(*record)))
            continue; // Deleted here too, and purged soon.
        // A retired member can have as many such keys as the others have space for. So its
        // tombstones stay below the watermark, where it purges them and no peer takes them.
        const bool isOld = record->version.clock <= m_theirWatermark;
        const bool isPurged = isOld && isUnknownThere && m_node.state.wasRetired;
        if (!isPurged)
            partition.given.push_back(key);
        if (!isOld)
            continue;
        // No intact member has the partition, so this may be the last copy of a live key.
        if (isPurged && m_theirs.mayLack && record->isLive(turn.wallMs()) && !isHidden(key) &&
            !isRoot(*record)) {
            bytes += record->value.size();
            doubtful.push_back(*record);
        }
        const Version version = isPurged
                                    ? Version{record->version.clock, record->version.writer + 1}
                                    : Version{m_theirWatermark + 1, m_node.config.bootId};
        if (isUnknownThere) {
            *record = {.key = key, .kind = RecordKind::Tombstone};
            const qint64 updatedAtMs = updatedAtMsOf(*record);
            record->version = version;
            record->setUpdatedAt(updatedAtMs);
        } else {
            record->takeOver(version);
        }
        record->isCopy = true;
        bytes += record->key.size() + record->value.size();
        renewed.push_back(*std::move(record));
    }
    partition.isFetched = false;
    append(partition, {.records = std::move(renewed), .doubtful = std::move(doubtful)}, turn);
}

void SyncSession::fetch(Partition &partition, const Turn &turn)
{
    const auto first = partition.wanted.begin();
    const auto count = std::min<std::ptrdiff_t>(std::ssize(partition.wanted), kPieceRecords);
    turn.send(m_link,
              FetchRequest{await(partition, Step::Fetch), {first, first + count}, m_isDiskFull});
}

void SyncSession::handle(const FetchReply &reply, const Turn &turn)
{
    const auto at = take(reply.id, Step::Fetch, turn);
    if (at == m_open.end())
        return;
    Partition &partition = at->second;
    const size_t asked = std::min<size_t>(partition.wanted.size(), kPieceRecords);
    if (reply.answeredKeys == 0 || reply.answeredKeys > asked)
        return fail();
    const auto answeredEnd = partition.wanted.begin() + reply.answeredKeys;
    std::vector<Record> news;
    for (const Record &record : reply.records) {
        // A record that was not asked for breaks the protocol.
        if (!std::binary_search(partition.wanted.begin(), answeredEnd, record.key))
            return fail();
        if (isNews(at->first, record))
            news.push_back(record);
    }
    // A missing record was purged there since its stamp was sent. This node would miss the delete.
    if (reply.records.size() < reply.answeredKeys && !m_isDiskFull && m_terms.isRepairing)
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
        if (isNews(at->first, *passed))
            news.push_back(std::move(*passed));
        ++passed;
    }
    partition.brought.erase(partition.brought.begin(), passed);
    partition.wanted.clear();
    store(at, std::move(news), turn);
}

/// Returns whether \a record is still newer than the table. It may have arrived in another way
/// since it was compared.
bool SyncSession::isNews(quint8 number, const Record &record) const
{
    const auto held = m_node.records.stampOf(record.key);
    return held ? *held < stampOf(record) : record.version.clock > m_node.refusedUpTo(number);
}

void SyncSession::store(Partitions::iterator at, std::vector<Record> records, const Turn &turn)
{
    // A learner leaves the reserve to the partitions for which it counts.
    if (m_node.placement.ownRole(at->first) == Role::Learner &&
        m_node.ownMemory.usedPermille() > OwnMemory::kFullPermille)
        m_totals.refused += std::ssize(std::exchange(records, {}));
    for (Record &record : records)
        record.isCopy = true; // These do not pass the Acceptor.
    if (const auto unfit = m_node.ownMemory.dropUnfit(records); unfit > 0) {
        m_totals.refused += static_cast<qint64>(unfit);
        noteUnstored(at->first);
    }
    m_totals.fetched += std::ssize(records);
    at->second.isFetched = true;
    append(at->second, {.records = std::move(records)}, turn);
    proceed(at, turn);
}

void SyncSession::noteUnstored(quint8 number)
{
    if (m_node.placement.ownRole(number) != Role::Learner) // A learner answers no reads.
        m_links.noteUnstored(m_link, m_node.ids);
}

void SyncSession::append(Partition &partition, Append effect, const Turn &turn)
{
    if (effect.records.empty())
        return;
    effect.ticket = await(partition, Step::Append);
    effect.mayUseReserve = true;
    m_appends.insert(effect.ticket);
    turn.out.push_back(std::move(effect));
}

bool SyncSession::committed(const Committed &event, const Turn &turn)
{
    const auto at = take(event.ticket, Step::Append, turn);
    if (at == m_open.end())
        return false;
    if (event.result != Committed::Result::Done && at->second.isFetched)
        noteUnstored(at->first);
    const bool isFull = event.result == Committed::Result::NoSpace;
    const bool isLearner = m_node.placement.ownRole(at->first) == Role::Learner;
    if (isFull && at->second.isFetched && !isLearner) {
        // Go on: deletes still fit and make space, and the peer may lack records of this node.
        ++m_totals.refused;
        m_isDiskFull = true;
    } else if (event.result != Committed::Result::Done) {
        m_state = isFull ? State::Full : State::Failed;
    }
    proceed(at, turn);
    return true;
}

bool SyncSession::resumed(const Resumed &event, const Turn &turn)
{
    const auto at = take(event.ticket, Step::Resume, turn);
    if (at == m_open.end())
        return false;
    doPiece(at, turn);
    return true;
}

void SyncSession::doPiece(Partitions::iterator at, const Turn &turn)
{
    Partition &partition = at->second;
    if (!partition.given.empty())
        give(partition, turn);
    else
        compareSlice(at->first, partition);
    proceed(at, turn); // There may be no record left to push.
}

void SyncSession::give(Partition &partition, const Turn &turn)
{
    if (m_terms.onlyFetches)
        m_totals.declined += std::ssize(std::exchange(partition.given, {}));
    // A full peer that has refused records gets only deletes. It fetches the values that fit.
    const Link *const link = m_node.links.to(m_terms.peer);
    const bool isPeerFull =
        link && ((link->last.health.problems & kRefusesCopies) != 0 ||
                 link->last.space.memoryUsedPermille > OwnMemory::kLimitPermille);
    if (isPeerFull && m_totals.declined > 0) {
        const auto isValue = [this](const QByteArray &key) { return m_node.records.hasValue(key); };
        m_totals.declined += static_cast<qint64>(std::erase_if(partition.given, isValue));
    }
    Push push{.restores = m_node.refusedUpTo(partition.number) != 0};
    qsizetype bytes = 0;
    while (!partition.given.empty() && bytes < kPushBytesTarget &&
           push.records.size() < kPieceRecords) {
        auto record = m_node.records.find(partition.given.front());
        if (!record && m_terms.isRepairing)
            return fail(); // It was purged here since, so the peer's record may be needed.
        // The peer has purged these already, and this node does so soon.
        // A move must not wait until this node trusts its clock enough to purge expired values.
        if (record && !isPurgedThere(*record) &&
            !isPurgeable(*record, {m_theirWatermark, turn.wallMs()})) {
            bytes += record->key.size() + record->value.size();
            push.records.push_back(std::move(*record));
        }
        partition.given.pop_front();
    }
    if (push.records.empty())
        return;
    partition.givenOut = static_cast<qint64>(push.records.size());
    push.id = await(partition, Step::Push);
    turn.send(m_link, std::move(push));
}

void SyncSession::handle(const PushAck &ack, const Turn &turn)
{
    const auto at = take(ack.id, Step::Push, turn);
    if (at == m_open.end())
        return;
    Partition &partition = at->second;
    if (ack.isStored) {
        m_totals.pushed += partition.givenOut;
    } else {
        m_totals.declined += partition.givenOut + static_cast<qint64>(partition.given.size());
        partition.given.clear(); // The peer cannot store them. Its records can still be fetched.
    }
    proceed(at, turn);
}

void SyncSession::tick(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const bool isWaitedFor = m_node.readiness == Readiness::CatchingUp || m_terms.isForReads;
    m_terms.onlyFetches |=
        isWaitedFor && !m_terms.mustGive && m_rootsRequest == 0 && nowMs - m_beganMs > kGivingMsMax;
    const auto awaitsAck = [](const auto &each) { return each.second.step == Step::Push; };
    const bool maySkipAcks =
        m_terms.onlyFetches && !m_open.empty() && std::ranges::all_of(m_open, awaitsAck);
    const qint64 idleMs = nowMs - m_progress.lastMs - std::min(m_progress.busyMs, kBusyMsMax);
    if (m_state != State::Running || idleMs <= (maySkipAcks ? kGivingMsMax : kReplyMsMax))
        return;
    if (!maySkipAcks)
        return fail();
    // The disk of the peer hangs. Go on without its answers.
    std::vector<PushAck> refusals;
    for (const auto &[number, partition] : m_open)
        refusals.push_back({partition.awaited});
    for (const PushAck &refusal : refusals)
        handle(refusal, turn);
}

/// Returns the id for the next message, Append or Resume of \a partition.
quint64 SyncSession::await(Partition &partition, Step step)
{
    partition.step = step;
    return partition.awaited = ++m_node.ids;
}

/// Returns the partition that has waited for \a id in \a step, or the end. The step is checked
/// because a peer can guess ids: a message must never pass for the answer of this node's disk.
SyncSession::Partitions::iterator SyncSession::take(quint64 id, Step step, const Turn &turn)
{
    const auto at = std::ranges::find_if(m_open, [&](const auto &each) {
        return id != 0 && each.second.awaited == id && each.second.step == step;
    });
    if (at != m_open.end()) {
        at->second.awaited = 0;
        m_progress = {turn.now.monoMs};
    }
    return at;
}

} // namespace dynakv::core
