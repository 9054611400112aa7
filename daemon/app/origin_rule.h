// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/app/start_failure.h"
#include "daemon/core/data/member.h"
#include "daemon/storage/commit.h"

#include <optional>

namespace dynakv::app {

/// The metadata of a node that has been protected by a cluster secret.
inline constexpr QByteArrayView kProtectedMetaName("protected");

/// Where the data of a starting node comes from, and whether the node is to join a cluster.
struct DataOrigin
{
    const storage::Metas &metas;       ///< The metadata in the data file.
    const core::PersistedState &state; ///< New if the file has none.
    qint64 records = 0;
    bool hasJoin = false;
    bool hasSetAside = false; ///< The directory holds a file renamed by `dynakvd set-aside`.
    bool hasSecret = false;   ///< The node was started with a cluster secret.
};

/// Returns why the node must not start, or nothing.
/// Recovered data, and a directory with the data of a forgotten node, must not found one by
/// accident. Protected data must not be served without protection.
std::optional<StartFailure> refusedByOrigin(const DataOrigin &origin);

} // namespace dynakv::app
