// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <algorithm>
#include <utility>

/// Deletes a value again if a renewal has stored it above its tombstone. See
/// docs/decisions/0029-deletes-and-renewals.md.
namespace dynakv::core {

/// Makes \a group repeat its outbid deletes before it is answered.
void ClientRequests::guardDeletes(Job<WriteGroup> &group, const Turn &turn)
{
    const std::vector<WriteRequest> &writes = group.what.writes;
    if (std::ranges::count(writes, RecordKind::Tombstone, &WriteRequest::kind) == 0)
        return;
    const qint64 deadlineMs = turn.now.monoMs + writes.front().timeoutMs;
    group.answer = [this, deadlineMs, asked = group](WriteGroup::Outcome outcomes,
                                                     const Turn &later) {
        repeatOutbidDeletes(asked, std::move(outcomes), deadlineMs, later);
    };
}

void ClientRequests::repeatOutbidDeletes(const Job<WriteGroup> &asked, WriteGroup::Outcome outcomes,
                                         qint64 deadlineMs, const Turn &turn)
{
    using Status = WriteOutcome::Status;
    // A node that has forwarded the deletes must get the answer in time, also if a home is silent.
    const auto timeoutMs = static_cast<int>((deadlineMs - turn.now.monoMs) * 3 / 4);
    WriteGroup again;
    std::vector<std::size_t> places;
    for (std::size_t place = 0; place < outcomes.size(); ++place) {
        const WriteRequest &first = asked.what.writes[place];
        if (!std::exchange(outcomes[place].isOutbid, false) || first.kind != RecordKind::Tombstone)
            continue;
        WriteRequest &write = again.writes.emplace_back(first);
        write.isForHome = true;
        if (!first.asOfClock && isStrong(first.concern, turn.replicas))
            write.condition.ifMatch = VersionSet{true}; // A strong delete needs a ballot.
        write.asOfClock = first.asOfClock.value_or(outcomes[place].version.clock);
        write.timeoutMs = std::max(timeoutMs, 1);
        places.push_back(place);
    }
    if (places.empty())
        return asked.answer(std::move(outcomes), turn);
    const auto then = [this, again, places, outcomes, answer = asked.answer](
                          const WriteGroup::Outcome &verdicts, const Turn &later) mutable {
        for (std::size_t i = 0; i < places.size(); ++i) {
            WriteOutcome &outcome = outcomes[places[i]];
            const WriteRequest &write = again.writes[i];
            if (verdicts[i].status == Status::Done && verdicts[i].version != Version{}) {
                outcome = verdicts[i];
            } else if (verdicts[i].status != Status::Done &&
                       verdicts[i].status != Status::ConditionFailed &&
                       ConditionJudge::isMet(write, m_node.records.find(write.key), later)) {
                outcome.status = Status::TooFewReplicas;
                outcome.acked = 0;
                outcome.detail = "another request has renewed the key at the same time";
            }
        }
        answer(std::move(outcomes), later);
    };
    route({std::move(again), then}, Origin::Batch, turn);
}

} // namespace dynakv::core
