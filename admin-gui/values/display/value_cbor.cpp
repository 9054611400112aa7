// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_binary.h"

#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"

#include <QCborStreamReader>

#include <algorithm>
#include <array>
#include <charconv>

namespace dynakv::admin {
namespace {

constexpr int kDepthMax = 200;

/// The tag at the start of a value that marks it as CBOR and has no other meaning.
constexpr QByteArrayView kMark = "\xD9\xD9\xF7";

/// Returns the shortest text that converts back to exactly this number.
template <typename Number>
QByteArray shortestDigits(Number number)
{
    std::array<char, 64> digits{};
    const auto result = std::to_chars(digits.data(), digits.data() + digits.size(), number);
    return {digits.data(), result.ptr - digits.data()};
}

/// Joins the chunks of a string, which \a readChunk reads one by one.
template <typename ReadChunk>
auto joinedChunks(ReadChunk readChunk)
{
    auto chunk = readChunk();
    auto whole = chunk.data;
    while (chunk.status == QCborStreamReader::Ok) {
        chunk = readChunk();
        whole += chunk.data;
    }
    return whole;
}

/// Prints CBOR on one line. QCborValue could print it too, but it rounds integers above 2^63, and
/// writes every letter outside of ASCII as an escape.
class CborPrinter
{
public:
    explicit CborPrinter(const QByteArray &bytes)
        : m_reader(bytes)
    {
    }

    /// Prints the next value. Returns false if it is damaged or too large.
    bool print(int depth = 0)
    {
        if (depth > kDepthMax || m_text.size() > kBinaryTextMax || !m_reader.isValid())
            return false;
        if (m_reader.isContainer())
            return printContainer(depth);
        if (!m_reader.isTag())
            return printScalar(depth);
        // MessagePack has negative tags.
        m_text += QByteArray::number(static_cast<qint64>(m_reader.toTag())) + '(';
        if (!m_reader.next() || !print(depth + 1))
            return false;
        m_text += ')';
        return true;
    }

    [[nodiscard]] const QByteArray &text() const { return m_text; }
    [[nodiscard]] qsizetype offset() const { return m_reader.currentOffset(); }
    /// Returns whether the value is an object or array with readable text. Random bytes that happen
    /// to be a valid value hardly ever are.
    [[nodiscard]] bool isTreeWithText() const { return m_hasReadableText && !m_hasControlText; }

private:
    bool printContainer(int depth)
    {
        const bool isMap = m_reader.isMap();
        m_text += isMap ? '{' : '[';
        if (!m_reader.enterContainer())
            return false;
        for (bool isFirst = true; m_reader.hasNext(); isFirst = false) {
            if (!isFirst)
                m_text += ',';
            if (!print(depth + 1))
                return false;
            if (!isMap)
                continue;
            m_text += ':';
            if (!print(depth + 1))
                return false;
        }
        m_text += isMap ? '}' : ']';
        return m_reader.lastError() == QCborError::NoError && m_reader.leaveContainer();
    }

    bool printScalar(int depth)
    {
        if (m_reader.isString()) {
            const QByteArray text = joinedChunks([this] { return m_reader.readString(); }).toUtf8();
            m_hasReadableText = m_hasReadableText || (!text.isEmpty() && depth > 0);
            m_hasControlText =
                m_hasControlText || std::ranges::any_of(text, [](char c) {
                    return static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t';
                });
            m_text += text::toJsonString(text);
        } else if (m_reader.isByteArray()) {
            const QByteArray bytes = joinedChunks([this] { return m_reader.readByteArray(); });
            m_text += "h'" + bytes.toHex() + '\'';
        } else {
            m_text += shortText();
            m_reader.next();
        }
        return m_reader.lastError() == QCborError::NoError;
    }

    /// Returns the text of a number, `true`, `null` or the like.
    [[nodiscard]] QByteArray shortText() const
    {
        switch (m_reader.type()) {
        case QCborStreamReader::UnsignedInteger:
            return QByteArray::number(m_reader.toUnsignedInteger());
        case QCborStreamReader::NegativeInteger: {
            const auto magnitude = static_cast<quint64>(m_reader.toNegativeInteger());
            // Qt reports 2^64 as 0, because it does not fit 64 bits.
            return '-' + (magnitude == 0 ? "18446744073709551616" : QByteArray::number(magnitude));
        }
        case QCborStreamReader::Float16:
            return shortestDigits(static_cast<float>(m_reader.toFloat16()));
        case QCborStreamReader::Float:
            return shortestDigits(m_reader.toFloat());
        case QCborStreamReader::Double:
            return shortestDigits(m_reader.toDouble());
        default:
            break;
        }
        switch (m_reader.toSimpleType()) {
        case QCborSimpleType::False:
            return "false";
        case QCborSimpleType::True:
            return "true";
        case QCborSimpleType::Null:
            return "null";
        case QCborSimpleType::Undefined:
            return "undefined";
        }
        return "simple(" + QByteArray::number(static_cast<int>(m_reader.toSimpleType())) + ')';
    }

    QCborStreamReader m_reader;
    QByteArray m_text = {};
    bool m_hasReadableText = false;
    bool m_hasControlText = false;
};

} // namespace

std::optional<QByteArray> readCbor(const QByteArray &bytes, bool isNamed)
{
    const bool isMarked = bytes.startsWith(kMark);
    const QByteArray value = isMarked ? bytes.sliced(kMark.size()) : bytes;
    CborPrinter printer(value);
    if (!printer.print() || printer.offset() != value.size() ||
        (!isNamed && !isMarked && !printer.isTreeWithText()))
        return std::nullopt;
    return text::prettyJson(printer.text());
}

} // namespace dynakv::admin
