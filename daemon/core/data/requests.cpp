// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/requests.h"

namespace dynakv::core {

QByteArray toText(Durability durability)
{
    static constexpr std::array names{"memory", "os", "interval", "sync"};
    return names.at(static_cast<std::size_t>(durability));
}

std::optional<Durability> parseDurability(QByteArrayView text)
{
    for (const Durability each :
         {Durability::Memory, Durability::Os, Durability::Interval, Durability::Sync}) {
        if (text == toText(each))
            return each;
    }
    return std::nullopt;
}

int requiredOf(const WriteConcern &concern, int replicas)
{
    switch (concern.kind) {
    case WriteConcern::Kind::Count:
        return concern.count;
    case WriteConcern::Kind::Quorum:
        return majorityOf(replicas);
    case WriteConcern::Kind::All:
        return replicas;
    case WriteConcern::Kind::Reachable:
        return 1;
    }
    return replicas;
}

bool isStrong(const WriteConcern &concern, int replicas)
{
    if (concern.kind == WriteConcern::Kind::Count)
        return concern.count > 1 && concern.count >= majorityOf(replicas);
    return concern.kind != WriteConcern::Kind::Reachable;
}

std::optional<WriteConcern> parseWriteConcern(QByteArrayView text)
{
    return text == "reachable" ? WriteConcern{WriteConcern::Kind::Reachable}
                               : parseReadConcern(text);
}

std::optional<ReadConcern> parseReadConcern(QByteArrayView text)
{
    using Kind = ReadConcern::Kind;
    if (text == "quorum")
        return WriteConcern{Kind::Quorum};
    if (text == "all")
        return WriteConcern{Kind::All};
    bool isNumber = !text.isEmpty() && text.front() >= '1' && text.front() <= '9';
    const int count = isNumber ? text.toInt(&isNumber) : 0;
    return isNumber ? std::optional(ReadConcern{Kind::Count, count}) : std::nullopt;
}

std::optional<quint64> WriteRequest::deletionClock() const
{
    if (const auto *const deletion = std::get_if<PrefixDeletion>(&purpose))
        return deletion->clock;
    const auto *const stamped = std::get_if<StampedDeletion>(&purpose);
    return stamped ? std::optional(stamped->clock) : std::nullopt;
}

std::optional<Version> WriteRequest::stampedVersion() const
{
    if (const auto *const write = std::get_if<StampedWrite>(&purpose))
        return write->version;
    const auto *const deletion = std::get_if<StampedDeletion>(&purpose);
    return deletion ? std::optional(deletion->version) : std::nullopt;
}

qsizetype bytesOf(const std::vector<WriteRequest> &writes)
{
    qsizetype bytes = 0;
    for (const WriteRequest &write : writes)
        bytes += bytesOf(write);
    return bytes;
}

QByteArray toText(WriteOutcome::Status status)
{
    switch (status) {
    case WriteOutcome::Status::Done:
        return "done";
    case WriteOutcome::Status::TooFewReplicas:
        return "too_few_replicas";
    case WriteOutcome::Status::NotReady:
        return "not_ready";
    case WriteOutcome::Status::ClockOff:
        return "clock_off";
    case WriteOutcome::Status::NoSpace:
        return "full";
    case WriteOutcome::Status::Failed:
        return "failed";
    case WriteOutcome::Status::ConditionFailed:
        return "condition_failed";
    case WriteOutcome::Status::Rejected:
        return "rejected";
    case WriteOutcome::Status::Overloaded:
        return "overload";
    }
    return {};
}

WriteOutcome refusalOf(const WriteRequest &, const QByteArray &why)
{
    return {.status = WriteOutcome::Status::NotReady, .detail = why};
}

std::vector<WriteOutcome> refusalOf(const WriteGroup &group, const QByteArray &why)
{
    return std::vector(group.writes.size(), refusalOf(WriteRequest(), why));
}

ReadOutcome refusalOf(const ReadRequest &, const QByteArray &why)
{
    return {.status = ReadOutcome::Status::NotReady, .detail = why};
}

std::vector<ReadOutcome> refusalOf(const ReadGroup &group, const QByteArray &why)
{
    return std::vector(group.keys.size(), refusalOf(ReadRequest(), why));
}

ListingOutcome refusalOf(const ListingRequest &, const QByteArray &why)
{
    return {{}, why};
}

SnapshotOutcome refusalOf(const SnapshotRequest &, const QByteArray &why)
{
    return {.status = SnapshotOutcome::Status::Refused, .detail = why};
}

std::monostate refusalOf(const EndSnapshot &, const QByteArray &)
{
    return {};
}

CutOutcome refusalOf(const CutRequest &, const QByteArray &why)
{
    return {.detail = why};
}

bool refusalOf(const WaitForWrites &, const QByteArray &)
{
    return false;
}

std::vector<ReplicaView> refusalOf(const ReplicaQuestion &, const QByteArray &)
{
    return {};
}

OperatorOutcome refusalOf(const OperatorRequest &, const QByteArray &why)
{
    return {.status = OperatorOutcome::Status::Conflict, .detail = why};
}

} // namespace dynakv::core
