// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/tree.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynakv::pages {
namespace {

constexpr qsizetype kStepsPerItem = 4;

Root rootFrom(QByteArrayView value, PageSet &pages)
{
    auto root = Root::fromBytes(value);
    if (!root)
        pages.fail();
    return root ? *std::move(root) : Root();
}

} // namespace

Tree::Tree(Kind kind, QByteArray root, PageSet &pages, Steps *steps)
    : m_kind(kind)
    , m_value(std::move(root))
    , m_root(rootFrom(m_value, pages))
    , m_count(m_root.count())
    , m_pages(pages)
    , m_steps(steps)
    , m_reader(m_root.tree, pages)
{
}

/// The ends of a list count as leaves.
BTree::Leaf Tree::leafAt(At at, QByteArray *passing)
{
    if (at < m_root.head.count)
        return {m_root.head.text, 0, m_root.head.count};
    if (const qint64 first = m_count - m_root.tail.count; at >= first)
        return {m_root.tail.text, first, m_root.tail.count};
    BTree::Leaf leaf = m_reader.leafAt(m_root.ordered, at - m_root.head.count, passing);
    leaf.first += m_root.head.count;
    return leaf;
}

/// Makes the leaf of \a at the current one. Returns false if its entries cannot be read.
bool Tree::enter(At at)
{
    if (m_steps != nullptr)
        m_steps->taken += kStepsPerItem;
    if (m_steps != nullptr && m_steps->areUsedUp())
        m_pages.stop();
    if (m_pages.isStopped()) {
        m_leafFirst = 0;
        m_leaf = {m_kind, {}, m_count};
    } else if (at < m_leafFirst || at >= m_leafFirst + m_leaf.count()) {
        const BTree::Leaf leaf = leafAt(at);
        m_leafFirst = leaf.first;
        m_leaf = {m_kind, leaf.text, leaf.count};
    }
    return m_leaf.text().end() > 0;
}

bool Tree::mayWalk(Span span)
{
    const qsizetype steps = kStepsPerItem * (span.end - span.begin);
    if (m_steps != nullptr && steps > m_steps->max - m_steps->taken) {
        m_steps->taken += steps;
        m_pages.stop();
    }
    return !m_pages.isStopped();
}

Item Tree::itemAt(At at)
{
    if (!enter(at))
        return {at, std::max(at + 1, m_leafFirst + m_leaf.count())};
    const Item item = m_leaf.itemAt(at - m_leafFirst);
    return {at, at + 1, item.nameJson, item.valueJson};
}

Item Tree::itemBefore(At at)
{
    Item item = itemAt(at - 1);
    if (item.nameJson.isEmpty())
        item = {std::min(at - 1, m_leafFirst), at};
    return item;
}

std::optional<Item> Tree::findIn(const BTree::Leaf &leaf, const QByteArray &name,
                                 bool needsPosition) const
{
    const text::CollectionText entries(m_kind, leaf.text);
    auto item = entries.find(name);
    if (item && needsPosition) {
        item->at =
            leaf.first + std::min(entries.count({entries.begin(), item->at}), leaf.count - 1);
        item->next = item->at + 1;
    }
    return item;
}

std::optional<Item> Tree::findMember(const QByteArray &name)
{
    return findIn(m_reader.leafFor(m_root.members, hashOf(name)), name, true);
}

std::optional<Item> Tree::find(const QByteArray &name, bool needsPosition)
{
    if (m_kind != Kind::SortedSet)
        return findIn(m_reader.leafFor(m_root.ordered, hashOf(name)), name, needsPosition);
    const auto member = findIn(m_reader.leafFor(m_root.members, hashOf(name)), name, false);
    if (!member || !needsPosition)
        return member;
    const auto item = findIn(m_reader.leafFor(m_root.ordered, member->score(), name), name, true);
    if (!item)
        m_pages.fail();
    return item;
}

