// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTextLayout>

namespace dynakv::admin {

/// Returns the colours of a line of JSON. Each line is independent, because no token spans lines.
QList<QTextLayout::FormatRange> jsonFormats(const QString &line);

} // namespace dynakv::admin
