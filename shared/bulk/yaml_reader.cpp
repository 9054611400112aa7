// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/yaml_reader.h"

#include <QScopeGuard>
#include <QSet>

#include <utility>
#include <vector>

#include <yaml.h>

namespace dynakv::bulk {
namespace {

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
    if (what.contains("cannot start any token") && *parser.buffer.pointer == '\t')
        return faultAt(parser.problem_mark, "this is a tab; indent with spaces");
    if (!parser.context)
        return faultAt(parser.problem_mark, what);
    const bool isAtEnd = parser.stream_end_produced || parser.unread <= 1;
    return faultAt(isAtEnd ? parser.context_mark : parser.problem_mark,
                   what + ' ' + parser.context);
}

/// Returns nothing for an event that is no part of a node.
std::optional<YamlEvent> eventOf(const yaml_event_t &event)
{
    const auto bytes = [](const yaml_char_t *text, qsizetype size = -1) {
        return QByteArray(reinterpret_cast<const char *>(text), size);
    };
    const int line = static_cast<int>(event.start_mark.line) + 1;
    const auto &data = event.data;
    switch (event.type) {
    case YAML_SCALAR_EVENT:
        return YamlEvent{YamlEvent::Kind::Scalar,
                         bytes(data.scalar.value, static_cast<qsizetype>(data.scalar.length)),
                         bytes(data.scalar.anchor),
                         bytes(data.scalar.tag),
                         data.scalar.style == YAML_PLAIN_SCALAR_STYLE,
                         line};
    case YAML_ALIAS_EVENT:
        return YamlEvent{YamlEvent::Kind::Alias, {}, bytes(data.alias.anchor), {}, false, line};
    case YAML_SEQUENCE_START_EVENT:
        return YamlEvent{.kind = YamlEvent::Kind::Sequence,
                         .anchor = bytes(data.sequence_start.anchor),
                         .tag = bytes(data.sequence_start.tag),
                         .line = line};
    case YAML_MAPPING_START_EVENT:
        return YamlEvent{.kind = YamlEvent::Kind::Mapping,
                         .anchor = bytes(data.mapping_start.anchor),
                         .tag = bytes(data.mapping_start.tag),
                         .line = line};
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        return YamlEvent{.kind = YamlEvent::Kind::End, .line = line};
    default:
        return std::nullopt;
    }
}

/// An open list or mapping of YAML.
struct YamlLevel
{
    bool isMapping = false;
    bool awaitsKey = false;
    QSet<QByteArray> keys = {};

    /// Takes the node that \a event begins. Returns false if it is a key that has come before.
    bool take(const YamlEvent &event)
    {
        const bool isKey = std::exchange(awaitsKey, isMapping && !awaitsKey);
        // Most readers allow several merge keys.
        if (!isKey || event.kind != YamlEvent::Kind::Scalar || event.value == "<<")
            return true;
        // 1 and "1" are different keys.
        const bool isTyped = event.isPlain && text::isJsonValue(event.value);
        const qsizetype before = keys.size();
        keys.insert(event.tag + (isTyped ? '\n' : ' ') + event.value);
        return keys.size() > before;
    }
};

/// Checks the rules that libyaml leaves to its caller.
struct YamlStructure
{
    std::vector<YamlLevel> levels = {};
    QSet<QByteArray> anchors = {};

    QByteArray take(const YamlEvent &event)
    {
        if (event.kind == YamlEvent::Kind::End)
            levels.pop_back();
        else if (!levels.empty() && !levels.back().take(event))
            return "this key comes twice";
        const bool isMapping = event.kind == YamlEvent::Kind::Mapping;
        if (isMapping || event.kind == YamlEvent::Kind::Sequence)
            levels.push_back({isMapping, isMapping});
        if (std::ssize(levels) > kYamlLevelsMax)
            return "there are more than 100 levels";
        if (event.kind == YamlEvent::Kind::Alias && !anchors.contains(event.anchor))
            return "this alias has no anchor; put a text that begins with * in quotes";
        anchors.insert(event.anchor);
        return {};
    }
};

} // namespace

std::optional<text::JsonFault> readYaml(const QByteArray &text, const YamlHandler &handler)
{
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return text::JsonFault{"there is not enough memory to check the text"};
    const auto deleteParser = qScopeGuard([&parser] { yaml_parser_delete(&parser); });
    yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char *>(text.constData()),
                                 static_cast<std::size_t>(text.size()));
    for (YamlStructure structure;;) {
        yaml_event_t parsed;
        if (!yaml_parser_parse(&parser, &parsed))
            return faultOf(parser, text);
        const auto deleteEvent = qScopeGuard([&parsed] { yaml_event_delete(&parsed); });
        if (parsed.type == YAML_STREAM_END_EVENT)
            return std::nullopt;
        const auto event = eventOf(parsed);
        if (!event)
            continue;
        QByteArray why = structure.take(*event);
        if (why.isEmpty())
            why = handler(*event);
        if (!why.isEmpty())
            return faultAt(parsed.start_mark, why);
    }
}

std::optional<text::JsonFault> findYamlFault(const QByteArray &text)
{
    auto fault = readYaml(text, [](const YamlEvent &) { return QByteArray(); });
    // YAML 1.2 allows anchors such as &a.b, and the surrogate pairs of JSON. libyaml does not.
    for (const char *limit : {"scanning an anchor", "invalid Unicode character escape"}) {
        if (fault && fault->what.contains(limit))
            return std::nullopt;
    }
    return fault;
}

} // namespace dynakv::bulk
