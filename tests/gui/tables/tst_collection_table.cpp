// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/sample_data.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/key_writer.h"
#include "admin-gui/values/tables/collection_model.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/text/strict_json.h"
#include "tests/gui/support/window_test.h"

#include <QAccessible>
#include <QApplication>
#include <QClipboard>
#include <QComboBox>
#include <QDialog>
#include <QHeaderView>
#include <QJsonArray>
#include <QJsonDocument>
#include <QLineEdit>
#include <QMenu>
#include <QPushButton>
#include <QScrollBar>
#include <QToolButton>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;
using text::Collection;

namespace {

/// Sends \a command, whose words are separated by spaces, to `POST /v1/redis`.
Response sendCommand(const base::Endpoint &node, const QByteArray &command)
{
    QByteArrayList words = command.split(' ');
    for (QByteArray &word : words)
        word = text::toJsonString(word);
    const QByteArray body = R"({"database":0,"commands":[[)" + words.join(',') + "]]}";
    return {node,
            "POST /v1/redis HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: " +
                QByteArray::number(body.size()) + "\r\n",
            body};
}

/// Sends a command again as soon as it has the reply. A `#` becomes the number of the write.
class RepeatedCommand
{
public:
    RepeatedCommand(const base::Endpoint &node, const QByteArray &command)
    {
        m_timer.callOnTimeout(&m_timer, [this, node, command] {
            if (m_response && !m_response->isOver())
                return;
            finish();
            if (m_count < m_countMax)
                m_response.emplace(sendCommand(
                    node, QByteArray(command).replace('#', QByteArray::number(m_count))));
        });
        m_timer.start(1);
    }

