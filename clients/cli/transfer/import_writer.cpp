// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/import_writer.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/limits.h"
#include "shared/client/result_reader.h"

#include <utility>

namespace dynakv::cli {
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

QByteArray refusalText(const transfer::ExportRecord &record, const client::LineResult &answer)
{
    // Escapes can make a text much larger than it was in etcd or Consul.
    if (answer.status != kTooLarge || !record.value.startsWith('"') ||
        !record.contentType.isEmpty())
        return answer.detail;
    return answer.detail + " (as JSON, this text has " + QByteArray::number(record.value.size()) +
           " bytes; `dynakv put --type text/plain` stores it unchanged)";
}

} // namespace

ImportWriter::ImportWriter(client::RestClient &client, ImportMode mode, const ImportProgress &begin,
                           std::function<qint64()> wallMs)
    : m_mode(mode)
    , m_wallMs(std::move(wallMs))
    , m_client(client)
    , m_done(begin.records)
    , m_counts(begin.counts)
{
    m_elapsed.start();
    m_pauseTimer.setSingleShot(true);
    connect(&m_pauseTimer, &QTimer::timeout, this, &ImportWriter::sendAgain);
    m_collectTimer.setSingleShot(true);
    connect(&m_collectTimer, &QTimer::timeout, this, &ImportWriter::sendCollected);
}

bool ImportWriter::hasSpace() const
{
    // While batches are small, the line may be slow. Large values must then not share it.
    const qint64 bytesMax =
        m_batchBytes < kBatchBytesMax ? kInFlightMax * m_batchBytes : kBytesInFlightMax;
    return m_stopReason.isEmpty() && !m_pauseTimer.isActive() && m_inFlight < kInFlightMax &&
           m_bytesInFlight < bytesMax && m_slots.size() < kSlotsMax && m_waiting == 0;
}

ImportWriter::Slot &ImportWriter::slot(qint64 number)
{
    return m_slots[static_cast<std::size_t>(number - m_done - 1)];
}

void ImportWriter::add(transfer::ExportRecord record, qint64 line)
{
    m_bytesInFlight += record.value.size();
    m_slots.push_back({std::move(record), line});
    begin(m_done + static_cast<qint64>(m_slots.size()));
}

void ImportWriter::skip()
{
    m_slots.emplace_back();
    close(m_done + static_cast<qint64>(m_slots.size()), &ImportCounts::otherPrefix);
}

void ImportWriter::begin(qint64 number)
{
    const QByteArray &key = slot(number).record.key;
    m_waiting = m_openKeys.contains(key) ? number : 0;
    if (m_waiting != 0)
        return;
    m_openKeys.insert(key);
    collect(number);
}

void ImportWriter::collect(qint64 number)
{
    const transfer::ExportRecord &record = slot(number).record;
    const qint64 wallMs = m_wallMs();
    if (record.expiresAtMs && *record.expiresAtMs <= wallMs)
        return close(number, &ImportCounts::expired);
    if (record.key.isEmpty() || record.key.size() > base::limits::kKeyBytesMax)
        return onAnswer(number, {kBadRequest, {}, "a key has 1 to 1024 bytes", false});
    const client::Value value{.bytes = record.value,
                              .isRaw = !record.contentType.isEmpty(),
                              .contentType = record.contentType,
                              .ttlSeconds = record.ttlSeconds,
                              .expiresAtMs = record.expiresAtMs.value_or(0)};
    const auto text = value.bytes.size() < kBatchBytesMax
                          ? client::batchLine(record.key, value, m_mode == ImportMode::OnlyMissing)
                          : std::nullopt;
    if (!text)
        return sendAlone(number, value);
    if (m_collected.size() + text->size() > m_batchBytes)
        sendCollected();
    m_collected += *text;
    m_collectedNumbers.push_back(number);
    if (m_collectedNumbers.size() >= kBatchLines)
        sendCollected();
    else
        m_collectTimer.start(0);
}

