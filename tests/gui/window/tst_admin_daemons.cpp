// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/member_model.h"
#include "admin-gui/keys/key_model.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/client/credentials.h"
#include "tests/gui/support/access_file.h"
#include "tests/gui/support/window_test.h"

#include <QAction>
#include <QApplication>
#include <QCheckBox>
#include <QDateTime>
#include <QDir>
#include <QJsonObject>
#include <QLineEdit>
#include <QPushButton>
#include <QRandomGenerator>
#include <QTableView>
#include <QTemporaryDir>
#include <QTemporaryFile>
#include <QTest>
#include <QToolButton>
#include <QTreeView>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

/// The real main window against real daemons.
class AdminDaemonsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void keysAreCreatedEditedAndDeleted();
    void saveAsksBeforeOverwritingOtherClient();
    void editKeepsExpiry();
    void undoRestoresDeletedKeyWithExpiry();
    void keysArePagedAndFiltered();
    void foldersShowChangesOfOtherClients();
    void memberTableShowsNodeFailureAndReturn();
    void clusterPageCountsNodesWithAllKeys();
    void clusterPageShowsLayout();
    void unsavedTextSurvivesNodeFailures();
    void hangingNodeIsReplacedByAnother();
    void staleKeysAreMarkedUntilMajorityReturns();
    void otherClusterAtKnownAddressIsNotUsed();
    void historyIsTurnedOnAndRestores();
    void busyKeyIsOverwrittenAndDeleted();
    void folderShowsItsDeletedKeys();
    void actionsWithoutRightsAreDisabled();
    void outageIsShownWithTheSecret();
    void renewedAccessFileIsUsed();
    void readOnlyConnectionShowsCompressedValue();
};

void AdminDaemonsTest::keysAreCreatedEditedAndDeleted()
{
    connectWindow();
    m_driver->shortcut(Qt::Key_N);
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("newKeyName"), QStringLiteral("user:1"));
    auto &value = m_driver->find<ValueEditor>("newKeyValue");
    value.selectAll();
    QTest::keyClicks(&value, QStringLiteral("{\"b\":12345678901234567890,\"a\":1.0}"));
    m_driver->press("newKeyCreate");
    QVERIFY(m_cluster->waitForValue("user:1", R"({"b":12345678901234567890,"a":1.0})"));
    VERIFY_SOON(!QApplication::activeModalWidget());
    QVERIFY(m_driver->waitForValue(R"({"b":12345678901234567890,"a":1.0})"));

    m_driver->type(QStringLiteral("{\"a\":oops}"));
    VERIFY_SOON(m_driver->check().startsWith(QLatin1String("Line 1, column 6:")));
    QVERIFY(!m_driver->find<QPushButton>("saveButton").isEnabled());
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_cluster->rest(0).value("user:1"),
             QByteArray(R"({"b":12345678901234567890,"a":1.0})"));

    m_driver->type(QStringLiteral("[1e2,\"edited\"]"));
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("user:1", "[1e2,\"edited\"]"));
    VERIFY_SOON(!m_driver->window().isWindowModified());

    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->questionText().contains(QLatin1String("user:1")));
    QVERIFY(m_driver->answer(1));
    QCOMPARE(m_cluster->rest(0).value("user:1"), QByteArray("[1e2,\"edited\"]"));
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_cluster->waitForValue("user:1", {}));
    QVERIFY(m_driver->waitForKeys(0));
}