    [[nodiscard]] int count() const { return m_count; }
    void stopAfter(int more) { m_countMax = m_count + more; }
    /// Returns the number of acknowledged writes.
    int stop()
    {
        m_timer.stop();
        finish();
        return m_count;
    }

private:
    void finish()
    {
        if (m_response && m_response->finish(30'000).status == 200)
            ++m_count;
        m_response.reset();
    }

    std::optional<Response> m_response;
    int m_count = 0;
    int m_countMax = std::numeric_limits<int>::max();
    QTimer m_timer;
};

} // namespace

/// The tables of hashes, sets, sorted sets and lists, with real nodes that have no Redis port.
class CollectionTableTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void hashIsEditedBesideBusyWriter();
    void changedRowIsNotReplacedSilently();
    void rowIsCheckedAfterLostRaces_data();
    void rowIsCheckedAfterLostRaces();
    void doubleElementNeedsItsVersion();
    void otherScriptsNeedARedisPort();
    void movingListIsHitInTheRightRow();
    void sortedSetIsFilteredSortedAndEdited();
    void binaryMembersSurvive();
    void jsonFieldOpensInEditor();
    void largeTableKeepsItsPlace();
    void readOnlyConnectionChangesNothing();
    void newKeyOffersCollections();
    void sampleHasEachKind();
    void jsonInAFieldIsMerged();
    void typedCellCountsAsUnsaved();
    void numberOfRedisCanBecomeText();

private:
    void store(Collection::Kind kind, const QByteArray &json, const QByteArray &key = "redis/0/k");
    void open(const QByteArray &key = "redis/0/k");
    /// Runs a command as another client, and returns its reply as JSON.
    QByteArray redis(const QByteArray &command);
    QByteArray stored() { return rest().get("/key/redis/0/k?raw&r=all").body; }
    QTableView &table() { return m_driver->find<QTableView>("collectionRows"); }
    QString cell(int row, int column)
    {
        return table().model()->index(row, column).data().toString();
    }
    QString count() { return m_driver->find<TextLabel>("rowCount").fullText(); }
    void pressInRow(int row, Qt::Key key);
    /// Opens the cell editor of \a row, and types \a text without Enter.
    void typeInRow(int row, const char *text);
    static void pressEnter() { QTest::keyClick(QApplication::focusWidget(), Qt::Key_Return); }
    void waitForDialog();
    void pressInNotice();
    /// Changes a row of the stored collection. Calls \a race between each read and its write.
    std::optional<EditOutcome> writeRow(Collection::Kind kind, int row,
                                        const std::optional<Collection::Entry> &entry,
                                        const std::function<void(bool hasVersion)> &race);
};

void CollectionTableTest::store(Collection::Kind kind, const QByteArray &json,
                                const QByteArray &key)
{
    const auto line = client::batchLine(key, {json, true, contentTypeOf(kind), {}, 3600}, false);
    QVERIFY(rest().batch(*line, "?w=all&timeout=60000").body.contains(R"("status":200)"));
}

void CollectionTableTest::open(const QByteArray &key)
{
    if (!m_driver->window().session().isOpen())
        connectWindow();
    m_driver->window().findChild<BrowserPage *>()->showKey(key);
    VERIFY_SOON(m_driver->window().findChild<QTableView *>(QStringLiteral("collectionRows")));
    VERIFY_SOON(table().isVisible() && table().model()->rowCount() > 0);
}

QByteArray CollectionTableTest::redis(const QByteArray &command)
{
    const HttpResult result = sendCommand(m_cluster->node(1).address(), command).finish(30'000);
    const QByteArray replies =
        QJsonDocument(result.object()[u"replies"].toArray()).toJson(QJsonDocument::Compact);
    return result.status == 200 ? replies.sliced(1).chopped(1) : result.body;
}

void CollectionTableTest::pressInRow(int row, Qt::Key key)
{
    m_driver->window().activateWindow();
    table().setFocus();
    table().selectRow(row);
    VERIFY_SOON(table().hasFocus());
    QTest::keyClick(&table(), key);
}

void CollectionTableTest::typeInRow(int row, const char *text)
{
    pressInRow(row, Qt::Key_Return);
    QCOMPARE(QApplication::focusWidget()->objectName(), u"cellEditor");
    QTest::keyClicks(QApplication::focusWidget(), QLatin1String(text));
}

void CollectionTableTest::waitForDialog()
{
    VERIFY_SOON(QApplication::activeWindow() &&
                QApplication::activeWindow()->objectName() == u"rowDialog");
}

void CollectionTableTest::pressInNotice()
{
    QTest::mouseClick(m_driver->find<Banner>("rowNotice").findChild<QPushButton *>(),
                      Qt::LeftButton);
}

void CollectionTableTest::hashIsEditedBesideBusyWriter()
{
    store(Collection::Kind::Hash, R"({"hits":"0","name":"Ada","plan":"free"})");
    open();
    QCOMPARE(count(), u"3 fields");
    RepeatedCommand writer(m_cluster->node(1).address(), "HINCRBY k hits 1");
    typeInRow(1, "Grace");
    const QString hits = cell(0, 1);
    VERIFY_SOON(cell(0, 1) != hits);
    pressEnter();
    COMPARE_SOON(cell(1, 1), u"Grace");

    pressInRow(2, Qt::Key_Delete);
    QCOMPARE(m_driver->questionTitle(), u"Delete this row?");
    QVERIFY(m_driver->questionText().startsWith(u"plan"));
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(count(), u"2 fields");
    waitForJob();

    m_driver->press("addRowButton");
    waitForDialog();
    QTest::keyClicks(&m_driver->find<QWidget>("rowText"), QStringLiteral("London"));
    enter("rowLine", QStringLiteral("name"));
    VERIFY_SOON(m_driver->find<Banner>("rowNotice").text().contains(u"already exists"));
    enter("rowLine", QStringLiteral("town"));
    waitForJob();
    COMPARE_SOON(table().currentIndex().siblingAtColumn(0).data().toString(), u"town");
    const QByteArray written = QByteArray::number(writer.stop());
    QCOMPARE(stored(), R"({"hits":")" + written + R"(","name":"Grace","town":"London"})");
    QVERIFY(expires("redis/0/k"));
}

void CollectionTableTest::changedRowIsNotReplacedSilently()
{
    store(Collection::Kind::Hash, R"({"a":"1","b":"2"})");
    open();
    typeInRow(0, "mine");
    redis("HSET k a theirs");
    COMPARE_SOON(cell(0, 1), u"theirs");
    pressEnter();
    waitForDialog();
    QVERIFY(m_driver->find<Banner>("rowNotice").text().contains(u"“theirs”"));
    QCOMPARE(redis("HGET k a"), R"("theirs")");
    pressInNotice();
    waitForJob();
    COMPARE_SOON(cell(0, 1), u"mine");

    pressInRow(0, Qt::Key_Delete);
    redis("HSET k a newer");
    QTest::mouseClick(&m_driver->find<QWidget>("choice0"), Qt::LeftButton);
    VERIFY_SOON(QApplication::activeModalWidget() && m_driver->questionText().contains(u"“newer”"));
    QVERIFY(m_driver->answer(1));

    // The typed text outlives its row.
    typeInRow(1, "kept");
    redis("HDEL k b");
    waitForDialog();
    QCOMPARE(m_driver->find<ValueEditor>("rowText").utf8(), "kept");
    m_driver->press("rowSave");
    VERIFY_SOON(m_driver->find<Banner>("rowNotice").text().contains(u"deleted this row"));
    QCOMPARE(stored(), R"({"a":"newer"})");
}

std::optional<EditOutcome>
CollectionTableTest::writeRow(Collection::Kind kind, int row,
                              const std::optional<Collection::Entry> &entry,
                              const std::function<void(bool hasVersion)> &race)
{
    QObject context;
    std::optional<EditOutcome> outcome;
    const RowChange change{"redis/0/k",
                           std::make_shared<Collection>(*Collection::fromJson(kind, stored())), row,
                           entry};
    writeEdit(m_driver->window().session(), {.key = change.key, .row = change, .planned = race},
              &context, [&outcome](const EditOutcome &ended) { outcome = ended; });
    return QTest::qWaitFor([&outcome] { return outcome.has_value(); }, 60'000) ? outcome
                                                                               : std::nullopt;
}

void CollectionTableTest::rowIsCheckedAfterLostRaces_data()
{
    QTest::addColumn<int>("kind");
    QTest::addColumn<QByteArray>("json");       // Its first row is `a`.
    QTest::addColumn<QByteArray>("busy");       // A write of another row. # is a new number.
    QTest::addColumn<QByteArrayList>("theirs"); // Two changes of `a`, and an addition of `new`.
    const auto row = [](const char *name, Collection::Kind kind, const QByteArray &json,
                        const QByteArray &busy, const QByteArray &theirs) {
        QTest::newRow(name) << int(kind) << json << busy << theirs.split(';');
    };
    using enum Collection::Kind;
    row("hash", Hash, R"({"a":"1","z":"0"})", "HSET k z #", "HSET k a 1.0;HDEL k a;HSET k new x");
    row("set", Set, R"(["a","z"])", "SADD k z#", "SREM k a;DEL k;SADD k new");
    row("sorted set", SortedSet, R"({"a":0.1,"z":1})", "ZADD k 9# z",
        "ZADD k 0.2 a;ZREM k a;ZADD k 3 new");
    row("infinite score", SortedSet, R"({"a":"-inf","z":1})", "ZADD k 9# z",
        "ZADD k inf a;ZREM k a;ZADD k 3 new");
    row("list", List, R"(["a","z"])", "RPUSH k z#", "LSET k 0 b;LPOP k;DEL k");
}

/// Another client wins each race for the version, and at last also writes the same row.
void CollectionTableTest::rowIsCheckedAfterLostRaces()
{
    QFETCH(const int, kind);
    QFETCH(const QByteArray, json);
    QFETCH(const QByteArray, busy);
    QFETCH(const QByteArrayList, theirs);
    connectWindow();
    const auto type = static_cast<Collection::Kind>(kind);
    const bool hasContent = type == Collection::Kind::Hash || type == Collection::Kind::SortedSet;
    Collection::Entry mine{hasContent ? "a" : "mine"};
    mine.value = type == Collection::Kind::Hash ? "mine" : "";
    mine.score = type == Collection::Kind::SortedSet ? 7 : 0;
    int races = 0;
    const auto rows = [&] { // A missing key has none.
        const auto collection = Collection::fromJson(type, stored());
        return collection ? collection->entries : std::vector<Collection::Entry>();
    };
    std::vector<Collection::Entry> afterRace;
    const auto write = [&](int row, const std::optional<Collection::Entry> &entry,
                           const QByteArray &last) {
        store(type, json);
        return writeRow(type, row, entry, [&](bool hasVersion) {
            const QByteArray other = QByteArray(busy).replace('#', QByteArray::number(++races));
            redis(hasVersion || last.isEmpty() ? other : last);
            afterRace = rows();
        });
    };

    QCOMPARE(write(0, mine, {}).value().kind, EditOutcome::Kind::Saved);
    QCOMPARE(std::ranges::count(rows(), mine), 1);
    // A member of a set gets its new name in one write, and loses the old one in a second.
    const bool isSet = type == Collection::Kind::Set;
    QCOMPARE(rows().size(), afterRace.size() - (isSet ? 1 : 0));
    QVERIFY(expires("redis/0/k"));
    QCOMPARE(write(0, std::nullopt, {}).value().kind, EditOutcome::Kind::Saved);
    QCOMPARE(std::ranges::count(rows(), "a", &Collection::Entry::name), 0);

    const auto edit = isSet ? std::nullopt : std::optional(mine);
    QVERIFY(write(0, edit, theirs[0]).has_value());
    QCOMPARE(rows(), afterRace);
    QVERIFY(write(0, edit, theirs[1]).has_value());
    QCOMPARE(rows(), afterRace);
    mine.name = "new";
    for (const QByteArray &last : {theirs[2], QByteArray("DEL k")}) {
        QVERIFY(!write(kNoRow, mine, last).value().why.isEmpty());
        QCOMPARE(rows(), afterRace);
    }
}

void CollectionTableTest::doubleElementNeedsItsVersion()
{
    store(Collection::Kind::List, R"(["a","b","a"])");
    connectWindow();
    int races = 0;
    QVERIFY(writeRow(Collection::Kind::List, 2, Collection::Entry{"mine"}, [&](bool) {
                if (++races <= 6)
                    redis("LPUSH k x");
            }).has_value());
    QCOMPARE(stored(), R"(["x","x","x","x","x","x","a","b","mine"])");
}

void CollectionTableTest::otherScriptsNeedARedisPort()
{
    QVERIFY(redis("EVAL return(1) 0").contains("only a node with --redis-port runs scripts"));
}

void CollectionTableTest::movingListIsHitInTheRightRow()
{
    store(Collection::Kind::List, R"(["same","first","same","same","last"])");
    open();
    typeInRow(3, "edited");
    RepeatedCommand writer(m_cluster->node(1).address(), "LPUSH k job#");
    VERIFY_SOON(table().currentIndex().row() > 3);
    writer.stopAfter(20);
    pressEnter();
    COMPARE_SOON(redis("LRANGE k -5 -1"), R"(["same","first","same","edited","last"])");
    const int pushed = writer.stop();
    COMPARE_SOON(cell(pushed + 3, 1), u"edited");
    COMPARE_SOON(table().model()->rowCount(), pushed + 5);

    pressInRow(pushed + 2, Qt::Key_Delete);
    redis("LTRIM k -5 -1");
    QCOMPARE(m_driver->questionTitle(), u"Delete this row?");
    QVERIFY(m_driver->questionText().startsWith(u"same"));
    QVERIFY(m_driver->answer(0));
    COMPARE_SOON(stored(), R"(["same","first","edited","last"])");
    COMPARE_SOON(count(), u"4 elements");

    pressInRow(0, Qt::Key_Insert);
    waitForDialog();
    QTest::keyClicks(QApplication::focusWidget(), QStringLiteral("head"));
    m_driver->find<QComboBox>("rowEnd").setCurrentIndex(1);
    QTest::keyClick(QApplication::focusWidget(), Qt::Key_Return, Qt::ControlModifier);
    COMPARE_SOON(cell(0, 1), u"head");
}

void CollectionTableTest::sortedSetIsFilteredSortedAndEdited()
{
    store(Collection::Kind::SortedSet, R"({"ada":1,"alan":2,"grace":3})");
    open();
    const QHeaderView &header = *table().horizontalHeader();
    QTest::mouseClick(header.viewport(), Qt::LeftButton, {}, {20, 10});
    QCOMPARE(cell(0, 1), u"grace");
    pressInRow(0, Qt::Key_Home);
    QTest::keySequence(&table(), QKeySequence::Copy);
    QCOMPARE(QGuiApplication::clipboard()->text(), u"grace");
    QTest::keySequence(&table(), QKeySequence::Find);
    QTest::keyClicks(QApplication::focusWidget(), QStringLiteral("AD"));
    QCOMPARE(count(), u"1 of 3 members");

    typeInRow(0, "many");
    pressEnter();
    QVERIFY(m_driver->find<Banner>("cellFault").isVisible());
    enter("cellEditor", QStringLiteral("inf"));
    COMPARE_SOON(cell(0, 0), u"2");
    QCOMPARE(stored(), R"({"alan":2,"grace":3,"ada":"inf"})");

    const QList<QAction *> forms = m_driver->find<QToolButton>("valueKind").menu()->actions();
    (*std::ranges::find(forms, QStringLiteral("JSON"), &QAction::text))->trigger();
    VERIFY_SOON(m_driver->editor().isVisible() && m_driver->editor().utf8().contains("\"inf\""));
    forms.first()->trigger();
    VERIFY_SOON(table().isVisible());
}

void CollectionTableTest::binaryMembersSurvive()
{
    store(Collection::Kind::Set, R"(["base64:/gA=","base64:/w=="])");
    open();
    QCOMPARE(cell(0, 0), uR"(\xfe\x00)");
    pressInRow(0, Qt::Key_Return);
    QTest::keyClick(QApplication::focusWidget(), Qt::Key_End);
    QTest::keyClicks(QApplication::focusWidget(), QStringLiteral(R"(\x01)"));
    pressEnter();
    COMPARE_SOON(stored(), R"(["base64:/gAB","base64:/w=="])");

    store(Collection::Kind::Hash, R"({"base64:/w==":"base64:/gA="})");
    COMPARE_SOON(count(), u"1 field");
    pressInRow(0, Qt::Key_Home);
    m_driver->press("openRowButton");
    waitForDialog();
    enter("rowLine", QStringLiteral(R"(\xfe)"));
    COMPARE_SOON(stored(), R"({"base64:/g==":"base64:/gA="})");
    QVERIFY(expires("redis/0/k"));
}

void CollectionTableTest::jsonFieldOpensInEditor()
{
    QAccessible::setActive(true);
    store(Collection::Kind::Hash, R"({"cart":"{\"items\":3}"})");
    open();
    pressInRow(0, Qt::Key_Return);
    waitForDialog();
    for (QWidget *widget : m_driver->window().findChildren<QWidget *>())
        if (widget->isVisible() && (widget->focusPolicy() & Qt::TabFocus) && !widget->focusProxy())
            QVERIFY2(
                !QAccessible::queryAccessibleInterface(widget)->text(QAccessible::Name).isEmpty(),
                widget->metaObject()->className());
    auto &editor = m_driver->find<ValueEditor>("rowText");
    QCOMPARE(editor.utf8(), "{\n  \"items\": 3\n}");
    editor.replaceText(QStringLiteral("{\n  \"items\": \n}"));
    m_driver->press("rowSave");
    QVERIFY(m_driver->find<Banner>("rowNotice").text().startsWith(u"Line 3"));
    editor.replaceText(QStringLiteral("{\n  \"items\": 4\n}"));
    m_driver->press("rowSave");
    waitForJob();
    QCOMPARE(stored(), R"({"cart":"{\"items\":4}"})");
}

void CollectionTableTest::largeTableKeepsItsPlace()
{
    Collection scores{Collection::Kind::SortedSet};
    for (int i = 0; i < 20'000; ++i)
        scores.entries.push_back({"player:" + QByteArray::number(i), {}, double(i)});
    store(scores.kind, scores.toJson());
    open();
    QCOMPARE(table().model()->rowCount(), 20'000);
    table().doItemsLayout();
    table().verticalScrollBar()->setValue(12'000);
    table().selectRow(12'002);
    const auto nameAt = [this](int offset) { return cell(table().rowAt(0) + offset, 1); };
    redis("ZADD k -1 new -2 newer 99999 player:12000");
    COMPARE_SOON(table().model()->rowCount(), 20'002);
    QCOMPARE(nameAt(2), u"player:12002");
    QCOMPARE(table().selectionModel()->selectedRows(1).value(0).data().toString(), u"player:12002");

    typeInRow(table().currentIndex().row(), "0.5");
    const QPoint place = QApplication::focusWidget()->pos();
    redis("ZREM k new");
    COMPARE_SOON(table().model()->rowCount(), 20'001);
    QCOMPARE(QApplication::focusWidget()->pos(), place);
    pressEnter();
    COMPARE_SOON(redis("ZRANK k player:12002"), "2");
}

void CollectionTableTest::jsonInAFieldIsMerged()
{
    store(Collection::Kind::Hash, R"({"doc":"{\"owner\":\"ada\",\"hits\":1}"})");
    open();
    pressInRow(0, Qt::Key_Return);
    waitForDialog();
    auto &editor = m_driver->find<ValueEditor>("rowText");
    VERIFY_SOON(editor.utf8().contains("ada"));
    editor.moveCursor(QTextCursor::Start);
    QVERIFY(editor.find(QStringLiteral("ada")));
    editor.insertPlainText(QStringLiteral("bob"));
    QCOMPARE(redis(R"(HSET k doc {"owner":"ada","hits":2})"), "0");
    m_driver->press("rowSave");
    COMPARE_SOON(stored(), R"({"doc":"{\"owner\":\"bob\",\"hits\":2}"})");
}

void CollectionTableTest::typedCellCountsAsUnsaved()
{
    store(Collection::Kind::Hash, R"({"a":"1"})");
    open();
    typeInRow(0, "2");
    QVERIFY(m_driver->window().isWindowModified());
    m_driver->find<QAction>("disconnectAction").trigger();
    QCOMPARE(m_driver->questionTitle(), u"Discard your changes?");
    QVERIFY(m_driver->answer(1));
    m_driver->shortcut(Qt::Key_S);
    COMPARE_SOON(stored(), R"({"a":"2"})");
    QVERIFY(!m_driver->window().isWindowModified());
}

void CollectionTableTest::numberOfRedisCanBecomeText()
{
    QCOMPARE(redis("SET k 12345"), R"({"status":"OK"})");
    connectWindow();
    m_driver->window().findChild<BrowserPage *>()->showKey("redis/0/k");
    QVERIFY(m_driver->waitForValue("12345"));
    for (const char *const typed : {"12345-A", "7"}) {
        m_driver->type(QLatin1String(typed));
        m_driver->shortcut(Qt::Key_S);
        COMPARE_SOON(stored(), typed);
        VERIFY_SOON(!m_driver->window().isWindowModified());
    }
}

void CollectionTableTest::readOnlyConnectionChangesNothing()
{
    store(Collection::Kind::Hash, R"({"a":"1"})");
    open();
    typeInRow(0, "2");
    m_driver->window().session().setReadOnly(true);
    pressEnter();
    waitForDialog();
    QVERIFY(m_driver->find<Banner>("rowNotice").text().contains(u"may not change"));
    m_driver->press("rowCancel");
    waitForJob();

    QCOMPARE(count(), u"1 field  ·  Read only");
    pressInRow(0, Qt::Key_Delete);
    pressInRow(0, Qt::Key_Insert);
    QCoreApplication::processEvents();
    QVERIFY(!QApplication::activeModalWidget());
    pressInRow(0, Qt::Key_Return);
    waitForDialog();
    QVERIFY(m_driver->find<ValueEditor>("rowText").isReadOnly());
    QVERIFY(!m_driver->find<QWidget>("rowSave").isVisible());
    QCOMPARE(stored(), R"({"a":"1"})");
}

void CollectionTableTest::newKeyOffersCollections()
{
    connectWindow();
    const auto create = [this](int steps, const char *name, const char *line) {
        m_driver->press("newKeyButton");
        for (int i = 0; i < steps; ++i)
            QTest::keyClick(&m_driver->find<QWidget>("newKeyKind"), Qt::Key_Down);
        m_driver->find<QLineEdit>("newKeyLine").setText(QLatin1String(line));
        QTest::keyClicks(&m_driver->find<QWidget>("newKeyValue"), QStringLiteral("x"));
        enter("newKeyName", QLatin1String(name));
        waitForJob();
    };
    create(2, "hash", "f"); // From the REST keys, a collection goes to database 0.
    QCOMPARE(redis("HGETALL hash"), R"(["f","x"])");
    COMPARE_SOON(count(), u"1 field");
    create(3, "set", "");
    QCOMPARE(redis("SMEMBERS set"), R"(["x"])");
    create(4, "zset", "1.5");
    QCOMPARE(redis("ZSCORE zset x"), R"("1.5")");
    create(5, "list", "");
    QCOMPARE(redis("LRANGE list 0 -1"), R"(["x"])");

    m_driver->window().session().setPlace(Place::ofDatabase(3));
    create(1, "user:1", "");
    QCOMPARE(rest().get("/key/redis/3/user:1?raw&r=all").body, "x");
}

void CollectionTableTest::sampleHasEachKind()
{
    QCOMPARE(rest().batch(sampleLines(), {}, 60'000).status, 200);
    QCOMPARE(redis("HGET user:ada plan"), R"("pro")");
    QCOMPARE(redis("SCARD tags:kitchen"), "2");
    QCOMPARE(redis("ZCARD ranking:sales"), "1200");
    QCOMPARE(redis("LLEN queue:mail"), "120");
}

QTEST_MAIN(CollectionTableTest)
#include "tst_collection_table.moc"
