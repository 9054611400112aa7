// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/request_reader.h"

#include <QTest>

using namespace dynakv::http;

namespace {

const QByteArray kFields = " HTTP/1.1\r\nHost: localhost\r\n";

QByteArray newId()
{
    return "new";
}

/// Returns the request if it is complete, or null.
HttpRequest *requestIn(const RequestReader::Result &result)
{
    auto *const *request = std::get_if<HttpRequest *>(&result);
    return request ? *request : nullptr;
}

} // namespace

class TestRequestReader : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void readsRequestsCutAnywhere();
    void refusesInvalidRequests_data();
    void refusesInvalidRequests();
    void remembersExchangeUntilNextRequest();
    void acceptsOnlyPlainRequestIds();
    void continuesOnlyForMissingBody();
    void countsPartialBody();
};

void TestRequestReader::readsRequestsCutAnywhere()
{
    const QByteArray wire = "PUT /key/a?w=1" + kFields + "Content-Length: 5\r\n\r\nhello" +
                            "POST /v1/batch" + kFields + "Transfer-Encoding: chunked\r\n\r\n" +
                            "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n" + "GET /key/%00" + kFields + "\r\n";
    const HttpConfig config;
    for (qsizetype pieceBytes = 1; pieceBytes <= wire.size(); ++pieceBytes) {
        RequestReader reader(config, newId);
        QList<QByteArray> got;
        for (qsizetype at = 0; at < wire.size(); at += pieceBytes) {
            reader.append(QByteArrayView(wire).sliced(at, qMin(pieceBytes, wire.size() - at)));
            while (const HttpRequest *const request = requestIn(reader.read())) {
                got.append(toText(request->method).toByteArray() + ' ' + request->path + ' ' +
                           request->query + ' ' + request->body);
                reader.startNext();
            }
        }
        QCOMPARE(got, QList<QByteArray>(
                          {"PUT /key/a w=1 hello", "POST /v1/batch  abcde", "GET /key/%00  "}));
        QVERIFY(reader.isIdle());
    }
}

void TestRequestReader::refusesInvalidRequests_data()
{
    QTest::addColumn<QByteArray>("wire");
    QTest::addColumn<int>("status");
    QTest::addColumn<bool>("hasHead");
    const QByteArray chunked = kFields + "Transfer-Encoding: chunked\r\n\r\n";
    QTest::newRow("no head") << QByteArray("\x16\x03") << 400 << false;
    QTest::newRow("long target") << "GET /" + QByteArray(9000, 'a') << 414 << false;
    QTest::newRow("foreign host") << QByteArray("GET / HTTP/1.1\r\nHost: evil\r\n\r\n") << 421
                                  << true;
    QTest::newRow("long body") << "PUT /a" + kFields + "Content-Length: 11\r\n\r\n" << 413 << true;
    QTest::newRow("long chunk") << "PUT /a" + chunked + "b\r\n" << 413 << true;
    QTest::newRow("bad chunk") << "PUT /a" + chunked + "x\r\n" << 400 << true;
    QTest::newRow("smaller limit of one path")
        << "PUT /small" + kFields + "Content-Length: 6\r\n\r\n"
        << 413 << true;
}

void TestRequestReader::refusesInvalidRequests()
{
    QFETCH(QByteArray, wire);
    QFETCH(int, status);
    QFETCH(bool, hasHead);
    HttpConfig config;
    config.body = {10, "at most 10"};
    config.bodyOf = {{"/small", {5, "at most 5"}}};
    RequestReader reader(config, newId);
    reader.append(wire);
    const RequestReader::Result result = reader.read();
    const auto *refusal = std::get_if<Refusal>(&result);
    QVERIFY(refusal);
    QCOMPARE(refusal->status, status);
    if (status == 413)
        QCOMPARE(refusal->detail, wire.startsWith("PUT /small") ? "at most 5" : "at most 10");
    QCOMPARE(reader.hasHead(), hasHead);
}

void TestRequestReader::remembersExchangeUntilNextRequest()
{
    const HttpConfig config;
    RequestReader reader(config, newId);
    reader.append("HEAD / HTTP/1.0\r\n\r\nGET /" + kFields + "\r\n");
    const HttpRequest *const request = requestIn(reader.read());
    QVERIFY(request);
    QCOMPARE(request->method, Method::Get);
    QVERIFY(reader.exchange().isHead && reader.exchange().isHttp10);
    QVERIFY(!reader.exchange().keepsAlive);
    reader.startNext();
    QVERIFY(!reader.exchange().isHead && reader.exchange().requestId.isEmpty());
    QVERIFY(requestIn(reader.read()));
    QVERIFY(!reader.exchange().isHttp10 && reader.exchange().keepsAlive);
}

void TestRequestReader::acceptsOnlyPlainRequestIds()
{
    const HttpConfig config;
    for (const auto &[sent, taken] : std::initializer_list<std::pair<QByteArray, QByteArray>>{
             {"a-1.b_2", "a-1.b_2"}, {"a\"b", "new"}, {QByteArray(65, 'a'), "new"}, {"", "new"}}) {
        RequestReader reader(config, newId);
        reader.append("GET /" + kFields + "X-Request-Id: " + sent + "\r\n\r\n");
        const HttpRequest *const request = requestIn(reader.read());
        QVERIFY(request);
        QCOMPARE(request->requestId, taken);
        QCOMPARE(reader.exchange().requestId, taken);
    }
    // A proxy may add its own id behind that of the client.
    RequestReader reader(config, newId);
    reader.append("GET /" + kFields + "X-Request-Id: mine\r\nX-Request-Id: proxy\r\n\r\n");
    QVERIFY(requestIn(reader.read()));
    QCOMPARE(reader.exchange().requestId, "mine");
}

void TestRequestReader::continuesOnlyForMissingBody()
{
    const QByteArray head =
        "PUT /a" + kFields + "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n";
    const HttpConfig config;
    for (const QByteArray body : {"", "h"}) {
        RequestReader reader(config, newId);
        reader.append(head + body);
        QVERIFY(std::holds_alternative<NeedMore>(reader.read()));
        QCOMPARE(reader.exchange().expectsContinue, body.isEmpty());
    }
}

void TestRequestReader::countsPartialBody()
{
    const HttpConfig config;
    RequestReader reader(config, newId);
    reader.append("PUT /a" + kFields + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc");
    QVERIFY(std::holds_alternative<NeedMore>(reader.read()));
    QCOMPARE(reader.bodyBytes(), 3);
    QCOMPARE(reader.bodyWireBytes(), 6);
    reader.clear();
    QCOMPARE(reader.bodyBytes(), 0);
    QCOMPARE(reader.unreadBytes(), 0);
}

QTEST_APPLESS_MAIN(TestRequestReader)
#include "tst_request_reader.moc"
