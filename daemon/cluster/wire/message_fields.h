// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/wire/cbor_fields.h"
#include "daemon/core/data/message.h"
#include "shared/base/limits.h"

/// The keys and limits of all message fields (docs/formats/cluster_wire.md).
/// The meaning of a key never changes. New versions may add keys.
namespace dynakv::cluster::cbor {

inline constexpr qsizetype kVersionTextMax = 64;
inline constexpr qsizetype kReasonTextMax = 1024;
/// A limit that keeps sums from overflowing.
inline constexpr qint64 kMemoryBytesMax = qint64{1} << 60;
inline constexpr int kCountMax = 1'000'000; ///< Limit for numbers of replicas.

void put(Output &out, const std::vector<core::Record> &records);
void put(Output &out, const std::vector<core::KeyStamp> &stamps);
void put(Output &out, const core::TreeRoots &hashes);
void put(Output &out, const core::LeafSet &leaves);
Fault take(Input &in, std::vector<core::Record> &records);
Fault take(Input &in, std::vector<core::KeyStamp> &stamps);
Fault take(Input &in, core::TreeRoots &hashes);
Fault take(Input &in, core::LeafSet &leaves);
Fault take(Input &in, core::Refusal::Reason &reason);

/// The time to live of a write. 0 on the wire means that it has none.
void put(Output &out, const std::optional<qint64> &ttlMs);
Fault take(Input &in, std::optional<qint64> &ttlMs);
/// An empty byte string means a core::ClientWrite.
void put(Output &out, const core::Purpose &purpose);
Fault take(Input &in, core::Purpose &purpose);
/// 4 on the wire means that the write does not specify a durability.
void put(Output &out, const std::optional<core::Durability> &durability);
Fault take(Input &in, std::optional<core::Durability> &durability);
/// An empty byte string means that there is no version.
void put(Output &out, const std::optional<core::Version> &version);
Fault take(Input &in, std::optional<core::Version> &version);
/// An empty byte string means that there is no condition.
void put(Output &out, const std::optional<core::VersionSet> &versions);
Fault take(Input &in, std::optional<core::VersionSet> &versions);

/// The last row of the previous page. An empty byte string means that there is none.
void put(Output &out, const std::optional<QByteArray> &row);
Fault take(Input &in, std::optional<QByteArray> &row);
void put(Output &out, const std::vector<core::ListedKey> &rows);
Fault take(Input &in, std::vector<core::ListedKey> &rows);
void put(Output &out, const std::vector<core::ListedPrefix> &rows);
Fault take(Input &in, std::vector<core::ListedPrefix> &rows);
void put(Output &out, const std::vector<core::ChangedKey> &rows);
Fault take(Input &in, std::vector<core::ChangedKey> &rows);
void put(Output &out, const std::vector<core::Prepare> &rows);
Fault take(Input &in, std::vector<core::Prepare> &rows);
void put(Output &out, const std::vector<core::Promise> &rows);
Fault take(Input &in, std::vector<core::Promise> &rows);

/// The three fields of a retirement get the numbers after \a base.
void describeRetirement(Of<core::Retirement> auto &retirement, auto &&visit, int base)
{
    visit(base + 1, retirement.member);
    visit(base + 2, retirement.id);
    visit(base + 3, retirement.endedAt);
}

void describe(Of<core::Hello> auto &m, auto &&visit)
{
    visit(1, m.protocol);
    visit(2, m.clusterId);
    visit(3, Id{m.node});
    visit(4, m.generation);
    visit(5, m.bootId);
    visit(6, Bytes{m.advertisedHost, kHostBytesMax, hostFault});
    visit(7, m.apiPort);
    visit(8, m.clusterPort);
    visit(9, m.hasMembers);
    visit(10, m.keysAlone);
    visit(11, m.joins);
    visit(12, Bytes{m.programVersion, kVersionTextMax, textFault});
    visit(13, m.founders);
    visit(14, m.hasAgreed);
    visit(15, m.wanted);
    visit(16, m.memoryBytesMax);
    visit(17, Bytes{m.zone, base::limits::kZoneBytesMax, textFault});
    visit(18, List{m.linked, core::kLinkedMax});
    visit(19, List{m.runs, core::kRunsMax});
    visit(20, m.isRefused);
    describeRetirement(m.retirement, visit, 20);
    visit(24, m.watermark);
    const auto added = asAdded(visit);
    added(25, m.knownLevel);
    added(26, m.featureLevel);
    added(27, m.wallMs);
    added(28, Text{m.whyFenced, kReasonTextMax});
}

void describe(Of<core::Refusal> auto &m, auto &&visit)
{
    visit(1, m.reason);
    visit(2, Text{m.text, kReasonTextMax});
}

void describe(Of<base::api::RedisRefusal> auto &m, auto &&visit)
{
    constexpr qint64 kRefusalsMax = qint64{1} << 50; // The sum of all members must not overflow.
    visit(1, Bytes{m.kind, base::api::RedisRefusal::kKindBytesMax, textFault});
    visit(2, AtMost{m.count, kRefusalsMax});
}

void describe(Of<core::Heartbeat> auto &m, auto &&visit)
{
    visit(1, m.timing.sequence);
    visit(2, m.membership.tableHash);
    visit(3, m.clocks.clock);
    visit(4, m.clocks.wallMs);
    visit(5, m.timing.sentMs);
    visit(6, m.timing.echoMs);
    visit(7, m.timing.echoHeldMs);
    visit(8, m.space.keys);
    visit(9, m.space.bytes);
    visit(10, m.repair.caughtUp);
    visit(11, m.space.memoryUsedPermille);
    visit(12, m.repair.mayLack);
    visit(13, m.timing.intervalMs);
    visit(14, m.repair.treeHash);
    visit(15, m.repair.holdings.upTo);
    visit(16, m.repair.holdings.members);
    visit(17, m.repair.holdings.watermark);
    visit(19, m.space.diskUsedPermille);
    visit(20, m.membership.replaceable);
    visit(21, m.health.problems);
    visit(22, m.placement.confirmed);
    visit(23, m.placement.isGivingAway);
    visit(24, m.space.diskFreeBytes);
    visit(26, m.clocks.isClockConfirmed);
    visit(27, m.clocks.isClockSteady);
    visit(28, m.routing.lastForwarded);
    visit(29, List{m.health.unreached, core::kLinkedMax});
    visit(30, List{m.health.slow, core::kLinkedMax});
    visit(31, m.api.requestsPerSecond);
    visit(32, m.api.meanLatencyUs);
    visit(33, m.api.redisPort);
    visit(34, List{m.routing.unreachable, base::limits::kMembersMax});
    visit(35, m.routing.homes);
    visit(36, AtMost{m.space.memory.valueBytes, kMemoryBytesMax});
    visit(37, AtMost{m.space.memory.historyBytes, kMemoryBytesMax});
    visit(38, AtMost{m.space.memory.deletedBytes, kMemoryBytesMax});
    describeRetirement(m.repair.retirement, visit, 38);
    visit(42, m.repair.consent.member);
    visit(43, m.repair.consent.downMs);
    visit(44, Text{m.api.tokenWarning, kReasonTextMax});
    const auto added = asAdded(visit);
    added(45, m.membership.featureLevel);
    added(46, m.repair.wasRetired);
    added(47, Text{m.api.doubtfulFile, kReasonTextMax});
    added(48, List{m.api.redisRefusals, base::api::kRedisRefusalKindsMax});
    added(49, m.repair.wantsEarlyPurge);
    added(50, Text{m.api.limitWarning, kReasonTextMax});
    added(51, List{m.routing.longAttempts, core::kLongAttemptsMax});
}

void describe(Of<core::Gossip> auto &m, auto &&visit)
{
    visit(1, List{m.members, kMemberRecordsMax});
    visit(2, m.isWholeTable);
    visit(3, List{m.forgotten, core::kForgottenMax});
}

void describe(Of<core::ProbeRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, Id{m.subject});
}

