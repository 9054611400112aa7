// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/leaf.h"

#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <cstdlib>

namespace dynakv::pages {
namespace {

struct KeyedSpan
{
    double key = 0;
    Span span = {};
};

/// Sets the separator of \a leaf, which begins with the entry \a first. It has as little of that
/// name as tells it from the entry \a before.
void separateByScore(NewLeaf &leaf, const Item &before, const Item &first)
{
    leaf.key = first.score();
    if (before.score() != leaf.key)
        return;
    const QByteArray name = first.name();
    const QByteArray other = before.name();
    const qsizetype common = std::ranges::mismatch(name, other).in1 - name.begin();
    leaf.name = QByteArray(name.constData(), std::min(common + 1, name.size()));
}

} // namespace

double hashOf(QByteArrayView name)
{
    return static_cast<double>(core::hashBytes(name, 0) >> 11);
}

At Positions::at(qint64 index)
{
    constexpr qint64 kBackStepsMax = 32; // For more, CollectionText counts from the beginning.
    const qint64 distance = index < m_index - kBackStepsMax ? m_count : std::abs(index - m_index);
    if (m_count - index < std::min(distance, kBackStepsMax)) {
        m_index = m_count;
        m_at = m_text.end();
    } else if (index < distance) {
        m_index = 0;
        m_at = m_text.begin();
    }
    if (index != m_index)
        m_at = m_text.moved(m_at, index - std::exchange(m_index, index), m_text.all());
    return m_at;
}

Item Positions::itemAt(qint64 index)
{
    const Item item = m_text.itemAt(at(index));
    ++m_index;
    m_at = std::min(item.next, m_text.end());
    return item;
}

std::vector<Span> Positions::spansOf(std::span<const Span> spans, qint64 first, qint64 &covered)
{
    std::vector<Span> inside;
    for (const Span &span : spans) {
        const qint64 begin = std::max<qint64>(span.begin - first, 0);
        const qint64 end = std::min<qint64>(span.end - first, m_count);
        if (begin >= end)
            continue;
        covered += end - begin;
        inside.push_back({at(begin), at(end)});
    }
    return inside;
}

TextBuilder::TextBuilder(Kind kind, qsizetype bytes)
    : m_isObject(kind == Kind::Hash || kind == Kind::SortedSet)
{
    m_text.reserve(bytes + 1);
    m_text += m_isObject ? '{' : '[';
}

void TextBuilder::add(QByteArrayView text, Span span)
{
    const At end = std::min(span.end, text.size());
    if (span.begin < end)
        m_text.append(text.first(end).sliced(span.begin)).back() = ',';
}

void TextBuilder::add(const Item &item)
{
    m_text += item.nameJson;
    if (m_isObject)
        m_text.append(':').append(item.valueJson);
    m_text += ',';
}

QByteArray TextBuilder::take()
{
    m_text.back() = m_isObject ? '}' : ']';
    return m_text.size() > 1 ? std::move(m_text) : QByteArray();
}

std::vector<Entry> entriesOf(Kind kind, QByteArrayView text)
{
    const text::CollectionText all(kind, text);
    std::vector<Entry> entries;
    all.forEach(all.all(), [&](const Item &item) {
        entries.push_back({item.name(), kind == Kind::Hash ? item.value() : QByteArray(),
                           kind == Kind::SortedSet ? item.score() : 0});
    });
    return entries;
}

void cutIntoLeaves(Kind kind, Order order, QByteArrayView text, qsizetype pageBytes,
                   const std::function<void(NewLeaf)> &take)
{
    const text::CollectionText all(kind, text);
    std::vector<KeyedSpan> entries;
    all.forEach(all.all(), [&](const Item &item) {
        entries.push_back({order == Order::Hash ? hashOf(item.name()) : 0, item.span()});
    });
    if (order == Order::Hash)
        std::ranges::sort(entries, {}, &KeyedSpan::key);
    const qsizetype pieceBytes = pieceBytesOf(text.size(), pageBytes);
    for (auto first = entries.begin(), end = first; first != entries.end(); first = end) {
        qsizetype bytes = 0;
        for (; end != entries.end(); ++end) {
            const qsizetype more = end->span.end - end->span.begin;
            const bool mayEnd =
                end != first && (order != Order::Hash || end->key != std::prev(end)->key);
            if (mayEnd && (bytes >= pieceBytes || bytes + more >= pageBytes))
                break;
            bytes += more;
        }
        NewLeaf leaf{.count = end - first, .key = first->key};
        if (order == Order::Score && first != entries.begin())
            separateByScore(leaf, all.itemAt(std::prev(first)->span.begin),
                            all.itemAt(first->span.begin));
        // A leaf has its entries in the order of the text.
        std::ranges::sort(first, end, {}, [](const KeyedSpan &each) { return each.span.begin; });
        TextBuilder piece(kind, bytes);
        for (const KeyedSpan &each : std::span(first, end))
            piece.add(text, each.span);
        leaf.text = piece.take();
        take(std::move(leaf));
    }
}

Scanned scanText(const text::CollectionText &text, double from, qint64 count, const Visitor &visit)
{
    std::vector<std::pair<double, Item>> later;
    text.forEach(text.all(), [&](const Item &item) {
        if (const double hash = hashOf(item.name()); hash >= from)
            later.emplace_back(hash, item);
    });
    Scanned done;
    double last = std::numeric_limits<double>::infinity();
    if (count < std::ssize(later)) {
        const auto nth = later.begin() + (count - 1);
        std::ranges::nth_element(later, nth, {}, [](const auto &each) { return each.first; });
        last = nth->first;
    }
    for (const auto &[hash, item] : later) {
        if (hash > last) {
            done.next = last + 1;
            continue;
        }
        ++done.count;
        visit(item);
    }
    return done;
}

} // namespace dynakv::pages
