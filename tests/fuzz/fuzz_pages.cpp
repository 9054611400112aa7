// SPDX-License-Identifier: GPL-3.0-or-later
// Damages the root or the pages of a large collection. To read and change it may fail then, but
// must end, and stay within their bytes. The input is also read as an anchor and cut into parts.
#include "daemon/pages/collection_view.h"
#include "daemon/pages/parts.h"
#include "daemon/pages/tree_editor.h"
#include "shared/text/collection_parts.h"
#include "tests/fuzz/require.h"

#include <cstdint>

namespace {

using namespace dynakv;
using Records = std::map<QByteArray, core::Change>;

constexpr pages::Shape kShape{256, 64};

core::TransactionInput inputWith(const Records &records)
{
    return {.find = [](const QByteArray &, auto) { return nullptr; },
            .page =
                [&records](const QByteArray &key, quint64 generation, qsizetype) {
                    const auto page = records.find(key);
                    return page != records.end() && core::fits(page->second.value, generation)
                               ? page->second.value
                               : QByteArray();
                }};
}

/// The root has the empty key.
Records collectionOf(pages::Kind kind)
{
    text::Collection small{kind};
    for (int i = 0; i < 60; ++i)
        small.entries.push_back({QByteArray::number(100 + i), "", static_cast<double>(i % 7)});
    if (kind == pages::Kind::SortedSet)
        small.sort();
    const Records none;
    const core::TransactionInput input = inputWith(none);
    pages::PageSet set(input);
    const QByteArray root = pages::builtRoot(kind, small.toJson(), 1, kShape.pageBytes, set);
    Records records = set.changesOf({1});
    records[{}].value = root;
    return records;
}

void use(pages::Kind kind, const Records &records, qint64 choice)
{
    const core::TransactionInput input = inputWith(records);
    pages::PageSet set(input);
    set.allows = [left = 10'000](qsizetype, bool) mutable { return --left > 0; };
    const core::Record root{.contentType = pages::rootTypeOf(kind), .value = records.at({}).value};
    pages::partOf(root, choice, set);
    pages::Tree::Steps steps{.max = 100'000};
    pages::Tree tree(kind, root.value, set, &steps);
    const pages::CollectionView view(tree, &steps);
    view.forEach(view.all(), [](const pages::Item &item) { require(item.next > item.at); });
    if (kind != pages::Kind::List) {
        view.scan(0, choice + 1, [](const pages::Item &item) { require(item.name().size() >= 0); });
        require(view.findAll(std::array<QByteArray, 2>{"107", "none"}).size() == 2);
    }
    const auto stored = view.edited(
        {{view.spanOf(choice / 8, choice)}, {{"new"}}, view.moved(0, choice, view.all())}, kShape,
        [] { return QByteArray("key"); }, [&set]() -> pages::PageSet & { return set; });
    require(stored.has_value() != set.isIncomplete());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    if (size < 2)
        return 0;
    const QByteArray bytes(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    if (const auto anchor = core::Anchor::fromBytes(bytes))
        require(core::Anchor::fromBytes(anchor->toBytes()).has_value());
    QByteArray joined;
    for (qsizetype at = 0; at < bytes.size();)
        text::appendPart(joined, text::takePart(bytes, at));

    const auto kind = static_cast<pages::Kind>(data[0] % 4);
    Records records = collectionOf(kind);
    // Each three bytes name a record, a place in it, and its new byte.
    for (std::size_t i = 2; i + 3 <= size; i += 3) {
        const auto index = static_cast<std::ptrdiff_t>(data[i] % records.size());
        QByteArray &value = std::next(records.begin(), index)->second.value;
        value[data[i + 1] % value.size()] = static_cast<char>(data[i + 2]);
    }
    use(kind, records, data[1]);
    return 0;
}
