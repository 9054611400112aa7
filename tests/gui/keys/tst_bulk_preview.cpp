// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"
#include "admin-gui/values/display/value_editor.h"
#include "tests/gui/support/window_test.h"

#include <QAbstractButton>
#include <QFile>
#include <QLineEdit>
#include <QMenu>
#include <QStatusBar>
#include <QToolButton>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The preview of copies, restores and reverts in the real window, against real nodes.
class BulkPreviewTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void stagingIsComparedWithProductionAndCopied();
    void readOnlyTargetIsOnlyCompared();
    void folderIsRestoredFromBackup();
    void folderIsRevertedToBeforeAChange();
    void revertWithoutHistorySaysSo();
    void headerSwitchesBetweenSavedClusters();

private:
    static void saveAsProduction(Cluster &cluster, bool isReadOnly)
    {
        connections::remember(
            {.address = QString::fromUtf8(cluster.node(0).address().toString()),
             .clusterId =
                 cluster.rest(0).get("/v1/cluster").object()[u"cluster_id"].toString().toUtf8(),
             .name = QStringLiteral("Production"),
             .isReadOnly = isReadOnly});
    }
    void selectFolder(const QByteArray &prefix)
    {
        m_driver->press("foldersButton");
        connectWindow();
        QVERIFY(m_driver->clickInFolders(prefix));
        VERIFY_SOON(m_driver->find<QWidget>("folderPanel").isVisible());
    }
};

void BulkPreviewTest::stagingIsComparedWithProductionAndCopied()
{
    Cluster production(1);
    QVERIFY(production.start());
    saveAsProduction(production, false);
    for (const char *key :
         {"config/changed", "config/kept", "config/only", "config/raced", "config/same"})
        QVERIFY(production.rest(0).putValue(key, "1"));
    for (const char *key : {"config/changed", "config/kept", "config/raced", "other/a"})
        write(key, "2");
    write("config/same", "1");
    QVERIFY(rest().putValue("config/new?ttl=9000&w=all", "3"));
    selectFolder("config/");
    m_driver->press("folderCopy");
    confirm("another cluster");
    QCOMPARE(previewRows().join(','),
             "+config/changed Changed,+config/kept Changed,+config/raced Changed,"
             "config/only To delete,+config/new New");
    QVERIFY(label("previewTitle").endsWith("into Production"));
    QCOMPARE(label("previewRest"), "1 unchanged");
    QCOMPARE(m_driver->find<ValueEditor>("previewDifference").utf8(), "- 1\n+ 2");

    auto &table = m_driver->find<QTableView>("previewTable");
    QTest::keyClick(&table, Qt::Key_Down);
    QTest::keyClick(&table, Qt::Key_Space);
    QVERIFY(production.rest(0).putValue("config/raced", "4"));
    m_driver->press("previewApply");
    confirm("Nothing was changed");
    QCOMPARE(production.rest(0).value("config/changed"), "1");
    QCOMPARE(production.rest(0).get("/key/config/new").status, 404);

    m_driver->press("folderCopy");
    confirm("another cluster");
    QCOMPARE(previewRows().size(), 5);
    QVERIFY(production.rest(0).putValue("config/same", "4"));
    m_driver->press("previewApply");
    confirm("Nothing was changed");
    QCOMPARE(production.rest(0).value("config/changed"), "1");
    QVERIFY(production.rest(0).putValue("config/same", "1"));

    m_driver->press("folderCopy");
    confirm("another cluster");
    QCOMPARE(previewRows().size(), 5);
    QVERIFY(production.rest(0).putValue("config/later", "4")); // This copy deletes nothing.
    for (int row = 0; row < 2; ++row) {
        QTest::keyClick(&m_driver->find<QTableView>("previewTable"), Qt::Key_Down);
        QTest::keyClick(&m_driver->find<QTableView>("previewTable"), Qt::Key_Space);
    }
    m_driver->press("previewApply");
    COMPARE_SOON(production.rest(0).value("config/new"), "3");
    for (const auto &[key, value] :
         {std::pair("changed", "2"), {"kept", "1"}, {"new", "3"}, {"only", "1"}, {"raced", "4"}})
        QCOMPARE(production.rest(0).value("config/" + QByteArray(key)), value);
    QVERIFY(production.rest(0).get("/key/config/new?meta").body.contains("expires_at"));
    QCOMPARE(production.rest(0).get("/key/other/a").status, 404);
    QCOMPARE(rest().value("config/raced"), "2");
}