void AdminDaemonsTest::saveAsksBeforeOverwritingOtherClient()
{
    write("a", "1");
    QVERIFY(m_cluster->waitForValue("a", "1"));
    connectWindow();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("\"mine\""));
    write("a", "\"theirs\"");
    QVERIFY(m_cluster->waitForValue("a", "\"theirs\""));
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("Another client changed this key"));
    QCOMPARE(m_cluster->rest(0).value("a"), QByteArray("\"theirs\""));
    QVERIFY(m_driver->answer(0)); // Overwrite.
    QVERIFY(m_cluster->waitForValue("a", "\"mine\""));
    VERIFY_SOON(!m_driver->window().isWindowModified());
    m_driver->type(QStringLiteral("\"again\""));
    m_driver->shortcut(Qt::Key_S); // The window's own last save is no conflict.
    QVERIFY(m_cluster->waitForValue("a", "\"again\""));
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QCOMPARE(m_cluster->rest(0).del("/key/a").status, 200);
    m_driver->type(QStringLiteral("\"once more\""));
    QVERIFY(m_cluster->waitForValue("a", {}));
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), QStringLiteral("This key was deleted"));
    QVERIFY(m_driver->answer(2));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"once more\""));
}

void AdminDaemonsTest::editKeepsExpiry()
{
    const auto expiry = [this] {
        const QJsonObject view = m_cluster->rest(0).get("/key/a?meta=true").object();
        return QDateTime::fromString(view.value(QLatin1String("expires_at")).toString(),
                                     Qt::ISODateWithMs);
    };
    QCOMPARE(m_cluster->rest(0).put("/key/a?ttl=7200", R"({"value":1})").status, 200);
    const QDateTime before = expiry();
    QVERIFY(before.isValid());
    connectWindow();
    QVERIFY(m_driver->open("a"));
    QVERIFY(m_driver->find<QAbstractButton>("expiryButton").text().startsWith(u"Expires in"));
    m_driver->window().resize(1280, 800);
    VERIFY_SOON(!m_driver->keys().isColumnHidden(KeyModel::ExpiresColumn));
    const QString listed =
        m_driver->keys().model()->index(0, KeyModel::ExpiresColumn).data().toString();
    QVERIFY2(listed.startsWith(QLatin1String("1 h 5")) || listed == QLatin1String("2 h"),
             qPrintable(listed));
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("a", "2"));
    QCOMPARE(expiry(), before);

    QCOMPARE(m_cluster->rest(0).begin("PATCH", "/key/a?ttl=9000").finish().status, 200);
    const QDateTime renewed = expiry();
    VERIFY_SOON(m_driver->find<QToolButton>("undoButton").isVisible());
    m_driver->press("undoButton");
    QVERIFY(m_cluster->waitForValue("a", "1"));
    QCOMPARE(expiry(), renewed);
}

void AdminDaemonsTest::undoRestoresDeletedKeyWithExpiry()
{
    QCOMPARE(m_cluster->rest(1).put("/key/a?ttl=3600&w=all", R"({"value":[1,2]})").status, 200);
    connectWindow();
    QVERIFY(m_driver->open("a"));
    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_cluster->waitForValue("a", {}));
    VERIFY_SOON(m_driver->find<QToolButton>("undoButton").isVisible());
    m_driver->press("undoButton");
    QVERIFY(m_cluster->waitForValue("a", "[1,2]"));
    QVERIFY(m_driver->waitForValue("[1,2]"));
    const QJsonObject view = m_cluster->rest(2).get("/key/a?meta=true").object();
    QVERIFY(view.contains(QLatin1String("expires_at")));
}

void AdminDaemonsTest::keysArePagedAndFiltered()
{
    // Ten writes at a time, because each one waits for the disk.
    for (int i = 0; i < KeyModel::kPageRows + 50; i += 10) {
        std::vector<Response> writes;
        for (int j = i; j < i + 10; ++j)
            writes.push_back(m_cluster->rest(0).begin(
                "PUT", "/key/user:" + QByteArray::number(j).rightJustified(5, '0'),
                R"({"value":1})"));
        for (Response &response : writes)
            QCOMPARE(response.finish().status, 200);
    }
    write("cart:1", "1");
    write("cart:2", "2");
    connectWindow();
    QVERIFY(m_driver->waitForKeys(KeyModel::kPageRows));
    QVERIFY(m_driver->scrollUntil(KeyModel::kPageRows + 52));
    m_driver->filter(QStringLiteral("cart:"));
    QVERIFY(m_driver->waitForKeys(2));
    QVERIFY(m_driver->clickKey("cart:2"));
    QVERIFY(m_driver->waitForValue("2"));
    write("cart:3", "3"); // The key appears without any action of the user.
    COMPARE_SOON(m_driver->keys().model()->rowCount(), 3);
    QCOMPARE(m_driver->keys().currentIndex().data(KeyModel::KeyRole).toByteArray(),
             QByteArray("cart:2"));
}

