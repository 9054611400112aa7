// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/tree.h"

/// Makes and changes large collections. Each function returns a new root, and leaves the changes of
/// the pages in the PageSet. If that is incomplete afterwards, the root means nothing.
namespace dynakv::pages {

/// Returns the content type of the root of a \a kind.
QByteArray rootTypeOf(Kind kind);

/// Stores the entries of \a text, a small collection, in the new \a tree.
QByteArray builtRoot(Kind kind, QByteArrayView text, core::TreeId tree, qsizetype pageBytes,
                     PageSet &pages);
/// Applies \a edit, whose positions are those of \a old. Afterwards \a old must not be read, but
/// the items that it has returned stay valid.
QByteArray editedRoot(Tree &old, Edit edit, qsizetype pageBytes);
/// Stores the entries of \a source again, in the new \a tree.
QByteArray copiedRoot(Tree &source, core::TreeId tree);

/// Sorts \a spans, joins those that touch, and leaves out empty ones.
void normalize(std::vector<Span> &spans);

} // namespace dynakv::pages
