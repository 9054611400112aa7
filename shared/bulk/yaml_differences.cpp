// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/yaml_differences.h"

#include "shared/bulk/yaml_reader.h"

#include <QScopeGuard>

#include <algorithm>
#include <string_view>

#include <yaml.h>

namespace dynakv::bulk {
namespace {

/// Finds the line breaks of YAML 1.1, and the byte order mark that libyaml skips as indentation.
std::optional<text::JsonFault> findInvisibleFault(std::u32string_view characters)
{
    text::JsonFault place;
    for (const char32_t c : characters) {
        if (c == 0x85 || c == 0x2028 || c == 0x2029 || (c == 0xFEFF && place.column == 1)) {
            const QByteArray code =
                QByteArray::number(uint{c}, 16).toUpper().rightJustified(4, '0');
            place.what = "programs differ on the invisible character U+" + code +
                         "; remove it, or write \\u" + code + " in double quotes";
            return place;
        }
        place.line += c == U'\n' ? 1 : 0;
        place.column = c == U'\n' ? 1 : place.column + 1;
    }
    return std::nullopt;
}

/// Returns why libyaml has ended \a token too early, or null. \a next is the character after it.
/// \a followsJson says whether a quoted scalar or a closing bracket has come before it.
const char *whyCutShort(const yaml_token_t &token, char32_t next, bool followsJson)
{
    const bool isImplied = token.start_mark.index == token.end_mark.index;
    if (isImplied || std::u32string_view(U" \t\n,[]{}").contains(next))
        return nullptr;
    if (token.type == YAML_ANCHOR_TOKEN || token.type == YAML_ALIAS_TOKEN)
        return "the name of an anchor can have only letters, digits, - and _, and a space must "
               "follow it; put a text that begins with & or * in quotes";
    if (token.type == YAML_KEY_TOKEN || (token.type == YAML_VALUE_TOKEN && !followsJson))
        return "inside brackets, put a text that begins with ? or : in quotes";
    return nullptr;
}

} // namespace

std::optional<text::JsonFault> findYamlMisreading(const QByteArray &text)
{
    // The marks of libyaml count characters. The first line feed keeps Qt from dropping a BOM.
    const std::u32string characters =
        QString::fromUtf8('\n' + text + '\n').toStdU32String().substr(1);
    if (auto fault = findInvisibleFault(characters))
        return fault;
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return text::JsonFault{"there is not enough memory to check the text"};
    const auto deleteParser = qScopeGuard([&parser] { yaml_parser_delete(&parser); });
    yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char *>(text.constData()),
                                 static_cast<std::size_t>(text.size()));
    bool followsJson = false;
    for (yaml_token_t token;
         parser.flow_level <= kYamlLevelsMax && yaml_parser_scan(&parser, &token);) {
        const auto deleteToken = qScopeGuard([&token] { yaml_token_delete(&token); });
        if (token.type == YAML_STREAM_END_TOKEN)
            break;
        const char32_t next = characters[std::min(token.end_mark.index, characters.size() - 1)];
        if (const char *const why = whyCutShort(token, next, followsJson))
            return text::JsonFault{why, static_cast<int>(token.start_mark.line) + 1,
                                   static_cast<int>(token.start_mark.column) + 1};
        followsJson = token.type == YAML_SCALAR_TOKEN
                          ? token.data.scalar.style != YAML_PLAIN_SCALAR_STYLE
                          : token.type == YAML_FLOW_SEQUENCE_END_TOKEN ||
                                token.type == YAML_FLOW_MAPPING_END_TOKEN;
    }
    return std::nullopt;
}

} // namespace dynakv::bulk
