// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"

#include <vector>

namespace dynakv::cluster {

using ReadCall = core::Coordinator::Call<core::ReadRequest>;

/// Returns \a calls, with one call in place of those that ask the same with the same token. None
/// of them may have begun: then the shared read begins after each was asked and ends before each
/// is answered, so it is as linearizable as a read of its own.
std::vector<ReadCall> joinEqualReads(std::vector<ReadCall> calls);

} // namespace dynakv::cluster
