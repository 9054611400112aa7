// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/admission.h"

#include "daemon/core/key_hash.h"

#include <algorithm>
#include <set>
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

/// For a node that has agreed to found a cluster, Founding::mayJoin() decides.
bool isInvited(const Hello &one, const Hello &other)
{
    return other.invited.empty() || one.hasAgreed || other.wanted == one.node ||
           std::ranges::count(other.invited, one.joinHash) > 0;
}

Admission chooseCluster(const Hello &mine, const Hello &theirs)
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

} // namespace

quint64 joinHashOf(const NodeConfig &config)
{
    std::set<QByteArray> addresses;
    for (const base::JoinTarget &target : config.join)
        addresses.insert(target.api.toString().toLower());
    if (!addresses.empty() && !config.listedAs.isEmpty())
        addresses.insert(config.listedAs.toString().toLower());
    quint64 hash = 0;
    for (const QByteArray &address : addresses)
        hash = hashBytes(address, hash);
    return hash;
}

std::vector<quint64> invitedOn(const Link &link, const NodeContext &node, const Founding &founding,
                               bool isSearching)
{
    if (!link.dialled || node.members.all().size() <= 1)
        return {};
    const MemberRecord *const wanted = link.dialled->kind == Dialer::Key::Kind::Member
                                           ? node.members.find(link.dialled->id)
                                           : nullptr;
    std::set<quint64> hashes;
    if (wanted != nullptr)
        hashes.insert(wanted->joinHash);
    // The operator has listed this address, so the node there needs no list of its own.
    if (wanted != nullptr ? founding.lists(wanted->cluster) : isSearching)
        hashes.insert(0);
    for (const auto &[id, member] : node.members.all()) {
        if (member.joinHash != 0 && hashes.size() < kLinkedMax)
            hashes.insert(member.joinHash);
    }
    return {hashes.begin(), hashes.end()};
}

Admission admit(const Hello &mine, const Hello &theirs)
{
    const Admission admission = chooseCluster(mine, theirs);
    const bool isJoined = admission == Admission::Accept && mine.clusterId != theirs.clusterId;
    if ((admission == Admission::AdoptTheirs && !isInvited(mine, theirs)) ||
        (isJoined && !isInvited(theirs, mine)))
        return Admission::Uninvited;
    return admission;
}

bool mustPurgeFirst(const Hello &mine, const Hello &theirs)
{
    const Admission admission = admit(mine, theirs);
    return mine.clusterId != theirs.clusterId &&
           (admission == Admission::Accept || admission == Admission::AdoptTheirs) &&
           (mustPurge(mine, theirs) || mustPurge(theirs, mine));
}

} // namespace dynakv::core
