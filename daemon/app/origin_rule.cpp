// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/origin_rule.h"

namespace dynakv::app {

std::optional<StartFailure> refusedByOrigin(const DataOrigin &origin)
{
    const auto has = [&origin](QByteArrayView name) {
        const auto at = origin.metas.find(name.toByteArray());
        return at != origin.metas.end() && !at->second.isEmpty();
    };
    const bool founds = origin.state.clusterId == 0 && !origin.hasJoin;
    const char *why = nullptr;
    if (has(kProtectedMetaName) && !origin.hasSecret) {
        why = "refused to start: this node belongs to a protected cluster, and without the secret "
              "everybody could read and change its data. Add --cluster-secret-file. To give up the "
              "protection, restore a backup into a new cluster";
    } else if (founds && origin.state.mayLack &&
               (has(storage::kLossMetaName) || origin.records > 0)) {
        // It would serve incomplete data next to its old cluster. A torn end in a file without
        // records does not count as a loss.
        why = "refused to found a new cluster: the data file was written by `dynakvd recover`, and "
              "the node's identity is lost. Start it with a member of its cluster as JOIN. If no "
              "member is left, fill a new cluster with `dynakvd export` and `dynakv import`";
    } else if (founds && origin.hasSetAside) {
        // The old cluster still exists, and the new node probably belongs there.
        why = "refused to found a new cluster: this data directory holds the data of an earlier "
              "node. Start with a member of its cluster as JOIN, or move the file away";
    }
    return why ? std::optional(StartFailure{ExitCode::Unsafe, why}) : std::nullopt;
}

} // namespace dynakv::app
