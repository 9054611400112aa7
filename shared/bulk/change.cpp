// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/change.h"

namespace dynakv::bulk {
namespace {

QByteArray storedTypeOf(const client::Value &value)
{
    return value.isRaw && value.contentType.isEmpty() ? "application/octet-stream"
                                                      : value.contentType;
}

bool hasSameExpiry(const client::Value &stored, const client::Value &wanted)
{
    constexpr qint64 kSlackMs = 1000;
    return wanted.keepsExpiry ||
           (wanted.ttlSeconds == 0 && qAbs(stored.expiresAtMs - wanted.expiresAtMs) < kSlackMs);
}

} // namespace

void Change::compareWith(std::optional<client::Value> stored)
{
    before = std::move(stored);
    if (!before)
        kind = after ? Kind::Create : Kind::Same;
    else if (!after)
        kind = Kind::Delete;
    else
        kind = before->bytes == after->bytes && storedTypeOf(*before) == storedTypeOf(*after) &&
                       hasSameExpiry(*before, *after)
                   ? Kind::Same
                   : Kind::Update;
}

bool Change::hasExpired(qint64 nowMs) const
{
    return after && after->expiresAtMs != 0 && after->expiresAtMs <= nowMs;
}

Change changeOf(transfer::ExportRecord record, qint64 line)
{
    // An expiry at the start of 1970 has passed too.
    const qint64 expiresAtMs = record.expiresAtMs ? qMax<qint64>(*record.expiresAtMs, 1) : 0;
    return {std::move(record.key),
            client::Value{.bytes = std::move(record.value),
                          .isRaw = !record.contentType.isEmpty(),
                          .contentType = record.contentType,
                          .ttlSeconds = record.ttlSeconds,
                          .expiresAtMs = expiresAtMs},
            line};
}

} // namespace dynakv::bulk
