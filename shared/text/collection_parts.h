// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

/// A collection of any size travels in parts. Each part is the JSON of a collection of its kind.
namespace dynakv::text {

/// Appends the entries of \a part to \a whole, which can be empty.
void appendPart(QByteArray &whole, QByteArrayView part);

/// Returns the part of the JSON \a whole that begins at \a at, and moves that behind it. After the
/// last part, it is the size of \a whole. Begin with 0.
QByteArray takePart(QByteArrayView whole, qsizetype &at);

} // namespace dynakv::text
