// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>
#include <QString>

#include <optional>

namespace dynakv::admin {

/// A line of the console after its last word was completed.
struct Completion
{
    QString line = {};
    QString choices = {}; ///< The words that fit, for people.
};

/// The word at the end of a line.
struct OpenWord
{
    QByteArray before = {}; ///< The line up to the word.
    QByteArray begun = {};  ///< Empty after a space.

    /// Returns nothing if the line ends in a word with quotes.
    static std::optional<OpenWord> of(const QString &line);
    [[nodiscard]] bool isCommand() const
    {
        return before.mid(before.lastIndexOf('\n') + 1).trimmed().isEmpty();
    }
    /// Extends the word as far as the \a candidates that begin with it agree. If they are not
    /// \a areAll that exist, it only names them.
    [[nodiscard]] Completion completedBy(QByteArrayList candidates, bool areAll = true) const;
};

} // namespace dynakv::admin
