// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"

#include <vector>

namespace dynakv::core {

/// Names a snapshot for one of its readers. With it, any node can ask for a page.
struct SnapshotId
{
    /// A member that has a view of the snapshot.
    struct Holder
    {
        NodeId node = 0;
        quint64 mark = 0; ///< See TableView::mark().
        bool operator==(const Holder &) const = default;
    };

    quint64 view = 0; ///< Random. All views of the snapshot have this id.
    quint16 reader = 0;
    quint64 split = 0; ///< A hash of the layout, and of the partitions that each holder has.
    std::vector<Holder> holders = {};

    /// Whether the holders can tell which keys have changed since \a earlier.
    [[nodiscard]] bool follows(const SnapshotId &earlier) const
    {
        return split == earlier.split && holders.size() == earlier.holders.size();
    }
    bool operator==(const SnapshotId &) const = default;
};

} // namespace dynakv::core