void AdminDaemonsTest::foldersShowChangesOfOtherClients()
{
    for (const char *key : {"config", "user:1:name", "user:1:tags", "user:2"})
        write(key, "1");
    m_driver->press("foldersButton");
    connectWindow();
    const auto &tree = m_driver->find<QTreeView>("keyTree");
    const auto rowsIn = [&tree](const QModelIndex &folder) {
        QByteArrayList rows;
        for (int row = 0; row < tree.model()->rowCount(folder); ++row)
            rows.append(tree.model()->index(row, 0, folder).data().toByteArray());
        return rows.join(' ');
    };
    QVERIFY(m_driver->clickInFolders("user:"));
    const QPersistentModelIndex user = tree.currentIndex();
    QCOMPARE(user.data(KeyRows::CountRole).toString(), QStringLiteral("3"));
    QVERIFY(m_driver->clickInFolders("user:2"));
    QVERIFY(m_driver->waitForValue("1"));
    write("user:3", "3"); // The keys appear without any action of the user.
    write("cart:1", "3");
    COMPARE_SOON(rowsIn(user), QByteArray("1: 2 3"));
    COMPARE_SOON(rowsIn({}), QByteArray("cart: config user:"));
    QCOMPARE(tree.currentIndex().data(KeyRows::KeyRole).toByteArray(), QByteArray("user:2"));
    QCOMPARE(m_cluster->rest(2).del("/key/user:3").status, 200);
    COMPARE_SOON(rowsIn(user), QByteArray("1: 2"));
}

void AdminDaemonsTest::memberTableShowsNodeFailureAndReturn()
{
    connectWindow();
    m_driver->shortcut(Qt::Key_2);
    auto &table = m_driver->find<QTableView>("memberTable");
    COMPARE_SOON(table.model()->rowCount(), 3);
    const auto address = m_cluster->node(2).address();
    COMPARE_SOON(m_driver->memberState(address), QByteArray("alive"));
    m_cluster->node(2).killHard();
    COMPARE_SOON(m_driver->memberState(address), QByteArray("down"));
    QVERIFY(m_driver->banner().isEmpty()); // The window uses another node, which still runs.
    QVERIFY(m_cluster->node(2).restart());
    COMPARE_SOON(m_driver->memberState(address), QByteArray("alive"));
}

void AdminDaemonsTest::clusterPageCountsNodesWithAllKeys()
{
    write("a", "1");
    write("b", "2");
    connectWindow();
    const auto headline = [this] { return m_driver->find<QLabel>("safetyHeadline").text(); };
    // A node compares its keys with one other node every ten seconds.
    COMPARE_SOON(headline(), QStringLiteral("Both keys are on all 3 nodes."));
    m_cluster->node(2).killHard();
    COMPARE_SOON(headline(), QStringLiteral("Both keys are on 2 of 3 nodes."));
}

void AdminDaemonsTest::clusterPageShowsLayout()
{
    connectWindow();
    const auto &table = m_driver->find<QTableView>("memberTable");
    VERIFY_SOON(table.isColumnHidden(MemberModel::PartitionsColumn));
    QVERIFY(table.isColumnHidden(MemberModel::ZoneColumn));
    DaemonProcess &fourth = m_cluster->add();
    fourth.setOptions({QStringLiteral("--zone=east")});
    QVERIFY(fourth.start({m_cluster->node(0).address().toString()}));
    const auto shows = [this](const char *label, const char *text) {
        return m_driver->find<QLabel>(label).text().contains(QLatin1String(text));
    };
    VERIFY_SOON(shows("safetyHeadline", "3 copies of each key, across 4 nodes."));
    QVERIFY(!table.isColumnHidden(MemberModel::PartitionsColumn));
    QVERIFY(!table.isColumnHidden(MemberModel::ZoneColumn));
}

