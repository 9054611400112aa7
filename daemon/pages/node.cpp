// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/node.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <span>
#include <utility>

namespace dynakv::pages {
namespace {

constexpr qsizetype kChildBytes = 40;
constexpr qsizetype kNodeHeadBytes = 8;
constexpr int kLevelMax = 48;
constexpr quint64 kChildTextBytesMax = quint64{1} << 40;
constexpr std::size_t kFreeRangesMax = 16;

template <typename Number>
void appendNumber(QByteArray &bytes, Number number)
{
    const Number ordered = qToLittleEndian(number);
    bytes.append(reinterpret_cast<const char *>(&ordered), sizeof ordered);
}

/// Reads fields one after the other. Behind the end it gives zeros, and has failed.
struct FieldReader
{
    QByteArrayView rest;
    bool hasFailed = false;

    QByteArrayView take(qsizetype bytes)
    {
        hasFailed |= bytes > rest.size();
        const QByteArrayView field = rest.first(hasFailed ? 0 : bytes);
        rest = rest.sliced(field.size());
        return field;
    }
    template <typename Number>
    Number number()
    {
        const QByteArrayView field = take(sizeof(Number));
        return hasFailed ? 0 : qFromLittleEndian<Number>(field.data());
    }
    QByteArrayView sized() { return take(number<quint32>()); }
};

QByteArray lentBytes(QByteArrayView bytes)
{
    return bytes.isEmpty() ? QByteArray() : QByteArray::fromRawData(bytes.data(), bytes.size());
}

} // namespace

qsizetype Child::storedBytes() const
{
    return kChildBytes + name.size();
}

void Node::add(Child child)
{
    child.before = count();
    children.push_back(std::move(child));
}

qint64 Node::bytes() const
{
    qint64 sum = 0;
    for (const Child &child : children)
        sum += child.bytes;
    return sum;
}

qsizetype Node::storedBytes() const
{
    qsizetype sum = kNodeHeadBytes;
    for (const Child &child : children)
        sum += child.storedBytes();
    return sum;
}

void Node::appendTo(QByteArray &bytes) const
{
    appendNumber(bytes, static_cast<quint32>(level));
    appendNumber(bytes, static_cast<quint32>(children.size()));
    qsizetype at = bytes.size();
    bytes.resize(at + (kChildBytes * std::ssize(children)));
    char *const data = bytes.data();
    for (const Child &child : children) {
        const std::array words{std::bit_cast<quint64>(child.key), child.page, child.generation,
                               static_cast<quint64>(child.bytes),
                               static_cast<quint64>(child.name.size() << 32 | child.count)};
        for (const quint64 word : words)
            qToLittleEndian(word, data + std::exchange(at, at + 8));
    }
    for (const Child &child : children) {
        if (!child.name.isEmpty())
            bytes += child.name;
    }
}

std::optional<Node> Node::fromBytes(QByteArrayView bytes)
{
    FieldReader reader{bytes};
    const auto level = reader.number<quint32>();
    const QByteArrayView fields = reader.take(kChildBytes * reader.number<quint32>());
    if (reader.hasFailed || level < 1 || level > kLevelMax)
        return std::nullopt;
    Node node{static_cast<int>(level)};
    node.children.reserve(static_cast<std::size_t>(fields.size() / kChildBytes));
    qint64 before = 0;
    for (qsizetype at = 0; at < fields.size(); at += kChildBytes) {
        const auto word = [data = fields.data() + at](qsizetype index) {
            return qFromLittleEndian<quint64>(data + (8 * index));
        };
        const auto count = static_cast<quint32>(word(4));
        if (count == 0 || count > word(3) || word(3) > kChildTextBytesMax)
            return std::nullopt;
        node.children.emplace_back(std::bit_cast<double>(word(0)),
                                   lentBytes(reader.take(static_cast<qsizetype>(word(4) >> 32))),
                                   count, static_cast<qint64>(word(3)), word(2), word(1),
                                   std::exchange(before, before + count));
    }
    if (reader.hasFailed || !reader.rest.isEmpty())
        return std::nullopt;
    return node;
}

qint64 Root::bytes() const
{
    const auto bytesOf = [](const End &end) { return std::max<qint64>(end.text.size() - 1, 0); };
    return 1 + bytesOf(head) + ordered.bytes() + bytesOf(tail);
}

quint64 Root::takeNumber()
{
    if (freeNumbers.empty())
        return nextNumber++;
    const quint64 number = freeNumbers.front().first++;
    if (number + 1 >= freeNumbers.front().end)
        freeNumbers.erase(freeNumbers.begin());
    return number;
}

/// If there are too many ranges, the numbers of the shortest are never used again.
void Root::giveBack(quint64 number)
{
    auto next = std::ranges::find_if(freeNumbers,
                                     [number](const Numbers &each) { return each.first > number; });
    Numbers freed{number, number + 1};
    if (next != freeNumbers.end() && next->first == freed.end) {
        freed.end = next->end;
        next = freeNumbers.erase(next);
    }
    if (next != freeNumbers.begin() && std::prev(next)->end == number)
        std::prev(next)->end = freed.end;
    else
        freeNumbers.insert(next, freed);
    if (freeNumbers.size() > kFreeRangesMax)
        freeNumbers.erase(std::ranges::min_element(
            freeNumbers, {}, [](const Numbers &each) { return each.end - each.first; }));
}

QByteArray Root::toBytes() const
{
    constexpr qsizetype kOtherBytesMax = 80 + (16 * kFreeRangesMax);
    QByteArray value;
    value.reserve(kOtherBytesMax + head.text.size() + tail.text.size() + ordered.storedBytes() +
                  members.storedBytes());
    for (const quint64 word : {tree, generation, static_cast<quint64>(count()),
                               static_cast<quint64>(bytes()), nextNumber})
        appendNumber(value, word);
    appendNumber(value, static_cast<quint32>(freeNumbers.size()));
    for (const auto &[first, end] : freeNumbers) {
        appendNumber(value, first);
        appendNumber(value, end);
    }
    for (const End *const end : {&head, &tail}) {
        appendNumber(value, static_cast<quint32>(end->count));
        appendNumber(value, static_cast<quint32>(end->text.size()));
        value += end->text;
    }
    for (const Node *const top : {&ordered, &members}) {
        appendNumber(value, static_cast<quint32>(top->storedBytes()));
        top->appendTo(value);
    }
    return value;
}

std::optional<Root> Root::fromBytes(QByteArrayView bytes)
{
    const core::RootHead told = core::RootHead::of(bytes);
    FieldReader reader{bytes};
    reader.take(core::RootHead::kBytes);
    Root root{told.tree, told.generation, reader.number<quint64>()};
    const auto ranges = reader.number<quint32>();
    if (ranges > kFreeRangesMax)
        return std::nullopt;
    root.freeNumbers.resize(ranges);
    for (Numbers &range : root.freeNumbers)
        range = {reader.number<quint64>(), reader.number<quint64>()};
    for (End *const end : {&root.head, &root.tail}) {
        end->count = reader.number<quint32>();
        end->text = lentBytes(reader.sized());
        reader.hasFailed |=
            end->count > end->text.size() || (end->count == 0) != end->text.isEmpty();
    }
    for (Node *const top : {&root.ordered, &root.members}) {
        auto node = Node::fromBytes(reader.sized());
        if (!node)
            return std::nullopt;
        *top = *std::move(node);
    }
    if (reader.hasFailed || !reader.rest.isEmpty() || root.count() != told.count ||
        root.bytes() != told.bytes)
        return std::nullopt;
    return root;
}

} // namespace dynakv::pages
