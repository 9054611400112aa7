// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/yaml_fault.h"

#include <QScopeGuard>
#include <QSet>

#include <utility>
#include <vector>

#include <yaml.h>

namespace dynakv::bulk {
namespace {

/// The time that libyaml needs grows with the square of the depth.
constexpr int kYamlLevelsMax = 100;

text::JsonFault faultAt(const yaml_mark_t &mark, const QByteArray &what)
{
    return {what, static_cast<int>(mark.line) + 1, static_cast<int>(mark.column) + 1};
}

/// Describes the error of \a parser. An error at the end of the text is reported where the
/// unfinished part begins.
text::JsonFault faultOf(const yaml_parser_t &parser, const QByteArray &text)
{
    QByteArray what = parser.problem ? parser.problem : "the text cannot be read";
    if (parser.error == YAML_READER_ERROR) { // This error has an offset instead of a line.
        const QByteArray before = text.left(static_cast<qsizetype>(parser.problem_offset));
        return {what, static_cast<int>(before.count('\n')) + 1, 1};
    }
    if (!parser.context)
        return faultAt(parser.problem_mark, what);
    const bool isAtEnd = parser.stream_end_produced || parser.unread <= 1;
    return faultAt(isAtEnd ? parser.context_mark : parser.problem_mark,
                   what + ' ' + parser.context);
}

const char *anchorOf(const yaml_event_t &event)
{
    const yaml_char_t *anchor =
        event.type == YAML_SCALAR_EVENT           ? event.data.scalar.anchor
        : event.type == YAML_SEQUENCE_START_EVENT ? event.data.sequence_start.anchor
        : event.type == YAML_MAPPING_START_EVENT  ? event.data.mapping_start.anchor
        : event.type == YAML_ALIAS_EVENT          ? event.data.alias.anchor
                                                  : nullptr;
    return reinterpret_cast<const char *>(anchor);
}

/// An open list or mapping of YAML.
struct YamlLevel
{
    bool isMapping = false;
    bool awaitsKey = false;
    QSet<QByteArray> keys = {};

    /// Takes the node that \a event begins. Returns false if it is a key that has come before.
    bool take(const yaml_event_t &event)
    {
        const bool isKey = std::exchange(awaitsKey, isMapping && !awaitsKey);
        if (!isKey || event.type != YAML_SCALAR_EVENT)
            return true;
        const qsizetype before = keys.size();
        keys.insert(QByteArray(reinterpret_cast<const char *>(event.data.scalar.value),
                               static_cast<qsizetype>(event.data.scalar.length)));
        return keys.size() > before;
    }
};

} // namespace

std::optional<text::JsonFault> findYamlFault(const QByteArray &text)
{
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return text::JsonFault{"there is not enough memory to check the text"};
    const auto deleteParser = qScopeGuard([&parser] { yaml_parser_delete(&parser); });
    yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char *>(text.constData()),
                                 static_cast<std::size_t>(text.size()));
    QSet<QByteArray> anchors;
    for (std::vector<YamlLevel> levels;;) {
        yaml_event_t event;
        if (!yaml_parser_parse(&parser, &event))
            return faultOf(parser, text);
        const auto deleteEvent = qScopeGuard([&event] { yaml_event_delete(&event); });
        if (event.type == YAML_STREAM_END_EVENT)
            return std::nullopt;
        if (event.type == YAML_SEQUENCE_END_EVENT || event.type == YAML_MAPPING_END_EVENT)
            levels.pop_back();
        else if (!levels.empty() && !levels.back().take(event))
            return faultAt(event.start_mark, "this key comes twice");
        const bool isMapping = event.type == YAML_MAPPING_START_EVENT;
        if (isMapping || event.type == YAML_SEQUENCE_START_EVENT)
            levels.push_back({isMapping, isMapping});
        if (std::ssize(levels) > kYamlLevelsMax)
            return faultAt(event.start_mark, "there are too many levels");
        const QByteArray anchor = anchorOf(event);
        if (event.type == YAML_ALIAS_EVENT && !anchors.contains(anchor))
            return faultAt(event.start_mark, "there is no anchor &" + anchor);
        anchors.insert(anchor);
    }
}

} // namespace dynakv::bulk
