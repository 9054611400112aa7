// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace dynakv::redis {

/// Returns whether \a text matches a pattern of KEYS: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a
/// character that stands for itself. The time is at most the product of both lengths.
bool matchesGlob(QByteArrayView pattern, QByteArrayView text);
/// Removes the plain characters from the start of \a pattern, and returns them.
QByteArray takeLiteralStart(QByteArray &pattern);

} // namespace dynakv::redis
