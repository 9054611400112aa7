// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/call.h"
#include "shared/client/watch.h"
#include "tests/shared/client/result_waiter.h"
#include "tests/shared/client/fake_cluster.h"

#include <QSignalSpy>
#include <QScopeGuard>
#include <QTest>

#include <algorithm>

#ifdef Q_OS_LINUX
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#endif

using namespace dynakv::client;
using namespace dynakv::test;
using dynakv::base::Endpoint;
using dynakv::base::api::ClusterStatus;

namespace {

/// For tests with a silent node. A third of it is enough for the next node to answer.
constexpr int kShortDeadlineMs = 6000;

} // namespace

/// Tests how the client switches to another node, and the outcome of unconfirmed writes.
class ClientFailoverTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void cleanup();

    void writeThatMayHaveArrivedIsNeverRepeated_data();
    void writeThatMayHaveArrivedIsNeverRepeated();
    void refusalIsRepeatedUntilTheDeadline();
    void callEndsIfWaitingCannotHelp();
    void memberIsReachedThroughLoadBalancer();
    void poorAnswerIsTheLastResort();
    void staleAnswerIsOnlyShown();
    void deadNodeCausesFailover();
    void ownPauseCausesNoTimeout();
    void nodeThatIsNotReadyCausesFailover();
    void nodeOfOtherClusterCausesFailover();
    void otherServerCausesFailover();
    void nodeThatHasLeftCausesFailover();
    void clientStaysWithNewNodeAfterFailover();
    void closedIdleConnectionCausesNoFailover();
    void failureNamesAllNodesThatFailed();
    void unansweredWriteHasUnknownOutcome();
    void writeFailsOverOnlyIfUnsent();
    void dryRunHasNoUnknownOutcome();
    void answerToWriteIsChecked_data();
    void answerToWriteIsChecked();
    void abandonedWriteIsNotDeliveredLater();
    void connectionToNodeThatRefusedIsClosed();
    void silentWatchBeginsAgainAfterItsLastEvent();
    void watchOutlastsNodeOfOtherCluster();
    void unsentWriteHasKnownOutcome();
    void unknownOutcomeFromNodeIsReported();

private:
    Response ask(const Request &request);

    std::unique_ptr<FakeCluster> m_cluster;
    std::unique_ptr<RestClient> m_client;
};

