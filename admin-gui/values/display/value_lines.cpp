// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_lines.h"

#include <QStringConverter>

#include <algorithm>
#include <functional>

namespace dynakv::admin {
namespace {

/// Converts UTF-8 and keeps a byte order mark, which QString::fromUtf8() would drop. Otherwise
/// columns and bytes would not match.
QString decoded(QByteArrayView utf8)
{
    QStringDecoder decoder(QStringConverter::Utf8, QStringConverter::Flag::ConvertInitialBom);
    return decoder(utf8);
}

/// Width of the offset at the start of a line in a hex dump, with the spaces after it.
constexpr int kHexOffsetColumns = 10;

bool isPaintable(QChar c)
{
    return c.unicode() >= 0x20 && c != QChar::LineSeparator && c != QChar::ParagraphSeparator;
}

} // namespace

ValueLines::ValueLines(QByteArray bytes, Form form)
    : m_bytes(std::move(bytes))
    , m_form(form)
{
}

void ValueLines::setWidth(int columns)
{
    const qsizetype size = m_bytes.size();
    if (m_form == Form::Hex) {
        m_hexBytesPerLine = columns < 76 ? 8 : 16;
        m_count = static_cast<int>((size + m_hexBytesPerLine - 1) / m_hexBytesPerLine);
        return;
    }
    const qsizetype lengthMax = std::max(columns, 20);
    const bool isSame = m_lengthMax > 0 && m_longest <= std::min(lengthMax, m_lengthMax);
    m_lengthMax = lengthMax;
    if (isSame)
        return; // All lines still fit. This saves time for a value with a million short lines.
    m_longest = 0;
    m_starts.clear();
    for (qsizetype start = 0; start < size;) {
        const qsizetype lineBreak = m_bytes.indexOf('\n', start);
        const qsizetype end = lineBreak < 0 ? size : lineBreak;
        m_longest = std::max(m_longest, end - start);
        m_starts.push_back(static_cast<quint32>(start));
        while (end - start > lengthMax) {
            start += lengthMax;
            while ((static_cast<unsigned char>(m_bytes[start]) & 0xC0) == 0x80)
                --start;
            m_starts.push_back(static_cast<quint32>(start));
        }
        start = end + 1;
    }
    m_starts.shrink_to_fit();
    m_count = static_cast<int>(m_starts.size());
}

qsizetype ValueLines::startOf(int index) const
{
    if (index >= m_count)
        return m_bytes.size();
    return m_form == Form::Hex ? qsizetype{index} * m_hexBytesPerLine
                               : qsizetype{m_starts[static_cast<std::size_t>(index)]};
}

int ValueLines::lineAt(qsizetype offset) const
{
    if (m_form == Form::Hex)
        return static_cast<int>(offset / m_hexBytesPerLine);
    const auto after = std::ranges::upper_bound(m_starts, offset);
    return std::max(static_cast<int>(after - m_starts.begin()) - 1, 0);
}

/// Returns the bytes of a line without its line break.
QByteArrayView ValueLines::bytesOf(int index) const
{
    const qsizetype start = startOf(index);
    QByteArrayView bytes = QByteArrayView(m_bytes).sliced(start, startOf(index + 1) - start);
    if (m_form != Form::Hex && bytes.endsWith('\n'))
        bytes.chop(bytes.endsWith("\r\n") ? 2 : 1);
    return bytes;
}

QString ValueLines::line(int index) const
{
    if (m_form == Form::Hex)
        return hexLine(index);
    QString text = decoded(bytesOf(index));
    std::ranges::replace_if(text, std::not_fn(isPaintable), QLatin1Char(' '));
    return text;
}

QString ValueLines::hexLine(int index) const
{
    const QByteArrayView bytes = bytesOf(index);
    QString text =
        QStringLiteral("%1  ").arg(startOf(index), kHexOffsetColumns - 2, 16, QLatin1Char('0'));
    QString readable;
    for (int i = 0; i < m_hexBytesPerLine; ++i) {
        if (i == 8)
            text += QLatin1Char(' ');
        if (i >= bytes.size()) {
            text += QLatin1String("   ");
            continue;
        }
        const auto byte = static_cast<unsigned char>(bytes[i]);
        text += QStringLiteral("%1 ").arg(byte, 2, 16, QLatin1Char('0'));
        readable += byte >= 0x20 && byte < 0x7F ? QLatin1Char(bytes[i]) : QLatin1Char('.');
    }
    return text + QLatin1Char(' ') + readable;
}

/// Returns the column of a byte in a hex dump. There is an additional space after eight bytes.
int ValueLines::hexColumn(qsizetype byteOfLine)
{
    return kHexOffsetColumns + static_cast<int>(byteOfLine) * 3 + (byteOfLine >= 8 ? 1 : 0);
}

ValueLines::Place ValueLines::placeOf(qsizetype offset) const
{
    if (m_count == 0)
        return {};
    const int line = lineAt(offset);
    const qsizetype inLine = offset - startOf(line);
    if (m_form == Form::Hex)
        return {line, hexColumn(inLine)};
    const QByteArrayView bytes = bytesOf(line);
    return {line, static_cast<int>(decoded(bytes.first(std::min(inLine, bytes.size()))).size())};
}

ValueLines::Place ValueLines::endPlaceOf(qsizetype offset) const
{
    const int line = lineAt(std::max<qsizetype>(offset - 1, 0));
    const auto columns = columnsOf(line, startOf(line), offset);
    return {line, columns.empty() ? 0 : columns.front().second};
}

qsizetype ValueLines::offsetOf(Place place) const
{
    if (m_count == 0)
        return 0;
    if (m_form != Form::Hex) {
        const QString text = decoded(bytesOf(place.line));
        return startOf(place.line) + QStringView(text).left(place.column).toUtf8().size();
    }
    qsizetype byte = 0;
    while (byte < m_hexBytesPerLine && hexColumn(byte) + 2 < place.column)
        ++byte;
    return std::min(startOf(place.line) + byte, m_bytes.size());
}

std::vector<std::pair<int, int>> ValueLines::columnsOf(int line, qsizetype from, qsizetype to) const
{
    const qsizetype start = startOf(line);
    const qsizetype end = startOf(line + 1);
    from = std::max(from, start);
    to = std::min(to, end);
    if (from >= to)
        return {};
    if (m_form != Form::Hex) {
        const int first = placeOf(from).column;
        const QByteArrayView found = QByteArrayView(m_bytes).sliced(from, to - from);
        return {{first, first + static_cast<int>(decoded(found).size())}};
    }
    const int readable = hexColumn(m_hexBytesPerLine) + (m_hexBytesPerLine > 8 ? 1 : 0);
    return {{hexColumn(from - start), hexColumn(to - start - 1) + 2},
            {readable + static_cast<int>(from - start), readable + static_cast<int>(to - start)}};
}

ValueLines::Place ValueLines::moved(Place place, Step step, int linesPerPage) const
{
    const auto endOf = [this](int index) { return static_cast<int>(line(index).size()); };
    // A character outside of the basic plane has two UTF-16 units.
    const auto widthAt = [this](int index, int column) {
        const QString text = line(index);
        return column >= 0 && column + 1 < text.size() && text[column].isHighSurrogate() ? 2 : 1;
    };
    const auto inLine = [&](int index) {
        index = std::clamp(index, 0, m_count - 1);
        return Place{index, std::min(place.column, endOf(index))};
    };
    switch (step) {
    case Step::Left:
        if (place.column > 0)
            return {place.line, place.column - widthAt(place.line, place.column - 2)};
        return place.line > 0 ? Place{place.line - 1, endOf(place.line - 1)} : place;
    case Step::Right:
        if (place.column < endOf(place.line))
            return {place.line, place.column + widthAt(place.line, place.column)};
        return place.line + 1 < m_count ? Place{place.line + 1, 0} : place;
    case Step::Up:
        return inLine(place.line - 1);
    case Step::Down:
        return inLine(place.line + 1);
    case Step::PageUp:
        return inLine(place.line - linesPerPage);
    case Step::PageDown:
        return inLine(place.line + linesPerPage);
    case Step::LineStart:
        return {place.line, 0};
    case Step::LineEnd:
        return {place.line, endOf(place.line)};
    case Step::Start:
        return {};
    case Step::End:
        break;
    }
    return {m_count - 1, endOf(m_count - 1)};
}

bool ValueLines::isWholeJsonLine(int index) const
{
    const auto endsLine = [this](int at) {
        const qsizetype end = startOf(at);
        return end == 0 || end == m_bytes.size() || m_bytes[end - 1] == '\n';
    };
    return m_form == Form::Json && endsLine(index) && endsLine(index + 1);
}

QString ValueLines::textBetween(Place from, Place to) const
{
    if (m_count == 0)
        return {};
    if (m_form != Form::Hex) {
        const qsizetype start = offsetOf(from);
        return decoded(QByteArrayView(m_bytes).sliced(start, offsetOf(to) - start));
    }
    QString text;
    for (int index = from.line; index <= to.line; ++index)
        text += hexLine(index) + QLatin1Char('\n');
    text.chop(static_cast<int>(hexLine(to.line).size()) - to.column + 1);
    return text.sliced(from.column);
}

} // namespace dynakv::admin