void describe(Of<core::ProbeReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, Id{m.subject});
    visit(3, m.isHeard);
}

void describe(Of<core::Push> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.records);
    visit(3, m.restores);
}

void describe(Of<core::PushAck> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.isStored);
    visit(3, AtMost{m.durability, core::Durability::Sync});
    visit(5, List{m.outbid, core::kPushRecordsMax});
}

void describe(Of<core::RootsRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
}

void describe(Of<core::RootsReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.roots);
    visit(3, m.caughtUp);
    visit(4, m.promise);
    visit(5, m.holdings.upTo);
    visit(6, m.holdings.members);
    visit(7, m.holdings.watermark);
    visit(8, m.mayLack);
    visit(9, m.greatestBallot.clock);
    visit(10, m.greatestBallot.writer);
    visit(11, m.heldUpTo);
}

void describe(Of<core::LeavesRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.partition);
}

void describe(Of<core::LeavesReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.partition);
    visit(3, m.leaves);
}

void describe(Of<core::StampsRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.partition);
    visit(3, m.leaves);
    visit(4, Bytes{m.after, kKeyBytesMax});
    visit(5, m.lacksAll);
}

void describe(Of<core::StampsReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.partition);
    visit(3, m.stamps);
    visit(4, Bytes{m.reached, kKeyBytesMax});
    visit(5, m.watermark);
    visit(6, m.records);
}

