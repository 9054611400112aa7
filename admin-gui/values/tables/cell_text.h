// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection.h"

#include <QString>

/// Converts the rows of a hash, set, sorted set or list to text, and back.
namespace dynakv::admin {

/// What a column of a collection's table shows. Only the rank is not part of the entry.
enum class RowPart : quint8 { Rank, Name, Value, Score };

/// Returns the columns for \a kind, from left to right.
std::vector<RowPart> rowPartsOf(text::Collection::Kind kind);
/// Returns the name that Redis has for a part, such as `Field`, `Member` or `Index`.
QString titleOf(RowPart part, text::Collection::Kind kind);
/// Returns the part that can hold a long text: the value in a hash, and otherwise the name.
RowPart textPartOf(text::Collection::Kind kind);
/// Returns the part that programs fill with times: a score, or the id in a stream.
std::optional<RowPart> timePartOf(text::Collection::Kind kind);
/// Returns the time that a score or an id stands for, if it is one from the years 2001 to 2286.
std::optional<qint64> unixMsOf(const QByteArray &number);
/// Returns a text such as `1 field` or `20,000 members`.
QString displayRowCount(qint64 count, text::Collection::Kind kind);

/// Returns the name or the value, or the score as Redis clients write it.
QByteArray bytesOf(const text::Collection::Entry &entry, RowPart part);
/// Returns the score in \a text, or nothing if it is neither a number nor `inf` or `-inf`.
std::optional<double> scoreFrom(const QByteArray &text);

/// Returns whether \a bytes are an object or an array in JSON.
bool isJsonTree(const QByteArray &bytes);
/// Returns whether a line of text can show \a bytes only with the escapes of displayKey().
bool needsEscapes(const QByteArray &bytes);
/// Returns all of \a bytes on one line, with escapes only if it needs them.
QString lineOf(const QByteArray &bytes);
/// Returns the start of \a bytes for a cell or a message. Line breaks become arrows.
QString excerptOf(const QByteArray &bytes);
/// Returns \a entry with the text \a typed in place of \a part, which lineOf() has shown. The error
/// is a sentence for the user.
base::Result<text::Collection::Entry> withTyped(text::Collection::Entry entry, RowPart part,
                                                const QString &typed);

} // namespace dynakv::admin
