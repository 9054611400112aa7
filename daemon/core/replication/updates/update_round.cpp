// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/update_round.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/data/tombstone_marks.h"
#include "daemon/core/replication/updates/step.h"

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

std::optional<Version> liveTagOf(const std::optional<Record> &record, qint64 wallMs)
{
    return record && record->isLive(wallMs) ? std::optional(tagOf(*record)) : std::nullopt;
}

} // namespace

UpdateRound::UpdateRound(std::optional<Record> found, const Version &ballot, std::size_t updates,
                         qint64 wallMs, quint64 purgeLimit)
    : m_record(std::move(found))
    , m_ballot(ballot)
    , m_updatesLeft(updates)
    , m_wallMs(wallMs)
    , m_purgeLimit(purgeLimit)
{
    const quint64 tagClock = m_record ? tagOf(*m_record).clock : 0;
    if (m_record && m_record->isExpired(wallMs) && !isLocked(*m_record))
        apply(*m_record);
    m_tagClock = tagClock; // Nobody has deleted a value that has expired.
}

bool UpdateRound::mayChange(const WriteRequest &write, const std::optional<Record> &record,
                            qint64 wallMs)
{
    const auto live = liveTagOf(record, wallMs);
    if (const auto clock = write.deletionClock())
        return live && live->clock < clock;
    if (const auto stamped = write.stampedVersion())
        return !record || originOf(*record) < stamped;
    if (write.is<HomeRead>() && !write.isUpdate())
        return false;
    return write.condition.holds(live);
}

UpdateRound::Step UpdateRound::run(const WriteRequest &write, const UpdateFunctions &functions)
{
    // Otherwise two values would get the same tag.
    DYNAKV_INVARIANT(m_updatesLeft > 0);
    --m_updatesLeft;
    if (m_record && isLocked(*m_record) && waitsForLocks(write))
        return {.isBlocked = true};
    if (const Effort needed = effortOf(write, m_record ? m_record->value.size() : 0);
        needed > write.effort)
        return {.needs = needed};
    if (write.is<TransactionStep>()) {
        auto [outcome, next, keepsValue] = runStep(write, m_record, m_ballot, m_wallMs);
        m_bytes += write.value.size() +
                   (outcome.records.empty() ? 0 : outcome.records.front().value.size());
        return {std::move(outcome), std::move(next), keepsValue};
    }
    const auto live = liveTagOf(m_record, m_wallMs);
    Step step{{.existed = live.has_value()}};
    WriteOutcome &outcome = step.outcome;
    if (write.is<HomeRead>() && m_record)
        outcome.records = {*m_record};
    if (!write.condition.holds(live)) {
        outcome.status = Status::ConditionFailed;
        outcome.version = m_record ? m_record->version : Version{};
        outcome.tag = live;
        return step;
    }
    if (!mayChange(write, m_record, m_wallMs)) {
        // An earlier round may have stored this very value, under a tag of its own.
        const auto stamped = write.stampedVersion();
        const bool isStored = stamped && m_record && originOf(*m_record) == stamped &&
                              m_record->kind == write.kind && m_record->value == write.value;
        outcome.version = isStored ? tagOf(*m_record) : stamped.value_or(Version{});
        return step;
    }

    // A purged record no longer tells whether this write has taken effect.
    if (const auto *const stamped = std::get_if<StampedWrite>(&write.purpose);
        stamped != nullptr && stamped->version.clock <= m_purgeLimit)
        return {{.status = Status::TooFewReplicas, .detail = "the write has come too late"}};

    Change change;
    if (write.function.isEmpty()) {
        change = replacementBy(write, m_wallMs);
    } else if (const auto known = functions.find(write.function); known != functions.end()) {
        m_bytes += write.value.size();
        m_valueBytes += live ? m_record->value.size() : 0;
        change = known->second(write, live ? &*m_record : nullptr, m_wallMs,
                               std::max(m_tagClock, m_purgeLimit));
    } else {
        return {refusalOf(write, "this member does not know the update '" + write.function +
                                     "'; nothing was changed")};
    }
    m_bytes += change.reply.size();
    if (change.kind == Change::Kind::TooLong)
        return {.needs = std::min(Effort::Long, Effort(static_cast<int>(write.effort) + 1))};
    if (change.value.size() > kShortBytesMax && write.effort < Effort::Long)
        return {.needs = Effort::Long};
    outcome.reply = std::move(change.reply);
    outcome.notes = std::move(change.notes);
    if (change.kind == Change::Kind::Rejected) {
        outcome.status = Status::Rejected;
        outcome.detail = std::move(change.detail);
    } else if (change.kind == Change::Kind::Value || change.kind == Change::Kind::Delete) {
        outcome.version = tag();
        step.next = recordOf(write.key, std::move(change), originAfter(write));
    } else if (outcome.tag = live; live && change.kind == Change::Kind::Expiry) {
        outcome.version = tag();
        step.next = m_record;
        step.next->expiresAtMs = change.expiresAtMs;
        step.keepsValue = true;
    }
    return step;
}

void UpdateRound::apply(Record next)
{
    // A value can expire while its transaction commits. Watches must not take that for a delete.
    const bool isCommit =
        lock() && (tagOf(next) != tagOf(*m_record) || next.expiresAtMs != m_record->expiresAtMs);
    // Without the tombstone, a member with a slower clock would show the value again.
    if (next.isExpired(m_wallMs) && !isLocked(next) && !isCommit) {
        const Version origin = originOf(next);
        next = recordOf(next.key, {Change::Kind::Delete}, origin);
        next.setTagAndOrigin({m_ballot.clock, kExpiryWriter}, origin);
    }
    m_record = std::move(next);
    m_record->takeOver(m_ballot);
    m_tagClock = tagOf(*m_record).clock;
    ++m_changes;
}

Record UpdateRound::proposal() const
{
    Record record = m_record.value();
    record.takeOver(m_ballot);
    return record;
}

/// A plain write sets a new origin. All other updates keep the origin of the old record.
Version UpdateRound::originAfter(const WriteRequest &write) const
{
    if (const auto clock = write.deletionClock())
        return {*clock, 0};
    if (!write.isUpdate())
        return write.stampedVersion().value_or(tag());
    return m_record ? originOf(*m_record) : Version{};
}

Record UpdateRound::recordOf(const QByteArray &key, Change change, const Version &origin) const
{
    Record record{key, RecordKind::Tombstone, m_ballot};
    if (change.kind == Change::Kind::Value) {
        record.kind = RecordKind::Value;
        record.value = std::move(change.value);
        record.contentType = std::move(change.contentType);
        record.expiresAtMs = change.expiresAtMs;
    }
    record.setTagAndOrigin(tag(), origin);
    record.setUpdatedAt(m_wallMs);
    return record;
}

} // namespace dynakv::core
