// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/member.h"
#include "shared/base/result.h"

#include <QByteArray>

namespace dynakv::cluster {

/// Name of the node's state in the data file.
inline constexpr QByteArrayView kStateMetaName("state");

/// Encodes the node's identity and member table as a CBOR map (docs/formats/cluster_wire.md). An
/// older program can read the state of a newer one, because decodeState() ignores unknown keys.
QByteArray encodeState(const core::PersistedState &state);
/// Decodes what encodeState() returned. Fails with Corrupt if that is not exactly one valid map.
base::Result<core::PersistedState> decodeState(QByteArrayView bytes);

} // namespace dynakv::cluster
