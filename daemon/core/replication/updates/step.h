// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"
#include "daemon/core/data/update.h"

/// The updates that a transaction is made of, and what the home of a key does with them. The rules
/// are those of docs/decisions/0053-transactions.md.
namespace dynakv::core {

/// What an attempt has decided.
struct Commit
{
    /// One transaction of the attempt.
    struct Signature
    {
        Version tag = {};
        Author author = {};
    };
    /// The last state of a key.
    struct Entry
    {
        QByteArray key = {};
        Change change = {};
        std::size_t signature = 0; ///< Its index.
    };

    std::vector<Signature> signatures = {};
    std::vector<Entry> entries = {}; ///< At least one. Sorted by their signatures.

    /// Removes the roots from the indexes \a due and returns them, if there are pages among those.
    /// The roots are finished after the others, so an unlocked root has all its pages.
    [[nodiscard]] std::vector<std::size_t> takeRoots(std::vector<std::size_t> &due) const;
    /// Returns what an entry adds to toBytes().
    static qsizetype bytesOf(const QByteArray &key, const Change &change);
    [[nodiscard]] QByteArray toBytes() const;
    static std::optional<Commit> fromBytes(const QByteArray &bytes);
};

/// The value of a slot. While it has a commit, its record has the lock of that attempt.
struct Slot
{
    using Position = std::pair<quint64, quint64>; ///< The epoch and the counter of an attempt.

    Position last = {};      ///< No attempt up to this one can commit any more.
    Position committed = {}; ///< The last attempt that has committed.
    QByteArray commit = {};  ///< Its Commit. Empty when all its keys are finished.

    [[nodiscard]] QByteArray toBytes() const;
    /// Returns an unused slot for a missing \a record.
    static Slot of(const std::optional<Record> &record);
};

/// @name The steps
/// @{
/// Locks \a key, and returns its record. If it has another lock, it waits or ends with
/// ConditionFailed. WriteOutcome::existed tells whether it has waited. A value of more than
/// \a bytesMax is Rejected. With \a mayOmit it is left out instead, and the reply is its size.
WriteRequest lockStep(const QByteArray &key, const Attempt &attempt, bool waits, qsizetype bytesMax,
                      bool mayOmit = false);
/// Applies the \a entry of \a commit and removes the lock, if its key still has that of \a attempt.
/// A page is stored unless it has this generation already, or a later one.
WriteRequest finishStep(const Attempt &attempt, const Commit &commit, std::size_t entry);
/// Removes the lock of an attempt that has not committed and never will.
WriteRequest releaseStep(const QByteArray &key, const Attempt &attempt);
/// Raises the epoch of the slot of \a attempt, and returns its record.
WriteRequest claimStep(const Attempt &attempt);
/// Ends with ConditionFailed if the attempt can no longer commit, and with Rejected if the slot has
/// a later epoch, so that it cannot tell.
WriteRequest commitStep(const Attempt &attempt, const Commit &commit);
/// Keeps \a attempt from committing later, and returns the record of its slot.
WriteRequest settleStep(const Attempt &attempt);
/// Drops the commit of \a attempt, whose keys must all be finished.
WriteRequest emptyStep(const Attempt &attempt);
/// @}

bool isLockStep(const WriteRequest &write);
/// Whether \a write finishes or releases a key.
bool endsLock(const WriteRequest &write);
bool isFinishStep(const WriteRequest &write);
/// Whether its answer must wait until all lease holders have the record, even if it is unchanged.
bool waitsForLeases(const WriteRequest &write);
/// Returns the tag that a finish gives to its key. Zero for other steps.
Version tagOfStep(const WriteRequest &write);
/// Whether \a write has to wait while its key is locked.
bool waitsForLocks(const WriteRequest &write);

struct StepResult
{
    WriteOutcome outcome = {};
    std::optional<Record> next = {};
    bool keepsValue = true;
};
/// Runs a step that need not wait on \a record. A record that it makes has the version \a ballot.
/// \a write can come from another node, so a malformed one is rejected.
StepResult runStep(const WriteRequest &write, const std::optional<Record> &record,
                   const Version &ballot, qint64 wallMs);

} // namespace dynakv::core
