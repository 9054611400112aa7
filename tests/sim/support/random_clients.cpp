// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/random_clients.h"

#include <algorithm>

namespace dynakv::sim {
namespace {

using core::RecordKind;
using core::WriteConcern;
using WriteStatus = core::WriteOutcome::Status;

constexpr int kKeys = 40;

/// Returns whether the answer says that nothing was changed.
bool isRefused(const WriteResult &result)
{
    const WriteStatus status = result.outcome.status;
    return status != WriteStatus::Done && status != WriteStatus::TooFewReplicas &&
           status != WriteStatus::Failed;
}

} // namespace

RandomClients::RandomClients(SimCluster &cluster, int nodes, bool isByQuorum)
    : m_cluster(cluster)
    , m_nodes(nodes)
    , m_isByQuorum(isByQuorum)
{
}

void RandomClients::operate(int changes)
{
    const auto client = static_cast<size_t>(m_cluster.random().below(kClients));
    if (m_cluster.random().below(3) == 0)
        read(client, changes);
    else
        write(client, changes);
}

/// Returns "create only" or "replace the version that this node holds".
core::WriteCondition RandomClients::conditionFor(int node, const QByteArray &key)
{
    core::WriteCondition condition;
    if (m_cluster.random().below(2) == 0) {
        condition.ifNoneMatch = core::VersionSet{true, {}};
        return condition;
    }
    condition.ifMatch.emplace();
    if (m_cluster.isRunning(node)) {
        if (const auto record = m_cluster.records(node).find(key))
            condition.ifMatch->versions.push_back(tagOf(*record));
    }
    return condition;
}

/// The value is the number of the write, so that a read shows which write it was.
void RandomClients::write(size_t client, int changes)
{
    core::Random &random = m_cluster.random();
    const int node = m_cluster.randomBelow(m_nodes);
    const QByteArray number = QByteArray::number(m_cluster.allWrites().size());
    core::WriteRequest request;
    // Half of the keys are written once: no later write hides that an earlier one was lost.
    request.key =
        random.below(2) == 0 ? "k" + QByteArray::number(random.below(kKeys)) : "once" + number;
    if (random.below(5) == 0)
        request.condition = conditionFor(node, request.key);
    else if (random.below(4) == 0)
        request.kind = RecordKind::Tombstone;
    if (request.kind == RecordKind::Value)
        request.value = number;
    const bool isByQuorum = random.below(3) == 0 || m_isByQuorum;
    if (isByQuorum)
        request.concern = kQuorum;
    m_writes.push_back({m_cluster.write(node, request), client, changes, isByQuorum});
}

void RandomClients::read(size_t client, int changes)
{
    core::Random &random = m_cluster.random();
    const int node = m_cluster.randomBelow(m_nodes);
    Asked asked;
    asked.client = client;
    const std::vector<WriteResult> &result = m_cluster.allWrites();
    asked.key =
        result.empty() || random.below(2) == 0
            ? "k" + QByteArray::number(random.below(kKeys))
            : result[result.size() - 1 - random.below(std::min<size_t>(result.size(), 50))].key;
    core::ReadRequest request{asked.key};
    request.timeoutMs = 100 + static_cast<int>(random.below(1000));
    asked.isByQuorum = random.below(2) == 0;
    if (asked.isByQuorum) {
        request.concern = kQuorum;
        for (auto at = m_acknowledged[asked.key].lower_bound(changes - 1);
             at != m_acknowledged[asked.key].end(); ++at) {
            if (asked.quorum.version < at->second.version)
                asked.quorum = at->second;
        }
    }
    const auto seen = m_seen[client].find(asked.key);
    if (seen != m_seen[client].end() && random.below(4) != 0) {
        asked.floor = seen->second;
        request.atLeast = seen->second.version;
    }
    asked.read = m_cluster.read(node, request);
    m_reads.push_back(asked);
}

void RandomClients::check()
{
    const std::vector<WriteResult> &result = m_cluster.allWrites();
    for (; m_resultsSeen < result.size(); ++m_resultsSeen) {
        if (result[m_resultsSeen].kind == RecordKind::Tombstone)
            m_deletes[result[m_resultsSeen].key].push_back(m_resultsSeen);
    }
    std::erase_if(m_writes, [this](const Write &write) {
        if (!m_cluster.result(write.result).isAnswered)
            return false;
        checkWrite(write);
        return true;
    });
    std::erase_if(m_reads, [this](const Asked &asked) {
        if (!m_cluster.readResult(asked.read).isAnswered)
            return false;
        checkRead(asked);
        return true;
    });
    if (!m_cluster.violation().isEmpty())
        fail(m_cluster.violation());
}

void RandomClients::checkWrite(const Write &write)
{
    const WriteResult &result = m_cluster.result(write.result);
    if (result.outcome.status != WriteStatus::Done)
        return;
    ++m_counts[result.kind == RecordKind::Tombstone ? "deletes acknowledged"
                                                    : "values acknowledged"];
    const Seen done{result.outcome.version, result.kind};
    const auto raise = [&done](Seen &seen) {
        if (seen.version < done.version)
            seen = done;
    };
    raise(m_seen[write.client][result.key]);
    if (write.isByQuorum)
        raise(m_acknowledged[result.key][write.changes]);
}

void RandomClients::checkRead(const Asked &asked)
{
    const core::ReadOutcome &outcome = m_cluster.readResult(asked.read).outcome;
    if (outcome.status != core::ReadOutcome::Status::Done) {
        ++m_counts["reads refused"];
        return;
    }
    ++m_counts["reads answered"];
    if (asked.floor.version != core::Version{})
        checkNotOlder(outcome.record, asked.floor, "what its client has seen");
    if (asked.isByQuorum && asked.quorum.version != core::Version{})
        checkNotOlder(outcome.record, asked.quorum, "what a quorum acknowledged");
    if (!outcome.record)
        return;
    if (outcome.record->key != asked.key)
        return fail("a read of " + asked.key + " showed " + outcome.record->key);
    checkRecord(*outcome.record);
    Seen &seen = m_seen[asked.client][asked.key];
    if (seen.version < outcome.record->version)
        seen = {outcome.record->version, outcome.record->kind};
}

void RandomClients::checkNotOlder(const std::optional<core::Record> &record, const Seen &seen,
                                  const char *what)
{
    ++m_counts[QByteArray("reads not older than ") + what];
    // A tombstone can be purged once all members have it.
    const bool isGone = !record && seen.kind == RecordKind::Tombstone;
    if (!isGone && (!record || record->version < seen.version))
        fail("a read showed " + (record ? record->version.toString() : QByteArray("nothing")) +
             ", which is older than " + what + ": " + seen.version.toString());
}

/// Checks that a client wrote exactly this record.
void RandomClients::checkRecord(const core::Record &record)
{
    ++m_counts["records read that a client wrote"];
    if (record.kind == RecordKind::Tombstone) {
        const std::vector<size_t> &deletes = m_deletes[record.key];
        const bool isKnown = std::any_of(deletes.begin(), deletes.end(), [&](size_t each) {
            const WriteResult &result = m_cluster.result(each);
            // An update with an unknown outcome names the ballot of its round, not its own tag.
            const bool isOfRound = result.outcome.status == WriteStatus::TooFewReplicas &&
                                   result.outcome.version.clock == tagOf(record).clock;
            return !isRefused(result) &&
                   (!result.isAnswered || result.outcome.version == tagOf(record) || isOfRound ||
                    result.outcome.version == core::Version{});
        });
        if (!isKnown)
            fail("no client deleted " + record.key + " with version " + record.version.toString());
        return;
    }
    bool isNumber = false;
    const auto number = static_cast<size_t>(record.value.toULongLong(&isNumber));
    if (!isNumber || number >= m_cluster.allWrites().size())
        return fail("no client wrote the value of " + record.key);
    const WriteResult &result = m_cluster.result(number);
    if (result.key != record.key || result.kind != record.kind || result.value != record.value)
        return fail("the value of " + record.key + " was written to another key");
    if (isRefused(result))
        return fail("a write to " + record.key + " was refused, but a read returned it");
    const core::Version first = m_versionOf.try_emplace(number, tagOf(record)).first->second;
    const bool isDone = result.outcome.status == WriteStatus::Done;
    if (tagOf(record) != first || (isDone && result.outcome.version != first))
        fail("a write to " + record.key + " has too many versions");
}

void RandomClients::checkEverywhere()
{
    check();
    std::set<std::pair<core::Version, QByteArray>> versions;
    for (const WriteResult &result : m_cluster.allWrites()) {
        if (result.outcome.status == WriteStatus::Done &&
            !versions.emplace(result.outcome.version, result.key).second)
            return fail("a version was given twice: " + result.outcome.version.toString());
    }
    const auto newestWrites = m_cluster.newestWrites();
    for (int node = 0; node < m_nodes; ++node) {
        if (!m_cluster.isRunning(node))
            continue;
        for (const auto &[key, newest] : newestWrites) {
            ++m_counts["keys held everywhere"];
            const auto held = m_cluster.records(node).find(key);
            if (!held)
                return fail("an acknowledged write to " + key + " is missing");
            if (const QByteArray error = errorOf(*held, *newest); !error.isEmpty())
                return fail(error);
        }
        for (const auto &[key, record] : m_cluster.records(node).all())
            checkRecord(record);
    }
}

void RandomClients::fail(const QByteArray &what)
{
    if (m_wrong.isEmpty())
        m_wrong = what;
}

} // namespace dynakv::sim
