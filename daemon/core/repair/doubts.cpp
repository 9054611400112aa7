// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/doubts.h"

#include "daemon/core/data/key_hash.h"

namespace dynakv::core {

Doubts::Verdict Doubts::judge(NodeId peer, quint8 partition, const QByteArray &key)
{
    const quint64 hash = hashBytes(key, m_node.config.seed);
    m_lacked[peer].insert(hash);
    Verdict verdict = Verdict::Doubtful;
    for (const NodeId voter : m_node.placement.layout().groups[partition].voters) {
        if (voter == peer || voter == m_node.state.node || m_node.members.find(voter) == nullptr)
            continue;
        if (!m_catchUp.wasCompared(voter))
            verdict = Verdict::Open;
        else if (!m_lacked[voter].contains(hash))
            return Verdict::Kept;
    }
    return verdict;
}

} // namespace dynakv::core
