// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/collection_text.h"

#include "shared/text/byte_search.h"
#include "shared/text/strict_json.h"

#include <QHash>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <limits>

namespace dynakv::text {
namespace {

/// More names share one walk through all entries. At worst, each search is such a walk too.
constexpr std::size_t kSearchesMax = 32;

/// Whether \a c can follow a closing quote. A quote after a comma that is followed by another
/// character surely begins an entry.
bool canFollowString(char c)
{
    return c == ',' || c == ':' || c == ']' || c == '}';
}

/// Returns the position of the first \a byte from \a from on, or the size of \a text.
qsizetype nextByte(char byte, QByteArrayView text, qsizetype from)
{
    const void *const found =
        from < text.size()
            ? std::memchr(text.data() + from, byte, static_cast<std::size_t>(text.size() - from))
            : nullptr;
    return found ? static_cast<const char *>(found) - text.data() : text.size();
}

bool isEscaped(QByteArrayView text, qsizetype quote)
{
    qsizetype first = quote;
    while (first > 0 && text[first - 1] == '\\')
        --first;
    return (quote - first) % 2 == 1;
}

/// Most strings are their own bytes, which then are not copied.
QByteArray bytesOfJson(QByteArrayView json)
{
    const QByteArrayView inner = json.size() >= 2 ? json.sliced(1, json.size() - 2) : json.first(0);
    if (nextByte('\\', inner, 0) == inner.size() && !inner.startsWith(kBase64Mark))
        return QByteArray::fromRawData(inner.data(), inner.size());
    return bytesOfString(fromJsonString(json).value_or(QByteArray())).value_or(QByteArray());
}

} // namespace

QByteArray CollectionText::Item::name() const
{
    return bytesOfJson(nameJson);
}

QByteArray CollectionText::Item::value() const
{
    return bytesOfJson(valueJson);
}

double CollectionText::Item::score() const
{
    constexpr double kInfinity = std::numeric_limits<double>::infinity();
    if (valueJson.startsWith('"'))
        return valueJson.startsWith("\"-") ? -kInfinity : kInfinity;
    return valueJson.toDouble();
}

QByteArrayView CollectionText::between(At from, At to) const
{
    from = std::clamp<At>(from, 0, end());
    return {m_json.data() + from, std::clamp(to, from, end()) - from};
}

/// Returns the position behind the closing quote.
CollectionText::At CollectionText::endOfString(At quote) const
{
    do
        quote = nextByte('"', m_json, quote + 1);
    while (quote < end() && isEscaped(m_json, quote));
    return quote + 1;
}

CollectionText::At CollectionText::startOfString(At closingQuote) const
{
    At quote = closingQuote - 1;
    while (quote > begin() && (m_json[quote] != '"' || isEscaped(m_json, quote)))
        --quote;
    return std::max(quote, begin());
}

CollectionText::Item CollectionText::itemAt(At at) const
{
    const At nameEnd = endOfString(at);
    At valueEnd = nameEnd;
    if (isObject()) {
        valueEnd = between(nameEnd + 1, end()).startsWith('"')
                       ? endOfString(nameEnd + 1)
                       : std::min(nextByte(',', m_json, nameEnd), end() - 1);
    }
    return {at, std::clamp(valueEnd + 1, at + 1, std::max(at + 1, end())), between(at, nameEnd),
            between(nameEnd + 1, valueEnd)};
}

CollectionText::Item CollectionText::itemBefore(At at) const
{
    At last = at - 2; // The last byte of the value, and then that of the name.
    if (isObject()) {
        if (between(last, at).startsWith('"'))
            last = startOfString(last) - 1;
        while (last > begin() && m_json[last] != '"')
            --last;
    }
    return itemAt(startOfString(last));
}

/// Returns the start of an entry from \a from on, or \a to if there is none before that. It skips
/// the entries whose name looks like the end of a string.
CollectionText::At CollectionText::sureEntryIn(At from, At to) const
{
    const QByteArrayView part = between(0, std::min(to, end() - 1));
    for (At at = nextByte('"', part, from); at < part.size(); at = nextByte('"', part, at + 1)) {
        if (at > 0 && m_json[at - 1] == ',' && !canFollowString(m_json[at + 1]))
            return at;
    }
    return to;
}

/// Counts the quotes that begin or end a string. \a from must be outside of strings.
qint64 CollectionText::quotesIn(At from, At to) const
{
    const QByteArrayView part = between(from, to);
    qint64 quotes = countOf('"', part);
    for (At at = nextByte('\\', part, 0); at + 1 < part.size(); at = nextByte('\\', part, at + 2))
        quotes -= part[at + 1] == '"' ? 1 : 0;
    return quotes;
}

qint64 CollectionText::count(Span span) const
{
    if (span.begin >= span.end)
        return 0;
    qint64 quotes = quotesIn(span.begin, span.end);
    // An infinite score is a string too. Such entries are at the two ends.
    if (m_kind == Kind::SortedSet && (itemAt(span.begin).valueJson.startsWith('"') ||
                                      between(span.end - 2, span.end).startsWith('"'))) {
        const At finite =
            partitionPoint(begin(), [](const Item &item) { return item.valueJson == "\"-inf\""; });
        const At infinite =
            partitionPoint(begin(), [](const Item &item) { return item.valueJson != "\"inf\""; });
        quotes -= (quotesIn(span.begin, std::min(span.end, finite)) +
                   quotesIn(std::max(span.begin, infinite), span.end)) /
                  2;
    }
    return quotes / (m_kind == Kind::Hash ? 4 : 2);
}

CollectionText::At CollectionText::moved(At at, qint64 steps, Span limits) const
{
    constexpr qint64 kSingleStepsMax = 32;
    if (steps < -kSingleStepsMax) {
        steps = std::max<qint64>(count({limits.begin, at}) + std::max<qint64>(steps, -end()), 0);
        at = limits.begin;
    }
    for (; steps < 0 && at > limits.begin; ++steps)
        at = itemBefore(at).at;
    for (const qsizetype jumpBytes : {32 * 1024, 1024}) {
        while (steps > kSingleStepsMax && at < limits.end) {
            const At behind = sureEntryIn(at + jumpBytes, limits.end);
            const qint64 jumped = count({at, behind});
            if (jumped > steps)
                break;
            steps -= jumped;
            at = behind;
        }
    }
    for (; steps > 0 && at < limits.end; --steps)
        at = itemAt(at).next;
    return at;
}

CollectionText::Span CollectionText::spanOf(qint64 first, qint64 last) const
{
    // No index is as large as the text, and so the sums below cannot overflow.
    first = std::clamp<qint64>(first, -end() - 1, end());
    last = std::clamp<qint64>(last, -end() - 1, end());
    const At from = moved(first < 0 ? end() : begin(), first, all());
    const At to = last < 0     ? moved(end(), last + 1, all())
                  : first >= 0 ? moved(from, std::max<qint64>(last + 1 - first, 0), all())
                               : moved(begin(), last + 1, all());
    return {from, std::max(from, to)};
}

CollectionText::At
CollectionText::partitionPoint(At from, const std::function<bool(const Item &)> &isBefore) const
{
    constexpr qsizetype kLinearBytesMax = 64;
    At low = from; // All entries before it are before the point.
    for (At high = end(); high - low > kLinearBytesMax;) {
        const At middle = low + (high - low) / 2;
        const At at = sureEntryIn(middle, high);
        if (const auto item = at < high ? std::optional(itemAt(at)) : std::nullopt;
            item && isBefore(*item))
            low = item->next;
        else
            high = middle;
    }
    return walk(low, isBefore);
}

CollectionText::At CollectionText::walk(At from,
                                        const std::function<bool(const Item &)> &isBefore) const
{
    while (from < end()) {
        const Item item = itemAt(from);
        if (!isBefore(item))
            break;
        from = item.next;
    }
    return from;
}

/// Returns where \a entry belongs, which is not before \a from. \a walks: without a binary search.
CollectionText::At CollectionText::placeOf(const Collection::Entry &entry, At from,
                                           bool walks) const
{
    const auto isBefore = [this, &entry](const Item &item) {
        const double score = m_kind == Kind::SortedSet ? item.score() : 0;
        return Collection::isBefore({item.name(), {}, score}, entry);
    };
    return walks ? walk(from, isBefore) : partitionPoint(from, isBefore);
}

std::optional<CollectionText::Item> CollectionText::find(const QByteArray &name) const
{
    At at = begin();
    if (m_kind != Kind::SortedSet) {
        at = placeOf({name}, at, false);
    } else if (at < end() && itemAt(at).name() != name) {
        QByteArray part = Collection{Kind::Set, {{name}}}.toJson(); // ["name"] becomes ,"name":
        part.front() = ',';
        part.back() = ':';
        if (canFollowString(part[2]))
            return scanFor({&name, 1}).front();
        const qsizetype comma = positionOf(part, m_json);
        at = comma < 0 ? end() : comma + 1;
    }
    if (at == end())
        return std::nullopt;
    const Item item = itemAt(at);
    return item.name() == name ? std::optional(item) : std::nullopt;
}

std::vector<std::optional<CollectionText::Item>>
CollectionText::findAll(std::span<const QByteArray> names) const
{
    if (names.size() > kSearchesMax)
        return scanFor(names);
    std::vector<std::optional<Item>> found;
    found.reserve(names.size());
    for (const QByteArray &name : names)
        found.push_back(find(name));
    return found;
}

/// Finds any number of names in one walk through all entries.
std::vector<std::optional<CollectionText::Item>>
CollectionText::scanFor(std::span<const QByteArray> names) const
{
    QHash<QByteArray, std::optional<Item>> wanted;
    wanted.reserve(std::ssize(names));
    for (const QByteArray &name : names)
        wanted.insert(name, std::nullopt);
    forEach(all(), [&wanted](const Item &item) {
        if (const auto at = wanted.find(item.name()); at != wanted.end())
            *at = item;
    });
    std::vector<std::optional<Item>> found;
    found.reserve(names.size());
    for (const QByteArray &name : names)
        found.push_back(wanted.value(name));
    return found;
}

QByteArray CollectionText::edited(Edit edit) const
{
    Collection added{m_kind, std::move(edit.added)};
    added.sort();
    const QByteArray addedJson = added.entries.empty() ? QByteArray() : added.toJson();
    const CollectionText addedText(m_kind, addedJson);
    std::ranges::sort(edit.removed, {}, &Span::begin);

    QByteArray json;
    json.reserve(m_json.size() + addedJson.size() + 1);
    json += isObject() ? '{' : '[';
    const auto append = [&json](QByteArrayView entries) {
        if (!entries.isEmpty())
            json.append(entries).back() = ',';
    };
    At copied = begin();
    auto removed = edit.removed.begin();
    const auto copyUpTo = [&](At to) {
        for (; removed != edit.removed.end() && removed->begin < to; ++removed) {
            append(between(copied, removed->begin));
            copied = std::max(copied, removed->end);
        }
        append(between(copied, to));
        copied = std::max(copied, to);
    };
    At next = addedText.begin();
    At place = m_kind == Kind::List ? edit.listPlace : begin();
    const bool walks = added.entries.size() > kSearchesMax;
    for (const Collection::Entry &entry : added.entries) {
        if (m_kind != Kind::List)
            place = placeOf(entry, place, walks);
        copyUpTo(place);
        const Item item = addedText.itemAt(next);
        append(addedText.between(item.at, item.next));
        next = item.next;
    }
    copyUpTo(end());
    json.back() = isObject() ? '}' : ']';
    return json.size() > 1 ? json : QByteArray();
}

} // namespace dynakv::text
