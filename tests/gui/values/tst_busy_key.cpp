// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/values/display/json_folds.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/display/value_kind_button.h"
#include "admin-gui/values/display/value_viewer.h"
#include "admin-gui/widgets/expiry_popover.h"
#include "shared/client/api.h"
#include "shared/client/redis_request.h"
#include "shared/client/rest_client.h"
#include "tests/gui/support/window_test.h"

#include <QApplication>
#include <QJsonDocument>
#include <QLineEdit>
#include <QScrollBar>
#include <QSignalSpy>
#include <QStatusBar>

using namespace dynakv;
using namespace dynakv::admin;
using namespace dynakv::test;

namespace {

/// Writes without a pause, with several requests at a time, and counts the confirmed writes.
class BusyWriter final : public QObject
{
public:
    using Done = std::function<void(const client::Response &)>;
    using Write = std::function<void(client::RestClient &, int number, const Done &)>;

    BusyWriter(const base::Endpoint &node, Write write, int lanes = 4)
        : m_client({node})
        , m_write(std::move(write))
        , m_running(lanes)
    {
        for (int i = 0; i < lanes; ++i)
            next();
    }

    /// Returns a write that sends what \a make returns for its number.
    static Write of(const std::function<client::Request(const QByteArray &number)> &make)
    {
        return [make](client::RestClient &client, int number, const Done &done) {
            client.ask(make(QByteArray::number(number)), &client, done);
        };
    }

