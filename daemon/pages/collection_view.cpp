// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/collection_view.h"

#include "daemon/pages/tree_editor.h"
#include "shared/base/limits.h"

#include <limits>
#include <utility>

namespace dynakv::pages {
namespace {

/// Leaves space in a commit for the roots, and for a separator beside the largest entry.
constexpr qsizetype kChangedBytesMax = base::limits::kCommitBytesMax - (qsizetype{1} << 20);

/// Returns the text of the members that stay in \a old, if they will probably be one value. Then
/// the
/// \a removed ones need not be read.
std::optional<QByteArray> fewKept(Tree &old, std::vector<Span> removed, const Shape &shape)
{
    normalize(removed);
    qint64 count = old.count();
    for (const Span &span : removed)
        count -= span.end - span.begin;
    if (old.kind() != Kind::SortedSet || old.count() == 0 ||
        count * (old.root().bytes() / old.count()) >
            shape.joinBytes(old.kind()) / (shape.hasHistory ? 4 : 1))
        return std::nullopt;
    TextBuilder kept(old.kind());
    removed.push_back({old.count(), old.count()});
    for (At from = 0; const Span &span : removed) {
        kept.addAll(old.textFrom(from, span.begin - from, std::numeric_limits<qsizetype>::max()));
        from = span.end;
    }
    return kept.take();
}

/// Pages do not help a collection of a few large entries.
bool needsPages(Kind kind, const QByteArray &json, const Shape &shape)
{
    constexpr qint64 kEntriesMin = 16;
    const text::CollectionText entries(kind, json);
    return json.size() > shape.valueBytesMax ||
           (json.size() > shape.splitBytes(kind) && entries.count(entries.all()) >= kEntriesMin);
}

} // namespace

qsizetype Shape::splitBytes(Kind kind) const
{
    const qsizetype pages = isOfTransaction && kind != Kind::Hash && kind != Kind::Set ? 8 : 64;
    return hasHistory || pageBytes == 0 ? valueBytesMax
                                        : std::min(pages * pageBytes, valueBytesMax);
}

qsizetype Shape::joinBytes(Kind kind) const
{
    return Shape{valueBytesMax, pageBytes, hasHistory, true}.splitBytes(kind) /
           (hasHistory ? 1 : 4);
}

bool Shape::allows(const Entry &entry) const
{
    constexpr qsizetype kEscapeBytes = 6;
    constexpr qsizetype kLeafBytesMax = base::limits::kCommitBytesMax;
    return std::max(entry.name.size(), entry.value.size()) <= valueBytesMax &&
           ((entry.name.size() + entry.value.size()) * kEscapeBytes < kLeafBytesMax ||
            text::Collection{Kind::Hash, {entry}}.toJson().size() <= kLeafBytesMax);
}

CollectionView::At CollectionView::moved(At at, qint64 steps, Span limits) const
{
    if (m_tree == nullptr)
        return m_text.moved(at, steps, limits);
    return steps < 0 ? at + std::max<qint64>(steps, std::min<At>(limits.begin - at, 0))
                     : at + std::min<qint64>(steps, std::max<At>(limits.end - at, 0));
}

Span CollectionView::spanOf(qint64 first, qint64 last) const
{
    if (m_tree == nullptr)
        return m_text.spanOf(first, last);
    const At from = moved(first < 0 ? end() : 0, first, all());
    const At to = last < 0 ? moved(end(), last + 1, all()) : std::min<At>(last, end() - 1) + 1;
    return {from, std::max(from, to)};
}

CollectionView::At CollectionView::positionOf(const Cut &cut, At from) const
{
    if (m_tree != nullptr)
        return std::max(m_tree->positionOf(cut), from);
    return m_text.partitionPoint(from, [&cut](const Item &item) {
        return cut.isBehind(cut.name ? 0 : item.score(), [&item] { return item.name(); });
    });
}

std::vector<std::optional<Item>> CollectionView::findAll(std::span<const QByteArray> names,
                                                         bool needsPositions) const
{
    if (m_tree == nullptr)
        return m_text.findAll(names);
    std::vector<std::optional<Item>> found;
    found.reserve(names.size());
    constexpr qsizetype kStepsPerSearch = 64;
    for (const QByteArray &name : names)
        found.push_back(takeSteps(kStepsPerSearch) ? find(name, needsPositions) : std::nullopt);
    return found;
}

std::vector<Span> CollectionView::findElements(const QByteArray &name, Span span,
                                               qint64 countMax) const
{
    if (m_tree != nullptr)
        return m_tree->findElements(name, span, countMax);
    std::vector<Span> found;
    for (const Item &item : m_text.findElements(name, span, countMax))
        found.push_back(item.span());
    return found;
}

quint64 CollectionView::scan(quint64 cursor, qint64 count, const Visitor &visit) const
{
    constexpr qint64 kWholeEntriesMax = 128; // Redis gives so many at once too.
    constexpr qint64 kStepsMax = 256;        // Each step reads the whole text.
    if (m_tree != nullptr)
        return m_tree->scan(cursor, count, visit);
    const qint64 size = m_text.count(m_text.all());
    if (size <= kWholeEntriesMax) {
        m_text.forEach(m_text.all(), visit);
        return 0;
    }
    const Scanned done =
        scanText(m_text, static_cast<double>(cursor), std::max(count, size / kStepsMax), visit);
    return static_cast<quint64>(done.next.value_or(0));
}

std::expected<Stored, Refusal> CollectionView::edited(Edit edit, const Shape &shape,
                                                      const std::function<QByteArray()> &owner,
                                                      const std::function<PageSet &()> &pages) const
{
    const bool adds = !edit.added.empty();
    if (shape.pageBytes > 0 &&
        !std::ranges::all_of(edit.added, std::bind_front(&Shape::allows, shape)))
        return std::unexpected(Refusal::EntryTooLarge);
    const qsizetype pageBytes = shape.pageBytes > 0 ? shape.pageBytes : Shape::kPageBytesDefault;
    const auto kept = m_tree && !adds ? fewKept(*m_tree, edit.removed, shape) : std::nullopt;
    Stored stored;
    if (m_tree == nullptr || kept) {
        if (kept)
            stored.value = *kept;
        else
            stored.value = m_text.edited(std::move(edit));
        // A split takes memory, and a full node must still let a queue drain.
        const bool splits = (adds || kept) && needsPages(kind(), stored.value, shape);
        if (!splits && !kept)
            return stored;
        if (splits && shape.pageBytes == 0 && !kept)
            return std::unexpected(Refusal::CollectionTooLarge);
        if (splits && pages().beginChange())
            stored = {builtRoot(kind(), stored.value, pages().create(owner()), pageBytes, pages()),
                      true};
    } else {
        stored = {editedRoot(*m_tree, std::move(edit), pageBytes), true};
        const core::RootHead head = core::RootHead::of(stored.value);
        const bool joins = head.bytes <= shape.joinBytes(kind());
        // The pages of a new tree are no part of the commit, so that has no limit.
        if (!pages().isIncomplete() && (joins || pages().commitBytes() > kChangedBytesMax)) {
            Tree changed(kind(), stored.value, pages());
            stored = joins ? Stored{changed.wholeText()}
                           : Stored{copiedRoot(changed, pages().create(owner())), true};
            pages().drop(head.tree);
        }
    }
    if (pages().isIncomplete())
        return std::unexpected(Refusal::Incomplete);
    return stored;
}

} // namespace dynakv::pages
