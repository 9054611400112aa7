// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"

#include <compare>

/// What the core knows of transactions: locks in records, and the keys of slots. See
/// docs/decisions/0053-transactions.md.
namespace dynakv::core {

/// One try of a transaction. The attempts of a slot are ordered by epoch and counter.
struct Attempt
{
    quint64 node = 0; ///< The coordinator. With `slot`, it names the key of the slot.
    quint64 slot = 0;
    quint64 epoch = 0;
    quint64 counter = 0;
    quint64 run = 0; ///< The process of the coordinator. It only tells how long a waiter waits.
    auto operator<=>(const Attempt &) const = default;
};

/// Returns a number that tells \a attempt from the others of its coordinator.
inline quint64 shortIdOf(const Attempt &attempt)
{
    return attempt.slot << 48 ^ attempt.epoch << 32 ^ attempt.counter;
}

/// A key, and the attempt that has locked it.
struct HeldLock
{
    QByteArray key = {};
    Attempt attempt = {};
};

/// The context of a locked record has its tag, its origin and its Attempt.
inline constexpr qsizetype kLockedContextBytes = 2 * 16 + 5 * 8;

/// A locked record keeps its old value, tag, origin and expiry. It is neither purged nor replaced
/// by a tombstone when it expires.
template <typename R>
bool isLocked(const R &record)
{
    return record.context.size() == kLockedContextBytes;
}
std::optional<Attempt> lockOf(QByteArrayView context);
/// Sets or removes the lock of \a record. Its version must be set before.
void setLock(Record &record, const std::optional<Attempt> &attempt);

/// No history entry has such a key, because the rest of it is too short.
inline constexpr QByteArrayView kSlotPrefix("\xFF"
                                            "dynakv/\xFF"
                                            "slot/");
QByteArray slotKeyOf(quint64 node, quint64 slot);
inline bool isSlotKey(QByteArrayView key)
{
    return key.size() == kSlotPrefix.size() + 32 && key.startsWith(kSlotPrefix);
}

/// All changes of a transaction get the same tag, whose writer half ends with these bits.
inline constexpr quint64 kTransactionBits = 0x747873;
inline Version transactionTag(quint64 clock, quint64 run)
{
    return {clock, run << 24 | kTransactionBits};
}
inline bool isOfTransaction(const Version &tag)
{
    return (tag.writer & 0xFF'FFFF) == kTransactionBits;
}

} // namespace dynakv::core
