// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/redis_effect.h"

#include "daemon/core/data/tombstone_marks.h"
#include "daemon/table/packed_record.h"
#include "shared/text/collection.h"

namespace dynakv::table {

quint8 RedisEffect::of(const core::RecordView &next, const PackedRecord *replaced, bool hadExpired)
{
    const core::Version tag = tagOf(next);
    if (next.kind == core::RecordKind::Tombstone)
        return core::isOfEviction(tag) ? kEvicts : 0;
    const bool hadValue = replaced != nullptr && replaced->kind() == core::RecordKind::Value;
    const qint64 oldExpiryMs = hadValue ? replaced->expiresAtMs() : 0;
    int effect = 0;
    if (next.expiresAtMs != 0)
        effect = next.expiresAtMs == oldExpiryMs ? kKeepsExpiry : kSetsExpiry;
    if (hadValue && replaced->tag() == tag)
        return static_cast<quint8>(effect == 0 && oldExpiryMs != 0 ? kPersists : effect);
    const auto collection = text::collectionKindOf(next.contentType);
    effect |= collection ? kCollection + static_cast<int>(*collection) : kString;
    return static_cast<quint8>(hadValue && !hadExpired ? effect : effect | kCreates);
}

} // namespace dynakv::table
