// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <compare>
#include <utility>
#include <vector>

namespace dynakv::admin {

/// Divides a value of any size into lines of text or of a hex dump that fit the window. Creates the
/// text of a line only on request, so a large value needs little more memory than its bytes.
class ValueLines
{
public:
    enum class Form : quint8 { Json, Text, Hex };
    struct Place
    {
        int line = 0;
        int column = 0; ///< The position in UTF-16 units, as in the text of the line.
        auto operator<=>(const Place &) const = default;
    };

    /// A step of the cursor.
    enum class Step : quint8 {
        Left,
        Right,
        Up,
        Down,
        PageUp,
        PageDown,
        LineStart,
        LineEnd,
        Start,
        End,
    };

    ValueLines() = default;
    /// Creates an object without lines. Call setWidth() next.
    ValueLines(QByteArray bytes, Form form);

    /// Divides the value into lines of at most \a columns bytes. A hex dump has 43 or 76 columns.
    void setWidth(int columns);
    [[nodiscard]] int count() const { return m_count; }
    [[nodiscard]] const QByteArray &bytes() const { return m_bytes; }
    [[nodiscard]] Form form() const { return m_form; }
    /// Returns the text to paint. Control characters are replaced by spaces.
    [[nodiscard]] QString line(int index) const;
    /// Returns whether this is a whole line of JSON. Only then can it be coloured by itself.
    [[nodiscard]] bool isWholeJsonLine(int index) const;
    /// Returns the original text between two places, without the line breaks of setWidth().
    [[nodiscard]] QString textBetween(Place from, Place to) const;
    /// Returns where the line starts in the value, in bytes.
    [[nodiscard]] qsizetype startOf(int index) const;
    /// Returns the line in which a byte of the value is shown.
    [[nodiscard]] int lineAt(qsizetype offset) const;
    /// Returns the place of a byte of the value. In a hex dump, this is its first digit.
    [[nodiscard]] Place placeOf(qsizetype offset) const;
    /// Returns the place after the byte before \a offset.
    [[nodiscard]] Place endPlaceOf(qsizetype offset) const;
    /// Returns the byte shown at \a place. In a hex dump, this is the first byte whose digits do
    /// not end before \a place.
    [[nodiscard]] qsizetype offsetOf(Place place) const;
    /// Returns the columns that show a range of bytes. In a hex dump, the first pair is for the
    /// digits and the second for the characters.
    [[nodiscard]] std::vector<std::pair<int, int>> columnsOf(int line, qsizetype from,
                                                             qsizetype to) const;

    /// Returns the place after moving the cursor from \a place. There must be at least one line.
    [[nodiscard]] Place moved(Place place, Step step, int linesPerPage) const;

private:
    [[nodiscard]] QByteArrayView bytesOf(int index) const;
    [[nodiscard]] QString hexLine(int index) const;
    [[nodiscard]] static int hexColumn(qsizetype byteOfLine);

    QByteArray m_bytes;
    Form m_form = Form::Text;
    int m_count = 0;
    int m_hexBytesPerLine = 16;
    std::vector<quint32> m_starts; ///< Offsets of the lines of text. Empty for a hex dump.
    qsizetype m_longest = 0;       ///< Length of the longest line before wrapping, in bytes.
    qsizetype m_lengthMax = 0;     ///< Maximum length of the current lines; 0 before setWidth().
};

} // namespace dynakv::admin
