// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/update.h"

#include <any>

namespace dynakv::core {

/// What the function of a transaction sees. It may use any key. Some of what it gets is a guess, so
/// only its last run counts.
struct TransactionInput
{
    /// What a function needs of a record. Only the values that it needs count as read.
    enum class Need : quint8 { Head, Value };
    /// Returns the record of a key, or null. It is valid until the run ends. An expired value has
    /// become a tombstone, and one that was live when it was locked stays a value.
    using Find = std::function<const Record *(const QByteArray &key, Need need)>;
    /// Returns the page \a key of about \a bytes, if it has \a generation. Otherwise it returns a
    /// null array: then either this run does not count, or the page is lost. A page needs no lock.
    using FindPage =
        std::function<QByteArray(const QByteArray &key, quint64 generation, qsizetype bytes)>;

    Find find = {};
    /// Whether this run cannot count any more. A function that can take long should then end.
    std::function<bool()> isInVain = [] { return false; };
    qint64 wallMs = 0;
    Effort effort = Effort::Light; ///< The thread that it runs on.
    quint64 purgeLimit = 0;        ///< See NodeContext. It holds for TransactionRequest::keys.
    FindPage page = {};
    quint64 nonce = 0; ///< It is the same for all runs of an attempt, and for no other attempt.

    /// Returns the record of \a key if it has a value, or null.
    [[nodiscard]] const Record *live(const QByteArray &key, Need need = Need::Value) const
    {
        const Record *const record = find(key, need);
        return record != nullptr && record->kind == RecordKind::Value ? record : nullptr;
    }
};

/// What it returns. Nothing else counts if it needs more effort.
struct TransactionResult
{
    /// Of the kinds Value, Expiry and Delete. Their replies do not count. A page can change only
    /// together with its root.
    std::map<QByteArray, Change> changes = {};
    std::any reply = {}; ///< The core does not read it.
    bool needsMoreEffort = false;
};

/// Changes several keys together or not at all, see Transactions. It waits for kLockLevel.
struct TransactionRequest
{
    using Outcome = struct TransactionOutcome;
    /// The *declared* keys, which are locked before the function runs. A key may come twice.
    std::vector<QByteArray> keys = {};
    /// Runs at this node, on any thread, and perhaps several times. It must have no side effects.
    std::function<TransactionResult(const TransactionInput &)> function = {};
    /// More keys that it will probably use. Those that have a record count as declared.
    std::vector<QByteArray> likelyKeys = {};
    /// If set, it first tries without locks, with such reads. That ends if the function has
    /// changes.
    std::optional<ReadConcern> reads = {};
    /// It only bundles requests that its client can also send one by one. So it is refused if those
    /// reads are not enough, at its second conflict, and if it adds any value to a full node.
    bool isBundle = false;
    WriteConcern concern = kDefaultWriteConcern;
    std::optional<Durability> durability = {};
    int timeoutMs = 3000; ///< A large or slow transaction gets more, up to a minute.
    Author author = {};
    Effort effort = Effort::Light;                  ///< The least that the function needs.
    quint64 client = 0;                             ///< See WriteRequest.
    qsizetype bytes = 0;                            ///< The memory that the function holds.
    std::shared_ptr<base::Reservation> memory = {}; ///< Counts what it reads. Null: no limit.
    std::map<QByteArray, Version> announced = {};   ///< See ReadRequest.
};

/// The clock in the tag of a change that has not committed yet, see Draft.
inline constexpr quint64 kDraftClock = std::numeric_limits<qint64>::max();

struct TransactionOutcome
{
    /// Its version is the tag of all changes, or zero if there are none. With TooFewReplicas, all
    /// changes may still take effect.
    WriteOutcome written = {};
    std::any reply = {};        ///< Of the run that counts, if the status is Done.
    bool isBeyondLimit = false; ///< The status is Rejected, and the detail names the limit.
    /// The tags of all transactions of its attempt, in their order.
    std::shared_ptr<const std::vector<Version>> tags = {};
    bool hasMetLocks = false; ///< It has waited for another transaction.

    /// Returns what has become of the \a tag that the function has seen.
    [[nodiscard]] Version finalTag(const Version &tag) const
    {
        return tags && tag.clock == kDraftClock ? tags->at(tag.writer) : tag;
    }
};

inline TransactionOutcome refusalOf(const TransactionRequest &, const QByteArray &why)
{
    return {{.status = WriteOutcome::Status::NotReady, .detail = why}};
}

/// Refuses a request that has waited for the lock of a large or slow transaction. That has up to a
/// minute, so it is worth asking again. The outcome has `isBehindLongLock`.
inline constexpr char kLongTransaction[] =
    "a large or slow transaction still has this key; nothing was changed, try again";

} // namespace dynakv::core
