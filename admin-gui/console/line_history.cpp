// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/line_history.h"

#include "admin-gui/connection/private_file.h"

#include <QCborArray>
#include <QRegularExpression>

#include <algorithm>

namespace dynakv::admin {

static QStringList savedLinesIn(const QString &path)
{
    return path.isEmpty()
               ? QStringList()
               : readPrivateFile(path)[QLatin1String("lines")].toVariant().toStringList();
}

static void appendLine(QStringList &lines, const QString &line)
{
    if (!line.trimmed().isEmpty() && (lines.isEmpty() || lines.last() != line))
        lines.append(line);
    if (lines.size() > LineHistory::kLinesMax)
        lines.removeFirst();
}

void LineHistory::setFile(const QString &path)
{
    m_path = path;
    m_lines = savedLinesIn(path);
    m_at = m_lines.size();
}

void LineHistory::add(const QString &line)
{
    constexpr qsizetype kSavedLengthMax = 10'000;
    appendLine(m_lines, line);
    m_at = m_lines.size();
    static const QRegularExpression secret(QStringLiteral(R"(dk[st]1|\bauth\b)"),
                                           QRegularExpression::CaseInsensitiveOption);
    if (m_path.isEmpty() || line.size() > kSavedLengthMax || line.contains(secret))
        return;
    QStringList saved = savedLinesIn(m_path); // Another window may have added some.
    appendLine(saved, line);
    writePrivateFile(m_path, {{QLatin1String("lines"), QCborArray::fromStringList(saved)}});
}

QString LineHistory::move(int steps, const QString &shown)
{
    if (m_at == m_lines.size())
        m_draft = shown;
    m_at = std::clamp<qsizetype>(m_at + steps, 0, m_lines.size());
    return m_lines.value(m_at, m_draft);
}

} // namespace dynakv::admin
