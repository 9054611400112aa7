// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/strict_json.h"

#include "shared/base/api/json_writer.h"

#include <algorithm>

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

/// Converts between bytes and the strings of JSON.
namespace dynakv::text {
namespace {

/// Accepts one string and nothing else.
struct StringHandler : rapidjson::BaseReaderHandler<rapidjson::UTF8<>, StringHandler>
{
    QByteArray text = {};

    bool Default() { return false; }
    bool String(const char *bytes, rapidjson::SizeType length, bool)
    {
        text = QByteArray(bytes, static_cast<qsizetype>(length));
        return true;
    }
};

/// Whether a byte needs no escape in a JSON string.
bool isVerbatim(char c)
{
    return c != '"' && c != '\\' && static_cast<unsigned char>(c) >= 0x20;
}

} // namespace

std::optional<QByteArray> fromJsonString(QByteArrayView text)
{
    // Most strings have no escapes.
    if (text.size() >= 2 && text.startsWith('"') && text.endsWith('"')) {
        const QByteArrayView inner = text.sliced(1, text.size() - 2);
        if (std::all_of(inner.begin(), inner.end(), isVerbatim))
            return inner.toByteArray();
    }
    rapidjson::MemoryStream stream(text.data(), static_cast<size_t>(text.size()));
    StringHandler handler;
    rapidjson::Reader reader;
    if (reader.Parse(stream, handler).IsError())
        return std::nullopt;
    return std::move(handler.text);
}

QByteArray stringMember(const std::vector<JsonMember> &members, QByteArrayView name)
{
    const JsonMember *const member = findMember(members, name);
    return member ? fromJsonString(member->text).value_or(QByteArray()) : QByteArray();
}

QByteArray toJsonString(QByteArrayView text)
{
    return base::api::JsonWriter(text.size() + 2).text(text).take();
}

QByteArray toJsonLine(QByteArray json)
{
    return json.replace('\n', ' ').replace('\r', ' ');
}

} // namespace dynakv::text
