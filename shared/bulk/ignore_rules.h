// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QRegularExpression>

#include <vector>

namespace dynakv::bulk {

/// Patterns that choose files, with the syntax and the meaning of `.gitignore`. All paths are
/// relative to one folder, and use `/`.
class IgnoreRules
{
public:
    /// Adds a pattern for each of the \a lines. They apply below \a folder, which is empty or ends
    /// with `/`. A later pattern wins. As in git, a malformed one matches nothing.
    void add(const QString &folder, const QString &lines);

    /// Whether the patterns choose \a path itself.
    [[nodiscard]] bool matches(const QString &path, bool isFolder) const;
    /// Whether they choose the file \a path, or a folder above it.
    [[nodiscard]] bool covers(const QString &path) const;

private:
    struct Rule
    {
        QString folder = {};
        QRegularExpression pattern = {}; ///< It matches the path below `folder`.
        bool isNegated = false;
        bool isForFolders = false;
    };

    std::vector<Rule> m_rules;
};

} // namespace dynakv::bulk
