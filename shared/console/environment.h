// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <functional>
#include <map>
#include <vector>

namespace dynakv::console {

/// The environment and file access of a program, so that tests can replace them.
struct Environment
{
    std::map<QByteArray, QByteArray> variables = {}; ///< The `DYNAKV_` variables.
    std::function<base::Result<QByteArray>(const QByteArray &path)> readFile = {};
};
/// Returns the environment and files of this process.
Environment realEnvironment();

/// Returns the arguments of main() without the program's name, in UTF-8.
std::vector<QByteArray> realArguments(int argc, char **argv);

} // namespace dynakv::console
