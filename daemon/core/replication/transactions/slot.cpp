// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/step.h"

#include "shared/base/limits.h"

#include <QDataStream>
#include <QIODevice>

/// The bytes of a slot. docs/formats/storage_db.md describes them.
namespace dynakv::core {
namespace {

constexpr auto kStreamVersion = QDataStream::Qt_6_0;

/// Qt would write a null array in another way than an empty one.
QByteArray notNull(const QByteArray &bytes)
{
    return bytes.isNull() ? QByteArray("") : bytes;
}

} // namespace

QByteArray Commit::toBytes() const
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out.setVersion(kStreamVersion);
    out << tag.clock << tag.writer << author.token << notNull(author.name);
    for (const auto &[key, change] : changes) {
        out << key << static_cast<quint8>(change.kind) << change.expiresAtMs
            << notNull(change.contentType) << notNull(change.value);
    }
    return bytes;
}

std::optional<Commit> Commit::fromBytes(const QByteArray &bytes)
{
    namespace limits = base::limits;
    QDataStream in(bytes);
    in.setVersion(kStreamVersion);
    Commit commit;
    in >> commit.tag.clock >> commit.tag.writer >> commit.author.token >> commit.author.name;
    while (!in.atEnd() && commit.changes.size() < limits::kTransactionKeysMax) {
        QByteArray key;
        quint8 kind = 0;
        Change change;
        in >> key >> kind >> change.expiresAtMs >> change.contentType >> change.value;
        change.kind = static_cast<Change::Kind>(kind);
        if (key.isEmpty() || key.size() > limits::kKeyBytesMax || change.expiresAtMs < 0 ||
            change.contentType.size() > limits::kContentTypeBytesMax)
            return std::nullopt;
        commit.changes[key] = std::move(change);
    }
    if (in.status() != QDataStream::Ok || !in.atEnd() || commit.changes.empty() ||
        commit.author.name.size() > limits::kTokenNameBytesMax)
        return std::nullopt;
    return commit;
}

QByteArray Slot::toBytes() const
{
    QByteArray bytes;
    QDataStream(&bytes, QIODevice::WriteOnly)
        << last.first << last.second << committed.first << committed.second;
    return bytes + commit;
}

Slot Slot::of(const std::optional<Record> &record)
{
    constexpr qsizetype kHeadBytes = 32;
    Slot slot;
    if (!record || record->value.size() < kHeadBytes)
        return slot;
    QDataStream(record->value) >> slot.last.first >> slot.last.second >> slot.committed.first >>
        slot.committed.second;
    slot.commit = record->value.sliced(kHeadBytes);
    return slot;
}

} // namespace dynakv::core
