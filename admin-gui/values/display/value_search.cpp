// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_search.h"

#include <QRegularExpression>

#include <algorithm>

namespace dynakv::admin {
namespace {

/// Number of bytes and character comparisons in one slice.
constexpr qsizetype kWorkPerStep = qsizetype{1} << 20;

quint32 utf16Units(QByteArrayView utf8)
{
    quint32 units = 0;
    for (const char c : utf8) {
        const auto byte = static_cast<unsigned char>(c);
        units += ((byte & 0xC0) != 0x80 ? 1U : 0U) + (byte >= 0xF0 ? 1U : 0U);
    }
    return units;
}

} // namespace

ValueSearch::ValueSearch(QByteArray text, const QString &pattern, Unit unit)
    : m_text(std::move(text))
    , m_unit(unit)
    , m_isDone(pattern.isEmpty())
{
    for (const char32_t character : pattern.toUcs4()) {
        const char32_t lower = QChar::toLower(character);
        const char32_t upper = QChar::toUpper(character);
        addCharacter(
            {QString::fromUcs4(&lower, 1).toUtf8(), QString::fromUcs4(&upper, 1).toUtf8()});
    }
}

ValueSearch::ValueSearch(Source source, const QString &pattern, Unit unit)
    : ValueSearch(QByteArray(), pattern, unit)
{
    m_source = std::move(source);
}

ValueSearch ValueSearch::inBytes(QByteArray bytes, const QString &pattern)
{
    static const QRegularExpression list(QStringLiteral("^\\s*[0-9a-fA-F]{2}"
                                                        "(\\s+[0-9a-fA-F]{2})+\\s*$"));
    if (!list.match(pattern).hasMatch())
        return {std::move(bytes), pattern};
    ValueSearch search;
    search.m_text = std::move(bytes);
    search.m_isDone = false;
    for (const char byte : QByteArray::fromHex(pattern.toLatin1()))
        search.addCharacter({QByteArray(1, byte), QByteArray(1, byte)});
    return search;
}

void ValueSearch::addCharacter(const Character &character)
{
    if (m_pattern.empty())
        for (const QByteArray &form : {character.lower, character.upper})
            m_isFirstByte[static_cast<unsigned char>(form.front())] = true;
    m_pattern.push_back(character);
}

void ValueSearch::step()
{
    for (qsizetype work = 0; work < kWorkPerStep && !m_isDone; ++work) {
        if (m_matches.size() >= kMatchesMax) {
            m_isDone = true;
        } else if (m_at == m_text.size()) {
            m_isDone = !loadNextPart();
            work += 4 * m_text.size(); // The source needs more time than the search itself.
        } else if (!m_isFirstByte[static_cast<unsigned char>(m_text.at(m_at))]) {
            ++m_at;
        } else {
            qsizetype end = m_at;
            const auto isNext = [&](const Character &character) {
                ++work;
                const QByteArrayView rest(m_text.constData() + end, m_text.size() - end);
                const QByteArray &found =
                    rest.startsWith(character.lower) ? character.lower : character.upper;
                end += found.size();
                return rest.startsWith(found);
            };
            const bool isMatch = std::ranges::all_of(m_pattern, isNext);
            if (isMatch)
                m_matches.push_back({placeOf(m_at), placeOf(end)});
            m_at = isMatch ? end : m_at + 1;
        }
    }
}

/// Converts an offset to the unit of the search. Call it with ascending offsets.
quint32 ValueSearch::placeOf(qsizetype offset)
{
    if (m_unit == Unit::Byte)
        return m_bytesBefore + static_cast<quint32>(offset);
    m_units += utf16Units(QByteArrayView(m_text).sliced(m_countedTo, offset - m_countedTo));
    m_countedTo = offset;
    return m_units;
}

bool ValueSearch::loadNextPart()
{
    if (!m_source)
        return false;
    m_bytesBefore = placeOf(m_text.size());
    m_text = m_source();
    m_at = 0;
    m_countedTo = 0;
    return !m_text.isEmpty();
}

} // namespace dynakv::admin
