// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace dynakv::console {

/// Switches off core dumps, which would contain the secret or a token. Does nothing on Windows.
void forbidCoreDumps();

/// Undoes forbidCoreDumps() for a program of the user. Safe between fork() and exec().
void restoreCoreDumps();

} // namespace dynakv::console
