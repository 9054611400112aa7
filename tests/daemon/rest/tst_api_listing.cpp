// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/key_search.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/rest/watch/watch_event.h"
#include "shared/base/limits.h"
#include "tests/daemon/rest/api_test.h"

#include <QJsonArray>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using http::HttpResponse;
using http::Method;
using test::headerOf;
using test::objectOf;

/// Tests `GET /v1/keys`.
class TestApiListing : public test::ApiTest
{
    Q_OBJECT

private Q_SLOTS:
    void returnsPageOfAnotherMember();
    void listsPageByPage();
    void refusesForeignCursors_data();
    void refusesForeignCursors();
    void pageEndsAtByteLimit();
    void listsGroupsInBothOrders_data();
    void listsGroupsInBothOrders();
    void pageOfGroupsEndsAtByteLimit();
    void listsExactValues();
    void pageOfValuesEndsAtByteLimit();
    void omitsExpiredKeys();
    void searchFindsPartsOfNames();
    void searchGoesOnAfterEmptyPage();
    void searchInValuesReadsLimitedBytes();
};

/// A node that is not ready returns the page of another member, not of its own table. The cursor of
/// the page works at every node.
void TestApiListing::returnsPageOfAnotherMember()
{
    for (const char *key : {"a", "b/1", "b/2", "c", "d"})
        store(key, "12");
    const QByteArray target = "/v1/keys?delimiter=%2F&limit=2&values=true";
    const HttpResponse whole = get(target);
    core::ListedPage page;
    core::ListQuery query;
    query.delimiter = "/";
    query.limit = 2;
    page.listing = m_api->table.list(query);
    page.values = {*m_api->table.find("a")};
    page.boot = 0xb007;
    page.seq = 9;
    m_api->coordinator.answerListingsWith({page, {}});
    m_api->coordinator.setReadiness(core::Readiness::Joining);
    store("aa", "mine");
    const HttpResponse elsewhere = get(target);
    QCOMPARE(elsewhere.status, 200);
    QCOMPARE(elsewhere.body, whole.body);
    QCOMPARE(headerOf(elsewhere, "Link"), headerOf(whole, "Link"));
    QCOMPARE(headerOf(elsewhere, "DynaKV-Event-Id"), (rest::EventId{page.boot, page.seq}.toText()));
    // A key that was deleted after the listing is left out, but the next page starts after it.
    page.values.clear();
    m_api->coordinator.answerListingsWith({page, {}});
    const QJsonObject without = objectOf(get(target));
    QCOMPARE(without[QLatin1String("keys")].toArray().size(), 0);
    QCOMPARE(without[QLatin1String("next")], objectOf(whole)[QLatin1String("next")]);
    QCOMPARE(get("/v1/keys?limit=0").status, 400);
    QCOMPARE(get("/v1/keys?after=nonsense").status, 400);
}

void TestApiListing::searchFindsPartsOfNames()
{
    for (const char *key : {"a/Ada/mail", "b/mail/ada", "c/Ärger", "d"})
        store(key, "1");
    const auto found = [this](const QByteArray &search) {
        QByteArrayList keys;
        QByteArray after;
        do {
            const QJsonObject page =
                objectOf(get("/v1/keys?values&limit=1&search=" + search + after));
            for (const QJsonValue &row : page[QLatin1String("keys")].toArray())
                keys += row[QLatin1String("key")].toString().toUtf8();
            after = "&after=" + page[QLatin1String("next")].toString().toUtf8();
        } while (after != "&after=");
        return keys.join(' ');
    };
    QCOMPARE(found("ADA"), "a/Ada/mail b/mail/ada");
    QCOMPARE(found("ada&reverse"), "b/mail/ada a/Ada/mail");
    QCOMPARE(found("ada&prefix=b"), "b/mail/ada");
    QCOMPARE(found("ada*mail"), "a/Ada/mail");
    QCOMPARE(found("ad*da"), "");
    QCOMPARE(found("%C3%A4R"), "c/Ärger");
    QCOMPARE(get("/v1/keys?search=a&delimiter=/").status, 400);
    // A node that is not ready searches the page of another member.
    core::ListedPage page{m_api->table.list({.from = "c"}),
                          {*m_api->table.find("c/Ärger"), *m_api->table.find("d")}};
    m_api->coordinator.answerListingsWith({page, {}});
    m_api->coordinator.setReadiness(core::Readiness::Joining);
    QCOMPARE(found("D"), "d");
}

