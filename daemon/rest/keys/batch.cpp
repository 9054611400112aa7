// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/batch.h"

#include "daemon/core/data/pages.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/atomic_batch.h"
#include "daemon/rest/keys/key_response.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"

#include <algorithm>
#include <memory>
#include <map>
#include <utility>

namespace dynakv::rest {
namespace {

using Status = core::WriteOutcome::Status;

/// About what a line needs in memory until it is answered, without its value.
constexpr qsizetype kLineMemoryBytes = 1024;

/// What a line of a transaction adds to its effort, in bytes.
constexpr qsizetype kLightLineBytes = 64;

/// Above this size, a response repeats no more keys and explains no more errors. Otherwise 10,000
/// lines could make it many times as large as the request.
constexpr qsizetype kRepeatBytesMax = base::limits::kBatchBytesMax / 4 * 5;

/// Begins the object of a line. The caller adds the rest.
void writeHead(JsonWriter &json, const QByteArray &key, int status)
{
    json.beginObject();
    if (!key.isEmpty() && json.size() < kRepeatBytesMax)
        json.bytes("key", key);
    json.integer("status", status);
}

void writeFault(JsonWriter &json, const QByteArray &key, const Failure &fault)
{
    writeHead(json, key, fault.status);
    const QByteArray detail = json.size() < kRepeatBytesMax ? fault.detail : QByteArray();
    json.beginObject("error").text("code", fault.code).text("detail", detail).endObject();
}

Failure tooMuch()
{
    return {413, "too_large", "The answer would be larger than 16 MiB; ask for this key again."};
}

} // namespace

void Batch::add(BatchLine line)
{
    Row row{std::move(line)};
    if (row.isGet()) {
        linkWrites();
        if (const auto last = m_lastWrite.find(row.line.key); last != m_lastWrite.end())
            row.previous = last->second;
    } else if (!row.line.fault) {
        row.write = m_writeCount++;
        m_hasChanges |= row.line.op != BatchLine::Op::Check;
        m_writesHistory |= core::isHidden(row.line.key);
    }
    m_rows.push_back(std::move(row));
}

bool Batch::reserveIn(const std::shared_ptr<base::MemoryBudget> &budget)
{
    m_memory = std::make_shared<base::Reservation>(budget, m_token);
    return m_memory->take(std::ssize(m_rows) * kLineMemoryBytes);
}

std::vector<QByteArray> Batch::keys() const
{
    std::vector<QByteArray> keys;
    keys.reserve(m_rows.size());
    for (const Row &row : m_rows)
        keys.push_back(row.line.key.size() <= base::limits::kKeyBytesMax ? row.line.key
                                                                         : QByteArray());
    return keys;
}

core::ReadGroup Batch::reads() const
{
    core::ReadGroup group;
    for (const Row &row : m_rows) {
        if (!row.isGet())
            continue;
        if (row.line.atLeast)
            group.atLeast[group.keys.size()] = *row.line.atLeast;
        group.keys.push_back(row.line.key);
    }
    return group;
}

void Batch::readAll(const std::function<core::ReadOutcome(const QByteArray &)> &read, qint64 wallMs)
{
    qsizetype bytes = 0;
    for (Row &row : m_rows) {
        if (!row.isGet())
            continue;
        const bool isFull = bytes > base::limits::kBatchBytesMax;
        core::ReadOutcome outcome = isFull ? core::ReadOutcome() : read(row.line.key);
        bytes += outcome.record ? outcome.record->value.size() : 0;
        if (bytes > base::limits::kBatchBytesMax)
            row.line.fault = tooMuch();
        else if (outcome.status == core::ReadOutcome::Status::NotReady)
            row.line.fault = Failure{503, "overload", outcome.detail};
        else if (outcome.status == core::ReadOutcome::Status::TooOld)
            row.line.fault =
                Failure{503, "version_not_reached",
                        "No replica that could be asked holds this version or a later one."};
        else if (outcome.status != core::ReadOutcome::Status::Done)
            row.line.fault = Failure{503, "too_few_replicas", outcome.detail};
        else if (outcome.record && outcome.record->isLive(outcome.isSettled ? 0 : wallMs))
            row.found = std::move(outcome.record);
    }
}

void Batch::linkWrites()
{
    for (; m_linked < m_rows.size(); ++m_linked) {
        Row &row = m_rows[m_linked];
        if (row.write == kNone || row.line.op == BatchLine::Op::Check)
            continue;
        const auto [last, isFirst] = m_lastWrite.try_emplace(row.line.key, m_linked);
        if (!isFirst)
            row.previous = std::exchange(last->second, m_linked);
    }
}

std::vector<core::WriteRequest> Batch::takeWrites(const core::WriteRequest &options,
                                                  qsizetype valueBytesMax, bool isAtomic)
{
    std::map<QByteArrayView, int> updated; // With their number of writes.
    qsizetype merges = 0;
    for (const Row &row : m_rows) {
        if (row.write != kNone && row.line.isUpdate()) {
            updated[row.line.key] = 0;
            merges += row.line.op == BatchLine::Op::Merge ? 1 : 0;
        }
    }
    for (const Row &row : m_rows) {
        if (const auto at = updated.find(row.line.key); row.write != kNone && at != updated.end())
            ++at->second;
    }
    std::vector<core::WriteRequest> writes;
    writes.reserve(m_writeCount);
    for (const Row &row : m_rows) {
        if (row.write == kNone)
            continue;
        core::WriteRequest &write = writes.emplace_back(options);
        write.key = row.line.key;
        write.kind = row.line.op == BatchLine::Op::Delete ? core::RecordKind::Tombstone
                                                          : core::RecordKind::Value;
        write.value = row.line.value;
        write.contentType = row.line.contentType;
        write.ttlMs = row.line.ttlMs;
        write.expiresAtMs = row.line.expiresAtMs;
        write.condition = row.line.condition;
        if (row.line.keepsExpiry)
            updates::makeReplacement(write);
        else if (row.line.op == BatchLine::Op::Add)
            updates::makeAddition(write, row.line.addition);
        else if (row.line.op == BatchLine::Op::Merge) // Their results share the size of a response.
            updates::makeMerge(write, valueBytesMax,
                               base::limits::kBatchBytesMax / (isAtomic ? 1 : merges));
        // All lines of a key are handled in one place, which keeps their order.
        const auto at = updated.find(row.line.key);
        if (at != updated.end() && at->second > 1)
            write.purpose = core::OrderedWrite{};
    }
    return writes;
}

core::TransactionRequest Batch::takeTransaction(const core::WriteRequest &options,
                                                qsizetype valueBytesMax)
{
    core::TransactionRequest request{.concern = options.concern,
                                     .durability = options.durability,
                                     .timeoutMs = options.timeoutMs,
                                     .author = options.author,
                                     .client = options.client,
                                     .memory = m_memory};
    AtomicBatch lines{.writes = takeWrites(options, valueBytesMax, true),
                      .valueBytesMax = valueBytesMax};
    for (const Row &row : m_rows) {
        if (row.write != kNone)
            lines.isCheck.push_back(row.line.op == BatchLine::Op::Check);
        else
            lines.gets.emplace(lines.isCheck.size(), row.line.key);
        const bool creates = row.write != kNone && row.line.op != BatchLine::Op::Check &&
                             row.line.op != BatchLine::Op::Delete;
        (creates ? request.keys : request.likelyKeys).push_back(row.line.key);
        request.bytes += row.line.value.size() + kLightLineBytes;
    }
    // The transaction may run its function on another thread after its client has an answer.
    request.function = [all = std::make_shared<const AtomicBatch>(std::move(lines))](
                           const auto &input) { return (*all)(input); };
    return request;
}

std::optional<HttpResponse> Batch::failure(const std::vector<core::WriteOutcome> &outcomes) const
{
    for (qint64 number = 1; const Row &row : m_rows) {
        const core::WriteOutcome *const outcome =
            row.write < outcomes.size() ? &outcomes[row.write] : nullptr;
        const auto fault = outcome && outcome->status != Status::Done
                               ? failureOf(*outcome, core::Readiness::Ready)
                               : row.line.fault;
        if (fault) {
            // The detail of a write says what it has changed.
            const QByteArray end = outcome ? "" : " Nothing was changed.";
            return problemResponse(fault->status, fault->code,
                                   "Line " + QByteArray::number(number) + ": " + fault->detail +
                                       end,
                                   [&](JsonWriter &json) {
                                       json.integer("line", number);
                                       if (!row.line.key.isEmpty())
                                           json.bytes("key", row.line.key);
                                       if (outcome && outcome->tag)
                                           json.text("version", outcome->tag->toString());
                                   });
        }
        ++number;
    }
    return std::nullopt;
}

bool Batch::hasTooLargeValue(const std::vector<core::WriteOutcome> &outcomes) const
{
    return std::ranges::any_of(m_rows, [&outcomes](const Row &row) {
        if (row.line.fault)
            return row.line.fault->status == 413 && row.line.op != BatchLine::Op::Get;
        return row.write < outcomes.size() && outcomes[row.write].status == Status::Rejected &&
               failureOf(outcomes[row.write], core::Readiness::Ready).status == 413;
    });
}

QByteArray Batch::answer(const std::vector<core::WriteOutcome> &outcomes,
                         core::Readiness readiness) const
{
    constexpr qsizetype kUsualLineBytes = 128;
    JsonWriter json(std::ssize(m_rows) * kUsualLineBytes);
    bool isFull = false; // Skip the gets of a full response. Encoding their values takes seconds.
    for (const Row &row : m_rows) {
        const qsizetype before = json.size();
        if (!isFull || !row.isGet())
            writeRow(json, row, outcomes, readiness);
        if (row.isGet() && (isFull || json.size() > base::limits::kBatchBytesMax)) {
            isFull = true;
            json.truncate(before);
            writeFault(json, row.line.key, tooMuch());
        }
        json.endObject().endLine();
    }
    return json.take();
}

void Batch::writeRow(JsonWriter &json, const Row &row,
                     const std::vector<core::WriteOutcome> &outcomes,
                     core::Readiness readiness) const
{
    if (row.line.fault) {
        writeFault(json, row.line.key, *row.line.fault);
    } else if (row.line.op == BatchLine::Op::Get) {
        writeRead(json, row, outcomes, readiness);
    } else if (const auto &outcome = outcomes[row.write]; outcome.status == Status::Done) {
        writeHead(json, row.line.key, 200);
        if (row.line.op != BatchLine::Op::Check || outcome.existed)
            json.text("version", etagOf(outcome).toString());
        if (!outcome.reply.isEmpty())
            json.raw("value", text::toJsonLine(outcome.reply));
    } else {
        writeFault(json, row.line.key, failureOf(outcome, readiness));
        if (isUnknown(outcome))
            json.text("outcome", "unknown");
        // The client learns the current version.
        if (outcome.status == Status::ConditionFailed && outcome.existed)
            json.text("version", etagOf(outcome).toString());
    }
}

void Batch::writeRead(JsonWriter &json, const Row &row,
                      const std::vector<core::WriteOutcome> &outcomes,
                      core::Readiness readiness) const
{
    const Failure absent{404, "not_found", "There is no value under this key."};
    core::Record seen = row.found.value_or(core::Record{});
    seen.version = tagOf(seen);
    bool isThere = row.found.has_value();
    for (std::size_t at = row.previous; at != kNone; at = m_rows[at].previous) {
        const Row &write = m_rows[at];
        const core::WriteOutcome &outcome = outcomes[write.write];
        switch (outcome.status) {
        case Status::NotReady:
        case Status::Overloaded:
        case Status::ClockOff:
        case Status::NoSpace:
        case Status::ConditionFailed:
        case Status::Rejected:
            continue; // It changed nothing, so the previous write counts.
        case Status::TooFewReplicas:
        case Status::Failed:
            return writeFault(json, row.line.key, failureOf(outcome, readiness));
        case Status::Done:
            break;
        }
        isThere = write.line.op != BatchLine::Op::Delete;
        seen.version = outcome.version;
        seen.contentType = write.line.contentType;
        seen.value = write.line.op == BatchLine::Op::Put ? write.line.value : outcome.reply;
        if (write.line.op == BatchLine::Op::Merge && seen.value.isEmpty())
            return writeFault(json, row.line.key, tooMuch());
        break;
    }
    if (!isThere)
        return writeFault(json, row.line.key, absent);
    if (core::isRoot(seen)) {
        writeFault(json, row.line.key, largeCollection(seen));
        return writeLargeCollection(json, *row.found);
    }
    writeHead(json, row.line.key, 200);
    json.text("version", seen.version.toString());
    if (m_hasMeta) {
        json.timestamp("updated_at", core::updatedAtMsOf(*row.found));
        if (seen.expiresAtMs != 0)
            json.timestamp("expires_at", seen.expiresAtMs);
        if (seen.contentType.isEmpty() &&
            (seen.value.contains('\n') || seen.value.contains('\r'))) {
            json.base64("json_b64", seen.value);
            return;
        }
    }
    if (seen.contentType.isEmpty())
        seen.value = text::toJsonLine(std::move(seen.value));
    writeValue(json, seen);
}

} // namespace dynakv::rest