void AdminDaemonsTest::otherClusterAtKnownAddressIsNotUsed()
{
    QVERIFY(m_driver->connectTo(m_cluster->node(0).address()));
    const QByteArray id = m_driver->window().session().status().clusterId;
    for (int node = 0; node < 3; ++node)
        m_cluster->node(node).killHard();
    QVERIFY(QDir(m_cluster->node(0).dataDirectory()).removeRecursively());
    QVERIFY(m_cluster->node(0).start());
    QString reason;
    QObject context;
    connect(&m_driver->window().session(), &Session::stillUnreachable, &context,
            [&reason](const QString &why) { reason = why; });
    VERIFY2_SOON(reason.contains(u"another one"), qPrintable(reason));
    QCOMPARE(m_driver->window().session().status().clusterId, id);
}

void AdminDaemonsTest::unsavedTextSurvivesNodeFailures()
{
    write("a", "1");
    QVERIFY(m_cluster->waitForValue("a", "1"));
    connectWindow();
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("{\"unsaved\": true}"));
    COMPARE_SOON(m_driver->memberState(m_cluster->node(1).address()), QByteArray("alive"));
    m_cluster->node(0).killHard();
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("instead of")));
    const auto now = m_driver->window().session().nodeInUse();
    QVERIFY(now != m_cluster->node(0).address());
    QVERIFY(m_driver->banner().contains(QString::fromUtf8(now.toString())));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("{\"unsaved\": true}"));
    QVERIFY(m_driver->window().isWindowModified());
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("a", "{\"unsaved\": true}"));
    VERIFY_SOON(!m_driver->window().isWindowModified());

    m_driver->type(QStringLiteral("\"kept\""));
    m_cluster->node(1).killHard();
    m_cluster->node(2).killHard();
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("No node of the cluster answers")));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("\"kept\""));
    for (int i = 0; i < 3; ++i)
        QVERIFY(m_cluster->node(i).restart());
    QVERIFY(m_cluster->waitForAll());
    VERIFY_SOON(m_driver->isConnected());
    for (int i = 0; i < 3; ++i)
        COMPARE_SOON(m_driver->memberState(m_cluster->node(i).address()), "alive");
    QVERIFY(m_cluster->waitForValue("a", "{\"unsaved\": true}"));
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(m_cluster->waitForValue("a", "\"kept\""));
}

void AdminDaemonsTest::hangingNodeIsReplacedByAnother()
{
    write("a", "1");
    QVERIFY(m_cluster->waitForValue("a", "1"));
    connectWindow();
    QVERIFY(m_driver->open("a"));
    COMPARE_SOON(m_driver->memberState(m_cluster->node(1).address()), QByteArray("alive"));
    m_cluster->node(0).pause();
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("did not answer in time")));
    m_driver->type(QStringLiteral("2"));
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(m_cluster->rest(1).value("a"), QByteArray("2"));
    m_cluster->node(0).resume();
    QVERIFY(m_cluster->waitForValue("a", "2"));
}

void AdminDaemonsTest::staleKeysAreMarkedUntilMajorityReturns()
{
    write("a", "1");
    connectWindow();
    QVERIFY(m_driver->open("a"));
    m_cluster->node(1).killHard();
    m_cluster->node(2).killHard();
    VERIFY_SOON(m_driver->banner().contains(u"may be out of date"));
    QVERIFY(m_driver->waitForValue("1"));
    QVERIFY(m_cluster->node(1).restart());
    VERIFY_SOON(m_driver->banner().isEmpty());
}

