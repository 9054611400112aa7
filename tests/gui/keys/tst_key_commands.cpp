// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"
#include "admin-gui/keys/key_actions.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/widgets/tokens.h"
#include "tests/gui/support/window_test.h"
#include "tests/support/file_bytes.h"

#include <QAbstractButton>
#include <QApplication>
#include <QDialog>
#include <QDir>
#include <QHeaderView>
#include <QJsonArray>
#include <QLineEdit>
#include <QProgressBar>
#include <QStatusBar>
#include <QTimer>
#include <QTreeWidget>

using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

/// A rename of so many keys goes in steps.
constexpr int kBeyondOneRename = 5200;

/// Counts a key up through its own node, whenever the window waits for something.
class BusyCounter
{
public:
    BusyCounter(RestProbe node, QByteArray key)
        : m_node(std::move(node))
        , m_key(std::move(key))
    {
        m_timer.callOnTimeout(&m_timer, [this] { write(); });
        m_timer.start(20);
        write();
    }

    void write()
    {
        QVERIFY(m_node.putValue(m_key + "?w=all&timeout=60000", QByteArray::number(++m_count)));
    }
    [[nodiscard]] QByteArray last() const { return QByteArray::number(m_count); }
    [[nodiscard]] bool isIntact() const { return m_node.value(m_key + "?r=all") == last(); }

private:
    RestProbe m_node;
    QByteArray m_key;
    QTimer m_timer;
    int m_count = 0;
};

} // namespace

/// The commands for many keys and their previews in the real window, against three real nodes.
class KeyCommandsTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { m_theme.apply(Theme::Choice::Light); }
    void renameAndDuplicateStayInTheirDatabase();
    void restKeyIsNotRenamedIntoADatabase();
    void renameOfSeveralPagesIsOneTransaction();
    void renameLosesNoWriteOfABusyKey();
    void renameGoesOnAfterItsNodeHasDied();
    void closingTheWindowStopsARenameBetweenPages();
    void allMatchesAreDeletedBesideABusyWriter();
    void manyFoldersOfMatchesAreCountedTogether();
    void commandsForAllRestKeysLeaveDatabasesAlone();
    void stoppedExportLeavesNoFile();
    void previewIsFilteredSortedAndSwapped();
    void previewSaysWhenKeysChangeInSteps();

private:
    /// Writes keys whose names have 10000, 10001 and so on in place of `#`.
    void writeMany(const QByteArray &name, int count, const QByteArray &members = {});
    /// Returns all keys of \a prefix with their expiries, without the prefix.
    QByteArrayList keysUnder(const QByteArray &prefix);
    KeyActions &actions() { return *m_driver->window().findChild<KeyActions *>(); }
    QString status() { return m_driver->window().statusBar()->currentMessage(); }
    /// Calls \a run once, when the bar of the open job first moves.
    void onFirstProgress(const std::function<void()> &run, Qt::ConnectionType type);
    /// Waits for the preview of matches, and returns its rows as `FOLDER COUNT`.
    QByteArray matchRows();

    Theme m_theme{*qApp};
};

