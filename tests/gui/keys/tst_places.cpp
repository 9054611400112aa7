// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/shell/theme.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/text/collection.h"
#include "tests/gui/support/access_file.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QComboBox>
#include <QHeaderView>
#include <QJsonArray>
#include <QLineEdit>
#include <QMenu>
#include <QSettings>
#include <QSplitter>
#include <QToolButton>
#include <QTreeWidget>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

/// The places, patterns and kinds in the list of keys of the real window, against real nodes.
class PlacesTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { m_theme.apply(Theme::Choice::Light); }
    void patternIsAnchoredBesideABusyWriter();
    void eachPlaceHasItsOwnNamesAndFolders();
    void narrowTokenFindsItsDatabase();
    void keyOfAnotherPlaceSwitchesToIt();
    void kindsHaveBadgesAndAFilter();
    void nodeWithSomeKeysListsByKind();
    void groupingIsChosenOnce();
    void columnTitlesAreNotClipped();

private:
    static QByteArray namesIn(const QAbstractItemView &view)
    {
        QByteArrayList names;
        for (int row = 0; row < view.model()->rowCount(); ++row)
            names += view.model()->index(row, 0).data().toByteArray();
        return names.join(' ');
    }
    QByteArray names() { return namesIn(m_driver->keys()); }
    QByteArray folderNames() { return namesIn(m_driver->find<QTreeView>("keyTree")); }
    QString place() { return m_driver->find<QToolButton>("placeButton").text(); }
    /// Returns the choices of a button, also those in inner menus.
    QList<QAction *> choicesOf(const char *button)
    {
        QMenu *menu = m_driver->find<QToolButton>(button).menu();
        Q_EMIT menu->aboutToShow();
        QList<QAction *> all = menu->findChildren<QAction *>();
        all.removeIf([](const QAction *each) { return !each->isCheckable(); });
        return all;
    }
    /// Returns the places in the outer menu.
    QByteArray places()
    {
        QByteArrayList texts;
        for (const QAction *each : choicesOf("placeButton"))
            if (each->parent() == m_driver->find<QToolButton>("placeButton").menu())
                texts += each->text().toUtf8();
        return texts.join('|');
    }
    void choose(const char *button, const char *text)
    {
        for (QAction *each : choicesOf(button))
            if (each->text().section(u'\t', 0, 0) == QLatin1String(text))
                return each->trigger();
        QFAIL(text);
    }
    void writeCollection(const QByteArray &key, text::Collection::Kind kind, int entries = 1)
    {
        text::Collection collection{kind};
        for (int i = 0; i < entries; ++i)
            collection.entries.push_back({QByteArray::number(i).rightJustified(200, '0')});
        client::RestClient writer({m_cluster->node(0).address()});
        std::optional<QByteArray> failure;
        writer.put(key, {collection.toJson(), true, text::contentTypeOf(kind)}, &writer,
                   [&failure](const auto &answer) { failure = answer.failure.message; });
        VERIFY_SOON(failure);
        QCOMPARE(failure.value_or(""), "");
    }

    Theme m_theme{*qApp};
};

void PlacesTest::patternIsAnchoredBesideABusyWriter()
{
    for (const char *key :
         {"session:a1", "redis/1/session:a2", "redis/0/session:abc", "redis/0/session:abd",
          "redis/0/oauth_session:abc", "redis/0/Session:abc"})
        write(key, "1");
    client::RestClient writer({m_cluster->node(2).address()});
    int writes = 0;
    std::function<void()> writeNext = [&] {
        ++writes;
        const QByteArray key = (writes % 2 == 0 ? "redis/0/old_session:a" : "redis/10/session:a") +
                               QByteArray::number(writes % 50) + 'c';
        writer.put(key, {"1"}, &writer, [&writeNext](const auto &) { writeNext(); });
    };
    writeNext();
    VERIFY_SOON(writes > 4);
    connectWindow();
    m_driver->filter(QStringLiteral("*session:a*"));
    COMPARE_SOON(names(), "session:a1");
    choose("placeButton", "Redis database 0");
    m_driver->filter(QStringLiteral("session:a*"));
    COMPARE_SOON(names(), "session:abc session:abd");
    m_driver->filter(QStringLiteral("s*:a*c"));
    COMPARE_SOON(names(), "session:abc");
    QVERIFY(m_driver->find<QWidget>("deleteMatches").isVisible());
    QCOMPARE(m_driver->find<KeyPanel>("keyPanel").filter().description(), u"s*:a*c");
    // A pattern without matches does not become a wider search.
    m_driver->filter(QStringLiteral("ession:a*"));
    VERIFY_SOON(m_driver->find<KeyPanel>("keyPanel").rows().hasAnswer());
    QVERIFY(!m_driver->keys().isVisible() && !m_driver->find<QWidget>("deleteMatches").isVisible());
    // Programs still find the text anywhere, in any case.
    QCOMPARE(rest().get("/v1/keys?search=ESSION:ab*").object()[u"keys"].toArray().size(), 4);
}