void AdminDaemonsTest::historyIsTurnedOnAndRestores()
{
    write("config/tax", "19");
    QCOMPARE(rest().put("/key/config/session?raw&ttl=9000&w=all", "s").status, 200);
    connectWindow();
    QVERIFY(m_driver->open("config/tax"));
    m_driver->press("historyButton");
    const auto &turnOn = m_driver->find<QPushButton>("historyTurnOn");
    VERIFY_SOON(turnOn.isVisible());
    m_driver->press("historyTurnOn");
    auto &prefix = m_driver->find<QLineEdit>("historyPrefix");
    QCOMPARE(prefix.text(), u"config/");
    VERIFY_SOON(label("historyWarning").startsWith("Some of these keys expire"));
    prefix.setText(QStringLiteral("config/t"));
    VERIFY_SOON(label("historyWarning").isEmpty());
    confirm("Turn history on?");
    VERIFY_SOON(label("historyState").startsWith("The last 10 versions are kept."));

    m_driver->type(QStringLiteral("190"));
    m_driver->shortcut(Qt::Key_S);
    auto &list = m_driver->find<QTreeWidget>("historyList");
    const auto &difference = m_driver->find<ValueEditor>("historyDifference");
    COMPARE_SOON(list.topLevelItemCount(), 2);
    COMPARE_SOON(difference.utf8(), "- 19\n+ 190");
    list.setCurrentItem(list.topLevelItem(1));
    COMPARE_SOON(difference.utf8(), "+ 19");
    m_driver->press("historyRestore");
    confirm("Restore");
    QVERIFY(m_cluster->waitForValue("config/tax", "19"));
    COMPARE_SOON(list.topLevelItemCount(), 3);
    QVERIFY(m_driver->waitForValue("19"));

    const auto &undo = m_driver->find<QPushButton>("historyUndo");
    QVERIFY(!undo.isVisible());
    list.setCurrentItem(list.topLevelItem(0));
    VERIFY_SOON(undo.isVisible());
    m_driver->press("historyUndo");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    QCOMPARE(m_driver->find<ValueEditor>("restoreDifference").utf8(), "- 19\n+ 190");
    confirm("Restore");
    QVERIFY(m_cluster->waitForValue("config/tax", "190"));

    m_driver->press("historyTurnOff");
    confirm("Turn history off for config/t*?");
    VERIFY_SOON(turnOn.isVisible());
    write("config/tax", "20");
    COMPARE_SOON(list.topLevelItem(0)->text(2), u"Written, then a gap");
    list.setCurrentItem(list.topLevelItem(0));
    COMPARE_SOON(difference.utf8(), "- 19\n+ 190");
    QVERIFY(!undo.isVisible());
}

/// The key changes again while each question is open.
void AdminDaemonsTest::busyKeyIsOverwrittenAndDeleted()
{
    write("visits", "1");
    connectWindow();
    QVERIFY(m_driver->open("visits"));
    m_driver->type(QStringLiteral("0"));
    write("visits", "2");
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), u"Another client changed this key");
    write("visits", "3");
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_cluster->waitForValue("visits", "0"));
    VERIFY_SOON(!m_driver->window().isWindowModified());

    m_driver->press("deleteButton");
    QVERIFY(!m_driver->questionTitle().isEmpty());
    write("visits", "4");
    m_driver->press("choice0");
    COMPARE_SOON(m_driver->questionTitle(), u"Another client changed this key");
    write("visits", "5");
    QVERIFY(m_driver->answer(0));
    QVERIFY(m_cluster->waitForValue("visits", {}));
}

