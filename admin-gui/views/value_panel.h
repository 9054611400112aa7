// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/session/key_document.h"
#include "shared/text/strict_json.h"

#include <QTimer>
#include <QWidget>

#include <functional>

class QAction;
class QLabel;
class QPushButton;
class QStackedWidget;
class QToolButton;

namespace dynakv::admin {

class Banner;
class EmptyState;
class ValueEditor;
class Pill;
struct Question;
class TextLabel;
class ValueDisplay;
class ValueKindButton;

/// Shows the value of the open key and lets the user edit it. Unsaved text stays until the user
/// saves or discards it.
class ValuePanel final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the document, which must outlive the panel.
    explicit ValuePanel(KeyDocument &document, QWidget *parent = nullptr);

    [[nodiscard]] const KeyDocument &document() const { return m_document; }
    [[nodiscard]] bool isModified() const;
    /// Runs \a proceed once there is no unsaved text. If there is some, asks the user to save or
    /// discard it. If the user cancels, \a proceed does not run.
    void finishEditing(std::function<void()> proceed);
    void save();
    void discard();
    void askToDelete();
    /// Shows the edited value beside the stored one.
    void review();
    void format();
    void minify();
    /// Opens the JSON string at the cursor as text, or else the first string with line breaks.
    void editString();
    void saveToFile();
    void replaceFromFile();
    [[nodiscard]] ValueEditor *editor() const { return m_editor; }
    /// Finds the next match in the value, or the previous one if \a step is -1.
    void find(int step);
    /// Reloads the open key, because another client changed it. Keeps unsaved text and shows a
    /// message instead.
    void handleNewerVersion();

Q_SIGNALS:
    /// The document, its view or isModified() may have changed.
    void stateChanged();
    /// \a text is for the status bar.
    void statusMessage(const QString &text);
    /// The user asks which nodes have the open key.
    void locateRequested();
    /// The user wants to show or hide the history.
    void historyRequested();

protected:
    void resizeEvent(QResizeEvent *event) override;

private:
    QWidget *newHeader();
    void connectDocument();
    void showDocument();
    /// Shows the stored value. A large value gets into the editor only if \a isForEditing.
    void showValue(bool isForEditing);
    void refreshDetails();
    void clearValue();
    void showFacts();
    void updateExpiry();
    void showNotice();
    void showOutdated(const std::optional<client::Value> &stored);
    /// Asks a question about the open key. If another key opens before the answer, \a answered gets
    /// the last choice, which changes nothing.
    void askAboutKey(const Question &question, std::function<void(int)> answered);
    /// Returns whether \a key is still open. If not, tells the user that it was not changed.
    bool isStillOpen(const QByteArray &key);
    /// Asks whether to save a text that has a syntax error.
    void askAboutFault(const text::JsonFault &fault);
    void showConflict(KeyDocument::Conflict conflict);
    [[nodiscard]] Question conflictQuestion(KeyDocument::Conflict conflict) const;
    void askAboutConflict(KeyDocument::Conflict conflict);
    /// Lets the user choose between \a theirs and the edited value, difference by difference.
    void compare(const QString &title, const QString &text, const client::Value &theirs);
    void showSaveFailure(const QString &why, bool outcomeUnknown);
    void saved();
    /// Cancels the next save and the action that wait for the running save.
    void cancelFollowUps();
    void checkText();
    void updateControls();
    [[nodiscard]] bool canReformat() const;
    void replaceLayout(const QByteArray &json);
    void storeFromFile(const QString &path);
    void askToReplace(const client::Value &value, const QString &path);
    void send(const client::Value &value, const QString &file);
    [[nodiscard]] bool hasNewerEdits() const;
    [[nodiscard]] client::Value editedValue() const;
    void retrySave();
    void discardAndReload();

    /// A value that was sent to be saved.
    struct Sent
    {
        client::Value value = {};
        QString file = {}; ///< The file with the value, or empty if it came from the editor.
        int revision = -1; ///< Revision of the editor's document when the value was sent.
    };

    KeyDocument &m_document;
    QStackedWidget *m_stack;
    EmptyState *m_empty;
    QWidget *m_page;
    TextLabel *m_key;
    ValueKindButton *m_kind;
    QToolButton *m_find = nullptr;
    QToolButton *m_toFile = nullptr;
    Pill *m_modified;
    TextLabel *m_facts;
    Banner *m_notice;
    ValueDisplay *m_display;
    ValueEditor *m_editor; ///< Belongs to the display.
    QLabel *m_checkIcon;
    TextLabel *m_check;
    QPushButton *m_save;
    QPushButton *m_discard;
    std::vector<QToolButton *> m_textTools; ///< Visible only for text that can be edited.
    std::vector<QWidget *> m_writeTools;    ///< Enabled only for keys that the user may change.
    QTimer m_checkTimer;
    QTimer m_expiryTimer;
    QByteArray m_shownKey;             ///< The key for which the user may have chosen a format.
    bool m_hasJsonFault = false;       ///< Nodes refuse such a value, so it cannot be saved.
    bool m_isOutdated = false;         ///< The key changed while a question was open.
    QString m_news;                    ///< Says that another client wrote the value that is shown.
    Sent m_sent;                       ///< The last value sent. Sent again after a conflict.
    bool m_isAsking = false;           ///< A question is open, so the value is not reloaded.
    bool m_isSavePending = false;      ///< Save the newer text after the running save.
    std::function<void()> m_afterSave; ///< Runs when all text is saved.
};

} // namespace dynakv::admin
