// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/health.h"

#include "daemon/core/repair/sickness.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <cstdlib>

namespace dynakv::core {
namespace {

using base::api::durationText;

constexpr qint64 kNearlyFullPermille = 900;
/// Versions are stamped with the clocks of the nodes, so large differences confuse people.
constexpr qint64 kClockOffsetMs = 1000;
constexpr qint64 kPushLagMs = 10'000;
constexpr const char *kSlowDisk = "has a slow disk: writes wait for more than a second";
constexpr const char *kNotCompacted = "cannot compact its data file";
constexpr const char *kConnectionsFull =
    "has no free connection for new clients, or for one token; raise --max-connections and the "
    "limit on open files";
constexpr const char *kWrongAddress =
    "is not reached at this address by all members; check its --advertise, the address that it "
    "listens on, and the firewalls of all members";
constexpr const char *kImporting = "is still importing the keys that it had when it ran alone; if "
                                   "this lasts, its log says why";
constexpr std::size_t kPausesMin = 3;
constexpr qint64 kPausesWithinMs = 60'000;
constexpr const char *kNoLease = "may lack recent writes, so it asks other members for each read";
constexpr const char *kPausing = "stopped running several times in the last minute; check whether "
                                 "its machine swaps or is overloaded";

/// Rounded up, so that a full member never shows less than 100 %.
QByteArray percentText(qint64 permille)
{
    return QByteArray::number((permille + 9) / 10) + " %";
}

void addProblem(MemberView &row, ProblemKind kind, const QByteArray &text)
{
    row.problems.push_back({kind, row.address + ' ' + text});
}

void addTokenWarning(MemberView &row, const QByteArray &warning)
{
    if (!warning.isEmpty())
        addProblem(row, ProblemKind::TokenExpiring,
                   "has clients with " + warning + "; give them a new token");
}

void addLimitWarning(MemberView &row, const QByteArray &warning)
{
    if (!warning.isEmpty())
        addProblem(row, ProblemKind::WritesBeyondLimit,
                   "keeps refusing writes that pass a limit. The last one was " + warning);
}

void addDoubtfulFile(MemberView &row, const QByteArray &path)
{
    if (!path.isEmpty())
        addProblem(row, ProblemKind::DoubtfulKeys,
                   "has saved keys that were either deleted while it was retired, or lost by the "
                   "other members; import those that you need from " +
                       path + ", and remove that file");
}

/// Returns whether the clock of a peer is \a offsetMs off, even if \a link has delayed heartbeats.
bool isClockOffset(qint64 offsetMs, const Link *link)
{
    const qint64 errorMs = link != nullptr && link->rttMs ? link->clockErrorMs : 0;
    return std::abs(offsetMs) - errorMs >= kClockOffsetMs;
}

void addClockOffset(MemberView &row, qint64 offsetMs, const QByteArray &reference)
{
    addProblem(row, ProblemKind::ClockOffset,
               "has a clock that is " + durationText(std::abs(offsetMs)) +
                   (offsetMs > 0 ? " ahead" : " behind") + ", compared with " + reference);
}

} // namespace

/// Returns whether \a member is up, but this node has no connection to it.
bool Health::isCutOffFrom(const MemberRecord &member, Time now) const
{
    return isUp(member) && member.id != m_node.state.node && !m_node.links.isLinked(member.id) &&
           m_node.detector.isSilent(member.id, now.monoMs);
}

std::vector<NodeId> Health::unreachedMembers(Time now) const
{
    constexpr qint64 kLinkingMs = 3000; // Time for a member that has returned to get its links.
    std::vector<NodeId> unreached;
    for (const auto &[id, history] : m_node.history) {
        const MemberRecord *const member = m_node.members.find(id);
        if (member != nullptr && isCutOffFrom(*member, now) &&
            now.monoMs - history.sinceMs >= kLinkingMs && unreached.size() < kLinkedMax)
            unreached.push_back(id);
    }
    return unreached;
}

std::vector<NodeId> Health::slowMembers() const
{
    std::vector<NodeId> slow;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->isSlow() && slow.size() < kLinkedMax)
            slow.push_back(peer);
    }
    return slow;
}