void AdminDaemonsTest::folderShowsItsDeletedKeys()
{
    QCOMPARE(rest().begin("POST", "/v1/admin/history?prefix=&keep=5").finish().status, 200);
    for (const char *key : {"a/gone", "a/stays", "b/other"})
        write(key, "1");
    QCOMPARE(rest().del("/key/a/gone").status, 200);
    m_driver->press("foldersButton");
    connectWindow();
    m_driver->shortcut(Qt::Key_H, Qt::ControlModifier | Qt::ShiftModifier);
    const auto &list = m_driver->find<QTreeWidget>("historyList");
    COMPARE_SOON(list.topLevelItemCount(), 4);
    QVERIFY(m_driver->clickInFolders("a/"));
    COMPARE_SOON(list.topLevelItemCount(), 3);
    m_driver->find<QCheckBox>("historyOnlyDeleted").click();
    QCOMPARE(list.topLevelItemCount(), 1);
    QCOMPARE(list.topLevelItem(0)->text(0), u"gone");
    VERIFY_SOON(m_driver->find<QPushButton>("historyRestore").isEnabled());
    m_driver->press("historyRestore");
    confirm("Restore");
    QVERIFY(m_cluster->waitForValue("a/gone", "1"));
    // The window opens the restored key, and the panel follows.
    QVERIFY(m_driver->waitForValue("1"));
    COMPARE_SOON(list.topLevelItemCount(), 3);
    QCOMPARE(list.topLevelItem(0)->text(2), u"Written");
    QCOMPARE(list.topLevelItem(1)->text(2), u"Deleted");
}

void AdminDaemonsTest::actionsWithoutRightsAreDisabled()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("a/1", "1"));
    QVERIFY(cluster.rest(0).putValue("a/w/1", "2"));
    QVERIFY(cluster.rest(0).putValue("b", "3"));
    const QTemporaryDir directory;
    const QString file = directory.filePath(QStringLiteral("access"));
    const auto connectWith = [&](const dynakv::security::Rights &rights) {
        writeAccess(file, cluster.node(0), rights);
        m_driver = std::make_unique<WindowDriver>();
        m_driver->window().setAccessFile(file);
        m_driver->press("connectButton"); // The access file contains the address of the node.
        VERIFY_SOON(m_driver->isConnected());
    };
    connectWith({.readPrefixes = {"a/"}, .writePrefixes = {"a/w/"}});
    QVERIFY(m_driver->waitForKeys(2)); // The token does not allow to read the third key.
    QVERIFY(m_driver->open("a/1"));
    QVERIFY(m_driver->editor().isReadOnly());
    QVERIFY(!m_driver->find<QToolButton>("deleteButton").isEnabled());
    QVERIFY2(m_driver->check().contains(QLatin1String("may not change")),
             qPrintable(m_driver->check()));
    QVERIFY(m_driver->open("a/w/1"));
    QVERIFY(!m_driver->editor().isReadOnly());
    QVERIFY(m_driver->find<QToolButton>("deleteButton").isEnabled());
    QVERIFY(m_driver->find<QPushButton>("newKeyButton").isEnabled());

    connectWith({.readPrefixes = {""}});
    QVERIFY(m_driver->waitForKeys(3));
    QVERIFY(!m_driver->find<QPushButton>("newKeyButton").isEnabled());
    m_driver->shortcut(Qt::Key_N);
    QVERIFY(!QApplication::activeModalWidget());
}

/// The window reads its access file again at each failure, and tries at once if that has changed.
void AdminDaemonsTest::outageIsShownWithTheSecret()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QTemporaryFile file;
    QVERIFY(file.open() && file.write(dynakv::test::kTestSecret) > 0 && file.flush());
    m_driver->window().setAccessFile(file.fileName());
    QVERIFY(m_driver->connectTo(cluster.node(0).address()));
    cluster.node(0).killHard();
    VERIFY_SOON(m_driver->banner().contains(u"No node of the cluster"));
}

