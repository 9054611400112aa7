// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/text_label.h"
#include "tests/gui/support/window_test.h"

#include <QAction>
#include <QApplication>
#include <QCheckBox>
#include <QComboBox>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QTableView>
#include <QTest>
#include <QToolButton>

using namespace dynakv::admin;
using namespace dynakv::test;

/// Named connections in the real window.
class ConnectionsTest final : public WindowTest
{
    Q_OBJECT
public:
    ConnectionsTest()
        : WindowTest(2)
    {
    }

private Q_SLOTS:
    void init();

    void readOnlyConnectionDisablesChanges();
    void connectionSettingsApplyToAllNodes();
    void savedConnectionWorksWithoutItsNode();
    void listSaysThatItCannotBeRefreshed();

private:
    /// Names the connection "Production" and makes it red and read only, in the dialog.
    void markAsProduction();
    [[nodiscard]] bool isReadOnly()
    {
        return m_driver->find<QWidget>("readOnlyPill").isVisible() &&
               !m_driver->find<QPushButton>("newKeyButton").isEnabled();
    }
};

void ConnectionsTest::init()
{
    WindowTest::init();
    m_cluster->putJson("a", "1");
    connectToCluster();
}

void ConnectionsTest::markAsProduction()
{
    m_driver->find<QAction>("editConnectionAction").trigger();
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("connectionName"), QStringLiteral("Production"));
    auto &colour = m_driver->find<QComboBox>("connectionColour");
    QTest::keyClick(&colour, Qt::Key_Down);
    QCOMPARE(colour.currentText(), QStringLiteral("Purple"));
    QTest::keyClick(&m_driver->find<QCheckBox>("connectionReadOnly"), Qt::Key_Space);
    m_driver->press("connectionSave");
    VERIFY_SOON(!QApplication::activeModalWidget());
}

void ConnectionsTest::readOnlyConnectionDisablesChanges()
{
    QVERIFY(m_driver->open("a"));
    QVERIFY(!isReadOnly());
    markAsProduction();
    QVERIFY(isReadOnly());
    QVERIFY(m_driver->window().windowTitle().startsWith(QLatin1String("Production")));
    QCOMPARE(m_driver->find<QToolButton>("clusterButton").text(), QStringLiteral("Production"));
    QVERIFY(m_driver->editor().isReadOnly());
    QVERIFY(!m_driver->find<QToolButton>("deleteButton").isEnabled());
    // The actions that change data are disabled. Without them, the client still refuses to write.
    int checked = 0;
    for (QAction *action : m_driver->window().findChildren<QAction *>()) {
        for (const char *name :
             {"&New key…", "&Save", "&Discard", "&Replace", "D&elete", "&Format"})
            if (action->text().startsWith(QString::fromUtf8(name)) &&
                !action->text().startsWith(QLatin1String("Save value"))) {
                QVERIFY2(!action->isEnabled(), name);
                ++checked;
            }
    }
    QCOMPARE(checked, 6);
    QByteArray refusal;
    m_driver->window().session().client()->remove(
        "a", this, [&refusal](const auto &answer) { refusal = answer.failure.message; });
    COMPARE_SOON(refusal, QByteArray("This connection is read only."));
    QVERIFY(m_cluster->find("a"));
}

void ConnectionsTest::connectionSettingsApplyToAllNodes()
{
    markAsProduction();
    m_driver->find<QAction>("disconnectAction").trigger();
    VERIFY_SOON(m_driver->find<QLineEdit>("connectAddress").isVisible());
    auto &saved = m_driver->find<QPushButton>("savedConnection");
    QVERIFY2(saved.text().startsWith(QLatin1String("Production")), qPrintable(saved.text()));
    QVERIFY(m_driver->connectTo(m_cluster->endpoint(1)));
    QVERIFY(isReadOnly());
    QVERIFY(m_driver->window().windowTitle().startsWith(QLatin1String("Production")));
}

void ConnectionsTest::savedConnectionWorksWithoutItsNode()
{
    markAsProduction();
    m_driver->find<QAction>("disconnectAction").trigger();
    m_cluster->kill(0);
    QVERIFY(m_driver->connectTo(m_cluster->endpoint(0)));
    QVERIFY(m_driver->window().session().nodeInUse() == m_cluster->endpoint(1));
    QVERIFY(m_driver->banner().contains(QLatin1String("did not answer")));
    QVERIFY(isReadOnly());
}

void ConnectionsTest::listSaysThatItCannotBeRefreshed()
{
    QVERIFY(m_driver->waitForKeys(1));
    const auto &footer = m_driver->find<QLabel>("keyFooter");
    m_cluster->kill(0);
    m_cluster->kill(1);
    COMPARE_SOON(footer.text(), QStringLiteral("Cannot refresh. 1 key"));
    m_cluster->revive(0);
    COMPARE_SOON(footer.text(), QStringLiteral("1 key"));
}

QTEST_MAIN(ConnectionsTest)
#include "tst_connections.moc"
