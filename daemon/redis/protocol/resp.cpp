// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/resp.h"

#include "shared/text/field_text.h"

#include <algorithm>
#include <QByteArrayList>
#include <QLocale>

#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>

namespace dynakv::redis {
namespace {

/// Removes the first line from \a wire, and returns the number behind its type. -1: it has none.
qint64 takeHead(QByteArrayView &wire)
{
    const qsizetype end = wire.indexOf("\r\n");
    const qint64 number = end > 1 ? toInteger(wire.sliced(1, end - 1)).value_or(-1) : -1;
    wire = end < 0 ? QByteArrayView() : wire.sliced(end + 2);
    return number;
}

/// Removes one reply from the start of \a wire.
void skipReply(QByteArrayView &wire)
{
    for (qint64 missing = 1; missing > 0 && !wire.isEmpty(); --missing) {
        const char type = wire.front();
        const qint64 number = std::min<qint64>(takeHead(wire), wire.size());
        if (number >= 0 && (type == '$' || type == '='))
            wire = wire.sliced(std::min<qint64>(number + 2, wire.size()));
        else if (number >= 0 && (type == '*' || type == '~' || type == '%'))
            missing += type == '%' ? 2 * number : number;
    }
}

constexpr std::size_t kHeadBytesMax = 24;

/// Writes the first line of a reply to \a text, and returns its end.
char *writeHead(char type, qint64 number, char *text)
{
    *text = type;
    return std::copy_n("\r\n", 2, std::to_chars(text + 1, text + kHeadBytesMax - 2, number).ptr);
}

} // namespace

std::optional<qint64> toInteger(QByteArrayView text)
{
    if ((text.size() > 1 && text.startsWith('0')) || text.startsWith("-0"))
        return std::nullopt;
    return text::integerFrom(text);
}

std::optional<quint64> toCursor(const QByteArray &text)
{
    bool isNumber = false;
    const quint64 cursor = text.toULongLong(&isNumber);
    return isNumber && text.trimmed() == text ? std::optional(cursor) : std::nullopt;
}

qsizetype bytesOf(const Args &args)
{
    qsizetype bytes = 0;
    for (const QByteArray &word : args)
        bytes += word.size() + kWordOverheadBytes;
    return bytes;
}

void appendCommand(QByteArray &wire, const Args &args)
{
    Reply command(wire, false);
    command.array(std::ssize(args));
    for (const QByteArray &word : args)
        command.bulk(word);
}

QByteArray errorReply(const Error &error)
{
    QByteArray wire;
    Reply(wire, false).error(error);
    return wire;
}

QByteArray scoreText(double score)
{
    if (score != 0 && std::abs(score) <= 0x1p62 && score == std::trunc(score))
        return QByteArray::number(static_cast<qint64>(score));
    const QByteArray sign = std::signbit(score) ? "-" : "";
    if (!std::isfinite(score))
        return sign + (std::isnan(score) ? "nan" : "inf");
    const QByteArrayList parts =
        QByteArray::number(std::abs(score), 'e', QLocale::FloatingPointShortest).split('e');
    const int exponent = parts[1].toInt();
    QByteArray digits = QByteArray(parts[0]).replace(".", "");
    const qsizetype decimals = digits.size() - 1 - exponent;
    if (decimals <= 0 && decimals > -8)
        return sign + digits.append(-decimals, '0');
    if (decimals <= 0 || (decimals >= 7 && std::abs(exponent) >= 4))
        return sign + parts[0] + (exponent < 0 ? "e" : "e+") + QByteArray::number(exponent);
    digits = digits.rightJustified(decimals + 1, '0');
    return sign + digits.insert(digits.size() - decimals, '.');
}

std::vector<QByteArrayView> elementsOf(QByteArrayView array)
{
    std::vector<QByteArrayView> elements;
    for (qint64 count = array.startsWith('*') ? takeHead(array) : 0; count > 0 && !array.isEmpty();
         --count) {
        const QByteArrayView rest = array;
        skipReply(array);
        elements.push_back(rest.chopped(array.size()));
    }
    return elements;
}

Args stringsOf(QByteArrayView reply)
{
    if (reply.startsWith(','))
        return {reply.sliced(1).chopped(2).toByteArray()};
    if (reply.startsWith('$')) {
        const qint64 size = takeHead(reply);
        return size < 0 ? Args() : Args{reply.first(size).toByteArray()};
    }
    Args strings;
    for (const QByteArrayView element : elementsOf(reply))
        std::ranges::move(stringsOf(element), std::back_inserter(strings));
    return strings;
}

void Reply::error(const Error &error)
{
    line('-', error.message());
    if (m_notes != nullptr)
        m_notes->add(ErrorNote::of(error));
}

void Reply::score(double number)
{
    if (m_isResp3)
        line(',', scoreText(number));
    else
        bulk(scoreText(number));
}

void Reply::bulk(QByteArrayView bytes)
{
    // Each append to a QByteArray costs as much as copying a few hundred bytes.
    std::array<char, 256> text;
    char *end = writeHead('$', bytes.size(), text.data());
    if (bytes.size() + 2 > text.data() + text.size() - end) {
        m_wire.append(text.data(), end - text.data()).append(bytes).append("\r\n", 2);
        return;
    }
    end = std::copy_n("\r\n", 2, std::copy(bytes.begin(), bytes.end(), end));
    m_wire.append(text.data(), end - text.data());
}

void Reply::verbatim(const QByteArray &text, const QByteArray &format)
{
    if (!m_isResp3)
        return bulk(text);
    head('=', text.size() + 4);
    m_wire += format + ':' + text + "\r\n";
}

void Reply::head(char type, qint64 number)
{
    std::array<char, kHeadBytesMax> text;
    m_wire.append(text.data(), writeHead(type, number, text.data()) - text.data());
}

void Reply::line(char type, QByteArrayView text)
{
    m_wire.append(type).append(text);
    const auto isBreak = [](char c) { return c == '\r' || c == '\n'; };
    std::replace_if(m_wire.end() - text.size(), m_wire.end(), isBreak, ' ');
    m_wire.append("\r\n", 2);
}

} // namespace dynakv::redis
