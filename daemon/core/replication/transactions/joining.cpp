// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>

/// Rule 13: which transactions share an attempt. Those with a common declared key keep their order.
namespace dynakv::core {
namespace {

constexpr std::size_t kJointKeysMax = 512;
constexpr int kAttemptsMax = 2;

/// Light and short functions may share an attempt, which then runs on the second thread.
Effort kindOf(Effort effort)
{
    return std::max(effort, Effort::Short);
}

} // namespace

void Transactions::lineUp(const Transaction &open, const Turn &turn)
{
    if (m_node.readiness == Readiness::Leaving)
        return end(open, refusalOf(open->what, m_node.detail), turn);
    if (!mayJoin() && open->declared.size() > base::limits::kUnjoinedKeysMax)
        return endBeyond(open, "256 keys", turn);
    // One that has left is older than some that wait, so all are placed again.
    const bool isLast = open->id == m_lastId && open->leaves == 0 && !m_placesSoon;
    if (isLast && place(open))
        return;
    m_waiting.emplace(open->id, open);
    if (!isLast)
        placeSoon();
}

void Transactions::placeSoon()
{
    if (m_waiting.empty())
        return m_awaited.clear();
    if (std::exchange(m_placesSoon, true))
        return;
    m_sender.soon([this](const Turn &) {
        m_placesSoon = false;
        m_awaited.clear();
        std::erase_if(m_waiting, [this](const auto &each) { return place(each.second); });
    });
}

/// Lets \a open join an attempt or begin one. Returns false if it has to wait.
bool Transactions::place(const Transaction &open)
{
    if (open->isPaused)
        return false;
    Joint *joint = nullptr;
    bool isBlocked = false;
    for (const QByteArray &key : open->declared) {
        const auto claimed = m_claims.find(key);
        Joint *const owner = claimed == m_claims.end() ? joint : claimed->second;
        isBlocked = m_awaited.contains(key) || (joint != nullptr && owner != joint);
        if (isBlocked)
            break;
        joint = owner;
    }
    const QByteArray awaited = isBlocked ? QByteArray() : contendedKeyOf(*open);
    isBlocked = isBlocked || (joint != nullptr && !takes(*joint, *open, awaited));
    if (!isBlocked && joint == nullptr) {
        const auto forming = std::ranges::find_if(m_joints, [&](const Shared &each) {
            return each->phase == Joint::Phase::Forming && takes(*each, *open, awaited);
        });
        if (forming != m_joints.end()) {
            joint = forming->get();
        } else if (!awaited.isEmpty() || hasRoomFor(open->what.effort)) {
            joint = m_joints.emplace_back(newJoint(Joint::Phase::Forming)).get();
            joint->waitsAt = awaited;
            m_sender.soon(thenProceed(m_joints.back()));
        }
    }
    if (isBlocked) {
        open->obstacle = Obstacle::Transactions;
        m_conflictCount += std::exchange(open->hasWaited, true) ? 0 : 1;
    }
    // The slow thread can be busy for a minute, and the others must not wait for that.
    if (isBlocked || (joint == nullptr && open->what.effort != Effort::Slow))
        m_awaited.insert(open->declared.begin(), open->declared.end());
    if (isBlocked || joint == nullptr)
        return false;
    joint->members.push_back(open);
    joint->effort = std::max(joint->effort, open->what.effort);
    joint->keyCount += std::max<std::size_t>(open->declared.size(), 1);
    joint->bytes += open->what.bytes;
    claim(*joint, *open);
    return true;
}

/// Returns the first declared key for which \a open will probably have to wait. Empty: none.
QByteArray Transactions::contendedKeyOf(const Open &open) const
{
    if (open.denied.empty() && m_hotKeys.empty())
        return {};
    const auto key = std::ranges::find_if(open.declared, [&](const QByteArray &each) {
        return open.denied.contains(each) || m_hotKeys.contains(each);
    });
    return key == open.declared.end() ? QByteArray() : *key;
}

/// \a awaited is contendedKeyOf() \a open.
bool Transactions::takes(const Joint &joint, const Open &open, const QByteArray &awaited) const
{
    if (!mayJoin() || joint.phase > Joint::Phase::Locking || joint.members.empty())
        return false;
    const Open &first = *joint.members.front();
    if (open.what.effort == Effort::Slow || kindOf(open.what.effort) != kindOf(joint.effort) ||
        open.what.concern != first.what.concern || open.what.durability != first.what.durability ||
        joint.keyCount + open.declared.size() > kJointKeysMax ||
        joint.bytes + open.what.bytes > kShortBytesMax)
        return false;
    if (joint.phase == Joint::Phase::Forming)
        return awaited == joint.waitsAt;
    // It must not cost the others a step, unless they wait anyway.
    const bool waits = !joint.waitsAt.isEmpty();
    return (!waits || open.declares(joint.waitsAt)) &&
           std::ranges::all_of(open.declared, [&](const QByteArray &key) {
               return !joint.failures.contains(key) && (waits || m_claims.contains(key));
           });
}

/// An attempt that waits for a lock does not count. Neither does one that has lasted for a tick,
/// because it is large or a home is silent, unless the slow thread keeps it.
bool Transactions::hasRoomFor(Effort effort) const
{
    return std::ranges::count_if(m_joints, [effort](const Shared &each) {
               return kindOf(each->effort) == kindOf(effort) && each->waitsAt.isEmpty() &&
                      (each->ticks < 2 || effort == Effort::Slow);
           }) < kAttemptsMax;
}

Transactions::Shared Transactions::newJoint(Joint::Phase phase)
{
    const bool hasAllKeys = m_node.readiness == Readiness::Ready &&
                            m_node.placement.replicasOf(0) >= m_node.members.memberCount();
    return std::make_shared<Joint>(Joint{{m_node.records, hasAllKeys}, phase});
}

void Transactions::claim(Joint &joint, const Open &open)
{
    for (const QByteArray &key : open.declared) {
        if (std::exchange(m_claims[key], &joint) == nullptr)
            joint.claimed.push_back(key);
    }
}

void Transactions::dropClaims(Joint &joint)
{
    for (const QByteArray &key : std::exchange(joint.claimed, {}))
        m_claims.erase(key);
    placeSoon();
}

/// Refuses \a open, which was denied a key, if it is a bundle and that is not the first time.
bool Transactions::givesUp(const Transaction &open, const Turn &turn)
{
    if (!open->what.isBundle || open->denied.empty())
        return false;
    ++m_conflictCount;
    end(open, refusalOf(open->what, "other transactions have its keys"), turn);
    return true;
}

/// Rule 15. The caller removes \a open from its attempt.
void Transactions::leave(const Transaction &open, Obstacle obstacle, const Turn &turn)
{
    ++open->leaves;
    open->stage = Stage::Open;
    open->obstacle = open->leftFor = obstacle;
    open->isPaused = obstacle == Obstacle::Members;
    m_conflictCount +=
        obstacle == Obstacle::Transactions || obstacle == Obstacle::PlainWrites ? 1 : 0;
    lineUp(open, turn);
}

/// Asks \a goes once for each member that has not ended, in their order. Returns whether any went.
bool Transactions::removeIf(Joint &joint, const std::function<bool(const Transaction &)> &goes)
{
    std::size_t kept = 0;
    for (const Transaction &open : joint.members) {
        if (open->stage != Stage::Ended && !goes(open))
            joint.members[kept++] = open;
    }
    if (kept == joint.members.size())
        return false;
    joint.members.resize(kept);
    joint.space.discardRuns();
    return true;
}

} // namespace dynakv::core
