// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/cluster/random_messages.h"

#include <limits>

namespace dynakv::cluster {

quint64 RandomMessages::any()
{
    return m_random.generate64();
}

quint64 RandomMessages::number()
{
    switch (m_random.bounded(4)) {
    case 0:
        return 0;
    case 1:
        return m_random.bounded(300U);
    case 2:
        return std::numeric_limits<quint64>::max();
    default:
        return any();
    }
}

QByteArray RandomMessages::bytes(int min, int max)
{
    QByteArray result(m_random.bounded(min, max + 1), Qt::Uninitialized);
    for (char &c : result)
        c = static_cast<char>(m_random.bounded(256));
    return result;
}

QByteArray RandomMessages::host()
{
    const QByteArray hosts[] = {{}, "10.0.0.7", "fe80::1", "node-3.example.org", "localhost"};
    return hosts[m_random.bounded(5)];
}

core::TreeRoots RandomMessages::hashes()
{
    core::TreeRoots result;
    for (quint64 &each : result)
        each = number();
    return result;
}

core::LeafSet RandomMessages::leafSet()
{
    core::LeafSet result;
    for (std::size_t i = 0; i < result.size(); ++i)
        result.set(i, coin());
    return result;
}

core::MemberRecord RandomMessages::member()
{
    core::MemberRecord member;
    member.id = any() | 1;
    member.generation = number();
    member.incarnation = static_cast<quint32>(number());
    member.state = static_cast<core::MemberState>(m_random.bounded(5));
    member.api = {host(), static_cast<quint16>(number())};
    member.cluster = {host(), static_cast<quint16>(number())};
    member.programVersion = "0.1." + QByteArray::number(m_random.bounded(100));
    member.run = number();
    member.standing = static_cast<core::Standing>(m_random.bounded(3));
    member.name = {host(), static_cast<quint16>(number())};
    member.knownLevel = static_cast<core::FeatureLevel>(number());
    return member;
}

core::Record RandomMessages::record()
{
    core::Record record;
    record.key = bytes(1, 40);
    record.version = {number(), any() | 1};
    if (coin()) {
        record.kind = core::RecordKind::Tombstone;
        return record;
    }
    record.expiresAtMs = coin() ? 1 + m_random.bounded(1'000'000) : 0;
    record.contentType = coin() ? "text/plain" : "";
    record.value = bytes(1, 300);
    return record;
}

std::optional<core::VersionSet> RandomMessages::versionSet()
{
    if (coin())
        return std::nullopt;
    core::VersionSet result;
    result.isAny = coin();
    if (!result.isAny) {
        result.versions.resize(std::size_t{m_random.bounded(17U)});
        for (core::Version &each : result.versions)
            each = {number(), number()};
    }
    return result;
}

core::ForwardedGroup RandomMessages::forwardedGroup()
{
    core::ForwardedGroup result;
    result.id = number();
    result.writes.resize(coin() ? 1 : 2);
    for (core::WriteRequest &write : result.writes) {
        const core::Version version{number(), number()};
        const std::vector<core::Purpose> purposes{core::ClientWrite{},
                                                  core::OrderedWrite{},
                                                  core::StampedWrite{version},
                                                  core::PrefixDeletion{any()},
                                                  core::StampedDeletion{any(), version},
                                                  core::HomeRead{}};
        write.purpose = purposes[any() % purposes.size()];
        write.effort = static_cast<core::Effort>(m_random.bounded(3));
        write.client = any();
        write.author = {number(), coin() ? "deploy" : ""};
        write.expiresAtMs = static_cast<qint64>(any() >> 1);
        if (coin()) {
            write.function = "add";
            write.arguments = {static_cast<qint64>(any()), -1};
        }
        write.key = bytes(1, 1024);
        write.kind = coin() ? core::RecordKind::Value : core::RecordKind::Tombstone;
        write.value = bytes(0, 300);
        write.contentType = coin() ? "text/plain" : "";
        if (coin())
            write.ttlMs = m_random.bounded(1000, 1'000'000);
        write.concern = {static_cast<core::WriteConcern::Kind>(m_random.bounded(4)),
                         m_random.bounded(1000)};
        write.condition = {versionSet(), versionSet()};
        if (coin())
            write.durability = static_cast<core::Durability>(m_random.bounded(4));
        write.timeoutMs = m_random.bounded(60'001);
    }
    return result;
}

core::WriteOutcome RandomMessages::outcome()
{
    core::WriteOutcome result;
    result.status = static_cast<core::WriteOutcome::Status>(m_random.bounded(8));
    result.version = {number(), number()};
    result.existed = coin();
    if (coin())
        result.tag = {number(), number()};
    result.durability = static_cast<core::Durability>(m_random.bounded(4));
    result.acked = m_random.bounded(100);
    result.required = m_random.bounded(100);
    result.replicas = m_random.bounded(100);
    result.detail = coin() ? "the disk is full" : "";
    result.reply = bytes(0, 30);
    result.notes = bytes(0, 30);
    result.isBehindLongLock = coin();
    if (coin())
        result.records = {record()};
    return result;
}

std::vector<core::RevokedToken> RandomMessages::revokedTokens()
{
    std::vector<core::RevokedToken> result(std::size_t{m_random.bounded(20U)});
    quint64 id = 0;
    for (core::RevokedToken &each : result)
        each = {id += 1 + (any() >> 8), static_cast<qint64>(number())};
    return result;
}

core::Layout RandomMessages::layout()
{
    core::Layout result{number(), number(), number(), {}, m_random.bounded(1025), number()};
    if (coin())
        result.history = {
            {bytes(0, 255), m_random.bounded(101), number(), static_cast<qint64>(number() >> 1)}};
    if (coin())
        result.caches = {{bytes(1, 255), coin(), number(), coin()}};
    result.groups.resize(coin() ? core::kPartitionCount : 0);
    for (core::Group &group : result.groups) {
        for (core::NodeId id = 1; id <= 4; ++id) {
            if (coin())
                group.voters.push_back(id << 60);
        }
        group.incoming = coin() ? 7 : 0;
        group.outgoing = coin() && !group.voters.empty() ? group.voters.front() : 0;
    }
    return result;
}

core::ListReply RandomMessages::listReply()
{
    core::ListReply result{number(), coin()};
    result.page.listing.keys.resize(std::size_t{m_random.bounded(20U)});
    for (core::ListedKey &each : result.page.listing.keys) {
        each = {bytes(1, 1024),
                {number(), number()},
                static_cast<qint64>(number()),
                static_cast<qint64>(number())};
    }
    result.page.listing.prefixes.resize(std::size_t{m_random.bounded(20U)});
    for (core::ListedPrefix &each : result.page.listing.prefixes)
        each = {bytes(1, 1024), static_cast<qint64>(number()), coin()};
    result.page.listing.hasMore = coin();
    result.page.listing.totalEstimate = static_cast<qint64>(number());
    result.page.values.resize(std::size_t{m_random.bounded(5U)});
    for (core::Record &each : result.page.values)
        each = record();
    result.page.boot = number();
    result.page.seq = number();
    result.viewEnd = static_cast<core::ListReply::ViewEnd>(m_random.bounded(3));
    return result;
}

core::Message RandomMessages::message(std::size_t index)
{
    const auto partition = static_cast<quint8>(m_random.bounded(256));
    std::vector<core::Record> records(std::size_t{m_random.bounded(20U)});
    for (core::Record &each : records)
        each = record();
    std::vector<core::MemberRecord> members(std::size_t{m_random.bounded(20U)});
    for (core::MemberRecord &each : members)
        each = member();
    std::vector<core::KeyStamp> stamps(std::size_t{m_random.bounded(20U)});
    for (core::KeyStamp &each : stamps)
        each = {bytes(1, 1024), {{number(), number()}, number()}};
    std::vector<QByteArray> keys(std::size_t{m_random.bounded(20U)});
    for (QByteArray &each : keys)
        each = bytes(1, 1024);
    const auto signedNumber = [this] { return static_cast<qint64>(number()); };

    switch (index) {
    case 0:
        return core::Hello{static_cast<quint16>(number()),
                           number(),
                           any() | 1,
                           number(),
                           number(),
                           host(),
                           static_cast<quint16>(number()),
                           static_cast<quint16>(number()),
                           coin(),
                           signedNumber(),
                           "0.1.0",
                           number(),
                           number(),
                           coin(),
                           number(),
                           signedNumber(),
                           host(),
                           std::vector(m_random.bounded(3U), number()),
                           std::vector(m_random.bounded(3U), number()),
                           coin(),
                           {number(), number(), number()},
                           number(),
                           static_cast<core::FeatureLevel>(number()),
                           static_cast<core::FeatureLevel>(number()),
                           signedNumber(),
                           host()};
    case 1:
        return core::Refusal{static_cast<core::Refusal::Reason>(m_random.bounded(4)), "no"};
    case 2: {
        core::Heartbeat beat;
        beat.timing.sequence = number();
        beat.membership.tableHash = number();
        beat.clocks.clock = number();
        beat.clocks.wallMs = signedNumber();
        beat.timing.sentMs = signedNumber();
        beat.timing.echoMs = signedNumber();
        beat.timing.echoHeldMs = signedNumber();
        beat.space.keys = signedNumber();
        beat.space.bytes = signedNumber();
        beat.repair.caughtUp = coin();
        beat.space.memoryUsedPermille = static_cast<quint32>(number());
        beat.repair.mayLack = coin();
        beat.repair.wantsEarlyPurge = coin();
        beat.api.limitWarning = coin() ? "a large value" : "";
        beat.timing.intervalMs = static_cast<quint32>(number());
        beat.repair.treeHash = number();
        beat.repair.holdings = {number(), number(), number()};
        beat.space.diskUsedPermille = static_cast<quint32>(number());
        beat.membership.replaceable = number();
        beat.health.problems = static_cast<quint32>(number());
        beat.placement.confirmed = number();
        beat.placement.isGivingAway = coin();
        beat.space.diskFreeBytes = signedNumber();
        beat.clocks.isClockConfirmed = coin();
        beat.clocks.isClockSteady = coin();
        beat.routing.lastForwarded = number();
        beat.health.unreached = std::vector(m_random.bounded(3U), number());
        return beat;
    }
    case 3:
        return core::Gossip{members, coin(), std::vector(m_random.bounded(3U), number())};
    case 4:
        return core::ProbeRequest{number(), any() | 1};
    case 5:
        return core::ProbeReply{number(), any() | 1, coin()};
    case 6:
        return core::Push{number(), records, coin()};
    case 7:
        return core::PushAck{number(),
                             coin(),
                             static_cast<core::Durability>(m_random.bounded(4)),
                             {number(), number()}};
    case 8:
        return core::RootsRequest{number()};
    case 9:
        return core::RootsReply{number(),
                                hashes(),
                                coin(),
                                number(),
                                {number(), number(), number()},
                                coin(),
                                {number(), number()},
                                number()};
    case 10:
        return core::LeavesRequest{number(), partition};
    case 11:
        return core::LeavesReply{number(), partition, hashes()};
    case 12:
        return core::StampsRequest{number(), partition, leafSet(), bytes(0, 1024), coin()};
    case 13:
        return core::StampsReply{number(),       partition, stamps,
                                 bytes(0, 1024), number(),  coin() ? records : decltype(records)()};
    case 14:
        return core::FetchRequest{number(), keys, coin()};
    case 15:
        return core::FetchReply{number(), records, static_cast<quint32>(number())};
    case 16:
        return core::CopyRequest{number(), bytes(1, 1024), coin()};
    case 17:
        return core::CopyReply{number(),
                               {coin(),
                                {{number(), number()}, number()},
                                static_cast<core::RecordKind>(m_random.bounded(2)),
                                signedNumber(),
                                signedNumber()},
                               coin(),
                               number(),
                               coin(),
                               coin(),
                               records};
    case 18:
        return core::ForwardedWrite{{forwardedGroup(), forwardedGroup()}, number()};
    case 19:
        return core::ForwardedOutcome{
            {{number(), {outcome(), outcome()}}, {number(), {outcome()}}}};
    case 20: {
        core::ListRequest request{number()};
        request.query.prefix = bytes(0, 1024);
        request.query.delimiter = bytes(0, 3);
        request.query.from = bytes(0, 1024);
        if (coin())
            request.query.after = bytes(1, 1024);
        request.query.limit = m_random.bounded(1001);
        request.query.order = coin() ? core::Order::Ascending : core::Order::Descending;
        request.hasValues = coin();
        request.query.hasDead = coin();
        request.query.hasExpired = coin();
        request.pageBytesMax = m_random.bounded(100'000);
        request.waitMs = m_random.bounded(-1, 3000);
        request.query.partitions = leafSet();
        request.query.hasLocked = coin();
        request.view = number();
        request.token = number();
        request.earlierView = number();
        request.earlierMark = number();
        return request;
    }
    case 21:
        return listReply();
    case 22:
        return core::RevokedTokens{number(), revokedTokens()};
    case 23:
        return core::RevokedTokensKept{number(), number() % 2 == 0};
    case 24:
        return layout();
    case 25:
        return core::ChangesRequest{number(),  number(), number(), static_cast<qint64>(number()),
                                    leafSet(), coin()};
    case 27:
        return core::LeaseRequest{static_cast<qint64>(number())};
    case 28:
        return core::LeaseStatus{static_cast<qint64>(number()),
                                 std::vector<core::NodeId>(m_random.bounded(3U), number() | 1),
                                 std::vector<core::NodeId>(m_random.bounded(3U), number() | 1)};
    case 29:
        return core::ClockRequest{number(), number()};
    case 30:
        return core::ClockReply{number(), number()};
    case 31:
        return core::PrepareRequest{std::vector<core::Prepare>(
            m_random.bounded(4U), {number(), bytes(1, 1024), {number(), number()}, coin()})};
    case 32: {
        const core::Promise promise{number(),       coin(), {{number(), number()}, number()},
                                    signedNumber(), coin(), coin()};
        return core::PrepareReply{std::vector(m_random.bounded(4U), promise), number()};
    }
    case 33:
        return core::CompactionRequest{number(), {"config/", number() % 2 == 0}};
    case 34:
        return core::CompactionReply{number(), coin(), bytes(0, 512)};
    case 35:
        return core::NotesRequest{
            number(), std::vector<core::Opaque>(m_random.bounded(4U), {bytes(0, 2000)}),
            std::vector<core::Opaque>(m_random.bounded(4U), {bytes(0, 100)}), coin()};
    case 36:
        return core::NotesReply{number(),
                                std::vector<core::Opaque>(m_random.bounded(4U), {bytes(0, 100)})};
    case 37:
        return core::ViewRequest{number(),
                                 static_cast<core::ViewRequest::Step>(m_random.bounded(6)),
                                 number(),
                                 bytes(0, 1024),
                                 leafSet(),
                                 static_cast<quint16>(number()),
                                 m_random.bounded(1400),
                                 static_cast<qint64>(number()),
                                 records};
    case 38:
        return core::ViewReply{number(),
                               static_cast<core::ViewRequest::Step>(m_random.bounded(6)),
                               coin(),
                               static_cast<qint64>(number()),
                               m_random.bounded(100'000),
                               number(),
                               std::vector(m_random.bounded(4U), bytes(1, 100)),
                               records};
    default: {
        core::ChangesReply reply{
            number(), static_cast<qint64>(number() >> 1), number() | 1, number(), {}, coin(),
            coin()};
        reply.changes.resize(std::size_t{m_random.bounded(20U)});
        for (core::ChangedKey &each : reply.changes) {
            each = {
                bytes(1, 1024),      {number(), number()}, static_cast<quint8>(m_random.bounded(3)),
                m_random.generate(), m_random.generate(),  m_random.generate()};
        }
        reply.effects = bytes(0, 20);
        return reply;
    }
    }
}

} // namespace dynakv::cluster