void PlacesTest::eachPlaceHasItsOwnNamesAndFolders()
{
    for (const char *key : {"config/a:b", "config/c", "redis/notes", "redis/0/page:/a/b",
                            "redis/0/user:1", "redis/0/user:2", "redis/12/a"})
        write(key, "1");
    m_driver->press("foldersButton");
    connectWindow();
    COMPARE_SOON(folderNames(), "config/ redis/");
    QCOMPARE(label("keyFooter"), "3 keys");
    QVERIFY(m_driver->clickInFolders("redis/"));
    COMPARE_SOON(label("folderFacts"), "1 key  ·  12 B");
    QVERIFY(!m_driver->find<QWidget>("folderRevert").isEnabled());
    COMPARE_SOON(places(), "REST keys|Redis database 0\t3 keys|Redis database 12\t1 key");

    choose("placeButton", "Redis database 0");
    COMPARE_SOON(folderNames(), "page: user:");
    QVERIFY(!m_driver->find<QWidget>("folderPanel").isVisible());
    QVERIFY(m_driver->clickInFolders("redis/0/user:"));
    COMPARE_SOON(m_driver->find<TextLabel>("folderTitle").fullText(), u"user:");
    m_driver->filter(QStringLiteral("S"));
    COMPARE_SOON(names(), "user:1 user:2"); // The s of `redis/0/` does not count.

    m_driver->filter({});
    choose("placeButton", "Redis database 7");
    COMPARE_SOON(label("keyFooter"), "0 keys");
    QCOMPARE(m_driver->find<KeyPanel>("keyPanel").prefix(), "redis/7/");
    write("redis/7/first", "1");
    COMPARE_SOON(folderNames(), "first");
    command("Disconnect");
    connectWindow();
    COMPARE_SOON(folderNames(), "first");
}

void PlacesTest::narrowTokenFindsItsDatabase()
{
    m_cluster = std::make_unique<Cluster>(1);
    m_cluster->node(0).protect();
    QVERIFY(m_cluster->start());
    for (const char *key : {"config", "redis/0/sess:1", "redis/3/sess:1", "redis/3/user:1"})
        QVERIFY(m_cluster->rest(0).putValue(key, "1"));
    const QString file = m_cluster->directory() + QLatin1String("/narrow.access");
    writeAccess(file, m_cluster->node(0), {.writePrefixes = {"redis/3/sess:", "redis/5/"}});
    m_driver->window().setAccessFile(file);
    connectWindow();
    COMPARE_SOON(names(), "sess:1");
    QCOMPARE(place(), u"Redis database 3");
    QCOMPARE(places(), "REST keys|Redis database 3\t1 key");
    QCOMPARE(choicesOf("placeButton").size(), 3);
    m_driver->filter(QStringLiteral("*:1"));
    COMPARE_SOON(names(), "sess:1");
}

void PlacesTest::keyOfAnotherPlaceSwitchesToIt()
{
    write("zebra", "1");
    write("redis/2/my:Zebra", "2");
    connectWindow();
    m_driver->filter(QStringLiteral("z"));
    m_driver->shortcut(Qt::Key_K);
    QTest::keyClicks(&m_driver->find<QWidget>("command"), QStringLiteral("zebra"));
    auto &found = m_driver->find<QTreeWidget>("commands");
    COMPARE_SOON(namesIn(found), "zebra my:Zebra");
    QCOMPARE(found.topLevelItem(1)->text(1), u"Redis database 2");
    enter("command", QStringLiteral("my:*"));
    QVERIFY(m_driver->waitForValue("2"));
    QCOMPARE(place(), u"Redis database 2");
    COMPARE_SOON(names(), "my:Zebra");

    waitForJob();
    m_driver->shortcut(Qt::Key_3);
    VERIFY_SOON(label("changeState").startsWith("Following"));
    write("redis/4/news", "4");
    auto &changes = m_driver->find<QTreeWidget>("changeList");
    COMPARE_SOON(namesIn(changes), "news (database 4)");
    QTest::keyClick(&changes, Qt::Key_Home);
    QTest::keyClick(&changes, Qt::Key_Return);
    COMPARE_SOON(names(), "news");

    choose("placeButton", "REST keys");
    m_driver->filter(QStringLiteral("redis/2/my"));
    COMPARE_SOON(names(), "my:Zebra");
    QCOMPARE(m_driver->find<QLineEdit>("keyFilter").text(), u"my");
}