void ImportWriter::sendAlone(qint64 number, const client::Value &value)
{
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
                          failure.outcomeUnknown,
                          answer.ok() ? answer.value->durability : QByteArray()});
        Q_EMIT progressed();
    };
    const QByteArray &key = slot(number).record.key;
    if (m_mode == ImportMode::Overwrite)
        m_client.put(key, value, this, done);
    else
        m_client.create(key, value, this, done);
}

void ImportWriter::sendCollected()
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
void ImportWriter::growBatches(qsizetype bytes, int tookMs)
{
    const qsizetype possible = std::min(2 * bytes, bytes * kBatchMs / std::max(tookMs, 1));
    m_batchBytes = std::clamp(possible, m_batchBytes, kBatchBytesMax);
}

void ImportWriter::onBatchAnswer(const std::vector<qint64> &numbers,
                                 const client::Result<std::vector<client::LineResult>> &answer)
{
    m_isOutcomeUnknown |= answer.failure.outcomeUnknown;
    if (!answer.ok())
        return stop(answer.failure.message);
    for (std::size_t i = 0; i < numbers.size(); ++i)
        onAnswer(numbers[i], (*answer.value)[i]);
}

void ImportWriter::onAnswer(qint64 number, const client::LineResult &answer)
{
    m_isOutcomeUnknown |= answer.outcomeUnknown;
    if (answer.outcomeUnknown)
        return stop(answer.detail);
    switch (answer.status) {
    case kOk:
        m_pause.succeeded();
        // A conditional write has needed a majority anyway.
        m_onMinority +=
            m_mode == ImportMode::Overwrite && client::isMinority(answer.durability) ? 1 : 0;
        return close(number, &ImportCounts::written);
    case client::kUnavailable:
        return tryAgain(number, answer.detail);
    case kPreconditionFailed:
        m_pause.succeeded();
        return close(number, &ImportCounts::existing);
    case kBadRequest:
    case kForbidden: // The token allows only some keys.
    case kTooLarge:
    case kUnsupportedType:
        Q_EMIT recordRefused(slot(number).line, slot(number).record.key,
                             refusalText(slot(number).record, answer));
        return close(number, &ImportCounts::failed);
    default:
        // The error is not about this record, so the next ones would fail too.
        stop(answer.detail);
    }
}

void ImportWriter::tryAgain(qint64 number, const QByteArray &why)
{
    if (!m_stopReason.isEmpty())
        return;
    m_again.push_back(number);
    if (m_pauseTimer.isActive())
        return;
    const auto pauseMs = m_pause.refused(m_elapsed.elapsed());
    if (!pauseMs)
        return stop(why);
    m_pauseTimer.start(*pauseMs);
    Q_EMIT paused(why);
}

void ImportWriter::sendAgain()
{
    m_client.useNextNode();
    for (const qint64 number : std::exchange(m_again, {}))
        collect(number);
    Q_EMIT progressed();
}

void ImportWriter::close(qint64 number, Result result)
{
    Slot &closed = slot(number);
    if (base::api::isHidden(closed.record.key) && result != &ImportCounts::failed)
        result = &ImportCounts::entries;
    m_bytesInFlight -= closed.record.value.size();
    m_openKeys.remove(closed.record.key);
    closed = {{}, closed.line, result};
    for (; !m_slots.empty() && m_slots.front().result; m_slots.pop_front()) {
        ++(m_counts.*m_slots.front().result);
        ++m_done;
    }
    if (m_waiting != 0)
        begin(m_waiting);
}

void ImportWriter::stop(const QByteArray &why)
{
    if (!m_stopReason.isEmpty())
        return;
    m_stopReason = why;
    m_waiting = 0;
    m_pauseTimer.stop();
    m_again.clear();
    m_collectTimer.stop();
    m_collected.clear();
    m_collectedNumbers.clear();
}

} // namespace dynakv::cli
