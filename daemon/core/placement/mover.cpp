// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/mover.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/membership/feature_levels.h"
#include "daemon/core/placement/capacity.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace dynakv::core {

void Mover::introduce(LinkId link, const Turn &turn) const
{
    if (m_node.placement.layout().step > 0)
        turn.send(link, m_node.placement.layout());
}

bool Mover::adopt(const Layout &layout, const Turn &turn)
{
    Placement &placement = m_placement;
    const quint64 before = placement.hash();
    if (!placement.merge(layout))
        return false;
    m_saver.edit().layout.merge(layout);
    for (const LinkId link : m_node.links.established())
        introduce(link, turn);
    if (placement.hash() == before)
        return true; // Only a setting is new.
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
    followEpoch();
    confirm(turn);
    dropNext(turn);
    if (!m_writer.isOnDuty())
        return;
    const auto hasDone = [this](const auto &each) { return hasConfirmed(each.second); };
    m_writer.write(m_epoch, std::ranges::all_of(m_node.members.all(), hasDone), turn.now.monoMs);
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
    }
    if (!hasGivenEnough() || m_saver.stored().layout.number() < placement.layout().number())
        return;
    const PartitionSet owed = owedPartitions();
    if (owed != m_node.state.owedPartitions)
        m_saver.edit().owedPartitions = owed;
    if ((owed & ~m_saver.stored().owedPartitions).any())
        return;
    // A confirmation says that this node serves, and has no write of an earlier epoch under way.
    DYNAKV_INVARIANT(m_node.readiness == Readiness::Ready && m_drainedId > m_epochId);
    m_isConfirmed = true;
    m_links.beatToAll(nowMs);
}

/// Returns the partitions of which this node may still hold the only copy of a record after it has
/// confirmed. A learner has only copies, unless it was a voter just before or most voters are lost.
PartitionSet Mover::owedPartitions() const
{
    const auto hasLeft = [this](NodeId id) { return m_node.members.hasLeft(id); };
    PartitionSet owed;
    for (std::size_t i = 0; i < owed.size(); ++i) {
        const Group &group = m_node.placement.layout().groups[static_cast<qsizetype>(i)];
        const Role role = group.roleOf(m_node.state.node);
        owed[i] = role > Role::Learner ||
                  (role == Role::Learner && m_node.state.owedPartitions[i]) ||
                  group.voters.empty() || mayLoseWrites(group, hasLeft);
    }
    return owed & m_given;
}

bool Mover::hasGivenEnough() const
{
    if (m_partners != m_decliners)
        return false;
    for (std::size_t i = 0; i < m_given.size() && !m_decliners.empty(); ++i) {
        if (m_given[i] && !allowsDecliners(static_cast<quint8>(i)))
            return false;
    }
    return true;
}

/// Returns whether each majority of the next layout has the quorum writes of \a partition, although
/// some voters have declined records. Full members must not stop the moves that would relieve them.
bool Mover::allowsDecliners(quint8 partition) const
{
    const Group &group = m_node.placement.layout().groups[partition];
    const auto count = [&group](auto isSo) { return std::ranges::count_if(group.voters, isSo); };
    const auto hasLeft = [this](NodeId id) { return m_node.members.hasLeft(id); };
    const auto declines = [this](NodeId id) { return m_decliners.contains(id); };
    // This node is about to drop the partition. Records that only it has must reach a voter first.
    if (m_node.placement.ownRole(partition) == Role::None) {
        const bool isOwed = m_node.state.owedPartitions[partition] || mayLoseWrites(group, hasLeft);
        return !isOwed || count(declines) == 0 ||
               count(declines) + count(hasLeft) < std::ssize(group.voters);
    }
    // A group that has lost a member keeps its outgoing voter, see advanceMoves().
    const bool isIncomingLost = group.incoming != 0 && hasLeft(group.incoming);
    const NodeId outgoing = count(hasLeft) > 0 || isIncomingLost ? 0 : group.outgoing;
    const auto stays = [&](NodeId id) { return id != outgoing && !hasLeft(id); };
    const auto lacking = count([&](NodeId id) { return stays(id) && declines(id); });
    if (lacking <= count(stays) / 2)
        return true;
    // No write loses a holder if each voter that goes is replaced by one that has everything. A
    // learner makes sure of that before it confirms.
    const bool isReplaced = group.incoming != 0 && !isIncomingLost &&
                            !(group.isVoter(group.incoming) && declines(group.incoming));
    const auto going = count([&](NodeId id) { return id != group.incoming && !stays(id); });
    return going <= (isReplaced ? 1 : 0);
}

