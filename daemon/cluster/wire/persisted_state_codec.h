// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/member.h"
#include "daemon/storage/commit.h"
#include "daemon/table/table.h"
#include "shared/base/result.h"

#include <QByteArray>

namespace dynakv::cluster {

/// Name of the node's state in the data file.
inline constexpr QByteArrayView kStateMetaName("state");

/// Encodes the node's identity and member table as a CBOR map (docs/formats/cluster_wire.md).
QByteArray encodeState(const core::PersistedState &state);
/// Returns what a commit has to store of \a state: its encoding, and its feature level.
storage::Metas metasOf(const core::PersistedState &state);
/// Decodes what encodeState() returned. Fails with Corrupt if that is not exactly one valid map,
/// and with Unsupported for a state from before format 1.
base::Result<core::PersistedState> decodeState(QByteArrayView bytes);
/// Also accepts a state from before format 1. That one has only the ids, the standing and the
/// layout of its node, so no node may start with it.
base::Result<core::PersistedState> decodeStateToExport(QByteArrayView bytes);

/// A storage::FollowMetas. Sets the key of the hash tree early, so that the tree is built only
/// once. Repeats the stored purges, and closes the holes in memory. Ignores a damaged state.
void followStoredState(const storage::Metas &metas, table::Table &table);

} // namespace dynakv::cluster
