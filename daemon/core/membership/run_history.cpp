// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/run_history.h"

#include <algorithm>
#include <functional>
#include <span>

namespace dynakv::core {
namespace {

constexpr quint64 kStillRuns = ~quint64{0};

/// Returns the runs of \a node in the sorted \a runs.
auto runsOf(auto &runs, NodeId node)
{
    return std::span(std::ranges::lower_bound(runs, node, {}, &NodeRun::node),
                     std::ranges::upper_bound(runs, node, {}, &NodeRun::node));
}

} // namespace

quint64 RunHistory::lastClock() const
{
    const auto own = runsOf(m_node.state.runs, m_node.state.node);
    return std::max(m_node.state.claim, own.empty() ? 0 : own.back().until);
}

void RunHistory::begin(quint64 claim, Time now)
{
    m_beganMs = now.monoMs;
    std::vector<NodeRun> runs = m_node.state.runs;
    runs.push_back({m_node.state.node, claim, claim});
    replace(m_node.state.node, std::move(runs));
}

void RunHistory::extend(Time now)
{
    NodeRun &run = runsOf(m_node.saver.editLazily().runs, m_node.state.node).back();
    // A wall clock that jumps ahead must not delay the later claims.
    const quint64 byUptime = run.claim + clockAt(now.monoMs - m_beganMs);
    run.until = std::max(run.until, std::min(byUptime, clockAt(now.wallMs)));
    m_extendedMs = now.monoMs;
    m_isClaimAhead |= run.claim > clockAt(now.wallMs + 1);
}

void RunHistory::tick(qint64 nowMs)
{
    constexpr qint64 kSaveMs = 80'000; // With the default purge delay, Purger saves sooner.
    if (nowMs - m_extendedMs >= kSaveMs)
        m_node.saver.edit();
}

quint64 RunHistory::storedUntil() const
{
    const auto own = runsOf(m_node.saver.stored().runs, m_node.state.node);
    return own.empty() ? 0 : own.back().until;
}

void RunHistory::describe(Hello &hello) const
{
    // Not all nodes of a large cluster fit. Copies are among those that were started last.
    std::map<NodeId, quint64> lastClaims;
    for (const NodeRun &run : m_node.state.runs)
        lastClaims[run.node] = run.node == m_node.state.node ? ~quint64{0} : run.claim;
    std::multimap<quint64, NodeId, std::greater<>> byClaim;
    for (const auto &[id, claim] : lastClaims)
        byClaim.emplace(claim, id);
    for (const auto &[claim, id] : byClaim) {
        const auto runs = runsOf(m_node.state.runs, id);
        if (hello.runs.size() + runs.size() <= kToldRunsMax)
            hello.runs.insert(hello.runs.end(), runs.begin(), runs.end());
        if (id == m_node.state.node)
            hello.runs.back().until = std::max(runs.back().claim, storedUntil());
        if (m_node.members.hasLeft(id) && hello.forgotten.size() < kToldRunsMax)
            hello.forgotten.push_back(id);
    }
}

void RunHistory::accepted(const Hello &hello)
{
    for (const NodeRun &run : hello.runs) {
        if (runsOf(m_node.state.runs, run.node).empty())
            replace(run.node, hello.runs);
    }
}

void RunHistory::heard(const Link &link, const Heartbeat &heartbeat)
{
    if (link.last.sequence == 0)
        replace(link.theirs->node, link.theirs->runs);
    const auto runs = runsOf(m_node.saver.editLazily().runs, link.theirs->node);
    if (!runs.empty())
        runs.back().until = std::max(runs.back().until, heartbeat.runsUntil);
}

/// Takes the runs of \a node from \a runs, which may have any order.
void RunHistory::replace(NodeId node, std::vector<NodeRun> runs)
{
    std::erase_if(runs, [node](const NodeRun &run) { return run.node != node; });
    std::ranges::sort(runs);
    const auto last = std::span(runs).last(std::min(runs.size(), kRunsPerNodeMax));
    std::vector<NodeRun> &all = m_node.saver.editLazily().runs;
    std::erase_if(all, [node](const NodeRun &run) { return run.node == node; });
    if (node == m_node.state.node || all.size() + 2 * kRunsPerNodeMax <= kStoredRunsMax)
        all.insert(std::ranges::lower_bound(all, node, {}, &NodeRun::node), last.begin(),
                   last.end());
}

RunHistory::Verdict RunHistory::judge(const Link &link, qint64 nowMs)
{
    const Hello &hello = *link.theirs;
    // A node without other members may have been made again from the image of its machine.
    if (hello.clusterId != m_node.state.clusterId || m_node.members.all().size() == 1)
        return Verdict::Same;
    const bool isParted = hasParted(hello);
    std::vector<NodeRun> proven;
    std::vector<NodeRun> suspected;
    for (NodeRun run : hello.runs) {
        if (run.claim == hello.claim)
            run.until = kStillRuns;
        if (isKnown(run.node, run.claim))
            continue;
        const bool followsCopy = !proven.empty() && proven.back().node == run.node;
        const bool isProven =
            followsCopy || isProvenCopy(run) || (isParted && isFalseSurvivor(run, hello));
        if (isProven)
            proven.push_back(run);
        if (isProven || isRival(run, nowMs))
            suspected.push_back(run);
    }
    if (isClone(link, proven)) {
        remember(proven);
        return Verdict::Clone;
    }
    if (isClone(link, suspected)) {
        suspect(suspected, nowMs);
        return Verdict::Unclear;
    }
    if (proven.empty() || proven.front().node != hello.node ||
        !(isRemembered(proven.front().claim) || beganBesideOriginal(proven.front(), hello)))
        return Verdict::Same;
    remember(proven);
    return Verdict::Copy;
}

/// Returns whether \a copy began before the run ended from which its directory was copied. That is
/// never true for the original.
bool RunHistory::beganBesideOriginal(const NodeRun &copy, const Hello &hello) const
{
    const auto wasCopied = [&](const NodeRun &run) {
        return run.claim < copy.claim && copy.claim <= endOf(run) &&
               std::ranges::count(hello.runs, run.claim, &NodeRun::claim) > 0;
    };
    return std::ranges::any_of(runsOf(m_node.state.runs, copy.node), wasCopied);
}

quint64 RunHistory::endOf(const NodeRun &known) const
{
    return known.claim == m_node.state.claim ? kStillRuns : known.until;
}

bool RunHistory::isKnown(NodeId node, quint64 claim) const
{
    return std::ranges::count(runsOf(m_node.state.runs, node), claim, &NodeRun::claim) > 0;
}

bool RunHistory::isMember(NodeId node) const
{
    return m_node.members.find(node) != nullptr && !m_node.members.hasLeft(node);
}

bool RunHistory::isRemembered(quint64 claim) const
{
    return std::ranges::count(m_node.state.copyClaims, claim) > 0;
}

void RunHistory::suspect(const std::vector<NodeRun> &runs, qint64 nowMs)
{
    if (m_suspectedMs.size() > kStoredRunsMax)
        m_suspectedMs.clear();
    for (const NodeRun &run : runs)
        m_suspectedMs.emplace(run.claim, nowMs);
}

/// Stores the claims of \a copies, because later restarts push out the runs that are the proof.
void RunHistory::remember(const std::vector<NodeRun> &copies)
{
    for (const NodeRun &run : copies) {
        if (isRemembered(run.claim))
            continue;
        std::vector<quint64> &claims = m_node.saver.edit().copyClaims;
        if (claims.size() == kToldRunsMax)
            claims.erase(claims.begin());
        claims.push_back(run.claim);
    }
}

/// Returns whether \a run, which this node does not have, overlaps with another run of its node. A
/// run between two known ones proves nothing: a restored snapshot has lost such runs.
bool RunHistory::isProvenCopy(const NodeRun &run) const
{
    if (isRemembered(run.claim))
        return true;
    // An earlier process has answered since this node first heard of the run.
    const Link *const link = m_node.links.to(run.node);
    const auto suspected = m_suspectedMs.find(run.claim);
    if (link != nullptr && suspected != m_suspectedMs.end() && run.claim > link->theirs->claim &&
        link->last.echoMs > suspected->second)
        return true;
    const auto overlaps = [&](const NodeRun &other) {
        return run.claim <= endOf(other) && other.claim <= run.until;
    };
    return std::ranges::any_of(runsOf(m_node.state.runs, run.node), overlaps);
}

/// The sender has forgotten members. Returns whether the unknown \a run has outlived them there,
/// although its node cannot be a real survivor.
bool RunHistory::isFalseSurvivor(const NodeRun &run, const Hello &hello) const
{
    const auto known = runsOf(m_node.state.runs, run.node);
    if (known.empty())
        return false;
    const bool isLast = std::ranges::none_of(hello.runs, [&](const NodeRun &other) {
        return isMember(other.node) && other.until > run.until;
    });
    // A real survivor would not have gone on to run in this cluster.
    if (run.until < known.front().claim)
        return isLast && isMember(run.node) && known.size() == kRunsPerNodeMax;
    // The disk of a retired member. If both have forgotten it, this node may have missed a restart.
    const auto hasForgotten = [&](NodeId id) {
        return std::ranges::count(hello.forgotten, id) > 0;
    };
    return m_node.members.hasLeft(run.node) &&
           (!hasForgotten(run.node) || (isLast && hasForgotten(m_node.state.node)));
}

/// Returns whether \a run began after that of a member which still seems to run.
bool RunHistory::isRival(const NodeRun &run, qint64 nowMs) const
{
    const Link *const link = m_node.links.to(run.node);
    return link != nullptr && run.claim > link->theirs->claim &&
           m_liveness.isTrusted(run.node, nowMs);
}

/// Returns false only if all known members were off at \a clock.
bool RunHistory::hasClusterRunAt(quint64 clock) const
{
    const auto own = runsOf(m_node.state.runs, m_node.state.node);
    return m_isClaimAhead || clock >= own.back().claim ||
           (own.size() == kRunsPerNodeMax && clock < own.front().claim) ||
           std::ranges::any_of(m_node.state.runs, [clock](const NodeRun &run) {
               return run.claim <= clock && clock <= run.until;
           });
}

/// Returns whether the sender has forgotten a member of this node's cluster, or knows none of them.
bool RunHistory::hasParted(const Hello &hello) const
{
    const auto isOurs = [this](NodeId id) { return isMember(id); };
    return std::ranges::any_of(hello.forgotten, isOurs) ||
           std::ranges::none_of(hello.runs, isOurs, &NodeRun::node);
}

/// Returns whether the peer on \a link belongs to a clone, given that \a copies are runs of copies.
bool RunHistory::isClone(const Link &link, const std::vector<NodeRun> &copies) const
{
    const Hello &hello = *link.theirs;
    const MemberRecord *const member = m_node.members.find(hello.node);
    const auto copiesOf = [&](NodeId id) { return std::ranges::count(copies, id, &NodeRun::node); };
    if (copies.empty())
        return false;
    const bool hasOldAddress =
        member != nullptr && member->cluster == base::Endpoint{link.peerHost, hello.clusterPort};
    // A real member may have met a copy. But an unknown process at a new address that has met a
    // copy of this node was copied along with it.
    if (member != nullptr && copiesOf(hello.node) == 0) {
        const auto own = std::ranges::find(copies, m_node.state.node, &NodeRun::node);
        return own != copies.end() && beganBesideOriginal(*own, hello) && !hasOldAddress &&
               !isKnown(hello.node, hello.claim);
    }
    // Copies that were started while the whole cluster was off have taken its place.
    const quint64 first = std::ranges::min(copies, {}, &NodeRun::claim).claim;
    if (!hasClusterRunAt(first) && !isRemembered(first))
        return false;
    if (member == nullptr || hasParted(hello))
        return true;
    // IdentityGuard decides about a single copy. An operator who moves members puts their copies
    // where this node looks for them.
    const bool isSingle = copiesOf(hello.node) == std::ssize(copies);
    const bool isMoved = hasOldAddress || (link.isOutgoing && copiesOf(m_node.state.node) == 0);
    return !isSingle && !isMoved;
}

} // namespace dynakv::core
