// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/log_rules.h"

#include <QList>

#include <algorithm>
#include <array>
#include <optional>

namespace dynakv::app {
namespace {

constexpr qsizetype kRulesBytesMax = 1024;
constexpr char kOwnPrefix[] = "dynakv.";
/// The categories of DynaKV without kOwnPrefix, and the groups of them.
constexpr std::array<const char *, 15> kOwnCategories = {
    "app",         "cluster",    "cluster.node",   "cluster.transport", "http",
    "http.access", "http.audit", "http.backup",    "http.certificate",  "http.connection",
    "http.door",   "storage",    "storage.engine", "storage.jobs",      "storage.worker",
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

bool isWithin(QByteArrayView category, QByteArrayView branch)
{
    return category.startsWith(branch) &&
           (category.size() == branch.size() || category[branch.size()] == '.');
}

QByteArray fullName(const QByteArray &category)
{
    const bool isFull =
        isWithin(category, "dynakv") || isWithin(category, "qt") || category == "default";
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
        return {base::ErrorCode::Invalid, "the log rules are longer than 1024 bytes"};
    LogRules rules;
    for (const QByteArray &part : text.toByteArray().split(',')) {
        const QByteArray rule = part.trimmed().toLower();
        const qsizetype equals = rule.indexOf('=');
        const auto level = levelFrom(equals < 0 ? rule : rule.sliced(equals + 1).trimmed());
        if (!level)
            return invalidRule(rule);
        if (equals < 0) {
            rules.m_ownFrom = *level;
            continue;
        }
        const QByteArray name = rule.first(equals).trimmed();
        if (!isCategoryText(name))
            return invalidRule(rule);
        const QByteArray category = fullName(name);
        if (!exists(category))
            return unknownCategory(category);
        rules.m_rules.push_back({category, *level});
    }
    return rules;
}

void LogRules::keepAudit(const LogRules &before)
{
    constexpr const char *audit = "dynakv.http.audit";
    if (before.isEnabled(audit, LogLevel::Info) && !isEnabled(audit, LogLevel::Info))
        m_rules.push_back({audit, LogLevel::Info});
}

QByteArray LogRules::toText() const
{
    QByteArray text = app::toText(m_ownFrom);
    for (const Rule &rule : m_rules)
        text += ',' + shortName(rule.category) + '=' + app::toText(rule.from);
    return text;
}

bool LogRules::isEnabled(QByteArrayView category, LogLevel level) const
{
    // Qt's HTTP server logs all request headers at this level, including secrets.
    if (level == LogLevel::Debug && isWithin(category, "qt.httpserver"))
        return false;
    LogLevel from = isWithin(category, "dynakv") ? m_ownFrom : LogLevel::Warning;
    for (const Rule &rule : m_rules) {
        if (isWithin(category, rule.category))
            from = rule.from;
    }
    return level >= from;
}

} // namespace dynakv::app
