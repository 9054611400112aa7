// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/node_card.h"
#include "admin-gui/shell/main_window.h"
#include "shared/base/endpoint.h"
#include "tests/gui/support/soon.h"

#include <QLabel>
#include <QTableView>
#include <QTemporaryDir>
#include <QTest>

namespace dynakv::admin {
class ValueEditor;
} // namespace dynakv::admin

namespace dynakv::test {

/// Operates the real main window with keys and clicks, as a user does. The settings are in a
/// temporary directory.
class WindowDriver
{
public:
    WindowDriver();
    ~WindowDriver();

    /// Replaces the window with a new one, as a new start does.
    void openWindow();
    /// From the next connection on, the window cannot write its private files.
    static void forbidDrafts();
    admin::MainWindow &window() { return *m_window; }
    /// Returns the widget with this object name, but none of a tab in the background. Ends the test
    /// program if there is none.
    template <typename T>
    T &find(const char *name)
    {
        if (auto *first = m_window->findChild<T *>(QLatin1String(name)); first && !isBehind(first))
            return *first;
        for (T *widget : m_window->findChildren<T *>(QLatin1String(name)))
            if (!isBehind(widget))
                return *widget;
        qFatal("no widget is named %s", name);
    }

    /// Types the address on the first page and waits for the page with the keys.
    bool connectTo(const base::Endpoint &node);
    bool isConnected();
    void filter(const QString &prefix);
    QTableView &keys() { return find<QTableView>("keyTable"); }
    /// Waits for the row of a key or folder in the tree, and clicks it.
    bool clickInFolders(const QByteArray &name);
    admin::ValueEditor &editor();
    /// Filters by \a key, clicks it, and waits for its value.
    bool open(const QByteArray &key);
    bool waitForValue(const QByteArray &json);
    /// Returns the text of a read-only value by copying it.
    QString copyReadOnlyValue();
    bool waitForKeys(int count);
    /// Scrolls to the end until the list has at least \a count rows.
    bool scrollUntil(int count);
    /// Waits for the row of \a key in the list, and clicks it. Does not wait for the value.
    bool clickKey(const QByteArray &key);
    /// Types \a text over the whole text of the editor.
    void type(const QString &text);
    void press(const char *button);
    void shortcut(Qt::Key key, Qt::KeyboardModifiers modifiers = Qt::ControlModifier);
    /// Waits for a question. Returns its title, or an empty text if there is no question.
    QString questionTitle();
    /// Returns the text of the open question.
    QString questionText();
    /// Presses the button with the number \a choice and waits until the question closes. A
    /// comparison has the buttons save, discard and keep editing.
    bool answer(int choice);
    /// Returns the text of the banner, or an empty text if it is hidden.
    QString banner();
    /// Returns the message above the value, or an empty text if it is hidden.
    QString notice();
    /// Returns the status text of the value, such as `Valid JSON`.
    QString check();
    /// Returns the card of a node in the picture on the cluster page, or null.
    admin::NodeCard *card(const base::Endpoint &node);
    /// Returns the state of a member from the table on the cluster page.
    QByteArray memberState(const base::Endpoint &node);

private:
    static bool isBehind(const QObject *object);

    QTemporaryDir m_settings;
    std::unique_ptr<admin::MainWindow> m_window;
};

} // namespace dynakv::test
