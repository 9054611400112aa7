// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/transaction_clients.h"

namespace dynakv::sim {
namespace {

using serial::kNothing;

std::vector<std::size_t> allKeys()
{
    return {0, 1, 2, 3};
}

serial::Value numberIn(const core::Record *live)
{
    return live != nullptr ? live->value.toInt() : kNothing;
}

QByteArray describe(const serial::Values &values)
{
    QByteArray text;
    for (const auto &[key, value] : values)
        text += ' ' + QByteArray::number(key) + '=' + QByteArray::number(value);
    return text;
}

} // namespace

TransactionClients::Poll TransactionClients::begin(int node)
{
    const int choice = random(20);
    const auto key = static_cast<std::size_t>(random(serial::kKeys));
    if (choice < 8)
        return change(node, m_use == Use::Whole ? allKeys() : someKeys());
    if (choice < 11)
        return readTogether(node, someKeys());
    if (choice < 14)
        return read(node, key);
    if (m_use == Use::Whole)
        return choice < 17 ? readWithLease(node) : readSnapshot(node);
    if (random(4) == 0)
        return readSnapshot(node);
    return choice == 19 && m_deletions++ == 0 ? deleteByPrefix(node) : write(node, key);
}

std::vector<std::size_t> TransactionClients::someKeys()
{
    std::vector<std::size_t> keys = allKeys();
    for (int dropped = random(3); dropped > 0; --dropped)
        keys.erase(keys.begin() + random(static_cast<int>(keys.size())));
    return keys;
}

serial::Operation &TransactionClients::addOperation()
{
    return m_operations.emplace_back(serial::Operation{.beganMs = m_cluster.nowMs()});
}

void TransactionClients::end(serial::Operation &operation, const char *what, WriteStatus status)
{
    ++m_counts[what + (' ' + toText(status))];
    if (status == WriteStatus::Done)
        operation.endedMs = m_cluster.nowMs();
    else if (status != WriteStatus::TooFewReplicas && status != WriteStatus::Failed)
        operation = {};
}

TransactionClients::Poll TransactionClients::change(int node, const std::vector<std::size_t> &keys)
{
    const serial::Value value = ++m_lastValue;
    const bool isMixed = m_use == Use::Mixed;
    const bool expires = isMixed && random(5) == 0;
    if (expires)
        m_expiring.insert(value);
    const core::Change put{.kind = core::Change::Kind::Value,
                           .value = QByteArray::number(value),
                           .expiresAtMs = expires ? m_cluster.wallMs(node) + 5 + random(300) : 0};
    std::map<std::size_t, core::Change> changes;
    int kind = random(6);
    for (const std::size_t key : keys) {
        kind = isMixed ? random(6) : kind;
        if (kind == 0)
            changes[key] = {core::Change::Kind::Delete};
        else if (kind > 1 || !isMixed)
            changes[key] = put;
    }
    core::TransactionRequest request;
    if (random(6) == 0)
        request.reads = kQuorum;
    return transact(node, request, keys, changes);
}

TransactionClients::Poll TransactionClients::readTogether(int node,
                                                          const std::vector<std::size_t> &keys)
{
    return transact(node, {.reads = kQuorum}, keys, {});
}

/// Its function reads all \a keys. It declares only some of them. Sometimes the value of the first
/// decides which of the others it uses.
TransactionClients::Poll
TransactionClients::transact(int node, core::TransactionRequest request,
                             const std::vector<std::size_t> &keys,
                             const std::map<std::size_t, core::Change> &changes)
{
    serial::Operation &operation = addOperation();
    request.timeoutMs = kTransactionMs;
    request.effort = static_cast<core::Effort>(std::max(0, random(9) - 6));
    const int style = random(4);
    for (const std::size_t key : keys) {
        if (const int choice = style < 2 ? 0 : random(3); choice < 2)
            (choice == 0 ? request.keys : request.likelyKeys).push_back(keyOf(key));
    }
    const bool computesKey = style == 3 && m_use == Use::Mixed && keys.size() > 1;
    // Only the last run can have committed.
    request.function = [=, this, &operation](const core::TransactionInput &input) {
        core::TransactionResult result;
        operation = {.beganMs = operation.beganMs};
        const auto first = static_cast<std::size_t>(numberIn(input.live(keyOf(keys.front()))));
        for (const std::size_t key :
             computesKey ? std::vector{keys.front(), keys[1 + first % (keys.size() - 1)]} : keys) {
            operation.finds[key] = numberIn(input.live(keyOf(key)));
            if (const auto change = changes.find(key); change != changes.end()) {
                operation.writes[key] = change->second.value.toInt();
                result.changes[keyOf(key)] = change->second;
            }
        }
        result.reply = operation.finds;
        return result;
    };
    return [this, &operation, asked = m_cluster.transact(node, request),
            writes = !changes.empty()] {
        const auto &outcome = m_cluster.transactionOutcome(asked);
        if (!outcome)
            return false;
        if (outcome->written.status == WriteStatus::Done &&
            std::any_cast<serial::Values>(outcome->reply) != operation.finds)
            m_wrong = "a transaction has answered with the reply of an earlier run";
        end(operation, writes ? "transaction" : "read of several keys", outcome->written.status);
        return true;
    };
}

TransactionClients::Poll TransactionClients::read(int node, std::size_t key)
{
    return [this, key, &operation = addOperation(),
            asked = m_cluster.read(node, {keyOf(key), kQuorum})] {
        const auto &[isAnswered, outcome] = m_cluster.readResult(asked);
        if (!isAnswered)
            return false;
        // Core decides whether the value of a strong read has expired.
        operation.finds[key] =
            numberIn(outcome.record && outcome.record->isLive(0) ? &*outcome.record : nullptr);
        end(operation, "read",
            outcome.status == ReadStatus::Done ? WriteStatus::Done : WriteStatus::NotReady);
        return true;
    };
}

TransactionClients::Poll TransactionClients::write(int node, std::size_t key)
{
    serial::Operation &operation = addOperation();
    core::WriteRequest write{.key = keyOf(key), .concern = kQuorum};
    const int kind = random(6);
    operation.writes[key] = kind == 0 ? kNothing : ++m_lastValue;
    if (kind == 0)
        write.kind = core::RecordKind::Tombstone;
    else
        write.value = QByteArray::number(m_lastValue);
    if (kind == 1) {
        write.condition.ifNoneMatch = core::VersionSet{true};
        operation.finds[key] = kNothing;
    }
    // A write of a batch does not go to the home of its key, so it replaces a lock without asking.
    if (kind > 3) {
        return [this, &operation, asked = m_cluster.writeGroup(node, {{write}})] {
            const auto &outcomes = m_cluster.groupOutcome(asked);
            if (!outcomes.empty())
                end(operation, "write of a batch", outcomes.front().status);
            return !outcomes.empty();
        };
    }
    return [this, &operation, asked = m_cluster.write(node, write)] {
        const WriteResult &result = m_cluster.result(asked);
        if (result.isAnswered)
            end(operation, "write", result.outcome.status);
        return result.isAnswered;
    };
}

/// A later page of such a deletion. Each key may be deleted or not.
TransactionClients::Poll TransactionClients::deleteByPrefix(int node)
{
    core::WriteGroup group;
    for (const std::size_t key : allKeys()) {
        addOperation().writes[key] = kNothing;
        group.writes.push_back(
            {.key = keyOf(key),
             .kind = core::RecordKind::Tombstone,
             .concern = kQuorum,
             .purpose = core::PrefixDeletion{m_cluster.records(node).newestClock() + 1}});
    }
    ++m_counts["deletion by prefix done"];
    return [this, asked = m_cluster.writeGroup(node, group)] {
        return !m_cluster.groupOutcome(asked).empty();
    };
}

/// Reads as the interfaces do: from the table, if no key is locked there.
TransactionClients::Poll TransactionClients::readWithLease(int node)
{
    std::vector<serial::Value> values;
    for (const std::size_t key : allKeys()) {
        const auto record = m_cluster.records(node).find(keyOf(key));
        if (!m_cluster.readsAlone(node, keyOf(key)) || (record && core::isLocked(*record)))
            return readPlainly(node);
        values.push_back(numberIn(record && record->isLive(0) ? &*record : nullptr));
    }
    checkWhole(values, "read with a lease");
    return {};
}

TransactionClients::Poll TransactionClients::readPlainly(int node)
{
    core::TransactionRequest request{.reads = core::ReadConcern{}};
    for (const std::size_t key : allKeys())
        request.likelyKeys.push_back(keyOf(key));
    request.function = [keys = request.likelyKeys](const core::TransactionInput &input) {
        std::vector<serial::Value> values;
        values.reserve(keys.size());
        for (const QByteArray &key : keys)
            values.push_back(numberIn(input.live(key)));
        return core::TransactionResult{.reply = values};
    };
    return [this, asked = m_cluster.transact(node, request)] {
        const auto &outcome = m_cluster.transactionOutcome(asked);
        if (outcome && outcome->written.status == WriteStatus::Done)
            checkWhole(std::any_cast<std::vector<serial::Value>>(outcome->reply),
                       "plain read of several keys");
        return outcome.has_value();
    };
}

TransactionClients::Poll TransactionClients::readSnapshot(int node)
{
    SnapshotRead read{m_cluster.nowMs(),
                      m_cluster.openSnapshot(node, {.prefix = m_prefix, .timeoutMs = 2000})};
    return [this, read]() mutable { return readPage(read); };
}

/// Each page has one or two keys, and comes from any node after a pause.
bool TransactionClients::readPage(SnapshotRead &read)
{
    const auto &opened = *read.opened;
    if (!opened || opened->status != core::SnapshotOutcome::Status::Open) {
        m_counts["snapshot failed"] += opened ? 1 : 0;
        return opened.has_value();
    }
    const int node = random(m_cluster.count());
    if (!read.page) {
        if (random(20) == 0 && isReady(m_cluster, node))
            read.page = m_cluster.list(
                node, {.query = {.prefix = m_prefix, .after = read.after, .limit = 1 + random(2)},
                       .hasValues = true,
                       .snapshot = opened->id});
        return false;
    }
    const auto &[isAnswered, outcome] = m_cluster.listingResult(*read.page);
    if (!isAnswered || !outcome.page) {
        m_counts["snapshot ended"] += isAnswered ? 1 : 0;
        return isAnswered;
    }
    read.page.reset();
    for (const core::Record &record : outcome.page->values) {
        read.values[record.key.sliced(m_prefix.size()).toULongLong()] = numberIn(&record);
        read.after = record.key;
    }
    if (outcome.page->listing.hasMore)
        return false;
    m_cluster.endSnapshot(node, {opened->id});
    std::vector<serial::Value> values;
    for (const std::size_t key : allKeys())
        values.push_back(read.values[key]);
    if (m_use == Use::Whole)
        checkWhole(values, "snapshot");
    ++m_counts[opened->id.holders.size() > 1 ? "snapshot of several views done"
                                             : "snapshot of one view done"];
    m_snapshots.push_back(read);
    return true;
}

void TransactionClients::checkWhole(const std::vector<serial::Value> &values, const char *what)
{
    ++m_counts[what + QByteArray(" done")];
    if (std::ranges::count(values, values.front()) != std::ssize(values))
        m_wrong = QByteArray::number(m_cluster.nowMs()) + ": a " + what +
                  " has shown a part of a transaction";
}

QByteArray TransactionClients::check()
{
    for (int node = 0; node < m_cluster.count(); ++node) {
        if (!m_cluster.isRunning(node))
            continue;
        m_cluster.run(1);
        finish(readTogether(node, allKeys()));
        if (m_operations.back().endedMs == serial::kNever)
            return "a read failed in a healthy cluster";
    }
    const serial::History history{{m_operations.begin(), m_operations.end()}, m_expiring};
    const auto torn = std::ranges::find_if(m_snapshots, [&history](const SnapshotRead &each) {
        return !serial::isSnapshot(history, each.values, each.beganMs);
    });
    if (!m_wrong.isEmpty() ||
        (torn == m_snapshots.end() && serial::isStrictlySerializable(history)))
        return m_wrong;
    for (const serial::Operation &each : m_operations) {
        if (!each.finds.empty() || !each.writes.empty())
            qInfo("%lld to %lld: finds%s, writes%s", each.beganMs,
                  each.endedMs == serial::kNever ? -1 : each.endedMs,
                  describe(each.finds).constData(), describe(each.writes).constData());
    }
    if (torn != m_snapshots.end())
        return QByteArray::number(torn->beganMs) + ": a snapshot of " + m_prefix + " has found" +
               describe(torn->values);
    return "no order explains the answers below " + m_prefix;
}

} // namespace dynakv::sim
