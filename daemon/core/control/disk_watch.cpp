// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/disk_watch.h"

namespace dynakv::core {

void DiskWatch::committed(const Committed &committed, const Turn &turn)
{
    // Probe the disk with a save of the state, which is repeated until it succeeds. Clients may not
    // write again. One probe is enough for a full disk: more would use up its reserve.
    const bool isKnown =
        committed.result == Committed::Result::NoSpace && !m_node.disk.whyFull().isEmpty();
    if (committed.result != Committed::Result::Done && !isKnown)
        m_node.saver.edit();
    if (committed.result == Committed::Result::NoSpace)
        m_node.disk.refused(committed.detail, turn);
    else
        m_node.disk.wrote(
            committed.result == Committed::Result::Done ? QByteArray() : committed.detail, turn);
    // Clients must not read what this node could not replace.
    m_node.due.view |= committed.result != Committed::Result::Done;
    m_node.due.view |=
        (m_node.problems & bitOf(ProblemKind::FileBroken)) != 0; // It may work again.
}

void DiskWatch::saved(const StateSaved &saved, const Turn &turn)
{
    m_node.disk.waitEnded(turn.now.monoMs);
    if (saved.isSaved)
        m_node.disk.wrote({}, turn);
    if (saved.isDiskFull)
        m_node.disk.refused("the disk is full: the state of this node cannot be stored", turn);
}

void DiskWatch::probe(const Turn &turn)
{
    // A probe always syncs. If most writes do not, a time without waits counts as a quick write.
    if (m_node.config.durability != Durability::Sync)
        m_node.disk.waitEnded(turn.now.monoMs);
    else if (m_node.disk.takeProbe(turn.now.monoMs))
        m_node.saver.edit();
}

} // namespace dynakv::core
