// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace dynakv::admin {

/// Returns a usual \a command with its arguments, such as `HGET key field`. Empty for any other.
QString syntaxOf(const QByteArray &command);

} // namespace dynakv::admin
