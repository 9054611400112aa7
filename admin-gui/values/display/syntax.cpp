// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/syntax.h"

#include "admin-gui/widgets/display_text.h"
#include "shared/bulk/yaml_reader.h"

#include <QRegularExpression>

#include <utility>

namespace dynakv::admin {
namespace {

/// Extensions of keys and ends of media types.
constexpr std::pair<const char *, Syntax> kSyntaxNames[] = {
    {"yaml", Syntax::Yaml},      {"yml", Syntax::Yaml}, {"toml", Syntax::Toml},
    {"ini", Syntax::Ini},        {"env", Syntax::Ini},  {"cfg", Syntax::Ini},
    {"properties", Syntax::Ini}, {"xml", Syntax::Xml},  {"svg", Syntax::Xml},
    {"html", Syntax::Xml}};

Syntax syntaxOfContent(const QByteArray &text)
{
    // The groups: XML, YAML, TOML, INI. Comments and empty lines before them are skipped.
    static const QRegularExpression kFirstLine(QStringLiteral(
        R"(\A(?:\s*[#;].*\n)*+\s*(?:(<[?!a-zA-Z])|(---|(?:- )?[\w."/-]+:)\s)"
        R"(|((?:\[[\w."-]+\]\s+)?[\w.-]+ = ["\[]|\[\[\w)|(\[[\w. "-]+\]\r?\n|[\w.-]+ ?=)))"));
    const Syntax found[] = {Syntax::Plain, Syntax::Xml, Syntax::Yaml, Syntax::Toml, Syntax::Ini};
    const int group = kFirstLine.match(QString::fromUtf8(text.left(4096))).lastCapturedIndex();
    const Syntax syntax = found[std::max(group, 0)];
    // Much prose begins like YAML, and must not be shown as an error.
    return findFault(syntax, text) ? Syntax::Plain : syntax;
}

} // namespace

QString displaySyntax(Syntax syntax)
{
    // In the order of Syntax.
    const char *const names[] = {QT_TR_NOOP("Text"), "JSON", "YAML", "TOML", "INI", "XML"};
    return tr(names[static_cast<std::size_t>(syntax)]);
}

Syntax syntaxOf(const QByteArray &key, const QByteArray &mediaType, const QByteArray &text)
{
    const QByteArray type = mediaType.split(';').first().trimmed().toLower();
    for (const auto &[name, syntax] : kSyntaxNames)
        if (type.endsWith(name))
            return syntax;
    for (const auto &[name, syntax] : kSyntaxNames)
        if (key.toLower().endsWith(QByteArray(".") + name))
            return syntax;
    return syntaxOfContent(text);
}

bool isChecked(Syntax syntax)
{
    return syntax == Syntax::Json || syntax == Syntax::Yaml;
}

std::optional<text::JsonFault> findFault(Syntax syntax, const QByteArray &text)
{
    return syntax == Syntax::Json   ? text::findJsonFault(text)
           : syntax == Syntax::Yaml ? bulk::findYamlFault(text)
                                    : std::nullopt;
}

} // namespace dynakv::admin
