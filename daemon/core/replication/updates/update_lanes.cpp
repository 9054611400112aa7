// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/invariant.h"
#include "daemon/core/data/transaction.h"
#include "daemon/core/replication/updates/step.h"
#include "daemon/core/replication/updates/update_judge.h"

#include <algorithm>

/// Decides when the updates of a key get their round. Each Effort has a *lane* with space for a
/// limited *weight* of rounds. The other keys wait in its line, where the clients take turns.
namespace dynakv::core {
namespace {

/// The weight of a round is the size of its value, and that of each update plus kUpdateWeight.
constexpr qsizetype kLaneWeightMax = qsizetype{4} << 20;
constexpr qsizetype kUpdateWeight = 1024;
/// The least weight of a round, by its effort. It limits the rounds that wait for each thread. More
/// rounds at the same time would be no faster, and a new client would wait for all of them.
constexpr std::array<qsizetype, kEfforts> kRoundWeights{kLaneWeightMax / 1024, kLaneWeightMax / 128,
                                                        kLaneWeightMax / 4};

constexpr char kStillLocked[] = "a transaction has locked this key, and cannot be completed now; "
                                "nothing was changed, try again";

} // namespace

void UpdateJudge::add(Job<WriteRequest> update, const Turn &turn)
{
    const auto [at, isNew] = m_queues.try_emplace(update.what.key);
    Queue &queue = at->second;
    const quint64 client = update.what.client;
    const qint64 deadlineMs = turn.now.monoMs + update.what.timeoutMs;
    const bool parks =
        queue.state == Queue::State::Parked && waitsForLocks(update.what) && !isLockReplaced(at);
    queue.wakes |= update.what.is<TransactionStep>() && endsLock(update.what);
    (parks ? queue.parked : queue.waiting)
        .push_back({std::move(update), deadlineMs, ++m_lastId, {}, parks});
    if (isNew) {
        queue.partition = slotOf(at->first).partition;
        ++m_queueCounts[queue.partition];
        m_busy.set(queue.partition);
        lineUp(at, turn);
    } else if (queue.state == Queue::State::InLine) {
        laneOf(queue).line.add(client, at->first); // This client may get its turn earlier.
    } else if (queue.state == Queue::State::Parked && !parks) {
        lineUp(at, turn);
    }
}

bool UpdateJudge::isLockReplaced(Queues::const_iterator at) const
{
    return m_node.records.stateOf(at->first, 0).version > at->second.lockVersion;
}

/// Puts the updates in the order in which most of them can pass in one round: those that end a
/// lock, the parked ones that take none, the parked ones that do, and the others.
void UpdateJudge::unpark(Queue &queue)
{
    if (!std::exchange(queue.wakes, false))
        return;
    queue.parked.sort(
        [](const Update &a, const Update &b) { return !isLockStep(a.what) && isLockStep(b.what); });
    queue.waiting.splice(queue.waiting.begin(), queue.parked);
    queue.waiting.sort(
        [](const Update &a, const Update &b) { return endsLock(a.what) && !endsLock(b.what); });
    for (Update &update : queue.waiting)
        update.arrived = ++m_lastId;
    queue.begunUpTo = 0;
}

std::vector<HeldLock> UpdateJudge::awaitedLocks() const
{
    std::vector<HeldLock> locks;
    for (const auto &[key, queue] : m_queues) {
        if (!queue.parked.empty())
            locks.push_back({key, queue.lock});
    }
    return locks;
}

void UpdateJudge::refuseParked(const QByteArray &key, const Turn &turn)
{
    const auto at = m_queues.find(key);
    if (at == m_queues.end() || at->second.state != Queue::State::Parked)
        return;
    const Updates parked = std::exchange(at->second.parked, {});
    remove(at);
    for (const Update &update : parked)
        update.answer(refusalOf(update.what, kStillLocked), turn);
}

/// Begins a round for a key that has none, or lets the key wait for one.
void UpdateJudge::lineUp(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    unpark(queue);
    if (queue.waiting.empty() && queue.parked.empty())
        return remove(at);
    if (queue.waiting.empty()) {
        queue.state = Queue::State::Parked;
        return;
    }
    const WriteRequest &first = queue.waiting.front().what;
    queue.state = Queue::State::InLine;
    queue.valueBytes = m_node.records.valueBytesOf(at->first);
    queue.effort = effortOf(first, queue.valueBytes);
    Lane &lane = laneOf(queue);
    if (lane.line.isEmpty() && lane.weight < kLaneWeightMax)
        begin(at, turn);
    else
        lane.line.add(first.client, at->first);
}

void UpdateJudge::remove(Queues::iterator at)
{
    // Each update is answered.
    DYNAKV_INVARIANT(at->second.waiting.empty() && at->second.proposed.empty() &&
                     at->second.parked.empty());
    const quint8 partition = at->second.partition;
    m_busy[partition] = --m_queueCounts[partition] > 0;
    m_queues.erase(at);
}

std::vector<Question> UpdateJudge::takeQuestions(const Turn &turn)
{
    for (Lane &lane : m_lanes) {
        while (!lane.line.isEmpty() && lane.weight < kLaneWeightMax) {
            const auto at = m_queues.find(lane.line.take());
            if (at != m_queues.end() && at->second.state == Queue::State::InLine &&
                &laneOf(at->second) == &lane)
                begin(at, turn);
        }
    }
    return std::exchange(m_questions, {});
}

/// Chooses the updates of the next round, and asks for the record.
void UpdateJudge::begin(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    // A key has one round at a time, and a change enters at most one proposal.
    DYNAKV_INVARIANT(queue.state == Queue::State::InLine && queue.proposed.empty());
    unpark(queue);
    qsizetype weight = 0;
    std::size_t count = 0;
    RequestId last = 0;
    for (auto it = queue.waiting.begin();
         it != queue.waiting.end() && weight < kGroupBytesMax && count < kGroupWritesMax;) {
        const auto update = it++;
        if (auto refused = refusalToBegin(queue, *update, turn.now.monoMs)) {
            const auto answer = std::move(update->answer);
            queue.waiting.erase(update);
            answer(*std::move(refused), turn);
        } else if (effortOf(update->what, queue.valueBytes) > queue.effort) {
            break;
        } else {
            // Another thread limits a round by its time, and keeps only the last value.
            weight += kUpdateWeight + update->what.value.size() +
                      (queue.effort == Effort::Light ? queue.valueBytes : 0);
            last = update->arrived;
            ++count;
        }
    }
    if (count == 0)
        return lineUp(at, turn);
    queue.state = Queue::State::InRound;
    queue.begunUpTo = last;
    queue.weight =
        std::max(weight + queue.valueBytes, kRoundWeights[static_cast<std::size_t>(queue.effort)]);
    laneOf(queue).weight += queue.weight;
    ask(at, turn);
}

/// Returns why \a update will get no round. One whose round has failed gets another one.
std::optional<WriteOutcome> UpdateJudge::refusalToBegin(const Queue &queue, const Update &update,
                                                        qint64 nowMs) const
{
    if (update.arrived <= queue.begunUpTo)
        return std::nullopt;
    if (!m_homes.isHome(queue.partition))
        return refusalOf(update.what, "another member has become the home of this key; nothing "
                                      "was changed, try again");
    return update.shareOfTimeLeft(nowMs) < 0.5 && !update.wasParked ? std::optional(tooLate(update))
                                                                    : std::nullopt;
}

/// If it began now, the update would probably end with an unknown outcome.
WriteOutcome UpdateJudge::tooLate(const Update &update)
{
    return overloadOf(update.what, "this update has waited behind others for most of its "
                                   "time-out; nothing was changed, try again later");
}

/// Ends the round of a key.
void UpdateJudge::goOn(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    DYNAKV_INVARIANT(queue.state == Queue::State::InRound && queue.proposed.empty());
    laneOf(queue).weight -= std::exchange(queue.weight, 0);
    if (queue.rounds == 0)
        queue.begunUpTo = 0;
    if (queue.rounds >= kQuickRoundsMax && !queue.waiting.empty())
        queue.state = Queue::State::InBackoff;
    else
        lineUp(at, turn);
}

void UpdateJudge::tick(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    std::vector<std::pair<Job<WriteRequest>::Answer, WriteOutcome>> late;
    for (auto it = m_queues.begin(); it != m_queues.end();) {
        const auto at = it++;
        Queue &queue = at->second;
        std::erase_if(queue.waiting, [&](const Update &each) {
            auto refused = refusalToBegin(queue, each, nowMs);
            if (!refused && nowMs < each.deadlineMs)
                return false;
            late.emplace_back(each.answer, refused ? *std::move(refused) : undecided(at->first));
            return true;
        });
        std::erase_if(queue.proposed, [&](const Update &each) {
            if (nowMs < each.deadlineMs)
                return false;
            WriteOutcome &outcome = late.emplace_back(each.answer, undecided(at->first)).second;
            if (each.isChange) {
                outcome.status = WriteOutcome::Status::TooFewReplicas;
                outcome.detail = "too few replicas answered in time";
            }
            return true;
        });
        std::erase_if(queue.parked, [&](const Update &each) {
            if (nowMs < each.deadlineMs && m_homes.isHome(queue.partition))
                return false;
            const bool isLong = queue.longLock == queue.lock;
            WriteOutcome refused = refusalOf(each.what, isLong ? kLongTransaction : kStillLocked);
            refused.isBehindLongLock = isLong;
            late.emplace_back(each.answer, std::move(refused));
            return true;
        });
        const bool isParked = queue.state == Queue::State::Parked;
        queue.wakes |= isParked && isLockReplaced(at);
        if (isParked || queue.state == Queue::State::InBackoff ||
            (queue.state == Queue::State::InLine && queue.waiting.empty()))
            lineUp(at, turn);
    }
    for (const auto &[answer, outcome] : late)
        answer(outcome, turn);
}

} // namespace dynakv::core
