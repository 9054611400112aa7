// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/btree.h"

#include <span>
#include <vector>

namespace dynakv::pages {

/// Changes the pages of one B+tree, and returns its new top node. A page keeps its number. One that
/// outgrows the page size is cut, and one below a quarter of that joins its left neighbour.
///
/// The nodes that it returns refer to the pages of the reader.
class BTreeEditor
{
public:
    /// The references must outlive this object. \a root gives the numbers of the pages, and their
    /// generation.
    BTreeEditor(Kind kind, Order order, qsizetype pageBytes, Root &root, BTree &reader,
                PageSet &pages)
        : m_kind(kind)
        , m_order(order)
        , m_pageBytes(pageBytes)
        , m_root(root)
        , m_reader(reader)
        , m_pages(pages)
    {
    }

    /// Returns a tree with the entries of \a text.
    Node build(QByteArrayView text);
    /// \a removed has spans of indexes, in their order, neither empty nor overlapping. A list gets
    /// the \a added entries at the index \a listPlace. A removed leaf is not read.
    Node edited(const Node &top, std::span<const Span> removed, std::vector<Entry> added,
                qint64 listPlace = 0);
    /// Stores the pages below \a top, which belong to the tree \a source, as pages of this one.
    Node copied(const Node &top, core::TreeId source);

private:
    struct Placed
    {
        qint64 index = 0; ///< That of any entry in its leaf.
        Entry entry = {};
    };

    Node editNode(const Node &node, qint64 first, std::span<const Span> removed,
                  std::span<Placed> added);
    void editLeaf(const Child &old, qint64 first, std::span<const Span> removed,
                  std::span<Placed> added, Node &parent);
    void putText(const Child &old, const QByteArray &text, qint64 count, Node &parent);
    void putNode(const Child &old, Node node, Node &parent);
    void cutText(const Child *old, QByteArrayView text, Node &parent);
    void cutNode(const Child *old, const Node &node, Node &parent);
    Node balanced(Node top);
    [[nodiscard]] bool fitsPage(const Node &node) const;
    void store(Child child, const Child *old, QByteArrayView text, const Node *node, Node &parent);
    void removeAll(const Child &child, int level);
    void removePage(quint64 number);
    [[nodiscard]] QByteArray newPage(qsizetype bytes) const;

    Kind m_kind;
    Order m_order;
    qsizetype m_pageBytes;
    Root &m_root;
    BTree &m_reader;
    PageSet &m_pages;
    qint64 m_listPlace = 0;
};

} // namespace dynakv::pages
