// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

namespace dynakv::core {

/// Raises the feature level of the cluster, and keeps older nodes out afterwards.
///
/// - The record of each member says which level its last start knows.
/// - A node that has a current member table stores the lowest of these levels.
/// - Hellos and heartbeats carry the stored level, and each node takes the highest that it hears.
/// - The level never falls, and no link is established with a node that does not know it.
/// - Nor with a node that is more than one level behind this program.
///
/// Other parts use NodeContext::featureLevel, which rises only when the level is on the disk.
class FeatureLevels : Part
{
public:
    FeatureLevels(const NodeContext &node, StateSaver &saver, FeatureLevel &inUse)
        : Part(node)
        , m_saver(saver)
        , m_inUse(inUse)
    {
    }

    /// Returns the level that all members know, or the present one if this node cannot be sure.
    [[nodiscard]] FeatureLevel common() const;
    /// Has \a level stored if it is higher than the present one. Returns true then.
    bool raise(FeatureLevel level);
    /// To be called after each save. Returns whether a higher level is in use now.
    bool saved(const Turn &turn);

    /// Returns why the sender of \a theirs must not link with this node. Empty: it may.
    [[nodiscard]] QByteArray refusalOf(const Hello &theirs) const;

private:
    StateSaver &m_saver;
    FeatureLevel &m_inUse;
};

/// Returns why a feature that needs \a level cannot be used yet, with the members to upgrade.
/// Empty: it can be used.
QByteArray whyBelow(const NodeContext &node, FeatureLevel level);

} // namespace dynakv::core
