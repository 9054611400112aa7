// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/mover.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

void Mover::introduce(LinkId link, const Turn &turn) const
{
    if (m_node.placement.layout() != Layout())
        turn.send(link, m_node.placement.layout());
}

bool Mover::adopt(const Layout &layout, const Turn &turn)
{
    Placement &placement = m_node.placement;
    const quint64 before = placement.hash();
    if (!placement.merge(layout))
        return false;
    m_node.saver.edit().layout.merge(layout);
    for (const LinkId link : m_node.links.established())
        introduce(link, turn);
    if (placement.hash() == before)
        return true; // Only the number of copies is new.
    const auto moving = std::ranges::count_if(placement.layout().groups, &Group::isMoving);
    const auto places = placement.partitionsOf(m_node.state.node, Role::Learner).count();
    turn.info("layout " + QByteArray::number(layout.step) + ": this node has " +
              QByteArray::number(places) + " of 256 partitions, and " + QByteArray::number(moving) +
              " are moving");
    m_sync.restart(turn.now.monoMs);
    followEpoch();
    return true;
}

void Mover::followEpoch()
{
    const quint64 followed = m_node.placement.hash() ^ m_node.members.hash();
    if (std::exchange(m_followed, followed) == followed)
        return;
    quint64 epoch = m_node.placement.hash();
    for (const auto &[id, member] : m_node.members.all())
        epoch = isReplica(member) ? hashBytes(toHex16(id), epoch) : epoch;
    if (std::exchange(m_epoch, epoch) == epoch)
        return;
    m_epochId = m_node.ids;
    m_drainedId.reset();
    m_partners.clear();
    m_decliners.clear();
    m_isConfirmed = false;
}

void Mover::tick(const Turn &turn)
{
    if (m_node.readiness != Readiness::Ready) {
        m_followed = m_epoch = 0; // A node that had to be repaired confirms again.
        m_isConfirmed = false;
        m_partners.clear();
        m_decliners.clear();
        return;
    }
    if (m_node.placement.hasLayout()) {
        followEpoch();
        confirm(turn);
        dropNext(turn);
    }
    writeLayout(turn.now.monoMs);
}

void Mover::confirm(const Turn &turn)
{
    const Placement &placement = m_node.placement;
    const qint64 nowMs = turn.now.monoMs;
    if (m_isConfirmed || m_epoch == 0 || m_requests.hasWritesUpTo(m_epochId))
        return;
    if (!m_drainedId) {
        m_drainedId = ++m_node.ids;
        m_given = placement.partitionsOf(m_node.state.node, Role::Learner) |
                  placement.leftovers(m_node.records);
        for (std::size_t i = 0; i < m_given.size(); ++i) {
            const Group &group = placement.layout().groups[static_cast<qsizetype>(i)];
            if (m_given[i])
                m_partners.insert(group.voters.begin(), group.voters.end());
        }
        std::erase_if(m_partners, [this](NodeId id) {
            return id == m_node.state.node || m_node.members.hasLeft(id);
        });
        for (const NodeId partner : m_partners)
            m_sync.cancel(partner); // It may be planned for much later.
    }
    for (const NodeId partner : m_partners) {
        const Link *const link = m_node.links.to(partner);
        if (link && link->last.caughtUp && !m_sync.isPlanned(partner) &&
            !m_sync.isRunningWith(partner))
            m_sync.plan(partner, nowMs);
    }
    if (!hasGivenEnough() || m_node.saver.stored().layout.number() < placement.layout().number())
        return;
    m_isConfirmed = true;
    m_node.links.beatToAll(nowMs);
}

/// A member with full memory must not stop the moves that would relieve it. So one voter of a group
/// may lack records: each majority still has another one.
bool Mover::hasGivenEnough() const
{
    if (m_partners != m_decliners)
        return false;
    for (std::size_t i = 0; i < m_given.size() && !m_decliners.empty(); ++i) {
        const Group &group = m_node.placement.layout().groups[static_cast<qsizetype>(i)];
        const auto count = [&group](auto isSo) {
            return std::ranges::count_if(group.voters, isSo);
        };
        const auto lacking = count([this](NodeId id) { return m_decliners.contains(id); });
        const auto staying =
            count([&](NodeId id) { return id != group.outgoing && !m_node.members.hasLeft(id); });
        if (m_given[i] && lacking > (staying > 1 ? 1 : 0))
            return false;
    }
    return true;
}

