// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/planner.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <tuple>

namespace dynakv::core {
namespace {

class Planner
{
public:
    /// Which moves are made only for the balance.
    enum class Balance : quint8 {
        None,
        Direct, ///< A move from a member above its share to one below. No place moves twice.
        Any,
    };

    Planner(const Groups &groups, const Offers &offers, int copies);

    /// Each begins a move in \a group and returns true, if it finds one.
    bool grow(Group &group);
    bool shrink(Group &group);
    bool exchange(Group &group, Balance balance);

private:
    struct Member : Offer
    {
        NodeId id = 0;
        int places = 0; ///< When all moves have ended.
        double due = 0;

        [[nodiscard]] double fullness(int more) const
        {
            return share == 0 ? 0 : (places + more) / due;
        }
        /// For a zone or a full disk it may take more than its share, but it keeps space to grow.
        [[nodiscard]] bool hasSpareSpace() const { return places < placesMax * 3 / 4; }
    };

    [[nodiscard]] std::vector<Member *> votersOf(const Group &group);
    [[nodiscard]] static int zoneMates(const Member &member, const std::vector<Member *> &voters,
                                       const Member *without = nullptr);
    [[nodiscard]] Member *bestNewcomer(const Group &group, const Member *replaced);
    /// Breaks ties, so that each member shares its partitions with many others.
    [[nodiscard]] quint64 lotOf(const Member &member) const
    {
        return hashBytes({reinterpret_cast<const char *>(&m_moves), sizeof m_moves}, member.id);
    }
    bool begin(Group &group, Member *incoming, Member *outgoing);