QByteArray Health::addressFault(NodeId member) const
{
    const Dialer::Key check{Dialer::Key::Kind::Check, member};
    return m_node.dialer.failureCount(check) > 1 ? m_node.dialer.faultOf(check) : QByteArray();
}

/// Returns whether a member has the address of this node too, or does not reach this node there.
bool Health::hasWrongAddress() const
{
    const base::Endpoint &own = m_node.members.self().cluster;
    return std::ranges::any_of(m_node.links.byPeer(), [&](const auto &each) {
        const MemberRecord *const member = m_node.members.find(each.first);
        const Link &link = *each.second;
        const bool isElsewhere =
            link.peerHost != link.localHost && !base::Endpoint{link.peerHost, 0}.isLoopback();
        return member != nullptr && isUp(*member) &&
               (member->cluster == own || (link.last.health.problems & kAddressFails) != 0 ||
                (own.isLoopback() && isElsewhere));
    });
}

/// Returns how far this node's clock is ahead of most others. 0: it does not clearly differ.
qint64 Health::ownClockErrorMs() const
{
    // The correction outlasts the links that gave it, so it also decides a split vote.
    const qint64 medianMs = m_node.clockVote.medianMs(m_node.clockVote.correctionMs());
    const bool isClear = std::ranges::any_of(m_node.links.byPeer(), [medianMs](const auto &each) {
        // The median is this peer's offset, or lies between 0 and that offset.
        const qint64 offsetMs = each.second->clockOffsetMs;
        return (medianMs < 0 ? offsetMs <= medianMs : offsetMs >= medianMs) &&
               isClockOffset(medianMs, &*each.second);
    });
    return isClear ? -medianMs : 0;
}

void Health::wokeUp(qint64 nowMs)
{
    m_wakeUpsMs.push_back(nowMs);
    if (m_wakeUpsMs.size() > kPausesMin)
        m_wakeUpsMs.pop_front();
}

bool Health::isPausing(Time now) const
{
    return m_wakeUpsMs.size() == kPausesMin && now.monoMs - m_wakeUpsMs.front() < kPausesWithinMs;
}

quint32 Health::ownProblems(Time now) const
{
    const auto bitIf = [](bool isSo, ProblemKind kind) { return isSo ? bitOf(kind) : 0; };
    const bool isCutOff =
        !m_node.state.isOut() && std::ranges::any_of(m_node.members.all(), [&](const auto &each) {
            return isCutOffFrom(each.second, now);
        });
    return bitIf(!m_node.disk.whyFull().isEmpty(), ProblemKind::DiskFull) |
           bitIf(!diskFault(now).isEmpty(), ProblemKind::FileBroken) |
           bitIf(!m_requests.gate().clockFault().isEmpty(), ProblemKind::ClockWrong) |
           bitIf(m_leases.lackingMs(now.monoMs) >= kPushLagMs, ProblemKind::Behind) |
           bitIf(!m_node.disk.whyNotCompacted().isEmpty(), ProblemKind::CompactionFailed) |
           bitIf(!m_api.certificateWarning.isEmpty(), ProblemKind::CertificateExpiring) |
           bitIf(m_api.wasFull, ProblemKind::ConnectionsFull) |
           bitIf(m_api.isImporting, ProblemKind::Importing) |
           bitIf(isPausing(now), ProblemKind::Pausing) |
           bitIf(m_node.readiness == Readiness::Ready && m_founding.foreignJoin(),
                 ProblemKind::NotJoined) |
           bitIf(hasWrongAddress(), ProblemKind::WrongAddress) |
           bitIf(isCutOff, ProblemKind::ConnectionBroken) |
           bitIf(m_node.disk.isSlow() && diskFault(now).isEmpty(), ProblemKind::DiskSlow) |
           (m_node.disk.refusesCopies(now.monoMs) || !diskFault(now).isEmpty() ? kRefusesCopies
                                                                               : 0) |
           (m_node.ownMemory.usedPermille() > OwnMemory::kLimitPermille ? kUsesReserve : 0) |
           (m_requests.gate().wasPaused(now.monoMs) ? kWasPaused : 0) |
           (m_node.links.needsSpace() ? kNeedsSpace : 0) | (m_node.disk.lags() ? kDiskLags : 0);
}