Response ClientFailoverTest::ask(const Request &request)
{
    std::optional<Response> result;
    m_client->ask(request, this, [&](const Response &each) { result = each; });
    return QTest::qWaitFor([&] { return result.has_value(); }, 60'000) ? *result : Response{};
}

void ClientFailoverTest::init()
{
    m_cluster = std::make_unique<FakeCluster>(3);
    m_client = clientOf({m_cluster->endpoint(0)});
}

void ClientFailoverTest::cleanup()
{
    m_client.reset();
    m_cluster.reset();
}

void ClientFailoverTest::writeThatMayHaveArrivedIsNeverRepeated_data()
{
    QTest::addColumn<QByteArray>("answer");
    QTest::newRow("silence") << QByteArray();
    QTest::newRow("closed connection") << FakeNode::cutResponse("{");
    QTest::newRow("502 of a proxy")
        << FakeNode::response(502, "<html>", "X-Request-Id: its-own\r\n");
    QTest::newRow("503 of a proxy") << FakeNode::response(503, "<html>");
    QTest::newRow("unknown outcome")
        << FakeNode::response(503, R"({"status":503,"code":"timeout","outcome":"unknown"})");
}

/// Reads, renewals and releases go on at the next node.
void ClientFailoverTest::writeThatMayHaveArrivedIsNeverRepeated()
{
    QFETCH(const QByteArray, answer);
    const FakeNode failing([&answer](const FakeRequest &) { return answer; });
    const FakeNode next([](const FakeRequest &) { return FakeNode::response(200, "{}"); });
    const auto send = [&](const Request &request) {
        m_client = std::make_unique<RestClient>(std::vector{failing.endpoint(), next.endpoint()});
        m_client->setDeadlineMs(kShortDeadlineMs);
        return ask(request);
    };
    QVERIFY(send({.method = Method::Put, .target = "/key/k"}).failure.outcomeUnknown);
    QCOMPARE(failing.seen().size() + next.seen().size(), 1U);
    QCOMPARE(send({.method = Method::Patch, .target = "/key/k", .isRepeatable = true}).status, 200);
    QCOMPARE(m_client->nodeInUse(), next.endpoint());
    if (!answer.contains("outcome")) // No node says that of a read.
        QCOMPARE(send({.target = "/key/k"}).status, 200);
}

void ClientFailoverTest::refusalIsRepeatedUntilTheDeadline()
{
    int refusals = 3;
    const FakeNode node([&refusals](const FakeRequest &) {
        return refusals-- > 0 ? FakeNode::response(503, R"({"status":503,"code":"catching_up"})")
                              : FakeNode::response(200, "{}");
    });
    m_client = clientOf({node.endpoint()});
    m_client->setOneRound(false);
    QCOMPARE(ask({.method = Method::Put, .target = "/key/k"}).status, 200);
    refusals = 1'000'000;
    m_client->setDeadlineMs(3000);
    const Response refused = ask({.method = Method::Put, .target = "/key/k"});
    QCOMPARE(refused.status, 503);
}

void ClientFailoverTest::callEndsIfWaitingCannotHelp()
{
    const FakeNode full([](const FakeRequest &) {
        return FakeNode::response(503, R"({"status":503,"code":"full"})");
    });
    m_client = clientOf({{"127.0.0.1", 1}, full.endpoint()});
    m_client->setOneRound(false);
    QCOMPARE(ask({.method = Method::Put, .target = "/key/k"}).failure.problem.code, "full");
    QCOMPARE(full.seen().size(), 1U);
}

void ClientFailoverTest::memberIsReachedThroughLoadBalancer()
{
    int turn = 0;
    const FakeNode balancer([&turn](const FakeRequest &) {
        return ++turn % 5 != 0 ? FakeNode::response(409, R"({"status":409,"code":"other_node"})")
                               : FakeNode::response(200, "{}");
    });
    m_client = clientOf({balancer.endpoint()});
    QCOMPARE(ask({.method = Method::Post, .target = "/v1/admin/repair", .member = "a"}).status,
             200);
    QCOMPARE(balancer.acceptedConnections(), 5);
}

void ClientFailoverTest::poorAnswerIsTheLastResort()
{
    const FakeNode cutOff([](const FakeRequest &) {
        return FakeNode::response(200, "{}", "DynaKV-Stale: true\r\n");
    });
    m_client = clientOf({cutOff.endpoint(), m_cluster->endpoint(0)});
    m_client->setOneRound(false);
    const Request listing{.target = "/v1/keys", .isShown = true};
    QCOMPARE(ask(listing).node, m_cluster->endpoint(0));
    m_cluster->kill(0);
    const Response poor = ask(listing);
    QVERIFY(poor.status == 200 && poor.isStale && poor.failure.message.isEmpty());
}

void ClientFailoverTest::staleAnswerIsOnlyShown()
{
    const FakeNode cutOff([](const FakeRequest &request) {
        return FakeNode::response(request.target == "/key/missing" ? 404 : 200, "{}",
                                  "DynaKV-Stale: true\r\n");
    });
    const Request actedOn{.target = "/key/found"};
    const Request missing{.target = "/key/missing", .isShown = true};
    m_client = clientOf({cutOff.endpoint()});
    m_client->setPolicy({"press the button"});
    for (const Request &request : {actedOn, missing}) {
        const Response refused = ask(request);
        QVERIFY(refused.status == 503 && refused.failure.kind == FailureKind::NoMajority);
        QVERIFY(refused.failure.message.endsWith("press the button"));
    }
    m_client->setPolicy({.isWaived = true});
    QCOMPARE(ask(actedOn).status, 200);
    QCOMPARE(ask(missing).status, 404);

    m_cluster->putJson("missing", "1");
    m_client = clientOf({cutOff.endpoint(), m_cluster->endpoint(0)});
    QCOMPARE(ask(missing).status, 200);
}

void ClientFailoverTest::deadNodeCausesFailover()
{
    m_cluster->putJson("k", "1");
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QCOMPARE(status.wait().value->members.size(), std::size_t{3});
    QSignalSpy changed(m_client.get(), &RestClient::nodeChanged);
    m_cluster->kill(0);
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(read.wait().ok());
    QCOMPARE(changed.size(), 1);
    QCOMPARE(changed[0][0].value<Endpoint>(), m_cluster->endpoint(0));
    QCOMPARE(changed[0][1].value<Endpoint>(), m_client->nodeInUse());
    QVERIFY(m_client->nodeInUse() != m_cluster->endpoint(0));
    QVERIFY(changed[0][2].toByteArray().size() > 0);
}

/// A call counts the ticks of its timers, and reads no clock. After a pause of any length, a timer
/// ticks only once. Here the timers would take an hour, and the test makes them tick.
void ClientFailoverTest::ownPauseCausesNoTimeout()
{
    m_client->setDeadlineMs(12 * 3'600'000);
    m_client->setOneRound(true);
    m_cluster->node(0).setSilent(true);
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QTRY_VERIFY(!m_cluster->node(0).seen().empty());
    const auto timers =
        m_client->findChild<Call *>()->findChildren<QTimer *>(Qt::FindDirectChildrenOnly);
    QCOMPARE(timers.size(), 2);
    const int ticksOfSilence = 4; // A third of the deadline.
    for (int tick = 0; tick < ticksOfSilence; ++tick) {
        QCoreApplication::processEvents();
        QCOMPARE(read.calls(), 0);
        for (QTimer *timer : timers) {
            QTimerEvent event(timer->timerId());
            QCoreApplication::sendEvent(timer, &event);
        }
    }
    QCOMPARE(read.wait().failure.kind, FailureKind::TimedOut);
}

void ClientFailoverTest::nodeThatIsNotReadyCausesFailover()
{
    FakeNode starting([](const FakeRequest &) {
        return FakeNode::response(503,
                                  R"({"status":503,"code":"starting","detail":"still starting"})");
    });
    m_client = clientOf({starting.endpoint(), m_cluster->endpoint(1)});
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(1));
    // Without another node, the client reports the message of this node.
    m_client = clientOf({starting.endpoint()});
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(read.wait().hasStatus(503));
    QCOMPARE(read.wait().failure.message, QByteArray("still starting"));
    // Another node that is not ready is no better, also if a dead node is asked after it.
    FakeNode other([](const FakeRequest &) {
        return FakeNode::response(503, R"({"status":503,"code":"starting"})");
    });
    m_client = clientOf({starting.endpoint(), other.endpoint(), {"127.0.0.1", 1}});
    QCOMPARE(ask({.target = "/key/k"}).status, 503);
    QCOMPARE(m_client->nodeInUse(), starting.endpoint());
}

