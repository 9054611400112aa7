// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::text {

/// Returns \a text in lower case and without accents. What is not UTF-8 keeps all but its ASCII
/// letters.
QByteArray foldedForSearch(const QByteArray &text);

} // namespace dynakv::text
