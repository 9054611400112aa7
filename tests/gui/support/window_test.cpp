// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QClipboard>
#include <QDialog>
#include <QLabel>
#include <QLineEdit>
#include <QTest>

namespace dynakv::test {

WindowTest::WindowTest(int nodeCount, int pollIntervalMs)
    : m_nodeCount(nodeCount)
    , m_pollIntervalMs(pollIntervalMs)
{
}

void WindowTest::init()
{
    m_cluster = std::make_unique<FakeCluster>(m_nodeCount);
    m_driver = std::make_unique<WindowDriver>();
    if (m_pollIntervalMs > 0)
        m_driver->window().session().setPollIntervalMs(m_pollIntervalMs);
}

void WindowTest::cleanup()
{
    m_driver.reset();
    m_cluster.reset();
}

void WindowTest::connectToCluster()
{
    QVERIFY(m_driver->connectTo(m_cluster->endpoint(0)));
}

void WindowTest::openValue(const client::Value &value, const QByteArray &key)
{
    m_cluster->put(key, value);
    connectToCluster();
    QVERIFY(m_driver->open(key));
}

void WindowTest::pressKey(Qt::Key key, Qt::KeyboardModifiers modifiers)
{
    QTest::keyClick(QApplication::focusWidget(), key, modifiers);
}

QString WindowTest::copySelection(QWidget &widget)
{
    QWidget *const before = QApplication::focusWidget();
    QGuiApplication::clipboard()->clear();
    widget.setFocus();
    QTest::keySequence(&widget, QKeySequence::Copy);
    before->setFocus();
    return QGuiApplication::clipboard()->text();
}

void DaemonsWindowTest::init()
{
    QCoreApplication::setAttribute(Qt::AA_DontUseNativeDialogs);
    m_cluster = std::make_unique<Cluster>(3);
    QVERIFY(m_cluster->start());
    m_driver = std::make_unique<WindowDriver>();
}

void DaemonsWindowTest::cleanup()
{
    m_driver.reset();
    m_cluster.reset();
}

void DaemonsWindowTest::write(const QByteArray &key, const QByteArray &json)
{
    QVERIFY(rest().putValue(key + "?w=all&timeout=60000", json));
}

void DaemonsWindowTest::connectWindow()
{
    QVERIFY(m_driver->connectTo(m_cluster->node(0).address()));
}

void DaemonsWindowTest::command(const char *name)
{
    waitForJob();
    m_driver->shortcut(Qt::Key_K);
    enter("command", QLatin1String(name));
}

void DaemonsWindowTest::enter(const char *field, const QString &text)
{
    auto &input = m_driver->find<QWidget>(field);
    VERIFY_SOON(QApplication::activeWindow() == input.window());
    QTest::keyClick(&input, Qt::Key_A, Qt::ControlModifier);
    QTest::keyClicks(&input, text);
    QTest::keyClick(&input, Qt::Key_Return);
}

void DaemonsWindowTest::chooseFile(const QString &path)
{
    auto &field = m_driver->find<QLineEdit>("fileNameEdit");
    VERIFY_SOON(QApplication::activeWindow() == field.window());
    field.setText(path); // Typing would open a list of completions.
    QTest::keyClick(&field, Qt::Key_Return);
}

void DaemonsWindowTest::confirm(const char *title, int choice)
{
    const QString asked = m_driver->questionTitle();
    QVERIFY2(asked.contains(QLatin1String(title)), qPrintable(asked));
    QVERIFY(m_driver->answer(choice));
}

void DaemonsWindowTest::waitForJob()
{
    VERIFY_SOON(!m_driver->window().findChild<QDialog *>());
}

QByteArrayList DaemonsWindowTest::previewRows()
{
    QByteArrayList rows;
    const auto isOpen = [this] {
        return m_driver->window().findChild<QWidget *>(QStringLiteral("previewDialog"));
    };
    if (!QTest::qWaitFor([&] { return isOpen() && isOpen()->isVisible(); }, 30'000))
        return {"no preview: " + m_driver->questionText().toUtf8()};
    const QAbstractItemModel &model = *m_driver->find<QTableView>("previewTable").model();
    for (int row = 0; row < model.rowCount(); ++row) {
        const bool isTicked = model.index(row, 0).data(Qt::CheckStateRole) == Qt::Checked;
        rows += (isTicked ? "+" : "") + model.index(row, 0).data().toByteArray() + ' ' +
                model.index(row, 1).data().toByteArray();
    }
    return rows;
}

QByteArray DaemonsWindowTest::label(const char *name)
{
    return m_driver->find<QLabel>(name).text().toUtf8();
}

bool DaemonsWindowTest::expires(const QByteArray &key)
{
    return rest().get("/key/" + key + "?meta&r=all").body.contains("expires_at");
}

} // namespace dynakv::test
