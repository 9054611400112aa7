// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/catch_up.h"

#include <absl/container/btree_set.h>

namespace dynakv::core {

/// Decides what a retired member does with an old record whose key a damaged voter lacks. Old means
/// not above the watermark.
///
/// An intact voter that lacks such a key has purged it. A damaged one may have lost it instead. So
/// the record stays here, and goes to no peer, until all other voters of its partition were
/// compared. If one of them has the key, it was not deleted. Otherwise the record is *doubtful*.
class Doubts : Part
{
public:
    enum class Verdict : quint8 {
        Open,     ///< Another voter was not compared yet.
        Kept,     ///< Another voter has the key.
        Doubtful, ///< No other voter has it.
    };

    Doubts(const NodeContext &node, const CatchUp &catchUp)
        : Part(node)
        , m_catchUp(catchUp)
    {
    }

    /// Notes that \a peer lacks \a key, which belongs to \a partition.
    Verdict judge(NodeId peer, quint8 partition, const QByteArray &key);
    /// Frees the notes when the repair has ended.
    void clear() { m_lacked.clear(); }

private:
    const CatchUp &m_catchUp;
    std::map<NodeId, absl::btree_set<quint64>> m_lacked = {}; ///< Hashes of keys, by peer.
};

} // namespace dynakv::core
