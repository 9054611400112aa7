// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/purge_bound.h"
#include "tests/sim/support/sim_cluster.h"

#include <algorithm>

namespace dynakv::sim {

void SimCluster::noteWhatToRepair(Machine &machine)
{
    machine.toRepair.clear();
    for (const Machine &other : m_nodes) {
        // A copy of this node's own directory does not count.
        if (machine.disk.mayLack && other.node && other.disk.node != machine.disk.node)
            machine.toRepair.emplace(std::pair(other.index, other.boot), *other.records);
    }
}

void SimCluster::checkRepair(Machine &machine)
{
    if (machine.toRepair.empty() || machine.node->readiness() != core::Readiness::Ready)
        return;
    qint64 expiredMs = wallMs(machine.index);
    // A retired member drops the expired values that any peer has purged, by that peer's clock.
    if (machine.disk.retirement.member == machine.disk.node) {
        for (const Machine &each : m_nodes)
            expiredMs = std::max(expiredMs, each.disk.expiredMs);
    }
    for (const auto &[other, records] : std::exchange(machine.toRepair, {})) {
        const auto &[index, boot] = other;
        const auto alive = aliveSeenBy(machine.index);
        if (m_nodes[at(index)].boot != boot ||
            std::find(alive.begin(), alive.end(), index) == alive.end())
            continue;
        for (const auto &[key, record] : records.all()) {
            const core::Groups &groups = machine.disk.layout.groups;
            if (!groups.isEmpty() &&
                std::min(groups[core::slotOf(key).partition].roleOf(machine.disk.node),
                         groups[core::slotOf(key).partition].roleOf(m_nodes[at(index)].disk.node)) <
                    core::Role::Reader)
                continue;
            const auto held = machine.records->find(key);
            const core::PurgeBound bound{
                std::max(m_nodes[at(index)].disk.watermark, machine.disk.watermark),
                std::max(wallMs(index), expiredMs)};
            if (core::isPurgeable(record, bound) && (!held || core::isPurgeable(*held, bound)))
                continue; // Purged by one of them, and deleted or expired here.
            const Machine &giver = m_nodes[at(index)];
            if (const auto later = giver.records->find(key);
                !held && later && core::stampOf(record) < core::stampOf(*later) &&
                core::isPurgeable(*later, bound))
                continue; // Replaced there since the start, by a record that is purged here.
            if ((giver.disk.retirement.member == giver.disk.node || giver.beganRetired) &&
                giver.records->stampOf(key) != core::stampOf(record) &&
                (!held || giver.records->stampOf(key) < core::stampOf(record)))
                continue; // A retired member has given up a record that only it had.
            if (!held || core::stampOf(*held) < core::stampOf(record))
                m_violation = "node " + QByteArray::number(machine.index) +
                              " was ready before it was repaired: at " +
                              QByteArray::number(m_nowMs) + " ms it lacks " + key + " of node " +
                              QByteArray::number(index);
        }
    }
}

bool SimCluster::partitionsAgree(const core::Layout &layout) const
{
    if (std::ranges::any_of(layout.groups, &core::Group::isMoving))
        return false;
    std::vector<std::vector<quint64>> roots(core::kPartitionCount);
    for (const Machine &machine : m_nodes) {
        if (!machine.node)
            continue;
        if (machine.disk.layout != layout)
            return false;
        const core::TreeRoots own = machine.records->treeRoots();
        for (int i = 0; i < core::kPartitionCount; ++i) {
            if (layout.groups[i].isVoter(machine.disk.node))
                roots[at(i)].push_back(own[at(i)]);
            else if (own[at(i)] != 0)
                return false;
        }
    }
    for (int i = 0; i < core::kPartitionCount; ++i) {
        const std::vector<quint64> &held = roots[at(i)];
        if (held.empty() || std::ranges::count(held, held[0]) != std::ssize(held))
            return false;
    }
    return true;
}

std::map<QByteArray, const WriteResult *> SimCluster::newestWrites() const
{
    std::map<QByteArray, const WriteResult *> writes;
    for (const WriteResult &result : m_writeResults) {
        if (result.outcome.status != WriteStatus::Done)
            continue;
        const WriteResult *&newest = writes[result.key];
        if (newest == nullptr || newest->outcome.version < result.outcome.version)
            newest = &result;
    }
    return writes;
}

QByteArray errorOf(const core::Record &record, const WriteResult &newest)
{
    if (record.version < newest.outcome.version)
        return "an acknowledged write to " + record.key + " lost to an older one";
    if (record.version == newest.outcome.version && !newest.isComputed &&
        (record.kind != newest.kind || record.value != newest.value))
        return "the value of " + record.key + " was never written with that version";
    return {};
}

QByteArray SimCluster::difference() const
{
    std::map<QByteArray, std::map<core::Stamp, QByteArray>> holders;
    std::map<QByteArray, int> counts;
    int running = 0;
    for (const Machine &machine : m_nodes) {
        if (!machine.node)
            continue;
        ++running;
        for (const auto &[key, record] : machine.records->all()) {
            holders[key][core::stampOf(record)] += ' ' + QByteArray::number(machine.index);
            ++counts[key];
        }
    }
    for (const auto &[key, by] : holders) {
        if (by.size() == 1 && counts[key] == running)
            continue;
        QByteArray text = key + ':';
        for (const auto &[stamp, nodes] : by)
            text += " version " + stamp.version.toString() + " on" + nodes + ';';
        return text;
    }
    return {};
}

void SimCluster::answered(const core::Answered<core::WriteRequest> &reply)
{
    WriteResult &result = m_writeResults[reply.request];
    if (result.isAnswered)
        m_violation = "a write was answered twice: " + result.key;
    result.isAnswered = true;
    result.outcome = reply.outcome;
    trace({reply.outcome.version.clock, reply.outcome.version.writer,
           static_cast<quint64>(reply.outcome.status)});
    if (reply.outcome.status != core::WriteOutcome::Status::Done)
        return;
    int holders = 0;
    int formerHolders = 0; // A member may hand its partition over while the answer is on its way.
    for (const Machine &machine : m_nodes) {
        const auto held = machine.diskRecords.find(result.key);
        const auto dropped = machine.handedOver.find(result.key);
        if (held != machine.diskRecords.end() && !(held->second.version < reply.outcome.version))
            ++holders;
        else if (dropped != machine.handedOver.end() && !(dropped->second < reply.outcome.version))
            ++formerHolders;
    }
    // After a hand-over the group is smaller, and each of its majorities needs one holder.
    const int required = formerHolders == 0
                             ? reply.outcome.required
                             : std::min(reply.outcome.required, reply.outcome.replicas / 2);
    const bool areTooFew = holders < required || holders + formerHolders < reply.outcome.acked;
    // A disk that lost data since then may have had it when the member acknowledged.
    if ((areTooFew && result.diskLosses == m_diskLosses) ||
        reply.outcome.acked < reply.outcome.required)
        m_violation = "a write was acknowledged, but too few disks have it: " + result.key;
    if (!(result.floor < reply.outcome.version))
        m_violation = "a write got a version below the one that its node held: " + result.key;
}

void SimCluster::countFalseDowns(const Machine &machine)
{
    for (const Machine &other : m_nodes) {
        if (other.node && machine.node->stateOf(other.disk.node) == core::MemberState::Down &&
            !isCut(other.index, machine.index) && !isCut(machine.index, other.index))
            ++m_falseDowns;
    }
}

bool SimCluster::isLinkedWithAll(int node) const
{
    std::set<int> linked{node};
    for (const auto &[link, wire] : m_nodes[at(node)].wires) {
        const Wire &on = m_wires[wire];
        if (on.isOpen[0] && on.isOpen[1])
            linked.insert(on.end[0] == node ? on.end[1] : on.end[0]);
    }
    return std::all_of(m_nodes.begin(), m_nodes.end(), [&linked](const Machine &each) {
        return !each.node || linked.contains(each.index);
    });
}

std::optional<core::MemberState> SimCluster::stateSeenBy(int node, int subject) const
{
    return m_nodes[at(node)].node->stateOf(m_nodes[at(subject)].disk.node);
}

std::vector<int> SimCluster::aliveSeenBy(int node) const
{
    std::vector<int> alive;
    for (const Machine &machine : m_nodes) {
        if (stateSeenBy(node, machine.index) == core::MemberState::Alive)
            alive.push_back(machine.index);
    }
    return alive;
}

bool SimCluster::allReady() const
{
    return std::all_of(m_nodes.begin(), m_nodes.end(), [](const Machine &each) {
        return !each.node || each.node->readiness() == core::Readiness::Ready;
    });
}

bool SimCluster::membershipsAgree() const
{
    // First asks the node that disagreed last time, because it usually still does.
    for (int i = 0; i < count(); ++i) {
        const int node = (m_disagreed + i) % count();
        if (!isRunning(node))
            continue;
        for (const Machine &other : m_nodes) {
            if ((stateSeenBy(node, other.index) == core::MemberState::Alive) != !!other.node) {
                m_disagreed = node;
                return false;
            }
        }
    }
    return true;
}

} // namespace dynakv::sim
