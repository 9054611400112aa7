// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/collection_commands.h"
#include "daemon/redis/protocol/numbers.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

const Error kSortsOtherKeys =
    Error(Error::Kind::SeveralKeys, "CROSSSLOT Keys in request don't hash to the same slot: in "
                                    "DynaKV, SORT has no STORE, and no patterns for BY and GET");

/// The options of SORT and SORT_RO.
struct SortOptions
{
    bool isDescending = false;
    bool isAlpha = false;
    bool keepsOrder = false; ///< BY has a name that is the same for all elements.
    qint64 offset = 0;
    qint64 limit = -1; ///< Negative: all.
    /// Whether each GET names the element itself. Any other name without `*` gives null.
    std::vector<bool> gets = {};

    /// Returns the error for the options in \a args.
    Fault read(const Args &args)
    {
        for (std::size_t i = 2; i < args.size(); ++i) {
            const QByteArray &word = args[i];
            const std::size_t left = args.size() - i - 1;
            if (isWord(word, "asc") || isWord(word, "desc")) {
                isDescending = isWord(word, "desc");
            } else if (isWord(word, "alpha")) {
                isAlpha = true;
            } else if (isWord(word, "limit") && left >= 2) {
                const auto skipped = toInteger(args[++i]);
                const auto count = toInteger(args[++i]);
                if (!skipped || !count)
                    return kNotAnInteger;
                offset = *skipped;
                limit = *count;
            } else if ((isWord(word, "by") || isWord(word, "get")) && left >= 1) {
                if (args[++i].contains('*'))
                    return kSortsOtherKeys;
                if (isWord(word, "by"))
                    keepsOrder = true;
                else
                    gets.push_back(args[i] == "#");
            } else {
                const bool stores = isWord(word, "store") && left >= 1 && isWord(args[0], "sort");
                return stores ? kSortsOtherKeys : Error(kSyntaxError);
            }
        }
        if (gets.empty())
            gets = {true};
        return {};
    }
};

/// An element, with the number that it is sorted by.
struct SortedElement
{
    QByteArray name = {};
    double score = 0;
};

/// Returns the elements in the order of \a options. Nothing: one of them should be a number.
std::optional<std::vector<SortedElement>>
sortedElements(const CollectionView &collection, const SortOptions &options, KeyContext &keyContext)
{
    constexpr qint64 kStepsPerElement = 16;
    const bool isNumeric = !options.isAlpha && !options.keepsOrder;
    const qint64 count = collection.count(collection.all());
    std::vector<SortedElement> elements;
    if (!collection.takeSteps(kStepsPerElement * count) ||
        !keyContext.reserve(count * qsizetype{sizeof(SortedElement)}))
        return elements;
    elements.reserve(static_cast<std::size_t>(count));
    for (CollectionView::At at = collection.begin(); at < collection.end();) {
        const Item item = collection.itemAt(at);
        if (!keyContext.reserve(
                copiedBytesOf(elements.emplace_back(SortedElement{item.name()}).name)))
            return std::vector<SortedElement>();
        at = item.next;
    }
    for (SortedElement &element : elements) {
        const auto number = isNumeric ? toScore(element.name) : 0.0;
        if (!number)
            return std::nullopt;
        element.score = *number;
    }
    if (!options.keepsOrder) {
        std::ranges::sort(elements, [](const SortedElement &one, const SortedElement &other) {
            return one.score != other.score ? one.score < other.score : one.name < other.name;
        });
    }
    if (options.isDescending)
        std::ranges::reverse(elements);
    return elements;
}

} // namespace

namespace handlers {

void sort(const Args &args, KeyContext &keyContext, Reply &reply)
{
    constexpr qint64 kFrameBytes = 8;
    SortOptions options;
    if (const Fault fault = options.read(args))
        return reply.error(*fault);
    const auto kind = keyContext.kind();
    const auto collection = keyContext.collection(
        kind && kind != Collection::Kind::Hash ? *kind : Collection::Kind::List, reply);
    if (!collection)
        return;
    const auto elements = sortedElements(*collection, options, keyContext);
    if (!elements)
        return reply.error("ERR One or more scores can't be converted into double");
    const qint64 first = std::clamp<qint64>(options.offset, 0, std::ssize(*elements));
    const qint64 rest = std::ssize(*elements) - first;
    const auto chosen = std::span(*elements).subspan(
        static_cast<std::size_t>(first),
        static_cast<std::size_t>(options.limit < 0 ? rest : std::min(options.limit, rest)));
    qint64 bytes = 0;
    for (const SortedElement &element : chosen)
        bytes += element.name.size() + kFrameBytes;
    // GET can repeat each element many times.
    if (bytes * (std::ssize(options.gets) - 1) > keyContext.valueBytesMax())
        return reply.error(kReplyTooLarge);
    if (!keyContext.reserve(bytes * std::ssize(options.gets)))
        return;
    reply.array(std::ssize(chosen) * std::ssize(options.gets));
    for (const SortedElement &element : chosen) {
        for (const bool isElement : options.gets) {
            if (isElement)
                reply.bulk(element.name);
            else
                reply.null();
        }
    }
}

std::span<const Command> sortCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"sort", -2, 0, 1, 0, sort},
        {"sort_ro", -2, 0, 1, 0, sort},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
