// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/text/collection_text.h"

#include <functional>
#include <span>
#include <vector>

/// The leaves of a tree. Each is a small collection in its usual text.
namespace dynakv::pages {

using Kind = text::Collection::Kind;
using Entry = text::Collection::Entry;
using At = text::CollectionText::At;
using Item = text::CollectionText::Item;
using Span = text::CollectionText::Span;
using Edit = text::CollectionText::Edit;
using Visitor = std::function<void(const Item &)>;

/// What decides which leaf has an entry.
enum class Order : quint8 { Position, Hash, Score };

/// Returns the number that orders \a name in a tree by hash. It has 53 bits, so a double holds it,
/// and so does each client that reads the cursor of a scan.
double hashOf(QByteArrayView name);

/// Finds the entries of a text by their indexes, each from the nearest known one.
class Positions
{
public:
    Positions() = default;
    /// \a text has \a count entries, and must outlive this object.
    Positions(Kind kind, QByteArrayView text, qint64 count)
        : m_text(kind, text)
        , m_count(count)
        , m_at(m_text.begin())
    {
    }

    [[nodiscard]] const text::CollectionText &text() const { return m_text; }
    [[nodiscard]] qint64 count() const { return m_count; }
    /// \a index can also be count().
    At at(qint64 index);
    /// The positions in the result are those in the text.
    Item itemAt(qint64 index);
    /// Returns the parts of the \a spans of indexes that are in this text, as positions. Its first
    /// entry has the index \a first. Adds the number of their entries to \a covered.
    std::vector<Span> spansOf(std::span<const Span> spans, qint64 first, qint64 &covered);

private:
    text::CollectionText m_text{Kind::List, {}};
    qint64 m_count = 0;
    qint64 m_index = 0;
    At m_at = 0;
};

/// Builds a text from entries of other texts.
class TextBuilder
{
public:
    explicit TextBuilder(Kind kind, qsizetype bytes = 0);

    /// Appends the entries at \a span in \a text.
    void add(QByteArrayView text, Span span);
    void addAll(QByteArrayView text) { add(text, {1, text.size()}); }
    void add(const Item &item);
    [[nodiscard]] qsizetype size() const { return m_text.size(); }
    /// The result is empty if there is no entry.
    QByteArray take();

private:
    QByteArray m_text;
    bool m_isObject;
};

/// Returns the entries of \a text. They can refer to it.
std::vector<Entry> entriesOf(Kind kind, QByteArrayView text);

/// A leaf that is not stored yet, with its separator.
struct NewLeaf
{
    QByteArray text = {};
    qint64 count = 0;
    double key = 0;
    QByteArray name = {};
};
/// Cuts \a text into leaves of about the same size, at most \a pageBytes. A larger entry gets a
/// leaf of its own, so that no change of another entry stores it again.
void cutIntoLeaves(Kind kind, Order order, QByteArrayView text, qsizetype pageBytes,
                   const std::function<void(NewLeaf)> &take);
/// Returns the size at which a piece of \a bytes ends, so that all pieces are about equal.
inline qsizetype pieceBytesOf(qsizetype bytes, qsizetype pageBytes)
{
    return bytes / std::max<qsizetype>((bytes + pageBytes - 1) / pageBytes, 1);
}

/// What a step of a scan has done.
struct Scanned
{
    qint64 count = 0;
    std::optional<double> next = {}; ///< The hash to go on with. Nothing at the end of the text.
};
/// Visits the first \a count entries of \a text whose hash is at least \a from, by their hashes.
/// Entries with the same hash come together.
Scanned scanText(const text::CollectionText &text, double from, qint64 count, const Visitor &visit);

} // namespace dynakv::pages
