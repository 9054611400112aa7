// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"
#include "daemon/core/data/update.h"

namespace dynakv::core {

/// Applies the updates of one round of Paxos to the record of a key, one after the other. Only the
/// last state is stored. See docs/decisions/0034-updates.md.
///
/// Each new value gets its own tag. The tags count up to the ballot, in its writer half. That half
/// is random, so no other version has them.
///
/// Pure: it changes nothing outside itself, so a round can be discarded.
class UpdateRound
{
public:
    /// The result of one update.
    struct Step
    {
        WriteOutcome outcome = {};        ///< It lacks the fields that say who has stored it.
        std::optional<Record> next = {};  ///< The new state, if the update changes the key.
        bool keepsValue = false;          ///< Only the expiry changes.
        std::optional<Effort> needs = {}; ///< If set, the update has not run. It needs this effort.
        /// `next` has the value of a later step instead of its own, so the round cannot end here.
        bool isSuperseded = false;
        bool isBlocked = false; ///< The update has not run. It waits for the lock of the record.
    };

    /// Begins with the record \a found, whose clock must be below that of \a ballot. At most
    /// \a updates follow. If \a found has expired at the Unix time \a wallMs, it becomes a
    /// tombstone, unless it is locked. For \a purgeLimit, see NodeContext.
    UpdateRound(std::optional<Record> found, const Version &ballot, std::size_t updates,
                qint64 wallMs, quint64 purgeLimit = 0);

    /// Returns false if \a write leaves \a record as it is, whatever its function does.
    static bool mayChange(const WriteRequest &write, const std::optional<Record> &record,
                          qint64 wallMs);

    /// Runs the next update, unless it needs more than its effort. Its change counts only after
    /// apply().
    Step run(const WriteRequest &write, const UpdateFunctions &functions);
    /// Gives \a next the ballot as its version, so later updates can see even a renewal. A value
    /// that has expired already becomes a tombstone, unless a transaction has just changed it.
    void apply(Record next);

    /// Returns whether the updates have handled so many bytes that the others should wait. They
    /// also wait until a value that has expired is stored.
    /// \a countsValues: the value of the key counts for each of them.
    [[nodiscard]] bool isFull(bool countsValues = true) const
    {
        return m_bytes + (countsValues ? m_valueBytes : 0) >= kGroupBytesMax ||
               (m_record && m_record->isExpired(m_wallMs) && !isLocked(*m_record));
    }
    [[nodiscard]] bool hasChanged() const { return m_changes > 0; }
    /// Counts the calls of apply().
    [[nodiscard]] std::size_t changes() const { return m_changes; }
    [[nodiscard]] std::optional<Attempt> lock() const
    {
        return m_record ? lockOf(m_record->context) : std::nullopt;
    }
    /// Returns the last state, under the ballot. The key must have a record.
    [[nodiscard]] Record proposal() const;

private:
    [[nodiscard]] Version tag() const { return {m_ballot.clock, m_ballot.writer - m_updatesLeft}; }
    [[nodiscard]] Version originAfter(const WriteRequest &write) const;
    [[nodiscard]] Record recordOf(const QByteArray &key, Change change,
                                  const Version &origin) const;

    std::optional<Record> m_record;
    Version m_ballot;
    std::size_t m_updatesLeft;
    qint64 m_wallMs;
    quint64 m_purgeLimit;
    quint64 m_tagClock = 0; ///< See UpdateFunction.
    qsizetype m_bytes = 0;
    qsizetype m_valueBytes = 0;
    std::size_t m_changes = 0;
};

} // namespace dynakv::core
