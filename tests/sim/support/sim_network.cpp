// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_cluster.h"

#include <algorithm>

namespace dynakv::sim {

QByteArray SimCluster::firstHostOf(int node)
{
    return "10.0." + QByteArray::number(node / 250) + '.' + QByteArray::number(node % 250 + 1);
}

void SimCluster::moveTo(const std::vector<int> &nodes, const std::vector<QByteArray> &hosts)
{
    for (const int node : nodes)
        m_indexByHost.erase(hostOf(node));
    for (size_t i = 0; i < nodes.size(); ++i) {
        Machine &machine = m_nodes[at(nodes[i])];
        note("move " + QByteArray::number(nodes[i]) + " to " + hosts[i]);
        machine.host = hosts[i];
        m_indexByHost[hosts[i]] = nodes[i];
        for (const auto &[link, wire] : machine.wires) {
            dropInFlight(wire, 0);
            dropInFlight(wire, 1);
            m_wires[wire].isDead = true;
        }
    }
}

void SimCluster::updateNames()
{
    for (const Machine &machine : m_nodes)
        m_hostsByName[nameOf(machine.index)] = {machine.host};
}

void SimCluster::setCut(int from, int to, bool isCut)
{
    if (isCut) {
        m_cuts.insert({from, to});
        return;
    }
    if (m_cuts.erase({from, to}) == 0)
        return;
    for (size_t i = 0; i < m_wires.size(); ++i) {
        for (int end = 0; end < 2; ++end) {
            if (m_wires[i].end[end] != to || m_wires[i].end[1 - end] != from)
                continue;
            for (auto &task : std::exchange(m_wires[i].stalled[end], {}))
                scheduleArrival(i, end, std::move(task)); // TCP repeats what the cut held back.
        }
    }
}

void SimCluster::setCutBothWays(int one, int two, bool isCut)
{
    setCut(one, two, isCut);
    setCut(two, one, isCut);
}

void SimCluster::healAll()
{
    for (const auto &[from, to] : std::set(m_cuts))
        setCut(from, to, false);
}

bool SimCluster::isCut(int from, int to) const
{
    return !m_cuts.empty() && m_cuts.contains({from, to});
}

void SimCluster::dial(Machine &machine, const core::Dial &dial)
{
    const int from = machine.index;
    const quint64 boot = machine.boot;
    const auto name = m_hostsByName.find(dial.target.host);
    std::vector<QByteArray> hosts{dial.target.host};
    if (name != m_hostsByName.end())
        hosts = name->second;
    if (dial.target.host == "nodes") {
        hosts.clear();
        for (int node = 0; node < m_hostsOfName; ++node)
            hosts.push_back(hostOf(node));
    }
    // As in the daemon: each dial starts with another address, and ends with the first that
    // answers.
    std::rotate(hosts.begin(), hosts.begin() + dial.turn % static_cast<int>(hosts.size()),
                hosts.end());
    const bool isOwn = std::ranges::all_of(hosts, [&](const QByteArray &host) {
        const auto owner = m_indexByHost.find(host);
        return owner != m_indexByHost.end() && owner->second == from;
    });
    const int addresses = isOwn ? 1 : static_cast<int>(hosts.size());
    qint64 waitedMs = 1 + static_cast<qint64>(m_random.below(3));
    bool areAllRefused = true;
    for (const QByteArray &host : hosts) {
        const auto target = m_indexByHost.find(host);
        const int to = target == m_indexByHost.end() ? -1 : target->second;
        if (to < 0 || isCut(from, to) || isCut(to, from) || !m_nodes[at(to)].isHostUp) {
            areAllRefused = false;
            waitedMs += 250;
        } else if (m_nodes[at(to)].node) {
            return schedule(waitedMs, [this, from, to, boot, host, addresses, id = dial.dial] {
                if (m_nodes[at(from)].boot == boot && m_nodes[at(to)].node)
                    connect(from, to, host, {.dial = id, .addresses = addresses});
                else
                    deliver(from, boot, core::DialFailed{id, core::DialFailed::Reason::Refused});
            });
        }
    }
    const auto reason =
        areAllRefused ? core::DialFailed::Reason::Refused : core::DialFailed::Reason::TimedOut;
    schedule(areAllRefused ? 1 : core::kDialTimeoutMs, [this, from, boot, reason, id = dial.dial] {
        deliver(from, boot, core::DialFailed{id, reason});
    });
}

/// \a farHost: the address of the machine \a to that was dialled.
void SimCluster::connect(int from, int to, const QByteArray &farHost, core::LinkOpened opened)
{
    Machine &near = m_nodes[at(from)];
    Machine &far = m_nodes[at(to)];
    Wire wire;
    wire.end[0] = from;
    wire.end[1] = to;
    wire.boot[0] = near.boot;
    wire.boot[1] = far.boot;
    wire.link[0] = ++m_lastLink;
    wire.link[1] = ++m_lastLink;
    m_wires.push_back(wire);
    near.wires[wire.link[0]] = far.wires[wire.link[1]] = m_wires.size() - 1;
    const QByteArray nearHost = from == to ? farHost : hostOf(from);
    deliver(to, far.boot, core::LinkOpened{wire.link[1], false, 0, farHost, nearHost});
    opened.link = wire.link[0];
    opened.isOutgoing = true;
    opened.localHost = nearHost;
    opened.peerHost = farHost;
    deliver(from, near.boot, opened);
}

void SimCluster::transmit(Machine &machine, core::LinkId link, core::Message message)
{
    const auto found = machine.wires.find(link);
    if (found == machine.wires.end())
        return;
    ++m_sent[message.index()];
    // The first release passes records on without the fields that it does not know.
    if (auto *const gossip = std::get_if<core::Gossip>(&message);
        gossip && machine.config.knownLevel == core::kFirstLevel) {
        for (core::MemberRecord &member : gossip->members)
            member.knownLevel = core::kFirstLevel;
    }
    if (m_onSend)
        m_bytesSent += m_onSend(message);
    const size_t wire = found->second;
    const int far = m_wires[wire].link[0] == link ? 1 : 0;
    if (dropsMessage(machine, link, wire, message))
        return;
    if (m_codec) {
        auto carried = m_codec(link, message);
        if (!carried)
            m_violation = "a message changed when it was encoded and decoded";
        else
            message = *std::move(carried);
    }
    const auto delayMs = m_delay ? m_delay(machine.index, m_wires[wire].end[far], message) : 0;
    auto arrive = [this, wire, far, message = std::move(message)]() mutable {
        const Wire &on = m_wires[wire];
        if (on.isOpen[far] && !on.isLost[far])
            deliver(on.end[far], on.boot[far], core::Received{on.link[far], std::move(message)});
    };
    if (delayMs == 0)
        scheduleArrival(wire, far, std::move(arrive));
    else if (delayMs)
        schedule(*delayMs, [this, wire, far, arrive] { scheduleArrival(wire, far, arrive); });
}

/// Returns whether the send queue to the other end is full and drops \a message, as in the daemon:
/// only data messages are dropped, and after a dropped push the node gets a LinkOverflowed.
bool SimCluster::dropsMessage(Machine &machine, core::LinkId link, size_t wire,
                              const core::Message &message)
{
    constexpr size_t kWaitingMax = 64;
    Wire &on = m_wires[wire];
    const int far = on.link[0] == link ? 1 : 0;
    const Machine &receiver = m_nodes[at(on.end[far])];
    const bool isFull = on.stalled[far].size() > kWaitingMax ||
                        (receiver.isPaused && receiver.heldBack.size() > kWaitingMax);
    const auto report = [&](bool isOver) {
        schedule(0, [this, node = machine.index, boot = machine.boot, link, isOver] {
            deliver(node, boot, core::LinkOverflowed{link, isOver});
        });
    };
    if (!isFull) {
        if (std::exchange(on.isOverflowing[far], false))
            report(true);
        return false;
    }
    if (core::laneOf(message) != core::Lane::Data)
        return false;
    if (std::holds_alternative<core::Push>(message) &&
        !std::exchange(on.isOverflowing[far], true)) {
        ++m_overflows;
        report(false);
    }
    return true;
}

void SimCluster::scheduleArrival(size_t wire, int end, std::function<void()> task)
{
    Wire &on = m_wires[wire];
    if (isCut(on.end[1 - end], on.end[end])) {
        on.stalled[end].push_back(std::move(task));
        return;
    }
    qint64 tookMs = 1 + static_cast<qint64>(m_random.below(4));
    for (qint64 againMs = 200; m_lossPermille > 0 && againMs < 60'000 &&
                               static_cast<int>(m_random.below(1000)) < m_lossPermille;
         againMs *= 2)
        tookMs += againMs;
    on.freeMs[end] = std::max(on.freeMs[end], m_nowMs + tookMs);
    schedule(on.freeMs[end] - m_nowMs, std::move(task));
}

void SimCluster::dropInFlight(size_t wire, int end)
{
    m_wires[wire].isLost[end] = true;
    m_wires[wire].stalled[end].clear();
}

void SimCluster::resetLinks(int one, int other)
{
    const auto wires = m_nodes[at(one)].wires;
    for (const auto &[link, wire] : wires) {
        const int far = m_wires[wire].link[0] == link ? 1 : 0;
        if (m_wires[wire].end[far] != other)
            continue;
        for (const int end : {0, 1}) {
            Wire &on = m_wires[wire];
            dropInFlight(wire, end);
            if (!std::exchange(on.isOpen[end], false))
                continue;
            m_nodes[at(on.end[end])].wires.erase(on.link[end]);
            deliver(on.end[end], on.boot[end], core::LinkClosed{on.link[end]});
        }
    }
}

void SimCluster::closeEnd(Machine &machine, core::LinkId link, bool notifiesPeer)
{
    const auto found = machine.wires.find(link);
    if (found == machine.wires.end())
        return;
    const size_t wire = found->second;
    machine.wires.erase(found);
    const int near = m_wires[wire].link[0] == link ? 0 : 1;
    m_wires[wire].isOpen[near] = false;
    if (!notifiesPeer || m_wires[wire].isDead)
        return;
    scheduleArrival(wire, 1 - near, [this, wire, far = 1 - near] {
        Wire &on = m_wires[wire];
        if (!std::exchange(on.isOpen[far], false))
            return;
        m_nodes[at(on.end[far])].wires.erase(on.link[far]);
        deliver(on.end[far], on.boot[far], core::LinkClosed{on.link[far]});
    });
}

} // namespace dynakv::sim