At Tree::positionOf(const Cut &cut)
{
    const BTree::Leaf leaf = m_reader.leafWhere(m_root.ordered, [&cut](const Child &child) {
        return cut.isBehind(child.key, [&child] { return child.name; });
    });
    const text::CollectionText members(m_kind, leaf.text);
    const At at = members.partitionPoint(members.begin(), [&cut](const Item &item) {
        return cut.isBehind(item.score(), [&item] { return item.name(); });
    });
    return leaf.first + std::min(members.count({members.begin(), at}), leaf.count);
}

std::vector<Span> Tree::findElements(const QByteArray &name, Span span, qint64 countMax)
{
    std::vector<Span> found;
    QByteArray page;
    while (span.begin < span.end && std::ssize(found) < countMax && !m_pages.isStopped()) {
        const BTree::Leaf leaf = leafAt(span.begin, &page);
        const qint64 end = std::min<qint64>(span.end, leaf.first + leaf.count);
        Positions elements(m_kind, leaf.text, leaf.count);
        const Span part{elements.at(span.begin - leaf.first), elements.at(end - leaf.first)};
        At reached = part.begin;
        for (const Item &item :
             elements.text().findElements(name, part, countMax - std::ssize(found))) {
            span.begin += elements.text().count({std::exchange(reached, item.at), item.at});
            found.push_back({span.begin, span.begin + 1});
        }
        span.begin = end;
    }
    return found;
}

quint64 Tree::scan(quint64 cursor, qint64 count, const Visitor &visit)
{
    const Node &top = m_kind == Kind::SortedSet ? m_root.members : m_root.ordered;
    std::optional<double> next = static_cast<double>(cursor);
    while (next && count > 0 && !m_pages.isStopped()) {
        const BTree::Leaf leaf = m_reader.leafFor(top, *next);
        const Scanned done = scanText({m_kind, leaf.text}, *next, count, visit);
        count -= leaf.text.isEmpty() ? leaf.count : done.count;
        next = done.next ? done.next : leaf.nextKey > next ? leaf.nextKey : std::nullopt;
    }
    constexpr double kHashEnd = 0x1p53;
    return next < kHashEnd ? static_cast<quint64>(next.value_or(0)) : 0;
}

QByteArray Tree::textFrom(At from, qint64 countMax, qsizetype bytes)
{
    TextBuilder text(m_kind);
    const At end = from + std::min(countMax, m_count - from);
    for (At at = from; at < end && text.size() < bytes;) {
        const Item item = itemAt(at);
        text.add(item);
        at = item.next;
    }
    return text.take();
}

QByteArray Tree::wholeText()
{
    if (isSequence(m_kind) || m_kind == Kind::SortedSet)
        return textFrom(0, m_count, std::numeric_limits<qsizetype>::max());
    std::vector<Item> items;
    for (At at = 0; at < m_count; at = items.back().next)
        items.push_back(itemAt(at));
    sortByName(items);
    TextBuilder text(m_kind);
    for (const Item &item : items)
        text.add(item);
    return text.take();
}

/// Most names differ soon after the beginning that all share, so it compares numbers first.
void sortByName(std::vector<Item> &items)
{
    if (items.empty())
        return;
    std::vector<QByteArray> names;
    names.reserve(items.size());
    qsizetype shared = std::numeric_limits<qsizetype>::max();
    for (const Item &item : items) {
        const QByteArrayView name = names.emplace_back(item.name());
        const QByteArrayView first = names.front();
        shared = std::ranges::mismatch(name, first.first(std::min(shared, first.size()))).in1 -
                 name.begin();
    }
    std::vector<std::pair<quint64, std::size_t>> order;
    order.reserve(items.size());
    for (const QByteArray &name : names) {
        std::array<char, 8> head{};
        std::copy_n(name.begin() + shared,
                    std::min<qsizetype>(name.size() - shared, std::ssize(head)), head.begin());
        order.emplace_back(qFromBigEndian<quint64>(head.data()), order.size());
    }
    std::ranges::sort(order, [&names](const auto &one, const auto &other) {
        return one.first != other.first ? one.first < other.first
                                        : names[one.second] < names[other.second];
    });
    std::vector<Item> sorted;
    sorted.reserve(items.size());
    for (const auto &[head, index] : order)
        sorted.push_back(items[index]);
    items = std::move(sorted);
}

} // namespace dynakv::pages
