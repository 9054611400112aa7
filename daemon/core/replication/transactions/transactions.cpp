// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include "daemon/core/data/invariant.h"

#include <algorithm>

/// A transaction from its arrival to its answer. Its attempts are in attempts.cpp.
namespace dynakv::core {
namespace {

/// What rule 10 compares. A purged tombstone counts as a change.
std::pair<Version, qint64> readStateOf(const std::optional<Record> &record)
{
    if (!record)
        return {};
    return {tagOf(*record), record->kind == RecordKind::Value ? record->expiresAtMs : -1};
}

} // namespace

void Transactions::add(Job<TransactionRequest> request, const Turn &turn, Task task)
{
    const qint64 deadlineMs = turn.now.monoMs + request.what.timeoutMs;
    const auto open =
        std::make_shared<Open>(Open{std::move(request), ++m_lastId, std::move(task), deadlineMs});
    open->keys = {open->what.keys.begin(), open->what.keys.end()};
    DYNAKV_INVARIANT(!open->keys.empty());
    m_open.emplace(open->id, open);
    if (open->what.concern == WriteConcern{}) // All members with a lease must get each step.
        open->what.concern = {WriteConcern::Kind::Quorum};
    begin(open, turn);
}

void Transactions::begin(const Transaction &open, const Turn &turn)
{
    if (open->keys.size() > base::limits::kTransactionKeysMax)
        return endBeyond(open, "256 keys", turn);
    if (m_node.featureLevel < kLockLevel) { // A new cluster reaches it within a moment.
        return m_sender.afterPause([this, open](const Turn &later) {
            if (!open->isEnded)
                begin(open, later);
        });
    }
    open->input.records.clear();
    qsizetype bytes = 0;
    for (const QByteArray &key : open->keys)
        bytes += m_node.records.valueBytesOf(key);
    // An expired value counts for nothing.
    const auto isLive = [&](const QByteArray &key) {
        return m_node.records.valueBytesOf(key) == 0 ||
               m_node.records.stateOf(key, turn.wallMs()).isLive;
    };
    if (bytes > base::limits::kTransactionBytesMax && std::ranges::all_of(open->keys, isLive))
        return endBeyond(open, "1 MiB of old values", turn);
    if (open->what.reads)
        readWithoutLocks(open, turn);
    else
        enterLines(open, turn);
}

/// Rule 10: two passes that agree are a snapshot.
void Transactions::readWithoutLocks(const Transaction &open, const Turn &turn)
{
    constexpr int kPassesMax = 3;
    const auto then = [this, open,
                       limitBefore = std::exchange(open->purgeLimit, m_node.purgeLimit())](
                          const ReadGroup::Outcome &outcomes, const Turn &later) {
        if (open->isEnded)
            return;
        qsizetype bytes = 0;
        for (const ReadOutcome &outcome : outcomes)
            bytes += outcome.record ? outcome.record->value.size() : 0;
        if (bytes > base::limits::kTransactionBytesMax)
            return endBeyond(open, "1 MiB of old values", later);
        const bool isFirst = open->input.records.empty();
        bool isSame = !isFirst;
        for (auto outcome = outcomes.begin(); const QByteArray &key : open->keys) {
            if (outcome->status != ReadOutcome::Status::Done || outcome->isStale) {
                const QByteArray why =
                    outcome->isStale ? "this node reaches no majority, and may lack recent writes"
                                     : outcome->detail;
                return end(open, refusalOf(open->what, why).written, later);
            }
            auto &record = open->input.records[key];
            isSame &= readStateOf(record) == readStateOf(outcome->record);
            // A key without a record may have been created, deleted and purged in between.
            isSame &= outcome->record.has_value() || limitBefore == m_node.purgeLimit();
            record = outcome->record;
            // An expired value is one that is not settled, so it would count as live.
            if (record && !outcome->isSettled && record->isExpired(later.wallMs()))
                record->kind = RecordKind::Tombstone;
            ++outcome;
        }
        if (isSame)
            return run(open, later);
        if (!isFirst && ++open->readPasses >= kPassesMax - 1) {
            open->what.reads.reset();
            return begin(open, later);
        }
        readWithoutLocks(open, later);
    };
    ReadGroup reads{{open->keys.begin(), open->keys.end()},
                    *open->what.reads,
                    optionsOf(*open, turn).timeoutMs};
    reads.memory = open->what.memory;
    for (std::size_t i = 0; i < reads.keys.size(); ++i) {
        if (const auto told = open->what.announced.find(reads.keys[i]);
            told != open->what.announced.end())
            reads.announced[i] = told->second;
    }
    m_sender.read(std::move(reads), then, turn);
}

/// Without the lines, the transactions for a hot key would take all slots and abort each other.
void Transactions::enterLines(const Transaction &open, const Turn &turn)
{
    open->isInLines = true;
    open->linesAhead = 0;
    for (const QByteArray &key : open->keys) {
        auto &line = m_lines[key];
        open->linesAhead += line.empty() ? 0U : 1U;
        line.push_back(open);
    }
    if (open->linesAhead == 0)
        beginAttempt(open, turn);
}

void Transactions::leaveLines(Open &open)
{
    if (!std::exchange(open.isInLines, false))
        return;
    for (const QByteArray &key : open.keys) {
        const auto at = m_lines.find(key);
        auto &line = at->second;
        const auto own = std::ranges::find(line, &open, &Transaction::get);
        const bool wasFirst = own == line.begin();
        line.erase(own);
        if (line.empty())
            m_lines.erase(at);
        else if (wasFirst && --line.front()->linesAhead == 0)
            m_sender.soon(
                [this, next = line.front()](const Turn &later) { beginAttempt(next, later); });
    }
}

/// Rule 3.
void Transactions::run(const Transaction &open, const Turn &turn)
{
    if (open->task) {
        return open->task(
            [this, open](TransactionResult result, const Turn &later) {
                open->result = std::move(result);
                if (!open->isEnded)
                    hasRun(open, later);
            },
            turn);
    }
    TransactionInput &input = open->input;
    // A value that was live when it was locked or settled stays so.
    input.wallMs = turn.wallMs();
    input.purgeLimit = m_node.purgeLimit();
    qsizetype bytes = open->what.bytes;
    for (const auto &[key, record] : input.records) {
        if (record && record->isExpired(input.wallMs))
            input.wallMs = record->expiresAtMs - 1;
        bytes += record ? record->value.size() : 0;
    }
    input.effort = effortOf({.effort = open->what.effort}, bytes);
    if (input.effort == Effort::Light) {
        open->result = open->what.function(input);
        return hasRun(open, turn);
    }
    const auto result = std::make_shared<TransactionResult>();
    turn.out.push_back(Compute{++m_node.ids, input.effort,
                               [result, input, function = open->what.function](const auto &) {
                                   *result = function(input);
                               }});
    m_computations.emplace(m_node.ids, std::pair(open, result));
}

bool Transactions::computed(const Computed &computed, const Turn &turn)
{
    const auto done = m_computations.extract(computed.ticket);
    if (!done)
        return false;
    const auto &[open, result] = done.mapped();
    open->result = std::move(*result);
    if (!open->isEnded)
        hasRun(open, turn);
    return true;
}

void Transactions::hasRun(const Transaction &open, const Turn &turn)
{
    const TransactionResult &result = open->result;
    if (!result.neededKeys.empty()) {
        endAttempt(*open, turn);
        leaveLines(*open);
        open->keys = {result.neededKeys.begin(), result.neededKeys.end()};
        return begin(open, turn);
    }
    if (result.needsMoreEffort) {
        DYNAKV_INVARIANT(open->input.effort < Effort::Long);
        open->what.effort = Effort(static_cast<int>(open->input.effort) + 1);
        return run(open, turn);
    }
    if (open->attempt)
        return check(open, turn);
    if (result.changes.empty())
        return end(open, {}, turn);
    open->what.reads.reset();
    begin(open, turn);
}

void Transactions::end(const Transaction &open, WriteOutcome written, const Turn &turn,
                       bool isBeyondLimit)
{
    DYNAKV_INVARIANT(!open->isEnded);
    // A client that hears of a refusal may repeat the transaction.
    DYNAKV_INVARIANT(!open->commit || written.status == WriteOutcome::Status::TooFewReplicas ||
                     (open->isCommitted && written.status == WriteOutcome::Status::Done));
    open->isEnded = true;
    endAttempt(*open, turn);
    leaveLines(*open);
    open->answer({std::move(written), std::move(open->result.reply), isBeyondLimit}, turn);
    m_open.erase(open->id);
}

void Transactions::endBeyond(const Transaction &open, const char *what, const Turn &turn)
{
    end(open,
        {.status = WriteOutcome::Status::Rejected,
         .detail = "a transaction has at most " + QByteArray(what) + "; nothing was changed"},
        turn, true);
}

WriteRequest Transactions::optionsOf(const Open &open, const Turn &turn)
{
    return {.concern = open.what.concern,
            .durability = open.what.durability,
            .timeoutMs = static_cast<int>(std::max<qint64>(open.deadlineMs - turn.now.monoMs, 1)),
            .client = open.what.client};
}

void Transactions::tick(const Turn &turn)
{
    std::vector<Transaction> late;
    for (const auto &[id, open] : m_open) {
        if (turn.now.monoMs >= open->deadlineMs)
            late.push_back(open);
    }
    for (const Transaction &open : late) {
        if (open->commit)
            end(open,
                {.status = WriteOutcome::Status::TooFewReplicas,
                 .detail = open->isCommitted
                               ? "the transaction has committed, but not all its keys have their "
                                 "changes yet"
                               : "the commit of the transaction was not confirmed in time"},
                turn);
        else
            end(open,
                overloadOf(
                    open->what,
                    "the transaction did not get its keys in time; nothing was changed, try again")
                    .written,
                turn);
    }
    m_slots.tick(turn);
}

} // namespace dynakv::core
