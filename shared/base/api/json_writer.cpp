// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/json_writer.h"

#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"

#include <QString>

#include <algorithm>
#include <cmath>

namespace dynakv::base::api {

constexpr std::size_t kUsualDepth = 4;

/// Returns whether \a text is ASCII that needs no escape.
static bool isPlainAscii(QByteArrayView text)
{
    quint8 isSpecial = 0; // Without an early exit, the compiler can vectorize the loop.
    for (const char c : text)
        isSpecial |= quint8(static_cast<qint8>(c) < ' ') | quint8(c == '"') | quint8(c == '\\');
    return isSpecial == 0;
}

void JsonWriter::Output::grow(qsizetype neededBytes)
{
    constexpr qsizetype spare = 256; // For the members that follow a large value.
    const qsizetype used = next - bytes.constData();
    bytes.resize(std::max(used + neededBytes + spare, used + used / 2));
    next = bytes.data() + used;
    end = bytes.data() + bytes.size();
}

void JsonWriter::Output::append(QByteArrayView text)
{
    if (end - next < text.size())
        grow(text.size());
    next = std::copy(text.begin(), text.end(), next);
}

JsonWriter::JsonWriter(qsizetype expectedBytes)
    : m_output{QByteArray(std::max<qsizetype>(expectedBytes, 1), Qt::Uninitialized), {}, {}}
    , m_allocator(m_stack, sizeof(m_stack))
    , m_writer(m_output, &m_allocator, kUsualDepth)
{
    m_output.next = m_output.bytes.data();
    m_output.end = m_output.next + m_output.bytes.size();
}

JsonWriter::~JsonWriter() = default;

void JsonWriter::writeName(QByteArrayView name)
{
    text(name); // For the writer, a name is a string.
}

JsonWriter &JsonWriter::beginObject()
{
    m_writer.StartObject();
    return *this;
}

JsonWriter &JsonWriter::beginObject(QByteArrayView name)
{
    writeName(name);
    return beginObject();
}

JsonWriter &JsonWriter::endObject()
{
    m_writer.EndObject();
    return *this;
}

JsonWriter &JsonWriter::beginArray()
{
    m_writer.StartArray();
    return *this;
}

JsonWriter &JsonWriter::beginArray(QByteArrayView name)
{
    writeName(name);
    return beginArray();
}

JsonWriter &JsonWriter::endArray()
{
    m_writer.EndArray();
    return *this;
}

JsonWriter &JsonWriter::text(QByteArrayView value)
{
    if (isPlainAscii(value)) { // Versions, times and most keys can be copied in one piece.
        m_writer.RawValue("\"", 1, rapidjson::kStringType);
        m_output.append(value);
        m_output.Put('"');
    } else if (value.isValidUtf8()) {
        m_writer.String(value.data(), static_cast<rapidjson::SizeType>(value.size()));
    } else {
        text(QString::fromUtf8(value).toUtf8());
    }
    return *this;
}

JsonWriter &JsonWriter::text(QByteArrayView name, QByteArrayView value)
{
    writeName(name);
    return text(value);
}

JsonWriter &JsonWriter::bytes(QByteArrayView name, const QByteArray &value)
{
    if (isPlainText(value))
        return text(name, value);
    return base64(name.toByteArray().append("_b64"), value);
}

JsonWriter &JsonWriter::base64(QByteArrayView name, const QByteArray &value)
{
    raw(name, "\""); // Base64 needs no escapes.
    m_output.append(value.toBase64());
    m_output.Put('"');
    return *this;
}

JsonWriter &JsonWriter::integer(QByteArrayView name, qint64 value)
{
    writeName(name);
    m_writer.Int64(value);
    return *this;
}

JsonWriter &JsonWriter::number(QByteArrayView name, double value)
{
    if (!std::isfinite(value))
        return null(name);
    writeName(name);
    m_writer.Double(value);
    return *this;
}

JsonWriter &JsonWriter::flag(QByteArrayView name, bool value)
{
    writeName(name);
    m_writer.Bool(value);
    return *this;
}

JsonWriter &JsonWriter::null(QByteArrayView name)
{
    writeName(name);
    m_writer.Null();
    return *this;
}

JsonWriter &JsonWriter::timestamp(QByteArrayView name, qint64 unixMs)
{
    return text(name, toTimestamp(unixMs));
}

JsonWriter &JsonWriter::raw(QByteArrayView name, QByteArrayView json)
{
    writeName(name);
    // RapidJSON would copy the value byte by byte, so it only writes the colon.
    m_writer.RawValue("", 0, rapidjson::kObjectType);
    m_output.append(json);
    return *this;
}

JsonWriter &JsonWriter::endLine()
{
    m_output.Put('\n');
    m_writer.Reset(m_output);
    return *this;
}

void JsonWriter::truncate(qsizetype size)
{
    m_output.next = m_output.bytes.data() + size;
    m_writer.Reset(m_output);
}

QByteArray JsonWriter::take()
{
    m_output.bytes.resize(size());
    return std::move(m_output.bytes);
}

QByteArray toJsonObject(const JsonMembers &members)
{
    JsonWriter json;
    members(json.beginObject());
    return json.endObject().take();
}

} // namespace dynakv::base::api
