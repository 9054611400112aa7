// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/update.h"

#include <any>

namespace dynakv::core {

/// What the function of a transaction sees.
struct TransactionInput
{
    /// The record of each key of the attempt. It can be a tombstone, and is live at `wallMs`
    /// exactly if the key has a value.
    std::map<QByteArray, std::optional<Record>> records = {};
    qint64 wallMs = 0;
    Effort effort = Effort::Light; ///< The thread that it runs on.
    quint64 purgeLimit = 0;        ///< See NodeContext.

    /// Returns the value of \a key, which must be in `records`, or null.
    [[nodiscard]] const Record *live(const QByteArray &key) const
    {
        const auto &record = records.at(key);
        return record && record->isLive(wallMs) ? &*record : nullptr;
    }
};

/// What it returns. Nothing else counts if it needs other keys or more effort.
struct TransactionResult
{
    /// Of the kinds Value, Expiry and Delete, for keys of the input. Their replies do not count.
    std::map<QByteArray, Change> changes = {};
    std::any reply = {}; ///< The core does not read it.
    /// If it has missed a key in its input: all keys that the next run should have.
    std::vector<QByteArray> neededKeys = {};
    bool needsMoreEffort = false;
};

/// Changes several keys together or not at all, see Transactions. It waits for kLockLevel.
struct TransactionRequest
{
    using Outcome = struct TransactionOutcome;
    std::vector<QByteArray> keys = {}; ///< At least one. A key may come twice.
    /// Runs at this node, on any thread, and perhaps several times. It must have no side effects.
    std::function<TransactionResult(const TransactionInput &)> function = {};
    /// If set, it first tries without locks, with such reads. That ends if the function has
    /// changes.
    std::optional<ReadConcern> reads = {};
    WriteConcern concern = kDefaultWriteConcern;
    std::optional<Durability> durability = {};
    int timeoutMs = 3000;
    Author author = {};
    Effort effort = Effort::Light;                  ///< The least that the function needs.
    quint64 client = 0;                             ///< See WriteRequest.
    qsizetype bytes = 0;                            ///< The memory that the function holds.
    std::shared_ptr<base::Reservation> memory = {}; ///< For reads without locks, see ReadRequest.
    std::map<QByteArray, Version> announced = {};   ///< See ReadRequest.
};

struct TransactionOutcome
{
    /// Its version is the tag of all changes, or zero if there are none. With TooFewReplicas, all
    /// changes may still take effect.
    WriteOutcome written = {};
    std::any reply = {};        ///< Of the run that counts, if the status is Done.
    bool isBeyondLimit = false; ///< The status is Rejected, and the detail names the limit.
};

inline TransactionOutcome refusalOf(const TransactionRequest &, const QByteArray &why)
{
    return {{.status = WriteOutcome::Status::NotReady, .detail = why}};
}

} // namespace dynakv::core
