// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/reads/quorum_reader.h"

#include "daemon/core/data/invariant.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr qint64 kFetchBytesMax = qint64{64} << 20;
constexpr qint64 kSpareMs = 50; ///< If the first member takes longer, the others are asked.

Stamp stampOrZero(const std::optional<Record> &record)
{
    return record ? stampOf(*record) : Stamp{};
}

} // namespace

void QuorumReader::ask(Question question, const std::vector<LinkId> &links, bool isReady,
                       const Turn &turn)
{
    std::visit([&](auto &job) { begin(std::move(job), links, isReady, turn); }, question);
}

QuorumReader::Reads::iterator QuorumReader::open(ReadJob read, qint64 nowMs)
{
    const qint64 deadlineMs = nowMs + read.what.timeoutMs;
    ReadOutcome outcome{.replicas = m_node.placement.replicasOf(read.what.key)};
    outcome.required = m_node.placement.requiredOf(read.what.concern, outcome.replicas);
    const auto at = m_reads.try_emplace(m_reads.end(), ++m_node.ids);
    Open &open = at->second;
    open.read = std::move(read.what);
    open.deadlineMs = deadlineMs;
    open.outcome = std::move(outcome);
    open.answer = std::move(read.answer);
    open.beganMs = nowMs;
    return at;
}

void QuorumReader::begin(ReadJob read, const std::vector<LinkId> &links, bool isReady,
                         const Turn &turn)
{
    const auto at = open(std::move(read), turn.now.monoMs);
    Open &open = at->second;
    const quint8 partition = slotOf(open.read.key).partition;
    CopyRequest request{at->first, open.read.key};
    if (isReady) {
        Answer &own = open.answers[kOwnLink] = {m_acceptor.replyTo(request, turn)};
        own.hasLease = m_leases.lease().covers(partition, turn.now.monoMs);
        DYNAKV_INVARIANT(!own.hasLease || m_node.placement.ownRole(partition) == Role::Reader);
    }
    request.wantsRecord = m_node.placement.ownRole(partition) != Role::Reader;
    const bool asksOne =
        request.wantsRecord && open.read.concern == ReadConcern() && !open.read.atLeast;
    for (const LinkId link : links) {
        if (asksOne && link != links.front()) {
            open.spares.push_back(link);
            continue;
        }
        open.awaited.append(link);
        turn.send(link, request);
        request.wantsRecord = false;
    }
    proceed(at, turn);
}

void QuorumReader::begin(PromiseJob job, const std::vector<LinkId> &links, bool isReady,
                         const Turn &turn)
{
    const PromiseRequest &request = job.what;
    ReadRequest read{request.key, {ReadConcern::Kind::Quorum}, {}, request.timeoutMs};
    const auto at = open({std::move(read), std::move(job.answer)}, turn.now.monoMs);
    const Prepare prepare{at->first, request.key, request.ballot, request.isForUpdate};
    Open &open = at->second;
    open.promise = std::move(job.what);
    if (isReady) {
        open.awaited.append(kOwnLink);
        m_acceptor.prepare(kOwnLink, prepare, turn);
    }
    for (const LinkId link : links) {
        open.awaited.append(link);
        m_prepares.add(link, prepare, prepare.key.size());
    }
    proceed(at, turn);
}

void QuorumReader::sendPrepares(const Turn &turn)
{
    m_prepares.takeAll([&turn](LinkId link, std::vector<Prepare> prepares) {
        turn.send(link, PrepareRequest{std::move(prepares)});
    });
}

void QuorumReader::askSpares(Reads::iterator at, const Turn &turn)
{
    for (const LinkId link : std::exchange(at->second.spares, {})) {
        at->second.awaited.append(link);
        turn.send(link, CopyRequest{at->first, at->second.read.key, true});
    }
}

std::vector<Question> QuorumReader::takeAll(qint64 nowMs)
{
    std::vector<Question> questions;
    for (auto &[id, open] : std::exchange(m_reads, {})) {
        endFetch(open);
        questions.push_back(questionOf(std::move(open), nowMs));
    }
    return questions;
}

