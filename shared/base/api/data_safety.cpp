// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/data_safety.h"

#include <QLocale>

#include <algorithm>

namespace dynakv::base::api {
namespace {

constexpr qint64 kPartitions = 256;

QByteArray allKeysAre(qint64 count)
{
    return count == 1   ? "The only key is"
           : count == 2 ? "Both keys are"
                        : "All " + QLocale(QLocale::English).toString(count).toUtf8() + " keys are";
}

bool missesWrites(const MemberStatus &member)
{
    return std::ranges::any_of(member.problems, [](const MemberProblem &each) {
        return each.code == "file_broken" || each.code == "behind";
    });
}

/// Returns whether \a member has a full disk and other data than \a peer. One of the two must be
/// the answering node.
bool isFullAndDiffers(const MemberStatus &member, const MemberStatus &peer)
{
    const MemberStatus &compared = member.isSelf ? peer : member;
    return std::ranges::count(member.problems, QByteArray("disk_full"), &MemberProblem::code) > 0 &&
           peer.state == "alive" &&
           (member.keys != peer.keys || member.bytes != peer.bytes ||
            compared.partitionsEqual.value_or(kPartitions) < kPartitions);
}

/// Returns why \a member does not count as a full copy. Empty if it does.
QByteArray whyIncomplete(const MemberStatus &member, const MemberStatus &self)
{
    if (member.state == "down")
        return "is down. Start it again; it then catches up by itself.";
    if (missesWrites(member))
        return "does not store new writes in time.";
    if (isFullAndDiffers(member, self))
        return "has a full disk, and may lack new writes.";
    if (member.mayLack || member.state == "joining" || member.hintsPending.value_or(0) > 0 ||
        member.areHintsDropped)
        return "is being brought up to date.";
    return {};
}

QByteArray shareText(qint64 copies, qint64 nodes)
{
    if (nodes == 1)
        return "one node only";
    const QByteArray all = QByteArray::number(nodes) + " nodes";
    if (copies < nodes)
        return QByteArray::number(copies) + " of " + all;
    return nodes == 2 ? "both nodes" : "all " + all;
}

QByteArray hostOf(const MemberStatus &member)
{
    return member.address.first(std::max<qsizetype>(member.address.lastIndexOf(':'), 0));
}

} // namespace

DataSafety dataSafetyOf(const ClusterStatus &status)
{
    const auto self = std::ranges::find(status.members, true, &MemberStatus::isSelf);
    if (status.state != "ready" || self == status.members.end() || !self->keys)
        return {DataSafety::Level::Unknown, "The node in use is not ready.", {status.detail}, {}};
    const auto hasMore = [&self](const MemberStatus &peer) {
        return isFullAndDiffers(*self, peer);
    };
    if (missesWrites(*self) || std::ranges::any_of(status.members, hasMore))
        return {DataSafety::Level::AtRisk, "The node in use may lack new writes.", {}, {}};
    DataSafety safety{DataSafety::Level::Safe, {}, {}, {}};
    const auto lower = [&safety](DataSafety::Level level, const QByteArray &reason) {
        safety.level = std::max(safety.level, level);
        safety.reasons.push_back(reason);
    };
    qint64 nodes = 1;
    qint64 copies = 1;
    bool isOneMachine = true;
    for (const MemberStatus &member : status.members) {
        if (member.isSelf || member.state == "left")
            continue;
        ++nodes;
        isOneMachine = isOneMachine && hostOf(member) == hostOf(*self);
        const QByteArray why = whyIncomplete(member, *self);
        if (!why.isEmpty()) {
            lower(DataSafety::Level::AtRisk, member.address + ' ' + why);
            continue;
        }
        if (!member.comparedMs || !member.partitionsEqual) {
            lower(DataSafety::Level::Unknown,
                  member.address + " was not compared yet. This takes up to half a minute.");
            continue;
        }
        ++copies;
        const qint64 agoMs = std::max<qint64>(status.timeMs - *member.comparedMs, 0);
        safety.comparedAgoMs = std::max(safety.comparedAgoMs.value_or(0), agoMs);
        if (*member.partitionsEqual < kPartitions)
            lower(DataSafety::Level::Repaired,
                  member.address + " differed in " +
                      QByteArray::number(kPartitions - *member.partitionsEqual) +
                      " of 256 parts, and was repaired.");
    }
    if (nodes == 1)
        lower(DataSafety::Level::AtRisk, "If its disk fails, they are lost. Start a second node.");
    else if (isOneMachine)
        lower(DataSafety::Level::Safe, "All nodes run on one machine. If it fails, all are gone.");
    if (safety.level == DataSafety::Level::Unknown)
        safety.comparedAgoMs.reset(); // Not all were.
    if (*self->keys == 0)
        safety.headline = "There are no keys yet.";
    else if (safety.level == DataSafety::Level::Repaired)
        safety.headline = "The nodes had small differences, which were repaired.";
    else if (safety.level == DataSafety::Level::Unknown)
        safety.headline = "The nodes are being compared.";
    else
        safety.headline = allKeysAre(*self->keys) + " on " + shareText(copies, nodes) + '.';
    return safety;
}

} // namespace dynakv::base::api
