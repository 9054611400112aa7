// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/change_writer.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/limits.h"
#include "shared/bulk/premise_check.h"
#include "shared/client/result_reader.h"

#include <utility>
#include <algorithm>

namespace dynakv::bulk {
namespace {

/// Enough requests to keep the node busy: one is being synced, one waits, and two are in transit.
constexpr int kInFlightMax = 4;
constexpr qint64 kBytesInFlightMax = qint64{32} << 20;
/// The number of records that a node writes in one batch.
constexpr std::size_t kBatchLines = 1000;
constexpr qsizetype kBatchBytesMax = qsizetype{1} << 20;
/// Batches grow until one takes this long. Larger ones could time out on a slow line.
constexpr qsizetype kBatchMs = 2000;
/// Limits how many finished records can wait for an unfinished one before them.
constexpr std::size_t kSlotsMax = 16'384;

constexpr int kOk = 200;
constexpr int kBadRequest = 400;
constexpr int kForbidden = 403;
constexpr int kPreconditionFailed = 412;
constexpr int kTooLarge = 413;
constexpr int kUnsupportedType = 415;

QByteArray refusalText(const Change &change, const client::LineResult &answer)
{
    const client::Value value = change.after.value_or(client::Value());
    // Escapes can make a text much larger than it was in etcd or Consul.
    if (answer.status != kTooLarge || !value.bytes.startsWith('"') || value.isRaw)
        return answer.detail;
    return answer.detail + " (as JSON, this text has " + QByteArray::number(value.bytes.size()) +
           " bytes; `dynakv put --type text/plain` stores it unchanged)";
}

qsizetype bytesOf(const Change &change)
{
    return change.after ? change.after->bytes.size() : 0;
}

} // namespace

ChangeWriter::ChangeWriter(client::RestClient &client, WriteMode mode,
                           std::function<qint64()> wallMs, qint64 done, const WriteCounts &counts)
    : m_mode(mode)
    , m_wallMs(std::move(wallMs))
    , m_client(client)
    , m_done(done)
    , m_counts(counts)
    , m_hasRefusedPut(counts.failed > 0)
{
    m_elapsed.start();
    connect(this, &ChangeWriter::progressed, this, &ChangeWriter::addQueued); // Before all others.
    m_pauseTimer.setSingleShot(true);
    connect(&m_pauseTimer, &QTimer::timeout, this, &ChangeWriter::sendAgain);
    m_collectTimer.setSingleShot(true);
    connect(&m_collectTimer, &QTimer::timeout, this, &ChangeWriter::sendCollected);
}

bool ChangeWriter::hasSpace() const
{
    // While batches are small, the line may be slow. Large values must then not share it.
    const qint64 bytesMax =
        m_batchBytes < kBatchBytesMax ? kInFlightMax * m_batchBytes : kBytesInFlightMax;
    return m_stopReason.isEmpty() && !m_pauseTimer.isActive() && m_inFlight < kInFlightMax &&
           m_bytesInFlight < bytesMax && m_slots.size() < kSlotsMax && m_waiting == 0;
}

ChangeWriter::Slot &ChangeWriter::slot(qint64 number)
{
    return m_slots[static_cast<std::size_t>(number - m_done - 1)];
}

void ChangeWriter::add(Change change)
{
    const bool exists = m_mode == WriteMode::OnlyMissing && change.after && change.before;
    const bool isSame = change.kind == Change::Kind::Same;
    const qint64 number = m_done + std::ssize(m_slots) + 1;
    if (!exists && !isSame) {
        m_bytesInFlight += bytesOf(change);
        m_slots.push_back({std::move(change)});
        return begin(number);
    }
    m_slots.emplace_back();
    close(number, exists ? &WriteCounts::existing : &WriteCounts::same);
}

void ChangeWriter::addAll(std::vector<Change> changes)
{
    std::stable_partition(changes.begin(), changes.end(),
                          [](const Change &each) { return each.after.has_value(); });
    std::ranges::move(changes, std::back_inserter(m_queued));
    QTimer::singleShot(0, this, &ChangeWriter::progressed);
}

void ChangeWriter::addTogether(std::vector<Change> changes, Premise premise, qint64 featureLevel)
{
    const auto hasExpired = [nowMs = m_wallMs()](const Change &each) {
        return each.hasExpired(nowMs);
    };
    for (auto expired = std::erase_if(changes, hasExpired); expired > 0; --expired) {
        m_slots.emplace_back();
        close(m_done + 1, &WriteCounts::expired);
    }
    if (changes.empty())
        return addAll({});
    m_together = std::move(changes);
    m_premise = std::move(premise);
    m_featureLevel = featureLevel;
    m_unchecked = premiseAfter(m_together, m_premise);
    checkTogether();
}

void ChangeWriter::checkTogether()
{
    ++m_inFlight;
    checkPremise(m_client, m_together, m_premise, this, [this](const TransactionEnd &end) {
        --m_inFlight;
        if (end.kind != TransactionEnd::Kind::Done)
            onTransactionEnd(end);
        else if (m_stopReason.isEmpty())
            sendTogether();
        Q_EMIT progressed();
    });
}

void ChangeWriter::sendTogether()
{
    const Premise none;
    const bool isWhole = fitsIntoTransaction(m_together, m_featureLevel, m_premise);
    const Premise &checked = isWhole ? m_premise : none;
    const auto needsParts = [this](const Change &each) {
        return each.after && m_client.needsParts(each.key, *each.after);
    };
    if (m_together.size() + checked.unchanged.size() < 2 || m_client.policy().isWaived ||
        std::ranges::any_of(m_together, needsParts) ||
        !(isWhole || fitsIntoTransaction(m_together, m_featureLevel)))
        return addAll(std::exchange(m_together, {}));
    const auto ended = [this, isWhole](const TransactionEnd &end) {
        --m_inFlight;
        // The listing of a plan that prunes needs the unchanged keys.
        if (end.kind == TransactionEnd::Kind::Done && isWhole && !m_premise.isUnforeseen)
            m_unchecked.reset();
        onTransactionEnd(end);
        Q_EMIT progressed();
    };
    ++m_inFlight;
    writeTogether(m_client, m_together, this, ended, checked);
}

void ChangeWriter::onTransactionEnd(const TransactionEnd &end)
{
    switch (end.kind) {
    case TransactionEnd::Kind::Done:
        for (const Change &change : m_together)
            ++(change.after ? m_counts.written : m_counts.deleted);
        m_done += std::ssize(m_together);
        return;
    case TransactionEnd::Kind::Conflict:
        ++m_counts.conflicts;
        Q_EMIT conflicted(end.key);
        return;
    case TransactionEnd::Kind::Refused:
        ++m_counts.failed;
        Q_EMIT recordRefused(0, end.key, end.why);
        return;
    case TransactionEnd::Kind::Unavailable:
        return pause(end.why);
    case TransactionEnd::Kind::Unknown:
    case TransactionEnd::Kind::Failed:
        m_isOutcomeUnknown = end.kind == TransactionEnd::Kind::Unknown;
        return stop(end.why);
    }
}

void ChangeWriter::addQueued()
{
    while (!m_queued.empty() && hasSpace()) {
        Change next = std::move(m_queued.front());
        m_queued.pop_front(); // Before add(), which can stop the writer and clear the queue.
        add(std::move(next));
    }
    if (m_unchecked && m_queued.empty() && isIdle() && m_counts.written + m_counts.deleted > 0)
        checkAfterwards();
}

/// Of two plans that are written at the same time, at least one sees the other here.
void ChangeWriter::checkAfterwards()
{
    Premise premise = *std::exchange(m_unchecked, std::nullopt);
    if (!m_stopReason.isEmpty() || (premise.unchanged.empty() && !premise.isUnforeseen))
        return;
    ++m_inFlight;
    checkPremise(m_client, {}, std::move(premise), this, [this](const TransactionEnd &end) {
        --m_inFlight;
        m_overtakenAt = end.key;
        Q_EMIT progressed();
    });
}

void ChangeWriter::skip()
{
    m_slots.emplace_back();
    close(m_done + static_cast<qint64>(m_slots.size()), &WriteCounts::otherPrefix);
}

void ChangeWriter::begin(qint64 number)
{
    const Change &change = slot(number).change;
    m_waiting = m_openKeys.contains(change.key) || (!change.after && m_openPuts > 0) ? number : 0;
    if (m_waiting != 0)
        return;
    if (!change.after && m_hasRefusedPut)
        return stop("a key was refused, so no key was deleted");
    m_openKeys.insert(change.key);
    m_openPuts += change.after ? 1 : 0;
    collect(number);
}

void ChangeWriter::collect(qint64 number)
{
    const Change &change = slot(number).change;
    if (change.hasExpired(m_wallMs()))
        return close(number, &WriteCounts::expired);
    if (change.key.isEmpty() || change.key.size() > base::limits::kKeyBytesMax)
        return onAnswer(number, {kBadRequest, {}, "a key has 1 to 1024 bytes", false});
    const QByteArray version =
        change.before && !change.isStale ? change.before->version : QByteArray();
    const WriteMode mode = change.isStale ? WriteMode::Overwrite : m_mode;
    const bool isAsPlanned = mode == WriteMode::AsPlanned;
    // A line of a batch cannot keep an expiry.
    const bool hasExpiry = change.before && change.before->expiresAtMs != 0;
    std::optional<QByteArray> text;
    if (!change.after)
        text = client::deleteLine(change.key, version);
    else if (bytesOf(change) < kBatchBytesMax && !(change.after->keepsExpiry && hasExpiry) &&
             !m_client.needsParts(change.key, *change.after))
        text = client::batchLine(change.key, *change.after,
                                 isAsPlanned ? !change.before : mode == WriteMode::OnlyMissing,
                                 isAsPlanned ? version : QByteArray());
    if (!text)
        return sendAlone(number);
    if (m_collected.size() + text->size() > m_batchBytes)
        sendCollected();
    m_collected += *text;
    m_collectedNumbers.push_back(number);
    if (m_collectedNumbers.size() >= kBatchLines)
        sendCollected();
    else
        m_collectTimer.start(0);
}

void ChangeWriter::sendAlone(qint64 number)
{
    const Change &change = slot(number).change;
    client::Value value = *change.after;
    value.keepsExpiry &= change.before.has_value();
    ++m_inFlight;
    const auto done = [this, number,
                       bytes = value.bytes.size()](const client::Result<client::Receipt> &answer) {
        --m_inFlight;
        if (answer.ok())
            growBatches(bytes, answer.latencyMs);
        const client::Failure &failure = answer.failure;
        if (answer.hasStatus(client::kUnavailable)) // The client has tried all nodes.
            stop(failure.message);
        onAnswer(number, {answer.ok() ? kOk : failure.problem.status,
                          {},
                          failure.message,
                          failure.outcomeUnknown});
        Q_EMIT progressed();
    };
    if (m_mode != WriteMode::Overwrite && change.before)
        return m_client.replace(change.key, change.before->version, value, this, done);
    // A history entry cannot be read, so the client could not check a condition by itself.
    if (m_mode != WriteMode::Overwrite && !(change.isStale && base::api::isHidden(change.key)))
        return m_client.create(change.key, value, this, done);
    if (m_client.needsParts(change.key, value))
        return m_client.put(change.key, value, this, done);
    client::Request put = client::putRequest(change.key, value);
    client::addParameter(put.target, "w", m_client.policy().bulkReplicas());
    put.isWaivable = true;
    m_client.send(std::move(put), client::readReceipt, this, done);
}

void ChangeWriter::sendCollected()
{
    m_collectTimer.stop();
    if (m_collected.isEmpty())
        return;
    ++m_inFlight;
    const qsizetype bytes = m_collected.size();
    m_client.batch(std::exchange(m_collected, {}), this,
                   [this, bytes, numbers = std::exchange(m_collectedNumbers, {})](
                       const client::Result<std::vector<client::LineResult>> &answer) {
                       --m_inFlight;
                       if (answer.ok())
                           growBatches(bytes, answer.latencyMs);
                       onBatchAnswer(numbers, answer);
                       Q_EMIT progressed();
                   });
}

/// Notes that a request of \a bytes has taken \a tookMs.
void ChangeWriter::growBatches(qsizetype bytes, int tookMs)
{
    const qsizetype possible = std::min(2 * bytes, bytes * kBatchMs / std::max(tookMs, 1));
    m_batchBytes = std::clamp(possible, m_batchBytes, kBatchBytesMax);
}

void ChangeWriter::onBatchAnswer(const std::vector<qint64> &numbers,
                                 const client::Result<std::vector<client::LineResult>> &answer)
{
    m_isOutcomeUnknown |= answer.failure.outcomeUnknown;
    if (!answer.ok())
        return stop(answer.failure.message);
    for (std::size_t i = 0; i < numbers.size(); ++i)
        onAnswer(numbers[i], (*answer.value)[i]);
}

void ChangeWriter::onAnswer(qint64 number, const client::LineResult &answer)
{
    m_isOutcomeUnknown |= answer.outcomeUnknown;
    if (answer.outcomeUnknown)
        return stop(answer.detail);
    const Change &change = slot(number).change;
    switch (answer.status) {
    case kOk:
        m_pause.succeeded();
        return close(number, change.after ? &WriteCounts::written : &WriteCounts::deleted);
    case client::kUnavailable:
        return tryAgain(number, m_client.policy().explained(answer.code, answer.detail));
    case kPreconditionFailed:
        m_pause.succeeded();
        if (m_mode == WriteMode::OnlyMissing && change.after)
            return close(number, &WriteCounts::existing);
        Q_EMIT conflicted(change.key);
        return close(number, &WriteCounts::conflicts);
    case kBadRequest:
    case kForbidden: // The token allows only some keys.
    case kTooLarge:
    case kUnsupportedType:
        Q_EMIT recordRefused(change.line, change.key, refusalText(change, answer));
        return close(number, &WriteCounts::failed);
    default:
        // The error is not about this record, so the next ones would fail too.
        stop(answer.detail);
    }
}

void ChangeWriter::tryAgain(qint64 number, const QByteArray &why)
{
    if (!m_stopReason.isEmpty())
        return;
    m_again.push_back(number);
    pause(why);
}

void ChangeWriter::pause(const QByteArray &why)
{
    if (!m_stopReason.isEmpty() || m_pauseTimer.isActive())
        return;
    const auto pauseMs = m_pause.refused(m_elapsed.elapsed());
    if (!pauseMs)
        return stop(why);
    m_pauseTimer.start(*pauseMs);
    Q_EMIT paused(why);
}

void ChangeWriter::sendAgain()
{
    m_client.useNextNode();
    if (isTogether())
        return checkTogether();
    for (const qint64 number : std::exchange(m_again, {}))
        collect(number);
    Q_EMIT progressed();
}

void ChangeWriter::close(qint64 number, Result result)
{
    Slot &closed = slot(number);
    if (base::api::isHidden(closed.change.key) && result != &WriteCounts::failed)
        result = &WriteCounts::entries;
    m_bytesInFlight -= bytesOf(closed.change);
    m_openKeys.remove(closed.change.key);
    m_openPuts -= closed.change.after ? 1 : 0;
    m_hasRefusedPut |= closed.change.after && result == &WriteCounts::failed;
    closed = {{}, result};
    for (; !m_slots.empty() && m_slots.front().result; m_slots.pop_front()) {
        ++(m_counts.*m_slots.front().result);
        ++m_done;
    }
    if (m_waiting != 0)
        begin(m_waiting);
}

void ChangeWriter::stop(const QByteArray &why)
{
    if (!m_stopReason.isEmpty())
        return;
    m_stopReason = why;
    m_waiting = 0;
    m_queued.clear();
    m_pauseTimer.stop();
    m_again.clear();
    m_collectTimer.stop();
    m_collected.clear();
    m_collectedNumbers.clear();
}

} // namespace dynakv::bulk
