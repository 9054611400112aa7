// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/btree_editor.h"

#include <algorithm>
#include <utility>

namespace dynakv::pages {

QByteArray BTreeEditor::newPage(qsizetype bytes) const
{
    QByteArray page;
    page.reserve(core::kGenerationBytes + bytes);
    page.resize(core::kGenerationBytes);
    qToLittleEndian(m_root.generation, page.data());
    return page;
}

/// Stores \a text or \a node, and adds it to \a parent as \a child. In place of \a old, it has the
/// number and the separator of that.
void BTreeEditor::store(Child child, const Child *old, QByteArrayView text, const Node *node,
                        Node &parent)
{
    QByteArray page = newPage(node != nullptr ? node->storedBytes() : text.size());
    if (node != nullptr)
        node->appendTo(page);
    else
        page += text;
    if (old != nullptr) {
        child.key = old->key;
        child.name = old->name;
    }
    child.count = node != nullptr ? node->count() : child.count;
    child.bytes = node != nullptr ? node->bytes() : text.size() - 1;
    child.generation = m_root.generation;
    child.page = old != nullptr ? old->page : m_root.takeNumber();
    m_reader.forget(child.page);
    m_pages.write(m_root.tree, child.page, std::move(page));
    parent.add(std::move(child));
}

void BTreeEditor::removePage(quint64 number)
{
    m_pages.write(m_root.tree, number, newPage(0));
    m_root.giveBack(number);
}

/// Removes the page of \a child, which has \a level, and all below it.
void BTreeEditor::removeAll(const Child &child, int level)
{
    if (const Node *const node = level > 0 ? m_reader.nodeOf(child, level) : nullptr) {
        for (const Child &each : node->children)
            removeAll(each, level - 1);
    }
    removePage(child.page);
}

void BTreeEditor::cutText(const Child *old, QByteArrayView text, Node &parent)
{
    cutIntoLeaves(m_kind, m_order, text, m_pageBytes, [&](NewLeaf leaf) {
        store({leaf.key, std::move(leaf.name), leaf.count}, std::exchange(old, nullptr), leaf.text,
              nullptr, parent);
    });
}

/// Separators can be long, and each level must have fewer nodes than the one below it.
bool BTreeEditor::fitsPage(const Node &node) const
{
    return node.children.size() <= 3 || node.storedBytes() <= m_pageBytes;
}

void BTreeEditor::cutNode(const Child *old, const Node &node, Node &parent)
{
    const qsizetype pieceBytes = pieceBytesOf(node.storedBytes(), m_pageBytes);
    Node piece{node.level};
    qsizetype bytes = 0;
    for (const Child &child : node.children) {
        piece.add(child);
        bytes += child.storedBytes();
        if (&child != &node.children.back() && (piece.children.size() < 2 || bytes < pieceBytes))
            continue;
        const Child &first = piece.children.front();
        store({first.key, first.name}, std::exchange(old, nullptr), {}, &piece, parent);
        piece.children.clear();
        bytes = 0;
    }
}

/// Puts the \a count entries of \a text into \a parent, in place of \a old.
void BTreeEditor::putText(const Child &old, const QByteArray &text, qint64 count, Node &parent)
{
    if (text.isEmpty())
        return removePage(old.page);
    if (text.size() > m_pageBytes && count > 1)
        return cutText(&old, text, parent);
    if (text.size() >= m_pageBytes / 4 || parent.children.empty() ||
        parent.children.back().bytes + text.size() > m_pageBytes)
        return store({.count = count}, &old, text, nullptr, parent);
    const Child left = std::move(parent.children.back());
    parent.children.pop_back();
    const text::CollectionText before(m_kind, m_reader.textOf(left));
    const QByteArray joined = before.edited({{}, entriesOf(m_kind, text), before.end()});
    removePage(old.page);
    store({.count = left.count + count}, &left, joined, nullptr, parent);
}

void BTreeEditor::putNode(const Child &old, Node node, Node &parent)
{
    if (node.children.empty())
        return removePage(old.page);
    if (!fitsPage(node))
        return cutNode(&old, node, parent);
    const bool isSmall = node.children.size() == 1 || node.storedBytes() < m_pageBytes / 4;
    if (const Node *const before = isSmall && !parent.children.empty()
                                       ? m_reader.nodeOf(parent.children.back(), node.level)
                                       : nullptr) {
        Node joined = *before;
        node.children.front().key = old.key;
        node.children.front().name = old.name;
        for (const Child &child : node.children)
            joined.add(child);
        if (fitsPage(joined)) {
            const Child left = std::move(parent.children.back());
            parent.children.pop_back();
            removePage(old.page);
            return store({}, &left, {}, &joined, parent);
        }
    }
    store({}, &old, {}, &node, parent);
}

void BTreeEditor::editLeaf(const Child &old, qint64 first, std::span<const Span> removed,
                           std::span<Placed> added, Node &parent)
{
    Positions leaf(m_kind, m_reader.textOf(old), old.count);
    qint64 gone = 0;
    Edit edit{leaf.spansOf(removed, first, gone)};
    if (m_order == Order::Position && !added.empty())
        edit.listPlace = leaf.at(m_listPlace - first);
    edit.added.reserve(added.size());
    for (Placed &each : added)
        edit.added.push_back(std::move(each.entry));
    putText(old, leaf.text().edited(std::move(edit)), old.count - gone + std::ssize(added), parent);
}

/// Returns \a node after the changes. Its first entry has the index \a first.
Node BTreeEditor::editNode(const Node &node, qint64 first, std::span<const Span> removed,
                           std::span<Placed> added)
{
    Node result{node.level};
    result.children.reserve(node.children.size() + 1);
    for (const Child &child : node.children) {
        const qint64 from = first + child.before;
        const qint64 to = from + child.count;
        while (!removed.empty() && removed.front().end <= from)
            removed = removed.subspan(1);
        const std::span ownRemoved(
            removed.begin(),
            std::ranges::find_if(removed, [to](const Span &each) { return each.begin >= to; }));
        const std::span ownAdded(
            added.begin(),
            std::ranges::find_if(added, [to](const Placed &each) { return each.index >= to; }));
        added = added.subspan(ownAdded.size());
        if ((ownRemoved.empty() && ownAdded.empty()) || m_pages.isStopped()) {
            result.add(child);
        } else if (ownAdded.empty() && ownRemoved.front().begin <= from &&
                   ownRemoved.front().end >= to) {
            removeAll(child, node.level - 1);
        } else if (node.level == 1) {
            editLeaf(child, from, ownRemoved, ownAdded, result);
        } else if (const Node *const below = m_reader.nodeOf(child, node.level - 1)) {
            putNode(child, editNode(*below, from, ownRemoved, ownAdded), result);
        }
    }
    return result;
}

/// Adds or removes levels, until \a top fits into a page and has several children.
Node BTreeEditor::balanced(Node top)
{
    while (!fitsPage(top)) {
        Node above{top.level + 1};
        cutNode(nullptr, top, above);
        top = std::move(above);
    }
    while (top.level > 1 && top.children.size() == 1) {
        const Node *const below = m_reader.nodeOf(top.children.front(), top.level - 1);
        if (below == nullptr)
            break;
        removePage(top.children.front().page);
        top = *below;
    }
    return top.children.empty() ? Node() : std::move(top);
}

Node BTreeEditor::build(QByteArrayView text)
{
    Node top;
    cutText(nullptr, text, top);
    return balanced(std::move(top));
}

Node BTreeEditor::edited(const Node &top, std::span<const Span> removed, std::vector<Entry> added,
                         qint64 listPlace)
{
    if (top.children.empty())
        return build(text::CollectionText(m_kind, {}).edited({.added = std::move(added)}));
    m_listPlace = listPlace;
    std::vector<Placed> placed;
    placed.reserve(added.size());
    for (Entry &entry : added) {
        const qint64 index = m_order == Order::Position ? std::min(listPlace, top.count() - 1)
                             : m_order == Order::Hash
                                 ? m_reader.leafFor(top, hashOf(entry.name)).first
                                 : m_reader.leafFor(top, entry.score, entry.name).first;
        placed.push_back({index, std::move(entry)});
    }
    if (m_order != Order::Position)
        std::ranges::sort(placed, {}, &Placed::index);
    return balanced(editNode(top, 0, removed, placed));
}

Node BTreeEditor::copied(const Node &top, core::TreeId source)
{
    Node result{top.level};
    for (const Child &child : top.children) {
        const QByteArray page = m_pages.read(source, child, top.level == 1, false);
        if (page.isNull())
            continue;
        const QByteArrayView body = QByteArrayView(page).sliced(core::kGenerationBytes);
        if (top.level == 1) {
            store(child, nullptr, body, nullptr, result);
        } else if (const auto node = Node::fromBytes(body); node && node->level == top.level - 1) {
            const Node below = copied(*node, source);
            store(child, nullptr, {}, &below, result);
        } else {
            m_pages.fail();
        }
    }
    return result;
}

} // namespace dynakv::pages
