// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/lock.h"

#include <QtEndian>

#include <array>

namespace dynakv::core {

std::optional<Attempt> lockOf(QByteArrayView context)
{
    if (context.size() != kLockedContextBytes)
        return std::nullopt;
    const auto at = [context](int word) {
        return qFromLittleEndian<quint64>(context.data() + 8 * word);
    };
    return Attempt{at(4), at(5), at(6), at(7), at(8)};
}

void setLock(Record &record, const std::optional<Attempt> &attempt)
{
    const Version tag = tagOf(record);
    const Version origin = originOf(record);
    if (!attempt)
        return record.setTagAndOrigin(tag, origin);
    const std::array words{tag.clock,      tag.writer,       origin.clock,
                           origin.writer,  attempt->node,    attempt->slot,
                           attempt->epoch, attempt->counter, attempt->run};
    record.context = QByteArray(kLockedContextBytes, Qt::Uninitialized);
    qToLittleEndian<quint64>(words.data(), std::ssize(words), record.context.data());
}

QByteArray slotKeyOf(quint64 node, quint64 slot)
{
    return kSlotPrefix.toByteArray() + toHex16(node) + toHex16(slot);
}

} // namespace dynakv::core
