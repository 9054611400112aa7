// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/data_safety.h"

#include "shared/base/api/amount_text.h"

#include <QByteArrayList>
#include <QLocale>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>

namespace dynakv::base::api {
namespace {

using Reason = DataSafety::Reason;

QByteArray allKeysAre(qint64 count)
{
    return count == 1   ? "The only key is"
           : count == 2 ? "Both keys are"
                        : "All " + QLocale(QLocale::English).toString(count).toUtf8() + " keys are";
}

bool missesWrites(const MemberStatus &member)
{
    return member.has("file_broken") || member.has("behind");
}

bool isFull(const MemberStatus &member)
{
    return member.has("disk_full") || member.has("memory_full");
}

/// Returns whether \a member is up, but has no connection to the answering node.
bool isUnreached(const MemberStatus &member)
{
    return !member.isSelf && !member.rttMs && member.has("connection_broken");
}

/// Returns whether \a member is full and has other data than \a peer. One of the two must be
/// the answering node.
bool isFullAndDiffers(const MemberStatus &member, const MemberStatus &peer)
{
    const MemberStatus &compared = member.isSelf ? peer : member;
    return isFull(member) && peer.state == "alive" &&
           (member.keys != peer.keys || member.bytes != peer.bytes ||
            compared.partitionsEqual.value_or(kPartitions) < kPartitions);
}

/// Returns why \a member does not count as a full copy, or nothing if it does.
std::optional<Reason> whyIncomplete(const ClusterStatus &status, const MemberStatus &member,
                                    bool hasLackedSpace)
{
    const auto because = [&member](Reason::Code code, const char *text) {
        return Reason{code, member.address + ' ' + text};
    };
    if (isBeingReplaced(status, member) && status.self().has("no_majority"))
        return because(Reason::Code::Replaced,
                       "was lost. Without a majority, the new node at its address takes its place "
                       "only after `dynakv forget down --force`.");
    if (isBeingReplaced(status, member))
        return because(Reason::Code::Replaced,
                       "was lost. The new node at its address takes its place after a minute.");
    if (member.state == "down")
        return because(
            Reason::Code::Down,
            "is down. If its process has ended, start it again; it then catches up by itself.");
    if (isUnreached(member))
        return because(Reason::Code::Unreached,
                       "cannot be checked from the node in use. Ask a node that reaches it.");
    if (missesWrites(member))
        return because(Reason::Code::Behind, "does not store new writes in time.");
    if (hasLackedSpace)
        return because(Reason::Code::Behind, "is full, and may lack new writes.");
    if (member.mayLack || member.state == "joining" || member.hintsPending.value_or(0) > 0 ||
        member.areHintsDropped)
        return because(Reason::Code::Behind, "is being brought up to date.");
    return std::nullopt;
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

Reason oneMachineReason()
{
    return {Reason::Code::OneMachine, "All nodes run on one machine. If it fails, all are gone."};
}

bool isOneMachine(const ClusterStatus &status, const MemberStatus &self)
{
    return std::ranges::all_of(status.members, [&self](const MemberStatus &each) {
        return each.state == "left" || hostOf(each) == hostOf(self);
    });
}

qint64 countNodes(const ClusterStatus &status)
{
    return std::ssize(status.members) -
           std::ranges::count(status.members, "left", &MemberStatus::state);
}

/// Returns the first addresses of the members that \a isWanted selects. Empty if there is none.
template <typename Predicate>
QByteArray addressesOf(const ClusterStatus &status, Predicate isWanted)
{
    constexpr qsizetype shownMax = 3;
    QByteArrayList all;
    for (const MemberStatus &member : status.members) {
        if (std::invoke(isWanted, member))
            all.append(member.address);
    }
    const qsizetype more = all.size() - shownMax;
    return all.mid(0, shownMax).join(", ") +
           (more > 0 ? " and " + QByteArray::number(more) + " more" : QByteArray());
}

/// With a layout, members have different keys, and the answering node compares only its own
/// partitions. So counts of keys and comparisons say nothing about the whole cluster.
DataSafety safetyWithLayout(const ClusterStatus &status, const MemberStatus &self)
{
    const qint64 nodes = countNodes(status);
    const qint64 target = std::min(status.placement.copies, nodes);
    const qint64 up = status.placement.copiesUp;
    DataSafety safety{DataSafety::Level::AtRisk, {}, {}, {}};
    for (const MemberStatus &member : status.members) {
        const auto why = whyIncomplete(status, member, isFull(member));
        if (member.partitions > 0 && why)
            safety.reasons.push_back(*why);
    }
    if (up == 0) {
        safety.headline = "Some keys are on no node that answers.";
    } else if (up < target && std::ranges::any_of(status.members, isUnreached)) {
        safety.headline = "Some keys may be on only " + shareText(up, nodes) + '.';
    } else if (up < target) {
        safety.headline = "Some keys are on only " + shareText(up, nodes) + '.';
        if (up > 1 && std::ranges::any_of(status.members, missesWrites))
            safety.headline += " New writes may be on fewer.";
    } else if (!safety.reasons.empty()) {
        safety.headline = "Some keys may be on fewer than " + countText(target, "node") + '.';
    } else {
        safety.level = DataSafety::Level::Safe;
        safety.headline =
            target < nodes
                ? QByteArray(QByteArray::number(target) + " copies of each key, across " +
                             countText(nodes, "node") + '.')
                : QByteArray("All keys are on " + shareText(target, nodes) + '.');
    }
    if (isOneMachine(status, self))
        safety.reasons.push_back(oneMachineReason());
    return safety;
}

/// Says what is not placed as it should be, although nothing moves and all members are up.
QByteArray unplacedText(const ClusterStatus &status)
{
    if (!status.isSpread())
        return {};
    qint64 places = 0;
    for (const MemberStatus &member : status.members)
        places += member.partitions;
    if (places < kPartitions * std::min(status.placement.copies, countNodes(status))) {
        const QByteArray joining =
            addressesOf(status, [](const MemberStatus &each) { return each.state == "joining"; });
        if (!joining.isEmpty())
            return "Some copies are missing until " + joining + " has joined.";
        return "Some copies are missing. If that stays so, no node has space for them: add one.";
    }
    const QByteArray leaving = addressesOf(
        status, [](const MemberStatus &each) { return each.isGivingAway && each.partitions > 0; });
    if (!leaving.isEmpty())
        return "The partitions of " + leaving +
               " have not moved yet. If that stays so, check disk and memory of all nodes.";
    const QByteArray unused = addressesOf(status, [](const MemberStatus &each) {
        return each.state == "alive" && !each.isGivingAway && each.partitions == 0;
    });
    return unused.isEmpty() ? unused
                            : "No partitions are on " + unused +
                                  ". If that stays so, check disk and memory there.";
}

/// Says what moves wait for. The \a busy members may themselves wait for one that has a fault.
QByteArray waitingText(const ClusterStatus &status, const QByteArray &busy)
{
    const auto having = [&status](const char *problem) {
        return addressesOf(status, [problem](const auto &each) { return each.has(problem); });
    };
    if (const QByteArray broken = having("file_broken"); !broken.isEmpty())
        return " This waits until you repair the disk of " + broken +
               ", or stop and forget that node.";
    if (!having("connection_broken").isEmpty())
        return " This waits until all nodes reach each other.";
    return " Waiting for " + busy + '.' +
           (std::ranges::count_if(status.members, isFull) > 1
                ? " If this lasts, delete keys or give the full nodes more space."
                : "");
}

} // namespace

DataSafety dataSafetyOf(const ClusterStatus &status)
{
    const auto self = std::ranges::find(status.members, true, &MemberStatus::isSelf);
    if (status.state != "ready" || self == status.members.end() || !self->keys)
        return {DataSafety::Level::Unknown,
                "The node in use is not ready.",
                {{Reason::Code::NotReady, status.detail}},
                {}};
    const QByteArray importing =
        addressesOf(status, [](const MemberStatus &each) { return each.has("importing"); });
    if (!importing.isEmpty())
        return {DataSafety::Level::AtRisk,
                "Some keys are not in the cluster yet.",
                {{Reason::Code::Importing, "The import of " + importing + " has not ended."}},
                {}};
    if (status.isSpread() && countNodes(status) > 1)
        return safetyWithLayout(status, *self);
    const auto hasMore = [&self](const MemberStatus &peer) {
        return isFullAndDiffers(*self, peer);
    };
    if (missesWrites(*self) || std::ranges::any_of(status.members, hasMore))
        return {DataSafety::Level::AtRisk, "The node in use may lack new writes.", {}, {}};
    DataSafety safety{DataSafety::Level::Safe, {}, {}, {}};
    const auto lower = [&safety](DataSafety::Level level, const Reason &reason) {
        safety.level = std::max(safety.level, level);
        safety.reasons.push_back(reason);
    };
    const qint64 nodes = countNodes(status);
    qint64 copies = 1;
    for (const MemberStatus &member : status.members) {
        if (member.isSelf || member.state == "left")
            continue;
        const auto why = whyIncomplete(status, member, isFullAndDiffers(member, *self));
        if (why) {
            lower(DataSafety::Level::AtRisk, *why);
            continue;
        }
        if (!member.comparedMs || !member.partitionsEqual) {
            lower(DataSafety::Level::Unknown,
                  {Reason::Code::NotCompared,
                   member.address + " was not compared yet. This takes up to half a minute."});
            continue;
        }
        ++copies;
        const qint64 agoMs = std::max<qint64>(status.timeMs - *member.comparedMs, 0);
        safety.comparedAgoMs = std::max(safety.comparedAgoMs.value_or(0), agoMs);
        if (*member.partitionsEqual < kPartitions)
            lower(DataSafety::Level::Repaired,
                  {Reason::Code::Repaired,
                   member.address + " differed in " +
                       QByteArray::number(kPartitions - *member.partitionsEqual) +
                       " of 256 parts, and was repaired."});
    }
    if (nodes == 1)
        lower(DataSafety::Level::AtRisk,
              {Reason::Code::OneNode, "If its disk fails, they are lost. Start a second node."});
    else if (isOneMachine(status, *self))
        lower(DataSafety::Level::Safe, oneMachineReason());
    if (safety.level == DataSafety::Level::Unknown)
        safety.comparedAgoMs.reset(); // Not all were.
    if (*self->keys == 0)
        safety.headline = copies < nodes && safety.level == DataSafety::Level::AtRisk
                              ? "The node in use has no keys."
                              : "There are no keys yet.";
    else if (safety.level == DataSafety::Level::Repaired)
        safety.headline = "The nodes had small differences, which were repaired.";
    else if (safety.level == DataSafety::Level::Unknown)
        safety.headline = "The nodes are being compared.";
    else if (std::ranges::any_of(status.members, isUnreached))
        safety.headline =
            allKeysAre(*self->keys) + " on at least " + shareText(copies, nodes) + '.';
    else
        safety.headline = allKeysAre(*self->keys) + " on " + shareText(copies, nodes) + '.';
    return safety;
}

QByteArray whyCopiesAreMissing(const ClusterStatus &status)
{
    const DataSafety safety = dataSafetyOf(status);
    const bool isSingle = countNodes(status) == 1 && status.state == "ready";
    if (!isSingle && safety.level > DataSafety::Level::Repaired) {
        QByteArray text = safety.headline;
        for (const Reason &reason : safety.reasons) {
            if (reason.code != Reason::Code::OneMachine)
                text += ' ' + reason.text;
        }
        return text;
    }
    // A node that has just stopped counts as alive for some seconds. If the keys are spread, the
    // count of copies has left it out already.
    const QByteArray silent = addressesOf(status, [&status](const MemberStatus &each) {
        return !status.isSpread() && !each.isSelf && each.state != "left" &&
               (each.state != "alive" || !each.rttMs);
    });
    return silent.isEmpty() ? silent : "There is no answer from " + silent + '.';
}

bool isBeingReplaced(const ClusterStatus &status, const MemberStatus &lost)
{
    return lost.state == "down" && std::ranges::any_of(status.members, [&lost](const auto &each) {
               return each.state == "joining" && each.address == lost.address;
           });
}

QByteArray capacityText(const ClusterStatus &status)
{
    const PlacementStatus &placement = status.placement;
    if (!placement.capacity ||
        placement.capacity->maxBytes <= 0) // A full disk is reported as a problem.
        return {};
    // A percentage, because members tell only which share of their memory they use.
    const double share = static_cast<double>(placement.capacity->usedBytes) /
                         static_cast<double>(placement.capacity->maxBytes);
    QByteArray text = share > 1
                          ? QByteArray("A member has no space for more data.")
                          : "The data uses " + QByteArray::number(std::ceil(100 * share), 'f', 0) +
                                " % of " + sizeText(placement.capacity->maxBytes) + '.';
    if (status.isSpread() && placement.full > 0)
        return text + " No values fit into " + QByteArray::number(placement.full) +
               " of 256 partitions. Add a node.";
    if (countNodes(status) <= placement.copies)
        return text; // Every node has all data, so there is nothing to take over.
    if (placement.copiesUp < placement.copies && placement.capacity->survivesLoss)
        return text; // There is space, but another loss may take the last copy of a key.
    return text + (placement.capacity->survivesLoss
                       ? " If a node is lost, the others can take over its data."
                       : " If a node is lost, the others have no space for its data. Add one.");
}

QByteArray layoutText(const ClusterStatus &status)
{
    if (!status.isSpread())
        return {};
    qint64 least = kPartitions;
    qint64 most = 0;
    std::map<QByteArray, qint64> zones;
    for (const MemberStatus &member : status.members) {
        if (member.state == "left")
            continue;
        least = std::min(least, member.partitions);
        most = std::max(most, member.partitions);
        if (!member.zone.isEmpty())
            ++zones[member.zone];
    }
    QByteArrayList names;
    for (const auto &[zone, nodes] : zones)
        names.append(zone + " (" + countText(nodes, "node") + ')');
    return "Each node has " + (least < most ? QByteArray::number(least) + " to " : QByteArray()) +
           QByteArray::number(most) + " of 256 partitions." +
           (names.isEmpty() ? QByteArray() : " Zones: " + names.join(", ") + '.');
}

QByteArray movesText(const ClusterStatus &status)
{
    const PlacementStatus &placement = status.placement;
    const QByteArray down = addressesOf(status, [&status](const MemberStatus &each) {
        return each.state == "down" && !isBeingReplaced(status, each);
    });
    const QByteArray busy = addressesOf(status, &MemberStatus::holdsMovesBack);
    if (placement.moving == 0 && !down.isEmpty()) {
        return countNodes(status) <= placement.copies
                   ? QByteArray()
                   : "Partitions cannot move until you start or forget " + down + '.';
    }
    const QByteArray waiting = waitingText(status, busy);
    if (placement.moving == 0)
        return busy.isEmpty() ? unplacedText(status)
                              : QByteArray("Partitions have to move." + waiting);
    const QByteArray text =
        "Moving " + QByteArray::number(placement.moving) + " of 256 partitions.";
    if (!down.isEmpty())
        return text + " This waits until you start or forget " + down + '.';
    return busy.isEmpty() ? text : QByteArray(text + waiting);
}

} // namespace dynakv::base::api
