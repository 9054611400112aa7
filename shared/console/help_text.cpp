// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/help_text.h"

#include <algorithm>

namespace dynakv::console {
namespace {

HelpRows rowsOf(std::span<const Option> options)
{
    HelpRows rows;
    for (const Option &option : options) {
        const QByteArray suffix =
            option.defaultValue.isEmpty() ? "" : " (default: " + option.defaultValue + ')';
        if (!option.help.isEmpty())
            rows.emplace_back(synopsisOf(option), option.help + suffix);
    }
    return rows;
}

} // namespace

QByteArray synopsisOf(const Option &option)
{
    if (!option.isWord())
        return "--" + option.name + (option.value.isEmpty() ? "" : ' ' + option.value);
    const QByteArray name = option.name.toUpper() + (option.form == Option::Words ? "..." : "");
    return option.isRequired ? name : '[' + name + ']';
}

QByteArray wrapped(const QByteArray &text, qsizetype indent)
{
    constexpr qsizetype width = 96;
    QByteArray result;
    qsizetype column = indent;
    for (const QByteArray &word : text.split(' ')) {
        if (column > indent && column + 1 + word.size() > width) {
            result += '\n' + QByteArray(indent, ' ');
            column = indent;
        } else if (column > indent) {
            result += ' ';
            ++column;
        }
        result += word;
        column += word.size();
    }
    return result;
}

QByteArray columns(const HelpRows &rows)
{
    qsizetype width = 0;
    for (const auto &[name, meaning] : rows)
        width = std::max(width, name.size());
    QByteArray text;
    for (const auto &[name, meaning] : rows)
        text += "  " + name.leftJustified(width + 2) + wrapped(meaning, width + 4) + '\n';
    return text;
}

QByteArray helpOf(std::span<const Option> options)
{
    return columns(rowsOf(options));
}

QByteArray escapedForMan(QByteArray text)
{
    text.replace('\\', "\\e").replace('-', "\\-").replace('\'', "\\(aq");
    return text.startsWith('.') ? "\\&" + text : text;
}

QByteArray manualList(const HelpRows &rows)
{
    QByteArray text;
    for (const auto &[name, meaning] : rows)
        text += ".TP\n.B " + escapedForMan(name) + '\n' + escapedForMan(meaning) + '\n';
    return text;
}

QByteArray manualOf(std::span<const Option> options)
{
    return manualList(rowsOf(options));
}

} // namespace dynakv::console
