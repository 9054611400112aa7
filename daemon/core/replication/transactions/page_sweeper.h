// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/pages.h"
#include "daemon/core/replication/transactions/transactions.h"

#include <map>
#include <set>
#include <vector>

namespace dynakv::core {

/// Deletes the pages that no root has any more, in the partitions whose home this node is. See
/// docs/decisions/0056-large-collections.md.
///
/// This node's table only makes a tree suspect. A transaction on its anchor and its owner decides,
/// and marks the anchor as dead. Then the pages are deleted, and the anchor last.
class PageSweeper : Part
{
public:
    PageSweeper(const NodeContext &node, StepSender &sender, Transactions &transactions,
                const Homes &homes)
        : Part(node)
        , m_sender(sender)
        , m_transactions(transactions)
        , m_homes(homes)
    {
    }

    void tick(const Turn &turn);
    /// Looks for trees without a root before the next tick, because memory is short.
    void hurry();
    /// Returns about how much memory sweeps will soon free here. It stops counting at \a enough.
    [[nodiscard]] qint64 garbageBytes(qint64 enough, qint64 wallMs) const;
    /// Whether this node has no pages that \a keys had lost at the monotonic time \a sinceMs.
    /// Otherwise it works on that.
    bool hasSwept(const ErasedKeys &keys, qint64 sinceMs, const Turn &turn);

private:
    enum class Look : quint8 { InUse, Garbage, OwnerIsElsewhere };
    struct Anchored
    {
        TreeId tree = 0;
        Anchor anchor = {};
    };

    [[nodiscard]] std::vector<Anchored> anchorsFrom(TreeId first, std::size_t countMax) const;
    [[nodiscard]] Look lookAt(const Anchored &each, qint64 wallMs) const;
    void lookAtAnchors(const Turn &turn);
    void lookForStrayPages(const Turn &turn);
    void decide(const Anchored &each, const Turn &turn);
    void deletePages(TreeId tree, const QByteArray &from, const Turn &turn);

    StepSender &m_sender;
    Transactions &m_transactions;
    const Homes &m_homes;
    std::set<TreeId> m_busy;
    std::map<TreeId, qint64> m_inUseAtMs; ///< When a transaction began that has found the root.
    TreeId m_nextAnchor = 0;
    int m_strayPartition = 0; ///< These three say where and when the search for strays goes on.
    QByteArray m_strayKey;
    qint64 m_strayAtMs = 0;
};

} // namespace dynakv::core
