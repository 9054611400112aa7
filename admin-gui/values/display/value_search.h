// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <array>
#include <functional>
#include <vector>

namespace dynakv::admin {

/// Searches for a text in a value of any size. Works in slices, so that the window stays
/// responsive. Ignores case. Matches do not overlap.
class ValueSearch
{
public:
    struct Match
    {
        quint32 start = 0;
        quint32 end = 0;
        bool operator==(const Match &) const = default;
    };
    using Matches = std::vector<Match>;
    /// Unit for the positions of matches.
    enum class Unit : quint8 { Byte, Utf16 };

    /// The search stops after this many matches.
    static constexpr std::size_t kMatchesMax = 1'000'000;

    /// Returns the next part of a text in whole lines, or an empty text at the end.
    using Source = std::function<QByteArray()>;

    /// Creates a search that finds nothing.
    ValueSearch() = default;
    /// Searches for \a pattern in \a text, which is UTF-8 or other bytes.
    ValueSearch(QByteArray text, const QString &pattern, Unit unit = Unit::Byte);
    /// Searches for \a pattern in the text that \a source returns part by part.
    ValueSearch(Source source, const QString &pattern, Unit unit);
    /// Searches for bytes if \a pattern is a list such as `1f 8b`, and otherwise for text.
    static ValueSearch inBytes(QByteArray bytes, const QString &pattern);

    /// Searches the next slice, which takes a few milliseconds.
    void step();
    [[nodiscard]] bool isDone() const { return m_isDone; }
    /// Returns the matches found so far, in order.
    [[nodiscard]] const Matches &matches() const { return m_matches; }

private:
    /// The UTF-8 of one character in both cases.
    struct Character
    {
        QByteArray lower;
        QByteArray upper;
    };

    void addCharacter(const Character &character);
    [[nodiscard]] quint32 placeOf(qsizetype offset);
    [[nodiscard]] bool loadNextPart();

    Source m_source;
    QByteArray m_text; ///< The text, or its current part.
    quint32 m_bytesBefore = 0;
    Unit m_unit = Unit::Byte;
    std::vector<Character> m_pattern;
    std::array<bool, 256> m_isFirstByte = {}; ///< Whether a match can begin with this byte.
    qsizetype m_at = 0;
    qsizetype m_countedTo = 0; ///< Byte up to which m_units is counted.
    quint32 m_units = 0;       ///< UTF-16 units before m_countedTo.
    bool m_isDone = true;
    Matches m_matches;
};

} // namespace dynakv::admin
