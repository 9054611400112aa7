// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/cluster_view.h"

#include <algorithm>

namespace dynakv::core {

QByteArray toText(MemberState state)
{
    switch (state) {
    case MemberState::Joining:
        return "joining";
    case MemberState::Alive:
        return "alive";
    case MemberState::Suspect:
        return "suspect";
    case MemberState::Down:
        return "down";
    case MemberState::Leaving:
        return "leaving";
    case MemberState::Left:
        return "left";
    }
    return {};
}

QByteArray toText(ProblemKind kind)
{
    switch (kind) {
    case ProblemKind::DiskFull:
        return "disk_full";
    case ProblemKind::FileBroken:
        return "file_broken";
    case ProblemKind::ClockWrong:
        return "clock_wrong";
    case ProblemKind::ConnectionBroken:
        return "connection_broken";
    case ProblemKind::MemoryFull:
        return "memory_full";
    case ProblemKind::NoMajority:
        return "no_majority";
    case ProblemKind::NotReady:
        return "not_ready";
    case ProblemKind::Suspect:
        return "suspect";
    case ProblemKind::Down:
        return "down";
    case ProblemKind::Repairing:
        return "repairing";
    case ProblemKind::MemoryNearlyFull:
        return "memory_nearly_full";
    case ProblemKind::DiskNearlyFull:
        return "disk_nearly_full";
    case ProblemKind::ClockOffset:
        return "clock_offset";
    case ProblemKind::Behind:
        return "behind";
    case ProblemKind::DiskSlow:
        return "disk_slow";
    case ProblemKind::CompactionFailed:
        return "compaction_failed";
    }
    return {};
}

const Problem *ClusterView::writeRefusal() const
{
    for (const MemberView &member : members) {
        for (const Problem &problem : member.problems) {
            const bool isOwn = problem.stopsWrites || problem.kind == ProblemKind::DiskFull ||
                               problem.kind == ProblemKind::FileBroken ||
                               problem.kind == ProblemKind::ClockWrong;
            if (problem.kind == ProblemKind::MemoryFull || (member.isSelf && isOwn))
                return &problem;
        }
    }
    return nullptr;
}

const Problem *ClusterView::readRefusal() const
{
    const auto own = std::ranges::find_if(members, &MemberView::isSelf);
    if (own == members.end())
        return nullptr;
    const auto problem = std::ranges::find_if(own->problems, &Problem::stopsReads);
    return problem == own->problems.end() ? nullptr : &*problem;
}

void ClusterView::setStopping(const QByteArray &why)
{
    readiness = Readiness::Stopping;
    detail = why;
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