/// A conditional write can wait for a save of the state, before it has any record to store.
qint64 Health::diskWaitMs(Time now) const
{
    return std::max(m_requests.replicator().diskWaitMs(now.monoMs),
                    m_node.saver.waitMs(now.monoMs));
}

/// Returns why the disk of this node takes no writes. Empty: it does.
QByteArray Health::diskFault(Time now) const
{
    constexpr qint64 kStuckMs = 5000;
    if (!m_node.disk.broken().isEmpty())
        return m_node.disk.broken();
    if (const qint64 waitMs = diskWaitMs(now); waitMs >= kStuckMs)
        return "its disk has not answered for " + durationText(waitMs);
    return m_node.saver.hasError() ? "it cannot write to its data file" : QByteArray();
}

void Health::addProblems(const MemberRecord &member, const ClusterView &view, MemberView &row,
                         Time now) const
{
    const bool isReady = view.readiness == Readiness::Ready;
    if (row.isSelf && !isReady) // One of the others can be the reason.
        addProblem(row, ProblemKind::NotReady,
                   (view.hasStandIn ? "lets other members answer: " : "does not serve: ") +
                       view.detail);
    if (row.state == MemberState::Left)
        return;
    if (const QByteArray why = m_retiring.whyFenced(member.id, now.monoMs); !why.isEmpty())
        return addProblem(row, ProblemKind::Down, "is retired, and stays fenced because " + why);
    if (row.state == MemberState::Down) {
        constexpr qint64 kLostMs = 60'000;
        const qint64 downMs = now.wallMs - row.sinceMs;
        const auto replaces = [&](const auto &each) {
            const MemberRecord &other = each.second;
            return other.standing == Standing::New && m_node.links.isLinked(other.id) &&
                   (other.cluster == member.cluster ||
                    (!other.name.isEmpty() && other.name == member.name));
        };
        QByteArray advice;
        const bool hasMajority = m_requests.voters().reachableMembers(now.monoMs) >=
                                 majorityOf(m_node.members.replicaCount());
        if (downMs >= kLostMs || member.id == m_node.retired() ||
            m_retiring.isSpaceShort(member.id))
            advice = "; " + m_retiring.describe(member.id, now);
        if (downMs >= kLostMs)
            advice += "; if it will not come back, run: dynakv forget " + row.address;
        else if (hasMajority && std::ranges::any_of(m_node.members.all(), replaces))
            advice += "; a new node runs there, and takes its place after a minute";
        return addProblem(row, ProblemKind::Down,
                          "has been down for " + durationText(downMs) +
                              m_node.dialer.faultOf({Dialer::Key::Kind::Member, member.id}) +
                              advice);
    }
    if (row.isSelf)
        addOwnProblems(isReady, row, now);
    else
        addProblemsOfPeer(member, row, now);
    if (member.id == m_retiring.sickMember() && m_retiring.isPurgeOverdue(now)) {
        row.holdsPurgeBack = true;
        addProblem(row, ProblemKind::HoldsPurgeBack,
                   "holds the purge of deleted keys back, because " +
                       sicknessOf(m_node, member.id) + "; " + m_retiring.describe(member.id, now));
    }
    const qint64 memory = row.memoryUsedPermille.value_or(0);
    const qint64 disk = row.diskUsedPermille.value_or(0);
    if (memory > OwnMemory::kFullPermille && m_node.placement.isVoter(member.id))
        addProblem(row, ProblemKind::MemoryFull,
                   "uses " + percentText(memory) + " of its memory limit, so " +
                       fullMemoryText(row));
    else if (memory >= kNearlyFullPermille)
        addProblem(row, ProblemKind::MemoryNearlyFull,
                   "uses " + percentText(memory) +
                       " of its memory limit: " + explainMemory(row.memory.value_or(MemoryUse())));
    if (disk >= kNearlyFullPermille &&
        std::ranges::count(row.problems, ProblemKind::DiskFull, &Problem::kind) == 0)
        addProblem(row, ProblemKind::DiskNearlyFull,
                   "uses " + percentText(disk) +
                       " of its disk, counting the space that a compaction needs");
    if (row.mayLack)
        addProblem(row, ProblemKind::Repairing,
                   "is being repaired: it was retired, or its data file was damaged");
}

