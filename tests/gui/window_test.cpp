// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/gui/window_test.h"

#include <QApplication>
#include <QClipboard>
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

} // namespace dynakv::test
