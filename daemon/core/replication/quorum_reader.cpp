// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/quorum_reader.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr qint64 kFetchBytesMax = qint64{64} << 20;

Stamp stampOrZero(const std::optional<Record> &record)
{
    return record ? stampOf(*record) : Stamp{};
}

} // namespace

void QuorumReader::read(const Asked<ReadRequest> &read, const std::vector<LinkId> &links,
                        bool isReady, int members, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const auto at =
        m_reads.emplace(++m_ids, Open{{read, nowMs + read.what.timeoutMs}, members, nowMs}).first;
    at->second.outcome.required = requiredOf(read.what.concern, turn.replicas);
    at->second.outcome.replicas = turn.replicas;
    CopyRequest request{at->first, read.what.key, read.what.ballot};
    if (isReady) {
        if (const auto reply = m_acceptor.ask(kOwnLink, request, turn))
            at->second.answers[kOwnLink] = {*reply};
        else
            await(at, request.id, kOwnLink);
    }
    for (const LinkId link : links) {
        request.id = ++m_ids;
        await(at, request.id, link);
        turn.send(link, request);
    }
    proceed(at, turn);
}

void QuorumReader::await(Reads::iterator at, quint64 message, LinkId link)
{
    at->second.awaited.emplace(message, link);
    m_messages.emplace(message, at->first);
}

/// Returns the read that has waited for this reply, or the end.
QuorumReader::Reads::iterator QuorumReader::takeAwaited(quint64 message, LinkId link)
{
    const auto at = readOf(message);
    if (at == m_reads.end())
        return at;
    const auto awaited = at->second.awaited.find(message);
    if (awaited == at->second.awaited.end() || awaited->second != link)
        return m_reads.end();
    m_messages.erase(message);
    at->second.awaited.erase(awaited);
    return at;
}

QuorumReader::Reads::iterator QuorumReader::readOf(quint64 message)
{
    const auto at = m_messages.find(message);
    return at == m_messages.end() ? m_reads.end() : m_reads.find(at->second);
}

void QuorumReader::answered(LinkId link, const CopyReply &reply, const Turn &turn)
{
    m_stalled.erase(link);
    const auto at = takeAwaited(reply.id, link);
    if (at == m_reads.end())
        return;
    ReadOutcome &outcome = at->second.outcome;
    // It may know new members that this node does not know yet.
    outcome.replicas =
        std::max(outcome.replicas, static_cast<int>(std::min(reply.replicas, kReplicasMax)));
    outcome.required = requiredOf(at->second.read.what.concern, outcome.replicas);
    Answer &answer = at->second.answers[link] = {reply};
    if (!reply.copy.isHeld)
        answer.copy = {};
    proceed(at, turn);
}

void QuorumReader::answered(LinkId link, const PushAck &ack, const Turn &turn)
{
    const auto at = takeAwaited(ack.id, link);
    if (at == m_reads.end() || !at->second.answers.contains(link))
        return;
    int &replicas = at->second.outcome.replicas;
    replicas = std::max(replicas, static_cast<int>(std::min(ack.replicas, kReplicasMax)));
    at->second.answers[link].repair =
        ack.isStored && !ack.isOutbid ? Repair::Accepted : Repair::Refused;
    proceed(at, turn);
}

void QuorumReader::answered(LinkId link, const FetchReply &reply, const Turn &turn)
{
    const auto at = readOf(reply.id);
    if (at == m_reads.end() || !at->second.fetch || at->second.fetch->id != reply.id ||
        at->second.fetch->link != link)
        return;
    Open &open = at->second;
    endFetch(open);
    // A member never goes back, so its record is at least as new as the stamp that it has sent.
    if (reply.records.size() != 1 || reply.records.front().key != open.read.what.key ||
        stampOf(reply.records.front()) < open.answers[link].copy.stamp) {
        open.answers.erase(link);
        return proceed(at, turn);
    }
    const Record &fetched = reply.records.front();
    auto own = m_records.find(open.read.what.key);
    if (stampOrZero(own) >= stampOf(fetched))
        return choose(at, std::move(own), turn);
    if (!open.answers.contains(kOwnLink))
        push(kOwnLink, fetched, turn);
    choose(at, fetched, turn);
}

