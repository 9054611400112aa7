// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <span>

namespace dynakv::text {

/// Searches and changes a collection in its stored text, without parsing all of it. The text must
/// be that of Collection::toJson(), and outlive this object. Another text gives results without a
/// meaning, but does no harm.
///
/// A field of a hash, a member of a set and a score take a binary search. A member of a sorted set,
/// an element, a count and a far index take a scan. A change takes one copy of the text.
class CollectionText
{
public:
    using Kind = Collection::Kind;
    /// The position of an entry's first byte, or end(). An entry includes the comma or the bracket
    /// that follows it.
    using At = qsizetype;
    /// The entries from `begin` up to, but not including, `end`.
    struct Span
    {
        At begin = 0;
        At end = 0;
    };
    /// One entry. The results of its functions can refer to the text.
    struct Item
    {
        At at = 0;
        At next = 0;
        QByteArrayView nameJson = {};
        QByteArrayView valueJson = {}; ///< Also a score.

        [[nodiscard]] Span span() const { return {at, next}; }
        [[nodiscard]] QByteArray name() const;
        [[nodiscard]] QByteArray value() const;
        [[nodiscard]] double score() const;
    };
    struct Edit
    {
        std::vector<Span> removed = {};
        /// Except in a list, each name has to be new, or that of a removed entry.
        std::vector<Collection::Entry> added = {};
        At listPlace = 0; ///< Where a list gets the added entries.

        [[nodiscard]] bool isEmpty() const { return removed.empty() && added.empty(); }
    };

    /// Counts the steps that cannot handle many bytes at a time: about two for each string that is
    /// read. When none is left, all operations end quickly, and their results have no meaning.
    struct Steps
    {
        qsizetype taken = 0;
        qsizetype max = std::numeric_limits<qsizetype>::max();

        [[nodiscard]] bool areUsedUp() const { return taken > max; }
    };

    /// An empty \a json has no entries. \a steps must outlive this object too.
    CollectionText(Kind kind, QByteArrayView json, Steps *steps = nullptr)
        : m_kind(kind)
        , m_json(json)
        , m_steps(steps)
    {
    }

    [[nodiscard]] Kind kind() const { return m_kind; }
    [[nodiscard]] At begin() const { return std::min<At>(1, end()); }
    [[nodiscard]] At end() const { return m_json.size(); }
    [[nodiscard]] Span all() const { return {begin(), end()}; }
    /// Counts \a count steps. Returns false if they are used up.
    bool takeSteps(qsizetype count) const
    {
        return !m_steps || (m_steps->taken += count) <= m_steps->max;
    }
    /// \a at must not be end().
    [[nodiscard]] Item itemAt(At at) const;
    /// \a at must not be begin().
    [[nodiscard]] Item itemBefore(At at) const;
    void forEach(Span span, const auto &visit) const
    {
        for (At at = span.begin; at < span.end;) {
            const Item item = itemAt(at);
            visit(item);
            at = item.next;
        }
    }

    [[nodiscard]] qint64 count(Span span) const;
    /// Returns the position \a steps entries after \a at, or before it if they are negative. It
    /// stops at the ends of \a limits.
    [[nodiscard]] At moved(At at, qint64 steps, Span limits) const;
    /// Returns the entries from the index \a first to \a last. A negative index counts from the
    /// end.
    [[nodiscard]] Span spanOf(qint64 first, qint64 last) const;
    /// Returns the first entry from \a from on for which \a isBefore is false. It must be so for
    /// all later ones too.
    [[nodiscard]] At partitionPoint(At from,
                                    const std::function<bool(const Item &)> &isBefore) const;

    /// These two are not for lists.
    [[nodiscard]] std::optional<Item> find(const QByteArray &name) const;
    [[nodiscard]] std::vector<std::optional<Item>> findAll(std::span<const QByteArray> names) const;
    /// Returns the first \a countMax elements of a list in \a span that are \a name.
    [[nodiscard]] std::vector<Item> findElements(const QByteArray &name, Span span,
                                                 qint64 countMax) const;

    /// Returns the text after \a edit. It is empty if no entry is left.
    [[nodiscard]] QByteArray edited(Edit edit) const;

private:
    /// Where a series of searches in ascending order has got to.
    struct Place
    {
        At at = 0;
        std::optional<Item> item = {}; ///< The entry there, if it was read.
        Collection::Entry key = {};    ///< Its keyOf().
    };

    [[nodiscard]] bool isObject() const
    {
        return m_kind == Kind::Hash || m_kind == Kind::SortedSet;
    }
    [[nodiscard]] QByteArrayView between(At from, At to) const;
    [[nodiscard]] At nextQuote(At from, At to) const;
    [[nodiscard]] At endOfString(At quote) const;
    [[nodiscard]] At startOfString(At closingQuote) const;
    [[nodiscard]] At sureEntryIn(At from, At to) const;
    [[nodiscard]] qint64 quotesIn(At from, At to) const;
    [[nodiscard]] Collection::Entry keyOf(const Item &item) const;
    void advance(Place &place, const Collection::Entry &entry) const;
    [[nodiscard]] std::vector<std::optional<Item>> scanFor(std::span<const QByteArray> names) const;

    Kind m_kind;
    QByteArrayView m_json;
    Steps *m_steps;
};

} // namespace dynakv::text
