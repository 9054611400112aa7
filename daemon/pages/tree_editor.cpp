// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/tree_editor.h"

#include "daemon/pages/btree_editor.h"

#include <algorithm>
#include <utility>

namespace dynakv::pages {
namespace {

/// An end of a list has at most the size of so many pages.
constexpr qsizetype kEndPages = 4;

Order orderOf(Kind kind)
{
    return isSequence(kind)          ? Order::Position
           : kind == Kind::SortedSet ? Order::Score
                                     : Order::Hash;
}

/// Changes a list. Its pages change only if the edit reaches them, or an end gets too large.
class ListEditor
{
public:
    ListEditor(Tree &old, Root &root, qsizetype pageBytes)
        : m_old(old)
        , m_root(root)
        , m_endBytes(kEndPages * pageBytes)
        , m_middle(Kind::List, Order::Position, pageBytes, root, old.reader(), old.pages())
    {
    }

    void apply(Edit edit)
    {
        const qint64 first = m_root.head.count;
        const qint64 end = first + m_root.ordered.count();
        const At place = edit.listPlace;
        const auto addedIf = [&edit](bool isHere) {
            return isHere ? std::exchange(edit.added, {}) : std::vector<Entry>();
        };
        editEnd(m_root.head, 0, edit.removed, addedIf(place == 0 || place < first), place);
        editEnd(m_root.tail, end, edit.removed, addedIf(place >= end), place);
        std::vector<Span> inside;
        inside.reserve(edit.removed.size());
        for (const Span &span : edit.removed)
            inside.push_back(
                {std::max<At>(span.begin, first) - first, std::min<At>(span.end, end) - first});
        normalize(inside);
        if (!inside.empty() || !edit.added.empty())
            editMiddle(inside, std::move(edit.added), place - first);
        for (Root::End *const each : {&m_root.head, &m_root.tail}) {
            const bool isHead = each == &m_root.head;
            if (each->text.size() > m_endBytes)
                unload(*each, isHead);
            else if (each->count == 0 && !inside.empty() &&
                     (isHead ? inside.front().begin == 0 : inside.back().end == end - first))
                refill(*each, isHead);
        }
    }

private:
    static void editEnd(Root::End &end, qint64 first, std::span<const Span> removed,
                        std::vector<Entry> added, At place)
    {
        Positions entries(Kind::List, end.text, end.count);
        qint64 gone = 0;
        Edit edit{entries.spansOf(removed, first, gone), std::move(added)};
        if (edit.isEmpty())
            return;
        if (!edit.added.empty())
            edit.listPlace = entries.at(place - first);
        const qint64 count = end.count - gone + std::ssize(edit.added);
        end = {entries.text().edited(std::move(edit)), count};
    }
    void editMiddle(std::span<const Span> removed, std::vector<Entry> added, qint64 place)
    {
        if (!m_old.pages().beginChange())
            return;
        m_root.generation = m_old.root().generation + 1;
        m_root.ordered = m_middle.edited(m_root.ordered, removed, std::move(added), place);
    }
    void unload(Root::End &end, bool isHead)
    {
        if (m_old.pages().beginChange())
            editMiddle({}, entriesOf(Kind::List, end.text), isHead ? 0 : m_root.ordered.count());
        end = {};
    }
    /// Leaves some space, so that a push after a pop does not move the same entries back.
    void refill(Root::End &end, bool isHead)
    {
        const qint64 count = m_root.ordered.count();
        std::vector<QByteArrayView> leaves;
        for (qsizetype bytes = 0; end.count < count;) {
            const BTree::Leaf leaf =
                m_old.reader().leafAt(m_root.ordered, isHead ? end.count : count - end.count - 1);
            bytes += leaf.text.isEmpty() ? m_endBytes / kEndPages : leaf.text.size();
            if (bytes > m_endBytes / 4 * 3)
                break;
            leaves.insert(isHead ? leaves.end() : leaves.begin(), leaf.text);
            end.count += leaf.count;
        }
        TextBuilder text(Kind::List);
        for (const QByteArrayView leaf : leaves)
            text.addAll(leaf);
        end.text = text.take();
        const Span moved = isHead ? Span{0, end.count} : Span{count - end.count, count};
        if (end.count > 0)
            editMiddle({&moved, 1}, {}, 0);
    }

    Tree &m_old;
    Root &m_root;
    qsizetype m_endBytes;
    BTreeEditor m_middle;
};

/// Returns where Root::members has the members that a sorted set has at \a spans.
std::vector<Span> memberSpansOf(Tree &members, std::span<const Span> spans)
{
    std::vector<Span> found;
    for (const Span &span : spans) {
        for (At at = span.begin; at < span.end;) {
            const Item item = members.itemAt(at);
            at = item.next;
            if (const auto member = members.findMember(item.name()))
                found.push_back(member->span());
            else
                members.pages().fail();
        }
    }
    normalize(found);
    return found;
}

} // namespace

QByteArray rootTypeOf(Kind kind)
{
    return '@' + text::redisTypeOf(kind).toByteArray();
}

void normalize(std::vector<Span> &spans)
{
    std::ranges::sort(spans, {}, &Span::begin);
    std::size_t kept = 0;
    for (const Span span : spans) {
        if (span.begin >= span.end)
            continue;
        if (kept > 0 && span.begin <= spans[kept - 1].end)
            spans[kept - 1].end = std::max(spans[kept - 1].end, span.end);
        else
            spans[kept++] = span;
    }
    spans.resize(kept);
}

QByteArray builtRoot(Kind kind, QByteArrayView text, core::TreeId tree, qsizetype pageBytes,
                     PageSet &pages)
{
    Root root{tree, 1};
    BTree reader(tree, pages);
    root.ordered = BTreeEditor(kind, orderOf(kind), pageBytes, root, reader, pages).build(text);
    if (kind == Kind::SortedSet)
        root.members = BTreeEditor(kind, Order::Hash, pageBytes, root, reader, pages).build(text);
    return root.toBytes();
}

QByteArray editedRoot(Tree &old, Edit edit, qsizetype pageBytes)
{
    const Kind kind = old.kind();
    Root root = old.root();
    normalize(edit.removed);
    if (isSequence(kind)) {
        ListEditor(old, root, pageBytes).apply(std::move(edit));
        return root.toBytes();
    }
    if (!old.pages().beginChange())
        return {};
    ++root.generation;
    const auto editorBy = [&](Order order) {
        return BTreeEditor(kind, order, pageBytes, root, old.reader(), old.pages());
    };
    if (kind == Kind::SortedSet)
        root.members = editorBy(Order::Hash)
                           .edited(root.members, memberSpansOf(old, edit.removed), edit.added);
    root.ordered =
        editorBy(orderOf(kind)).edited(root.ordered, edit.removed, std::move(edit.added));
    return root.toBytes();
}

QByteArray copiedRoot(Tree &source, core::TreeId tree)
{
    const Root &old = source.root();
    Root root{.tree = tree, .generation = 1, .head = old.head, .tail = old.tail};
    BTree reader(tree, source.pages());
    BTreeEditor editor(source.kind(), Order::Position, 0, root, reader, source.pages());
    root.ordered = editor.copied(old.ordered, old.tree);
    root.members = editor.copied(old.members, old.tree);
    return root.toBytes();
}

} // namespace dynakv::pages
