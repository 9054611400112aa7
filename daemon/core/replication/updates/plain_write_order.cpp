// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/plain_write_order.h"


#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

/// Returns the time that a home gets, of \a leftMs. The rest is for the step after its answer.
int homeTimeoutOf(qint64 leftMs)
{
    return static_cast<int>(std::max<qint64>(leftMs * 3 / 4, 1));
}

} // namespace

bool PlainWriteOrder::followsUpdates(const WriteRequest &write, const Turn &turn) const
{
    return write.concern != WriteConcern{} && write.is<ClientWrite>() &&
           m_promises.wasUpdated(write.key) &&
           (m_voters.isStrong(write) ||
            m_leases.lease().covers(slotOf(write.key).partition, turn.now.monoMs));
}

void PlainWriteOrder::followUpdates(Job<WriteGroup> job, Origin origin, const Turn &turn)
{
    WriteRequest update = job.what.writes.front();
    const qint64 deadlineMs = turn.now.monoMs + update.timeoutMs;
    update.timeoutMs = homeTimeoutOf(update.timeoutMs);
    // With a version, a write that reaches its home late cannot replace a later one. A strong write
    // would need the clocks of a majority for it.
    if (m_voters.isStrong(update))
        update.purpose = OrderedWrite{};
    else
        update.purpose = StampedWrite{m_replicator.newVersion(update.key, turn.now)};
    const auto then = [this, job = std::move(job), update, deadlineMs](WriteOutcome outcome,
                                                                       const Turn &later) mutable {
        const bool hasTime = later.now.monoMs < deadlineMs;
        if (hasTime && update.is<StampedWrite>() && outcome.status == Status::TooFewReplicas) {
            // If the value is no longer there, nobody knows its tag, and the outcome stays unknown.
            outcome.version = *update.stampedVersion();
            return settleOutbid({job.answer, {outcome}, {update}, {0}, deadlineMs}, later);
        }
        // A stream of writes that replace its locks would keep a long transaction from ending.
        if (!hasTime || !isRefusal(outcome.status) ||
            (update.is<OrderedWrite>() && outcome.isBehindLongLock))
            return job.answer({std::move(outcome)}, later);
        job.what.writes.front().timeoutMs = static_cast<int>(deadlineMs - later.now.monoMs);
        m_writes.write(std::move(job), later);
    };
    m_router.route(groupOf(std::move(update), then), origin, turn);
}

void PlainWriteOrder::settleOutbid(Replicator::Outbid outbid, const Turn &turn)
{
    WriteGroup again{std::move(outbid.writes)};
    for (WriteRequest &write : again.writes)
        write.timeoutMs = homeTimeoutOf(outbid.deadlineMs - turn.now.monoMs);
    auto then = [group = std::move(outbid)](WriteGroup::Outcome verdicts,
                                            const Turn &later) mutable {
        for (std::size_t i = 0; i < verdicts.size(); ++i) {
            WriteOutcome &outcome = group.outcomes[group.places[i]];
            const bool isDecided = verdicts[i].status == Status::Done;
            if (outcome.version == Version{}) {
                outcome = std::move(verdicts[i]); // Only the home has seen it.
            } else if (!isDecided && outcome.status == Status::Done) {
                outcome.status = Status::TooFewReplicas;
                outcome.acked = 0;
                outcome.detail = "an update of the same key came at the same time, and the "
                                 "members did not agree on their order in time";
            } else if (isDecided && verdicts[i].version > outcome.version) {
                outcome = std::move(verdicts[i]); // The home has written it again.
            }
        }
        group.answer(std::move(group.outcomes), later);
    };
    m_router.route({std::move(again), std::move(then)}, Origin::Batch, turn);
}

} // namespace dynakv::core