void BulkPreviewTest::readOnlyTargetIsOnlyCompared()
{
    Cluster production(1);
    QVERIFY(production.start());
    saveAsProduction(production, true);
    QVERIFY(production.rest(0).putValue("a", "1"));
    write("b", "1");
    connectWindow();
    command("Key: Compare");
    confirm("another cluster");
    QCOMPARE(previewRows().join(','), "a To delete,+b New");
    QVERIFY(!m_driver->find<QWidget>("previewApply").isEnabled());
    m_driver->press("previewCancel");

    command("Key: Compare");
    enter("copyTarget", QString::fromUtf8(m_cluster->node(1).address().toString()));
    VERIFY_SOON(m_driver->questionText().endsWith(u"is the cluster that this window shows."));
}

void BulkPreviewTest::folderIsRestoredFromBackup()
{
    for (const char *key : {"config/a", "config/b", "other/a"})
        write(key, "1");
    selectFolder("config/");
    const QString path = m_cluster->directory() + QLatin1String("/monday.backup");
    m_driver->press("backup");
    chooseFile(path);
    confirm("The backup is complete");
    for (const char *key : {"config/a", "config/c", "other/a"})
        write(key, "2");
    QCOMPARE(rest().del("/key/config/b?w=all").status, 200);
    command("Restore a backup");
    chooseFile(path);
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QCOMPARE(m_driver->find<QLineEdit>("bulkPrefix").text(), u"config/");
    confirm("Restore a backup");
    QCOMPARE(previewRows().join(','), "+config/a Changed,config/c To delete,+config/b New");
    m_driver->find<QAbstractButton>("previewNew").click(); // A key is still missing afterwards.
    m_driver->press("previewApply");
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage().startsWith(u"Changed 1 key"));
    command("Restore a backup");
    chooseFile(path);
    confirm("Restore a backup");
    QCOMPARE(previewRows().join(','), "config/c To delete,+config/b New");
    const auto isRestored = [this](const QByteArray &prefix) {
        return rest().get("/v1/restored?prefix=" + prefix).object()[u"restored"].toBool();
    };
    QVERIFY(!isRestored("config/"));
    m_driver->find<QAbstractButton>("previewDeleted").click();
    m_driver->press("previewApply");
    VERIFY_SOON(m_driver->window().statusBar()->currentMessage().startsWith(u"Changed 2 keys"));
    VERIFY_SOON(isRestored("config/"));
    QVERIFY(!isRestored(""));
    for (const auto &[key, value] :
         {std::pair("config/a", "1"), {"config/b", "1"}, {"config/c", ""}, {"other/a", "2"}})
        QVERIFY(m_cluster->waitForValue(key, value));
}

void BulkPreviewTest::folderIsRevertedToBeforeAChange()
{
    QCOMPARE(rest().begin("POST", "/v1/admin/history?prefix=config/&keep=10").finish().status, 200);
    write("config/a", "1");
    write("config/b", "1");
    selectFolder("config/");
    m_driver->press("folderRevert");
    confirm("Revert config/"); // Ten minutes ago, history was off.
    QCOMPARE(previewRows().join(',').count("Left alone"), 3);
    QVERIFY(!previewRows().join(',').contains("To delete"));
    m_driver->press("previewCancel");
    waitForJob();

    write("config/a", "2");
    write("config/c", "2");
    QCOMPARE(rest().del("/key/config/b?w=all").status, 200);
    m_driver->press("folderHistory");
    auto &list = m_driver->find<QTreeWidget>("historyList");
    COMPARE_SOON(list.topLevelItemCount(), 5);
    list.setCurrentItem(list.topLevelItem(2));
    m_driver->press("historyRevert");
    QCOMPARE(previewRows().join(','), "+config/a Changed,+config/c To delete,+config/b New");
    m_driver->press("previewApply");
    for (const auto &[key, value] :
         {std::pair("config/a", "1"), {"config/b", "1"}, {"config/c", ""}})
        QVERIFY(m_cluster->waitForValue(key, value));
}

void BulkPreviewTest::revertWithoutHistorySaysSo()
{
    write("config/a", "1");
    selectFolder("config/");
    m_driver->press("folderRevert");
    confirm("Revert config/");
    VERIFY_SOON(m_driver->questionText().startsWith(u"History is off for config/"));
}

void BulkPreviewTest::headerSwitchesBetweenSavedClusters()
{
    Cluster production(1);
    QVERIFY(production.start());
    saveAsProduction(production, false);
    QVERIFY(production.rest(0).putValue("live", "1"));
    connectWindow();
    auto &button = m_driver->find<QToolButton>("clusterButton");
    Q_EMIT button.menu()->aboutToShow();
    const QList<QAction *> entries = button.menu()->actions();
    QVERIFY(!entries[0]->isEnabled() && entries[1]->text().startsWith(u"Production"));
    entries[1]->trigger();
    COMPARE_SOON(button.text(), u"Production");
    QVERIFY(m_driver->open("live"));
}

QTEST_MAIN(BulkPreviewTest)
#include "tst_bulk_preview.moc"
