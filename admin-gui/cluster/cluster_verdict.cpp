// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_state.h"

#include "admin-gui/connection/member_model.h"
#include "admin-gui/widgets/display_text.h"
#include "shared/base/api/data_safety.h"

#include <QMap>

#include <algorithm>

/// The headline of the Cluster page, and its causes.
namespace dynakv::admin {
namespace {

using base::api::ClusterStatus;
using base::api::MemberStatus;
using Level = Verdict::Level;

/// Returns `a`, `a and b`, or `a, b, c and 2 more`.
QString shortListOf(QStringList names)
{
    constexpr qsizetype shownMax = 3;
    if (names.size() > shownMax + 1)
        names = names.first(shownMax) << tr("%1 more").arg(names.size() - shownMax);
    const QString last = names.takeLast();
    return names.isEmpty() ? last : tr("%1 and %2").arg(names.join(u", "), last);
}

/// Adds a cause. The first cause of the highest level gives the headline.
void addCause(Verdict &verdict, Level level, const QString &headline, const QString &cause)
{
    if (level > verdict.level) {
        verdict.level = level;
        verdict.headline = headline;
    }
    if (!cause.isEmpty())
        verdict.causes += cause;
}

void addOutage(Verdict &verdict, const ClusterStatus &status)
{
    const PartitionStates states = partitionStatesOf(status);
    const auto shareOf = [&states](Copies state) {
        return (100 * std::ranges::count(states, state) + kPartitions - 1) / kPartitions;
    };
    const auto lacking = shareOf(Copies::NoMajority);
    const auto lost = shareOf(Copies::None);
    // A node without a majority of all members turns Redis clients away, whatever their keys.
    const QString redis = lacking == 100 || 2 * countUp(status.members) <= countAll(status.members)
                              ? tr("Redis clients are not served.")
                              : tr("Redis clients are not served for these keys.");
    if (lost > 0)
        addCause(verdict, Level::Outage, tr("Outage: %1 % of the data cannot be reached").arg(lost),
                 lacking > 0
                     ? tr("Locks, counters and conditional writes fail for another %1 %. %2")
                           .arg(lacking)
                           .arg(redis)
                     : redis);
    else if (lacking > 0)
        addCause(verdict, Level::Outage,
                 tr("Outage: locks, counters and conditional writes fail for %1")
                     .arg(lacking == 100 ? tr("all data") : tr("%1 % of the data").arg(lacking)),
                 tr("%1 Plain REST requests work, but reads may be out of date.").arg(redis));
}

/// Returns whether a member is down.
bool addDownMembers(Verdict &verdict, const ClusterStatus &status)
{
    QStringList down;
    bool isReplaced = false;
    for (const MemberStatus &member : status.members) {
        if (member.state == "down")
            down += displayKey(member.address);
        isReplaced |= isBeingReplaced(status, member);
    }
    down.sort();
    if (down.size() == 1 && isReplaced)
        addCause(verdict, Level::Warning, tr("1 node is down. All data is available"),
                 tr("%1 was lost. The new node at its address takes its place after a minute.")
                     .arg(down[0]));
    else if (down.size() == 1)
        addCause(
            verdict, Level::Warning, tr("1 node is down. All data is available"),
            tr("%1 is down. Start it again, or forget it if it is lost permanently.").arg(down[0]));
    else if (down.size() > 1)
        addCause(verdict, Level::Warning,
                 tr("%1 nodes are down. All data is available").arg(down.size()),
                 tr("%1 are down. Start them again.").arg(shortListOf(down)));
    return !down.isEmpty();
}

/// Returns whether a connection has this \a state.
bool addLinks(Verdict &verdict, const ClusterStatus &status, NodeLink::State state)
{
    QStringList pairs;
    for (const NodeLink &link : linksOf(status, false))
        if (link.state == state)
            pairs += tr("%1 ↔ %2").arg(addressOf(status, link.one), addressOf(status, link.other));
    if (pairs.isEmpty())
        return false;
    const QString word = state == NodeLink::State::Broken ? tr("broken") : tr("slow");
    addCause(
        verdict, Level::Warning,
        tr("%1 %2. All data is available")
            .arg(displayCount(pairs.size(), tr("1 connection is"), tr("%1 connections are")), word),
        tr("The connection is %1: %2. Check the network.").arg(word, shortListOf(pairs)));
    return true;
}

bool isWaitingForData(const MemberStatus &member)
{
    return member.state == "alive" && member.partitions == 0 && !member.isGivingAway;
}

void addMoves(Verdict &verdict, const ClusterStatus &status)
{
    QStringList receivers;
    for (const QByteArray &id : receiversOf(status))
        receivers += addressOf(status, id);
    // Each move waits for its members. That is worth saying only if one of them has a problem.
    const QString text = receivers.isEmpty() || !problemsOf(status).empty()
                             ? displayKey(movesText(status))
                             : tr("Moving %1 of 256 partitions to %2.")
                                   .arg(status.placement.moving)
                                   .arg(shortListOf(receivers));
    if (!text.isEmpty())
        addCause(verdict, Level::Busy, tr("Data is moving between nodes. All data is available"),
                 text);
}

/// Adds one line for each kind of problem, except for the \a explained ones.
void addProblems(Verdict &verdict, const ClusterStatus &status, const QByteArrayList &explained)
{
    QMap<QByteArray, QByteArrayList> details; // By the code.
    for (const base::api::MemberProblem &problem : problemsOf(status))
        if (!explained.contains(problem.code))
            details[problem.code] += problem.detail;
    for (const auto [code, all] : details.asKeyValueRange()) {
        const QString more =
            all.size() == 1
                ? QString()
                : u' ' + displayCount(all.size() - 1, tr("This also affects 1 other node."),
                                      tr("This also affects %1 other nodes."));
        const bool isPassing = code == "not_ready";
        addCause(verdict, isPassing ? Level::Busy : Level::Warning,
                 isPassing ? tr("A node is joining or leaving")
                           : displayCount(all.size(), tr("1 node needs attention"),
                                          tr("%1 nodes need attention")),
                 displayKey(all.first()) + u'.' + more);
    }
}

} // namespace

Verdict verdictOf(const ClusterStatus &status)
{
    Verdict verdict{Level::Good, tr("All is well. %1")
                                     .arg(displayCount(countUp(status.members), tr("1 node is up"),
                                                       tr("%1 nodes are up")))};
    addOutage(verdict, status);
    const bool isAnyDown = addDownMembers(verdict, status);
    const bool isMoving = status.placement.moving > 0;
    QByteArrayList explained;
    if (isAnyDown)
        explained << "down"
                  << "no_majority";
    if (addLinks(verdict, status, NodeLink::State::Broken))
        explained << "connection_broken";
    if (addLinks(verdict, status, NodeLink::State::Slow))
        explained << "connection_slow";
    if (isMoving)
        explained << "copies_missing";
    if (isMoving || !isAnyDown)
        addMoves(verdict, status);
    else if (status.placement.step > 0 && std::ranges::any_of(status.members, isWaitingForData))
        verdict.causes += tr("New nodes get their data when all nodes are up.");
    addProblems(verdict, status, explained);
    return verdict;
}

} // namespace dynakv::admin
