// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/theme.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "shared/base/file_system.h"
#include "shared/client/credentials.h"
#include "tests/gui/support/window_test.h"
#include "tests/support/file_bytes.h"

#include <QApplication>
#include <QFile>
#include <QJsonArray>
#include <QLineEdit>
#include <QSignalSpy>
#include <QStatusBar>
#include <QTest>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The jobs of an operator in the real window, against three real nodes: exports, nodes and tokens.
class AdminOperationsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void exportIsImportedUnlessDamaged();
    void importTakesTtlAndLastOfTwoValues();
    void savingKeepsTheKindOfACollection();
    void backupIsOneFileAndSaysWhatItLacks();
    void nodePanelOperatesSelectedNode();
    void secondWindowHasItsOwnConnection();
    void tokenIsCreatedCheckedAndRevoked();
};

void AdminOperationsTest::exportIsImportedUnlessDamaged()
{
    write("a", "1");
    QCOMPARE(rest().put("/key/b?raw&ttl=9000&w=all", "\xff").status, 200);
    connectWindow();
    QVERIFY(m_driver->waitForKeys(2));
    QTest::keyClick(&m_driver->keys(), Qt::Key_A, Qt::ControlModifier);
    QFile file(m_cluster->directory() + QLatin1String("/export"));
    command("Export");
    chooseFile(file.fileName());
    VERIFY_SOON(file.exists());
    const QSignalSpy messages(m_driver->window().statusBar(), &QStatusBar::messageChanged);
    const auto importFile = [&] {
        command("Import");
        chooseFile(file.fileName());
    };
    const auto hasSaid = [&](const QByteArray &text) {
        return messages.contains(QVariantList{QString::fromUtf8(text)});
    };
    waitForJob();
    for (const char *key : {"/key/a?w=all", "/key/b?w=all"})
        QCOMPARE(rest().del(key).status, 200);
    importFile();
    QCOMPARE(previewRows().join(','), "+a New,+b New");
    m_driver->press("previewApply");
    const QByteArray node = m_cluster->node(0).address().toString();
    VERIFY_SOON(hasSaid("Changed 2 keys in " + node));
    write("a", "2");
    QCOMPARE(rest().del("/key/b?w=all").status, 200);
    for (const bool replaces : {false, true}) {
        importFile();
        QCOMPARE(previewRows().join(','), replaces ? "+a Changed" : "+a Changed,+b New");
        if (!replaces)
            m_driver->find<QAbstractButton>("previewChanged").click();
        m_driver->press("previewApply");
        waitForJob();
        VERIFY_SOON(hasSaid("Changed 1 key in " + node));
        COMPARE_SOON(rest().value("a?r=all"), replaces ? "1" : "2");
        QCOMPARE(rest().get("/key/b?raw&r=all").body, "\xff");
        QVERIFY(expires("b"));
    }
    write("a", "3");
    QVERIFY(file.resize(file.size() - 10));
    importFile();
    confirm("Nothing was changed");
    QCOMPARE(rest().value("a"), "3");
}

void AdminOperationsTest::importTakesTtlAndLastOfTwoValues()
{
    const QString path = m_cluster->directory() + QLatin1String("/lines");
    const QByteArrayList lines{R"({"key":"a","value":1})", R"({"key":"a","value":2})",
                               R"({"key":"b","value":3,"ttl":9000})"};
    QVERIFY(dynakv::base::writeFile(dynakv::base::realFileSystem(), path, lines.join('\n')));
    connectWindow();
    command("Import");
    chooseFile(path);
    QCOMPARE(previewRows().join(','), "+a New,+b New");
    m_driver->press("previewApply");
    QVERIFY(m_cluster->waitForValue("b", "3"));
    QCOMPARE(rest().value("a?r=all"), "2");
    QVERIFY(expires("b"));
}

void AdminOperationsTest::savingKeepsTheKindOfACollection()
{
    const QByteArray set = QByteArray("[\"b\"]").toBase64();
    QCOMPARE(rest()
                 .batch("{\"op\":\"put\",\"key\":\"a\",\"value_b64\":\"" + set +
                        "\",\"content_type\":\"application/vnd.dynakv.set+json\"}\n")
                 .status,
             200);
    connectWindow();
    QVERIFY(m_driver->open("a"));
    VERIFY_SOON(m_driver->find<QTableView>("collectionRows").isVisible());
    Q_EMIT m_driver->find<ValueKindButton>("valueKind").chosen({ValueKind::Json});
    VERIFY_SOON(m_driver->editor().isVisible() && m_driver->editor().utf8().contains("\"b\""));
    m_driver->type(QStringLiteral("[\"b\", \"a\"]"));
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(rest().get("/key/a").body.startsWith("{\"value\":[\"a\",\"b\"],\"kind\":\"set\""));
    VERIFY_SOON(!m_driver->window().isWindowModified());
}

void AdminOperationsTest::backupIsOneFileAndSaysWhatItLacks()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->waitForKeys(1));
    const QString path = m_cluster->directory() + QLatin1String("/backup");
    command("Back up");
    chooseFile(path);
    VERIFY_SOON(m_driver->questionText().contains(u": 1. "));
    QVERIFY(!m_driver->questionText().contains(u"majority"));
    QVERIFY(readFile(path).contains(R"({"key":"a","value":1,)"));
    m_driver->press("choice0");
    m_cluster->node(1).killHard();
    m_cluster->node(2).killHard();
    command("Work without a majority");
    command("Back up");
    chooseFile(path + u'2');
    VERIFY_SOON(m_driver->questionText().contains(u"may lack recent writes"));
}

