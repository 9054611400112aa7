// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/gui/support/window_driver.h"
#include "tests/shared/client/fake_cluster.h"
#include "tests/support/cluster_fixture.h"

#include <QObject>

#include <memory>

namespace dynakv::test {

/// A test of the real window with a new fake cluster for each function.
class WindowTest : public QObject
{
    Q_OBJECT
protected:
    /// With \a pollIntervalMs, the window asks for the state of the cluster more often than usual.
    explicit WindowTest(int nodeCount = 1, int pollIntervalMs = 0);

    void connectToCluster();
    /// Stores \a value, connects, and opens its key.
    void openValue(const client::Value &value, const QByteArray &key = "k");
    /// Presses a key in the focused widget.
    static void pressKey(Qt::Key key, Qt::KeyboardModifiers modifiers = {});
    /// Returns the selected text of a widget by copying it. Restores the focus.
    static QString copySelection(QWidget &widget);

    std::unique_ptr<FakeCluster> m_cluster;
    std::unique_ptr<WindowDriver> m_driver;

protected Q_SLOTS:
    void init();
    void cleanup();

private:
    int m_nodeCount;
    int m_pollIntervalMs;
};

/// A test of the real window with three new daemons for each function.
class DaemonsWindowTest : public QObject
{
    Q_OBJECT
protected:
    /// Returns another client. It uses a node that the window is not connected to.
    RestProbe rest() { return m_cluster->rest(1); }
    /// Stores a value on all nodes.
    void write(const QByteArray &key, const QByteArray &json);
    void connectWindow();
    /// Runs a command through the palette.
    void command(const char *name);
    /// Types \a text over the text of a field and presses Enter.
    void enter(const char *field, const QString &text);
    void chooseFile(const QString &path);
    void confirm(const char *title, int choice = 0);
    void waitForJob();
    /// Waits for the preview of a bulk change. Returns its rows as `KEY CHANGE`, with a `+` before
    /// those that are ticked.
    QByteArrayList previewRows();
    QByteArray label(const char *name);
    bool expires(const QByteArray &key);

    std::unique_ptr<Cluster> m_cluster;
    std::unique_ptr<WindowDriver> m_driver;

protected Q_SLOTS:
    void init();
    void cleanup();
};

} // namespace dynakv::test
