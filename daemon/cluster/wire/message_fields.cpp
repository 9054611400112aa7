// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/message_fields.h"

#include "daemon/storage/format/record_codec.h"
#include "daemon/table/change_ring.h"
#include "shared/base/limits.h"

#include <QtEndian>

#include <array>
#include <map>
#include <utility>

namespace dynakv::cluster::cbor {
namespace {

constexpr qsizetype kHashesBytes = 8 * core::kLeafCount;
constexpr qsizetype kLeafSetBytes = core::kLeafCount / 8;
constexpr qsizetype kVersionBytes = 16;
constexpr quint8 kNoDurability = 4;

static_assert(std::is_same_v<core::TreeRoots, core::TreeLeaves>, "one codec serves both");

// Rows are packed into one byte string, which is smaller and faster than a CBOR array. pack() lists
// the fields of a row in their order. Numbers are big endian, a key follows its length (u16).

void pack(Of<core::Version> auto &row, auto &&fields)
{
    fields(row.clock, row.writer);
}
void pack(Of<core::KeyStamp> auto &row, auto &&fields)
{
    fields(row.stamp.version.clock, row.stamp.version.writer, row.stamp.contentHash, row.key);
}
void pack(Of<core::ListedKey> auto &row, auto &&fields)
{
    fields(row.version.clock, row.version.writer, row.valueBytes, row.expiresAtMs, row.aheadS,
           row.key);
}
void pack(Of<core::ListedPrefix> auto &row, auto &&fields)
{
    fields(row.count, row.isEstimated, row.prefix);
}
void pack(Of<core::ChangedKey> auto &row, auto &&fields)
{
    fields(row.version.clock, row.version.writer, row.kind, row.valueBytes, row.laterS, row.aheadS,
           row.key);
}
void pack(Of<core::Prepare> auto &row, auto &&fields)
{
    fields(row.id, row.ballot.clock, row.ballot.writer, row.isForUpdate, row.key);
}
void pack(Of<core::Promise> auto &row, auto &&fields)
{
    fields(row.id, row.isGiven, row.stamp.version.clock, row.stamp.version.writer,
           row.stamp.contentHash, row.valueBytes, row.isAccepted, row.isStoring);
}

/// A core::Purpose. The fields that its kind does not have are 0.
struct PurposeRow
{
    quint8 kind = 0; ///< Its index in the variant.
    quint64 clock = 0;
    core::Version version = {};
};
void pack(Of<PurposeRow> auto &row, auto &&fields)
{
    fields(row.kind, row.clock, row.version.clock, row.version.writer);
}

template <typename T>
qsizetype packedBytes(const T &field)
{
    if constexpr (std::same_as<T, QByteArray>)
        return 2 + field.size();
    else
        return sizeof(T);
}

template <typename T>
void putAt(char *&at, const T &field)
{
    if constexpr (std::same_as<T, QByteArray>) {
        putAt(at, static_cast<quint16>(field.size()));
        at = std::copy(field.cbegin(), field.cend(), at);
    } else {
        qToBigEndian(field, at);
        at += sizeof(T);
    }
}
void putAt(char *&at, bool flag)
{
    *at++ = flag ? '\1' : '\0';
}

template <typename T>
Fault takeFrom(QByteArrayView &bytes, T &number)
{
    number = qFromBigEndian<T>(bytes.data());
    bytes = bytes.sliced(sizeof(T));
    return nullptr;
}
Fault takeFrom(QByteArrayView &bytes, bool &flag)
{
    quint8 number = 0;
    takeFrom(bytes, number);
    flag = number == 1;
    return number > 1 ? "a flag is neither 0 nor 1" : nullptr;
}
Fault takeFrom(QByteArrayView &bytes, QByteArray &key)
{
    quint16 keyBytes = 0;
    takeFrom(bytes, keyBytes);
    if (keyBytes < 1 || keyBytes > base::limits::kKeyBytesMax || keyBytes > bytes.size())
        return "a key is too long or cut short";
    key = bytes.first(keyBytes).toByteArray();
    bytes = bytes.sliced(keyBytes);
    return nullptr;
}

/// Returns the size of a packed row. For an empty row, that is the smallest possible size.
template <typename Row>
qsizetype rowBytes(const Row &row)
{
    qsizetype bytes = 0;
    pack(row, [&bytes](const auto &...field) { bytes = (packedBytes(field) + ...); });
    return bytes;
}

template <typename Row>
QByteArray packed(const std::vector<Row> &rows)
{
    qsizetype total = 0;
    for (const Row &row : rows)
        total += rowBytes(row);
    QByteArray bytes(total, Qt::Uninitialized);
    char *at = bytes.data();
    for (const Row &row : rows)
        pack(row, [&at](const auto &...field) { (putAt(at, field), ...); });
    return bytes;
}

/// Removes a row from the front of \a bytes, which has at least the smallest size of one.
template <typename Row>
Fault takeRow(QByteArrayView &bytes, Row &row)
{
    Fault fault = nullptr;
    pack(row, [&](auto &...field) { (void)((fault = takeFrom(bytes, field)) || ...); });
    return fault;
}

template <typename Row>
Fault takeRows(Input &in, std::vector<Row> &rows, qsizetype rowsMax, Fault tooMany, Fault cutShort,
               qsizetype keyBytesMax = base::limits::kKeyBytesMax)
{
    const qsizetype headBytes = rowBytes(Row());
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, rowsMax * (headBytes + keyBytesMax), bytes))
        return fault;
    rows.clear();
    QByteArrayView rest = bytes;
    while (!rest.isEmpty()) {
        if (rows.size() == quint64(rowsMax))
            return tooMany;
        if (rest.size() < headBytes)
            return cutShort;
        if (const Fault fault = takeRow(rest, rows.emplace_back()))
            return fault;
    }
    return nullptr;
}

} // namespace

