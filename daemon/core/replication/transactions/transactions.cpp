// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/membership/feature_levels.h"

#include <algorithm>

/// A transaction from its arrival to its answer.
namespace dynakv::core {

void Transactions::add(Job<TransactionRequest> request, const Turn &turn)
{
    const auto open = std::make_shared<Open>(Open{std::move(request), ++m_lastId, turn.now.monoMs});
    TransactionRequest &what = open->what;
    open->run = {&what, what.memory ? what.memory->bytes() : 0};
    m_open.emplace_hint(m_open.end(), open->id, open);
    if (what.concern == WriteConcern{}) // All members with a lease must get each step.
        what.concern = {WriteConcern::Kind::Quorum};
    std::vector<QByteArray> keys = std::move(what.keys);
    for (const QByteArray &key : what.likelyKeys) {
        if (m_node.records.stateOf(key, 0).version != Version{})
            keys.push_back(key);
    }
    declare(*open, keys);
    begin(open, turn);
}

void Transactions::begin(const Transaction &open, const Turn &turn)
{
    if (const QByteArray why = whyBelow(m_node, kLockLevel); !why.isEmpty()) {
        const auto lacksLevel = [](const auto &each) {
            return each.second.knownLevel < kLockLevel;
        };
        if (std::ranges::any_of(m_node.members.all(), lacksLevel))
            return end(open, overloadOf(open->what, "the transaction is refused: " + why), turn);
        open->obstacle = Obstacle::Level; // A new cluster reaches it within a moment.
        return m_sender.afterPause([this, open](const Turn &later) {
            if (open->stage != Stage::Ended)
                begin(open, later);
        });
    }
    if (open->what.reads)
        readWithoutLocks(open, turn);
    else
        lineUp(open, turn);
}

void Transactions::declare(Open &open, const std::vector<QByteArray> &keys) const
{
    std::vector<QByteArray> &all = open.declared;
    all.insert(all.end(), keys.begin(), keys.end());
    std::ranges::sort(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    open.bytes = open.what.bytes;
    for (const QByteArray &key : all)
        open.bytes += m_node.records.valueBytesOf(key);
    open.what.effort = effortOf({.effort = open.what.effort}, open.bytes);
    allowTimeFor(open, all.size() + open.what.likelyKeys.size(), open.bytes);
}

void Transactions::allowTimeFor(Open &open, std::size_t keys, qsizetype bytes)
{
    allowTime(open, open.what.effort == Effort::Slow ? base::limits::kRequestTimeoutMsMax
                                                     : StepSender::extraMsFor(keys, bytes));
}

void Transactions::allowTime(Open &open, qint64 extraMs)
{
    const qint64 extraMsMax = std::max(base::limits::kRequestTimeoutMsMax - open.what.timeoutMs, 0);
    open.extraMs = std::clamp(extraMs, open.extraMs, extraMsMax);
}

void Transactions::end(const Transaction &open, TransactionOutcome outcome, const Turn &turn)
{
    DYNAKV_INVARIANT(open->stage != Stage::Ended);
    // A client that hears of a refusal may repeat the transaction.
    DYNAKV_INVARIANT(open->stage == Stage::Open || open->run.result.changes.empty() ||
                     outcome.written.status ==
                         (open->stage == Stage::Sent ? Status::TooFewReplicas : Status::Done));
    if (outcome.written.status == Status::Done)
        outcome.reply = std::move(open->run.result.reply);
    outcome.hasMetLocks = open->hasWaited || open->hasWaitedAtHome || !open->denied.empty();
    open->stage = Stage::Ended;
    if (m_waiting.erase(open->id) > 0)
        placeSoon();
    open->answer(std::move(outcome), turn);
    m_open.erase(open->id);
}

void Transactions::endBeyond(const Transaction &open, const QByteArray &limit, const Turn &turn)
{
    const WriteOutcome rejected{.status = Status::Rejected,
                                .detail = "a transaction has at most " + limit +
                                          (mayJoin() ? "" : " until all members are upgraded") +
                                          "; nothing was changed"};
    end(open, {rejected, {}, true}, turn);
}

void Transactions::timeOut(const Transaction &open, const Turn &turn)
{
    if (open->stage == Stage::Committed)
        return end(open, std::move(open->success), turn);
    if (open->stage == Stage::Sent && !open->run.result.changes.empty())
        return end(open,
                   {{.status = Status::TooFewReplicas,
                     .detail = "the commit of the transaction was not confirmed in time"}},
                   turn);
    const bool isAnyLong =
        !m_longAttempts.empty() || std::ranges::any_of(m_node.links.byPeer(), [](const auto &each) {
            return !each.second->last.routing.longAttempts.empty();
        });
    static constexpr std::array kCauses{
        "this node has more transactions than it can run",
        "other transactions have kept its keys",
        "plain writes have kept replacing its keys",
        "the members with its keys have not answered",
        "the members have not agreed on a feature level yet",
    };
    const Obstacle obstacle =
        open->obstacle == Obstacle::Transactions || open->leftFor == Obstacle::Load ? open->obstacle
                                                                                    : open->leftFor;
    const bool isLong = isAnyLong && obstacle == Obstacle::Transactions;
    const QByteArray why = isLong ? QByteArray(kLongTransaction)
                                  : "the transaction has timed out, because " +
                                        QByteArray(kCauses[std::to_underlying(obstacle)]) +
                                        "; nothing was changed, try again";
    TransactionOutcome outcome = overloadOf(open->what, why);
    outcome.written.isBehindLongLock = isLong;
    end(open, std::move(outcome), turn);
}

/// The members of an attempt have the same concern and durability.
WriteRequest Transactions::optionsOf(const Joint &joint, const Turn &turn)
{
    qint64 leftMs = 1;
    for (const Transaction &open : joint.members)
        leftMs = std::max(leftMs, open->deadlineMs() - turn.now.monoMs);
    const TransactionRequest &first = joint.members.front()->what;
    return {.concern = first.concern,
            .durability = first.durability,
            .timeoutMs = static_cast<int>(leftMs),
            .client = first.client};
}

void Transactions::reportLongAttempts()
{
    constexpr qint64 kLongExtraMs = 100;
    const auto isLong = [](const Transaction &open) {
        return open->stage != Stage::Ended && open->extraMs > kLongExtraMs;
    };
    std::vector<quint64> attempts;
    std::erase_if(m_withSlots, [&](const std::weak_ptr<Joint> &each) {
        const Shared joint = each.lock();
        if (!joint || !joint->attempt)
            return true;
        if (++joint->ticks > 1 && attempts.size() < kLongAttemptsMax && mayJoin() &&
            std::ranges::any_of(joint->members, isLong))
            attempts.push_back(shortIdOf(*joint->attempt));
        return false;
    });
    m_hasReport |= attempts != m_longAttempts;
    m_longAttempts = std::move(attempts);
}

void Transactions::tick(const Turn &turn)
{
    std::vector<Transaction> late;
    for (const auto &[id, open] : m_open) {
        open->isPaused = false;
        if (turn.now.monoMs >= open->deadlineMs() ||
            (m_node.isStopping && open->stage == Stage::Committed))
            late.push_back(open);
    }
    for (const Transaction &open : late)
        timeOut(open, turn);
    for (const Shared &joint : m_joints)
        joint->ticks += joint->attempt ? 0 : 1;
    reportLongAttempts();
    placeSoon();
    m_slots.tick(turn);
}

} // namespace dynakv::core
