// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/client/request.h"

namespace dynakv::client {

/// Asks whether a restore that covers \a prefix has ended in this cluster, see restoredRequest().
Request restoreStateRequest(const QByteArray &prefix);
base::Result<bool> readIsRestored(const Response &response);

} // namespace dynakv::client