void Mover::compared(const AntiEntropy::SyncResult &ended, const Turn &turn)
{
    const SyncSession &session = ended.session;
    if (!m_partners.contains(ended.peer) || ended.beganId < m_drainedId ||
        !session.hasVisitedAll() || !session.theirs().caughtUp ||
        (m_node.placement.isLearner(m_node.state.node) && session.totals().refused > 0))
        return;
    if (session.totals().declined == 0) {
        m_partners.erase(ended.peer);
        m_decliners.erase(ended.peer);
    } else {
        m_decliners.insert(ended.peer);
        m_sync.plan(ended.peer,
                    turn.now.monoMs + AntiEntropy::kPeriodMs); // Freeing space takes time.
    }
}

void Mover::dropNext(const Turn &turn)
{
    if (!m_isConfirmed || !m_drops.empty())
        return;
    const PartitionSet leftovers = m_node.placement.leftovers(m_node.records);
    const Groups &groups = m_node.placement.layout().groups;
    const auto hasLeft = [this](NodeId id) { return m_node.members.hasLeft(id); };
    // Each drop holds up the writes behind it. A node without partitions gets no writes, and saves
    // syncs instead.
    const bool isIdle = m_node.placement.partitionsOf(m_node.state.node, Role::Learner).none();
    for (std::size_t i = 0; i < leftovers.size() && (isIdle || m_drops.empty()); ++i) {
        // If all voters are lost, these records are the last ones. The next voter gets them.
        if (!leftovers[i] || std::ranges::all_of(groups[static_cast<qsizetype>(i)].voters, hasLeft))
            continue;
        m_drops.insert(++m_node.ids);
        turn.out.push_back(Append{m_node.ids, {}, true, {}, static_cast<quint8>(i)});
    }
}

bool Mover::committed(const Committed &event, const Turn &turn)
{
    if (m_drops.erase(event.ticket) == 0)
        return false;
    if (event.result == Committed::Result::Done)
        dropNext(turn);
    return true;
}

bool Mover::hasConfirmed(const MemberRecord &member) const
{
    const Link *const link = m_node.links.to(member.id);
    return !isReplica(member) ||
           (link != nullptr ? link->last.placement.confirmed == m_epoch
                            : member.id == m_node.state.node && m_isConfirmed);
}

bool Mover::awaitsPlaces() const
{
    const Placement &placement = m_node.placement;
    const int target = std::min(placement.copies(), m_node.members.replicaCount());
    const auto isThin = [&](const auto &each) {
        return std::ranges::count_if(placement.votersOf(each.first), [&](NodeId id) {
                   return id != m_node.state.node && !m_node.members.hasLeft(id);
               }) < target;
    };
    const auto isDown = [](const auto &each) {
        return isReplica(each.second) && each.second.state == MemberState::Down;
    };
    return placement.partitionsOf(m_node.state.node, Role::Reader).none() &&
           std::ranges::any_of(placement.groups(), isThin) &&
           std::ranges::none_of(m_node.members.all(), isDown);
}

/// Returns why this node cannot change a setting of the cluster. Empty: it can.
QByteArray Mover::obstacleToSetting() const
{
    if (m_node.readiness != Readiness::Ready)
        return "this node is not ready: " + m_node.detail;
    if (m_saver.isFailing() || !m_node.disk.broken().isEmpty())
        return "this node cannot write to its data file; ask another member";
    return {};
}

OperatorOutcome Mover::setHistory(HistoryRule rule, const Turn &turn)
{
    if (const QByteArray obstacle = obstacleToSetting(); !obstacle.isEmpty())
        return {OperatorOutcome::Status::Conflict, obstacle};
    const HistoryRules &rules = m_node.placement.layout().history;
    const auto old = std::ranges::find(rules, rule.prefix, &HistoryRule::prefix);
    if (old == rules.end() && rules.size() == base::limits::kHistoryRulesMax)
        return {OperatorOutcome::Status::Conflict,
                "256 prefixes have a history setting, and no more are possible; "
                "change the setting of one of them"};
    rule.clock = m_clock.next(turn.now, old == rules.end() ? 0 : old->clock);
    rule.sinceMs = historySinceMs(rules, rule.prefix).value_or(turn.wallMs());
    HistoryRules next = rules;
    mergeRules(next, {rule});
    for (const auto &[cache, isOnlyExpiring] : cachesOf(m_node.placement.layout().caches)) {
        if (rule.keep > 0 && overlaps(cache, rule.prefix) && hasHistoryWithin(next, cache))
            return {OperatorOutcome::Status::Conflict,
                    cache.toPercentEncoding("/:") +
                        " is a cache, and a cache cannot have a history; choose another prefix, "
                        "or end the cache with `dynakv cache --off`"};
    }
    adopt({.history = {std::move(rule)}}, turn);
    return {};
}