void put(Output &out, const std::vector<core::Record> &records)
{
    qsizetype total = 0;
    for (const core::Record &record : records)
        total += storage::encodedSize(record);
    putHead(out, Major::Bytes, quint64(total));
    out.bytes.reserve(out.bytes.size() + total + kSmallFrameBytes);
    for (const core::Record &record : records)
        storage::encodeRecord(record, out.bytes);
}

Fault take(Input &in, std::vector<core::Record> &records)
{
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, core::kFrameBytesMax, bytes))
        return fault;
    records.clear();
    QByteArrayView rest = bytes;
    while (!rest.isEmpty()) {
        if (records.size() == quint64(core::kPushRecordsMax))
            return "too many records";
        auto record = storage::decodeRecord(rest);
        if (!record)
            return "a record is damaged";
        records.push_back(std::move(*record));
    }
    return nullptr;
}

void put(Output &out, const std::vector<core::KeyStamp> &stamps)
{
    putBytes(out, packed(stamps));
}

Fault take(Input &in, std::vector<core::KeyStamp> &stamps)
{
    return takeRows(in, stamps, core::kStampsMax, "too many stamps", "a stamp is cut short");
}

void put(Output &out, const core::TreeRoots &hashes)
{
    QByteArray bytes(kHashesBytes, Qt::Uninitialized);
    qToBigEndian<quint64>(hashes.data(), core::kLeafCount, bytes.data());
    putBytes(out, bytes);
}

Fault take(Input &in, core::TreeRoots &hashes)
{
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, kHashesBytes, bytes))
        return fault;
    if (bytes.size() != kHashesBytes)
        return "not 256 hashes";
    qFromBigEndian<quint64>(bytes.constData(), core::kLeafCount, hashes.data());
    return nullptr;
}

// Leaf i is bit i % 8 (with the value 2^(i % 8)) of byte i / 8.
void put(Output &out, const core::LeafSet &leaves)
{
    QByteArray bytes(kLeafSetBytes, '\0');
    for (std::size_t i = 0; i < leaves.size(); ++i) {
        if (leaves.test(i)) {
            char &byte = bytes.data()[i / 8];
            byte = static_cast<char>(static_cast<quint8>(byte) | (1U << (i % 8)));
        }
    }
    putBytes(out, bytes);
}

Fault take(Input &in, core::LeafSet &leaves)
{
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, kLeafSetBytes, bytes))
        return fault;
    if (bytes.size() != kLeafSetBytes)
        return "not a set of 256 leaves";
    for (std::size_t i = 0; i < leaves.size(); ++i)
        leaves.set(i, ((static_cast<quint8>(bytes.constData()[i / 8]) >> (i % 8)) & 1U) != 0);
    return nullptr;
}

void put(Output &out, const std::optional<qint64> &ttlMs)
{
    put(out, ttlMs.value_or(0));
}

Fault take(Input &in, std::optional<qint64> &ttlMs)
{
    qint64 number = 0;
    if (const Fault fault = take(in, number))
        return fault;
    ttlMs = number == 0 ? std::nullopt : std::optional(number);
    return number < 0 || number > base::limits::kTtlMsMax ? "a ttl is out of range" : nullptr;
}

