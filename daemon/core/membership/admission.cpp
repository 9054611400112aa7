// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/admission.h"

#include <tuple>

namespace dynakv::core {
namespace {

/// Returns whether \a one gives up its cluster for that of \a other. Only a single member does: if
/// its operator told it to join, or if it is empty and the other cluster has data or more members.
/// A young node does so too if a cluster dials it as a member. Then it is a member that has lost
/// its disk, and clients have written to it since its start.
bool yieldsTo(const Hello &one, const Hello &other)
{
    if (one.memberCount > 1)
        return false;
    return one.wantsToJoin || (one.isYoung && other.wanted != 0) ||
           (!one.hasData && (other.memberCount > 1 || other.hasData));
}

/// Two such nodes do not join each other, see SingleNode.
bool waitsForLeader(const Hello &hello)
{
    return hello.clusterId == 0 ||
           (hello.memberCount <= 1 && hello.wantsToJoin && !hello.leadsSingles);
}

/// A single node must not take \a one away from a cluster that answers a little later.
bool waitsForOthersThan(const Hello &one, const Hello &other)
{
    return one.awaitsOthers && other.leadsSingles;
}

/// A member that has lost its disk keeps its deletes: clients have meant the keys of the cluster.
bool mustPurge(const Hello &one, const Hello &other)
{
    return one.mayHaveDeletes && !(one.isYoung && other.wanted != 0);
}

} // namespace

Admission admit(const Hello &mine, const Hello &theirs)
{
    if (mine.clusterId == theirs.clusterId)
        return mine.clusterId == 0 ? Admission::NotYet : Admission::Accept;
    if ((waitsForLeader(mine) && waitsForLeader(theirs)) || waitsForOthersThan(mine, theirs) ||
        waitsForOthersThan(theirs, mine))
        return Admission::NotYet;
    if (mine.clusterId == 0)
        return Admission::AdoptTheirs;
    if (theirs.clusterId == 0)
        return Admission::Accept;
    const bool mineYields = yieldsTo(mine, theirs);
    const bool theirsYields = yieldsTo(theirs, mine);
    if (mineYields && theirsYields) {
        const auto rankOf = [](const Hello &hello) {
            return std::tuple(hello.leadsSingles, hello.hasData, hello.clusterId);
        };
        return rankOf(mine) < rankOf(theirs) ? Admission::AdoptTheirs : Admission::Accept;
    }
    if (mineYields)
        return Admission::AdoptTheirs;
    return theirsYields ? Admission::Accept : Admission::Refuse;
}

bool mustPurgeFirst(const Hello &mine, const Hello &theirs)
{
    const Admission admission = admit(mine, theirs);
    return mine.clusterId != theirs.clusterId &&
           (admission == Admission::Accept || admission == Admission::AdoptTheirs) &&
           (mustPurge(mine, theirs) || mustPurge(theirs, mine));
}

} // namespace dynakv::core
