// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::bulk {

/// Whether \a prefix ends in a letter or a digit of any script. Such a prefix also matches longer
/// names, as `app` matches `app-dev/port`, so nothing deletes or evicts by it unless the user
/// insists. Accents count as letters, and so do bytes that are no UTF-8. An empty prefix is not
/// partial.
bool isPartialPrefix(const QByteArray &prefix);

} // namespace dynakv::bulk