void KeyCommandsTest::writeMany(const QByteArray &name, int count, const QByteArray &members)
{
    QByteArray lines;
    for (int i = 0; i < count; ++i)
        lines += R"({"op":"put",)" + members + R"("value":1,"key":")" +
                 QByteArray(name).replace('#', QByteArray::number(10'000 + i)) + "\"}\n";
    QCOMPARE(rest().batch(lines, "?w=all&timeout=60000", 60'000).status, 200);
}

QByteArrayList KeyCommandsTest::keysUnder(const QByteArray &prefix)
{
    QByteArrayList keys;
    QByteArray after;
    do {
        const HttpResult page = rest().get("/v1/keys?majority=true&limit=1000&prefix=" + prefix +
                                           (after.isEmpty() ? "" : "&after=") + after);
        if (page.status != 200)
            return {page.body};
        const QJsonObject body = page.object();
        const QJsonArray rows = body[u"keys"].toArray();
        for (const QJsonValue row : rows)
            keys += row[u"key"].toString().toUtf8().sliced(prefix.size()) +
                    row[u"expires_at"].toString().toUtf8();
        after = body[u"next"].toString().toUtf8();
    } while (!after.isEmpty());
    return keys;
}

void KeyCommandsTest::onFirstProgress(const std::function<void()> &run, Qt::ConnectionType type)
{
    const auto &bar = m_driver->find<QProgressBar>("progressBar");
    QVERIFY(bar.maximum() > 0); // The bar does not bounce.
    connect(&bar, &QProgressBar::valueChanged, this, run,
            static_cast<Qt::ConnectionType>(type | Qt::SingleShotConnection));
}

QByteArray KeyCommandsTest::matchRows()
{
    const auto list = [this] {
        return m_driver->window().findChild<QTreeWidget *>(QStringLiteral("matchFolders"));
    };
    if (!QTest::qWaitFor([&] { return list() && list()->isVisible(); }, 30'000))
        return "no preview: " + m_driver->questionText().toUtf8();
    QByteArrayList rows;
    for (QTreeWidgetItemIterator row(list()); *row; ++row)
        rows +=
            (*row)->text(0).toUtf8() + ' ' + QByteArray::number(QLocale().toInt((*row)->text(1)));
    return rows.join(',');
}

void KeyCommandsTest::renameAndDuplicateStayInTheirDatabase()
{
    QVERIFY(rest().putValue("redis/3/user:1?ttl=9000&w=all", "1"));
    const QByteArray expiry = keysUnder("redis/3/user:1").value(0);
    write("user:2", "2"); // The same name in another place is no obstacle.
    const BusyCounter writer(rest(), "redis/3/visits");
    connectWindow();
    QVERIFY(m_driver->open("redis/3/user:1"));
    command("Rename");
    QCOMPARE(m_driver->find<QLineEdit>("newName").text(), u"user:1");
    enter("newName", QStringLiteral("visits"));
    VERIFY_SOON(m_driver->questionText().contains(u"already exists"));
    enter("newName", QStringLiteral("user:2"));
    COMPARE_SOON(status(), u"Renamed 1 key");
    waitForJob();
    actions().duplicate({"redis/3/user:"}, false, ":");
    QCOMPARE(m_driver->find<QLineEdit>("newName").text(), u"user:");
    enter("newName", QStringLiteral("old"));
    COMPARE_SOON(status(), u"Duplicated 1 key");
    QCOMPARE(keysUnder(""), QByteArrayList({"redis/3/old:2" + expiry, "redis/3/user:2" + expiry,
                                            "redis/3/visits", "user:2"}));
    QVERIFY(writer.isIntact());
}

void KeyCommandsTest::restKeyIsNotRenamedIntoADatabase()
{
    write("old/0/a", "1");
    write("old/b", "1");
    connectWindow();
    actions().duplicate({"old/"}, true, "/");
    enter("newName", QStringLiteral("redis/0/"));
    VERIFY_SOON(m_driver->questionText().contains(u"belong to Redis database 0"));
    enter("newName", QStringLiteral("redis/"));
    VERIFY_SOON(m_driver->questionText().contains(u"another database"));
    confirm("Renamed only 1 of 2 keys");
    QCOMPARE(keysUnder("").join(','), "old/0/a,redis/b");
}

void KeyCommandsTest::renameOfSeveralPagesIsOneTransaction()
{
    writeMany("old/#", 1200);
    const QByteArrayList names = keysUnder("old/");
    connectWindow();
    actions().duplicate({"old/", {}, 1200}, true, "/");
    enter("newName", QStringLiteral("new"));
    VERIFY_SOON(status().startsWith(u"Renamed"));
    QCOMPARE(keysUnder("new/"), names);
    QCOMPARE(keysUnder("old/"), QByteArrayList());
    const auto versionOf = [this](const QByteArray &key) {
        const QJsonObject page = rest().get("/v1/keys?majority=true&prefix=" + key).object();
        return page[u"keys"][0][u"version"].toString();
    };
    QVERIFY(!versionOf("new/10000").isEmpty());
    QCOMPARE(versionOf("new/11199"), versionOf("new/10000"));
}

void KeyCommandsTest::renameLosesNoWriteOfABusyKey()
{
    writeMany("redis/0/cart:#", kBeyondOneRename, R"("ttl":9000,)");
    const QByteArrayList carts = keysUnder("redis/0/cart:");
    BusyCounter writer(rest(), "redis/0/cart:busy");
    connectWindow();
    actions().duplicate({"redis/0/cart:", {}, kBeyondOneRename + 1}, true, ":");
    enter("newName", QStringLiteral("basket:"));
    // The job reads ahead, so its copy of the busy key can be old.
    onFirstProgress([&] { writer.write(); }, Qt::DirectConnection);
    VERIFY_SOON(status().startsWith(u"Renamed") ||
                m_driver->questionText().endsWith(u"Both keys exist."));
    QCOMPARE(keysUnder("redis/0/basket:"), carts + QByteArrayList{"busy"});
    QCOMPARE(keysUnder("redis/0/cart:1"), QByteArrayList());
    // The last write is under the old name, or it came before the rename.
    QVERIFY(writer.isIntact() || rest().value("redis/0/basket:busy?r=all") == writer.last());
}

void KeyCommandsTest::renameGoesOnAfterItsNodeHasDied()
{
    writeMany("old/#", kBeyondOneRename);
    const QByteArrayList names = keysUnder("old/");
    connectWindow();
    actions().duplicate({"old/", {}, kBeyondOneRename}, true, "/");
    enter("newName", QStringLiteral("new"));
    onFirstProgress([this] { m_cluster->node(0).killHard(); }, Qt::DirectConnection);
    VERIFY_SOON(status().startsWith(u"Renamed") || !m_driver->questionText().isEmpty());
    QCOMPARE(m_driver->questionText(), QString());
    QCOMPARE(keysUnder("new/"), names);
    QCOMPARE(keysUnder("old/"), QByteArrayList());
}

void KeyCommandsTest::closingTheWindowStopsARenameBetweenPages()
{
    writeMany("old/#", kBeyondOneRename);
    const QByteArrayList names = keysUnder("old/");
    connectWindow();
    actions().duplicate({"old/", {}, kBeyondOneRename}, true, "/");
    enter("newName", QStringLiteral("new"));
    onFirstProgress([this] { QVERIFY(!m_driver->window().close()); }, Qt::DirectConnection);
    VERIFY_SOON(m_driver->questionText().startsWith(u"You stopped it."));
    const QByteArrayList renamed = keysUnder("new/");
    QVERIFY(!renamed.isEmpty() && renamed != names);
    QCOMPARE(renamed + keysUnder("old/"), names);
    confirm(qPrintable(QLatin1String("after %1 keys").arg(QLocale().toString(renamed.size()))));
    VERIFY_SOON(m_driver->window().close());
}

void KeyCommandsTest::allMatchesAreDeletedBesideABusyWriter()
{
    writeMany("redis/0/session:a#", 1200);
    writeMany("redis/0/session:admin:#", 3);
    writeMany("redis/0/session:api:#", 2);
    for (const char *key : {"redis/0/oauth_session:abc", "redis/0/session:Abc", "redis/0/session:b",
                            "redis/1/session:abc", "session:abc"})
        write(key, "1");
    BusyCounter writer(rest(), "redis/0/session:active");
    connectWindow();
    Q_EMIT m_driver->window().findChild<KeyPanel *>()->deleteMatchesRequested(
        *KeyFilter::parse(Place::ofDatabase(0), QStringLiteral("session:a*")));
    confirm("also matches longer names");
    QCOMPARE(matchRows(), "session: 1201,session:admin: 3,session:api: 2");
    QVERIFY(label("matchTitle").endsWith("from " + m_cluster->node(0).address().toString() + '?'));
    QCOMPARE(label("matchSearch"), "Redis database 0, with the pattern session:a*");
    QCOMPARE(m_driver->find<QTreeWidget>("matchKeys").topLevelItem(0)->text(0), u"session:a10000");
    auto &folders = m_driver->find<QTreeWidget>("matchFolders");
    QTest::keyClick(&folders, Qt::Key_End);
    QTest::keyClick(&folders, Qt::Key_Space);
    writer.write();
    write("redis/0/session:added", "1");
    m_driver->press("matchDelete");
    VERIFY_SOON(m_driver->questionText().contains(u"“session:active”: Another client"));
    confirm(qPrintable(QLatin1String("Deleted only %1 of").arg(QLocale().toString(1203))));
    QCOMPARE(keysUnder("").join(','),
             "redis/0/oauth_session:abc,redis/0/session:Abc,redis/0/session:active,"
             "redis/0/session:added,redis/0/session:api:10000,redis/0/session:api:10001,"
             "redis/0/session:b,redis/1/session:abc,session:abc");
    QVERIFY(writer.isIntact());
}

void KeyCommandsTest::manyFoldersOfMatchesAreCountedTogether()
{
    writeMany("user:#:mail", 150);
    for (const char *key : {"mail", "mailbox", "team:1:mail", "redis/0/user:1:mail"})
        write(key, "1");
    connectWindow();
    const KeyFilter filter = *KeyFilter::parse({}, QStringLiteral("*mail"));
    actions().removeMatches(filter, ":", {});
    QCOMPARE(matchRows(), "In no folder 1,team: 1,user: 150");
    m_driver->press("matchCancel");
    waitForJob();
    QCOMPARE(keysUnder("").size(), 154);
    actions().removeMatches(filter, ":", {});
    QCOMPARE(matchRows().count(','), 2);
    m_driver->press("matchDelete");
    COMPARE_SOON(status(), u"Deleted 152 keys");
    QCOMPARE(keysUnder("").join(','), "mailbox,redis/0/user:1:mail");
}

void KeyCommandsTest::commandsForAllRestKeysLeaveDatabasesAlone()
{
    writeMany("redis/0/#", 1100);
    for (const char *key : {"a", "redis/00", "z"})
        write(key, "1");
    const QByteArrayList database = keysUnder("redis/0/");
    connectWindow();
    const KeyActions::Ranges everything{{"", {}, 1000, true}};
    const QString path = m_cluster->directory() + QLatin1String("/export");
    actions().exportTo(everything, path);
    VERIFY_SOON(status().startsWith(u"Exported 3 keys"));
    QCOMPARE(readFile(path).count("\"key\":"), 3);
    waitForJob();
    actions().changeExpiry(everything);
    enter("ttl", QStringLiteral("2h"));
    COMPARE_SOON(status(), u"Changed the expiry of 3 keys");
    QVERIFY(expires("redis/00"));
    waitForJob();
    actions().remove(everything);
    confirm("(3 keys)?");
    COMPARE_SOON(status(), u"Deleted 3 keys");
    QCOMPARE(keysUnder("").size(), database.size());
    QCOMPARE(keysUnder("redis/0/"), database);
}

void KeyCommandsTest::stoppedExportLeavesNoFile()
{
    writeMany("log/#", 2100);
    connectWindow();
    const QTemporaryDir directory;
    const auto files = [&] { return QDir(directory.path()).entryList(QDir::Files); };
    actions().exportTo({{"log/", {}, 2100}}, directory.filePath(QStringLiteral("export")));
    onFirstProgress(
        [&] {
            QVERIFY(files().contains(u"export.partial"));
            m_driver->find<QDialog>("progressDialog").close();
        },
        Qt::QueuedConnection);
    confirm("Nothing was exported");
    QCOMPARE(files(), QStringList());
}

void KeyCommandsTest::previewIsFilteredSortedAndSwapped()
{
    Cluster production(1);
    QVERIFY(production.start());
    connections::remember({.address = QString::fromUtf8(production.node(0).address().toString()),
                           .clusterId = "unknown",
                           .name = QStringLiteral("Production")});
    for (const char *key : {"b/only", "c/both", "d/both"})
        QVERIFY(production.rest(0).putValue(key, "1"));
    for (const char *key : {"a/new", "c/both", "d/both"})
        write(key, "2");
    connectWindow();
    command("Key: Compare");
    confirm("another cluster");
    QCOMPARE(previewRows().join(','),
             "+c/both Changed,+d/both Changed,b/only To delete,+a/new New");
    QHeaderView &titles = *m_driver->find<QTableView>("previewTable").horizontalHeader();
    QTest::mouseClick(titles.viewport(), Qt::LeftButton, {}, {20, titles.height() / 2});
    QCOMPARE(previewRows().join(','),
             "+a/new New,b/only To delete,+c/both Changed,+d/both Changed");

    m_driver->press("previewSwap");
    VERIFY_SOON(m_driver->window().findChild<QDialog *>(QStringLiteral("previewDialog")) &&
                !label("previewTitle")
                     .startsWith("Copy all keys from " + m_cluster->node(0).address().toString()));
    QCOMPARE(previewRows().join(','),
             "+c/both Changed,+d/both Changed,a/new To delete,+b/only New");
    enter("previewFilter", QStringLiteral("D/"));
    QCOMPARE(previewRows().join(','), "+d/both Changed");
    m_driver->find<QAbstractButton>("previewChanged").click();
    QVERIFY(label("previewHelp").startsWith("The filter hides 2 ticked changes"));

    // The button that overwrites is filled, and Cancel is not.
    const auto fillOf = [this](const char *name) {
        const QImage image = m_driver->find<QWidget>(name).grab().toImage();
        return image.pixelColor(image.width() / 2, image.height() / 8);
    };
    QCOMPARE(fillOf("previewApply"), tokens().bad);
    QVERIFY(fillOf("previewCancel").lightness() > 200);
    m_driver->press("previewApply");
    VERIFY_SOON(status().startsWith(u"Changed 2 keys"));
    for (const auto &[key, value] :
         {std::pair("a/new", "2"), {"b/only", "1"}, {"c/both", "1"}, {"d/both", "2"}})
        QVERIFY(m_cluster->waitForValue(key, value));
    QCOMPARE(production.rest(0).value("c/both") + production.rest(0).value("a/new"), "1");
}

void KeyCommandsTest::previewSaysWhenKeysChangeInSteps()
{
    Cluster production(1);
    QVERIFY(production.start());
    connections::remember({.address = QString::fromUtf8(production.node(0).address().toString()),
                           .clusterId = "unknown",
                           .name = QStringLiteral("Production")});
    QVERIFY(production.rest(0).putValue("only", "1"));
    writeMany("k#", 10'000);
    connectWindow();
    command("Key: Compare");
    confirm("another cluster");
    QCOMPARE(previewRows().size(), 10'001);
    QVERIFY(label("previewHelp").startsWith("Red is the current value"));
    m_driver->find<QAbstractButton>("previewDeleted").click();
    QVERIFY(label("previewHelp").startsWith("The keys change in steps"));
    m_driver->press("previewCancel");
}

QTEST_MAIN(KeyCommandsTest)
#include "tst_key_commands.moc"
