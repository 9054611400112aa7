// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_editor.h"
#include "shared/client/result.h"

namespace dynakv::admin {

/// Larger values are compared by their size only.
inline constexpr qsizetype kComparedBytesMax = 64 << 10;

/// Returns the text of \a value for showDifference(), or its size if it is large or no text.
QString comparedTextOf(const client::Value &value);

/// Returns a read-only editor for showDifference().
ValueEditor *newDifferenceView(const char *objectName, QWidget *parent);
/// Shows the lines of both texts in \a view, and tints those that only one of them has.
void showDifference(ValueEditor &view, const QString &before, const QString &after);

} // namespace dynakv::admin