/// Returns the question of \a open, with the time that it has left.
Question QuorumReader::questionOf(Open open, qint64 nowMs)
{
    open.read.timeoutMs = static_cast<int>(open.deadlineMs - nowMs);
    if (!open.promise)
        return ReadJob{std::move(open.read), std::move(open.answer)};
    open.promise->timeoutMs = open.read.timeoutMs;
    return PromiseJob{*std::move(open.promise), std::move(open.answer)};
}

/// Only the records of a voter can be trusted. Before its repair, it may have values whose deletion
/// was purged.
std::optional<Record> QuorumReader::ownRecord(const QByteArray &key) const
{
    if (m_node.state.mayLack || m_node.placement.ownRole(key) < Role::Incoming)
        return std::nullopt;
    return m_node.records.find(key);
}

void QuorumReader::answered(LinkId link, const CopyReply &reply, const Turn &turn)
{
    Answer answer{reply};
    if (!reply.copy.isHeld)
        answer.copy = {};
    take(link, std::move(answer), turn);
}

void QuorumReader::answered(LinkId link, const Promise &promise, const Turn &turn)
{
    Answer answer{{.id = promise.id,
                   .copy = {.stamp = promise.stamp, .valueBytes = promise.valueBytes},
                   .isAccepted = promise.isAccepted,
                   .isStoring = promise.isStoring},
                  promise.isGiven};
    take(link, std::move(answer), turn);
}

void QuorumReader::take(LinkId link, Answer answer, const Turn &turn)
{
    const auto at = m_reads.find(answer.id);
    if (at == m_reads.end() || !at->second.awaited.removeOne(link))
        return;
    at->second.answers[link] = std::move(answer);
    proceed(at, turn);
}

void QuorumReader::answered(LinkId link, const PushAck &ack, const Turn &turn)
{
    const auto at = m_reads.find(ack.id);
    if (at == m_reads.end() || !at->second.answers.contains(link) ||
        at->second.answers[link].repair != Repair::Sent)
        return;
    at->second.answers[link].repair =
        ack.isStored && ack.outbid.empty() ? Repair::Accepted : Repair::Refused;
    proceed(at, turn);
}

void QuorumReader::answered(LinkId link, const FetchReply &reply, const Turn &turn)
{
    const auto at = m_reads.find(reply.id);
    if (at == m_reads.end() || !at->second.fetch || at->second.fetch->link != link)
        return;
    Open &open = at->second;
    endFetch(open);
    if (reply.records.empty())
        return beginAgain(at, turn);
    // A member never goes back, so its record is at least as new as the stamp that it has sent.
    if (reply.records.size() != 1 || reply.records.front().key != open.read.key ||
        stampOf(reply.records.front()) < open.answers[link].copy.stamp) {
        open.answers.erase(link);
        return proceed(at, turn);
    }
    const Record &fetched = reply.records.front();
    auto own = ownRecord(open.read.key);
    if (stampOrZero(own) >= stampOf(fetched))
        return choose(at, std::move(own), turn);
    if (!open.answers.contains(kOwnLink))
        m_acceptor.receive(kOwnLink, {0, {fetched}}, turn);
    choose(at, fetched, turn);
}

/// A member has purged the record since its answer. The other answers may be older than that
/// record, so none of them counts.
void QuorumReader::beginAgain(Reads::iterator at, const Turn &turn)
{
    Open open = std::move(m_reads.extract(at).mapped());
    std::vector<LinkId> links;
    for (const auto &[link, answer] : open.answers)
        links.push_back(link);
    links.insert(links.end(), open.awaited.begin(), open.awaited.end());
    links.insert(links.end(), open.spares.begin(), open.spares.end());
    const bool isReady = std::erase(links, kOwnLink) > 0;
    ask(questionOf(std::move(open), turn.now.monoMs), links, isReady, turn);
}

