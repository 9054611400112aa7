// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include "shared/base/limits.h"
#include "shared/bulk/yaml_reader.h"

#include <algorithm>

namespace dynakv::bulk {
namespace {

constexpr QByteArrayView kCoreTags = "tag:yaml.org,2002:";

/// A complete or open node of YAML, as JSON.
struct YamlNode
{
    YamlEvent start = {};
    QByteArray json = {};                          ///< Of an open sequence: its elements so far.
    std::map<QByteArray, QByteArray> members = {}; ///< Of a mapping, or of a sequence of them.
    bool hasOnlyMappings = true;                   ///< A merge key can take it.
    std::optional<YamlEvent> key = {};             ///< Of an open mapping: it waits for its value.
};

/// Returns the JSON for a scalar, by the core schema of YAML 1.2. A number that JSON cannot write
/// in the same way, such as 0644 or 0x1F, stays text.
QByteArray jsonOfScalar(const YamlEvent &scalar)
{
    static const QByteArrayList nulls{"", "~", "null", "Null", "NULL"};
    static const QByteArrayList booleans{"true", "True", "TRUE", "false", "False", "FALSE"};
    const bool isText =
        scalar.tag.isEmpty() ? !scalar.isPlain : scalar.tag == "!" || scalar.tag.endsWith(":str");
    const QByteArray &value = scalar.value;
    if (!isText && nulls.contains(value))
        return "null";
    if (!isText && booleans.contains(value))
        return value.toLower();
    return !isText && text::isJsonValue(value) ? value : text::toJsonString(value);
}

/// Builds the JSON of one document from its events.
class YamlConverter
{
public:
    explicit YamlConverter(QByteArrayList &remarks)
        : m_remarks(remarks)
    {
    }

    QByteArray take(const YamlEvent &event);
    [[nodiscard]] QByteArray json() const { return m_root.value_or("{}"); }

private:
    QByteArray close();
    QByteArray complete(const YamlNode &node);
    QByteArray addToMapping(YamlNode &mapping, const YamlNode &node);

    QByteArrayList &m_remarks;
    std::vector<YamlNode> m_open = {};
    std::map<QByteArray, YamlNode> m_anchors = {};
    qsizetype m_aliasBytes = 0;
    std::optional<QByteArray> m_root = {};
};

QByteArray YamlConverter::take(const YamlEvent &event)
{
    static const QByteArrayList types{"str", "int", "float", "bool", "null", "seq", "map"};
    const bool isCoreType =
        event.tag.startsWith(kCoreTags) && types.contains(event.tag.sliced(kCoreTags.size()));
    if (!event.tag.isEmpty() && event.tag != "!" && !isCoreType)
        return "only the program of this file knows what the tag " + event.tag + " means";
    switch (event.kind) {
    case YamlEvent::Kind::Scalar:
        return complete({.start = event, .json = jsonOfScalar(event), .hasOnlyMappings = false});
    case YamlEvent::Kind::Alias: {
        const auto found = m_anchors.find(event.anchor);
        if (found == m_anchors.end())
            return "this alias is inside its own anchor";
        m_aliasBytes += found->second.json.size();
        if (m_aliasBytes > base::limits::kValueBytesMax)
            return "the aliases repeat more than 16 MiB";
        return complete(found->second);
    }
    case YamlEvent::Kind::Sequence:
    case YamlEvent::Kind::Mapping:
        m_open.push_back({event});
        return {};
    case YamlEvent::Kind::End:
        break;
    }
    return close();
}

QByteArray YamlConverter::close()
{
    YamlNode node = std::move(m_open.back());
    m_open.pop_back();
    const bool isMapping = node.start.kind == YamlEvent::Kind::Mapping;
    if (isMapping) {
        for (const auto &[name, json] : node.members)
            node.json += text::toJsonString(name) + ':' + json + ',';
    }
    node.json.chop(1);
    node.json.prepend(isMapping ? '{' : '[').append(isMapping ? '}' : ']');
    return complete(node);
}

/// Adds \a node to its parent.
QByteArray YamlConverter::complete(const YamlNode &node)
{
    if (!node.start.anchor.isEmpty())
        m_anchors[node.start.anchor] = node;
    if (m_open.empty()) {
        if (node.json == "null") // An empty document, as after a last `---`.
            return {};
        return std::exchange(m_root, node.json) ? "there are several documents; give each a file"
                                                : "";
    }
    YamlNode &parent = m_open.back();
    if (parent.start.kind == YamlEvent::Kind::Mapping)
        return addToMapping(parent, node);
    parent.json += node.json + ',';
    parent.hasOnlyMappings &= node.start.kind == YamlEvent::Kind::Mapping;
    parent.members.insert(node.members.begin(), node.members.end());
    return {};
}

QByteArray YamlConverter::addToMapping(YamlNode &mapping, const YamlNode &node)
{
    static const QByteArrayList oldBooleans{"yes", "no", "on", "off"};
    if (!mapping.key) {
        mapping.key = node.start;
        return node.start.kind == YamlEvent::Kind::Scalar ? "" : "a name must be a text";
    }
    const YamlEvent key = *std::exchange(mapping.key, std::nullopt);
    if (key.isPlain && key.value == "<<") {
        mapping.members.insert(node.members.begin(), node.members.end()); // Own members win.
        return node.hasOnlyMappings ? "" : "only mappings can be merged";
    }
    if (node.start.isPlain && node.start.tag.isEmpty() &&
        oldBooleans.contains(node.start.value.toLower()))
        m_remarks += "line " + QByteArray::number(node.start.line) + ": " + node.start.value +
                     " is a text, as in YAML 1.2; write true or false for a flag";
    mapping.members[key.value] = node.json;
    return {};
}

} // namespace

base::Result<QByteArray> jsonOfYaml(const QByteArray &text, QByteArrayList &remarks)
{
    YamlConverter converter(remarks);
    if (const auto fault =
            readYaml(text, [&converter](const YamlEvent &event) { return converter.take(event); }))
        return {base::ErrorCode::Invalid, toText(*fault)};
    return converter.json();
}

} // namespace dynakv::bulk
