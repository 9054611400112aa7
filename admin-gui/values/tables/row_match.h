// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection.h"

namespace dynakv::admin {

inline constexpr int kNoRow = -1;

/// Returns for each entry of \a before its position in \a after, a later version of the same
/// collection, or kNoRow.
///
/// Entries are recognised by their names. A list can have an element twice, so such an element is
/// recognised by its neighbours, and so is one that was replaced. In case of doubt, it gets kNoRow.
std::vector<int> matchRows(const text::Collection &before, const text::Collection &after);

} // namespace dynakv::admin
