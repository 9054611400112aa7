// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/syntax.h"

#include <QTextLayout>

namespace dynakv::admin {

/// The colours of one line, in the current theme.
struct LineColours
{
    QList<QTextLayout::FormatRange> formats = {};
    /// Pass this with the next line. It is not 0 inside a text or comment of several lines.
    int state = 0;
};

/// Colours one line. \a state is that of the line before, or 0 for the first line.
LineColours coloursOf(Syntax syntax, const QString &line, int state = 0);

} // namespace dynakv::admin
