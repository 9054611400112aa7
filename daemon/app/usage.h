// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace dynakv::app {

/// These print to standard output, but a usage error to standard error. They return the exit code.
int printHelp();
int printManual();
int printUsageError();
int printVersion();

} // namespace dynakv::app
