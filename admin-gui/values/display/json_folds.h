// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTextBlock>

class QTextDocument;

/// Folds objects and arrays in a text document by hiding the lines between the brackets. The text
/// does not change. Unfolding shows all lines between the brackets, including inner folds.
namespace dynakv::admin::folds {

/// Returns whether an object or array begins in this line and continues in the next one.
bool canFold(const QTextBlock &line);
/// Returns the number of hidden lines directly after this one.
int foldedBehind(const QTextBlock &line);
/// Returns the first line of the innermost container at the end of \a line, or an invalid block.
QTextBlock containerAt(const QTextBlock &line);

void fold(QTextDocument &document, const QTextBlock &line);
/// Shows the hidden lines after \a line. If \a line itself is hidden, shows the whole fold.
void unfold(QTextDocument &document, const QTextBlock &line);
/// Folds all objects and arrays that are members of the outermost one.
void foldAll(QTextDocument &document);
void unfoldAll(QTextDocument &document);

} // namespace dynakv::admin::folds