void Mover::compared(const AntiEntropy::Comparison &ended, const Turn &turn)
{
    const SyncSession &session = ended.session;
    if (!m_partners.contains(ended.peer) || ended.beganId < m_drainedId ||
        !session.hasVisitedAll() || !session.theirs().caughtUp ||
        (isLearner(m_node.state.node) && session.totals().refused > 0))
        return;
    if (session.totals().declined == 0) {
        m_partners.erase(ended.peer);
        m_decliners.erase(ended.peer);
    } else {
        m_decliners.insert(ended.peer);
        m_sync.plan(ended.peer, turn.now.monoMs + AntiEntropy::kPeriodMs); // Room takes time.
    }
}

void Mover::dropNext(const Turn &turn)
{
    if (!m_isConfirmed || m_drop != 0)
        return;
    const PartitionSet leftovers = m_node.placement.leftovers(m_node.records);
    const Groups &groups = m_node.placement.layout().groups;
    const auto hasLeft = [this](NodeId id) { return m_node.members.hasLeft(id); };
    for (std::size_t i = 0; i < leftovers.size() && m_drop == 0; ++i) {
        // If all voters are lost, these records are the last ones. The next voter gets them.
        if (!leftovers[i] || std::ranges::all_of(groups[static_cast<qsizetype>(i)].voters, hasLeft))
            continue;
        m_drop = ++m_node.ids;
        turn.out.push_back(Append{m_drop, {}, true, {}, static_cast<quint8>(i)});
    }
}

bool Mover::committed(const Committed &event, const Turn &turn)
{
    if (m_drop == 0 || event.ticket != m_drop)
        return false;
    m_drop = 0;
    if (event.result == Committed::Result::Done)
        dropNext(turn);
    return true;
}

/// The first layout has the same voters as the cluster without one. So it needs no comparisons.
bool Mover::hasConfirmed(const MemberRecord &member) const
{
    const Link *const link = m_node.links.to(member.id);
    if (m_node.placement.hasLayout()) {
        return !isReplica(member) ||
               (link != nullptr ? link->last.confirmed == m_epoch
                                : member.id == m_node.state.node && m_isConfirmed);
    }
    const bool serves = member.id == m_node.state.node || (link && link->last.caughtUp);
    return !isReplica(member) ||
           (serves && isCounted(member) && member.state == MemberState::Alive);
}

/// Members that this node does not reach take no places. If one member has no memory limit, all
/// get equal shares.
Offers Mover::offers() const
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
            takesPlaces = !m_isGivingAway;
        } else if (link != nullptr) {
            offer = {link->theirs->memoryBytesMax, link->theirs->zone};
            takesPlaces = link->last.caughtUp && !link->last.isGivingAway;
        }
        areEqual |= takesPlaces && offer.share <= 0;
        offer.share = takesPlaces ? std::max<qint64>(offer.share, 1) : 0;
    }
    for (auto &[id, offer] : offers)
        offer.share = areEqual ? std::min<qint64>(offer.share, 1) : offer.share;
    return offers;
}

/// Sets how many places fit. Partitions differ in size and disks can be small, so a learner can
/// become full all the same. Then it gets no places for a while.
void Mover::limitPlaces(Offers &offers, qint64 nowMs)
{
    constexpr qint64 kRestMs = 600'000;
    const std::vector<Memory> members = memories();
    const double partitionBytes = std::max(dataBytes(members) / kPartitionCount, 1.0);
    std::erase_if(m_fullLearners, [nowMs](const auto &each) { return each.second <= nowMs; });
    for (auto &[id, offer] : offers) {
        const Link *const link = m_node.links.to(id);
        if (link == nullptr && id != m_node.state.node)
            continue;
        const bool hasFullDisk =
            ((link ? link->last.problems : m_node.problems) & bitOf(ProblemKind::DiskFull)) != 0;
        const bool hasFullMemory =
            (link ? link->last.memoryUsedPermille : m_node.ownMemory.usedPermille()) >=
            OwnMemory::kFullPermille;
        if ((hasFullDisk || hasFullMemory) && isLearner(id))
            m_fullLearners[id] = nowMs + kRestMs;
        if (const auto memory = std::ranges::find(members, id, &Memory::id);
            memory != members.end()) {
            const double places = memory->limit * OwnMemory::kEasedPermille / 1000 / partitionBytes;
            offer.placesMax = static_cast<int>(std::clamp<double>(places, 1, kAmplePlaces));
        }
        if (hasFullDisk || m_fullLearners.contains(id) ||
            (link ? link->last.isGivingAway : m_isGivingAway))
            offer.placesMax = 0;
    }
}

