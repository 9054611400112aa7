// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/settings_file.h"

#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/bulk/file_value.h"
#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"

#include <QFileInfo>

namespace dynakv::bulk {
namespace {

/// Adds the leaves of \a object, each with \a start before its name. An array is one leaf.
base::Result<void> addLeaves(const text::JsonMember &object, const QByteArray &start,
                             Settings &settings)
{
    for (const text::JsonMember &member : object.parts) {
        const QByteArray name = QByteArray(start).append(QByteArrayView(member.name));
        if (name.size() > base::limits::kKeyBytesMax)
            return base::Error{base::ErrorCode::Invalid,
                               "the name " + name.first(64) + "... has more than 1024 bytes"};
        if (!member.parts.empty()) {
            if (auto added = addLeaves(member, name + '/', settings); !added)
                return added;
        } else if (!settings.values.emplace(name, client::Value{text::compactJson(member.text)})
                        .second) {
            return base::Error{base::ErrorCode::Invalid,
                               "two settings would both be the key " + name};
        }
    }
    return {};
}

base::Result<void> addJson(const QByteArray &json, Settings &settings)
{
    if (!json.trimmed().startsWith('{'))
        return base::Error{base::ErrorCode::Invalid,
                           "it must have names with values at its top level"};
    const auto object = text::parseJsonMembers(json, text::kJsonDepthMax);
    return object ? addLeaves(*object, {}, settings) : object.error();
}

base::Result<void> addAssignments(const base::Result<Assignments> &assignments, Settings &settings)
{
    if (!assignments)
        return assignments.error();
    if (assignments->size() > kSettingsMax)
        return base::Error{base::ErrorCode::Invalid, "it has more than 100,000 settings"};
    for (const auto &[name, value] : *assignments) {
        const QByteArray bytes = value.text.toUtf8();
        const bool isText = value.isQuoted || bytes != bytes.trimmed();
        settings.values[name.toUtf8()] = isText ? exactValueOf(bytes) : valueOfFile(bytes);
        if (!isText && bytes != "false" && bytes.toLower() == "false")
            settings.remarks +=
                name.toUtf8() + " is the text " + bytes + "; write false for a flag";
    }
    return {};
}

base::Result<void> addSettings(const QByteArray &lines, SettingsFormat format, Settings &settings)
{
    switch (format) {
    case SettingsFormat::Json:
        if (const auto fault = text::findJsonFault(lines))
            return base::Error{base::ErrorCode::Invalid, toText(*fault)};
        return addJson(lines, settings);
    case SettingsFormat::Yaml: {
        const auto json = jsonOfYaml(lines, settings.remarks);
        return json ? addJson(*json, settings) : json.error();
    }
    case SettingsFormat::Env:
        return addAssignments(readEnv(QString::fromUtf8(lines), settings.remarks), settings);
    case SettingsFormat::Properties:
        break;
    }
    return addAssignments(readProperties(QString::fromUtf8(lines)), settings);
}

} // namespace

std::optional<SettingsFormat> settingsFormatOf(const QString &name)
{
    const QString file = QFileInfo(name).fileName().toLower();
    if (file.endsWith(u".json"))
        return SettingsFormat::Json;
    if (file.endsWith(u".yaml") || file.endsWith(u".yml"))
        return SettingsFormat::Yaml;
    if (file.endsWith(u".properties"))
        return SettingsFormat::Properties;
    if (file.endsWith(u".env") || file.startsWith(u".env."))
        return SettingsFormat::Env;
    return std::nullopt;
}

base::Result<SettingsFormat> chooseSettingsFormat(const QString &name,
                                                  std::optional<SettingsFormat> named)
{
    const QString suffix = QFileInfo(name).suffix().toLower();
    const auto format = named ? named : settingsFormatOf(name);
    // The quotation marks of TOML would become part of the values.
    if (format && (suffix != u"toml" || format != SettingsFormat::Properties))
        return *format;
    if (suffix == u"toml" || suffix == u"ini")
        return base::Error{
            base::ErrorCode::Invalid,
            name.toUtf8() + ": DynaKV does not read the settings of " + suffix.toUpper().toUtf8() +
                "; convert the file to JSON or YAML, or store it whole with `dynakv put KEY "
                "--file FILE`"};
    return base::Error{
        base::ErrorCode::Invalid,
        "the name of " + name.toUtf8() +
            " does not tell its format; if it is json, yaml, env or Java's properties, say so "
            "with --format"};
}

base::Result<Settings> readSettings(const QByteArray &bytes, SettingsFormat format)
{
    QByteArray lines = base::decodedText(bytes);
    lines.replace("\r\n", "\n").replace('\r', '\n');
    if (!lines.isValidUtf8() || lines.contains('\0')) {
        const auto all = lines.split('\n');
        const auto bad = std::ranges::find_if(
            all, [](const QByteArray &line) { return !line.isValidUtf8() || line.contains('\0'); });
        return base::Error{base::ErrorCode::Invalid,
                           "Line " + QByteArray::number(bad - all.begin() + 1) +
                               ": this is not UTF-8; save the file as UTF-8"};
    }
    Settings settings;
    if (const auto added = addSettings(lines, format, settings); !added)
        return added.error();
    return settings;
}

Source settingsSource(Settings settings, const QByteArray &prefix)
{
    return [values = std::move(settings.values), prefix](const auto &done) mutable {
        Page page;
        while (!values.empty() && !page.isFull()) {
            auto first = values.extract(values.begin());
            page.add({prefix + first.key(), std::move(first.mapped())});
        }
        page.isLast = values.empty();
        done({std::move(page)});
    };
}

} // namespace dynakv::bulk
