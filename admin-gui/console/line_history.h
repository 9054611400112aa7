// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace dynakv::admin {

/// What the user has entered, and the place of the arrow keys in it.
class LineHistory
{
public:
    static constexpr qsizetype kLinesMax = 500;

    /// Goes on with the history in a private file. With an empty \a path, nothing is saved.
    void setFile(const QString &path);
    /// Adds \a line, and goes back to the end.
    void add(const QString &line);
    /// Returns the line that is \a steps later, or earlier if that is negative. \a shown is the
    /// text in the field. If it is a new line, it returns behind the last one.
    QString move(int steps, const QString &shown);

private:
    QString m_path;
    QStringList m_lines;
    qsizetype m_at = 0;
    QString m_draft;
};

} // namespace dynakv::admin