void put(Output &out, const core::Purpose &purpose)
{
    if (std::holds_alternative<core::ClientWrite>(purpose))
        return putBytes(out, {});
    const core::WriteRequest write{.purpose = purpose};
    const PurposeRow row{static_cast<quint8>(purpose.index()), write.deletionClock().value_or(0),
                         write.stampedVersion().value_or(core::Version{})};
    putBytes(out, packed(std::vector{row}));
}

Fault take(Input &in, core::Purpose &purpose)
{
    constexpr Fault kInvalid = "the purpose of a write is invalid";
    std::vector<PurposeRow> rows;
    if (const Fault fault = takeRows(in, rows, 1, kInvalid, kInvalid, 0))
        return fault;
    const auto [kind, clock, version] = rows.empty() ? PurposeRow() : rows.front();
    const std::array<core::Purpose, std::variant_size_v<core::Purpose>> all{
        core::ClientWrite{},
        core::OrderedWrite{},
        core::StampedWrite{version},
        core::PrefixDeletion{clock},
        core::StampedDeletion{clock, version},
        core::HomeRead{},
        core::TransactionStep{}};
    if (kind >= all.size())
        return kInvalid;
    purpose = all[kind];
    return nullptr;
}

void put(Output &out, const std::vector<core::Prepare> &rows)
{
    putBytes(out, packed(rows));
}

Fault take(Input &in, std::vector<core::Prepare> &rows)
{
    return takeRows(in, rows, core::kSharedMax, "too many prepares", "a prepare is cut short");
}

void put(Output &out, const std::vector<core::Promise> &rows)
{
    putBytes(out, packed(rows));
}

Fault take(Input &in, std::vector<core::Promise> &rows)
{
    return takeRows(in, rows, core::kSharedMax, "too many promises", "a promise is cut short", 0);
}

// Numbers are big endian. First come the number of ids (u16) and the ids (u64). Each group then has
// the number of its voters, the voters, the incoming and the outgoing member, all as u16. A member
// is given by its index among the ids. The first id is 0, for no member. The last group
// stands for all further partitions, so that the state of a small cluster stays small.
void put(Output &out, const core::Groups &groups)
{
    if (groups.isEmpty())
        return putBytes(out, {});
    std::map<core::NodeId, quint16> indexes{{0, 0}};
    std::vector<core::NodeId> ids{0};
    std::vector<quint16> numbers;
    const auto add = [&](core::NodeId id) {
        const auto [at, isNew] = indexes.try_emplace(id, static_cast<quint16>(ids.size()));
        if (isNew)
            ids.push_back(id);
        numbers.push_back(at->second);
    };
    qsizetype count = groups.size();
    while (count > 1 && groups[count - 1] == groups[count - 2])
        --count;
    for (const core::Group &group : groups.first(count)) {
        numbers.push_back(static_cast<quint16>(group.voters.size()));
        std::ranges::for_each(group.voters, add);
        add(group.incoming);
        add(group.outgoing);
    }
    QByteArray bytes(2 + 8 * std::ssize(ids) + 2 * std::ssize(numbers), Qt::Uninitialized);
    char *at = bytes.data();
    putAt(at, static_cast<quint16>(ids.size()));
    for (const core::NodeId id : ids)
        putAt(at, id);
    for (const quint16 number : numbers)
        putAt(at, number);
    putBytes(out, bytes);
}

Fault take(Input &in, core::Groups &groups)
{
    constexpr qsizetype kBytesMax = qsizetype{1} << 20;
    QByteArray bytes;
    groups.clear();
    if (const Fault fault = takeBytes(in, kBytesMax, bytes); fault || bytes.isEmpty())
        return fault;
    QByteArrayView rest = bytes;
    bool isValid = true;
    const auto next = [&]<typename T>(T number) {
        isValid &= rest.size() >= qsizetype{sizeof(T)};
        if (isValid)
            takeFrom(rest, number);
        return number;
    };
    std::vector<core::NodeId> ids(next(quint16{0}));
    for (core::NodeId &id : ids)
        id = next(core::NodeId{0});
    const auto nextId = [&] {
        const quint16 index = next(quint16{0});
        isValid &= index < ids.size();
        return isValid ? ids[index] : 0;
    };
    while (isValid && groups.size() < core::kPartitionCount) {
        if (rest.isEmpty() && !groups.isEmpty()) {
            groups.resize(core::kPartitionCount, core::Group(groups.back()));
            break;
        }
        core::Group &group = groups.emplace_back();
        core::NodeId last = 0;
        for (int left = next(quint16{0}); isValid && left > 0; --left) {
            const core::NodeId voter = group.voters.emplace_back(nextId());
            isValid &= std::exchange(last, voter) < voter;
        }
        group.incoming = nextId();
        group.outgoing = nextId();
        isValid &= group.outgoing == 0 ||
                   (group.isVoter(group.outgoing) && group.outgoing != group.incoming);
    }
    return isValid && rest.isEmpty() ? nullptr : "not the groups of 256 partitions";
}

