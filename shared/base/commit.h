// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace dynakv::base {

/// Returns the first 12 digits of the commit that this program was built from, or "unknown".
const char *commitId();

} // namespace dynakv::base
