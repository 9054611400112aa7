// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/pages/tree.h"

#include <algorithm>
#include <expected>
#include <optional>
#include <span>
#include <vector>

namespace dynakv::pages {

/// When a collection gets pages, and how large they are.
struct Shape
{
    static constexpr qsizetype kPageBytesDefault = 2048;
    static constexpr qsizetype kPageBytesMin = 64;
    static constexpr qsizetype kPageBytesMax = 65'536;

    qsizetype valueBytesMax = 0; ///< The limit for one value, and for a name or value in a tree.
    qsizetype pageBytes = 0;     ///< 0: no collection gets pages.
    bool hasHistory = false;     ///< Then it stays one value for as long as it can.
    bool isOfTransaction = false;

    /// Returns the size above which one value becomes a tree. A transaction stores a value three
    /// times, so it gives pages sooner to the kinds that queues are made of.
    [[nodiscard]] qsizetype splitBytes(Kind kind) const;
    /// Returns the size up to which a tree becomes one value again.
    [[nodiscard]] qsizetype joinBytes(Kind kind) const;
    /// Whether a collection with pages can have \a entry.
    [[nodiscard]] bool allows(const Entry &entry) const;
};

/// The value of the key of a collection.
struct Stored
{
    QByteArray value = {}; ///< Empty: no entry is left.
    bool isRoot = false;
};

/// Why a collection cannot take an edit.
enum class Refusal : quint8 {
    CollectionTooLarge, ///< Only without pages.
    EntryTooLarge,
    Incomplete, ///< See PageSet::isIncomplete().
};

/// A collection of any size, so that each command is written once. Most of its functions are those
/// of text::CollectionText. Positions mean something only to the view that has returned them.
class CollectionView
{
public:
    using At = pages::At;
    using Edit = pages::Edit;

    explicit CollectionView(const text::CollectionText &text)
        : m_text(text)
    {
    }
    /// \a tree must outlive this object. \a steps are those that it was given.
    CollectionView(Tree &tree, Tree::Steps *steps)
        : m_text(tree.kind(), {}, steps)
        , m_tree(&tree)
    {
    }

    [[nodiscard]] Kind kind() const { return m_text.kind(); }
    /// Whether it has pages. Then a hash or a set is not in the order of its names.
    [[nodiscard]] bool isLarge() const { return m_tree != nullptr; }
    [[nodiscard]] At begin() const { return m_tree ? 0 : m_text.begin(); }
    [[nodiscard]] At end() const { return m_tree ? m_tree->count() : m_text.end(); }
    [[nodiscard]] Span all() const { return {begin(), end()}; }
    [[nodiscard]] bool takeSteps(qsizetype count) const { return m_text.takeSteps(count); }
    [[nodiscard]] Item itemAt(At at) const
    {
        return m_tree ? m_tree->itemAt(at) : m_text.itemAt(at);
    }
    [[nodiscard]] Item itemBefore(At at) const
    {
        return m_tree ? m_tree->itemBefore(at) : m_text.itemBefore(at);
    }
    /// Uses all steps up if a walk through \a span would, so that it need not begin.
    [[nodiscard]] bool mayWalk(Span span) const { return !m_tree || m_tree->mayWalk(span); }
    void forEach(Span span, const auto &visit) const
    {
        for (At at = mayWalk(span) ? span.begin : span.end; at < span.end;) {
            const Item item = itemAt(at);
            visit(item);
            at = item.next;
        }
    }
    [[nodiscard]] qint64 count(Span span) const
    {
        return m_tree ? std::max<qint64>(span.end - span.begin, 0) : m_text.count(span);
    }
    [[nodiscard]] At moved(At at, qint64 steps, Span limits) const;
    [[nodiscard]] Span spanOf(qint64 first, qint64 last) const;
    /// Returns the position of \a cut in a sorted set, but none before \a from.
    [[nodiscard]] At positionOf(const Cut &cut, At from) const;

    /// Without \a needsPosition, the position of the result means nothing, which can be quicker.
    [[nodiscard]] std::optional<Item> find(const QByteArray &name, bool needsPosition = true) const
    {
        return m_tree ? m_tree->find(name, needsPosition) : m_text.find(name);
    }
    [[nodiscard]] std::vector<std::optional<Item>> findAll(std::span<const QByteArray> names,
                                                           bool needsPositions = true) const;
    [[nodiscard]] std::vector<Span> findElements(const QByteArray &name, Span span,
                                                 qint64 countMax) const;
    /// Visits about \a count entries from \a cursor on, and returns the next cursor, or 0 at the
    /// end. A cursor is a hash of names. So a scan finds each entry that exists all the time,
    /// whatever else changes. Not for lists.
    quint64 scan(quint64 cursor, qint64 count, const Visitor &visit) const;

    /// Returns the value of the key \a owner after \a edit. \a pages is called only if they are
    /// needed, and gets their changes. Afterwards this view must not be read.
    [[nodiscard]] std::expected<Stored, Refusal>
    edited(Edit edit, const Shape &shape, const std::function<QByteArray()> &owner,
           const std::function<PageSet &()> &pages) const;

private:
    text::CollectionText m_text;
    Tree *m_tree = nullptr;
};

} // namespace dynakv::pages