void ClientFailoverTest::otherServerCausesFailover()
{
    FakeNode web([](const FakeRequest &) { return FakeNode::response(501, "<html>"); });
    FakeNode secured([](const FakeRequest &) {
        return FakeNode::response(400, R"({"status":400,"code":"https_needed"})");
    });
    for (const FakeNode *first : {&web, &secured}) {
        m_client = clientOf({first->endpoint(), m_cluster->endpoint(1)});
        m_client->setCluster("c1");
        Waiter<Receipt> written;
        m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
        QVERIFY(written.wait().ok());
    }
    FakeNode empty([](const FakeRequest &) { return FakeNode::response(404, "<html>"); });
    m_client = clientOf({empty.endpoint()});
    m_client->setCluster("c1");
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QCOMPARE(read.wait().failure.kind, FailureKind::Unreachable); // The key may exist.
}

/// The address of a node that has left can belong to another cluster.
void ClientFailoverTest::nodeOfOtherClusterCausesFailover()
{
    FakeNode other([](const FakeRequest &request) {
        return FakeNode::response(request.headers.value("dynakv-cluster") == "c2" ? 200 : 421,
                                  "{}");
    });
    m_client = clientOf({other.endpoint(), m_cluster->endpoint(1)});
    m_client->setCluster("c1");
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(1));
}

void ClientFailoverTest::nodeThatHasLeftCausesFailover()
{
    for (const std::size_t members : {3U, 2U}) {
        Waiter<ClusterStatus> status;
        m_client->cluster(&status, status.callback());
        QCOMPARE(std::ranges::count(status.wait().value->members, "alive",
                                    &dynakv::base::api::MemberStatus::state),
                 std::ptrdiff_t(members));
        QCOMPARE(m_client->nodeInUse() == m_cluster->endpoint(0), members == 3);
        m_cluster->setState(0, "left");
    }
}

void ClientFailoverTest::clientStaysWithNewNodeAfterFailover()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_client->setDeadlineMs(kShortDeadlineMs);
    m_cluster->node(0).setSilent(true);
    Waiter<ClusterStatus> first;
    m_client->cluster(&first, first.callback());
    QVERIFY(first.wait().ok());
    m_cluster->node(0).forgetSeen();
    Waiter<ClusterStatus> second;
    m_client->cluster(&second, second.callback());
    QVERIFY(second.wait().ok());
    QVERIFY(m_cluster->node(0).seen().empty());
}

