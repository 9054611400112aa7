// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/step.h"

#include "daemon/core/data/pages.h"
#include "shared/base/limits.h"

#include <array>
#include <utility>

namespace dynakv::core {
namespace {

/// The arguments of a step are its Attempt, and three more numbers.
constexpr std::size_t kStepArguments = 8;
constexpr std::size_t kOwnArguments = 5;

WriteRequest stepOf(const char *name, const QByteArray &key, const Attempt &attempt,
                    std::array<quint64, 3> more = {})
{
    WriteRequest write{
        .key = key, .concern = {WriteConcern::Kind::Quorum}, .purpose = TransactionStep{}};
    write.function = QByteArray::fromRawData(name, static_cast<qsizetype>(qstrlen(name)));
    write.arguments.reserve(kStepArguments);
    for (const quint64 each : {attempt.node, attempt.slot, attempt.epoch, attempt.counter,
                               attempt.run, more[0], more[1], more[2]})
        write.arguments.push_back(static_cast<qint64>(each));
    return write;
}

WriteRequest slotStepOf(const char *name, const Attempt &attempt)
{
    return stepOf(name, slotKeyOf(attempt.node, attempt.slot), attempt);
}

bool isStep(const WriteRequest &write, QByteArrayView name)
{
    return write.is<TransactionStep>() && write.arguments.size() == kStepArguments &&
           QByteArrayView(write.function) == name;
}

quint64 argumentOf(const WriteRequest &write, std::size_t index)
{
    return static_cast<quint64>(write.arguments[index]);
}

Attempt attemptOf(const WriteRequest &write)
{
    return {argumentOf(write, 0), argumentOf(write, 1), argumentOf(write, 2), argumentOf(write, 3),
            argumentOf(write, 4)};
}

StepResult endedWith(WriteOutcome::Status status)
{
    return {{.status = status}};
}

/// Rule 1.
StepResult runLock(const WriteRequest &write, const std::optional<Record> &record,
                   const Version &ballot)
{
    if (record && isLocked(*record))
        return endedWith(WriteOutcome::Status::ConditionFailed);
    const bool isLarge = record && record->value.size() > write.arguments[kOwnArguments + 1];
    if (isLarge && write.arguments[kOwnArguments + 2] == 0)
        return endedWith(WriteOutcome::Status::Rejected);
    Record next = record.value_or(Record{write.key, RecordKind::Tombstone});
    if (next.kind == RecordKind::Tombstone)
        next.expiresAtMs = 0;
    next.takeOver(ballot);
    setLock(next, attemptOf(write));
    StepResult result{{.records = {next}}, std::move(next), record.has_value()};
    if (isLarge)
        result.outcome.reply =
            QByteArray::number(std::exchange(result.outcome.records.front().value, {}).size());
    return result;
}

/// Rule 6.
StepResult runFinish(const WriteRequest &write, const std::optional<Record> &record,
                     const Version &ballot, qint64 wallMs)
{
    if (!record || lockOf(record->context) != attemptOf(write))
        return {};
    StepResult result{{.existed = record->kind == RecordKind::Value}, record};
    Record &next = *result.next;
    setLock(next, std::nullopt);
    const auto kind = static_cast<Change::Kind>(argumentOf(write, kOwnArguments + 2));
    if (kind == Change::Kind::Expiry && next.kind == RecordKind::Value)
        next.expiresAtMs = write.expiresAtMs;
    if (kind != Change::Kind::Value && kind != Change::Kind::Delete)
        return result;
    next = kind == Change::Kind::Delete
               ? Record{write.key, RecordKind::Tombstone, ballot}
               : Record{write.key, RecordKind::Value, ballot, write.expiresAtMs, write.contentType,
                        {},        write.value};
    // The home has seen the clock of the tag, unless that clock is broken.
    next.setTagAndOrigin(std::min(tagOfStep(write), ballot), originOf(*record));
    next.setUpdatedAt(wallMs);
    result.keepsValue = false;
    return result;
}

/// A page has no lock, so its generation keeps a late finish from undoing a later one. The tag has
/// that, because a tombstone has no value. The tombstones of a sweep have a far greater tag.
StepResult runOnPage(const WriteRequest &write, const std::optional<Record> &record,
                     const Version &ballot)
{
    const Version tag{generationOf(write.value), 0};
    if (tag.clock == 0 || tag > ballot)
        return endedWith(WriteOutcome::Status::Rejected);
    if (record && tagOf(*record) >= tag)
        return {};
    const auto kind = static_cast<Change::Kind>(argumentOf(write, kOwnArguments + 2));
    Record next =
        kind == Change::Kind::Delete
            ? Record{write.key, RecordKind::Tombstone, ballot}
            : Record{write.key, RecordKind::Value, ballot, 0, write.contentType, {}, write.value};
    next.setTagAndOrigin(tag, tag);
    return {{}, std::move(next), false};
}

/// Rules 5, 8 and 9.
StepResult runOnSlot(const WriteRequest &write, const std::optional<Record> &record,
                     const Version &ballot)
{
    const Attempt attempt = attemptOf(write);
    const Slot::Position position{attempt.epoch, attempt.counter};
    Slot slot = Slot::of(record);
    auto lock = record ? lockOf(record->context) : std::nullopt;
    bool changes = true;
    if (isStep(write, "claim")) {
        slot.last = {slot.last.first + 1, 0};
    } else if (isStep(write, "settle")) {
        changes = slot.last < position;
        slot.last = std::max(slot.last, position);
    } else if (isStep(write, "empty")) {
        changes = std::exchange(lock, std::nullopt) == attempt;
        slot.commit.clear();
    } else if (slot.committed == position) {
        changes = false;
    } else if (slot.last >= position) {
        return endedWith(slot.last.first > attempt.epoch ? WriteOutcome::Status::Rejected
                                                         : WriteOutcome::Status::ConditionFailed);
    } else {
        slot = {position, position, write.value};
        lock = attempt;
    }
    StepResult result;
    if (changes) {
        result.next = Record{write.key, RecordKind::Value, ballot, 0, "application/octet-stream",
                             {},        slot.toBytes()};
        setLock(*result.next, lock);
    }
    if (const auto &now = changes ? result.next : record;
        now && (isStep(write, "claim") || isStep(write, "settle")))
        result.outcome.records = {*now};
    return result;
}

} // namespace

WriteRequest lockStep(const QByteArray &key, const Attempt &attempt, bool waits, qsizetype bytesMax,
                      bool mayOmit)
{
    return stepOf("lock", key, attempt,
                  {waits ? 1U : 0U, static_cast<quint64>(bytesMax), mayOmit ? 1U : 0U});
}

WriteRequest finishStep(const Attempt &attempt, const Commit &commit, std::size_t entry)
{
    const auto &[key, change, signature] = commit.entries[entry];
    const auto &[tag, author] = commit.signatures[signature];
    WriteRequest write =
        stepOf("finish", key, attempt, {tag.clock, tag.writer, static_cast<quint64>(change.kind)});
    write.value = change.value;
    write.contentType = change.contentType;
    write.expiresAtMs = change.expiresAtMs;
    write.author = author;
    return write;
}

WriteRequest releaseStep(const QByteArray &key, const Attempt &attempt)
{
    return stepOf("release", key, attempt);
}

WriteRequest claimStep(const Attempt &attempt)
{
    return slotStepOf("claim", attempt);
}

WriteRequest commitStep(const Attempt &attempt, const Commit &commit)
{
    WriteRequest write = slotStepOf("commit", attempt);
    write.value = commit.toBytes();
    return write;
}

WriteRequest settleStep(const Attempt &attempt)
{
    return slotStepOf("settle", attempt);
}

WriteRequest emptyStep(const Attempt &attempt)
{
    return slotStepOf("empty", attempt);
}

bool isLockStep(const WriteRequest &write)
{
    return isStep(write, "lock");
}

bool isFinishStep(const WriteRequest &write)
{
    return isStep(write, "finish");
}

bool waitsForLeases(const WriteRequest &write)
{
    return isFinishStep(write) || (write.is<TransactionStep>() && isSlotKey(write.key));
}

bool endsLock(const WriteRequest &write)
{
    return isFinishStep(write) || isStep(write, "release");
}

Version tagOfStep(const WriteRequest &write)
{
    return isFinishStep(write)
               ? Version{argumentOf(write, kOwnArguments), argumentOf(write, kOwnArguments + 1)}
               : Version{};
}

bool waitsForLocks(const WriteRequest &write)
{
    return !write.is<TransactionStep>() ||
           (isLockStep(write) && write.arguments[kOwnArguments] != 0);
}

StepResult runStep(const WriteRequest &write, const std::optional<Record> &record,
                   const Version &ballot, qint64 wallMs)
{
    if (isSlotKey(write.key)) {
        for (const char *name : {"commit", "claim", "settle", "empty"}) {
            // The slot adds its own fields to the value.
            if (isStep(write, name) && write.value.size() <= base::limits::kValueBytesMax - 1024)
                return runOnSlot(write, record, ballot);
        }
    } else if (isPageKey(write.key)) {
        if (isFinishStep(write))
            return runOnPage(write, record, ballot);
    } else if (isLockStep(write)) {
        return runLock(write, record, ballot);
    } else if (endsLock(write)) {
        return runFinish(write, record, ballot, wallMs);
    }
    return endedWith(WriteOutcome::Status::Rejected);
}

} // namespace dynakv::core