OperatorOutcome Mover::setCache(CacheRule rule, const Turn &turn)
{
    const auto conflict = [](const QByteArray &why) {
        return OperatorOutcome{OperatorOutcome::Status::Conflict, why};
    };
    if (const QByteArray obstacle = obstacleToSetting(); !obstacle.isEmpty())
        return conflict(obstacle);
    const FeatureLevel level = rule.isOnlyExpiring ? kExpiringCacheLevel : kCacheLevel;
    if (const QByteArray why = whyBelow(m_node, level); !why.isEmpty())
        return conflict("the cluster cannot have this cache yet: " + why);
    // The others would go on evicting keys that the operator believes to be safe.
    if (m_requests.voters().reachableMembers(turn.now.monoMs) <
        majorityOf(m_node.members.replicaCount()))
        return conflict("this node reaches no majority; ask another member");
    const Layout &layout = m_node.placement.layout();
    for (const auto &[other, isOnlyExpiring] : cachesOf(layout.caches)) {
        if (other != rule.prefix && overlaps(other, rule.prefix))
            return conflict("this prefix overlaps with the cache " + other.toPercentEncoding("/:") +
                            "; end that one first with `dynakv cache --off`");
    }
    if (rule.isOn && hasHistoryWithin(layout.history, rule.prefix))
        return conflict("keys of this prefix have a history, and a cache cannot have one; choose "
                        "another prefix, or turn it off with `dynakv history --keep 0`");
    const auto old = std::ranges::find(layout.caches, rule.prefix, &CacheRule::prefix);
    if (old == layout.caches.end() && !rule.isOn)
        return {};
    if (old == layout.caches.end() && layout.caches.size() == kRulesMax)
        return conflict(
            "256 prefixes are or were caches, and no more are possible; use one of them");
    rule.clock = m_clock.next(turn.now, old == layout.caches.end() ? 0 : old->clock);
    adopt({.caches = {std::move(rule)}}, turn);
    return {};
}

OperatorOutcome Mover::setCopies(int copies, const Turn &turn)
{
    if (const QByteArray obstacle = obstacleToSetting(); !obstacle.isEmpty())
        return {OperatorOutcome::Status::Conflict, obstacle};
    if (m_node.retired() != 0)
        return {OperatorOutcome::Status::Conflict,
                "a member is retired; start it or forget it first"};
    if (copies > m_node.placement.copies() && !Capacity(m_node).fits(copies)) {
        return {OperatorOutcome::Status::Conflict,
                "the members have too little memory or disk for so many copies; add "
                "machines, or raise --max-memory"};
    }
    const quint64 clock = m_clock.next(turn.now, m_node.placement.layout().copiesClock);
    adopt({.copies = copies, .copiesClock = clock}, turn);
    return {.members = std::min(copies, m_node.members.replicaCount())};
}

bool Mover::isEmpty() const
{
    return m_isConfirmed &&
           m_node.placement.partitionsOf(m_node.state.node, Role::Learner).none() &&
           m_node.placement.leftovers(m_node.records).none();
}

void Mover::show(ClusterView &view, qint64 nowMs) const
{
    const Placement &placement = m_node.placement;
    PlacementView &shown = view.placement;
    view.history = placement.layout().history;
    view.caches = cachesOf(placement.layout().caches);
    shown.copies = placement.copies();
    shown.step = placement.layout().step;
    shown.groups = placement.layout().groups;
    shown.readable = placement.partitionsOf(m_node.state.node, Role::Reader);
    PartitionSet full;
    for (MemberView &row : view.members) {
        const MemberRecord &member = *m_node.members.find(row.id);
        const Link *const link = m_node.links.to(row.id);
        const PartitionSet places =
            isReplica(member) ? placement.partitionsOf(row.id, Role::Incoming) : PartitionSet();
        row.places = static_cast<int>(places.count());
        row.zone = row.isSelf ? m_node.config.zone
                   : link     ? link->theirs->zone
                              : m_node.historyOf(row.id).zone;
        row.isGivingAway =
            row.isSelf ? m_node.isGivingAway : link && link->last.placement.isGivingAway;
        row.holdsMovesBack = !hasConfirmed(member);
        if (row.memoryUsedPermille > qint64{OwnMemory::kFullPermille})
            full |= places;
    }
    const auto waits = [](const MemberView &row) {
        return row.isGivingAway || (row.state == MemberState::Alive && row.places == 0);
    };
    const bool isDue = placement.isMoving() || std::ranges::any_of(view.members, waits);
    for (MemberView &row : view.members)
        row.holdsMovesBack &= isDue && m_node.readiness != Readiness::Left;
    shown.full = static_cast<int>(full.count());
    shown.moving = static_cast<int>(std::ranges::count_if(shown.groups, &Group::isMoving));
    shown.copiesUp = std::numeric_limits<int>::max();
    for (const auto &[group, partitions] : placement.groups())
        shown.copiesUp =
            std::min(shown.copiesUp, m_requests.voters().reachableVoters(group, nowMs));
    if (!m_node.state.isOut())
        shown.capacity = Capacity(m_node).summary(shown.copies);
}

} // namespace dynakv::core
