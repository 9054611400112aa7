// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/collection.h"

#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/text/collection_text.h"
#include "shared/text/score_text.h"

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <limits>

namespace dynakv::text {
namespace {

using Kind = Collection::Kind;

struct KindNames
{
    QByteArrayView contentType;
    QByteArrayView redisType;
    QByteArrayView text;
    const char *shape;
};

/// In the order of Collection::Kind.
constexpr std::array<KindNames, 5> kKindNames{{
    {"application/vnd.dynakv.hash+json", "hash", "hash", "an object of strings"},
    {"application/vnd.dynakv.set+json", "set", "set", "an array of strings"},
    {"application/vnd.dynakv.zset+json", "zset", "sorted set", "an object of numbers"},
    {"application/vnd.dynakv.list+json", "list", "list", "an array of strings"},
    {"application/vnd.dynakv.stream+json", "stream", "stream", "an array of strings"},
}};

const KindNames &namesOf(Kind kind)
{
    return kKindNames.at(static_cast<std::size_t>(kind));
}

QByteArray stringOfBytes(const QByteArray &bytes)
{
    return base::api::isPlainText(bytes) && !bytes.startsWith(kBase64Mark)
               ? bytes
               : kBase64Mark.toByteArray() + bytes.toBase64();
}

QByteArray scoreJson(double score)
{
    return std::isinf(score) ? '"' + scoreText(score) + '"' : scoreText(score);
}

/// Takes the events of RapidJSON's reader. Each function returns false if its event does not fit.
class EntryReader : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, EntryReader>
{
public:
    /// Calls \a beforeEntry when all entries of \a collection are complete, and another one begins.
    EntryReader(Collection &collection, std::function<void()> beforeEntry)
        : m_entries(collection.entries)
        , m_beforeEntry(std::move(beforeEntry))
        , m_kind(collection.kind)
        , m_isObject(m_kind == Kind::Hash || m_kind == Kind::SortedSet)
    {
    }

    bool Default() { return false; }
    bool StartObject() { return m_isObject && !std::exchange(m_isOpen, true); }
    bool StartArray() { return !m_isObject && !std::exchange(m_isOpen, true); }
    bool EndObject(rapidjson::SizeType) { return true; }
    bool EndArray(rapidjson::SizeType) { return true; }
    bool Key(const char *text, rapidjson::SizeType size, bool)
    {
        return take({text, size}, addEntry().name);
    }
    bool String(const char *text, rapidjson::SizeType size, bool)
    {
        const QByteArrayView string(text, size);
        if (!m_isOpen)
            return false;
        if (m_kind != Kind::SortedSet)
            return take(string, m_isObject ? m_entries.back().value : addEntry().name);
        m_entries.back().score = std::numeric_limits<double>::infinity() * (size == 3 ? 1 : -1);
        return string == "inf" || string == "-inf";
    }
    bool RawNumber(const char *text, rapidjson::SizeType size, bool)
    {
        bool isNumber = m_isOpen && m_kind == Kind::SortedSet;
        if (isNumber)
            m_entries.back().score = QByteArrayView(text, size).toDouble(&isNumber);
        return isNumber;
    }

private:
    Collection::Entry &addEntry()
    {
        m_beforeEntry();
        return m_entries.emplace_back();
    }
    static bool take(QByteArrayView string, QByteArray &field)
    {
        auto bytes = bytesOfString(string);
        if (bytes)
            field = *std::move(bytes);
        return bytes.has_value();
    }

