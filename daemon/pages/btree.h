// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/leaf.h"
#include "daemon/pages/page_set.h"

#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::pages {

/// Reads the pages below the top node of one B+tree. What it returns lasts as long as it does.
class BTree
{
public:
    struct Leaf
    {
        QByteArrayView text = {}; ///< Empty if the page is missing, or the tree has no entry.
        qint64 first = 0;         ///< The index of its first entry.
        qint64 count = 0;
        std::optional<double> nextKey = {}; ///< That of the separator behind it, if there is one.
    };
    /// Tells whether a separator comes before the wanted place, or is that place.
    using IsBefore = std::function<bool(const Child &)>;

    BTree(core::TreeId tree, PageSet &pages)
        : m_tree(tree)
        , m_pages(pages)
    {
    }

    /// With \a passing, the leaf is put there instead of being kept.
    Leaf leafAt(const Node &top, qint64 index, QByteArray *passing = nullptr);
    Leaf leafWhere(const Node &top, const IsBefore &isBefore);
    /// Returns the leaf in which an entry with \a key and \a name is, or would be.
    Leaf leafFor(const Node &top, double key, const QByteArray &name = {});

    /// Returns the node of \a child, which has \a level, or null.
    const Node *nodeOf(const Child &child, int level);
    QByteArrayView textOf(const Child &child);
    /// Makes the next use read the page \a number again.
    void forget(quint64 number) { m_byNumber.erase(number); }

private:
    struct Loaded
    {
        QByteArray page = {};
        std::optional<Node> node = {};
    };

    Leaf descend(const Node &top, const auto &choose, QByteArray *passing);
    Loaded &load(const Child &child, bool isLeaf);

    core::TreeId m_tree;
    PageSet &m_pages;
    std::vector<std::unique_ptr<Loaded>> m_loaded = {};
    std::map<quint64, Loaded *> m_byNumber = {};
};

} // namespace dynakv::pages