void QuorumReader::linkLost(LinkId link, const Turn &turn)
{
    for (auto it = m_reads.begin(); it != m_reads.end();) {
        const auto at = it++;
        Open &open = at->second;
        std::erase(open.spares, link);
        // Its record cannot be fetched now, so its answer no longer counts.
        const std::size_t lost = open.answers.erase(link) + (open.awaited.removeOne(link) ? 1 : 0);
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
            if (turn.now.monoMs - at->second.beganMs >= kSpareMs)
                askSpares(at, turn);
            if (at->second.chosen) {
                settle(at, turn);
            } else if (isLate(at->second, turn.now.monoMs)) {
                at->second.answers.erase(at->second.fetch->link);
                endFetch(at->second);
                proceed(at, turn);
            } else {
                proceed(at, turn);
            }
            continue;
        }
        const Open &open = at->second;
        const bool isTooOld =
            !open.fetch && !open.chosen && open.outcome.acked >= open.outcome.required;
        fail(at, isTooOld ? ReadOutcome::Status::TooOld : ReadOutcome::Status::TooFewReplicas,
             "too few replicas answered in time");
    }
}

/// Returns whether a member takes too long to send its record, so that another one is asked. It
/// gets half of the remaining time.
bool QuorumReader::isLate(Open &open, qint64 nowMs)
{
    const qsizetype others = std::ssize(open.answers) + open.awaited.size() - 1;
    if (!open.fetch || others < open.outcome.required)
        return false;
    if (open.fetch->dueMs == 0)
        open.fetch->dueMs = nowMs + (open.deadlineMs - nowMs) / 2;
    return nowMs >= open.fetch->dueMs;
}

/// Returns whether \a newest is at least \a version. If no member holds the key, a version up to
/// the watermark was deleted and purged. A new node knows only the watermarks of its peers.
bool QuorumReader::reaches(const Stamp &newest, const Version &version) const
{
    if (newest != Stamp{})
        return newest.version >= version;
    const auto hasPurged = [&version](const auto &each) {
        return version.clock <= each.second->last.repair.holdings.watermark;
    };
    return version.clock <= m_node.purgeLimit() ||
           std::ranges::any_of(m_node.links.byPeer(), hasPurged);
}

/// Returns whether a read that could be answered should wait for more members. It does so for those
/// that are reachable, and for half of its time.
bool QuorumReader::mayHearMore(const Open &open, qint64 nowMs) const
{
    const auto isReachable = [&](LinkId link) {
        return link == kOwnLink || m_leases.isReachable(m_node.links.at(link).theirs->node, nowMs);
    };
    return nowMs - open.beganMs < open.deadlineMs - nowMs &&
           (!open.spares.empty() || std::ranges::any_of(open.awaited, isReachable));
}

/// Takes the next step if there is one: answers the client, fetches the record, or gives up.
void QuorumReader::proceed(Reads::iterator at, const Turn &turn)
{
    Open &open = at->second;
    if (open.chosen)
        return settle(at, turn);
    const auto &atLeast = open.read.atLeast;
    // Any majority has all writes that a majority has acknowledged.
    const bool isCurrent =
        std::ssize(open.answers) >= majorityOf(open.outcome.replicas) ||
        std::ranges::any_of(open.answers, [](const auto &each) { return each.second.hasLease; });
    if (!isCurrent && open.awaited.empty())
        askSpares(at, turn);
    open.outcome.acked = static_cast<int>(open.answers.size());
    if (open.fetch || (!isCurrent && mayHearMore(open, turn.now.monoMs)))
        return;
    open.outcome.isStale = !isCurrent;
    const auto newest = std::max_element(
        open.answers.begin(), open.answers.end(),
        [](const auto &a, const auto &b) { return a.second.copy.stamp < b.second.copy.stamp; });
    const bool areEnough = open.outcome.acked >= open.outcome.required;
    const bool isNewEnough =
        !atLeast || (newest != open.answers.end() && reaches(newest->second.copy.stamp, *atLeast));
    if (!areEnough || !isNewEnough) {
        if (!open.awaited.empty())
            return;
        if (!areEnough)
            return fail(at, ReadOutcome::Status::TooFewReplicas,
                        "too few of the nodes with this key are reachable");
        return fail(at, ReadOutcome::Status::TooOld, "no reachable node has that version");
    }
    if (open.read.announced && newest->second.copy.stamp.version < *open.read.announced) {
        askSpares(at, turn);
        if (mayHearMore(open, turn.now.monoMs))
            return;
    }
    if (open.promise && open.promise->expected == newest->second.copy.stamp.version) {
        open.outcome.isAsExpected = true;
        return finish(at);
    }
    auto own = ownRecord(open.read.key);
    if (stampOrZero(own) >= newest->second.copy.stamp || newest->first == kOwnLink)
        return choose(at, std::move(own), turn);
    // The record may have been deleted and purged since it was sent, so its holder is asked again.
    const auto lacksKey = [](const auto &each) { return each.second.copy.stamp == Stamp{}; };
    if (newest->second.copy.stamp.version.clock <= m_node.purgeLimit() &&
        std::ranges::any_of(open.answers, lacksKey))
        return fetch(at, newest->first, turn);
    for (auto &[link, answer] : open.answers) {
        if (answer.records.size() == 1 && answer.records.front().key == open.read.key &&
            stampOf(answer.records.front()) == newest->second.copy.stamp)
            return choose(at, std::move(answer.records.front()), turn);
    }
    fetch(at, newest->first, turn);
}

