// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

#include <algorithm>

namespace dynakv::admin {

/// The lines that the user has entered, and the place of the arrow keys among them. It is never
/// saved, because commands contain values.
class LineHistory
{
public:
    static constexpr qsizetype kLinesMax = 500;

    /// Adds \a line, and goes back to the end.
    void add(const QString &line)
    {
        if (!line.trimmed().isEmpty() && (m_lines.isEmpty() || m_lines.last() != line))
            m_lines.append(line);
        if (m_lines.size() > kLinesMax)
            m_lines.removeFirst();
        m_at = m_lines.size();
    }
    /// Returns the line that is \a steps later, or earlier if that is negative. \a shown is the
    /// text in the field. If it is a new line, it returns behind the last one.
    QString move(int steps, const QString &shown)
    {
        if (m_at == m_lines.size())
            m_draft = shown;
        m_at = std::clamp<qsizetype>(m_at + steps, 0, m_lines.size());
        return m_lines.value(m_at, m_draft);
    }

private:
    QStringList m_lines;
    qsizetype m_at = 0;
    QString m_draft;
};

} // namespace dynakv::admin
