// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/collection_text.h"

#include "shared/text/byte_search.h"
#include "shared/text/strict_json.h"

#include <QHash>

#include <algorithm>
#include <cstring>
#include <limits>
#include <numeric>

namespace dynakv::text {
namespace {

/// Decoding a long string takes time too.
constexpr qsizetype kBytesPerStep = 32;

/// Whether \a c can follow a closing quote. A quote after a comma that is followed by another
/// character surely begins an entry.
bool canFollowString(char c)
{
    return c == ',' || c == ':' || c == ']' || c == '}';
}

bool looksLikeSyntax(const QByteArray &name)
{
    return !name.isEmpty() && canFollowString(name.front());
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

/// Returns the next quote that is not escaped, or \a to if there is none before that.
CollectionText::At CollectionText::nextQuote(At from, At to) const
{
    const QByteArrayView part = m_json.first(to);
    At at = nextByte('"', part, from);
    while (takeSteps(1)) {
        if (at >= to || !isEscaped(part, at))
            return at;
        at = nextPossibleStringEnd(part, at + 1);
    }
    return to;
}

/// Returns the position behind the closing quote.
CollectionText::At CollectionText::endOfString(At quote) const
{
    return nextQuote(quote + 1, end()) + 1;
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
    if (!takeSteps(1))
        return {at, std::max(at + 1, end())};
    const At nameEnd = endOfString(at);
    At valueEnd = nameEnd;
    if (isObject()) {
        valueEnd = between(nameEnd + 1, end()).startsWith('"')
                       ? endOfString(nameEnd + 1)
                       : std::min(nextByte(',', m_json, nameEnd), end() - 1);
    }
    takeSteps((valueEnd - at) / kBytesPerStep);
    return {at, std::clamp(valueEnd + 1, at + 1, std::max(at + 1, end())), between(at, nameEnd),
            between(nameEnd + 1, valueEnd)};
}

CollectionText::Item CollectionText::itemBefore(At at) const
{
    if (!takeSteps(0))
        return {begin(), at};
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
    const At last = std::clamp<At>(to, 0, std::max<At>(end() - 1, 0));
    for (At at = nextQuote(from, last); at < last; at = nextQuote(at + 1, last)) {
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
    if (nextByte('\\', part, 0) == part.size())
        return quotes;
    // Values that are JSON themselves have many escapes. Only a quote after two backslashes needs a
    // closer look.
    quotes -= countOf('\\', '"', part);
    if (const qsizetype doubled = positionOf(R"(\\")", part); doubled >= 0) {
        for (At at = nextQuote(from + doubled, to); at < to; at = nextQuote(at + 1, to))
            quotes += m_json[at - 1] == '\\' ? 1 : 0;
    }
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
        while (steps > jumpBytes / kSingleStepsMax && at < limits.end) {
            const At farthest = std::min(at + 2 * jumpBytes, limits.end);
            const At behind = sureEntryIn(at + jumpBytes, farthest);
            if (behind == farthest && behind != limits.end)
                break;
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

/// Doubles its steps until it has passed the point, and then halves them. So even if no entry is a
/// sure one, the time grows only with the distance from \a from.
CollectionText::At
CollectionText::partitionPoint(At from, const std::function<bool(const Item &)> &isBefore) const
{
    constexpr qsizetype kLinearBytesMax = 128;
    At low = from; // All entries before it are before the point.
    const auto passesSureEntry = [&](At first, At to) {
        const At at = sureEntryIn(first, to);
        if (at == to)
            return false;
        const Item item = itemAt(at);
        low = isBefore(item) ? item.next : low;
        return low == item.next;
    };
    qsizetype step = kLinearBytesMax;
    do {
        while (low + step < end() && passesSureEntry(low + step, std::min(low + 2 * step, end())))
            step *= 2;
        const At limit = std::min(low + step, end());
        for (At high = limit; high - low > kLinearBytesMax;) {
            if (const At middle = low + (high - low) / 2; !passesSureEntry(middle, high))
                high = middle;
        }
        while (low < limit) {
            const Item item = itemAt(low);
            if (!isBefore(item))
                return low;
            low = item.next;
        }
        step *= 2;
    } while (low < end());
    return end();
}

/// Returns what decides the order of \a item.
Collection::Entry CollectionText::keyOf(const Item &item) const
{
    return {item.name(), {}, m_kind == Kind::SortedSet ? item.score() : 0};
}

/// Moves \a place on to where \a entry belongs. A large entry that follows is read only once.
void CollectionText::advance(Place &place, const Collection::Entry &entry) const
{
    if (place.item && !Collection::isBefore(place.key, entry))
        return;
    place.at = partitionPoint(place.item ? place.item->next : place.at, [&](const Item &item) {
        return Collection::isBefore(keyOf(item), entry);
    });
    place.item = place.at < end() ? std::optional(itemAt(place.at)) : std::nullopt;
    place.key = place.item ? keyOf(*place.item) : Collection::Entry();
}

std::optional<CollectionText::Item> CollectionText::find(const QByteArray &name) const
{
    if (m_kind != Kind::SortedSet) {
        Place place{begin()};
        advance(place, {name});
        return place.key.name == name ? place.item : std::nullopt;
    }
    if (begin() == end() || looksLikeSyntax(name))
        return scanFor({&name, 1}).front();
    if (const Item first = itemAt(begin()); first.name() == name)
        return first;
    QByteArray part = Collection{Kind::Set, {{name}}}.toJson(); // ["name"] becomes ,"name":
    part.front() = ',';
    part.back() = ':';
    const qsizetype comma = positionOf(part, m_json);
    return comma < 0 ? std::nullopt : std::optional(itemAt(comma + 1));
}

std::vector<std::optional<CollectionText::Item>>
CollectionText::findAll(std::span<const QByteArray> names) const
{
    constexpr std::size_t kScansMax = 64; // Then one walk through all entries is faster.
    std::vector<std::optional<Item>> found(names.size());
    if (m_kind == Kind::SortedSet) {
        if (names.size() > kScansMax || std::ranges::any_of(names, looksLikeSyntax))
            return scanFor(names);
        std::ranges::transform(names, found.begin(),
                               [this](const QByteArray &name) { return find(name); });
        return found;
    }
    std::vector<std::size_t> order(names.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, [names](std::size_t a, std::size_t b) { return names[a] < names[b]; });
    for (Place place{begin()}; const std::size_t i : order) {
        advance(place, {names[i]});
        found[i] = place.key.name == names[i] ? place.item : std::nullopt;
    }
    return found;
}

std::vector<CollectionText::Item> CollectionText::findElements(const QByteArray &name, Span span,
                                                               qint64 countMax) const
{
    QByteArray part = Collection{Kind::List, {{name}}}.toJson(); // ["name"] becomes ,"name"
    part.front() = ',';
    part.chop(1);
    std::vector<Item> found;
    for (At at = span.begin; at < span.end && std::ssize(found) < countMax;) {
        const Item item = itemAt(at);
        if (item.nameJson == QByteArrayView(part).sliced(1))
            found.push_back(item);
        at = item.next;
        if (!looksLikeSyntax(name) && std::ssize(found) < countMax) {
            const qsizetype comma = positionOf(part, between(at - 1, span.end));
            at = comma < 0 ? span.end : at + comma;
        }
    }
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
    Place place{isSequence(m_kind) ? edit.listPlace : begin()};
    for (const Collection::Entry &entry : added.entries) {
        if (!isSequence(m_kind))
            advance(place, entry);
        copyUpTo(place.at);
        const Item item = addedText.itemAt(next);
        append(addedText.between(item.at, item.next));
        next = item.next;
    }
    copyUpTo(end());
    json.back() = isObject() ? '}' : ']';
    return json.size() > 1 ? json : QByteArray();
}

} // namespace dynakv::text
