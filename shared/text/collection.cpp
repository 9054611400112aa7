// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/collection.h"

#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/text/score_text.h"

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

#include <algorithm>
#include <array>
#include <cmath>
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
constexpr std::array<KindNames, 4> kKindNames{{
    {"application/vnd.dynakv.hash+json", "hash", "hash", "an object of strings"},
    {"application/vnd.dynakv.set+json", "set", "set", "an array of strings"},
    {"application/vnd.dynakv.zset+json", "zset", "sorted set", "an object of numbers"},
    {"application/vnd.dynakv.list+json", "list", "list", "an array of strings"},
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
    explicit EntryReader(Collection &collection)
        : m_entries(collection.entries)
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
        return take({text, size}, m_entries.emplace_back().name);
    }
    bool String(const char *text, rapidjson::SizeType size, bool)
    {
        const QByteArrayView string(text, size);
        if (!m_isOpen)
            return false;
        if (m_kind != Kind::SortedSet)
            return take(string,
                        m_isObject ? m_entries.back().value : m_entries.emplace_back().name);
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
    static bool take(QByteArrayView string, QByteArray &field)
    {
        auto bytes = bytesOfString(string);
        if (bytes)
            field = *std::move(bytes);
        return bytes.has_value();
    }

    std::vector<Collection::Entry> &m_entries;
    const Kind m_kind;
    const bool m_isObject;
    bool m_isOpen = false;
};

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
    if (kind != Kind::List && !std::ranges::is_sorted(entries, isBefore))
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
    const auto fault = [kind](const char *what) {
        return base::Error{base::ErrorCode::Invalid,
                           "a " + toText(kind).toByteArray() + ' ' + what};
    };
    Collection collection{kind};
    collection.entries.reserve(static_cast<std::size_t>(json.size() / 32));
    EntryReader handler(collection);
    rapidjson::MemoryStream stream(json.data(), static_cast<std::size_t>(json.size()));
    if (!rapidjson::Reader().Parse<rapidjson::kParseNumbersAsStringsFlag>(stream, handler) ||
        stream.Tell() != static_cast<std::size_t>(json.size()))
        return fault(("is JSON with " + QByteArray(namesOf(kind).shape) +
                      ", in which a string that begins with base64: goes on in Base64")
                         .constData());
    if (collection.entries.empty())
        return fault("has at least one entry; delete the key instead");
    collection.sort();
    if (kind == Kind::List)
        return collection;
    std::vector<QByteArrayView> names;
    names.reserve(collection.entries.size());
    for (const Entry &entry : collection.entries)
        names.emplace_back(entry.name);
    if (kind == Kind::SortedSet)
        std::sort(names.begin(), names.end());
    if (std::adjacent_find(names.begin(), names.end()) != names.end())
        return fault("has each name only once");
    return collection;
}

QByteArray contentTypeOf(Kind kind)
{
    const QByteArrayView type = namesOf(kind).contentType;
    return QByteArray::fromRawData(type.data(), type.size());
}

std::optional<Kind> collectionKindOf(QByteArrayView contentType)
{
    for (std::size_t i = 0; i < kKindNames.size(); ++i) {
        if (contentType == kKindNames[i].contentType)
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
