// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/tokens.h"

namespace dynakv::admin {
namespace {

/// The order is the same as in Tone.
constexpr struct
{
    QColor Tokens::*colour;
    QColor Tokens::*tint;
} kToneColours[] = {
    {&Tokens::text, &Tokens::raised},       {&Tokens::muted, &Tokens::raised},
    {&Tokens::accent, &Tokens::selection},  {&Tokens::onAccent, &Tokens::raised},
    {&Tokens::good, &Tokens::goodTint},     {&Tokens::warning, &Tokens::warningTint},
    {&Tokens::bad, &Tokens::badTint},       {&Tokens::jsonWord, &Tokens::raised},
    {&Tokens::jsonNumber, &Tokens::raised},
};

constexpr struct
{
    QColor Tokens::*colour;
    QRgb light;
    QRgb dark;
} kColours[] = {
    {&Tokens::window, 0xf4f5f7, 0x15171b},      {&Tokens::surface, 0xffffff, 0x1b1e23},
    {&Tokens::raised, 0xf9fafb, 0x22262c},      {&Tokens::hover, 0xeceef2, 0x2b3038},
    {&Tokens::border, 0xdcdfe4, 0x32373f},      {&Tokens::text, 0x1c2026, 0xe7e9ec},
    {&Tokens::muted, 0x5d6673, 0x9aa3af},       {&Tokens::accent, 0x2457d6, 0x7aa7ff},
    {&Tokens::onAccent, 0xffffff, 0x0d1626},    {&Tokens::selection, 0xdbe6ff, 0x283d63},
    {&Tokens::good, 0x17723c, 0x6fcf8f},        {&Tokens::warning, 0x8a5300, 0xf0b955},
    {&Tokens::bad, 0xb3261e, 0xff8a80},         {&Tokens::goodTint, 0xe3f4e8, 0x1d3326},
    {&Tokens::warningTint, 0xfff1d6, 0x3a2e16}, {&Tokens::badTint, 0xfde7e5, 0x402321},
    {&Tokens::jsonName, 0x1f4bb8, 0x8fb4ff},    {&Tokens::jsonText, 0x146c3a, 0x86d39f},
    {&Tokens::jsonNumber, 0x9a4a00, 0xf0b27a},  {&Tokens::jsonWord, 0x7a35b0, 0xc9a1f2},
    {&Tokens::line, 0xb4bbc6, 0x515966},        {&Tokens::goodFill, 0x45a86c, 0x3f9d66},
    {&Tokens::warningFill, 0xdd9a10, 0xe0a830}, {&Tokens::badFill, 0xd3281e, 0xef5a50},
};

Tokens newTokens(bool isDark)
{
    Tokens result;
    for (const auto &each : kColours)
        result.*each.colour = QColor(isDark ? each.dark : each.light);
    return result;
}

Tokens inForce = newTokens(false);

} // namespace

const Tokens &tokens()
{
    return inForce;
}

void setTokens(bool isDark)
{
    inForce = newTokens(isDark);
}

QColor Tokens::of(Tone tone) const
{
    return this->*kToneColours[static_cast<std::size_t>(tone)].colour;
}

QColor Tokens::tintOf(Tone tone) const
{
    return this->*kToneColours[static_cast<std::size_t>(tone)].tint;
}

} // namespace dynakv::admin
