// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/step.h"

#include "daemon/core/data/pages.h"
#include "shared/base/limits.h"

#include <QDataStream>
#include <QIODevice>

#include <algorithm>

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

std::vector<std::size_t> Commit::takeRoots(std::vector<std::size_t> &due) const
{
    if (std::ranges::none_of(due, [this](std::size_t i) { return isPageKey(entries[i].key); }))
        return {};
    const auto last = std::ranges::stable_partition(due, [this](std::size_t i) {
        return !isRoot(entries[i].change) && !isAnchorKey(entries[i].key);
    });
    std::vector<std::size_t> roots(last.begin(), last.end());
    due.resize(due.size() - roots.size());
    return roots;
}

qsizetype Commit::bytesOf(const QByteArray &key, const Change &change)
{
    constexpr qsizetype kFixedBytes = 3 * 4 + 1 + 8;
    return kFixedBytes + key.size() + change.contentType.size() + change.value.size();
}

/// An empty key comes before each signature but the first.
QByteArray Commit::toBytes() const
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out.setVersion(kStreamVersion);
    std::optional<std::size_t> last;
    for (const auto &[key, change, signature] : entries) {
        if (last && last != signature)
            out << QByteArray("");
        if (const auto &[tag, author] = signatures[signature];
            std::exchange(last, signature) != signature)
            out << tag.clock << tag.writer << author.token << notNull(author.name);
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
    while (!in.atEnd() && in.status() == QDataStream::Ok) {
        QByteArray key;
        if (!commit.signatures.empty())
            in >> key;
        if (key.isEmpty()) {
            auto &[tag, author] = commit.signatures.emplace_back();
            in >> tag.clock >> tag.writer >> author.token >> author.name;
            if (author.name.size() > limits::kTokenNameBytesMax)
                return std::nullopt;
            continue;
        }
        quint8 kind = 0;
        Change change;
        in >> kind >> change.expiresAtMs >> change.contentType >> change.value;
        change.kind = static_cast<Change::Kind>(kind);
        if (key.size() > limits::kKeyBytesMax || change.expiresAtMs < 0 ||
            change.contentType.size() > limits::kContentTypeBytesMax)
            return std::nullopt;
        commit.entries.push_back({key, std::move(change), commit.signatures.size() - 1});
    }
    if (in.status() != QDataStream::Ok || commit.entries.empty())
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