void PlacesTest::kindsHaveBadgesAndAFilter()
{
    using Kind = text::Collection::Kind;
    write("json", "1");
    QCOMPARE(rest().put("/key/raw?raw&w=all", "\xff").status, 200);
    write("redis/0/a", "1");
    writeCollection("redis/0/b", Kind::Hash);
    writeCollection("redis/0/c", Kind::Set, 1400); // Too large for a preview.
    writeCollection("redis/0/cc", Kind::List);
    writeCollection("redis/0/d", Kind::SortedSet);
    const auto badges = [this] {
        QStringList all;
        const QAbstractItemModel &model = *m_driver->keys().model();
        for (int row = 0; row < model.rowCount(); ++row)
            if (const QVariant kind = model.index(row, 0).data(KeyRows::KindRole); kind.isValid())
                all += badgeOf(kind.value<KeyKind>());
        return all.join(u' ');
    };
    connectWindow();
    COMPARE_SOON(badges(), u"JSON RAW");
    choose("kindButton", "Raw");
    COMPARE_SOON(names(), "raw");
    choose("placeButton", "Redis database 0");
    COMPARE_SOON(badges(), u"STR HASH SET LIST ZSET");
    for (const auto &[kind, name] : {std::pair("String", "a"),
                                     {"Hash", "b"},
                                     {"Set", "c"},
                                     {"Sorted set", "d"},
                                     {"List", "cc"}}) {
        choose("kindButton", kind);
        COMPARE_SOON(names(), name);
    }
    m_driver->filter(QStringLiteral("c*"));
    COMPARE_SOON(names(), "cc");
    QVERIFY(!m_driver->find<QWidget>("deleteMatches").isVisible());
    choose("kindButton", "All kinds");
    COMPARE_SOON(names(), "c cc");
}

void PlacesTest::nodeWithSomeKeysListsByKind()
{
    QVERIFY(m_cluster->add().start({m_cluster->node(0).address().toString()}));
    connectWindow();
    const Session &session = m_driver->window().session();
    VERIFY_SOON(session.status().isSpread() && session.status().placement.moving == 0 &&
                session.status().self().partitions < 256);
    for (int i = 0; i < 6; ++i) {
        write("json" + QByteArray::number(i), "1");
        writeCollection("set" + QByteArray::number(i), text::Collection::Kind::Set);
    }
    // A search is not repeated by itself, so all copies must be there.
    COMPARE_SOON(m_cluster->rest(0).get("/v1/keys?kind=set").object()[u"keys"].toArray().size(), 6);
    choose("kindButton", "Set");
    COMPARE_SOON(names(), "set0 set1 set2 set3 set4 set5");
    VERIFY_SOON(rest().get("/v1/keys?kind=set&limit=1").headers["link"].contains("kind=set"));
    QCOMPARE(rest().get("/v1/keys?kind=bitmap").status, 400);
    QCOMPARE(rest().get("/v1/keys?kind=set&delimiter=/").status, 400);
}

void PlacesTest::groupingIsChosenOnce()
{
    write("user:1", "1");
    for (const char *key : {"redis/0/a", "redis/0/b", "redis/0/c"})
        write(key, "1");
    m_driver->press("foldersButton");
    connectWindow();
    VERIFY_SOON(QSettings().allKeys().filter(QStringLiteral("delimiters/")).size() == 1);
    for (const char *key : {"app/a", "app/b", "app/c"})
        write(key, "1");
    command("Disconnect");
    connectWindow();
    COMPARE_SOON(folderNames(), "app/a app/b app/c user:");
    // These requests come after those that would recognise the keys again.
    QVERIFY(m_driver->clickInFolders("user:"));
    QVERIFY(m_driver->clickInFolders("user:1"));
    QVERIFY(m_driver->waitForValue("1"));
    QCOMPARE(m_driver->find<QComboBox>("folderDelimiter").currentText(), u":");
}

void PlacesTest::columnTitlesAreNotClipped()
{
    QVERIFY(rest().putValue("a?ttl=9000&w=all", "1"));
    connectWindow();
    m_driver->window().resize(1400, 700);
    QVERIFY(m_driver->waitForKeys(1));
    auto &panel = m_driver->find<KeyPanel>("keyPanel");
    for (const int sorted :
         {-1, int{KeyRows::ExpiresColumn}, int{KeyRows::UpdatedColumn}, int{KeyRows::SizeColumn}}) {
        auto &table = m_driver->find<QTableView>(sorted < 0 ? "keyTable" : "sortedTable");
        if (sorted >= 0)
            panel.sortBy(sorted);
        VERIFY_SOON(table.isVisible() && table.model()->rowCount() == 1);
        for (int width = 300; width < 900; width += 20) {
            m_driver->find<QSplitter>("browserSplitter").setSizes({width, 1400 - width});
            QCoreApplication::sendPostedEvents();
            const QHeaderView &header = *table.horizontalHeader();
            QCOMPARE_LE(header.length(), table.viewport()->width());
            for (int column = 0; column < header.count(); ++column)
                QCOMPARE_GE(header.sectionSize(column), header.sectionSizeHint(column));
        }
    }
}

QTEST_MAIN(PlacesTest)
#include "tst_places.moc"
