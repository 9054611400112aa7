// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/display/value_kind.h"
#include "admin-gui/values/editing/value_saver.h"

#include <QTimer>
#include <QWidget>

class QStackedWidget;

namespace dynakv::admin {

class Banner;
class EmptyState;
class ValueEditor;
class ValueDisplay;
class ValueFooter;
class ValueHeader;

/// The content of one tab. Owns an open key, shows its value and lets the user edit it. Its
/// ValueSaver stores the edits.
class ValuePanel final : public QWidget
{
    Q_OBJECT
public:
    /// Unsaved text, with all that its save needs.
    struct Draft
    {
        client::Value base = {}; ///< The value that the user has begun with.
        QByteArray text = {};
        ValueKind kind = ValueKind::Json;
        bool isOnOneLine = false; ///< See ValueView::oneLine.
    };

    /// Borrows the session, which must outlive the panel.
    explicit ValuePanel(Session &session, QWidget *parent = nullptr);

    [[nodiscard]] KeyDocument &document() { return m_document; }
    [[nodiscard]] const KeyDocument &document() const { return m_document; }
    [[nodiscard]] ValueSaver &saver() const { return *m_saver; }
    /// Returns whether the editor or a cell of the table has unsaved text.
    [[nodiscard]] bool isModified() const;
    /// Returns whether the user can type into the value. That goes on during a save.
    [[nodiscard]] bool canType() const;
    /// Returns nothing unless the editor has unsaved text.
    [[nodiscard]] std::optional<Draft> draft() const;
    void openDraft(const QByteArray &key, const Draft &draft);
    void setFavourite(bool isOn);

    void format();
    void minify();
    /// Opens the JSON string at the cursor as text, or else the first string with line breaks.
    void editString();
    void saveToFile();
    /// Changes `true` in the editor to `false`, or the reverse. Does nothing for other values.
    void toggleFlag();
    /// Asks for a new expiry, and stores only that.
    void askForExpiry();
    void focusValue();
    [[nodiscard]] ValueEditor *editor() const { return m_editor; }
    /// Finds the next match in the value, or the previous one if \a step is -1.
    void find(int step);

Q_SIGNALS:
    /// The document, its view or isModified() may have changed.
    void stateChanged();
    /// \a text is for the status bar.
    void statusMessage(const QString &text);
    /// The user asks which nodes have the open key.
    void locateRequested();
    /// The user wants to show or hide the history.
    void historyRequested();
    /// The user wants a copy of the key, or with \a isMove a new name for it.
    void duplicateRequested(bool isMove);
    void favouriteToggled();

private:
    void connectParts();
    void connectDocument();
    void connectSaver();
    void showDocument();
    /// Shows the stored value. A large value gets into the editor only if \a isForEditing.
    void showValue(bool isForEditing);
    void refreshDetails();
    void clearValue();
    /// Returns the value in the editor if it is a flag.
    [[nodiscard]] std::optional<bool> flag() const;
    void updateExpiry();
    void showNotice();
    void showOutdated(const std::optional<client::Value> &stored);
    void checkText();
    void updateControls();
    /// Returns whether the value is loaded, no write runs, and the user may change the key.
    [[nodiscard]] bool canWrite() const;
    [[nodiscard]] bool hasPage() const;
    [[nodiscard]] bool canReformat() const;
    void replaceLayout(const QByteArray &json);

    KeyDocument m_document;
    QStackedWidget *m_stack;
    EmptyState *m_empty;
    QWidget *m_page;
    Banner *m_notice;
    ValueDisplay *m_display;
    ValueEditor *m_editor; ///< Belongs to the display.
    ValueSaver *m_saver;
    ValueHeader *m_header;
    ValueFooter *m_footer;
    QTimer m_checkTimer;
    QTimer m_expiryTimer;
    QByteArray m_shownKey;       ///< The key for which the user may have chosen a format.
    QString m_news;              ///< Says that another client wrote the value that is shown.
};

} // namespace dynakv::admin
