// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/cluster_view.h"

#include <algorithm>

namespace dynakv::core {
namespace {

/// Returns the first problem of this node for which \a fits is true, or null.
template <typename Fits>
const Problem *findOwn(const std::vector<MemberView> &members, Fits fits)
{
    const auto own = std::ranges::find_if(members, &MemberView::isSelf);
    if (own == members.end())
        return nullptr;
    const auto problem = std::ranges::find_if(own->problems, fits);
    return problem == own->problems.end() ? nullptr : &*problem;
}

} // namespace

QByteArray toText(MemberState state)
{
    static constexpr std::array names{"joining", "alive", "suspect", "down", "leaving", "left"};
    return names.at(static_cast<std::size_t>(state));
}

QByteArray toText(ProblemKind kind)
{
    static constexpr std::array names{"disk_full",
                                      "file_broken",
                                      "clock_wrong",
                                      "connection_broken",
                                      "memory_full",
                                      "no_majority",
                                      "not_ready",
                                      "suspect",
                                      "down",
                                      "repairing",
                                      "memory_nearly_full",
                                      "disk_nearly_full",
                                      "clock_offset",
                                      "behind",
                                      "disk_slow",
                                      "compaction_failed",
                                      "copies_missing",
                                      "certificate_expiring",
                                      "connections_full",
                                      "pausing",
                                      "not_joined",
                                      "wrong_address",
                                      "too_few_disks",
                                      "connection_slow",
                                      "importing",
                                      "token_expiring",
                                      "holds_purge_back",
                                      "doubtful_keys",
                                      "writes_beyond_limit"};
    static_assert(names.size() == kProblemKinds);
    return names.at(static_cast<std::size_t>(kind));
}

bool ReadLease::covers(const PartitionSet &partitions, qint64 monoMs) const
{
    for (std::size_t i = 0; i < untilMs.size(); ++i) {
        if (partitions[i] && monoMs >= untilMs[i])
            return false;
    }
    return true;
}

void ReadLease::end()
{
    std::ranges::replace_if(
        untilMs, [](qint64 ms) { return ms != kForever; }, 0);
}

bool ClusterView::readsAlone(QByteArrayView key, qint64 monoMs) const
{
    return lease.covers(slotOf(key).partition, monoMs);
}

bool ClusterView::listsAlone(qint64 monoMs) const
{
    return lease.covers(~PartitionSet(), monoMs);
}

qsizetype ClusterView::copies() const
{
    const qsizetype present =
        std::ssize(members) - std::ranges::count(members, MemberState::Left, &MemberView::state);
    return std::min<qsizetype>(present, placement.copies);
}

const Problem *ClusterView::writeRefusal() const
{
    // A load balancer would take out all nodes. That is better only if most values are refused.
    const bool isMostlyFull = placement.full > kPartitionCount / 2;
    for (const MemberView &member : members) {
        for (const Problem &problem : member.problems) {
            const bool isOwn = problem.stopsWrites || problem.kind == ProblemKind::DiskFull ||
                               problem.kind == ProblemKind::FileBroken ||
                               problem.kind == ProblemKind::ClockWrong;
            if ((problem.kind == ProblemKind::MemoryFull && isMostlyFull) ||
                (member.isSelf && isOwn))
                return &problem;
        }
    }
    return nullptr;
}

const Problem *ClusterView::readRefusal() const
{
    return findOwn(members, &Problem::stopsReads);
}

const Problem *ClusterView::ownProblem(ProblemKind kind) const
{
    return findOwn(members, [kind](const Problem &each) { return each.kind == kind; });
}

void ClusterView::setStopping(const QByteArray &why)
{
    readiness = Readiness::Stopping;
    detail = why;
    hasStandIn = false;
    lease.end();
    for (MemberView &member : members) {
        if (member.isSelf)
            member.problems = {{ProblemKind::NotReady, member.address + " is stopping"}};
    }
}

bool isRevoked(const std::vector<RevokedToken> &tokens, quint64 id)
{
    return std::binary_search(tokens.begin(), tokens.end(), RevokedToken{id, 0}, hasSmallerId);
}

} // namespace dynakv::core
