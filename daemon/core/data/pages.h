// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"

#include <QtEndian>

/// What the core knows of large collections: the keys of their pages, the head of a root, and the
/// anchor. See docs/decisions/0056-large-collections.md and docs/formats/collections.md.
namespace dynakv::core {

/// Names the pages of one collection. Its highest byte is their partition.
using TreeId = quint64;

/// No history entry has such a key, because the rest of it is too short.
inline constexpr QByteArrayView kPagePrefix("\xFF"
                                            "dynakv/\xFF"
                                            "page/");
inline constexpr QByteArrayView kAnchorPrefix("\xFF"
                                              "dynakv/\xFF"
                                              "tree/");
inline constexpr QByteArrayView kPageType("page");

QByteArray anchorKeyOf(TreeId tree);
/// Returns what the keys of all pages of \a tree begin with.
QByteArray pagePrefixOf(TreeId tree);
QByteArray pageKeyOf(TreeId tree, quint64 number);
inline bool isPageKey(QByteArrayView key)
{
    return key.size() == kPagePrefix.size() + 16 && key.front() == '\xFF' &&
           key.startsWith(kPagePrefix);
}
inline bool isAnchorKey(QByteArrayView key)
{
    return key.size() == kAnchorPrefix.size() + 8 && key.front() == '\xFF' &&
           key.startsWith(kAnchorPrefix);
}
inline bool isOfTree(QByteArrayView key)
{
    return isPageKey(key) || isAnchorKey(key);
}
/// \a key must be that of a page or an anchor.
inline TreeId treeOf(QByteArrayView key)
{
    return qFromBigEndian<quint64>(key.data() + kPagePrefix.size());
}
inline quint8 partitionOf(TreeId tree)
{
    return static_cast<quint8>(tree >> 56);
}
/// Whether a key that begins with \a prefix can have pages. Only Redis databases have such keys.
bool mayHavePages(QByteArrayView prefix);

/// A page begins with the *generation* of the change that has written it, and so does the change
/// that deletes one.
inline constexpr qsizetype kGenerationBytes = 8;
inline quint64 generationOf(QByteArrayView page)
{
    return page.size() < kGenerationBytes ? 0 : qFromLittleEndian<quint64>(page.data());
}
/// Whether \a page is the one that a parent means with \a generation.
inline bool fits(QByteArrayView page, quint64 generation)
{
    return page.size() > kGenerationBytes && generationOf(page) == generation;
}

/// Whether a record or a change is the root of a large collection. Its type is no media type, so
/// no client can write one.
template <typename R>
bool isRoot(const R &record)
{
    return record.contentType.startsWith('@');
}

/// The first fields of a root.
struct RootHead
{
    static constexpr qsizetype kBytes = 32;

    TreeId tree = 0;
    quint64 generation = 0; ///< Rises with each change of a page.
    qint64 count = 0;       ///< The entries.
    qint64 bytes = 0;       ///< The size of the collection as JSON.

    static RootHead of(QByteArrayView root);
};

/// Returns the size of the value of \a record as clients see it.
template <typename R>
qint64 shownBytesOf(const R &record)
{
    return isRoot(record) ? RootHead::of(record.value).bytes : record.value.size();
}

/// The record that names the key of a tree. It is an ordinary key, which each transaction locks
/// that creates, renames or sweeps the tree.
struct Anchor
{
    enum class State : quint8 {
        Dead,     ///< No root will have these pages again.
        Owned,    ///< The root is the value of the owner, unless that was replaced.
        Building, ///< An upload fills the tree, and has its root here.
    };
    /// An upload ends if its next part takes longer.
    static constexpr qint64 kUploadIdleMs = 120'000;

    State state = State::Dead;
    QByteArray owner = {};
    qint64 parts = 0;    ///< These four are for an upload: the parts so far,
    qint64 partAtMs = 0; ///< the Unix time of the last one,
    QByteArray rootType = {};
    QByteArray root = {};

    [[nodiscard]] QByteArray toBytes() const;
    static std::optional<Anchor> fromBytes(const QByteArray &bytes);
};

} // namespace dynakv::core