void TestApiListing::searchGoesOnAfterEmptyPage()
{
    for (int i = 0; i < rest::KeySearch::kKeysMax; ++i)
        store(QByteArray::number(i), "1");
    store("needle", "1");
    const HttpResponse first = get("/v1/keys?search=eed");
    QVERIFY(objectOf(first)[QLatin1String("keys")].toArray().isEmpty());
    QCOMPARE(objectOf(first)[QLatin1String("searched")].toInteger(), rest::KeySearch::kKeysMax);
    const QJsonObject last = objectOf(get(headerOf(first, "Link").mid(1).split('>').first()));
    QCOMPARE(last[QLatin1String("keys")].toArray().size(), 1);
    QCOMPARE(last[QLatin1String("searched")].toInt(), 1);
    QVERIFY(!last.contains(QLatin1String("next")));
}

void TestApiListing::searchInValuesReadsLimitedBytes()
{
    const QByteArray large = '"' + QByteArray(rest::KeySearch::kValueBytesMax / 2, 'x') + '"';
    store("a", large);
    store("b", large);
    store("c", R"({"host":"DB.example.org"})");
    store("db.example", "1");
    const HttpResponse first = get("/v1/keys?value_search=db.*org");
    QVERIFY(objectOf(first)[QLatin1String("keys")].toArray().isEmpty());
    QCOMPARE(objectOf(first)[QLatin1String("searched")].toInt(), 2);
    const QJsonObject last = objectOf(get(headerOf(first, "Link").mid(1).split('>').first()));
    const QJsonArray keys = last[QLatin1String("keys")].toArray();
    QCOMPARE(keys.size(), 1);
    QCOMPARE(keys[0][QLatin1String("key")].toString(), u"c");
    QVERIFY(!last.contains(QLatin1String("next")));
    store("e", R"({"city":"M\u00fcnchen","path":"x\/y"})");
    for (const QByteArray text : {"M%C3%9CNCHEN", "x/y", "u00fc", "%22path%22:%22x/"})
        QVERIFY2(get("/v1/keys?from=e&value_search=" + text).body.contains(R"("key":"e")"),
                 text.constData());
    QCOMPARE(get("/v1/keys?value_search=a&delimiter=/").status, 400);
    QCOMPARE(get("/v1/keys?value_search=a&majority").status, 400);
}

void TestApiListing::listsPageByPage()
{
    for (const char *key : {"b", "a", "p/3", "p/1", "p/2", "q"})
        store(key, "12", {}, key == QByteArray("q") ? kNowMs + 1 : 0);
    store("p/expired", "1", {}, kNowMs);
    store("p/\xff", "1");
    QByteArrayList seen;
    QByteArray target = "/v1/keys?prefix=p%2F&limit=2";
    for (int page = 0; page < 3 && !target.isEmpty(); ++page) {
        const HttpResponse answer = get(target);
        QCOMPARE(answer.status, 200);
        const QJsonObject body = objectOf(answer);
        for (const QJsonValue &row : body.value(QLatin1String("keys")).toArray()) {
            seen += row[QLatin1String("key")]
                        .toString(row[QLatin1String("key_b64")].toString())
                        .toUtf8();
        }
        const QByteArray next = body.value(QLatin1String("next")).toString().toLatin1();
        const QByteArray link = headerOf(answer, "Link");
        QCOMPARE(link.isEmpty(), next.isEmpty());
        QVERIFY(next.isEmpty() || link.contains("after=" + next + ">; rel=\"next\""));
        target = link.mid(1, link.indexOf('>') - 1);
    }
    QCOMPARE(seen, (QByteArrayList{"p/1", "p/2", "p/3", "cC//"}));
    QCOMPARE(objectOf(get("/v1/keys?from=p%2F3&limit=1"))
                 .value(QLatin1String("keys"))[0][QLatin1String("key")]
                 .toString(),
             QLatin1String("p/3"));
    QCOMPARE(get("/v1/keys?limit=0").status, 400);
    QCOMPARE(get("/v1/keys?limit=1001").status, 400);
    QCOMPARE(get("/v1/keys?prefix=" + QByteArray(1025, 'a')).status, 400);
}

void TestApiListing::refusesForeignCursors_data()
{
    const QByteArray identity = "1:p0:+"; // The identity that the handler uses for prefix=p.
    const QByteArray good = rest::PageCursor{"p1"}.toText(identity);
    QTest::addColumn<QByteArray>("target");
    QTest::addColumn<int>("status");
    QTest::newRow("same listing") << "/v1/keys?prefix=p&after=" + good << 200;
    QTest::newRow("other limit") << "/v1/keys?limit=7&prefix=p&after=" + good << 200;
    QTest::newRow("other prefix") << "/v1/keys?prefix=q&after=" + good << 400;
    QTest::newRow("no prefix") << "/v1/keys?after=" + good << 400;
    QTest::newRow("other start") << "/v1/keys?prefix=p&from=p1&after=" + good << 400;
    QTest::newRow("other order") << "/v1/keys?prefix=p&reverse=true&after=" + good << 400;
    QTest::newRow("with groups") << "/v1/keys?prefix=p&delimiter=/&after=" + good << 400;
    QTest::newRow("a key instead of a cursor") << QByteArray("/v1/keys?prefix=p&after=p1") << 400;
    QTest::newRow("empty") << QByteArray("/v1/keys?prefix=p&after=") << 400;
    QTest::newRow("cut short") << "/v1/keys?prefix=p&after=" + good.left(12) << 400;
    QTest::newRow("key outside the prefix")
        << "/v1/keys?prefix=p&after=" + rest::PageCursor{"q"}.toText(identity) << 400;
    QTest::newRow("no key") << "/v1/keys?prefix=p&after=" + rest::PageCursor{""}.toText(identity)
                            << 400;
    QTest::newRow("endless") << "/v1/keys?prefix=p&after=" + QByteArray(4000, 'A') << 400;
}