    [[nodiscard]] int count() const { return m_count; }
    bool waitForMore()
    {
        return QTest::qWaitFor([this, wanted = m_count + 8] { return m_count >= wanted; }, 30'000);
    }
    /// Returns false if a write may have been stored without being counted.
    bool stop()
    {
        m_isStopped = true;
        return QTest::qWaitFor([this] { return m_running == 0; }, 30'000) && m_isExact;
    }

private:
    void next()
    {
        m_write(m_client, ++m_started, [this](const client::Response &response) {
            m_count += response.status / 100 == 2 ? 1 : 0;
            m_isExact &= !response.failure.outcomeUnknown;
            if (m_isStopped)
                --m_running;
            else
                next();
        });
    }

    client::RestClient m_client;
    Write m_write;
    int m_running;
    int m_started = 0;
    int m_count = 0;
    bool m_isStopped = false;
    bool m_isExact = true;
};

} // namespace

/// The window edits keys of real nodes that another client writes all the time.
class BusyKeyTest final : public DaemonsWindowTest
{
    Q_OBJECT
private Q_SLOTS:
    void objectIsSavedAndUndone();
    void collectionIsSavedAndUndone_data();
    void collectionIsSavedAndUndone();
    void rowIsWrittenBesideThirtyClients_data() { collectionIsSavedAndUndone_data(); }
    void rowIsWrittenBesideThirtyClients();
    void savedJsonReplacesNoRowOfTheLastMoment();
    void linesAreMerged();
    void conflictIsAskedOnceAndKeepsOtherFields();
    void counterCanBeSet();
    void secondSaveKeepsWhatTheFirstHasMerged();
    void expiryChangesOnlyTheExpiry();
    void refreshKeepsPlaceInEditor();
    void refreshKeepsPlaceInViewer();

private:
    base::Endpoint otherNode() { return m_cluster->node(1).address(); }
    QByteArray stored(const QByteArray &key)
    {
        return key.startsWith("redis/") ? rest().get("/key/" + key + "?raw&r=quorum").body
                                        : rest().value(key + "?r=quorum");
    }
    QJsonObject storedObject(const QByteArray &key)
    {
        return QJsonDocument::fromJson(stored(key)).object();
    }
    /// Each write adds a member to the object `k`, so none can get lost unnoticed.
    static BusyWriter::Write addMember()
    {
        return BusyWriter::of(
            [](const QByteArray &n) { return client::mergeRequest("k", "{\"w" + n + "\":1}"); });
    }
    void open(const QByteArray &key);
    void openCollection(const QByteArray &type, const QByteArray &json);
    /// Types \a text over the first \a old in the editor.
    void replace(const char *old, const char *text);
    void save();
    void undo();
};

void BusyKeyTest::open(const QByteArray &key)
{
    connectWindow();
    m_driver->window().findChild<BrowserPage *>()->showKey(key);
    VERIFY_SOON(m_driver->find<QWidget>("valueFacts").toolTip().contains(u"version"));
}

void BusyKeyTest::openCollection(const QByteArray &type, const QByteArray &json)
{
    client::RestClient other({otherNode()});
    std::optional<bool> isStored;
    other.put(
        "redis/0/k", {json, true, "application/vnd.dynakv." + type + "+json", {}, 9000}, this,
        [&isStored](const client::Result<client::Receipt> &answer) { isStored = answer.ok(); });
    VERIFY_SOON(isStored.has_value());
    QVERIFY(*isStored);
    VERIFY_SOON(m_cluster->rest(0).get("/key/redis/0/k").status == 200);
    open("redis/0/k");
    Q_EMIT m_driver->find<ValueKindButton>("valueKind").chosen({ValueKind::Json});
}

void BusyKeyTest::replace(const char *old, const char *text)
{
    ValueEditor &editor = m_driver->editor();
    editor.moveCursor(QTextCursor::Start);
    QVERIFY(editor.find(QLatin1String(old)));
    editor.insertPlainText(QLatin1String(text));
}

void BusyKeyTest::save()
{
    m_driver->shortcut(Qt::Key_S);
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QVERIFY(!QApplication::activeModalWidget());
}

void BusyKeyTest::undo()
{
    QSignalSpy messages(m_driver->window().statusBar(), &QStatusBar::messageChanged);
    m_driver->press("undoButton");
    VERIFY_SOON(std::ranges::any_of(
        messages, [](const auto &each) { return each[0].toString().startsWith(u"Restored"); }));
}

void BusyKeyTest::objectIsSavedAndUndone()
{
    QVERIFY(rest().putValue("k?w=all&ttl=9000", R"({"name":"old"})"));
    open("k");
    replace("old", "new");
    BusyWriter writer(otherNode(), addMember());
    QVERIFY(writer.waitForMore());
    save();
    QCOMPARE(storedObject("k")[u"name"].toString(), u"new");
    QVERIFY(writer.waitForMore());
    undo();
    QVERIFY(writer.stop());
    QCOMPARE(storedObject("k")[u"name"].toString(), u"old");
    QCOMPARE(storedObject("k").size(), writer.count() + 1);
    QVERIFY(expires("k"));
}

void BusyKeyTest::collectionIsSavedAndUndone_data()
{
    QTest::addColumn<QByteArray>("json");
    QTest::addColumn<QByteArray>("command"); // # is the number of the write.
    const auto row = [](const char *type, const QByteArray &json, const QByteArray &command) {
        QTest::newRow(type) << json << command;
    };
    row("hash", R"({"name":"old","visits":"0"})", "HINCRBY k visits 1");
    row("set", R"(["old"])", "SADD k w#");
    row("zset", R"({"old":-1})", "ZADD k # w#");
    row("list", R"(["old","last"])", "RPUSH k w#");
}

void BusyKeyTest::collectionIsSavedAndUndone()
{
    QFETCH(const QByteArray, json);
    QFETCH(const QByteArray, command);
    const QByteArray type = QTest::currentDataTag();
    openCollection(type, json);
    replace("old", "new");
    BusyWriter writer(
        otherNode(), BusyWriter::of([&command](const QByteArray &n) {
            return client::toRequest({0, {QByteArray(command).replace('#', n).split(' ')}});
        }));
    QVERIFY(writer.waitForMore());
    save();
    QVERIFY(stored("redis/0/k").contains("\"new\"") && !stored("redis/0/k").contains("\"old\""));
    QVERIFY(writer.waitForMore());
    undo();
    QVERIFY(writer.stop());
    const QByteArray last = stored("redis/0/k");
    QVERIFY(last.contains("\"old\"") && !last.contains("\"new\""));
    QCOMPARE(type == "hash" ? storedObject("redis/0/k")[u"visits"].toString().toInt()
                            : last.count("\"w"),
             writer.count());
    QVERIFY(expires("redis/0/k"));
}

void BusyKeyTest::rowIsWrittenBesideThirtyClients()
{
    QFETCH(const QByteArray, json);
    QFETCH(const QByteArray, command);
    const QByteArray type = QTest::currentDataTag();
    openCollection(type, json);
    const auto kind = *text::collectionKindOf("application/vnd.dynakv." + type + "+json");
    const auto seen = std::make_shared<text::Collection>(*text::Collection::fromJson(kind, json));
    text::Collection::Entry mine = seen->entries.front();
    (type == "hash" ? mine.value : mine.name) = "new";
    const auto write = BusyWriter::of([&command](const QByteArray &n) {
        return client::toRequest({0, {QByteArray(command).replace('#', n).split(' ')}});
    });
    BusyWriter writer(otherNode(), write, 30);
    QVERIFY(writer.waitForMore());
    QObject context;
    std::optional<EditOutcome> outcome;
    writeEdit(m_driver->window().session(),
              {.key = "redis/0/k", .row = RowChange{"redis/0/k", seen, 0, mine}}, &context,
              [&outcome](const EditOutcome &ended) { outcome = ended; });
    VERIFY_SOON(outcome.has_value());
    QVERIFY(writer.stop());
    QCOMPARE(outcome->why, QByteArray());
    QCOMPARE(outcome->kind, EditOutcome::Kind::Saved);
    const QByteArray last = stored("redis/0/k");
    QVERIFY(last.contains("\"new\"") && !last.contains("\"old\""));
    QCOMPARE(type == "hash" ? storedObject("redis/0/k")[u"visits"].toString().toInt()
                            : last.count("\"w"),
             writer.count());
}

void BusyKeyTest::savedJsonReplacesNoRowOfTheLastMoment()
{
    const auto hash = [](const QByteArray &json) {
        return client::Value{json, true, "application/vnd.dynakv.hash+json"};
    };
    const auto run = [this](const ValueEdit &edit, const client::Value &read) {
        client::RestClient other({otherNode()});
        bool isDone = false;
        client::runRedis(other, {0, {edit.checkedCommandFor("k", read, edit.mine.bytes)}}, this,
                         [&isDone](const auto &answer) { isDone = answer.ok(); });
        return QTest::qWaitFor([&isDone] { return isDone; }, 30'000);
    };
    openCollection("hash", R"({"name":"theirs"})");
    const ValueEdit edit{hash(R"({"name":"old"})"), hash(R"({"name":"mine"})")};
    QVERIFY(run(edit, edit.base));
    QCOMPARE(storedObject("redis/0/k")[u"name"].toString(), u"theirs");
    // The user has chosen their side of a conflict.
    QVERIFY(run(edit, hash(R"({"name":"conflicting"})")));
    QCOMPARE(storedObject("redis/0/k")[u"name"].toString(), u"mine");
}

void BusyKeyTest::linesAreMerged()
{
    QCOMPARE(rest().put("/key/k?raw&w=all", "name old\nvisits 0").status, 200);
    open("k");
    replace("old", "new");
    const auto countVisit = [](client::RestClient &client, int, const BusyWriter::Done &done) {
        client.getSettled("k", &client, [&client, done](const client::Result<client::Value> &read) {
            if (!read.ok())
                return done({});
            client::Value value = *read.value;
            const qsizetype at = value.bytes.lastIndexOf(' ') + 1;
            value.bytes =
                value.bytes.first(at) + QByteArray::number(value.bytes.mid(at).toInt() + 1);
            client::Request request = client::putRequest("k", value);
            request.ifMatch = '"' + value.version + '"';
            client.ask(request, &client, done);
        });
    };
    BusyWriter writer(otherNode(), countVisit, 1);
    QVERIFY(writer.waitForMore());
    save();
    QVERIFY(writer.stop());
    QCOMPARE(rest().get("/key/k?raw&r=quorum").body,
             "name new\nvisits " + QByteArray::number(writer.count()));
}

void BusyKeyTest::conflictIsAskedOnceAndKeepsOtherFields()
{
    write("k", R"({"owner":"old"})");
    open("k");
    replace("old", "me");
    bool takesOwner = true;
    BusyWriter writer(otherNode(), BusyWriter::of([&takesOwner](const QByteArray &n) {
                          const QByteArray owner = takesOwner ? "\"owner\":" + n + ',' : "";
                          return client::mergeRequest("k", '{' + owner + "\"w" + n + "\":1}");
                      }));
    QVERIFY(writer.waitForMore());
    m_driver->shortcut(Qt::Key_S);
    QCOMPARE(m_driver->questionTitle(), u"Another client changed this key");
    QVERIFY(writer.waitForMore());
    takesOwner = false;
    QVERIFY(writer.waitForMore());
    QVERIFY(m_driver->answer(0));
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QVERIFY(writer.stop());
    QCOMPARE(storedObject("k").size(), writer.count() + 1);
    QCOMPARE(storedObject("k")[u"owner"].toString(), u"me");
}

void BusyKeyTest::counterCanBeSet()
{
    QVERIFY(rest().putValue("k?w=all&ttl=9000", "0"));
    open("k");
    replace("0", "5000000");
    BusyWriter writer(otherNode(), BusyWriter::of([](const QByteArray &) {
                          return client::Request{client::Method::Post, "/key/k?add=1"};
                      }));
    QVERIFY(writer.waitForMore());
    m_driver->shortcut(Qt::Key_S);
    confirm("Another client");
    VERIFY_SOON(!m_driver->window().isWindowModified());
    QVERIFY(stored("k").toInt() >= 5'000'000);
    QVERIFY(expires("k"));
}

/// The editor does not have their change yet when the user goes on typing.
void BusyKeyTest::secondSaveKeepsWhatTheFirstHasMerged()
{
    write("k", R"({"a":"one","b":1})");
    open("k");
    replace("one", "two");
    write("k", R"({"a":"one","b":2})");
    m_driver->shortcut(Qt::Key_S);
    replace("two", "three");
    save();
    QCOMPARE(stored("k"), R"({"a":"three","b":2})");
    QVERIFY(m_driver->waitForValue(R"({"a":"three","b":2})"));
}

void BusyKeyTest::expiryChangesOnlyTheExpiry()
{
    write("k", R"({"name":"old"})");
    open("k");
    replace("old", "unsaved");
    BusyWriter writer(otherNode(), addMember());
    QVERIFY(writer.waitForMore());
    const auto &button = m_driver->find<QAbstractButton>("expiryButton");
    const auto openPopover = [this] {
        VERIFY_SOON(!m_driver->window().findChild<ExpiryPopover *>());
        m_driver->press("expiryButton");
    };
    openPopover();
    QVERIFY(!m_driver->find<QWidget>("expiryRemove").isEnabled());
    m_driver->press("expiryPreset604800");
    VERIFY_SOON(button.text().contains(u" d"));
    QVERIFY(expires("k"));

    openPopover();
    auto &field = m_driver->find<QLineEdit>("ttl");
    QTest::keyClicks(&field, QStringLiteral("5 ho"));
    QTest::keyClick(&field, Qt::Key_Return);
    VERIFY_SOON(!button.text().contains(u" d"));
    openPopover();
    m_driver->press("expiryRemove");
    COMPARE_SOON(button.text(), u"No expiry");
    QVERIFY(!expires("k"));
    undo();
    const int left = rest().get("/key/k?r=quorum").headers["dynakv-ttl"].toInt();
    QVERIFY2(left > 4 * 3600 && left <= 5 * 3600 + 60, QByteArray::number(left).constData());
    VERIFY_SOON(button.text().startsWith(u"Expires in"));

    QVERIFY(writer.stop());
    QCOMPARE(storedObject("k").size(), writer.count() + 1);
    QCOMPARE(storedObject("k")[u"name"].toString(), u"old");
    QVERIFY(m_driver->editor().utf8().contains("unsaved") && m_driver->window().isWindowModified());
}

void BusyKeyTest::refreshKeepsPlaceInEditor()
{
    QByteArray json = R"({"log":{"w0":1},"folded":[1,2])";
    for (int i = 0; i < 120; ++i)
        json += ",\"field" + QByteArray::number(i) + "\":\"" + QByteArray(200, 'x') + '"';
    write("k", json + '}');
    open("k");
    ValueEditor &editor = m_driver->editor();
    const auto foldedLine = [&] {
        return editor.document()->find(QStringLiteral("folded")).block();
    };
    folds::fold(*editor.document(), foldedLine());
    QVERIFY(editor.find(QStringLiteral("field100")));
    editor.verticalScrollBar()->setValue(40); // The cursor is out of sight.
    editor.horizontalScrollBar()->setValue(90);
    const auto topLine = [&] { return editor.cursorForPosition({0, 10}).block().text(); };
    const QString top = topLine();
    BusyWriter writer(otherNode(), BusyWriter::of([](const QByteArray &n) {
                          return client::mergeRequest("k", "{\"log\":{\"w" + n + "\":1}}");
                      }),
                      1);
    VERIFY_SOON(editor.utf8().contains("\"w9\""));
    QVERIFY(writer.stop());
    QCOMPARE(editor.textCursor().selectedText(), u"field100");
    QCOMPARE(topLine(), top);
    QCOMPARE(editor.horizontalScrollBar()->value(), 90);
    QCOMPARE(folds::foldedBehind(foldedLine()), 2);
}

void BusyKeyTest::refreshKeepsPlaceInViewer()
{
    QCOMPARE(rest().put("/key/k?raw&w=all", QByteArray(4000, '\xff')).status, 200);
    open("k");
    auto &viewer = m_driver->find<ValueViewer>("valueViewer");
    viewer.selectInLine(10, 12);
    viewer.verticalScrollBar()->setValue(50);
    QCOMPARE(rest().put("/key/k?raw&w=all", QByteArray(4000, '\xfe')).status, 200);
    VERIFY_SOON(viewer.cursorLine().contains(u"fe fe", Qt::CaseInsensitive));
    QCOMPARE(viewer.selectionInLine(), std::pair(10, 12));
    QCOMPARE(viewer.verticalScrollBar()->value(), 50);
}

QTEST_MAIN(BusyKeyTest)
#include "tst_busy_key.moc"
