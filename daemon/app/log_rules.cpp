// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/log_rules.h"

#include <QList>
#include <QLoggingCategory>

#include <algorithm>
#include <array>
#include <optional>

namespace dynakv::app {
namespace {

constexpr qsizetype kRulesBytesMax = 1024;
constexpr char kOwnPrefix[] = "dynakv.";
/// The categories of DynaKV without kOwnPrefix, and the groups of them.
constexpr std::array<const char *, 15> kOwnCategories = {
    "app",         "cluster",    "cluster.node",     "cluster.transport", "http",
    "http.access", "http.audit", "http.certificate", "http.connection",   "http.listener",
    "redis",       "storage",    "storage.engine",   "storage.jobs",      "storage.worker",
};

std::optional<LogLevel> levelFrom(QByteArrayView text)
{
    for (const auto each : {LogLevel::Debug, LogLevel::Info, LogLevel::Warning, LogLevel::Error}) {
        if (text == toText(each))
            return each;
    }
    return std::nullopt;
}

bool isCategoryText(QByteArrayView text)
{
    return !text.isEmpty() && text.front() != '.' && text.back() != '.' &&
           std::all_of(text.begin(), text.end(), [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_';
           });
}

QByteArray fullName(const QByteArray &category)
{
    const bool isFull = (category + '.').startsWith(kOwnPrefix) ||
                        (category + '.').startsWith("qt.") || category == "default";
    return isFull ? category : kOwnPrefix + category;
}

QByteArray shortName(const QByteArray &category)
{
    return category.startsWith(kOwnPrefix) ? category.sliced(sizeof(kOwnPrefix) - 1) : category;
}

/// Qt's libraries have categories that only they know.
bool exists(const QByteArray &category)
{
    return category == "dynakv" || !category.startsWith(kOwnPrefix) ||
           std::find(kOwnCategories.begin(), kOwnCategories.end(), shortName(category)) !=
               kOwnCategories.end();
}

/// Returns the rules of Qt that log \a category and those below it from the level \a from on.
QByteArray filterFor(const QByteArray &category, LogLevel from)
{
    QByteArray filter;
    int level = 0;
    for (const char *type : {".debug=", ".info=", ".warning="}) {
        const QByteArray rest = type + QByteArray(level++ >= int(from) ? "true\n" : "false\n");
        filter += category + rest + category + ".*" + rest;
    }
    return filter;
}

base::Error unknownCategory(const QByteArray &category)
{
    const QByteArrayList names(kOwnCategories.begin(), kOwnCategories.end());
    return {base::ErrorCode::Invalid, "there is no log category '" + shortName(category) +
                                          "'; use " + names.join(", ") +
                                          " or one of Qt, for example qt.network"};
}

base::Error invalidRule(const QByteArray &part)
{
    return {base::ErrorCode::Invalid,
            "'" + part +
                "' is not a log rule; use debug, info, warning or error, or CATEGORY=LEVEL, for "
                "example info,cluster=debug"};
}

} // namespace

QByteArray toText(LogLevel level)
{
    return std::array{"debug", "info", "warning", "error"}.at(static_cast<std::size_t>(level));
}

LogLevel logLevelOf(QtMsgType type)
{
    return type == QtDebugMsg     ? LogLevel::Debug
           : type == QtInfoMsg    ? LogLevel::Info
           : type == QtWarningMsg ? LogLevel::Warning
                                  : LogLevel::Error;
}

base::Result<LogRules> LogRules::parse(QByteArrayView text)
{
    if (text.size() > kRulesBytesMax)
        return base::Error{base::ErrorCode::Invalid, "the log rules are longer than 1024 bytes"};
    LogLevel ownFrom = LogLevel::Info;
    LogRules rules;
    rules.m_text.clear();
    for (const QByteArray &part : text.toByteArray().split(',')) {
        const QByteArray rule = part.trimmed().toLower();
        const qsizetype equals = rule.indexOf('=');
        const auto level = levelFrom(equals < 0 ? rule : rule.sliced(equals + 1).trimmed());
        if (!level)
            return invalidRule(rule);
        if (equals < 0) {
            ownFrom = *level;
            continue;
        }
        const QByteArray name = rule.first(equals).trimmed();
        if (!isCategoryText(name))
            return invalidRule(rule);
        const QByteArray category = fullName(name);
        if (!exists(category))
            return unknownCategory(category);
        rules.m_text += ',' + shortName(category) + '=' + app::toText(*level);
        rules.m_filter += filterFor(category, *level);
    }
    rules.m_text.prepend(app::toText(ownFrom));
    rules.m_filter.prepend(filterFor("dynakv", ownFrom));
    return rules;
}

void LogRules::apply() const
{
    QLoggingCategory::setFilterRules(
        QString::fromLatin1("*.debug=false\n*.info=false\ndynakv.*.info=true\n" + m_filter));
}

} // namespace dynakv::app
