// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/write_sessions.h"

#include <algorithm>

namespace dynakv::sim {
namespace {

using core::RecordKind;
using core::WriteConcern;
using Status = core::WriteOutcome::Status;

constexpr size_t kWritesPerKey = 4;
/// Clients stop waiting before the time-out of the node.
constexpr qint64 kClientTimeoutMs = 1500;

} // namespace

WriteSessions::Outcome WriteSessions::outcomeOf(const Write &write) const
{
    const WriteResult &result = m_cluster.result(write.result);
    if (!result.isAnswered)
        return write.isGivenUp ? Outcome::Unknown : Outcome::Open;
    switch (result.outcome.status) {
    case Status::Done:
        return write.isGivenUp ? Outcome::Unknown : Outcome::Acknowledged;
    case Status::TooFewReplicas:
    case Status::Failed:
        return Outcome::Unknown;
    case Status::NotReady:
    case Status::Overloaded:
    case Status::ClockOff:
    case Status::NoSpace:
    case Status::ConditionFailed:
    case Status::Rejected:
        return Outcome::Refused;
    }
    return Outcome::Unknown;
}

void WriteSessions::proceed()
{
    for (size_t number = 0; number < kClients; ++number) {
        Client &client = m_clients[number];
        const bool isLate = m_cluster.nowMs() - client.beganMs >= kClientTimeoutMs;
        if (client.read) {
            if (!m_cluster.readResult(*client.read).isAnswered && !isLate)
                continue;
            checkRead(client);
            client.read.reset();
        } else if (!client.key.isEmpty()) {
            Write &last = m_writes[client.key].back();
            if (outcomeOf(last) == Outcome::Open) {
                if (!isLate)
                    continue;
                last.isGivenUp = true;
            }
            if (m_cluster.random().below(4) == 0) {
                core::ReadRequest request{client.key, {WriteConcern::Kind::Quorum}};
                request.timeoutMs = kClientTimeoutMs;
                client.beganMs = m_cluster.nowMs();
                client.read = m_cluster.read(m_cluster.randomBelow(m_nodes), request);
                continue;
            }
        }
        writeNext(number);
    }
}

/// The value is the number of the write, as RandomClients expects it.
void WriteSessions::writeNext(size_t number)
{
    Client &client = m_clients[number];
    if (client.key.isEmpty() || m_writes[client.key].size() >= kWritesPerKey)
        client.key = "session" + QByteArray::number(m_writes.size());
    std::vector<Write> &writes = m_writes[client.key];
    const auto node = m_cluster.randomBelow(m_nodes);
    core::WriteRequest request{client.key};
    request.concern = {WriteConcern::Kind::Quorum};
    if (m_cluster.random().below(5) == 0)
        request.kind = RecordKind::Tombstone;
    else
        request.value = QByteArray::number(m_cluster.allWrites().size());
    client.beganMs = m_cluster.nowMs();
    writes.push_back({m_cluster.write(node, request)});
    // A refused connection ends the wait at once.
    writes.back().isGivenUp = !m_cluster.isRunning(node);
}

void WriteSessions::checkRead(const Client &client)
{
    const ReadResult &read = m_cluster.readResult(*client.read);
    if (read.outcome.status != ReadStatus::Done)
        return;
    ++m_counts["reads not older than what their client wrote"];
    check(client.key, read.outcome.record, "a quorum read");
}

void WriteSessions::checkEverywhere()
{
    int node = 0;
    while (!m_cluster.isRunning(node)) // Node 0 may have just left.
        ++node;
    for (const auto &[key, writes] : m_writes) {
        ++m_counts["keys that hold their client's last write"];
        check(key, m_cluster.records(node).find(key), "the cluster");
    }
}

/// The record must be the last acknowledged write, a later one, or one with an unknown outcome.
void WriteSessions::check(const QByteArray &key, const std::optional<core::Record> &record,
                          const char *where)
{
    const std::vector<Write> &writes = m_writes[key];
    const auto last = std::find_if(writes.rbegin(), writes.rend(), [this](const Write &write) {
        return outcomeOf(write) == Outcome::Acknowledged;
    });
    const size_t firstAllowed = last == writes.rend() ? 0 : size_t(writes.rend() - last) - 1;
    bool isAllowed = !record && last == writes.rend();
    for (size_t i = 0; i < writes.size() && !isAllowed; ++i) {
        const Outcome outcome = outcomeOf(writes[i]);
        if (outcome == Outcome::Refused || (outcome == Outcome::Acknowledged && i < firstAllowed))
            continue;
        const WriteResult &result = m_cluster.result(writes[i].result);
        // A purged tombstone is no record.
        isAllowed = record ? result.kind == record->kind && result.value == record->value
                           : result.kind == RecordKind::Tombstone;
    }
    if (isAllowed || !m_wrong.isEmpty())
        return;
    const QByteArray held = !record                                 ? QByteArray("nothing")
                            : record->kind == RecordKind::Tombstone ? QByteArray("a delete")
                                                                    : "write " + record->value;
    m_wrong = QByteArray(where) + " shows " + held + " of " + key + " as " +
              (record ? record->version.toString() : QByteArray()) + ", written as" +
              historyOf(key);
}

QByteArray WriteSessions::historyOf(const QByteArray &key) const
{
    static constexpr std::array kNames = {"open", "acknowledged", "refused", "unknown"};
    QByteArray text;
    for (const Write &write : m_writes.at(key)) {
        const WriteResult &result = m_cluster.result(write.result);
        text += ' ' + (result.kind == RecordKind::Value ? result.value : QByteArray("delete")) +
                ' ' + kNames.at(static_cast<size_t>(outcomeOf(write))) + " by node " +
                QByteArray::number(result.node) + " as " + result.outcome.version.toString() + ';';
    }
    return text;
}

} // namespace dynakv::sim
