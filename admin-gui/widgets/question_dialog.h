// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/tokens.h"

#include <QString>

#include <functional>
#include <vector>

class QWidget;

namespace dynakv::admin {

/// A question to the user. The text may contain data, because it is shown as plain text.
struct Question
{
    enum class Kind : quint8 { Main, Destructive, Plain };
    using Verdict = std::function<void(const QString &objection)>;
    struct Choice
    {
        QString text = {};
        Kind kind = Kind::Plain;
        std::function<void()> run = {}; ///< What the choice does. Empty if it does nothing.
    };

    Tone tone = Tone::Warning;
    QString title = {};
    QString text = {};
    /// The last choice must change nothing, because Escape chooses it.
    std::vector<Choice> choices = {};
    /// Shown below the text. Unless it is read only, it has the focus, and Enter is the first
    /// choice.
    QWidget *input = nullptr;
    /// Runs before the first choice is accepted. With an objection, the question stays open.
    std::function<void(const Verdict &)> check = {};
};

/// Shows a question and returns immediately. The buttons are named `choice0`, `choice1` and so on.
/// The last one has the focus, so that an accidental Enter does no harm. Runs the
/// choice of the user, unless \a parent was deleted.
void ask(QWidget *parent, const Question &question);

/// Asks a question with one choice and Cancel. Calls \a run unless the user cancels.
void confirm(QWidget *parent, Question question, std::function<void()> run);

/// Shows a message, by default as an error.
void showText(QWidget *parent, const QString &title, const QString &text, Tone tone = Tone::Bad);

/// Lets the user choose a file to write, or one to read if \a newName is empty.
void askForFile(QWidget *parent, const QString &title, const QString &newName,
                std::function<void(const QString &)> chosen);

} // namespace dynakv::admin
