// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <vector>

namespace dynakv::console {

/// One `name = value` of a configuration file.
struct ConfigEntry
{
    QByteArray name = {};
    QByteArray value = {};
    int line = 0; ///< The first line is 1.
    bool operator==(const ConfigEntry &) const = default;
};

inline constexpr qsizetype kConfigBytesMax = qsizetype{64} << 10;

/// Parses a configuration file. Each line is `name = value`. A `#` at the start of a line
/// or after white space begins a comment. Double quotes keep spaces and `#` in a value. Does not
/// check names and values. Errors begin with `PATH:LINE: `.
base::Result<std::vector<ConfigEntry>> parseConfig(const QByteArray &path, QByteArrayView text);

} // namespace dynakv::console
