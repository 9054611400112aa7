// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/readiness_judge.h"

namespace dynakv::core {
namespace {

constexpr const char *kLostToOtherCluster =
    "another cluster runs at all join addresses, and no member of this node's own cluster can be "
    "reached: it does not serve, because its data may be old. To go on with the old cluster, start "
    "this node with the address of a member, or without any if it is the last one. To join the "
    "other cluster, save what this node holds with `dynakvd export`, empty its data "
    "directory and start it again";

} // namespace

void ReadinessJudge::update(const Turn &turn)
{
    if (m_node.state.isForgotten) {
        return set(
            Readiness::Left,
            "forgotten: this node was removed from its cluster. Stop it. To use the machine for a "
            "new node, run `dynakvd set-aside`, which keeps the old data for an export",
            turn);
    }
    if (m_node.state.isRefused) {
        return set(
            Readiness::Left,
            "refused: the data file of this node is outdated, or a copy of that of a member. Stop "
            "this node. To use the machine for a new node, run `dynakvd set-aside`, and start it "
            "with the address of a member as JOIN",
            turn);
    }
    m_identity.endTrial();
    if (m_identity.state() != Identity::State::Settled) {
        return set(Readiness::Joining,
                   m_parts.founding.detail() + ". This node has run alone; to serve its keys "
                                               "alone again, restart it without JOIN",
                   turn);
    }
    if (m_node.state.clusterId == 0)
        return set(Readiness::Joining, m_parts.founding.detail(), turn);
    if (const QByteArray why = m_identity.whyNotAlone(turn); !why.isEmpty())
        return set(Readiness::CatchingUp, why, turn);
    const bool isLost = isLostToOtherCluster();
    if (isLost != m_isLost)
        m_parts.catchUp.startOver();
    if (isLost && !m_isLost)
        turn.warn(kLostToOtherCluster);
    m_isLost = isLost;
    if (m_isLost)
        return set(Readiness::CatchingUp, kLostToOtherCluster, turn);
    if (m_parts.departure.hasHandedOver() ||
        (m_node.readiness == Readiness::Ready && m_node.state.isIntact()))
        return;
    if (m_node.saver.storedRevision() == 0) {
        return set(Readiness::Joining,
                   !m_node.disk.whyFull().isEmpty()
                       ? "starting: the disk is full, so that its state cannot "
                         "be stored; it goes on when there is space again"
                       : "starting: storing its state",
                   turn);
    }
    if (m_node.isFenced()) {
        const QByteArray why = m_parts.retiring.fence().obstacle(turn.now.monoMs);
        return set(Readiness::CatchingUp,
                   why.isEmpty() ? "it was retired, and is about to be repaired"
                                 : "it was retired, and stays fenced because " + why,
                   turn);
    }
    if (!m_node.state.caughtUpOnce)
        return updateJoining(turn);
    if (m_node.state.mayLack)
        return updateRepair(turn);
    const bool isAlone = m_node.members.memberCount() <= 1;
    const qint64 sinceStartMs = turn.now.monoMs - m_node.startedMs;
    if (isAlone || (m_parts.catchUp.hasAskedAny() && m_parts.catchUp.hasHeardAll(sinceStartMs)) ||
        m_parts.catchUp.mayReturnAlone(sinceStartMs))
        return set(Readiness::Ready, {}, turn);
    set(Readiness::CatchingUp, "returned: comparing its data with the other members", turn);
}

void ReadinessJudge::set(Readiness readiness, const QByteArray &detail, const Turn &turn)
{
    m_node.detail = detail;
    if (m_node.readiness == readiness)
        return;
    m_node.readiness = readiness;
    m_node.due.view = true;
    m_node.links.beatToAll(turn.now.monoMs); // The others count its answers once they know.
    if (readiness == Readiness::Left)
        turn.warn(detail);
    if (readiness == Readiness::Ready) {
        m_node.due.move = true;
        PersistedState &state = m_node.saver.edit();
        if (state.wasRetired)
            m_parts.purger.purgeAgain(turn);
        if (const int alone = state.wasRetired ? m_parts.catchUp.partitionsHeldAlone() : 0;
            alone > 0)
            turn.warn(
                "no other member is left for " + QByteArray::number(alone) +
                " of 256 partitions, so their keys that were deleted while this node was retired "
                "are back");
        m_parts.doubts.clear();
        state.caughtUpOnce = true;
        state.mayLack = state.wasRetired = false;
    }
    m_ownRecord.update(turn);
    followPlaces(turn);
}

void ReadinessJudge::followPlaces(const Turn &turn)
{
    if (!m_node.awaitsPlaces || m_node.readiness != Readiness::Ready ||
        m_parts.mover.awaitsPlaces())
        return;
    m_node.awaitsPlaces = false;
    m_node.due.view = true;
    turn.info("ready: " + QByteArray::number(m_node.records.recordCount()) + " records, cluster " +
              toHex16(m_node.state.clusterId));
    m_ownRecord.update(turn);
}

void ReadinessJudge::logRepair(const Turn &turn)
{
    turn.warn(whyRepaired() +
              ", so it may lack what was acknowledged; it lets the other members answer "
              "until it has been compared with them");
}

/// A new member has nothing to copy yet: the layouts give it its places. One anti-entropy session
/// tells it the clocks and promises of the cluster. A node that replaces a lost member has to wait.
void ReadinessJudge::updateJoining(const Turn &turn)
{
    const auto wait = [&](const QByteArray &why) { set(Readiness::Joining, why, turn); };
    if (!m_joinRefusal.isEmpty() && !m_node.members.hasMetOthers())
        return wait("cannot join: " + m_joinRefusal);
    if (!m_parts.catchUp.hasAskedAny())
        return wait("joining: waiting for a member that serves" + m_parts.catchUp.missingMembers());
    if (const QByteArray name = awaitedName(turn); !name.isEmpty())
        return wait("joining: waiting a minute for an answer at " + name +
                    ", the name of a lost member");
    if (const MemberRecord *const lost =
            m_parts.replacement.replacedMember(turn.now.monoMs - m_node.startedMs, turn.now)) {
        const QByteArray name =
            "node " + toHex16(lost->id) + ", which had this " +
            (lost->cluster == m_node.members.self().cluster ? "address" : "name");
        if (!m_parts.catchUp.hasAskedAllThatAreUp() ||
            !m_parts.replacement.mayReplace(*lost, turn.now))
            return wait("joining: it replaces " + name +
                        ", when that one has been down for a minute and most copies of its keys "
                        "are up. If these are lost too, use `dynakv forget --force`");
        turn.info("it replaces " + name);
        m_events.forgetMember(lost->id, turn); // The others learn both changes from one message.
    }
    set(Readiness::Ready, {}, turn);
}

/// Returns the name of a lost member that may soon lead to this node, which then replaces it. The
/// name can be that of a new machine whose address is not known everywhere yet.
QByteArray ReadinessJudge::awaitedName(const Turn &turn) const
{
    if (!m_node.members.self().name.isEmpty() ||
        turn.now.monoMs - m_node.startedMs >= Replacement::kLostMs)
        return {};
    for (const auto &[id, member] : m_node.members.all()) {
        if (!m_node.links.isLinked(id) && m_parts.founding.isUnanswered(member.name))
            return member.name.toString();
    }
    return {};
}

/// A node that may lack what it once acknowledged needs the other members. Waiting does not help,
/// and one member is not enough: any of them may be the only one that holds a record.
void ReadinessJudge::updateRepair(const Turn &turn)
{
    if (m_node.members.memberCount() <= 1) {
        turn.warn(
            "there is no other member that could hold what its data file lost: it serves what is "
            "left");
        return set(Readiness::Ready, {}, turn);
    }
    if (m_parts.catchUp.hasAskedAllThatAreUp() && m_parts.catchUp.holdsWhatMajoritiesHold()) {
        turn.info("repaired: compared with every member that is up");
        return set(Readiness::Ready, {}, turn);
    }
    if (m_parts.catchUp.hasComparedWithAll()) {
        turn.warn(
            "compared with every member, but too few of them were intact: if all of them have "
            "lost the same write, it is gone");
        return set(Readiness::Ready, {}, turn);
    }
    set(Readiness::CatchingUp,
        whyRepaired() + "; it is being compared with the other members" +
            m_parts.catchUp.missingMembers(),
        turn);
}

QByteArray ReadinessJudge::whyRepaired() const
{
    return m_node.state.wasRetired ? "it was retired" : "its data file was damaged or cut";
}

/// Returns whether this node reaches no member of its cluster, and another cluster runs at all its
/// join addresses. That happens if a backup was restored as a new cluster, and an old member is
/// started with JOIN to it.
bool ReadinessJudge::isLostToOtherCluster() const
{
    return m_node.members.memberCount() > 1 && m_node.links.byPeer().empty() &&
           m_parts.founding.isForeignEverywhere();
}

} // namespace dynakv::core
