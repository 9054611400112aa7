// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

/// When this node answers clients from its own table.
namespace dynakv::core {
namespace {

constexpr const char *kLostToOtherCluster =
    "another cluster runs at all join addresses, and no member of this node's own cluster can be "
    "reached: it does not serve, because its data may be old. To go on with the old cluster, start "
    "this node with the address of a member, or without any if it is the last one. To join the "
    "other cluster, save what this node holds with `dynakvd export`, empty its data "
    "directory and start it again";

} // namespace

/// A node is ready once it holds what its cluster holds: it founded the cluster, stays alone in it,
/// or has compared its table with members that did. Only nodes that all return at the same time
/// have to believe each other, since otherwise none of them would ever answer.
void Node::Impl::updateReadiness()
{
    if (m_node.state.isForgotten) {
        return setReadiness(
            Readiness::Left,
            "forgotten: this node was removed from its cluster. Stop it. To use the machine for a "
            "new node, run `dynakvd set-aside`, which keeps the old data for an export");
    }
    if (m_node.state.isRefused) {
        return setReadiness(
            Readiness::Left,
            "refused: the data file of this node is outdated, or a copy of that of a member. Stop "
            "this node. To use the machine for a new node, run `dynakvd set-aside`, and start it "
            "with the address of a member as JOIN");
    }
    if (m_identity == Identity::OnTrial && m_node.members.hasMetOthers())
        m_identity = Identity::Settled; // A member has admitted it.
    if (m_identity != Identity::Settled) {
        return setReadiness(Readiness::Joining, m_founding.detail() +
                                                    ". This node has run alone; to serve its keys "
                                                    "alone again, restart it without JOIN");
    }
    if (m_node.state.clusterId == 0)
        return setReadiness(Readiness::Joining, m_founding.detail());
    if (const QByteArray why = whyNotAlone(); !why.isEmpty())
        return setReadiness(Readiness::CatchingUp, why);
    const bool isLost = isLostToOtherCluster();
    if (isLost != m_isLost)
        m_catchUp.startOver();
    if (isLost && !m_isLost)
        warn(kLostToOtherCluster);
    m_isLost = isLost;
    if (m_isLost)
        return setReadiness(Readiness::CatchingUp, kLostToOtherCluster);
    if (m_departure.hasHandedOver() ||
        (m_node.readiness == Readiness::Ready && m_node.state.isIntact()))
        return;
    if (m_node.saver.storedRevision() == 0) {
        return setReadiness(Readiness::Joining,
                            !m_node.disk.whyFull().isEmpty()
                                ? "starting: the disk is full, so that its state cannot "
                                  "be stored; it goes on when there is space again"
                                : "starting: storing its state");
    }
    if (m_node.isFenced()) {
        const QByteArray why = m_retiring.fence().obstacle(m_now.monoMs);
        return setReadiness(Readiness::CatchingUp,
                            why.isEmpty() ? "it was retired, and is about to be repaired"
                                          : "it was retired, and stays fenced because " + why);
    }
    if (!m_node.state.caughtUpOnce)
        return updateJoining();
    if (m_node.state.mayLack)
        return updateRepair();
    const bool isAlone = m_node.members.memberCount() <= 1;
    const qint64 sinceStartMs = m_now.monoMs - m_started.monoMs;
    if (isAlone || (m_catchUp.hasAskedAny() && m_catchUp.hasHeardAll(sinceStartMs)) ||
        m_catchUp.mayReturnAlone(sinceStartMs))
        return setReadiness(Readiness::Ready, {});
    setReadiness(Readiness::CatchingUp, "returned: comparing its data with the other members");
}

/// A new member has nothing to copy yet: the layouts give it its places. One anti-entropy session
/// tells it the clocks and promises of the cluster. A node that replaces a lost member has to wait.
void Node::Impl::updateJoining()
{
    const auto wait = [this](const QByteArray &why) { setReadiness(Readiness::Joining, why); };
    if (!m_joinRefusal.isEmpty() && !m_node.members.hasMetOthers())
        return wait("cannot join: " + m_joinRefusal);
    if (!m_catchUp.hasAskedAny())
        return wait("joining: waiting for a member that serves" + m_catchUp.missingMembers());
    if (const QByteArray name = awaitedName(); !name.isEmpty())
        return wait("joining: waiting a minute for an answer at " + name +
                    ", the name of a lost member");
    if (const MemberRecord *const lost =
            m_replacement.replacedMember(m_now.monoMs - m_started.monoMs, m_now)) {
        const QByteArray name =
            "node " + toHex16(lost->id) + ", which had this " +
            (lost->cluster == m_node.members.self().cluster ? "address" : "name");
        if (!m_catchUp.hasAskedAllThatAreUp() || !m_replacement.mayReplace(*lost, m_now))
            return wait("joining: it replaces " + name +
                        ", when that one has been down for a minute and most copies of its keys "
                        "are up. If these are lost too, use `dynakv forget --force`");
        info("it replaces " + name);
        applyForgetting(lost->id); // The others learn both changes from one message.
    }
    setReadiness(Readiness::Ready, {});
}

/// Ends the wait for the first places. A node that has served once goes on serving.
void Node::Impl::followPlaces()
{
    if (!m_awaitsPlaces || m_node.readiness != Readiness::Ready || m_mover.awaitsPlaces())
        return;
    m_awaitsPlaces = false;
    m_isViewDirty = true;
    info("ready: " + QByteArray::number(m_node.records.recordCount()) + " records, cluster " +
         toHex16(m_node.state.clusterId));
    updateSelf();
}

/// Returns the name of a lost member that may soon lead to this node, which then replaces it. The
/// name can be that of a new machine whose address is not known everywhere yet.
QByteArray Node::Impl::awaitedName() const
{
    if (!m_node.members.self().name.isEmpty() ||
        m_now.monoMs - m_started.monoMs >= Replacement::kLostMs)
        return {};
    for (const auto &[id, member] : m_node.members.all()) {
        if (!m_node.links.isLinked(id) && m_founding.isUnanswered(member.name))
            return member.name.toString();
    }
    return {};
}

/// A node that may lack what it once acknowledged needs the other members. Waiting does not help,
/// and one member is not enough: any of them may be the only one that holds a record.
void Node::Impl::updateRepair()
{
    if (m_node.members.memberCount() <= 1) {
        warn("there is no other member that could hold what its data file lost: it serves what is "
             "left");
        return setReadiness(Readiness::Ready, {});
    }
    if (m_catchUp.hasAskedAllThatAreUp() && m_catchUp.holdsWhatMajoritiesHold()) {
        info("repaired: compared with every member that is up");
        return setReadiness(Readiness::Ready, {});
    }
    if (m_catchUp.hasComparedWithAll()) {
        warn("compared with every member, but too few of them were intact: if all of them have "
             "lost the same write, it is gone");
        return setReadiness(Readiness::Ready, {});
    }
    setReadiness(Readiness::CatchingUp, whyRepaired() +
                                            "; it is being compared with the other members" +
                                            m_catchUp.missingMembers());
}

QByteArray Node::Impl::whyRepaired() const
{
    return m_node.state.wasRetired ? "it was retired" : "its data file was damaged or cut";
}

void Node::Impl::logRepair()
{
    warn(whyRepaired() + ", so it may lack what was acknowledged; it lets the other members answer "
                         "until it has been compared with them");
}

void Node::Impl::setReadiness(Readiness readiness, const QByteArray &detail)
{
    m_node.detail = detail;
    if (m_node.readiness == readiness)
        return;
    m_node.readiness = readiness;
    m_isViewDirty = true;
    m_node.links.beatToAll(m_now.monoMs); // The others count its answers once they know.
    if (readiness == Readiness::Left)
        warn(detail);
    if (readiness == Readiness::Ready) {
        m_isMoveDue = true;
        PersistedState &state = m_node.saver.edit();
        if (state.wasRetired)
            m_purger.purgeAgain(turn());
        if (const int alone = state.wasRetired ? m_catchUp.partitionsHeldAlone() : 0; alone > 0)
            warn("no other member is left for " + QByteArray::number(alone) +
                 " of 256 partitions, so their keys that were deleted while this node was retired "
                 "are back");
        m_doubts.clear();
        state.caughtUpOnce = true;
        state.mayLack = state.wasRetired = false;
    }
    updateSelf();
    followPlaces();
}

} // namespace dynakv::core
