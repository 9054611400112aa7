// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/lock_settler.h"
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>

/// Rules 1 and 2: how an attempt gets its locks, and gives them back.
namespace dynakv::core {

/// Takes the next step towards the declared keys, in their order. Returns false if all are held.
bool Transactions::lockDeclared(const Shared &joint, const Turn &turn)
{
    Workspace &space = joint->space;
    joint->phase = Joint::Phase::Locking;
    const quint64 mark = space.newMark();
    std::vector<Place> missing;
    removeIf(*joint, [&](const Transaction &open) {
        std::vector<Place> keys;
        keys.reserve(open->declared.size());
        for (const QByteArray &key : open->declared)
            keys.push_back(space.placeOf(key));
        if (lacksKey(*joint, open, keys, turn))
            return true;
        std::ranges::copy_if(keys, std::back_inserter(missing), [mark](Place key) {
            return std::exchange(key->second.mark, mark) != mark &&
                   key->second.hold == Workspace::Hold::None;
        });
        return false;
    });
    if (missing.empty()) {
        joint->phase = Joint::Phase::Running;
        joint->waitsAt.clear();
        return false;
    }
    if (!joint->attempt) {
        takeSlot(joint, turn);
        return true;
    }
    if (joint->members.size() > 1)
        std::ranges::sort(missing, {}, [](Place key) -> const QByteArray & { return key->first; });
    // To wait for the only key that is left costs nothing.
    const auto isWorthWaiting = [&](Place place) {
        const QByteArray &key = place->first;
        return (missing.size() == 1 || m_hotKeys.contains(key) ||
                joint->members.front()->denied.contains(key)) &&
               std::ranges::all_of(joint->members,
                                   [&key](const Transaction &open) { return open->declares(key); });
    };
    const auto end =
        missing.begin() + static_cast<std::ptrdiff_t>(std::min(joint->window, missing.size()));
    const auto awaited = std::find_if(missing.begin(), end, isWorthWaiting);
    if (awaited == missing.begin()) {
        waitFor(joint, *awaited, mark, turn);
        return true;
    }
    joint->waitsAt = awaited == end ? QByteArray() : (*awaited)->first;
    missing.erase(awaited, missing.end());
    const auto then = [this, joint, missing](const Turn &later) {
        takeDenials(*joint, missing, later);
        proceed(joint, later);
    };
    lock(joint, missing, false, then, turn);
    return true;
}

/// An attempt waits for a key only while it holds no greater one, so there is no deadlock. The keys
/// that its members declare have \a declaredMark.
void Transactions::waitFor(const Shared &joint, Place key, quint64 declaredMark, const Turn &turn)
{
    if (std::exchange(joint->waitsAt, key->first) != key->first)
        placeSoon();
    for (const Transaction &open : joint->members)
        open->obstacle = Obstacle::Transactions;
    const auto surplus = std::make_shared<std::vector<Place>>();
    for (auto each = joint->space.keys.begin(); each != joint->space.keys.end(); ++each) {
        if (each->second.mayHaveLock &&
            (each->first > key->first || each->second.mark != declaredMark))
            surplus->push_back(each);
    }
    if (surplus->empty())
        return lock(joint, {key}, true, thenProceed(joint), turn);
    const auto stepAt = [surplus, attempt = *joint->attempt](std::size_t i) {
        return releaseStep((*surplus)[i]->first, attempt);
    };
    // Rule 2: it may lock such a key again, because no request for it is under way any more.
    const auto hasFailed = std::make_shared<bool>(false);
    const auto take = [surplus, hasFailed](std::size_t i, const WriteOutcome &outcome) {
        Workspace::Key &released = (*surplus)[i]->second;
        if (outcome.status != Status::Done) {
            *hasFailed = true;
            return;
        }
        released.mayHaveLock = false;
        if (released.hold == Workspace::Hold::Held)
            released = {};
    };
    const auto then = [this, joint, hasFailed](const Turn &later) {
        removeIf(*joint, [&](const Transaction &open) {
            if (*hasFailed)
                leave(open, Obstacle::Members, later);
            return *hasFailed;
        });
        proceed(joint, later);
    };
    m_sender.write({surplus->size(), stepAt, take}, optionsOf(*joint, turn), then, turn);
}

/// The members that need a denied key leave. If all do, or the first has left before, the attempt
/// stays with the first and waits.
void Transactions::takeDenials(Joint &joint, const std::vector<Place> &asked, const Turn &turn)
{
    constexpr std::size_t kWindowMin = 4;
    std::vector<Place> denied;
    std::ranges::copy_if(asked, std::back_inserter(denied), [&joint](Place key) {
        return key->second.hold == Workspace::Hold::Unusable &&
               joint.failures.at(key->first).status == Status::ConditionFailed;
    });
    const auto firstDeniedOf = [&denied](const Transaction &open) {
        return std::ranges::find_if(denied,
                                    [&open](Place key) { return open->declares(key->first); });
    };
    const auto isDenied = [&](const Transaction &open) {
        return firstDeniedOf(open) != denied.end();
    };
    removeIf(joint, [&](const Transaction &open) { return isDenied(open) && givesUp(open, turn); });
    if (denied.empty() || joint.members.empty()) {
        joint.window = std::max(joint.window, 2 * asked.size());
        return;
    }
    const Transaction first = joint.members.front();
    if (!isDenied(first) || (first->leaves == 0 && !std::ranges::all_of(joint.members, isDenied)))
        return;
    const Place awaited = *firstDeniedOf(first);
    ++m_conflictCount;
    // It gives back the keys behind that one. A smaller window loses less the next time.
    const auto passed = static_cast<std::size_t>(std::ranges::find(asked, awaited) - asked.begin());
    joint.window = std::max(2 * passed, kWindowMin);
    removeIf(joint, [&](const Transaction &open) {
        if (open->declares(awaited->first)) {
            open->denied.insert(awaited->first);
            return false;
        }
        if (isDenied(open))
            open->denied.insert((*firstDeniedOf(open))->first);
        leave(open, Obstacle::Transactions, turn);
        return true;
    });
    for (const Place key : denied) {
        key->second.hold = Workspace::Hold::None;
        joint.failures.erase(key->first);
    }
    joint.waitsAt = awaited->first;
    dropClaims(joint);
    for (const Transaction &open : joint.members)
        claim(joint, *open);
}

void Transactions::lock(const Shared &joint, const std::vector<Place> &keys, bool waits,
                        StepSender::Task then, const Turn &turn)
{
    constexpr std::size_t kHotKeysMax = 1024;
    const auto places = std::make_shared<const std::vector<Place>>(keys);
    // A value that the lock leaves out comes from this node's table, or from a read.
    const bool mayOmit = mayJoin();
    const qsizetype shareBytes = mayOmit
                                     ? StepSender::kReplyBytesMax / std::ssize(joint->space.keys)
                                     : base::limits::kUnjoinedBytesMax;
    const auto stepAt = [=, this, attempt = *joint->attempt](std::size_t i) {
        const QByteArray &key = (*places)[i]->first;
        const bool hasCopy = mayOmit && m_node.records.valueBytesOf(key) > kLightBytesMax;
        return lockStep(key, attempt, waits, hasCopy ? 0 : shareBytes, mayOmit);
    };
    const auto take = [=, this](std::size_t i, WriteOutcome outcome) {
        const Place place = (*places)[i];
        Workspace::Key &key = place->second;
        if (waits && (outcome.existed || outcome.isBehindLongLock)) {
            for (const Transaction &open : joint->members)
                open->hasWaitedAtHome = true;
        }
        if (waits && outcome.isBehindLongLock)
            return; // Those that still have time wait again.
        if (outcome.status != Status::Done || outcome.records.size() != 1) {
            const bool isUnknown = !isRefusal(outcome.status) &&
                                   outcome.status != Status::ConditionFailed &&
                                   outcome.status != Status::Rejected;
            key.mayHaveLock = isUnknown;
            outcome.status = isUnknown ? Status::TooFewReplicas : outcome.status;
            return giveUp(*joint, place, std::move(outcome));
        }
        if (m_hotKeys.size() >= kHotKeysMax)
            m_hotKeys.clear();
        if (waits && outcome.existed && joint->members.size() > 1)
            m_hotKeys.insert(place->first);
        else if (waits)
            m_hotKeys.erase(place->first);
        Record &record = outcome.records.front();
        const qsizetype bytes = record.value.size() + outcome.reply.toLongLong();
        joint->lockClock = std::max(joint->lockClock, record.version.clock);
        key.hold = Workspace::Hold::Held;
        key.mayHaveLock = true;
        key.lockVersion = record.version;
        key.check = 0;
        joint->space.learn(place, std::move(record), bytes);
    };
    for (const Transaction &open : waits ? std::span<Transaction>() : joint->members)
        open->obstacle = Obstacle::Members;
    WriteRequest options = optionsOf(*joint, turn);
    // A node that is alone has all locks in one file, before the commit whose sync covers them.
    if (m_node.members.memberCount() == 1)
        options.durability = std::min(m_node.config.durability, Durability::Os);
    m_sender.write({keys.size(), stepAt, take, shareBytes}, options, std::move(then), turn);
}

void Transactions::takeSlot(const Shared &joint, const Turn &turn)
{
    const auto taken = [this, joint](std::optional<Attempt> attempt, const WriteOutcome &failure,
                                     const Turn &later) {
        joint->attempt = attempt;
        if (attempt)
            m_withSlots.push_back(joint);
        removeIf(*joint, [&](const Transaction &open) {
            if (!attempt && isRefusal(failure.status))
                end(open, {failure}, later);
            else if (!attempt)
                leave(open, Obstacle::Members, later);
            return !attempt;
        });
        proceed(joint, later);
    };
    m_slots.take(optionsOf(*joint, turn).timeoutMs, taken, turn);
}

void Transactions::giveUp(Joint &joint, Place key, WriteOutcome why)
{
    key->second.hold = Workspace::Hold::Unusable;
    joint.failures[key->first] = std::move(why);
}

/// Releases the keys that no commit of \a joint changes.
void Transactions::releaseHeld(Joint &joint, const Turn &turn)
{
    std::vector<QByteArray> keys;
    for (auto &[name, key] : joint.space.keys) {
        if (std::exchange(key.mayHaveLock, false))
            keys.push_back(name);
    }
    if (!keys.empty())
        release(*joint.attempt, std::move(keys), turn);
}

/// Repeats a release that has failed, until LockSettler ends that lock anyway.
void Transactions::release(const Attempt &attempt, std::vector<QByteArray> keys, const Turn &turn,
                           std::optional<qint64> untilMs)
{
    const qint64 endMs = untilMs.value_or(turn.now.monoMs + LockSettler::kPatienceMs);
    m_sender.release(
        attempt, std::move(keys),
        [=, this](const std::vector<QByteArray> &left, const Turn &later) {
            if (!left.empty() && later.now.monoMs < endMs)
                m_sender.afterPause(
                    [=, this](const Turn &next) { release(attempt, left, next, endMs); });
        },
        turn);
}

} // namespace dynakv::core