void TestApiListing::refusesForeignCursors()
{
    QFETCH(QByteArray, target);
    QFETCH(int, status);
    QCOMPARE(get(target).status, status);
}

void TestApiListing::pageEndsAtByteLimit()
{
    // JSON needs six bytes for each of these.
    for (int i = 0; i < 1000; ++i)
        store(QByteArray::number(1000 + i) + QByteArray(1020, '\x01'), "1");
    const HttpResponse answer = get("/v1/keys?limit=1000");
    QVERIFY(answer.body.size() <= base::limits::kPageBytesMax);
    QVERIFY(objectOf(answer).value(QLatin1String("keys")).toArray().size() > 500);
    QVERIFY(!headerOf(answer, "Link").isEmpty());
}

void TestApiListing::listsGroupsInBothOrders_data()
{
    QTest::addColumn<QByteArray>("parameters");
    QTest::addColumn<QByteArrayList>("rows");
    QTest::newRow("ascending") << QByteArray("delimiter=/")
                               << QByteArrayList{"a", "a/ 2", "a0", "b/ 1", "/zIv 1", "z"};
    QTest::newRow("descending") << QByteArray("delimiter=/&reverse=true")
                                << QByteArrayList{"z", "/zIv 1", "b/ 1", "a0", "a/ 2", "a"};
    QTest::newRow("descending from within a group")
        << QByteArray("delimiter=/&reverse&from=a/1") << QByteArrayList{"a/ 1", "a"};
    QTest::newRow("below a prefix")
        << QByteArray("delimiter=%2F&prefix=a%2F") << QByteArrayList{"a/1", "a/2"};
    QTest::newRow("no group") << QByteArray("delimiter=&prefix=b") << QByteArrayList{"b/1"};
}

/// The result is the same for every page size. A group has a prefix and a count. The prefix is in
/// base64 if it is not valid UTF-8.
void TestApiListing::listsGroupsInBothOrders()
{
    QFETCH(QByteArray, parameters);
    QFETCH(QByteArrayList, rows);
    for (const char *key : {"a", "a/1", "a/2", "a0", "b/1", "z",
                            "\xFF"
                            "2/1"})
        store(key, "1");
    if (rows.contains("z")) // In byte order, the group 0xFF comes last.
        rows.move(rows.indexOf("/zIv 1"), rows.first() == "a" ? rows.size() - 1 : 0);
    for (int limit = 1; limit <= 7; ++limit) {
        QByteArrayList seen;
        QByteArray target = "/v1/keys?" + parameters + "&limit=" + QByteArray::number(limit);
        while (!target.isEmpty() && seen.size() <= rows.size()) {
            const HttpResponse answer = get(target);
            QCOMPARE(answer.status, 200);
            const QJsonObject body = objectOf(answer);
            QByteArrayList page;
            for (const QJsonValue &row : body.value(QLatin1String("keys")).toArray())
                page += row[QLatin1String("key")].toString().toUtf8();
            for (const QJsonValue &row : body.value(QLatin1String("prefixes")).toArray()) {
                page += row[QLatin1String("prefix")]
                            .toString(row[QLatin1String("prefix_b64")].toString())
                            .toUtf8() +
                        ' ' + QByteArray::number(row[QLatin1String("count")].toInt());
                QVERIFY(!row.toObject().contains(QLatin1String("estimated")));
            }
            std::sort(page.begin(), page.end(), [&rows](const auto &left, const auto &right) {
                return rows.indexOf(left) < rows.indexOf(right);
            });
            QVERIFY(page.size() <= limit);
            seen += page;
            const QByteArray link = headerOf(answer, "Link");
            target = link.mid(1, link.indexOf('>') - 1);
        }
        QCOMPARE(seen, rows);
    }
    QCOMPARE(get("/v1/keys?reverse=maybe").status, 400);
    QCOMPARE(get("/v1/keys?delimiter=" + QByteArray(1025, 'a')).status, 400);
}

