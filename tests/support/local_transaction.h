// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"
#include "daemon/core/data/transaction.h"
#include "daemon/table/table.h"

namespace dynakv::testing {

/// Runs \a request on \a table in one step, in place of a cluster. Its changes get the \a clock.
inline core::TransactionOutcome transactOn(table::Table &table,
                                           const core::TransactionRequest &request, quint64 clock,
                                           qint64 wallMs, quint64 purgeLimit = 0)
{
    using Kind = core::Change::Kind;
    const auto beyond = [](const char *what) {
        return core::TransactionOutcome{{.status = core::WriteOutcome::Status::Rejected,
                                         .detail = "a transaction has at most " + QByteArray(what)},
                                        {},
                                        true};
    };
    core::TransactionInput input{
        .wallMs = wallMs, .effort = request.effort, .purgeLimit = purgeLimit};
    core::TransactionResult result{.neededKeys = request.keys};
    while (!result.neededKeys.empty() || result.needsMoreEffort) {
        if (result.needsMoreEffort)
            input.effort = core::Effort::Long;
        else
            input.records.clear();
        for (const QByteArray &key : result.neededKeys)
            input.records[key] = table.find(key);
        qsizetype bytes = 0;
        for (const auto &[key, record] : input.records)
            bytes += record ? record->value.size() : 0;
        if (input.records.size() > base::limits::kTransactionKeysMax)
            return beyond("256 keys");
        if (bytes > base::limits::kTransactionBytesMax)
            return beyond("1 MiB of old values");
        result = request.function(input);
    }
    const core::Version tag = core::transactionTag(clock, 1);
    for (const auto &[key, change] : result.changes) {
        core::Record record{key,
                            change.kind == Kind::Delete ? core::RecordKind::Tombstone
                                                        : core::RecordKind::Value,
                            tag,
                            change.expiresAtMs,
                            change.contentType,
                            {},
                            change.value};
        if (change.kind == Kind::Expiry) {
            record = *input.live(key);
            record.takeOver(tag);
            record.expiresAtMs = change.expiresAtMs;
        }
        table.apply(record);
    }
    return {{.version = result.changes.empty() ? core::Version{} : tag, .acked = 1},
            std::move(result.reply)};
}

} // namespace dynakv::testing
