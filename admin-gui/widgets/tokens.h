// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QColor>

namespace dynakv::admin {

/// The meaning of a colour. Every state also has an icon and a word, so that colour is not needed.
enum class Tone : quint8 { Text, Muted, Accent, OnAccent, Good, Warning, Bad, Purple, Orange };

/// The colours of the light or the dark theme.
struct Tokens
{
    QColor window;  ///< Background of the window.
    QColor surface; ///< Background of lists, editor and cards.
    QColor raised;  ///< Background of table headers and buttons.
    QColor hover;
    QColor border;
    QColor line; ///< Lines and outlines in pictures. They are stronger than `border`.
    QColor text;
    QColor muted; ///< Secondary text. Its contrast on `surface` is at least 4.5:1.
    QColor accent;
    QColor onAccent;
    QColor selection;
    QColor good;
    QColor warning;
    QColor bad;
    QColor goodTint; ///< Background for text in `good`. The other tints work likewise.
    QColor warningTint;
    QColor badTint;
    QColor goodFill; ///< The colour of areas and thick lines in pictures. So are the other fills.
    QColor warningFill;
    QColor badFill;
    QColor jsonName;
    QColor jsonText;
    QColor jsonNumber;
    QColor jsonWord;

    [[nodiscard]] QColor of(Tone tone) const;
    [[nodiscard]] QColor tintOf(Tone tone) const;
};

/// Returns the colours of the current theme. GUI thread only.
const Tokens &tokens();
/// Switches between the light and the dark colours. GUI thread only.
void setTokens(bool isDark);

/// The spacing grid, in device-independent pixels.
namespace space {
inline constexpr int kTiny = 4;
inline constexpr int kSmall = 8;
inline constexpr int kMedium = 12;
inline constexpr int kLarge = 16;
inline constexpr int kHuge = 24;
} // namespace space

} // namespace dynakv::admin