void ClientFailoverTest::closedIdleConnectionCausesNoFailover()
{
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QVERIFY(status.wait().ok());
    QSignalSpy changed(m_client.get(), &RestClient::nodeChanged);
    m_cluster->node(0).kill(); // Closes the idle connection.
    QVERIFY(m_cluster->node(0).revive());
    Waiter<ClusterStatus> again;
    m_client->cluster(&again, again.callback());
    QVERIFY(again.wait().ok());
    QCOMPARE(changed.size(), 0);
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(0));
}

void ClientFailoverTest::failureNamesAllNodesThatFailed()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_cluster->kill(0);
    m_cluster->kill(1);
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(!read.wait().ok());
    QCOMPARE(read.wait().failure.kind, FailureKind::Unreachable);
    for (int i = 0; i < 2; ++i)
        QVERIFY(read.wait().failure.message.contains(m_cluster->endpoint(i).toString()));
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(0));
}

void ClientFailoverTest::unansweredWriteHasUnknownOutcome()
{
    m_client->setDeadlineMs(kShortDeadlineMs);
    m_cluster->node(0).setSilent(true);
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(!written.wait().ok());
    QCOMPARE(written.wait().failure.kind, FailureKind::TimedOut);
    QVERIFY(written.wait().failure.outcomeUnknown);
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QVERIFY(!read.wait().ok());
    QVERIFY(!read.wait().failure.outcomeUnknown); // Only writes can have an unknown outcome.
}

void ClientFailoverTest::writeFailsOverOnlyIfUnsent()
{
    FakeNode node([&node](const FakeRequest &) {
        node.kill();
        return QByteArray();
    });
    Request write = putRequest("k", {"1"});
    for (const bool isNodeUp : {true, false}) {
        m_client = clientOf({node.endpoint(), m_cluster->endpoint(1)});
        QCOMPARE(ask(write).failure.outcomeUnknown, isNodeUp);
        QCOMPARE(m_cluster->node(1).seen().empty(), isNodeUp);
    }
}

void ClientFailoverTest::answerToWriteIsChecked_data()
{
    QTest::addColumn<QByteArray>("answer");
    QTest::addColumn<bool>("isValid");
    const QByteArray ok = "HTTP/1.1 200 OK\r\nETag: \"v\"\r\n";
    const QByteArray chunked = ok + "Transfer-Encoding: chunked\r\n\r\n";
    const auto row = [](const char *name, const QByteArray &answer, bool isValid) {
        QTest::newRow(name) << answer << isValid;
    };
    row("with a length", ok + "content-length: 3\r\n\r\nabc", true);
    row("in chunks", chunked + "1;x=y\r\na\r\n2\r\nbc\r\n0\r\n\r\n", true);
    row("until the end of the connection", ok + "\r\nabc", true);
    row("cut in the head", ok, false);
    row("cut in the body", ok + "Content-Length: 4\r\n\r\nabc", false);
    row("cut in a chunk", chunked + "7fffffff\r\nabc", false);
    row("chunk of negative size", chunked + "-4\r\nabc\r\n0\r\n\r\n", false);
    row("no HTTP", "SSH-2.0 200\r\n\r\nabc", false);
    row("too long", ok + "\r\n" + QByteArray(2 << 20, 'x'), false);
}

void ClientFailoverTest::answerToWriteIsChecked()
{
    QFETCH(const QByteArray, answer);
    QFETCH(const bool, isValid);
    QTcpServer server;
    QVERIFY(server.listen(QHostAddress::LocalHost));
    connect(&server, &QTcpServer::newConnection, this, [&] {
        QTcpSocket *const socket = server.nextPendingConnection();
        connect(socket, &QTcpSocket::readyRead, this, [&answer, socket] {
            socket->write(answer);
            socket->disconnectFromHost();
        });
    });
    m_client = clientOf({{"127.0.0.1", server.serverPort()}});
    const Response got = ask({.method = Method::Delete, .target = "/key/k"});
    QCOMPARE(got.failure.outcomeUnknown, !isValid);
    QCOMPARE(got.etag + got.body, QByteArray(isValid ? "\"v\"abc" : ""));
}

