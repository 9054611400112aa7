// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/key_hash.h"
#include "daemon/core/replication/voting/homes.h"
#include "tests/sim/support/sim_cluster.h"

#include <QDebug>

#include <algorithm>
#include <numeric>
#include <optional>
#include <vector>

/// Questions and steps that several tests of simulated clusters share.
namespace dynakv::sim {

/// Returns what \a node reports about the member \a id. If it does not know it, the result has the
/// id 0.
inline core::MemberView memberSeenBy(const SimCluster &cluster, int node, core::NodeId id)
{
    for (const core::MemberView &member : cluster.view(node).members) {
        if (member.id == id)
            return member;
    }
    return {};
}

/// Returns nothing if \a node does not know \a id.
inline std::optional<core::MemberState> stateSeenBy(const SimCluster &cluster, int node,
                                                    core::NodeId id)
{
    const core::MemberView member = memberSeenBy(cluster, node, id);
    return member.id == id ? std::optional(member.state) : std::nullopt;
}

/// Waits up to \a maxMs and returns whether \a node sees the member \a id in \a state.
inline bool waitForState(SimCluster &cluster, int node, core::NodeId id, core::MemberState state,
                         qint64 maxMs)
{
    return cluster.runUntil(maxMs, [&] { return stateSeenBy(cluster, node, id) == state; });
}

/// Returns the key `k` with a number.
inline QByteArray keyOf(int number)
{
    return "k" + QByteArray::number(number);
}

inline core::WriteRequest renewalOf(const QByteArray &key, qint64 ttlMs = 3'600'000)
{
    core::WriteRequest write{.key = key, .ttlMs = ttlMs, .concern = core::kDefaultWriteConcern};
    updates::makeRenewal(write);
    return write;
}

inline core::WriteRequest additionOf(const QByteArray &key, const updates::Addition &addition = {1})
{
    core::WriteRequest write{.key = key, .concern = core::kDefaultWriteConcern};
    updates::makeAddition(write, addition);
    return write;
}

/// Returns the home of \a key in a healthy cluster in which each node has it.
inline int homeOf(const SimCluster &cluster, const QByteArray &key)
{
    const auto rank = [&](int node) {
        return core::Homes::rankOf(core::slotOf(key).partition, cluster.idOf(node));
    };
    int home = 0;
    for (int node = 1; node < cluster.count(); ++node)
        home = rank(node) > rank(home) ? node : home;
    return home;
}

/// Returns the value of \a key on \a node, "(none)" or "(deleted)".
inline QByteArray valueOn(const SimCluster &cluster, int node, const QByteArray &key)
{
    const auto record = cluster.records(node).find(key);
    if (!record)
        return "(none)";
    return record->kind == core::RecordKind::Tombstone ? QByteArray("(deleted)") : record->value;
}

/// Returns whether \a node knows that its cluster has forgotten it, or that it has left.
inline bool isForgotten(const SimCluster &cluster, int node)
{
    return cluster.view(node).readiness == core::Readiness::Left;
}

/// @name Answers to a write
/// A write without an answer counts as Failed.
/// @{

/// Waits up to 5 s for the answer, in steps of 50 ms.
inline core::WriteOutcome outcomeOf(SimCluster &cluster, std::size_t write)
{
    cluster.runUntil(5000, [&] { return cluster.result(write).isAnswered; });
    return cluster.result(write).outcome;
}

/// Waits up to 5 s and stops in the millisecond of the answer.
inline core::WriteOutcome outcomeAtOnce(SimCluster &cluster, std::size_t write)
{
    for (int ms = 0; ms < 5000 && !cluster.result(write).isAnswered; ++ms)
        cluster.run(1);
    return cluster.result(write).outcome;
}

/// Runs for \a ms, whenever the answer comes.
inline core::WriteOutcome outcomeAfter(SimCluster &cluster, qint64 ms, std::size_t write)
{
    cluster.run(ms);
    return cluster.result(write).outcome;
}

/// Waits up to 5 s for the answer to a read. Without one, the status is NotReady.
inline core::ReadOutcome readOutcomeOf(SimCluster &cluster, std::size_t read)
{
    cluster.runUntil(5000, [&] { return cluster.readResult(read).isAnswered; });
    return cluster.readResult(read).outcome;
}

inline WriteStatus statusOf(SimCluster &cluster, std::size_t write)
{
    return outcomeOf(cluster, write).status;
}

inline WriteStatus statusAfter(SimCluster &cluster, qint64 ms, std::size_t write)
{
    return outcomeAfter(cluster, ms, write).status;
}

inline bool succeeds(SimCluster &cluster, std::size_t write)
{
    return statusOf(cluster, write) == WriteStatus::Done;
}
/// @}

/// Sends an operator's request to \a node and waits up to \a maxMs for the answer. Without one, the
/// result has the status UnknownMember.
inline core::OperatorOutcome operatorOutcomeOf(SimCluster &cluster, int node,
                                               const core::OperatorRequest &request, qint64 maxMs)
{
    const std::size_t operation = cluster.beginOperation(node, request);
    cluster.runUntil(maxMs, [&] { return cluster.operationOutcome(operation).has_value(); });
    return cluster.operationOutcome(operation).value_or(
        core::OperatorOutcome{OperatorStatus::UnknownMember, "there was no answer"});
}

inline constexpr core::NodeId kAllDown = 0; ///< For forget(): all members that are down.

/// Lets the cluster forget the member \a id. \a asked: the node that gets the request.
inline core::OperatorOutcome forget(SimCluster &cluster, int asked, core::NodeId id)
{
    return cluster.operate(asked, {core::OperatorRequest::Kind::Forget, id, {}, true});
}

inline bool isReady(const SimCluster &cluster, int node)
{
    return cluster.isRunning(node) && cluster.readiness(node) == core::Readiness::Ready;
}

/// Waits up to \a maxMs and returns whether \a node is ready.
inline bool becomesReady(SimCluster &cluster, int node, qint64 maxMs = 20'000)
{
    return cluster.runUntil(maxMs, [&] { return isReady(cluster, node); });
}

/// Waits up to \a maxMs and returns whether all running nodes are ready and equal.
inline bool converges(SimCluster &cluster, qint64 maxMs = 30'000)
{
    return cluster.runUntil(maxMs, [&] { return cluster.isConverged(); });
}

/// Returns whether all running nodes are ready, each key is on exactly \a copies of them, and no
/// node has over \a spread places more than another.
inline bool isBalanced(const SimCluster &cluster, int copies = 3, int spread = 1)
{
    std::vector<int> places;
    for (int node = 0; node < cluster.count(); ++node) {
        if (!cluster.isRunning(node))
            continue;
        const core::Groups &groups = cluster.diskState(node).layout.groups;
        const auto isOwn = [&](const core::Group &group) {
            return group.isVoter(cluster.idOf(node));
        };
        places.push_back(groups.isEmpty() ? core::kPartitionCount
                                          : static_cast<int>(std::ranges::count_if(groups, isOwn)));
    }
    const auto [least, most] = std::ranges::minmax(places);
    return std::reduce(places.begin(), places.end()) ==
               core::kPartitionCount * std::min(copies, static_cast<int>(places.size())) &&
           most - least <= spread && cluster.isConverged();
}

inline bool becomesBalanced(SimCluster &cluster, qint64 maxMs = 30'000, int copies = 3)
{
    return cluster.runUntil(maxMs, [&] { return isBalanced(cluster, copies); });
}

inline core::OperatorRequest settingCopies(int copies)
{
    return {.kind = core::OperatorRequest::Kind::Copies, .copies = copies};
}

/// Returns whether all running nodes see all stopped ones as down.
inline bool areStoppedNodesDown(const SimCluster &cluster)
{
    for (int stopped = 0; stopped < cluster.count(); ++stopped) {
        for (int node = 0; !cluster.isRunning(stopped) && node < cluster.count(); ++node) {
            if (cluster.isRunning(node) &&
                cluster.stateSeenBy(node, stopped) != core::MemberState::Down)
                return false;
        }
    }
    return true;
}

/// Cuts \a node off from all other machines, or heals these cuts.
inline void isolate(SimCluster &cluster, int node, bool isCut = true)
{
    for (int other = 0; other < cluster.count(); ++other) {
        if (other != node)
            cluster.setCutBothWays(node, other, isCut);
    }
}

/// Returns a positive number from the environment, or \a otherwise if it is not set.
inline int environmentOr(const char *name, int otherwise)
{
    return qEnvironmentVariableIsSet(name) ? std::max(1, qEnvironmentVariableIntValue(name))
                                           : otherwise;
}

/// Prints the last lines of the log of a run that has failed.
inline void printEnd(const std::vector<QByteArray> &log)
{
    for (std::size_t i = log.size() > 200 ? log.size() - 200 : 0; i < log.size(); ++i)
        qInfo().noquote() << log[i];
}

inline bool isLogged(const SimCluster &cluster, const QByteArray &part)
{
    return std::any_of(cluster.log().begin(), cluster.log().end(),
                       [&](const QByteArray &line) { return line.contains(part); });
}

inline bool isApart(const SimCluster &cluster, int node)
{
    const auto problems = memberSeenBy(cluster, node, cluster.idOf(node)).problems;
    return std::ranges::count(problems, core::ProblemKind::NotJoined, &core::Problem::kind) > 0;
}

/// Lets the disks of the nodes in \a full refuse values, and gives all others space.
inline void fillDisks(SimCluster &cluster, const std::set<int> &full)
{
    for (int node = 0; node < cluster.count(); ++node) {
        cluster.keepSpaceForState(node);
        cluster.setDiskFull(node, full.contains(node));
    }
}

/// Makes each heartbeat ask for an early purge, whatever the memory of its sender. \a change can
/// change the messages further.
inline void askForEarlyPurges(SimCluster &cluster,
                              const std::function<void(core::Message &)> &change = {})
{
    cluster.setCodec([change](core::LinkId, core::Message message) {
        if (auto *const heartbeat = std::get_if<core::Heartbeat>(&message))
            heartbeat->repair.wantsEarlyPurge = true;
        if (change)
            change(message);
        return std::optional(std::move(message));
    });
}

/// Whether \a message asks a voter for its copy, its clock or its promise.
inline bool isQuestion(const core::Message &message)
{
    return std::holds_alternative<core::CopyRequest>(message) ||
           std::holds_alternative<core::ClockRequest>(message) ||
           std::holds_alternative<core::PrepareRequest>(message);
}

/// Whether \a message answers such a question.
inline bool isAnswer(const core::Message &message)
{
    return std::holds_alternative<core::CopyReply>(message) ||
           std::holds_alternative<core::ClockReply>(message) ||
           std::holds_alternative<core::PrepareReply>(message);
}

} // namespace dynakv::sim