void AdminOperationsTest::nodePanelOperatesSelectedNode()
{
    connectWindow();
    m_driver->press("healthPill");
    m_driver->press("tableView");
    auto &table = m_driver->find<QTableView>("memberTable");
    QVERIFY(table.isVisible());
    const auto select = [&](int node) {
        QTest::keyClick(&table, Qt::Key_Home);
        for (int i = 0;
             i < 3 && !label("nodeTitle").endsWith(m_cluster->node(node).address().toString()); ++i)
            QTest::keyClick(&table, Qt::Key_Down);
    };
    const auto press = [this](const char *name) {
        VERIFY_SOON(m_driver->find<QWidget>(name).isEnabled());
        m_driver->press(name);
    };
    select(1);
    VERIFY_SOON(label("nodeFullness").count('%') == 2);
    for (const char *operation : {"compact", "repair"}) {
        VERIFY_SOON(m_driver->find<QWidget>(operation).isEnabled());
        command(operation);
        COMPARE_SOON(label("nodeResult").split(')').last(),
                     QByteArray(operation) == "repair" ? ": started" : ": done");
    }
    QVERIFY(!m_driver->find<QWidget>("forget").isEnabled());
    m_cluster->node(2).killHard();
    select(2);
    press("forget");
    confirm("Remove");
    COMPARE_SOON(m_driver->memberState(m_cluster->node(2).address()), "left");
    select(1);
    press("leave");
    confirm("Remove");
    COMPARE_SOON(m_driver->memberState(m_cluster->node(1).address()), "left");
    command("Disconnect");
    QCOMPARE(label("nodeResult"), "");
}

void AdminOperationsTest::secondWindowHasItsOwnConnection()
{
    Cluster other(1);
    other.node(0).protect();
    QVERIFY(other.start());
    Theme theme(*qApp);
    theme.attach(m_driver->window());
    connectWindow();
    m_driver->shortcut(Qt::Key_N, Qt::ControlModifier | Qt::ShiftModifier);
    std::unique_ptr<MainWindow> second;
    for (QWidget *widget : QApplication::topLevelWidgets())
        if (auto *window = qobject_cast<MainWindow *>(widget);
            window && window != &m_driver->window())
            second.reset(window);
    QVERIFY(second);
    const QString secret = other.directory() + QLatin1String("/own.secret");
    QVERIFY(dynakv::base::writeFile(dynakv::base::realFileSystem(), secret, kTestSecret));
    second->setAccessFile(secret);
    second->connectTo(other.node(0).address());
    COMPARE_SOON(second->session().status().members.size(), std::size_t(1));
    second->close();
    QVERIFY(m_driver->isConnected());
    QCOMPARE(m_driver->window().session().status().members.size(), std::size_t(3));
}

void AdminOperationsTest::tokenIsCreatedCheckedAndRevoked()
{
    m_cluster = std::make_unique<Cluster>(3);
    for (int i = 0; i < 3; ++i)
        m_cluster->node(i).protect();
    QVERIFY(m_cluster->start());
    const QString secret = m_cluster->directory() + QLatin1String("/own.secret");
    const QString path = m_cluster->directory() + QLatin1String("/ci.access");
    QVERIFY(dynakv::base::writeFile(dynakv::base::realFileSystem(), secret, kTestSecret));
    m_driver->window().setAccessFile(secret);
    connectWindow();
    command("Tokens");
    enter("tokenKey", QStringLiteral("config/a"));
    m_driver->press("tokenCreate");
    enter("tokenRead", {});
    QVERIFY(m_driver->questionText().startsWith(u"Type a prefix"));
    QTest::keyClick(&m_driver->find<QWidget>("tokenRead"), '*');
    enter("tokenWrite", QStringLiteral("config/"));
    chooseFile(path);
    auto &list = m_driver->find<QTreeWidget>("tokenList");
    const auto verdict = [&list] { return list.model()->index(0, 4).data().toByteArray(); };
    COMPARE_SOON(verdict(), "Read and write");
    QCOMPARE(list.topLevelItem(0)->text(1) + list.topLevelItem(0)->text(2),
             QLatin1String("*config/*"));
    const auto access = dynakv::client::readAccessFile(path);
    QVERIFY(access);
    const RestProbe user(m_cluster->node(2).address(), access->credentials->token);
    QVERIFY(user.putValue("config/a", "1"));
    QCOMPARE(user.del("/key/config").status, 403);
    m_driver->find<QLineEdit>("tokenKey").setText(QStringLiteral("config"));
    COMPARE_SOON(verdict(), "Read only");
    QTest::mouseClick(list.viewport(), Qt::LeftButton, {}, {5, 5});
    m_driver->press("tokenRevoke");
    confirm("Revoke");
    COMPARE_SOON(verdict(), "No access");
    COMPARE_SOON(user.get("/key/config/a").status, 401);
    VERIFY_SOON(!m_driver->window().findChild<QWidget *>(QStringLiteral("tokenId")));
    m_cluster->node(2).killHard();
    m_driver->press("tokenRevoke");
    enter("tokenId", QStringLiteral("0123456789abcdef"));
    COMPARE_SOON(list.topLevelItemCount(), 2);
    confirm("The token may still work");
}

QTEST_MAIN(AdminOperationsTest)
#include "tst_admin_operations.moc"
