// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QtGlobal>

#include <vector>

namespace dynakv::app {

enum class LogLevel : quint8 { Debug = 0, Info = 1, Warning = 2, Error = 3 };

QByteArray toText(LogLevel level);
LogLevel logLevelOf(QtMsgType type);

/// The minimum log level of each category, written as `info` or as a list such as
/// `info,cluster=debug,http.access=warning`. `cluster` is short for `dynakv.cluster`. A rule
/// also applies to all categories below its own. If several rules match, the last one counts.
class LogRules
{
public:
    /// Logs the categories of DynaKV from Info on and those of libraries from Warning on.
    LogRules() = default;
    static base::Result<LogRules> parse(QByteArrayView text);

    /// Turns the audit log on if it was on in \a before.
    void keepAudit(const LogRules &before);
    [[nodiscard]] QByteArray toText() const;
    [[nodiscard]] bool isEnabled(QByteArrayView category, LogLevel level) const;
    bool operator==(const LogRules &) const = default;

private:
    struct Rule
    {
        QByteArray category = {}; ///< The full name.
        LogLevel from = LogLevel::Info;
        bool operator==(const Rule &) const = default;
    };

    LogLevel m_ownFrom = LogLevel::Info;
    std::vector<Rule> m_rules = {};
};

} // namespace dynakv::app
