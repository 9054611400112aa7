// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/event_reader.h"
#include "tests/shared/client/result_waiter.h"
#include "tests/shared/client/fake_node.h"

#include <QTest>

using namespace dynakv;
using client::Event;
using client::Response;
using test::FakeNode;
using test::FakeRequest;

/// Tests answers that arrive in pieces, such as events.
class TestStreamedAnswers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void sinkGetsLargeAnswerInSmallPieces();
    void sinkCanEndTheRequest();
    void errorsDoNotReachTheSink();
    void cutAnswerIsNotStartedAgain();
    void deadNodeIsSkipped();
    void eventsAreReadFromPieces();
    void endlessEventIsRefused();

private:
    /// Requests something from \a nodes and waits for the end. Adds the body to m_received.
    Response ask(std::vector<base::Endpoint> nodes);

    QByteArray m_received;
    qsizetype m_bytesMax = 0; ///< The sink ends the request after this many bytes.
    std::function<void()> m_onPiece;
};

void TestStreamedAnswers::init()
{
    m_received.clear();
    m_bytesMax = std::numeric_limits<qsizetype>::max();
    m_onPiece = [] {};
}

Response TestStreamedAnswers::ask(std::vector<base::Endpoint> nodes)
{
    const auto client = test::clientOf(std::move(nodes));
    client::Request request;
    request.target = "/stream";
    request.responseBytesMax = 100; // Only errors are limited.
    request.sink = [this](const QByteArray &piece) {
        m_received += piece;
        m_onPiece();
        return m_received.size() < m_bytesMax;
    };
    std::optional<Response> answer;
    client->ask(request, this, [&answer](const Response &response) { answer = response; });
    if (!QTest::qWaitFor([&answer] { return answer.has_value(); }, 20'000))
        qFatal("no answer came");
    return *answer;
}

void TestStreamedAnswers::sinkGetsLargeAnswerInSmallPieces()
{
    const QByteArray body(3'000'000, 'x');
    const FakeNode node([&](const FakeRequest &) { return FakeNode::response(200, body); });
    qsizetype before = 0;
    qsizetype largest = 0;
    m_onPiece = [&] {
        largest = std::max(largest, m_received.size() - std::exchange(before, m_received.size()));
    };
    const Response response = ask({node.endpoint()});
    QCOMPARE(response.status, 200);
    QVERIFY(response.failure.message.isEmpty());
    QVERIFY(response.body.isEmpty() && m_received == body);
    QVERIFY(largest <= 64 << 10); // While a slow sink works on a piece, nothing is read.
}

void TestStreamedAnswers::sinkCanEndTheRequest()
{
    const FakeNode node([](const FakeRequest &) {
        return QByteArray("HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nbeginning");
    });
    m_bytesMax = 5;
    const Response response = ask({node.endpoint()});
    QCOMPARE(response.status, 200);
    QVERIFY(response.failure.message.isEmpty());
    QCOMPARE(node.seen().size(), std::size_t{1});
}

void TestStreamedAnswers::errorsDoNotReachTheSink()
{
    const FakeNode node([](const FakeRequest &) {
        return FakeNode::response(409, R"({"status":409,"detail":"busy"})", {},
                                  "application/problem+json");
    });
    const Response response = ask({node.endpoint()});
    QCOMPARE(response.status, 409);
    QVERIFY(m_received.isEmpty());
}

void TestStreamedAnswers::cutAnswerIsNotStartedAgain()
{
    FakeNode first([](const FakeRequest &) {
        return QByteArray("HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nbeginning");
    });
    const FakeNode second([](const FakeRequest &) { return FakeNode::response(200, "other"); });
    m_onPiece = [&] { QTimer::singleShot(0, &first, [&first] { first.kill(); }); };
    const Response response = ask({first.endpoint(), second.endpoint()});
    QCOMPARE(response.status, 0);
    QVERIFY(!response.failure.message.isEmpty());
    QCOMPARE(m_received, QByteArray("beginning"));
    QVERIFY(second.seen().empty());
}

void TestStreamedAnswers::deadNodeIsSkipped()
{
    FakeNode first([](const FakeRequest &) { return QByteArray(); });
    const FakeNode second([](const FakeRequest &) { return FakeNode::response(200, "other"); });
    first.kill();
    QCOMPARE(ask({first.endpoint(), second.endpoint()}).status, 200);
    QCOMPARE(m_received, QByteArray("other"));
}

void TestStreamedAnswers::eventsAreReadFromPieces()
{
    const QByteArray text = ": comment\n\nevent: put\nid: 7\ndata: {\"a\":\ndata: 1}\n\n"
                            "event:delete\nid:8\ndata:{}\n\nevent: bookmark\nid: 9\n\nevent: cut";
    const std::vector<Event> expected{
        {"put", "7", "{\"a\":\n1}"}, {"delete", "8", "{}"}, {"bookmark", "9", ""}};
    for (const qsizetype length : {qsizetype{1}, qsizetype{7}, text.size()}) {
        client::EventReader reader;
        std::vector<Event> events;
        for (qsizetype at = 0; at < text.size(); at += length) {
            const auto some = reader.read(text.mid(at, length));
            QVERIFY(some);
            events.insert(events.end(), some->begin(), some->end());
        }
        QVERIFY(events == expected);
    }
}

void TestStreamedAnswers::endlessEventIsRefused()
{
    client::EventReader reader;
    bool isRefused = false;
    for (int i = 0; i < 100 && !isRefused; ++i)
        isRefused = !reader.read("data: " + QByteArray(50'000, 'x') + '\n');
    QVERIFY(isRefused);
}

QTEST_GUILESS_MAIN(TestStreamedAnswers)
#include "tst_streamed_answers.moc"