bool Mover::isLearner(NodeId id) const
{
    return m_node.placement.partitionsOf(id, Role::Learner) !=
           m_node.placement.partitionsOf(id, Role::Incoming);
}

/// A new node waits for the first layout instead of becoming one more member with all keys.
bool Mover::needsLayout() const
{
    const auto isNew = [this](const auto &each) {
        const MemberRecord *const member = m_node.members.find(each.first);
        return member != nullptr && member->standing == Standing::New;
    };
    const int spare = m_node.members.replicaCount() - m_node.placement.copies();
    return spare > 0 || (spare == 0 && std::ranges::any_of(m_node.links.byPeer(), isNew));
}

/// The new layout is used when it is on the disk. Otherwise a crash could make this node write a
/// second one with the same number.
void Mover::writeLayout(qint64 nowMs)
{
    const Placement &placement = m_node.placement;
    const auto &members = m_node.members.all();
    const auto isBefore = [this](const auto &each) {
        return each.first < m_node.state.node && isReplica(each.second);
    };
    const auto isUpBefore = [&](const auto &each) { return isBefore(each) && isUp(each.second); };
    if ((!placement.hasLayout() && !needsLayout()) ||
        m_node.state.layout.number() != placement.layout().number() ||
        std::ranges::any_of(members, isUpBefore))
        return;
    const bool isFirst = std::ranges::none_of(members, isBefore);
    const bool isAgreed = isFirst && std::ranges::all_of(members, [this](const auto &each) {
                              return hasConfirmed(each.second);
                          });
    // A node that replaces a lost one is about to serve, and should get its places.
    const auto isEntering = [&](const auto &each) {
        const MemberRecord *const member = m_node.members.find(each.first);
        return member != nullptr && isReplica(*member) && !each.second->last.caughtUp &&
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
    quint64 input = m_epoch ^ (static_cast<quint64>(placement.copies()) << 1) ^ (isAgreed ? 1 : 0);
    for (const auto &[id, offer] : offered)
        input = hashBytes(toHex16(id) + toHex16(static_cast<quint64>(offer.share)) + offer.zone,
                          input + static_cast<quint64>(offer.placesMax));
    if (std::exchange(m_planned, input) == input)
        return;

    Layout next = placement.layout();
    next.writer = m_node.state.node;
    if (isAgreed) {
        if (!placement.hasLayout()) {
            Group all;
            for (const auto &[id, offer] : offered)
                all.voters.push_back(id);
            next.groups.fill(all, kPartitionCount);
        }
        advanceMoves(next.groups, offered);
        planMoves(next.groups, offered, placement.copies());
        ++next.step;
        next.revision = 0;
    } else {
        planLostCopies(next.groups, offered, placement.copies());
        ++next.revision;
    }
    if (next.groups != placement.layout().groups)
        m_node.saver.edit().layout.merge(next);
}

/// A layout can arrive before the gossip about its members. They must not be taken for lost.
bool Mover::knowsAllOf(const Groups &groups) const
{
    const auto isKnown = [this](NodeId id) {
        const MemberRecord *const member = m_node.members.find(id);
        return id == 0 || (member && (isReplica(*member) || member->state == MemberState::Left));
    };
    return std::ranges::all_of(groups, [&](const Group &group) {
        return isKnown(group.incoming) && std::ranges::all_of(group.voters, isKnown);
    });
}

OperatorOutcome Mover::setCopies(int copies, const Turn &turn)
{
    using Status = OperatorOutcome::Status;
    if (m_node.readiness != Readiness::Ready)
        return {Status::Conflict, "this node is not ready: " + m_node.detail};
    if (copies > m_node.placement.copies() && !fits(copies)) {
        return {Status::Conflict, "the members have too little memory for so many copies; add "
                                  "machines, or raise --max-memory"};
    }
    const quint64 clock = m_node.clock.next(turn.now, m_node.placement.layout().copiesClock);
    adopt({.copies = copies, .copiesClock = clock}, turn);
    return {.members = std::min(copies, m_node.members.replicaCount())};
}

void Mover::setGivingAway(bool isGivingAway, qint64 nowMs)
{
    m_isGivingAway = isGivingAway;
    m_node.links.beatToAll(nowMs);
}

bool Mover::isEmpty() const
{
    return m_isConfirmed &&
           m_node.placement.partitionsOf(m_node.state.node, Role::Learner).none() &&
           m_node.placement.leftovers(m_node.records).none();
}

} // namespace dynakv::core
