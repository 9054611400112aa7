// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/console/environment.h"

namespace dynakv::cli {

/// Runs `dynakv` and returns the exit code. \a arguments have no program name.
int runProgram(std::vector<QByteArray> arguments, const console::Environment &environment);

} // namespace dynakv::cli
