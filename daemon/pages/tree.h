// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/btree.h"

#include <optional>
#include <span>
#include <vector>

namespace dynakv::pages {

/// A place between the members of a sorted set.
struct Cut
{
    double score = 0;
    std::optional<QByteArray> name = {}; ///< If it is set, the scores do not count.
    bool passesEqual = false;            ///< The place is behind the members that equal it.

    [[nodiscard]] bool isBehind(double otherScore, const auto &otherName) const
    {
        if (name)
            return passesEqual ? otherName() <= *name : otherName() < *name;
        return passesEqual ? otherScore <= score : otherScore < score;
    }
};

/// Reads a large collection. The position of an entry is its index. A hash and a set are in an
/// order of their own, which stays until they change. CollectionView describes the functions.
///
/// The items that it returns last as long as it does.
class Tree
{
public:
    using Steps = text::CollectionText::Steps;

    /// A damaged \a root has no entries, and lets \a pages fail. That and \a steps must outlive
    /// this object.
    Tree(Kind kind, QByteArray root, PageSet &pages, Steps *steps = nullptr);
    ~Tree() = default;
    Q_DISABLE_COPY_MOVE(Tree)

    [[nodiscard]] Kind kind() const { return m_kind; }
    [[nodiscard]] const Root &root() const { return m_root; }
    [[nodiscard]] qint64 count() const { return m_count; }
    [[nodiscard]] PageSet &pages() const { return m_pages; }
    [[nodiscard]] BTree &reader() { return m_reader; }

    bool mayWalk(Span span);
    Item itemAt(At at);
    Item itemBefore(At at);
    std::optional<Item> find(const QByteArray &name, bool needsPosition);
    /// The position of the result is that in Root::members.
    std::optional<Item> findMember(const QByteArray &name);
    At positionOf(const Cut &cut);
    std::vector<Span> findElements(const QByteArray &name, Span span, qint64 countMax);
    quint64 scan(quint64 cursor, qint64 count, const Visitor &visit);
    /// Returns the text of up to \a countMax entries from the index \a from on, in their order
    /// here. It ends with the entry that reaches \a bytes.
    QByteArray textFrom(At from, qint64 countMax, qsizetype bytes);
    /// Returns the text of all entries, as a small collection has it.
    QByteArray wholeText();

private:
    BTree::Leaf leafAt(At at, QByteArray *passing = nullptr);
    bool enter(At at);
    std::optional<Item> findIn(const BTree::Leaf &leaf, const QByteArray &name,
                               bool needsPosition) const;

    Kind m_kind;
    QByteArray m_value;
    Root m_root;
    qint64 m_count = 0;
    PageSet &m_pages;
    Steps *m_steps;
    BTree m_reader;
    qint64 m_leafFirst = 0; ///< These two are the leaf of the last item.
    Positions m_leaf = {};
};

/// Sorts \a items by the bytes of their names.
void sortByName(std::vector<Item> &items);

} // namespace dynakv::pages