/// Tokens expire while the window is open.
void AdminDaemonsTest::renewedAccessFileIsUsed()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("a", "1"));
    const QTemporaryDir directory;
    const QString file = directory.filePath(QStringLiteral("access"));
    writeAccess(file, cluster.node(0), {.writePrefixes = {""}});
    m_driver->window().setAccessFile(file);
    m_driver->press("connectButton");
    VERIFY_SOON(m_driver->isConnected());
    QVERIFY(m_driver->open("a"));
    m_driver->type(QStringLiteral("2"));
    const auto access = dynakv::client::readAccessFile(file);
    QVERIFY(access);
    const QByteArray id = dynakv::security::tokenIdText(access->credentials->rights->id);
    const QByteArray until = QByteArray::number(access->credentials->rights->untilSeconds);
    const HttpResult revoked =
        cluster.rest(0).begin("POST", "/v1/admin/revoke?token=" + id + "&until=" + until).finish();
    QVERIFY2(revoked.status == 200, revoked.body.constData());
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("access file")));
    QCOMPARE(m_driver->editor().utf8(), QByteArray("2"));
    writeAccess(file, cluster.node(0), {.writePrefixes = {""}});
    VERIFY_SOON(m_driver->isConnected());
    m_driver->shortcut(Qt::Key_S);
    QVERIFY(cluster.waitForValue("a", "2"));

    QVERIFY(cluster.rest(0).putValue("b1", "1") && cluster.rest(0).putValue("b2", "1"));
    cluster.node(0).killHard();
    const QByteArray secret = dynakv::security::ClusterSecret::generate().toText();
    cluster.node(0).protect(secret);
    QVERIFY(cluster.node(0).launch());
    VERIFY_SOON(m_driver->banner().contains(u"secret has changed"));
    writeAccess(file, cluster.node(0), {.writePrefixes = {"b"}}, secret);
    VERIFY_SOON(m_driver->isConnected());
    QVERIFY(m_driver->waitForKeys(2)); // The list follows the narrower prefix.
}

void AdminDaemonsTest::readOnlyConnectionShowsCompressedValue()
{
    const QByteArray gzip = QByteArray::fromHex("1f8b0800000000000203ab564a54b232d451ca4bcc4d55b2"
                                                "5272cccb4b54aa0500ec05d74415000000");
    QCOMPARE(m_cluster->rest(1).put("/key/a?raw&w=all", gzip).status, 200);
    connectWindow();
    m_driver->find<QAction>("editConnectionAction").trigger();
    VERIFY_SOON(QApplication::activeModalWidget());
    QTest::keyClicks(&m_driver->find<QLineEdit>("connectionName"), QStringLiteral("Production"));
    QTest::keyClick(&m_driver->find<QCheckBox>("connectionReadOnly"), Qt::Key_Space);
    m_driver->press("connectionSave");
    VERIFY_SOON(!QApplication::activeModalWidget());
    QVERIFY(m_driver->open("a"));
    VERIFY_SOON(m_driver->editor().utf8().contains("Anna"));
    m_driver->shortcut(Qt::Key_F3, Qt::NoModifier);
    QTest::keyClicks(&m_driver->find<QLineEdit>("findField"), QStringLiteral("anna"));
    COMPARE_SOON(m_driver->find<QLabel>("findCount").text(), QStringLiteral("1 of 1"));
    QVERIFY(!m_driver->find<QToolButton>("deleteButton").isEnabled());
    // The connection stays read only when the window switches to another node.
    m_cluster->node(0).killHard();
    VERIFY_SOON(m_driver->banner().contains(QLatin1String("Using")));
    QVERIFY(m_driver->find<QWidget>("readOnlyPill").isVisible());
    QVERIFY(!m_driver->find<QPushButton>("newKeyButton").isEnabled());
    QCOMPARE(m_cluster->rest(1).get("/key/a?raw").body, gzip);
}

int main(int argc, char **argv)
{
    QApplication application(argc, argv);
    AdminDaemonsTest test;
    return QTest::qExec(&test, argc, argv);
}
#include "tst_admin_daemons.moc"