void ClientFailoverTest::abandonedWriteIsNotDeliveredLater()
{
#ifdef Q_OS_LINUX
    QTcpServer stalled;
    QVERIFY(stalled.listen(QHostAddress::LocalHost));
    stalled.pauseAccepting();
    m_client = clientOf({{"127.0.0.1", stalled.serverPort()}});
    m_client->setDeadlineMs(kShortDeadlineMs);
    const Request write{Method::Post, "/v1/batch", QByteArray(qsizetype{16} << 20, 'v')};
    QVERIFY(ask(write).failure.outcomeUnknown);
    const int listener = static_cast<int>(stalled.socketDescriptor());
    pollfd connection{::accept(listener, nullptr, nullptr), 0, 0};
    const auto closing = qScopeGuard([&connection] { ::close(connection.fd); });
    QTRY_COMPARE_WITH_TIMEOUT(::poll(&connection, 1, 0), 1, 20'000); // The client has reset it.
#else
    QSKIP("only Linux keeps a connection that was reset before it was accepted");
#endif
}

void ClientFailoverTest::connectionToNodeThatRefusedIsClosed()
{
    int status = 200;
    const FakeNode first([&status](const auto &) {
        return FakeNode::response(status, "{}", "X-Request-Id: 1\r\n");
    });
    m_client = clientOf({first.endpoint(), m_cluster->endpoint(0)});
    m_client->setDeadlineMs(3'600'000);
    QCOMPARE(ask({.target = "/livez"}).status, 200);
    QCOMPARE(first.openConnections(), 1);
    status = 503;
    QVERIFY(ask({.target = "/livez"}).node == m_cluster->endpoint(0));
    QTRY_COMPARE_WITH_TIMEOUT(first.openConnections(), 0, 20'000);
}

/// After a reboot or a change of address, the old stream stays open and silent.
void ClientFailoverTest::silentWatchBeginsAgainAfterItsLastEvent()
{
    const FakeNode node([](const auto &) {
        return QByteArray("HTTP/1.1 200 OK\r\n\r\nevent: bookmark\nid: 7\ndata: {}\n\n");
    });
    m_client = clientOf({node.endpoint()});
    const Watch watch(*m_client, "", false, [](const Event &) {});
    QTRY_VERIFY_WITH_TIMEOUT(node.seen().size() > 1, 35'000); // Other streams get 40 s.
    QCOMPARE(node.seen()[1].target, QByteArray("/v1/watch?heartbeat=2&after=7"));
}

void ClientFailoverTest::watchOutlastsNodeOfOtherCluster()
{
    bool isBack = false;
    const FakeNode node([&isBack](const auto &) {
        return isBack ? FakeNode::response(200, "event: put\ndata: {}\n\n", {}, "text/event-stream")
                      : FakeNode::response(421, R"({"status":421,"code":"other_cluster"})");
    });
    m_client = clientOf({node.endpoint()});
    QByteArrayList names;
    const Watch watch(*m_client, "", false, [&](const Event &event) {
        isBack = true;
        names += event.name;
    });
    QTRY_VERIFY_WITH_TIMEOUT(names.contains("put"), 60'000);
    QCOMPARE(names.first(), "error");
}

void ClientFailoverTest::unsentWriteHasKnownOutcome()
{
    m_cluster->kill(0);
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(!written.wait().ok());
    QVERIFY(!written.wait().failure.outcomeUnknown);
}

void ClientFailoverTest::unknownOutcomeFromNodeIsReported()
{
    FakeNode node([](const FakeRequest &) {
        return FakeNode::response(503,
                                  R"({"status":503,"outcome":"unknown","detail":"1 of 2 copies"})",
                                  "X-Request-Id: 1\r\n");
    });
    m_client = clientOf({node.endpoint(), m_cluster->endpoint(1)});
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().hasStatus(503));
    QVERIFY(written.wait().failure.outcomeUnknown);
    QVERIFY(m_cluster->node(1).seen().empty()); // The write must not be repeated at another node.
}

void ClientFailoverTest::dryRunHasNoUnknownOutcome()
{
    FakeNode node([](const FakeRequest &) { return FakeNode::response(200, "{}"); });
    m_client = clientOf({node.endpoint()});
    node.closeAtNextRequest();
    const Response broken = ask({.method = Method::Delete, .target = "/v1/keys", .isDryRun = true});
    QCOMPARE(node.seen().front().method, "DELETE");
    QVERIFY(!broken.failure.outcomeUnknown);
}

QTEST_GUILESS_MAIN(ClientFailoverTest)
#include "tst_client_failover.moc"
