// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/json_writer.h"
#include "shared/client/page_reader.h"
#include "shared/client/rest_client.h"
#include "shared/client/result_reader.h"
#include "tests/shared/client/fake_node.h"

#include <QJsonDocument>
#include <QTest>

using namespace dynakv::base::api;
using namespace dynakv::client;
using dynakv::test::FakeNode;
using dynakv::test::FakeRequest;

namespace {

Response responseOf(const KeyPage &page)
{
    JsonWriter json;
    const auto writeRows = [&json](const char *name, const auto &rows) {
        json.beginArray(name);
        for (const auto &row : rows) {
            writeMembers(json.beginObject(), row);
            json.endObject();
        }
        json.endArray();
    };
    json.beginObject().integer("total_estimate", page.totalEstimate);
    writeRows("keys", page.keys);
    writeRows("prefixes", page.prefixes);
    if (!page.next.isEmpty())
        json.text("next", page.next);
    return {.body = json.endObject().take()};
}

KeyPage examplePage()
{
    KeyPage page;
    page.keys = {{"a", "v1", 0, 1709210096789, std::nullopt},
                 {QByteArray("\xFF\x00", 2), "v2", 1 << 20, 0, 4107542400000}};
    page.prefixes = {{"dir/", 17, false}, {"\xFE/", 5000, true}};
    page.totalEstimate = 1'000'000;
    page.next = "b3BhcXVl";
    return page;
}

/// Answers with the target of the request, and names a next page whose cursor has one more `x`.
QByteArray linkedPage(const FakeRequest &request)
{
    const QByteArray next(request.target.count('x') + 1, 'x');
    return FakeNode::response(200, request.target,
                              "Link: </v1/keys?limit=100&after=" + next + ">; rel=\"next\"\r\n");
}

QByteArray bodyOfPage(PageReader &pages, const QByteArray &after, bool isLast = false)
{
    const auto body = std::make_shared<QByteArray>();
    pages.read(
        {.after = after}, [body](const Response &page) { *body = page.body; }, isLast);
    return QTest::qWaitFor([&] { return !body->isEmpty(); }, 20'000) ? *body : QByteArray();
}

} // namespace

/// Tests how the client gets and reads the pages of a listing.
class TestKeyPages final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void keyPageRoundTrips()
    {
        const auto read = readPage(responseOf(examplePage()));
        QVERIFY(read.has_value());
        QCOMPARE(*read, examplePage());
    }

    void lastPageHasNoCursor()
    {
        KeyPage page = examplePage();
        page.next.clear();
        QCOMPARE(*readPage(responseOf(page)), page);
    }

    void invalidKeyPageIsRefused_data()
    {
        QTest::addColumn<QByteArray>("json");
        const QByteArray entry =
            R"("version":"v","size":1,"updated_at":"2024-01-01T00:00:00.000Z")";
        const auto wrap = [](const QByteArray &fields) {
            return R"({"total_estimate":1,"keys":[{)" + fields + "}]}";
        };
        QTest::newRow("empty") << QByteArray("{}");
        QTest::newRow("no estimate") << QByteArray(R"({"keys":[]})");
        QTest::newRow("no key") << wrap(entry);
        QTest::newRow("an empty key") << wrap(R"("key":"",)" + entry);
        QTest::newRow("a key that is too long")
            << wrap("\"key\":\"" + QByteArray(1025, 'k') + "\"," + entry);
        QTest::newRow("no version")
            << wrap(R"("key":"k","size":1,"updated_at":"2024-01-01T00:00:00Z")");
        QTest::newRow("an empty prefix")
            << QByteArray(R"({"total_estimate":1,"keys":[],"prefixes":[{"prefix":"","count":1}]})");
        QTest::newRow("a prefix without a count")
            << QByteArray(R"({"total_estimate":1,"keys":[],"prefixes":[{"prefix":"a/"}]})");
        QTest::newRow("a bad expiry") << wrap(R"("key":"k","expires_at":5,)" + entry);
    }

    void invalidKeyPageIsRefused()
    {
        QFETCH(QByteArray, json);
        QVERIFY(QJsonDocument::fromJson(json).isObject());
        QVERIFY(!readPage({.body = json}).has_value());
    }

    void pageIsOnMajorityOnlyIfTheNodeSaysSo()
    {
        const auto isOnMajority = [](const QByteArray &members) {
            return readValuePage({.body = R"({"keys":[],"total_estimate":0)" + members + '}'})
                ->isOnMajority;
        };
        QVERIFY(isOnMajority(R"(,"partitions_without_majority":0,"keys_differing":0)"));
        QVERIFY(!isOnMajority(R"(,"partitions_without_majority":0,"keys_differing":1)"));
        QVERIFY(!isOnMajority(R"(,"partitions_without_majority":1,"keys_differing":0)"));
        QVERIFY(!isOnMajority(R"(,"partitions_without_majority":0)"));
    }

    void nextPageIsAskedForAheadAndOnce()
    {
        const FakeNode node(linkedPage);
        RestClient client({node.endpoint()});
        PageReader pages(client);
        QCOMPARE(bodyOfPage(pages, {}), "/v1/keys?limit=100");
        QTRY_COMPARE(node.seen().size(), 2U);
        QCOMPARE(bodyOfPage(pages, "x"), "/v1/keys?limit=100&after=x");
        QCOMPARE(bodyOfPage(pages, "xx", true), "/v1/keys?limit=100&after=xx");
        QCOMPARE(node.seen().size(), 3U);
    }

    void cursorOfTheCallerCounts()
    {
        const FakeNode node(linkedPage);
        RestClient client({node.endpoint()});
        PageReader pages(client);
        QCOMPARE(bodyOfPage(pages, {}), "/v1/keys?limit=100");
        QCOMPARE(bodyOfPage(pages, "other"), "/v1/keys?limit=100&after=other");
    }
};

QTEST_GUILESS_MAIN(TestKeyPages)
#include "tst_key_pages.moc"