void QuorumReader::fetch(Reads::iterator at, LinkId from, const Turn &turn)
{
    Open &open = at->second;
    const qint64 bytes = std::clamp<qint64>(open.answers[from].copy.valueBytes, 0, kFrameBytesMax);
    if (m_fetchBytes > 0 && m_fetchBytes + bytes > kFetchBytesMax)
        return fail(at, ReadOutcome::Status::NotReady, "overloaded: too much is being fetched");
    m_fetchBytes += bytes;
    open.fetch = Fetch{from, bytes};
    turn.send(from, FetchRequest{at->first, {open.read.key}});
}

void QuorumReader::endFetch(Open &open)
{
    m_fetchBytes -= std::exchange(open.fetch, {}).value_or(Fetch{}).bytes;
    DYNAKV_INVARIANT(m_fetchBytes >= 0);
}

void QuorumReader::choose(Reads::iterator at, std::optional<Record> newest, const Turn &turn)
{
    const auto &memory = at->second.read.memory;
    if (newest && memory && !memory->take(newest->value.size()))
        return fail(at, ReadOutcome::Status::NotReady, base::Reservation::kRefusal);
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
    const bool mustSettle = m_node.placement.isStrong(open.read.concern, outcome.replicas);
    const bool isEverywhere = equal >= outcome.replicas;
    outcome.isSettled = mustSettle && (!outcome.record || accepted >= majority || isEverywhere);
    if (open.promise && promised >= majority && chosen.version < open.promise->ballot)
        open.promised = open.promise->ballot;
    if (open.promised || !outcome.record)
        return finish(at);

    const bool isUnsettled = mustSettle && !outcome.isSettled;
    bool isRepairing = false;
    for (auto &[link, answer] : open.answers) {
        const Stamp &held = answer.copy.stamp;
        if (answer.repair == Repair::None && (held < chosen || (isUnsettled && held > chosen))) {
            answer.repair = Repair::Sent;
            if (const Push push{at->first, {*outcome.record}}; link == kOwnLink)
                m_acceptor.receive(link, push, turn);
            else
                turn.send(link, push);
        }
        isRepairing |= answer.repair == Repair::Sent;
    }
    // A member that has not answered yet may be gone, so it gets only a short time.
    const bool isFresh = !open.awaited.empty() && turn.now.monoMs - open.beganMs < kTickMs;
    if (!isUnsettled || !(isRepairing || isFresh))
        finish(at);
}

bool QuorumReader::deliver(const Turn &turn)
{
    const auto ended = std::exchange(m_ended, {});
    for (const Reads::node_type &each : ended)
        each.mapped().answer(std::move(static_cast<Found &>(each.mapped())), turn);
    return !ended.empty();
}

void QuorumReader::fail(Reads::iterator at, ReadOutcome::Status status, const char *detail)
{
    endFetch(at->second);
    at->second.outcome.status = status;
    at->second.outcome.detail = detail;
    at->second.outcome.record.reset();
    finish(at);
}

} // namespace dynakv::core
