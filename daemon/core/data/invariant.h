// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

/// Ends the process if \a condition is false, in release builds too. A node that went on with a
/// broken invariant could damage the data of the others. Never use it to check input.
#define DYNAKV_INVARIANT(condition)                                                                \
    (Q_LIKELY(condition) ? void() : qFatal("a broken invariant, please report it: %s", #condition))
