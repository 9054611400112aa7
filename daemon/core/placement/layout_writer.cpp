// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/layout_writer.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/placement/capacity.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

bool LayoutWriter::isOnDuty() const
{
    const auto isUpBefore = [this](const auto &each) {
        return isBefore(each.second) && isUp(each.second);
    };
    // A move could not end without the retired member, and nothing is purged during a move.
    return m_node.retired() == 0 &&
           m_node.state.layout.number() == m_node.placement.layout().number() &&
           std::ranges::none_of(m_node.members.all(), isUpBefore);
}

void LayoutWriter::write(quint64 epoch, bool haveAllConfirmed, qint64 nowMs)
{
    const Placement &placement = m_node.placement;
    const bool isFirst = std::ranges::none_of(
        m_node.members.all(), [this](const auto &each) { return isBefore(each.second); });
    const bool isAgreed = isFirst && haveAllConfirmed;
    // A node that replaces a lost one is about to serve, and should get its places.
    const auto isEntering = [&](const auto &each) {
        const MemberRecord *const member = m_node.members.find(each.first);
        return member != nullptr && isReplica(*member) && !each.second->last.repair.caughtUp &&
               placement.partitionsOf(each.first, Role::Learner).none();
    };
    if (!isAgreed && (std::ranges::any_of(m_node.links.byPeer(), isEntering) ||
                      !knowsAllOf(placement.layout().groups)))
        return;
    Offers offered = offers();
    limitPlaces(offered, nowMs);
    // A member before this one may have stored a layout in which a learner is a voter. So only the
    // first member withdraws learners.
    for (auto &[id, offer] : offered) {
        if (offer.placesMax == 0 && !isFirst)
            offer = {0, offer.zone};
    }
    quint64 input = epoch ^ (static_cast<quint64>(placement.copies()) << 1) ^ (isAgreed ? 1 : 0);
    for (const auto &[id, offer] : offered)
        input = hashBytes(toHex16(id) + toHex16(static_cast<quint64>(offer.share)) + offer.zone,
                          input + static_cast<quint64>(offer.placesMax + (offer.placesKept << 16) +
                                                       (offer.needsSpace ? 1 << 15 : 0)));
    if (std::exchange(m_planned, input) == input)
        return;

    Layout next = placement.layout();
    next.writer = m_node.state.node;
    if (isAgreed) {
        advanceMoves(next.groups, offered);
        planMoves(next.groups, offered, placement.copies());
        ++next.step;
        next.revision = 0;
    } else {
        planLostCopies(next.groups, offered, placement.copies());
        ++next.revision;
    }
    // Only a layout that all members have confirmed may be followed by other voters.
    DYNAKV_INVARIANT(isAgreed || std::ranges::equal(next.groups, placement.layout().groups, {},
                                                    &Group::voters, &Group::voters));
    if (next.groups != placement.layout().groups)
        m_saver.edit().layout.merge(next);
}

bool LayoutWriter::isBefore(const MemberRecord &member) const
{
    return member.id < m_node.state.node && isReplica(member);
}

/// A layout can arrive before the gossip about its members. They must not be taken for lost.
bool LayoutWriter::knowsAllOf(const Groups &groups) const
{
    const auto isKnown = [this](NodeId id) {
        const MemberRecord *const member = m_node.members.find(id);
        return id == 0 || m_node.members.hasLeft(id) || (member && isReplica(*member));
    };
    return std::ranges::all_of(groups, [&](const Group &group) {
        return isKnown(group.incoming) && std::ranges::all_of(group.voters, isKnown);
    });
}

/// Members that this node does not reach take no places. If one member has no memory limit, all
/// get equal shares.
Offers LayoutWriter::offers() const
{
    Offers offers;
    bool areEqual = false;
    for (const auto &[id, member] : m_node.members.all()) {
        if (!isReplica(member))
            continue;
        Offer &offer = offers[id] = {0};
        const Link *const link = m_node.links.to(id);
        bool takesPlaces = false;
        if (id == m_node.state.node) {
            offer = {m_node.config.memoryBytesMax, m_node.config.zone};
            takesPlaces = !m_node.isGivingAway;
        } else if (link != nullptr) {
            offer = {link->theirs->memoryBytesMax, link->theirs->zone};
            takesPlaces = link->last.repair.caughtUp && !link->last.placement.isGivingAway;
        }
        areEqual |= takesPlaces && offer.share <= 0;
        offer.share = takesPlaces ? std::max<qint64>(offer.share, 1) : 0;
    }
    for (auto &[id, offer] : offers)
        offer.share = areEqual ? std::min<qint64>(offer.share, 1) : offer.share;
    return offers;
}

/// Sets how many places fit. Partitions differ in size and disks can be small, so a learner can
/// become full all the same. Then it gets no places for a while, and twice as long each time.
void LayoutWriter::limitPlaces(Offers &offers, qint64 nowMs)
{
    constexpr qint64 kRestMsMin = 15'000;
    constexpr qint64 kRestMsMax = 600'000;
    const Capacity capacity(m_node);
    std::erase_if(m_fullLearners,
                  [nowMs](const auto &each) { return each.second.untilMs + kRestMsMax <= nowMs; });
    for (auto &[id, offer] : offers) {
        const Link *const link = m_node.links.to(id);
        if (link == nullptr && id != m_node.state.node)
            continue;
        const quint32 problems = link ? link->last.health.problems : m_node.problems;
        offer.needsSpace = (problems & kNeedsSpace) != 0;
        const bool hasFullDisk = (problems & bitOf(ProblemKind::DiskFull)) != 0;
        const bool hasFullMemory =
            (link ? link->last.space.memoryUsedPermille : m_node.ownMemory.usedPermille()) >=
            OwnMemory::kFullPermille;
        const auto isResting = [&, member = id] {
            return m_fullLearners.contains(member) && nowMs < m_fullLearners.at(member).untilMs;
        };
        if ((hasFullDisk || hasFullMemory) && m_node.placement.isLearner(id) && !isResting()) {
            Rest &rest = m_fullLearners[id];
            rest.lengthMs = std::clamp(2 * rest.lengthMs, kRestMsMin, kRestMsMax);
            rest.untilMs = nowMs + rest.lengthMs;
        }
        const bool takesNone = hasFullDisk || isResting() ||
                               (link ? link->last.placement.isGivingAway : m_node.isGivingAway);
        offer.placesMax = takesNone ? 0 : capacity.placesMax(id);
        offer.placesKept = hasFullDisk ? capacity.placesMax(id) : kAmplePlaces;
    }
}

} // namespace dynakv::core
