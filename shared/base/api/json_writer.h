// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <rapidjson/writer.h>

#include <cstddef>
#include <functional>

namespace dynakv::base::api {

/// Writes compact JSON with RapidJSON's writer. All JSON of the daemon comes from here.
///
/// A function with a \a name adds a member to the open object. A function without one adds an
/// element to the open array, or writes the root. Names must be valid UTF-8.
///
///     JsonWriter json;
///     json.beginObject().text("state", "ready").integer("keys", 3).endObject();
///     return json.take();
class JsonWriter
{
public:
    /// \a expectedBytes only saves allocations.
    explicit JsonWriter(qsizetype expectedBytes = 200);
    ~JsonWriter();
    Q_DISABLE_COPY_MOVE(JsonWriter)

    JsonWriter &beginObject();
    JsonWriter &beginObject(QByteArrayView name);
    JsonWriter &endObject();
    JsonWriter &beginArray();
    JsonWriter &beginArray(QByteArrayView name);
    JsonWriter &endArray();

    /// Writes a string. Bytes that are not valid UTF-8 become U+FFFD.
    JsonWriter &text(QByteArrayView value);
    JsonWriter &text(QByteArrayView name, QByteArrayView value);
    /// Writes an array of strings.
    template <typename Texts>
    JsonWriter &texts(QByteArrayView name, const Texts &values)
    {
        beginArray(name);
        for (const QByteArray &value : values)
            text(value);
        return endArray();
    }
    /// Writes any bytes without a loss: as a string if isPlainText(), and otherwise in base64 under
    /// `<name>_b64`. takeBytes() reads both forms.
    JsonWriter &bytes(QByteArrayView name, const QByteArray &value);
    JsonWriter &base64(QByteArrayView name, const QByteArray &value);
    JsonWriter &integer(QByteArrayView name, qint64 value);
    /// Writes null for infinity and NaN.
    JsonWriter &number(QByteArrayView name, double value);
    JsonWriter &flag(QByteArrayView name, bool value);
    JsonWriter &null(QByteArrayView name);
    /// Writes the string of toTimestamp().
    JsonWriter &timestamp(QByteArrayView name, qint64 unixMs);
    /// Copies \a json byte for byte. The caller must know that it is one valid value.
    JsonWriter &raw(QByteArrayView name, QByteArrayView json);

    /// Ends the line of a complete root. Another root can follow.
    JsonWriter &endLine();
    /// Removes everything behind the first \a size bytes, which must be whole lines.
    void truncate(qsizetype size);
    [[nodiscard]] qsizetype size() const { return m_output.next - m_output.bytes.constData(); }
    /// Returns the text. The writer cannot be used afterwards.
    [[nodiscard]] QByteArray take();

private:
    /// An output stream as RapidJSON defines it.
    struct Output
    {
        using Ch = char;

        void Put(char c)
        {
            if (next == end)
                grow(1);
            *next++ = c;
        }
        void Flush() {}
        void append(QByteArrayView text);
        void grow(qsizetype neededBytes);

        QByteArray bytes;
        char *next;
        char *end;
    };

    void writeName(QByteArrayView name);

    Output m_output;
    /// The writer's stack of open brackets fits in here, so that a small response allocates once.
    alignas(std::max_align_t) char m_stack[256];
    rapidjson::MemoryPoolAllocator<> m_allocator;
    rapidjson::Writer<Output, rapidjson::UTF8<>, rapidjson::UTF8<>, decltype(m_allocator)> m_writer;
};

/// Adds members to the open object of a writer.
using JsonMembers = std::function<void(JsonWriter &)>;

/// Returns the object with the \a members.
QByteArray toJsonObject(const JsonMembers &members);

} // namespace dynakv::base::api