/// Says what a member with full memory means for writes, and what helps.
QByteArray Health::fullMemoryText(const MemberView &row) const
{
    constexpr qint64 kNoSpacePermille = OwnMemory::kReservePermille - 10;
    const QByteArray effect = "values of its partitions are refused: ";
    const MemoryUse use = row.memory.value_or(MemoryUse());
    const bool hasManyDeleted = m_node.records.liveCount() < m_node.records.recordCount() * 9 / 10;
    if (hasManyDeleted && row.memoryUsedPermille >= kNoSpacePermille) {
        return effect + use.text() +
               "; restart it with a larger --max-memory, because deleted keys "
               "are purged only after it has stored all of them";
    }
    return effect + explainMemory(
                        use, m_node.members.replicaCount() >= m_node.placement.copies()
                                 ? QByteArray("add a machine, delete keys, or raise --max-memory")
                                 : "delete keys, raise --max-memory, or grow to more than " +
                                       QByteArray::number(m_node.placement.copies()) + " machines");
}

void Health::addOwnProblems(bool isReady, MemberView &row, Time now) const
{
    if (const QByteArray fault = diskFault(now); !fault.isEmpty()) {
        addProblem(row, ProblemKind::FileBroken, "refuses writes: " + fault);
    } else if (m_node.disk.isSlow()) {
        addProblem(row, ProblemKind::DiskSlow, kSlowDisk);
        row.problems.back().stopsWrites = m_node.disk.isTooSlow();
    }
    if (!m_node.disk.whyFull().isEmpty())
        addProblem(row, ProblemKind::DiskFull, "refuses values: " + m_node.disk.whyFull());
    if (const QByteArray &why = m_node.disk.whyNotCompacted(); !why.isEmpty())
        addProblem(row, ProblemKind::CompactionFailed, kNotCompacted + (": " + why));
    if (const QByteArray fault = m_requests.gate().clockFault(); !fault.isEmpty())
        addProblem(row, ProblemKind::ClockWrong, "refuses writes: " + fault);
    else if (const qint64 errorMs = ownClockErrorMs(); errorMs != 0)
        addClockOffset(row, errorMs, "most members");
    if (!m_api.certificateWarning.isEmpty())
        addProblem(row, ProblemKind::CertificateExpiring,
                   "has a --tls-cert that " + m_api.certificateWarning);
    addTokenWarning(row, m_api.tokenWarning);
    addDoubtfulFile(row, m_api.doubtfulFile);
    addLimitWarning(row, m_api.limitWarning);
    if (m_api.wasFull)
        addProblem(row, ProblemKind::ConnectionsFull, kConnectionsFull);
    if (m_api.isImporting)
        addProblem(row, ProblemKind::Importing, kImporting);
    if (isPausing(now))
        addProblem(row, ProblemKind::Pausing, kPausing);
    if (hasWrongAddress())
        addProblem(row, ProblemKind::WrongAddress, kWrongAddress);
    if (!isReady)
        return;
    if (const auto join = m_founding.foreignJoin()) {
        addProblem(row, ProblemKind::NotJoined,
                   "has the join address " + m_node.config.join[*join].api.toString() +
                       ", where another cluster runs. If that node has run alone, restart it with "
                       "JOIN. Otherwise see \"There are two clusters\" in docs/recovery.md");
    }
    if (m_leases.lackingMs(now.monoMs) >= kPushLagMs)
        addProblem(row, ProblemKind::Behind, kNoLease);
    addLackOfDisks(row, now);
    addMissingCopies(row);
    addProblemsOfGroups(row, now);
}

