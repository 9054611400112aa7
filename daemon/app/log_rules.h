// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QtGlobal>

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

    [[nodiscard]] const QByteArray &toText() const { return m_text; }
    /// Makes Qt follow these rules from now on.
    void apply() const;
    bool operator==(const LogRules &) const = default;

private:
    QByteArray m_text = "info";
    QByteArray m_filter = {}; ///< The rules in the form of QLoggingCategory::setFilterRules().
};

} // namespace dynakv::app
