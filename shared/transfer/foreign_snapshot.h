// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/transfer/json_objects.h"

namespace dynakv::transfer {

/// Returns a source that passes \a source on, unless that begins like a snapshot or a log of Redis,
/// etcd or Consul. Only their own program can read those, so the new source then fails with
/// Unsupported, and the error has the commands that get the keys out.
JsonObjects::Source refusingSnapshots(JsonObjects::Source source);

} // namespace dynakv::transfer