void QuorumReader::linkLost(LinkId link, const Turn &turn)
{
    m_stalled.erase(link);
    for (auto it = m_reads.begin(); it != m_reads.end();) {
        const auto at = it++;
        Open &open = at->second;
        // Its record cannot be fetched now, so its answer no longer counts.
        std::size_t lost = open.answers.erase(link);
        lost += std::erase_if(open.awaited, [&](const auto &each) {
            return each.second == link && m_messages.erase(each.first) > 0;
        });
        if (open.fetch && open.fetch->link == link)
            endFetch(open);
        if (lost > 0)
            proceed(at, turn);
    }
}

void QuorumReader::expire(const Turn &turn)
{
    for (auto it = m_reads.begin(); it != m_reads.end();) {
        const auto at = it++;
        if (turn.now.monoMs < at->second.deadlineMs) {
            if (at->second.chosen) {
                settle(at, turn);
            } else if (isLate(at->second, turn.now.monoMs)) {
                at->second.answers.erase(at->second.fetch->link);
                endFetch(at->second);
                proceed(at, turn);
            } else if (turn.now.monoMs - at->second.beganMs >= kStalledMs) {
                for (const auto &[message, link] : at->second.awaited)
                    m_stalled.insert(link);
                proceed(at, turn);
            }
            continue;
        }
        const Open &open = at->second;
        const bool isTooOld =
            !open.fetch && !open.chosen && open.outcome.acked >= open.outcome.required;
        const bool areAllBehind = open.outcome.acked == 0 && !open.answers.empty();
        fail(at, isTooOld ? ReadOutcome::Status::TooOld : ReadOutcome::Status::TooFewReplicas,
             areAllBehind ? "only replicas that lack writes answered in time"
                          : "too few replicas answered in time",
             turn);
    }
}

/// Returns whether a member takes too long to send its record, so that another one is asked. It
/// gets half of the remaining time.
bool QuorumReader::isLate(Open &open, qint64 nowMs)
{
    const std::size_t others = open.answers.size() + open.awaited.size() - 1;
    if (!open.fetch || others < static_cast<std::size_t>(open.outcome.required))
        return false;
    if (open.fetch->dueMs == 0)
        open.fetch->dueMs = nowMs + (open.deadlineMs - nowMs) / 2;
    return nowMs >= open.fetch->dueMs;
}

/// Takes the next step if there is one: answers the client, fetches the record, or gives up.
void QuorumReader::proceed(Reads::iterator at, const Turn &turn)
{
    Open &open = at->second;
    if (open.chosen)
        return settle(at, turn);
    const auto &atLeast = open.read.what.atLeast;
    const bool isAnyCurrent = std::any_of(open.answers.begin(), open.answers.end(),
                                          [](const auto &each) { return !each.second.isBehind; });
    // Any majority has all writes that a majority has acknowledged.
    const bool isMajority = open.outcome.required >= majorityOf(open.outcome.replicas);
    const auto isStalled = [this](const auto &each) { return m_stalled.contains(each.second); };
    const bool isComplete =
        isAnyCurrent || isMajority || std::ranges::all_of(open.awaited, isStalled);
    open.outcome.acked = isComplete ? static_cast<int>(open.answers.size()) : 0;
    if (open.fetch)
        return;
    const auto newest = std::max_element(
        open.answers.begin(), open.answers.end(),
        [](const auto &a, const auto &b) { return a.second.copy.stamp < b.second.copy.stamp; });
    const bool areEnough = open.outcome.acked >= open.outcome.required;
    // If no member holds the key, a version up to the watermark was deleted and purged.
    const bool isNewEnough =
        !atLeast || (newest != open.answers.end() &&
                     (newest->second.copy.stamp.version >= *atLeast ||
                      (newest->second.copy.stamp == Stamp{} && atLeast->clock <= m_purgedUpTo)));
    if (!areEnough || !isNewEnough) {
        if (!open.awaited.empty())
            return;
        if (!areEnough)
            return fail(at, ReadOutcome::Status::TooFewReplicas, "too few replicas can be asked",
                        turn);
        return fail(at, ReadOutcome::Status::TooOld,
                    "no replica that can be asked has that version", turn);
    }
    auto own = m_records.find(open.read.what.key);
    if (stampOrZero(own) >= newest->second.copy.stamp || newest->first == kOwnLink)
        return choose(at, std::move(own), turn);
    fetch(at, newest->first, turn);
}