void TestApiListing::pageOfGroupsEndsAtByteLimit()
{
    for (int i = 0; i < 1000; ++i)
        store(QByteArray::number(1000 + i) + QByteArray(1019, '\x01') + '/', "1");
    int rows = 0;
    QByteArray target = "/v1/keys?limit=1000&delimiter=/&reverse";
    for (int page = 0; page < 2; ++page) {
        const HttpResponse answer = get(target);
        QVERIFY(answer.body.size() <= base::limits::kPageBytesMax);
        rows +=
            static_cast<int>(objectOf(answer).value(QLatin1String("prefixes")).toArray().size());
        const QByteArray link = headerOf(answer, "Link");
        target = link.mid(1, link.indexOf('>') - 1);
    }
    QCOMPARE(rows, 1000);
    QCOMPARE(target, QByteArray());
}

void TestApiListing::listsExactValues()
{
    store("a", "12345678901234567890");
    store("b", "{\"z\": 1.0,\n \"a\":1e2}", {}, kNowMs + 5000);
    store("c", QByteArray("\x00\xff", 2), "image/png; q=\"x\"");
    store("d", "\"text\"", "not a type");
    store("e", "1");
    const HttpResponse answer = get("/v1/keys?values=true&limit=4");
    QCOMPARE(answer.status, 200);
    const auto has = [&answer](const char *text) { return answer.body.contains(text); };
    QVERIFY2(has("\"value\":12345678901234567890}"), answer.body.constData());
    QVERIFY(has("\"value\":{\"z\": 1.0,\n \"a\":1e2}}"));
    QVERIFY(has(R"("value":"AP8=","encoding":"base64","content_type":"image/png; q=\"x\""})"));
    QVERIFY(has(R"("encoding":"base64","content_type":"application/octet-stream"})"));
    const QJsonObject body = objectOf(answer);
    QCOMPARE(body.value(QLatin1String("total_estimate")).toInt(), 5);
    const QJsonValue second = body.value(QLatin1String("keys"))[1];
    QCOMPARE(second[QLatin1String("key")].toString(), QLatin1String("b"));
    QCOMPARE(second[QLatin1String("size")].toInt(), 20);
    QCOMPARE(second[QLatin1String("expires_at")].toString(),
             QLatin1String("2022-04-15T05:20:05.000Z"));
    // The link to the next page has the same parameters.
    QVERIFY(headerOf(answer, "Link").contains("values=true&"));
    QVERIFY(!get("/v1/keys").body.contains("\"value\""));
    QVERIFY(!get("/v1/keys?values=false").body.contains("\"value\""));
    QCOMPARE(get("/v1/keys?values=maybe").status, 400);
}

void TestApiListing::pageOfValuesEndsAtByteLimit()
{
    const QByteArray large =
        '"' + QByteArray(base::limits::kValuePageBytesMax / 2 - 10'000, 'x') + '"';
    store("a", "1");
    store("b", large);
    store("c", large);
    store("d", QByteArray(base::limits::kValuePageBytesMax + 1, 'x'), "text/plain");
    store("e", "1");
    QByteArrayList pages;
    QByteArray target = "/v1/keys?values=true&limit=1000";
    while (!target.isEmpty() && pages.size() < 10) {
        const HttpResponse answer = get(target);
        QByteArray names;
        for (const QJsonValue &row : objectOf(answer).value(QLatin1String("keys")).toArray())
            names += row[QLatin1String("key")].toString().toUtf8();
        QVERIFY(names == "d" || answer.body.size() <= base::limits::kValuePageBytesMax);
        pages += names;
        const QByteArray link = headerOf(answer, "Link");
        target = link.mid(1, link.indexOf('>') - 1);
    }
    QCOMPARE(pages, (QByteArrayList{"abc", "d", "e"}));
}

void TestApiListing::omitsExpiredKeys()
{
    // A key expires after the handler has listed it, but before it reads the value.
    store("a", "1", {}, kNowMs + 1);
    store("b", "2");
    qint64 nowMs = kNowMs;
    rest::ApiContext ticking = m_api->context;
    ticking.wallMs = [&nowMs] { return nowMs++; };
    const auto page = [&ticking](const QByteArray &target) {
        return std::get<HttpResponse>(rest::route(request(Method::Get, target), ticking));
    };
    const HttpResponse first = page("/v1/keys?values=true&limit=1");
    QVERIFY2(first.body.startsWith("{\"keys\":[],\"prefixes\":[],\"next\":"),
             first.body.constData());
    const QByteArray link = headerOf(first, "Link");
    const HttpResponse second = page(link.mid(1, link.indexOf('>') - 1));
    QVERIFY(second.body.contains("\"value\":2}"));
    QVERIFY(headerOf(second, "Link").isEmpty());
}

QTEST_GUILESS_MAIN(TestApiListing)
#include "tst_api_listing.moc"
