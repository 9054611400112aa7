// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/reads/read_coordinator.h"

#include "daemon/core/data/lock.h"

#include <algorithm>

namespace dynakv::core {

/// A ReadGroup that is under way.
struct ReadCoordinator::Reads : Job<ReadGroup>
{
    qint64 deadlineMs = 0;
    ReadGroup::Outcome outcomes = {};
    std::size_t begun = 0;
    std::size_t ended = 0;
    qsizetype bytes = 0;
};

void ReadCoordinator::handle(const Requested<ReadRequest> &event, const Turn &turn)
{
    read({event.what, answerTo<ReadRequest>(event.request)}, false, turn);
}

void ReadCoordinator::handle(Requested<ReadGroup> &group, const Turn &turn)
{
    read({std::move(group.what), answerTo<ReadGroup>(group.request)}, turn);
}

void ReadCoordinator::read(Job<ReadGroup> group, const Turn &turn)
{
    auto outcomes = refusalOf(group.what, "there was no time left for this key");
    const qint64 deadlineMs = turn.now.monoMs + group.what.timeoutMs;
    readNext(std::make_shared<Reads>(Reads{std::move(group), deadlineMs, std::move(outcomes)}),
             turn);
}

void ReadCoordinator::ask(Question question, const Turn &turn)
{
    const quint8 partition =
        std::visit([](const auto &job) { return slotOf(job.what.key).partition; }, question);
    std::vector<LinkId> links;
    const auto voters = m_voters.linksOf(partition);
    links.reserve(voters.size());
    for (const Link *const link : voters) {
        if (m_voters.isCaughtUp(*link))
            links.push_back(link->id);
    }
    m_reader.ask(std::move(question), links, m_voters.countsItself(partition), turn);
}

/// A strong read whose record could not be settled, or has expired, goes on at the home of its
/// key.
void ReadCoordinator::read(Job<ReadRequest> job, bool seesLocks, const Turn &turn)
{
    const auto then = [this, seesLocks, answer = std::move(job.answer)](Found found,
                                                                        const Turn &later) {
        const ReadOutcome &outcome = found.outcome;
        const auto &record = outcome.record;
        const bool isOpen = record &&
                            m_node.placement.isStrong(found.read.concern, outcome.replicas) &&
                            (!outcome.isSettled || record->isExpired(later.wallMs()));
        if (!seesLocks && (isOpen || (record && isLocked(*record) && !outcome.isStale)))
            settleAtHome(answer, found, later);
        else
            answer(std::move(found.outcome), later);
    };
    ReadRequest &request = job.what;
    if (request.expected)
        ask(PromiseJob{{std::move(request.key), {}, false, request.timeoutMs, request.expected},
                       then},
            turn);
    else
        ask(ReadJob{std::move(request), then}, turn);
}

void ReadCoordinator::readNext(const std::shared_ptr<Reads> &reads, const Turn &turn)
{
    constexpr std::size_t kAtOnce = 16; // Limits the values in memory.
    const auto leftMs = static_cast<int>(reads->deadlineMs - turn.now.monoMs);
    while (reads->begun < std::min(reads->what.keys.size(), reads->ended + kAtOnce) && leftMs > 0 &&
           reads->bytes <= base::limits::kBatchBytesMax) {
        const std::size_t place = reads->begun++;
        const auto then = [this, reads, place](ReadOutcome outcome, const Turn &later) {
            reads->bytes += outcome.record ? outcome.record->value.size() : 0;
            reads->outcomes[place] = std::move(outcome);
            ++reads->ended;
            readNext(reads, later);
        };
        const ReadGroup &group = reads->what;
        ReadRequest request{group.keys[place], group.concern, {}, leftMs, group.memory};
        if (const auto least = group.atLeast.find(place); least != group.atLeast.end())
            request.atLeast = least->second;
        if (const auto told = group.announced.find(place); told != group.announced.end())
            request.announced = told->second;
        read({std::move(request), then}, false, turn);
    }
    if (reads->ended == reads->begun)
        reads->answer(std::move(reads->outcomes), turn);
}

/// Lets the home of the key settle the record, and answers the read with it.
void ReadCoordinator::settleAtHome(Job<ReadRequest>::Answer answer, Found found, const Turn &turn)
{
    WriteRequest probe{.key = found.read.key, .purpose = HomeRead{}};
    probe.timeoutMs = static_cast<int>(std::max<qint64>(found.deadlineMs - turn.now.monoMs, 1));
    const auto then = [=, this](const WriteOutcome &verdict, const Turn &later) mutable {
        ReadOutcome &outcome = found.outcome;
        const bool isDecided = verdict.status == WriteOutcome::Status::Done;
        // The home was lost. The read is safe to repeat at the next one.
        if (verdict.status == WriteOutcome::Status::TooFewReplicas &&
            later.now.monoMs < found.deadlineMs)
            return settleAtHome(answer, found, later);
        // Rule 7 of transactions: a plain read stays available, with the value from before the
        // lock.
        if (!isDecided && !m_node.placement.isStrong(found.read.concern, outcome.replicas)) {
            outcome.isStale = true;
            outcome.detail = verdict.detail;
            outcome.isBehindLongLock = verdict.isBehindLongLock;
            return answer(outcome, later);
        }
        const qsizetype countedBytes = std::exchange(outcome.record, {})->value.size();
        // The version that the client has seen may be on a minority only.
        const auto &least = found.read.atLeast;
        const bool isTooOld =
            least && (verdict.records.empty() ? least->clock > m_node.purgeLimit()
                                              : verdict.records.front().version < *least);
        outcome.isSettled = isDecided;
        if (!isDecided) {
            outcome.status = ReadOutcome::Status::TooFewReplicas;
            outcome.detail = verdict.detail;
            outcome.isBehindLongLock = verdict.isBehindLongLock;
        } else if (isTooOld) {
            outcome.status = ReadOutcome::Status::TooOld;
            outcome.detail = "no majority has that version";
        } else if (!verdict.records.empty()) {
            outcome.record = verdict.records.front();
            const qsizetype moreBytes = outcome.record->value.size() - countedBytes;
            if (moreBytes > 0 && found.read.memory && !found.read.memory->take(moreBytes))
                outcome = refusalOf(found.read, base::Reservation::kRefusal);
        }
        answer(outcome, later);
    };
    m_router.route(groupOf(std::move(probe), then), Origin::Client, turn);
}

} // namespace dynakv::core