void QuorumReader::fetch(Reads::iterator at, LinkId from, const Turn &turn)
{
    Open &open = at->second;
    const qint64 bytes = std::clamp<qint64>(open.answers[from].copy.valueBytes, 0, kFrameBytesMax);
    if (m_fetchBytes > 0 && m_fetchBytes + bytes > kFetchBytesMax)
        return fail(at, ReadOutcome::Status::NotReady, "overloaded: too much is being fetched",
                    turn);
    m_fetchBytes += bytes;
    open.fetch = Fetch{++m_ids, from, bytes};
    m_messages.emplace(open.fetch->id, at->first);
    turn.send(from, FetchRequest{open.fetch->id, {open.read.what.key}});
}

void QuorumReader::endFetch(Open &open)
{
    m_messages.erase(open.fetch->id);
    m_fetchBytes -= open.fetch->bytes;
    open.fetch.reset();
}

void QuorumReader::choose(Reads::iterator at, std::optional<Record> newest, const Turn &turn)
{
    at->second.chosen = stampOrZero(newest);
    at->second.outcome.record = std::move(newest);
    settle(at, turn);
}

/// Sends the chosen record to the members that lack it. A strong read then waits until the record
/// is settled. For that, a member with a newer record can accept it too.
void QuorumReader::settle(Reads::iterator at, const Turn &turn)
{
    Open &open = at->second;
    ReadOutcome &outcome = open.outcome;
    const Stamp chosen = *open.chosen;
    int accepted = 0;
    int equal = 0;
    int promised = 0;
    for (const auto &[link, answer] : open.answers) {
        const bool isEqual = answer.copy.stamp == chosen;
        accepted += (isEqual && answer.isAccepted) || answer.repair == Repair::Accepted ? 1 : 0;
        equal += isEqual && !answer.isStoring ? 1 : 0;
        promised += answer.isPromised && answer.copy.stamp <= chosen ? 1 : 0;
    }
    const int majority = majorityOf(outcome.replicas);
    const bool mustSettle = isStrong(open.read.what.concern, outcome.replicas);
    const bool isEverywhere = equal >= std::max(open.members, outcome.replicas);
    outcome.isSettled = mustSettle && (!outcome.record || accepted >= majority || isEverywhere);
    open.isPromised = promised >= majority && chosen.version < open.read.what.ballot;
    if (open.isPromised || !outcome.record)
        return finish(at, turn);

    const bool isUnsettled = mustSettle && !outcome.isSettled;
    bool isRepairing = false;
    for (auto &[link, answer] : open.answers) {
        const Stamp &held = answer.copy.stamp;
        if (answer.repair == Repair::None && (held < chosen || (isUnsettled && held > chosen))) {
            answer.repair = Repair::Sent;
            await(at, push(link, *outcome.record, turn), link);
        }
        isRepairing |= answer.repair == Repair::Sent;
    }
    // A member that has not answered yet may be gone, so it gets only a short time.
    const bool mayHearMore = !open.awaited.empty() && turn.now.monoMs - open.beganMs < kTickMs;
    if (!isUnsettled || !(isRepairing || mayHearMore))
        finish(at, turn);
}

quint64 QuorumReader::push(LinkId link, const Record &record, const Turn &turn)
{
    const Push push{++m_ids, {record}};
    if (link == kOwnLink)
        m_acceptor.receive(link, push, push.id, turn);
    else
        turn.send(link, push);
    return push.id;
}

void QuorumReader::finish(Reads::iterator at, const Turn &turn)
{
    Open &open = at->second;
    for (const auto &[message, link] : open.awaited)
        m_messages.erase(message);
    const auto &record = open.outcome.record;
    const bool needsHome = record && isStrong(open.read.what.concern, open.outcome.replicas) &&
                           (!open.outcome.isSettled || record->isExpired(turn.wallMs()));
    if (open.read.asker != Asker::Client || needsHome)
        m_found.push_back(std::move(open));
    else
        turn.out.push_back(Answered<ReadRequest>{open.read.request, std::move(open.outcome)});
    m_reads.erase(at);
}

void QuorumReader::fail(Reads::iterator at, ReadOutcome::Status status, const char *detail,
                        const Turn &turn)
{
    if (at->second.fetch)
        endFetch(at->second);
    at->second.outcome.status = status;
    at->second.outcome.detail = detail;
    at->second.outcome.record.reset();
    finish(at, turn);
}

} // namespace dynakv::core
