// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/editing/key_document.h"
#include "admin-gui/widgets/question_dialog.h"

#include <functional>

namespace dynakv::text {
struct JsonFault;
}

namespace dynakv::admin {

class Banner;
class ValueDisplay;
class ValueEditor;

/// Saves, replaces and deletes the value of the open key, and asks the user what that needs.
///
/// Unsaved text is never lost without a question. A change by another client is kept, unless the
/// user has changed the same place and chooses their own side.
class ValueSaver final : public QObject
{
    Q_OBJECT
public:
    /// Borrows its arguments. \a panel owns the saver and its dialogs. \a notice shows failures.
    ValueSaver(KeyDocument &document, ValueDisplay &display, Banner &notice, QWidget *panel);

    /// Returns whether there is unsaved text.
    [[nodiscard]] bool isModified() const;
    /// Returns whether the value is a Redis string that only looks like JSON, such as a number.
    [[nodiscard]] bool takesAnyText() const;
    /// Runs \a proceed once there is no unsaved text. If there is some, asks the user to save or
    /// discard it. If the user cancels, \a proceed does not run.
    void finishEditing(std::function<void()> proceed);
    void save();
    /// Shows the edited value beside the stored one.
    void review();
    void askToDiscard();
    void askToDelete();
    /// Lets the user choose a file, and stores its content as the value.
    void replaceFromFile();
    /// Reloads the open key, because another client changed it. If there is unsaved text, keeps it
    /// and shows a message instead.
    void handleNewerVersion();

    /// Asks about the value that is shown, and keeps that value until the user has answered.
    void askAboutValue(Question question);
    /// Returns whether such a question is open.
    [[nodiscard]] bool isAsking() const;
    /// Looks for the change that another client has made during the last question, if there was
    /// one.
    void checkMissedChange();

Q_SIGNALS:
    void saveStarted();
    void saved();
    /// The text was not saved, because it has a syntax error.
    void faultFound();
    /// The user wants to see the stored value in place of the edited one.
    void discarded();
    /// \a text is for the status bar.
    void statusMessage(const QString &text);

private:
    enum class Dialog : quint8 {
        Closed,
        Open,
        OpenAndOutdated,   ///< Another client has changed the key since the dialog opened.
        ClosedAndOutdated, ///< The window still shows the value from before that change.
    };
    /// What happens when the running save has succeeded.
    enum class AfterSave : quint8 {
        Nothing,
        SaveNewerText,
        SaveNewerTextAndProceed, ///< Runs m_proceed when all text is saved.
    };
    /// The last value that was sent. It is sent again after a conflict.
    struct Sent
    {
        client::Value value = {};
        QString file = {}; ///< The file with the value, or empty if it came from the editor.
        int revision = -1; ///< Revision of the editor's document when the value was sent.

        [[nodiscard]] KeyDocument::Scope scope() const
        {
            return file.isEmpty() ? KeyDocument::Scope::Changes : KeyDocument::Scope::Whole;
        }
    };

    void setDialogOpen(bool isOpen);
    /// If another key opens before the answer, the last choice runs, which changes nothing.
    void askAboutKey(Question question);
    /// Returns whether \a key is still open. If not, tells the user that it was not changed.
    bool isStillOpen(const QByteArray &key);
    void askAboutFault(const text::JsonFault &fault);
    void askToDeleteAnyway();
    void askToReplace(const client::Value &value, const QString &path);

    [[nodiscard]] client::Value editedValue() const;
    void send(const client::Value &value, const QString &file);
    void finishSave(const QByteArray &key, bool isMerged);
    void cancelAfterSave();
    void showSaveFailure(const QString &why, bool outcomeUnknown);
    void retrySave();
    void dropEdits();

    void showConflict(KeyDocument::Conflict conflict);
    [[nodiscard]] Question conflictQuestion(KeyDocument::Conflict conflict);
    /// Lets the user choose between \a theirs and the edited value, difference by difference.
    void compare(const QString &title, const QString &text, const client::Value &theirs);
    void discardAndReload();

    KeyDocument &m_document;
    ValueDisplay &m_display;
    ValueEditor &m_editor;
    Banner &m_notice;
    QWidget *m_panel;
    Sent m_sent;
    Dialog m_dialog = Dialog::Closed;
    AfterSave m_afterSave = AfterSave::Nothing;
    std::function<void()> m_proceed;
};

} // namespace dynakv::admin