void describe(Of<core::FetchRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, List{m.keys, core::kFetchKeysMax});
    visit(3, m.onlyTombstones);
}

void describe(Of<core::FetchReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.records);
    visit(3, m.answeredKeys);
}

void describe(Of<core::WriteRequest> auto &write, auto &&visit)
{
    visit(1, Bytes{write.key, kKeyBytesMax, keyFault});
    visit(2, AtMost{write.kind, core::RecordKind::Tombstone});
    visit(3, Bytes{write.value, base::limits::kValueBytesMax});
    visit(4, Bytes{write.contentType, base::limits::kContentTypeBytesMax, textFault});
    visit(5, write.ttlMs);
    visit(6, AtMost{write.concern.kind, core::WriteConcern::Kind::Reachable});
    visit(7, AtMost{write.concern.count, kCountMax});
    visit(8, write.durability);
    visit(9, AtMost{write.timeoutMs, base::limits::kRequestTimeoutMsMax});
    visit(10, write.condition.ifMatch);
    visit(11, write.condition.ifNoneMatch);
    visit(12, write.purpose);
    visit(13, Bytes{write.function, core::kFunctionBytesMax, textFault});
    visit(15, List{write.arguments, core::kArgumentsMax});
    visit(18, AtMost{write.expiresAtMs, std::numeric_limits<qint64>::max()});
    visit(19, write.author.token);
    visit(20, Bytes{write.author.name, base::limits::kTokenNameBytesMax, textFault});
    visit(21, AtMost{write.effort, core::Effort::Long});
    visit(22, write.client);
}

void describe(Of<core::ForwardedGroup> auto &group, auto &&visit)
{
    visit(1, group.id);
    visit(2, List{group.writes, core::kGroupWritesMax});
}

void describe(Of<core::ForwardedWrite> auto &m, auto &&visit)
{
    visit(1, List{m.groups, core::kSharedMax});
    visit(2, m.clock);
}

void describe(Of<core::WriteOutcome> auto &outcome, auto &&visit)
{
    visit(1, AtMost{outcome.status, core::WriteOutcome::Status::Overloaded});
    visit(2, outcome.version.clock);
    visit(3, outcome.version.writer);
    visit(4, outcome.existed);
    visit(5, AtMost{outcome.durability, core::Durability::Sync});
    visit(6, AtMost{outcome.acked, kCountMax});
    visit(7, AtMost{outcome.required, kCountMax});
    visit(8, AtMost{outcome.replicas, kCountMax});
    visit(9, Text{outcome.detail, kReasonTextMax});
    visit(10, outcome.tag);
    visit(11, Bytes{outcome.reply, base::limits::kValueBytesMax});
    visit(12, outcome.records);
    const auto added = asAdded(visit);
    added(13, Bytes{outcome.notes, base::limits::kValueBytesMax});
    added(14, outcome.isBehindLongLock);
}

void describe(Of<core::GroupOutcome> auto &group, auto &&visit)
{
    visit(1, group.id);
    visit(2, List{group.outcomes, core::kGroupWritesMax});
}

void describe(Of<core::ForwardedOutcome> auto &m, auto &&visit)
{
    visit(1, List{m.groups, core::kSharedMax});
}

void describe(Of<core::CopyRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, Bytes{m.key, kKeyBytesMax, keyFault});
    visit(4, m.wantsRecord);
}

void describe(Of<core::CopyReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.copy.isHeld);
    visit(3, m.copy.stamp.version.clock);
    visit(4, m.copy.stamp.version.writer);
    visit(5, m.copy.stamp.contentHash);
    visit(6, AtMost{m.copy.kind, core::RecordKind::Tombstone});
    visit(7, m.copy.expiresAtMs);
    visit(8, m.copy.valueBytes);
    visit(9, m.copy.updatedAtMs);
    visit(11, m.hasLease);
    visit(12, m.clock);
    visit(13, m.isAccepted);
    visit(14, m.isStoring);
    visit(16, m.records);
}

void describe(Of<core::ClockRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.clock);
}

void describe(Of<core::ClockReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.clock);
}

void describe(Of<core::PrepareRequest> auto &m, auto &&visit)
{
    visit(1, m.prepares);
}

void describe(Of<core::PrepareReply> auto &m, auto &&visit)
{
    visit(1, m.promises);
    visit(2, m.clock);
}