void Health::addLackOfDisks(MemberView &row, Time now) const
{
    const auto refuses = [](const auto &each) {
        return (each.second->last.health.problems & kRefusesCopies) != 0;
    };
    if (std::ranges::none_of(m_node.links.byPeer(), refuses))
        return;
    const Placement &placement = m_node.placement;
    int noMajority = 0;
    int noWrites = 0;
    for (const auto &[group, partitions] : placement.groups()) {
        const int replicas = placement.replicasOf(group);
        const int reached = m_requests.voters().reachableVoters(group, now.monoMs);
        const int withSpace = m_requests.voters().votersWithout(kRefusesCopies, group, now.monoMs);
        const auto lacks = [&, count = partitions](int needed) {
            return withSpace < needed && needed <= reached ? count : 0;
        };
        noMajority += lacks(majorityOf(replicas));
        noWrites += lacks(placement.requiredOf(m_node.config.writeConcern, replicas));
    }
    if (noMajority + noWrites == 0)
        return;
    addProblem(
        row, ProblemKind::TooFewDisks,
        QByteArray("finds too few members whose disks take values, for ") +
            (noWrites > 0 ? "--write-replicas" : "Redis writes, conditional writes and w=quorum"));
    row.problems.back().stopsWrites = noWrites > kPartitionCount / 2;
}

void Health::addMissingCopies(MemberView &row) const
{
    const auto isLeaving = [](const auto &each) {
        return each.second->last.placement.isGivingAway;
    };
    const auto leaving =
        std::ranges::count_if(m_node.links.byPeer(), isLeaving) + (m_node.isGivingAway ? 1 : 0);
    const int target = std::min(m_node.placement.copies(),
                                m_node.members.replicaCount() - static_cast<int>(leaving));
    const auto isMember = [this](NodeId id) { return !m_node.members.hasLeft(id); };
    const auto isThin = [&](const Group &group) {
        return std::ranges::count_if(group.voters, isMember) < target;
    };
    if (const auto thin = std::ranges::count_if(m_node.placement.layout().groups, isThin); thin > 0)
        addProblem(row, ProblemKind::CopiesMissing,
                   "sees " + QByteArray::number(thin) + " of 256 partitions with fewer than " +
                       QByteArray::number(target) + " copies");
}

/// The node stays ready while it can serve most partitions: the other nodes may be no better.
void Health::addProblemsOfGroups(MemberView &row, Time now) const
{
    const Placement &placement = m_node.placement;
    int noMajority = 0;
    int noCopy = 0;
    int noWrites = 0;
    int noReads = 0;
    int replicas = 0;
    int reached = 0;
    for (const auto &[group, count] : placement.groups()) {
        replicas = placement.replicasOf(group);
        reached = m_requests.voters().reachableVoters(group, now.monoMs);
        noMajority += reached < majorityOf(replicas) ? count : 0;
        noCopy += reached == 0 ? count : 0;
        noWrites +=
            reached < placement.requiredOf(m_node.config.writeConcern, replicas) ? count : 0;
        noReads += reached < placement.requiredOf(m_node.config.readConcern, replicas) ? count : 0;
    }
    const int failing = std::max({noMajority, noWrites, noReads});
    if (failing == 0)
        return;
    const char *const effect = noReads > noCopy ? "--read-replicas"
                               : noWrites > noCopy
                                   ? "--write-replicas"
                                   : "Redis clients, conditional writes and w=quorum";
    QByteArray text = row.address;
    if (placement.groups().size() == 1) {
        text += " reaches only " + QByteArray::number(reached) + " of " +
                QByteArray::number(replicas) + " members with the keys, too few for " + effect;
    } else {
        text += QByteArray(" reaches too few members for ") + effect + " in " +
                QByteArray::number(failing) + " of 256 partitions";
    }
    if (noCopy > 0)
        text += ", and no copy of " + QByteArray::number(noCopy);
    row.problems.push_back({ProblemKind::NoMajority, text, noWrites > kPartitionCount / 2,
                            noReads > kPartitionCount / 2});
}