void put(Output &out, const std::optional<core::Durability> &durability)
{
    put(out, durability ? static_cast<quint8>(*durability) : kNoDurability);
}

Fault take(Input &in, std::optional<core::Durability> &durability)
{
    quint64 number = 0;
    const Fault fault = takeUnsigned(in, kNoDurability, number);
    durability = number == kNoDurability ? std::nullopt
                                         : std::optional(static_cast<core::Durability>(number));
    return fault;
}

void put(Output &out, const std::optional<core::Version> &version)
{
    putBytes(out, version ? packed(std::vector{*version}) : QByteArray());
}

Fault take(Input &in, std::optional<core::Version> &version)
{
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, kVersionBytes, bytes))
        return fault;
    version.reset();
    if (bytes.isEmpty())
        return nullptr;
    if (bytes.size() != kVersionBytes)
        return "not a version";
    QByteArrayView rest = bytes;
    return takeRow(rest, version.emplace());
}

// One byte: 0 for "any version", or 1 followed by the versions.
void put(Output &out, const std::optional<core::VersionSet> &versions)
{
    putBytes(out, versions ? (versions->isAny ? '\0' : '\1') + packed(versions->versions)
                           : QByteArray());
}

Fault take(Input &in, std::optional<core::VersionSet> &versions)
{
    constexpr qsizetype kMax = 1 + kVersionBytes * core::VersionSet::kVersionsMax;
    QByteArray bytes;
    if (const Fault fault = takeBytes(in, kMax, bytes))
        return fault;
    versions.reset();
    if (bytes.isEmpty())
        return nullptr;
    QByteArrayView rest = QByteArrayView(bytes).sliced(1);
    const bool isAny = bytes.front() == '\0';
    if ((!isAny && bytes.front() != '\1') || (isAny && !rest.isEmpty()) ||
        rest.size() % kVersionBytes != 0)
        return "not a set of versions";
    versions.emplace().isAny = isAny;
    while (!rest.isEmpty())
        takeRow(rest, versions->versions.emplace_back());
    return nullptr;
}

void put(Output &out, const std::optional<QByteArray> &row)
{
    putBytes(out, row.value_or(QByteArray()));
}

Fault take(Input &in, std::optional<QByteArray> &row)
{
    QByteArray bytes;
    const Fault fault = takeBytes(in, base::limits::kKeyBytesMax, bytes);
    row = bytes.isEmpty() ? std::nullopt : std::optional(std::move(bytes));
    return fault;
}

void put(Output &out, const std::vector<core::ListedKey> &rows)
{
    putBytes(out, packed(rows));
}

Fault take(Input &in, std::vector<core::ListedKey> &rows)
{
    return takeRows(in, rows, base::limits::kPageKeysMax, "too many rows", "a row is cut short");
}

void put(Output &out, const std::vector<core::ListedPrefix> &rows)
{
    putBytes(out, packed(rows));
}

Fault take(Input &in, std::vector<core::ListedPrefix> &rows)
{
    return takeRows(in, rows, base::limits::kPageKeysMax, "too many rows", "a row is cut short");
}

void put(Output &out, const std::vector<core::ChangedKey> &rows)
{
    putBytes(out, packed(rows));
}

Fault take(Input &in, std::vector<core::ChangedKey> &rows)
{
    if (const Fault fault =
            takeRows(in, rows, core::kChangesMax, "too many changes", "a change is cut short"))
        return fault;
    const auto isKnown = [](const core::ChangedKey &row) {
        return row.kind <= static_cast<quint8>(table::ChangeKind::Expire);
    };
    return std::ranges::all_of(rows, isKnown) ? nullptr : "a change has an unknown kind";
}

/// A newer version may send an unknown reason. That becomes Protocol.
Fault take(Input &in, core::Refusal::Reason &reason)
{
    quint8 number = 0;
    const Fault fault = take(in, number);
    const bool isKnown = number <= static_cast<quint8>(core::Refusal::Reason::Forgotten);
    reason = isKnown ? static_cast<core::Refusal::Reason>(number) : core::Refusal::Reason::Protocol;
    return fault;
}

} // namespace dynakv::cluster::cbor