void describe(Of<core::ListRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, Bytes{m.query.prefix, kKeyBytesMax});
    visit(3, Bytes{m.query.delimiter, kKeyBytesMax});
    visit(4, Bytes{m.query.from, kKeyBytesMax});
    visit(5, m.query.after);
    visit(6, AtMost{m.query.limit, base::limits::kPageKeysMax});
    visit(7, AtMost{m.query.order, core::Order::Descending});
    visit(8, m.hasValues);
    visit(9, m.query.partitions);
    visit(10, m.waitMs);
    visit(11, AtMost{m.pageBytesMax, base::limits::kValuePageBytesMax});
    visit(12, m.query.hasDead);
    visit(13, m.query.hasHidden);
    visit(14, m.query.hasExpired);
    asAdded(visit)(15, m.query.hasLocked);
    asAdded(visit)(16, m.view);
    asAdded(visit)(17, m.token);
    asAdded(visit)(18, m.earlierView);
    asAdded(visit)(19, m.earlierMark);
    asAdded(visit)(20, Bytes{m.query.part.root, base::limits::kValueBytesMax});
    asAdded(visit)(21, Bytes{m.query.part.rootType, base::limits::kContentTypeBytesMax});
    asAdded(visit)(22, m.query.part.from);
    asAdded(visit)(23, m.query.part.isWhole);
}

void describe(Of<core::ListReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.isAnswered);
    visit(3, m.page.listing.keys);
    visit(4, m.page.listing.prefixes);
    visit(5, m.page.listing.hasMore);
    visit(6, m.page.listing.totalEstimate);
    visit(7, m.page.boot);
    visit(8, m.page.seq);
    visit(9, m.page.values);
    asAdded(visit)(11, AtMost{m.viewEnd, core::ListReply::ViewEnd::NoMemory});
}

void describe(Of<core::ViewRequest> auto &m, auto &&visit)
{
    visit(1, m.view);
    visit(2, AtMost{m.step, core::ViewRequest::Step::Drop});
    visit(3, m.token);
    visit(4, Bytes{m.key, kKeyBytesMax});
    visit(5, m.partitions);
    visit(6, m.reader);
    visit(7, AtMost{m.holdMs, base::limits::kRequestTimeoutMsMax});
    visit(8, m.wallMs);
    visit(9, m.records);
}

void describe(Of<core::ViewReply> auto &m, auto &&visit)
{
    visit(1, m.view);
    visit(2, AtMost{m.step, core::ViewRequest::Step::Drop});
    visit(3, m.isDone);
    visit(4, m.wallMs);
    visit(5, AtMost{m.restMs, base::limits::kTtlMsMax});
    visit(6, m.mark);
    visit(7, List{m.slotKeys, core::ViewReply::kSlotsMax});
    visit(8, m.records);
}

void describe(Of<core::LeaseRequest> auto &m, auto &&visit)
{
    visit(1, m.sentMs);
}

void describe(Of<core::LeaseStatus> auto &m, auto &&visit)
{
    visit(1, m.grantedMs);
    visit(2, List{m.late, base::limits::kMembersMax});
    visit(3, List{m.excluded, base::limits::kMembersMax});
}

void describe(Of<core::RevokedTokens> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, List{m.tokens, core::kRevokedTokensMax});
}

void describe(Of<core::RevokedTokensKept> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.hasDisk);
}

void describe(Of<core::CompactionRequest> auto &m, auto &&visit)
{
    visit(1, m.erasure);
    const auto added = asAdded(visit);
    added(2, Bytes{m.keys.name, base::limits::kKeyBytesMax});
    added(3, m.keys.isPrefix);
}

void describe(Of<core::CompactionReply> auto &m, auto &&visit)
{
    visit(1, m.erasure);
    visit(2, m.hasEnded);
    visit(3, Bytes{m.fault, core::CompactionReply::kFaultBytesMax});
}

void describe(Of<core::Layout> auto &m, auto &&visit)
{
    describeLayout(m, visit, 0, 8);
}

void describe(Of<core::ChangesRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.run);
    visit(3, m.seq);
    visit(4, m.sinceNs);
    visit(5, m.partitions);
    visit(6, m.mayWait);
}

void describe(Of<core::ChangesReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, m.nowNs);
    visit(3, Id{m.run});
    visit(4, m.seq);
    visit(5, m.changes);
    visit(6, m.hasMore);
    visit(7, m.isLost);
    asAdded(visit)(8, Bytes{m.effects, core::kChangesMax});
}

void describe(Of<core::Opaque> auto &m, auto &&visit)
{
    visit(1, Bytes{m.bytes, core::kFrameBytesMax});
}

void describe(Of<core::NotesRequest> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, List{m.bodies, core::kNotesMax});
    visit(3, List{m.missedTopics, core::kNotesMax});
    visit(4, m.hasMissedOthers);
}

void describe(Of<core::NotesReply> auto &m, auto &&visit)
{
    visit(1, m.id);
    visit(2, List{m.answers, core::kNotesMax});
}

} // namespace dynakv::cluster::cbor
