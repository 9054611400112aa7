// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/shell/theme.h"
#include "shared/base/endpoint.h"

#include <QByteArray>

#include <optional>

namespace dynakv::admin {

/// The options from the command line.
struct Options
{
    std::optional<base::Endpoint> node = {};
    QString accessFile = {};
    std::optional<Theme::Choice> theme = {};
    std::optional<int> exitCode = {}; ///< If set, the program prints `text` and ends.
    QByteArray text = {};
};

/// Parses the command line. Works without an application object. Skips options of Qt itself, such
/// as `-platform`.
Options parseOptions(int argc, const char *const *argv);

} // namespace dynakv::admin
