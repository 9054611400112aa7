// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QtGlobal>

#include <optional>

namespace dynakv::cli {

/// Formats the progress of a long command for standard error, at most four times a second. On a
/// terminal, each line replaces the one before. Does no output itself.
class ProgressMeter
{
public:
    /// \a verb is the first word of the line, for example `exported`.
    ProgressMeter(QByteArray verb, bool isTerminal)
        : m_verb(std::move(verb))
        , m_isTerminal(isTerminal)
    {
    }

    /// Returns the text to write now, if any. \a total is 0 if it is unknown.
    std::optional<QByteArray> update(qint64 done, qint64 total, qint64 nowMs);
    /// Returns the text that clears the line on a terminal.
    [[nodiscard]] QByteArray end();

private:
    QByteArray m_verb;
    bool m_isTerminal;
    bool m_isLineOpen = false;
    std::optional<qint64> m_startMs = {};
    qint64 m_startDone = 0;
    qint64 m_lastMs = 0;
};

} // namespace dynakv::cli
