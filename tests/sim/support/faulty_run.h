// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_questions.h"

#include <QList>

namespace dynakv::sim {

/// The base of runs whose clients check an order of their requests. Its faults never lose a disk.
class FaultyRun
{
protected:
    explicit FaultyRun(SimCluster &cluster)
        : m_faulty(cluster)
    {
    }

    int random(int bound) { return m_faulty.randomBelow(bound); }
    int oneOf(const QList<int> &numbers)
    {
        return numbers[random(static_cast<int>(numbers.size()))];
    }

    void disturbMessages()
    {
        m_faulty.setDelay([this, lost = oneOf({0, 0, 10, 40}), late = oneOf({2, 20, 50})](
                              int, int, const core::Message &message) -> std::optional<int> {
            const bool isPush = std::holds_alternative<core::Push>(message);
            if (isPush && random(100) < lost)
                return std::nullopt;
            return (isPush || laneOf(message) == core::Lane::Query) && random(100) < late
                       ? random(80)
                       : 0;
        });
    }

    void injectFault()
    {
        const int node = random(m_faulty.count());
        const int other = random(m_faulty.count());
        const int fault = random(10);
        if (fault < 2 && m_faulty.isRunning(node)) {
            m_faulty.crash(node);
            if (fault == 0)
                m_faulty.start(node);
        } else if (fault == 2) {
            m_faulty.setPaused(node, true);
        } else if (fault == 3) {
            isolate(m_faulty, node);
        } else if (fault == 4 && node != other) {
            m_faulty.setCut(node, other, true);
        } else if (fault == 5 && node != other) {
            m_faulty.resetLinks(node, other);
        } else {
            heal();
        }
    }

    void beginMoves()
    {
        const int node = random(m_faulty.count());
        if (m_faulty.count() < 8 && random(4) == 0)
            m_faulty.start(m_faulty.addNode({node}));
        else if (m_faulty.isRunning(node))
            m_faulty.beginOperation(node, settingCopies(oneOf({2, 3, 3, 4, 5})));
    }

    void heal()
    {
        m_faulty.healAll();
        m_faulty.startAll();
    }

private:
    SimCluster &m_faulty;
};

} // namespace dynakv::sim