    std::vector<Collection::Entry> &m_entries;
    const std::function<void()> m_beforeEntry;
    const Kind m_kind;
    const bool m_isObject;
    bool m_isOpen = false;
};

base::Error collectionFault(Kind kind, const QByteArray &what)
{
    return {base::ErrorCode::Invalid, "a " + toText(kind).toByteArray() + ' ' + what};
}

/// Appends the entries of \a json to \a collection, at least one. See EntryReader.
base::Result<void> readEntries(QByteArrayView json, Collection &collection,
                               std::function<void()> beforeEntry)
{
    const Kind kind = collection.kind;
    EntryReader handler(collection, std::move(beforeEntry));
    rapidjson::MemoryStream stream(json.data(), static_cast<std::size_t>(json.size()));
    if (!rapidjson::Reader().Parse<rapidjson::kParseNumbersAsStringsFlag>(stream, handler) ||
        stream.Tell() != static_cast<std::size_t>(json.size()))
        return collectionFault(
            kind, "is JSON with " + QByteArray(namesOf(kind).shape) +
                      ", in which a string that begins with base64: goes on in Base64");
    if (collection.entries.empty())
        return collectionFault(kind, "has at least one entry; delete the key instead");
    return {};
}

/// Fails if a name comes twice in \a names, which are in the order of a collection of \a kind.
base::Result<void> checkNames(Kind kind, std::vector<QByteArrayView> names)
{
    if (kind == Kind::SortedSet)
        std::sort(names.begin(), names.end());
    if (std::adjacent_find(names.begin(), names.end()) != names.end())
        return collectionFault(kind, "has each name only once");
    return {};
}

} // namespace

std::optional<QByteArray> bytesOfString(QByteArrayView string)
{
    if (!string.startsWith(kBase64Mark))
        return string.toByteArray();
    auto decoded = QByteArray::fromBase64Encoding(string.sliced(kBase64Mark.size()).toByteArray(),
                                                  QByteArray::AbortOnBase64DecodingErrors);
    return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

bool Collection::isBefore(const Entry &one, const Entry &other)
{
    return one.score != other.score ? one.score < other.score : one.name < other.name;
}

void Collection::sort()
{
    if (!isSequence(kind) && !std::ranges::is_sorted(entries, isBefore))
        std::ranges::sort(entries, isBefore);
}

QByteArray Collection::toJson() const
{
    base::api::JsonWriter json(std::ssize(entries) * 32 + 16);
    const bool isObject = kind == Kind::Hash || kind == Kind::SortedSet;
    if (isObject)
        json.beginObject();
    else
        json.beginArray();
    for (const Entry &entry : entries) {
        const QByteArray name = stringOfBytes(entry.name);
        if (kind == Kind::Hash)
            json.text(name, stringOfBytes(entry.value));
        else if (kind == Kind::SortedSet)
            json.raw(name, scoreJson(entry.score));
        else
            json.text(name);
    }
    return (isObject ? json.endObject() : json.endArray()).take();
}

base::Result<Collection> Collection::fromJson(Kind kind, QByteArrayView json)
{
    Collection collection{kind};
    collection.entries.reserve(static_cast<std::size_t>(json.size() / 32));
    if (const auto read = readEntries(json, collection, [] {}); !read)
        return read.error();
    collection.sort();
    if (isSequence(kind))
        return collection;
    std::vector<QByteArrayView> names;
    names.reserve(collection.entries.size());
    for (const Entry &entry : collection.entries)
        names.emplace_back(entry.name);
    if (const auto checked = checkNames(kind, std::move(names)); !checked)
        return checked.error();
    return collection;
}

base::Result<QByteArray> Collection::normalizedJson(Kind kind, QByteArrayView json)
{
    constexpr std::size_t kPartEntries = 32'768;
    Collection part{kind};
    QByteArray normal;
    const auto addPart = [&] {
        const CollectionText earlier(kind, normal);
        normal = earlier.edited({{}, std::exchange(part.entries, {}), earlier.end()});
    };
    const auto read = readEntries(json, part, [&] {
        if (part.entries.size() == kPartEntries)
            addPart();
    });
    if (!read)
        return read.error();
    addPart();
    if (isSequence(kind))
        return normal;
    const CollectionText all(kind, normal);
    std::vector<QByteArrayView> names;
    names.reserve(static_cast<std::size_t>(all.count(all.all())));
    all.forEach(all.all(), [&names](const auto &item) { names.push_back(item.nameJson); });
    if (const auto checked = checkNames(kind, std::move(names)); !checked)
        return checked.error();
    return normal;
}

QByteArray contentTypeOf(Kind kind)
{
    const QByteArrayView type = namesOf(kind).contentType;
    return QByteArray::fromRawData(type.data(), type.size());
}

std::optional<Kind> collectionKindOf(QByteArrayView contentType)
{
    for (std::size_t i = 0; i < kKindNames.size(); ++i) {
        if (contentType.startsWith('@') ? contentType.sliced(1) == kKindNames[i].redisType
                                        : contentType == kKindNames[i].contentType)
            return static_cast<Kind>(i);
    }
    return std::nullopt;
}

QByteArrayView redisTypeOf(Kind kind)
{
    return namesOf(kind).redisType;
}

QByteArrayView toText(Kind kind)
{
    return namesOf(kind).text;
}

} // namespace dynakv::text