void Health::addProblemsOfPeer(const MemberRecord &member, MemberView &row, Time now) const
{
    const Link *const link = m_node.links.to(member.id);
    const quint32 told = link != nullptr ? link->last.health.problems : 0;
    const auto addTold = [told, &row](ProblemKind kind, const QByteArray &text) {
        if ((told & bitOf(kind)) != 0)
            addProblem(row, kind, text);
    };
    if (row.state != MemberState::Alive)
        addProblem(
            row, row.state == MemberState::Suspect ? ProblemKind::Suspect : ProblemKind::NotReady,
            "has been " + toText(row.state) + " for " + durationText(now.wallMs - row.sinceMs));
    addTold(ProblemKind::FileBroken,
            "refuses writes, because its disk fails or hangs; ask that node why");
    addTold(ProblemKind::DiskFull, "refuses values, because its disk is full");
    addTold(ProblemKind::DiskSlow, kSlowDisk);
    addTold(ProblemKind::CompactionFailed, kNotCompacted);
    addTold(ProblemKind::CertificateExpiring, "has a --tls-cert that has expired or soon will");
    addTokenWarning(row, link != nullptr ? link->last.api.tokenWarning : QByteArray());
    addDoubtfulFile(row, link != nullptr ? link->last.api.doubtfulFile : QByteArray());
    addLimitWarning(row, link != nullptr ? link->last.api.limitWarning : QByteArray());
    addTold(ProblemKind::ConnectionsFull, kConnectionsFull);
    addTold(ProblemKind::Importing, kImporting);
    addTold(ProblemKind::Pausing, kPausing);
    if (const QByteArray fault = addressFault(member.id); link != nullptr && !fault.isEmpty())
        addProblem(row, ProblemKind::WrongAddress,
                   "runs at " + link->peerHost + ", but does not answer at its own address" +
                       fault + "; check its --advertise and the firewalls of both nodes");
    else
        addTold(ProblemKind::WrongAddress, kWrongAddress);
    addTold(ProblemKind::NotJoined,
            "has met another cluster through a join address; ask that node for details");
    addTold(ProblemKind::ClockWrong, "refuses writes, because its clock differs from others");
    if (isCutOffFrom(member, now))
        addProblem(row, ProblemKind::ConnectionBroken,
                   "is up, but cannot be reached from " + m_node.members.self().api.toString() +
                       m_node.dialer.faultOf({Dialer::Key::Kind::Member, member.id}));
    else
        addTold(ProblemKind::ConnectionBroken, "does not reach all members that are up");
    if (link != nullptr && link->isSlow())
        addProblem(row, ProblemKind::ConnectionSlow,
                   "has a round trip of " + QByteArray::number(link->slowRttMs) + " ms to " +
                       m_node.members.self().api.toString() +
                       ", so reads are slow and requests can fail; check the network");
    // If this node's clock is wrong, those of all others seem to be.
    const qint64 offsetMs = row.clockOffsetMs.value_or(0);
    if (isClockOffset(offsetMs, link) && !m_node.clockVote.isOff() && ownClockErrorMs() == 0)
        addClockOffset(row, offsetMs, "the node that answers");
    // Without a link, the peer may have got the writes from another member.
    if (row.pushLagMs.value_or(0) >= kPushLagMs && link == nullptr)
        addProblem(row, ProblemKind::Behind,
                   "has not confirmed writes for " + durationText(*row.pushLagMs));
    else if (row.pushLagMs.value_or(0) >= kPushLagMs)
        addProblem(row, ProblemKind::Behind,
                   "is " + durationText(*row.pushLagMs) + " behind with writes");
    else
        addTold(ProblemKind::Behind, kNoLease);
}

} // namespace dynakv::core
