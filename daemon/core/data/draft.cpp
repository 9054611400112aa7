// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/draft.h"

#include "daemon/core/data/pages.h"

namespace dynakv::core {

void Draft::add(const QByteArray &key, const Change &change, std::size_t step)
{
    Entry &entry = m_entries[key];
    if (change.kind == Change::Kind::Expiry && entry.change.kind == Change::Kind::Value) {
        entry.change.expiresAtMs = change.expiresAtMs;
    } else {
        entry.change = change;
        entry.step = step;
    }
}

QByteArray Draft::page(const QByteArray &key, quint64 generation) const
{
    const auto at = m_entries.find(key);
    return at != m_entries.end() && fits(at->second.change.value, generation)
               ? at->second.change.value
               : QByteArray();
}

const Record *Draft::find(const QByteArray &key, TransactionInput::Need need,
                          const TransactionInput::Find &before)
{
    const auto at = m_entries.find(key);
    if (at == m_entries.end())
        return before(key, need);
    auto &[change, step, record] = at->second;
    if (change.kind == Change::Kind::Expiry) {
        record = *before(key, need);
        record.expiresAtMs = change.expiresAtMs;
    } else {
        record = {key,
                  change.kind == Change::Kind::Value ? RecordKind::Value : RecordKind::Tombstone,
                  {kDraftClock, step},
                  change.expiresAtMs,
                  change.contentType,
                  {},
                  change.value};
    }
    return &record;
}

} // namespace dynakv::core
