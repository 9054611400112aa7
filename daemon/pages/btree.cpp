// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/btree.h"

#include <algorithm>

namespace dynakv::pages {
namespace {

QByteArrayView bodyOf(const QByteArray &page)
{
    return page.isNull() ? QByteArrayView() : QByteArrayView(page).sliced(core::kGenerationBytes);
}

/// Returns the last child for which \a isBefore holds, or else the first.
std::size_t lastChildWhere(const Node &node, const auto &isBefore)
{
    const auto others = std::span(node.children).subspan(1);
    return static_cast<std::size_t>(std::ranges::partition_point(others, isBefore) -
                                    others.begin());
}

} // namespace

BTree::Loaded &BTree::load(const Child &child, bool isLeaf)
{
    Loaded *&loaded = m_byNumber[child.page];
    if (loaded == nullptr)
        loaded =
            m_loaded.emplace_back(std::make_unique<Loaded>(m_pages.read(m_tree, child, isLeaf)))
                .get();
    return *loaded;
}

const Node *BTree::nodeOf(const Child &child, int level)
{
    auto &[page, node] = load(child, false);
    if (!node)
        node = Node::fromBytes(bodyOf(page));
    if (node && node->level == level && node->count() == child.count)
        return &*node;
    m_pages.fail();
    return nullptr;
}

QByteArrayView BTree::textOf(const Child &child)
{
    return bodyOf(load(child, true).page);
}

BTree::Leaf BTree::descend(const Node &top, const auto &choose, QByteArray *passing)
{
    Leaf leaf;
    for (const Node *node = &top; node != nullptr && !node->children.empty();) {
        const std::size_t index = choose(*node, leaf.first);
        const Child &child = node->children[index];
        leaf.first += child.before;
        leaf.count = child.count;
        if (index + 1 < node->children.size())
            leaf.nextKey = node->children[index + 1].key;
        if (node->level == 1) {
            leaf.text = passing != nullptr
                            ? bodyOf(*passing = m_pages.read(m_tree, child, true, false))
                            : textOf(child);
            break;
        }
        node = nodeOf(child, node->level - 1);
    }
    return leaf;
}

BTree::Leaf BTree::leafAt(const Node &top, qint64 index, QByteArray *passing)
{
    const auto choose = [index](const Node &node, qint64 first) {
        return lastChildWhere(node,
                              [=](const Child &each) { return first + each.before <= index; });
    };
    return descend(top, choose, passing);
}

BTree::Leaf BTree::leafWhere(const Node &top, const IsBefore &isBefore)
{
    return descend(
        top, [&](const Node &node, qint64) { return lastChildWhere(node, std::cref(isBefore)); },
        nullptr);
}

BTree::Leaf BTree::leafFor(const Node &top, double key, const QByteArray &name)
{
    const auto isBefore = [&](const Child &each) {
        return each.key != key ? each.key < key : each.name <= name;
    };
    return descend(
        top, [&](const Node &node, qint64) { return lastChildWhere(node, isBefore); }, nullptr);
}

} // namespace dynakv::pages
