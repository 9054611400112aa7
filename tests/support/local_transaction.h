// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"
#include "daemon/core/data/pages.h"
#include "daemon/core/data/transaction.h"
#include "daemon/table/table.h"

namespace dynakv::testing {

/// Runs \a request on \a table in one step, in place of a cluster. Its changes get the \a clock.
inline core::TransactionOutcome transactOn(table::Table &table,
                                           const core::TransactionRequest &request, quint64 clock,
                                           qint64 wallMs, quint64 purgeLimit = 0)
{
    using Kind = core::Change::Kind;
    std::map<QByteArray, std::optional<core::Record>> records;
    const auto find = [&](const QByteArray &key,
                          core::TransactionInput::Need need) -> const core::Record * {
        const auto [at, isNew] = records.try_emplace(key);
        auto &record = at->second;
        if (isNew || need == core::TransactionInput::Need::Value)
            record = table.find(key);
        if (record && isNew && need == core::TransactionInput::Need::Head)
            record->value = {};
        if (record && record->isExpired(wallMs))
            record->kind = core::RecordKind::Tombstone;
        return record ? &*record : nullptr;
    };
    const auto page = [&table](const QByteArray &key, quint64 generation, qsizetype) {
        const auto stored = table.find(key);
        return stored && core::fits(stored->value, generation) ? stored->value : QByteArray();
    };
    core::TransactionInput input{.find = find,
                                 .wallMs = wallMs,
                                 .effort = request.effort,
                                 .purgeLimit = purgeLimit,
                                 .page = page,
                                 .nonce = clock};
    core::TransactionResult result = request.function(input);
    for (; result.needsMoreEffort; result = request.function(input))
        input.effort = core::Effort(std::to_underlying(input.effort) + 1);
    const core::Version tag = core::transactionTag(clock, 1);
    for (const auto &[key, change] : result.changes) {
        core::Record record{key,
                            change.kind == Kind::Delete ? core::RecordKind::Tombstone
                                                        : core::RecordKind::Value,
                            tag,
                            change.expiresAtMs,
                            change.contentType,
                            {},
                            change.kind == Kind::Delete ? QByteArray() : change.value};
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
