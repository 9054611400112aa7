// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/pages.h"

#include <optional>
#include <vector>

/// The inner nodes and the root of a large collection. docs/formats/collections.md has their bytes.
namespace dynakv::pages {

/// What a parent knows of a page, and of all that is below it.
struct Child
{
    /// The *separator*: no entry of the child comes before it, and all of the child before do. It
    /// is a hash, or a score and a name. That of a first child, and those of a list, mean nothing.
    double key = 0;
    QByteArray name = {};
    qint64 count = 0;
    qint64 bytes = 0; ///< The entries as JSON, each with the comma that follows it.
    quint64 generation = 0;
    quint64 page = 0;
    qint64 before = 0; ///< The entries of the children before it. This is not stored.

    [[nodiscard]] qsizetype storedBytes() const;
};

struct Node
{
    int level = 1; ///< At level 1 the children are leaves.
    std::vector<Child> children = {};

    /// Appends \a child, and sets its `before`.
    void add(Child child);
    [[nodiscard]] qint64 count() const
    {
        return children.empty() ? 0 : children.back().before + children.back().count;
    }
    [[nodiscard]] qint64 bytes() const;
    [[nodiscard]] qsizetype storedBytes() const;
    void appendTo(QByteArray &bytes) const;
    /// The names in the result refer to \a bytes.
    static std::optional<Node> fromBytes(QByteArrayView bytes);
};

/// The value of the key of a large collection.
struct Root
{
    /// The first or the last entries of a list, in the text of a small one. So most pushes and pops
    /// change no page.
    struct End
    {
        QByteArray text = {};
        qint64 count = 0;
    };
    /// Numbers of pages, from `first` up to but not including `end`.
    struct Numbers
    {
        quint64 first = 0;
        quint64 end = 0;
    };

    core::TreeId tree = 0;
    quint64 generation = 0;
    quint64 nextNumber = 0; ///< No page has had this number or a greater one.
    std::vector<Numbers> freeNumbers = {};
    End head = {};
    End tail = {};
    Node ordered = {}; ///< The tree that gives each entry its index.
    Node members = {}; ///< A sorted set has each entry again in this tree, by the hash of its name.

    [[nodiscard]] qint64 count() const { return head.count + ordered.count() + tail.count; }
    /// Returns the size of the collection as JSON.
    [[nodiscard]] qint64 bytes() const;
    quint64 takeNumber();
    /// Lets a later page have \a number, so that a queue leaves few tombstones.
    void giveBack(quint64 number);

    [[nodiscard]] QByteArray toBytes() const;
    /// The texts and names in the result refer to \a bytes.
    static std::optional<Root> fromBytes(QByteArrayView bytes);
};

} // namespace dynakv::pages