    std::map<NodeId, Member> m_members;
    int m_copies;
    /// True if a member stays, and every staying member has all partitions. Before that, the
    /// leaving members cannot go, so they keep their copies.
    bool m_isHandedOver = false;
    quint64 m_moves = 0;
};

Planner::Planner(const Groups &groups, const Offers &offers, int copies)
    : m_copies(copies)
{
    double shares = 0;
    for (const auto &[id, offer] : offers)
        shares += static_cast<double>(offer.share);
    for (const auto &[id, offer] : offers) {
        Member &member = m_members[id] = {offer, id};
        member.due =
            kPartitionCount * copies * static_cast<double>(offer.share) / std::max(shares, 1.0);
        for (const Group &group : groups)
            member.places += group.roleOf(id) != Role::None && id != group.outgoing ? 1 : 0;
    }
    m_isHandedOver =
        shares > 0 && std::ranges::all_of(offers, [&groups](const auto &each) {
            const auto isVoter = [&each](const Group &group) { return group.isVoter(each.first); };
            return each.second.share == 0 || std::ranges::all_of(groups, isVoter);
        });
}

std::vector<Planner::Member *> Planner::votersOf(const Group &group)
{
    std::vector<Member *> voters;
    for (const NodeId id : group.voters) {
        if (const auto at = m_members.find(id); at != m_members.end())
            voters.push_back(&at->second);
    }
    return voters;
}

/// Returns how many other \a voters, except \a without, are in the zone of \a member.
int Planner::zoneMates(const Member &member, const std::vector<Member *> &voters,
                       const Member *without)
{
    const auto isMate = [&](const Member *each) {
        return each != &member && each != without && each->zone == member.zone;
    };
    return member.zone.isEmpty() ? 0 : static_cast<int>(std::ranges::count_if(voters, isMate));
}

/// Returns the emptiest member outside of \a group, in the zone with the fewest copies if possible.
/// Null: there is none.
Planner::Member *Planner::bestNewcomer(const Group &group, const Member *replaced)
{
    const std::vector<Member *> voters = votersOf(group);
    Member *best = nullptr;
    std::tuple<int, double, quint64> bestRank;
    for (auto &[id, member] : m_members) {
        if (member.share == 0 || member.places >= member.placesMax || group.isVoter(id))
            continue;
        const int mates = member.hasSpareSpace() ? zoneMates(member, voters, replaced) : m_copies;
        const std::tuple rank(-mates, -member.fullness(1), lotOf(member));
        if (best == nullptr || rank > bestRank) {
            best = &member;
            bestRank = rank;
        }
    }
    return best;
}

bool Planner::begin(Group &group, Member *incoming, Member *outgoing)
{
    ++m_moves;
    if (incoming != nullptr) {
        group.incoming = incoming->id;
        ++incoming->places;
    }
    if (outgoing != nullptr) {
        group.outgoing = outgoing->id;
        --outgoing->places;
    }
    return true;
}

bool Planner::grow(Group &group)
{
    Member *const newcomer =
        std::ssize(votersOf(group)) < m_copies ? bestNewcomer(group, nullptr) : nullptr;
    return newcomer != nullptr && begin(group, newcomer, nullptr);
}

/// Removes a voter if the group is too large, or a leaving one if those that stay have everything.
bool Planner::shrink(Group &group)
{
    const std::vector<Member *> voters = votersOf(group);
    if (voters.size() < 2)
        return false;
    // Voters that lack writes must not become a majority. So one of them goes, or the group waits.
    const auto surplus =
        std::ranges::count_if(voters, &Member::needsSpace) - (std::ssize(voters) - 1) / 2;
    if (surplus > 1)
        return false;
    Member *const worst = *std::ranges::max_element(voters, {}, [&](const Member *each) {
        return std::tuple(surplus > 0 && each->needsSpace, each->share == 0,
                          zoneMates(*each, voters), each->fullness(0), lotOf(*each));
    });
    const bool isSpare = std::ssize(voters) > m_copies || (worst->share == 0 && m_isHandedOver);
    return isSpare && begin(group, nullptr, worst);
}

/// Replaces a voter that leaves, whose zone has too many copies, or that is too full.
bool Planner::exchange(Group &group, Balance balance)
{
    constexpr double kNoise = 1e-9;
    const std::vector<Member *> voters = votersOf(group);
    std::optional<std::tuple<bool, int, double, quint64>> bestRank;
    std::pair<Member *, Member *> best;
    for (Member *const voter : voters) {
        Member *const newcomer = bestNewcomer(group, voter);
        if (newcomer == nullptr)
            return false;
        const int zones = zoneMates(*voter, voters) - zoneMates(*newcomer, voters, voter);
        const double gain = voter->fullness(0) - newcomer->fullness(1);
        const bool isDirect =
            voter->places > std::floor(voter->due) && newcomer->places < std::ceil(newcomer->due);
        const bool isAllowed = balance == Balance::Any || (balance == Balance::Direct && isDirect);
        const bool isBalancing =
            gain > kNoise && isAllowed &&
            (zones >= 0 || (voter->placesMax > 0 && voter->places > voter->placesMax));
        const bool isSpreading = zones > 0 && newcomer->hasSpareSpace();
        const bool mustGo =
            voter->share == 0 || (voter->places > voter->placesKept && newcomer->hasSpareSpace());
        const std::tuple rank(mustGo, zones, gain, lotOf(*voter));
        if ((mustGo || isSpreading || isBalancing) && (!bestRank || rank > *bestRank)) {
            bestRank = rank;
            best = {newcomer, voter};
        }
    }
    return bestRank && begin(group, best.first, best.second);
}

} // namespace

void advanceMoves(Groups &groups, const Offers &members)
{
    const auto isGone = [&members](NodeId id) { return !members.contains(id); };
    for (Group &group : groups) {
        // A group that has lost a member needs all the others.
        if (std::erase_if(group.voters, isGone) > 0)
            group.outgoing = 0;
        if (group.incoming != 0 && isGone(group.incoming))
            group.incoming = group.outgoing = 0;
        if (group.incoming != 0 && !group.isVoter(group.incoming)) {
            group.voters.insert(std::ranges::lower_bound(group.voters, group.incoming),
                                group.incoming);
        } else {
            std::erase(group.voters, group.outgoing);
            group.incoming = group.outgoing = 0;
        }
    }
}

void planLostCopies(Groups &groups, const Offers &members, int copies)
{
    for (Group &group : groups) {
        const auto learner = members.find(group.incoming);
        if (learner != members.end() && learner->second.placesMax == 0 &&
            !group.isVoter(group.incoming))
            group.incoming = group.outgoing = 0;
    }
    Planner planner(groups, members, copies);
    for (Group &group : groups) {
        if (!members.contains(group.incoming) && group.outgoing == 0)
            planner.grow(group);
    }
}

void planMoves(Groups &groups, const Offers &members, int copies)
{
    using Balance = Planner::Balance;
    Planner planner(groups, members, copies);
    for (const Balance balance : {Balance::None, Balance::Direct, Balance::Any}) {
        for (Group &group : groups) {
            if (!group.isMoving() && !planner.shrink(group) && !planner.grow(group))
                planner.exchange(group, balance);
        }
        if (std::ranges::any_of(groups, &Group::isMoving))
            return;
    }
}

} // namespace dynakv::core
