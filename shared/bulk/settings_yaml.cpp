// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include "shared/base/limits.h"
#include "shared/bulk/yaml_differences.h"
#include "shared/bulk/yaml_reader.h"

#include <algorithm>
#include <set>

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
    std::map<QByteArray, QByteArray> merged = {};  ///< Of an open mapping: from its merge keys.
    std::set<QByteArray> disputed = {};            ///< The names on which two merge keys differ.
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

/// Returns whether \a json has the type that \a tag demands. The tag is empty, `!` or a core tag.
bool fitsTag(const QByteArray &json, const QByteArray &tag)
{
    const QByteArray type = tag.mid(kCoreTags.size());
    if (type == "int" || type == "float")
        return QByteArrayView("-0123456789").contains(json.front());
    if (type == "bool")
        return json == "true" || json == "false";
    return type != "null" || json == "null";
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
    qsizetype m_anchorBytes = 0; ///< Each anchor keeps a copy, also one inside another.
    std::optional<QByteArray> m_root = {};
};

QByteArray YamlConverter::take(const YamlEvent &event)
{
    static const QByteArrayList types{"str", "int", "float", "bool", "null", "seq", "map"};
    const bool isCoreType =
        event.tag.startsWith(kCoreTags) && types.contains(event.tag.sliced(kCoreTags.size()));
    if (!event.tag.isEmpty() && event.tag != "!" && !isCoreType)
        return "only the program of this file knows what this tag means; put a text that begins "
               "with ! in quotes";
    const bool isScalar = event.kind == YamlEvent::Kind::Scalar;
    const QByteArray json = isScalar ? jsonOfScalar(event) : QByteArray();
    if (m_open.empty() && m_root && json != "null")
        return "there are several documents, and they are never merged; give each a file";
    // An alias names the anchor that began last, which is not always the one that ended last.
    if (event.kind != YamlEvent::Kind::Alias)
        m_anchors.erase(event.anchor);
    switch (event.kind) {
    case YamlEvent::Kind::Scalar:
        if (!fitsTag(json, event.tag))
            return "JSON does not write the type of this tag in this way";
        return complete({.start = event, .json = json, .hasOnlyMappings = false});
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
        for (const QByteArray &name : std::exchange(node.disputed, {})) {
            if (!node.members.contains(name))
                return "programs differ on which of two merge keys wins in the mapping of line " +
                       QByteArray::number(node.start.line) + "; write <<: [*first, *second]";
        }
        node.members.merge(std::exchange(node.merged, {})); // Own members win.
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
    if (!node.start.anchor.isEmpty() && m_anchors.try_emplace(node.start.anchor, node).second)
        m_anchorBytes += node.json.size();
    if (m_anchorBytes > 4 * base::limits::kValueBytesMax)
        return "the anchors hold more than 64 MiB";
    if (m_open.empty()) {
        if (node.json != "null") // An empty document, as after a last `---`, does not count.
            m_root = node.json;
        return {};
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
    if (key.isPlain && key.tag.isEmpty() && key.value == "<<") {
        for (const auto &[name, json] : node.members) {
            if (mapping.merged.try_emplace(name, json).first->second != json)
                mapping.disputed.insert(name);
        }
        return node.hasOnlyMappings ? "" : "only mappings can be merged";
    }
    if (node.start.isPlain && node.start.tag.isEmpty() &&
        oldBooleans.contains(node.start.value.toLower()))
        m_remarks += "line " + QByteArray::number(node.start.line) + ": " + node.start.value +
                     " is a text, as in YAML 1.2; write true or false for a flag";
    // YAML tells 1 from "1", but the name of a key does not.
    if (!mapping.members.try_emplace(key.value, node.json).second)
        return "the key of line " + QByteArray::number(key.line) + " comes twice";
    return {};
}

} // namespace

base::Result<QByteArray> jsonOfYaml(const QByteArray &text, QByteArrayList &remarks)
{
    if (const auto fault = findYamlMisreading(text))
        return base::Error{base::ErrorCode::Invalid, toText(*fault)};
    YamlConverter converter(remarks);
    if (const auto fault =
            readYaml(text, [&converter](const YamlEvent &event) { return converter.take(event); }))
        return base::Error{base::ErrorCode::Invalid, toText(*fault)};
    return converter.json();
}

} // namespace dynakv::bulk
