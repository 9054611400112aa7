// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/turn.h"

#include <vector>

namespace dynakv::core {

/// Joins neighbours among \a groups of plain writes, so that they share one commit and one push.
/// Only small writes with the same options are joined, and at most 64. The order stays, and each
/// group gets the outcomes of its own writes. All must have one Placement::groupOf().
std::vector<Job<WriteGroup>> joinNeighbours(std::vector<Job<WriteGroup>> groups);

} // namespace dynakv::core
