// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>

/// Scans of long texts, written so that the compiler handles many bytes at a time.
namespace dynakv::text {

/// Returns how often \a byte is in \a text.
qsizetype countOf(char byte, QByteArrayView text);
/// Returns how often \a second follows \a first.
qsizetype countOf(char first, char second, QByteArrayView text);
/// Returns the first quote from \a from on that may end a JSON string, or the size of \a text. It
/// skips the quotes of JSON inside a string, to a depth of two: those after one or three
/// backslashes.
qsizetype nextPossibleStringEnd(QByteArrayView text, qsizetype from);
/// Returns the first position of \a part in \a text, or -1. \a part must not be empty.
qsizetype positionOf(QByteArrayView part, QByteArrayView text);

} // namespace dynakv::text
