// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/watch.h"
#include "tests/shared/client/answer_waiter.h"
#include "tests/shared/client/fake_cluster.h"

#include <QJsonDocument>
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

/// Silence timeout for tests with a silent node. Long enough for the next node to answer.
constexpr int kShortSilenceMs = 2000;

} // namespace

/// Tests how the client switches to another node, and the outcome of unconfirmed writes.
class ClientFailoverTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void cleanup();

    void deadNodeCausesFailover();
    void silentNodeCausesFailover();
    void ownPauseCausesNoTimeout();
    void nodeThatIsNotReadyCausesFailover();
    void nodeOfOtherClusterCausesFailover();
    void otherServerCausesFailover();
    void writeThroughFailingProxyHasUnknownOutcome();
    void nodeThatHasLeftCausesFailover();
    void closedConnectionCausesFailover();
    void clientStaysWithNewNodeAfterFailover();
    void closedIdleConnectionCausesNoFailover();
    void onlyNodeInUseIsAskedWithoutFailover();
    void failureNamesAllNodesThatFailed();
    void unansweredWriteHasUnknownOutcome();
    void refusalAfterUnansweredWriteIsExplained();
    void writeThatKillsNodeHasUnknownOutcome();
    void singleWriteFailsOverOnlyIfUnsent();
    void dryRunHasNoUnknownOutcome();
    void writeIsNotRepeatedUnnoticed();
    void answerToSingleWriteIsChecked_data();
    void answerToSingleWriteIsChecked();
    void urgentRequestPassesOverDeadAddress();
    void largeWriteGetsTimeToPassATunnel();
    void abandonedWriteIsNotDeliveredLater();
    void connectionToNodeThatRefusedIsClosed();
    void silentWatchBeginsAgainAfterItsLastEvent();
    void otherNodeIsOneThatAnsweredProbe();
    void probeFindsUnreachableMembers();
    void watchOutlastsNodeOfOtherCluster();
    void preferredMemberIsGivenUp();
    void slowSearchForMemberEndsEarly();
    void fewOverloadedNodesAreAsked();
    void watchLeavesForgottenMember();
    void newNodeBehindLoadBalancerIsPassedOver();
    void unsentWriteHasKnownOutcome();
    void unknownOutcomeFromNodeIsReported();

private:
    Exchange ask(const Request &request);

    std::unique_ptr<FakeCluster> m_cluster;
    std::unique_ptr<RestClient> m_client;
};

Exchange ClientFailoverTest::ask(const Request &request)
{
    std::optional<Exchange> result;
    m_client->ask(request, this, [&](const Exchange &each) { result = each; });
    return QTest::qWaitFor([&] { return result.has_value(); }, 60'000) ? *result : Exchange{};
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

void ClientFailoverTest::preferredMemberIsGivenUp()
{
    const ClusterStatus status{
        .nodeId = "a",
        .state = "ready",
        .members = {{.address = "192.0.2.1:6660", .isSelf = true}, {.state = "down"}}};
    FakeNode balancer([&status](const FakeRequest &request) {
        return request.target.endsWith("node=a")
                   ? FakeNode::response(409, R"({"status":409,"code":"other_node"})")
                   : FakeNode::response(200, QJsonDocument(toJson(status)).toJson());
    });
    m_client = clientOf({balancer.endpoint()});
    Waiter<ClusterStatus> first;
    m_client->cluster(&first, first.callback());
    QVERIFY(first.wait().ok());
    for (const std::size_t requests : {17U, 1U}) {
        balancer.forgetSeen();
        QCOMPARE(ask({.target = "/v1/keys", .prefersCurrentMember = true}).status, 200);
        QCOMPARE(balancer.seen().size(), requests);
    }
    QCOMPARE(ask({.target = "/v1/keys", .member = "a"}).status, 409);
}

void ClientFailoverTest::slowSearchForMemberEndsEarly()
{
    int refusals = 0;
    const FakeNode balancer([&refusals](const FakeRequest &) {
        if (++refusals == 2)
            QTest::qSleep(3500);
        return FakeNode::response(409, R"({"status":409,"code":"other_node","detail":")" +
                                           QByteArray::number(refusals % 2) + R"("})");
    });
    m_client = clientOf({balancer.endpoint()});
    QCOMPARE(ask({.target = "/v1/keys", .member = "a"}).status, 409);
    QCOMPARE(refusals, 32);
}

void ClientFailoverTest::fewOverloadedNodesAreAsked()
{
    std::vector<std::unique_ptr<FakeNode>> nodes(8);
    std::vector<Endpoint> addresses;
    for (auto &node : nodes) {
        node = std::make_unique<FakeNode>([](const FakeRequest &) {
            return FakeNode::response(503, R"({"status":503,"code":"overload"})");
        });
        addresses.push_back(node->endpoint());
    }
    m_client = clientOf(addresses);
    QCOMPARE(ask({.target = "/v1/keys"}).failed.size(), std::size_t{6});
}

void ClientFailoverTest::newNodeBehindLoadBalancerIsPassedOver()
{
    int refusals = 1;
    const FakeNode balancer([&refusals](const FakeRequest &) {
        return refusals-- > 0 ? FakeNode::response(421, R"({"status":421,"code":"other_cluster"})")
                              : FakeNode::response(200, "{}");
    });
    m_client = clientOf({balancer.endpoint()});
    QCOMPARE(ask({.target = "/v1/keys"}).status, 200);
    refusals = 3;
    QCOMPARE(ask({.target = "/v1/keys", .member = "a"}).status, 200);
}

void ClientFailoverTest::watchLeavesForgottenMember()
{
    const ClusterStatus status{
        .state = "ready", .members = {{.id = "a", .state = "left"}, {.id = "b", .state = "alive"}}};
    QVERIFY(isBetterThanWatched(status, "a"));
    QVERIFY(!isBetterThanWatched(status, "b"));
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

void ClientFailoverTest::silentNodeCausesFailover()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_client->setSilenceTimeoutMs(kShortSilenceMs);
    m_cluster->node(0).setSilent(true);
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(1));
    QCOMPARE(m_cluster->node(1).seen().back().body, m_cluster->node(0).seen().back().body);
}

void ClientFailoverTest::ownPauseCausesNoTimeout()
{
    m_client->setSilenceTimeoutMs(40);
    m_cluster->node(0).setSilent(true);
    Waiter<Value> read;
    m_client->get("k", &read, read.callback());
    QTest::qSleep(60);
    QCoreApplication::processEvents();
    QCOMPARE(read.calls(), 0);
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
    FakeNode proxy([](const FakeRequest &) { return FakeNode::response(504, "<html>"); });
    for (const FakeNode *first : {&web, &secured, &proxy}) {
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

void ClientFailoverTest::writeThroughFailingProxyHasUnknownOutcome()
{
    QByteArray answer = FakeNode::response(502, "<html>", "X-Request-Id: its-own\r\n");
    FakeNode proxy([&answer](const FakeRequest &) { return answer; });
    m_client = clientOf({proxy.endpoint()});
    const Request once{.method = Method::Put, .target = "/key/k", .body = "1", .mayRepeat = false};
    QVERIFY(ask(once).failure.outcomeUnknown);
    QCOMPARE(proxy.seen().size(), 1U);
    const Failure read = ask({.target = "/key/k"}).failure;
    QVERIFY(read.kind == FailureKind::Unreachable && !read.outcomeUnknown);
    QCOMPARE(proxy.seen().size(), 3U);
    answer = FakeNode::response(503, "upstream connect error");
    QVERIFY(ask({.method = Method::Put, .target = "/key/k", .ifNoneMatch = "*"})
                .failure.outcomeUnknown);
    const Exchange plain = ask({.method = Method::Put, .target = "/key/k"});
    QVERIFY(plain.status == 503 && plain.failure.outcomeUnknown); // Worth waiting for.
    proxy.forgetSeen();
    QVERIFY(ask(once).failure.outcomeUnknown);
    QCOMPARE(proxy.seen().size(), 1U);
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

void ClientFailoverTest::closedConnectionCausesFailover()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_cluster->node(0).setClosing(true);
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().ok());
    QCOMPARE(m_client->nodeInUse(), m_cluster->endpoint(1));
}

void ClientFailoverTest::clientStaysWithNewNodeAfterFailover()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_client->setSilenceTimeoutMs(kShortSilenceMs);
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

void ClientFailoverTest::onlyNodeInUseIsAskedWithoutFailover()
{
    m_client = clientOf({m_cluster->endpoint(0), m_cluster->endpoint(1)});
    m_client->setFailover(false);
    m_cluster->kill(0);
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QVERIFY(!status.wait().ok());
    QCOMPARE(status.wait().failure.kind, FailureKind::Unreachable);
    QVERIFY(m_cluster->node(1).seen().empty());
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
    m_client->setSilenceTimeoutMs(kShortSilenceMs);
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

void ClientFailoverTest::refusalAfterUnansweredWriteIsExplained()
{
    m_cluster->node(0).setSilent(true);
    const FakeNode refusing([](const FakeRequest &) {
        return FakeNode::response(503, R"({"status":503,"detail":"too few; nothing was changed"})",
                                  "X-Request-Id: 1\r\n");
    });
    m_client = clientOf({m_cluster->endpoint(0), refusing.endpoint()});
    m_client->setSilenceTimeoutMs(kShortSilenceMs);
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().failure.outcomeUnknown);
    QCOMPARE(written.wait().failure.message,
             QByteArray("a node did not answer, and a later attempt failed: too few; that attempt "
                        "changed nothing"));
}

/// The second attempt is refused, which says nothing about the first.
void ClientFailoverTest::writeThatKillsNodeHasUnknownOutcome()
{
    FakeNode node([&node](const FakeRequest &) {
        node.kill();
        return QByteArray();
    });
    m_client = clientOf({node.endpoint()});
    Waiter<Receipt> written;
    m_client->put("k", {"1", false, {}, {}}, &written, written.callback());
    QVERIFY(written.wait().failure.outcomeUnknown);
}

void ClientFailoverTest::singleWriteFailsOverOnlyIfUnsent()
{
    FakeNode node([&node](const FakeRequest &) {
        node.kill();
        return QByteArray();
    });
    Request write = putRequest("k", {"1"});
    write.mayRepeat = false;
    for (const bool isNodeUp : {true, false}) {
        m_client = clientOf({node.endpoint(), m_cluster->endpoint(1)});
        QCOMPARE(ask(write).failure.outcomeUnknown, isNodeUp);
        QCOMPARE(m_cluster->node(1).seen().empty(), isNodeUp);
    }
}

void ClientFailoverTest::writeIsNotRepeatedUnnoticed()
{
    FakeNode node([](const FakeRequest &) { return FakeNode::response(200, "{}"); });
    const std::vector<std::pair<Method, QByteArray>> writes{
        {Method::Put, "1"}, {Method::Put, {}},   {Method::Post, QByteArray(1 << 20, 'x')},
        {Method::Post, {}}, {Method::Patch, {}}, {Method::Delete, {}}};
    for (const bool isConnectionReused : {false, true}) {
        for (const auto &[method, body] : writes) {
            for (const bool mayRepeat : {false, true}) {
                const Request write{
                    .method = method, .target = "/key/k", .body = body, .mayRepeat = mayRepeat};
                m_client = clientOf({node.endpoint()});
                if (isConnectionReused) {
                    const Exchange first = ask(write);
                    QVERIFY(first.status == 200 && !first.wasRepeated);
                }
                node.forgetSeen();
                node.closeAtNextRequest();
                const Exchange broken = ask(write);
                QCOMPARE(node.seen().back().body, body);
                QVERIFY(broken.status == 200 ? broken.wasRepeated : broken.failure.outcomeUnknown);
                if (!mayRepeat)
                    QCOMPARE(node.seen().size(), 1U);
            }
        }
    }
}

void ClientFailoverTest::answerToSingleWriteIsChecked_data()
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

void ClientFailoverTest::answerToSingleWriteIsChecked()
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
    const Exchange got = ask({.method = Method::Delete, .target = "/key/k", .mayRepeat = false});
    QCOMPARE(got.failure.outcomeUnknown, !isValid);
    QCOMPARE(got.etag + got.body, QByteArray(isValid ? "\"v\"abc" : ""));
}

void ClientFailoverTest::urgentRequestPassesOverDeadAddress()
{
    // A server whose queue is full ignores new connections, as a dead address does.
    QTcpServer dead;
    dead.setListenBacklogSize(1);
    QVERIFY(dead.listen(QHostAddress::LocalHost));
    dead.pauseAccepting();
    std::array<QTcpSocket, 4> queued;
    for (QTcpSocket &each : queued)
        each.connectToHost(QHostAddress::LocalHost, dead.serverPort());
    dynakv::test::FakeNode busy([](const auto &) {
        return dynakv::test::FakeNode::response(503, R"({"status":503,"code":"catching_up"})",
                                                "X-Request-Id: 1\r\n");
    });
    m_client = clientOf({busy.endpoint(), {"127.0.0.1", dead.serverPort()}});
    m_client->setSilenceTimeoutMs(3'600'000);
    QCOMPARE(ask({.target = "/livez", .connectMsMax = 100}).failed.size(), std::size_t{2});
    busy.kill();
    QCOMPARE(ask({.target = "/livez", .connectMsMax = 100}).failed.size(), std::size_t{2});
    m_client->use({"127.0.0.1", dead.serverPort()});
    m_client->setFailover(false);
    const Exchange again = ask({.target = "/livez", .connectMsMax = 100, .wasRefused = true});
    QCOMPARE(again.failure.kind, FailureKind::TimedOut);
}

void ClientFailoverTest::largeWriteGetsTimeToPassATunnel()
{
    FakeNode tunnel([](const auto &) { return FakeNode::response(200, "{}"); });
    const std::vector<std::vector<Endpoint>> lists{{tunnel.endpoint()},
                                                   {tunnel.endpoint(), {"member.invalid", 1}}};
    for (const auto &nodes : lists) {
        m_client = clientOf(nodes);
        m_client->setSilenceTimeoutMs(1000);
        tunnel.setHolding(true);
        QTimer::singleShot(4000, &tunnel, [&tunnel] { tunnel.setHolding(false); });
        QCOMPARE(ask({Method::Put, "/key/k", QByteArray(900'000, 'v')}).status, 200);
    }
}

void ClientFailoverTest::abandonedWriteIsNotDeliveredLater()
{
#ifdef Q_OS_LINUX
    QTcpServer stalled;
    QVERIFY(stalled.listen(QHostAddress::LocalHost));
    stalled.pauseAccepting();
    m_client = clientOf({{"127.0.0.1", stalled.serverPort()}});
    m_client->setSilenceTimeoutMs(2000);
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
    const FakeNode first([&status](const auto &) { return FakeNode::response(status, "{}"); });
    m_client = clientOf({first.endpoint(), m_cluster->endpoint(0)});
    m_client->setSilenceTimeoutMs(3'600'000);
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
    QCOMPARE(node.seen()[1].target, QByteArray("/v1/watch?heartbeat=2&prefix=&after=7"));
}

void ClientFailoverTest::otherNodeIsOneThatAnsweredProbe()
{
    const FakeNode frozen([](const auto &) { return QByteArray(); });
    m_client = clientOf({m_cluster->endpoint(0), frozen.endpoint(), m_cluster->endpoint(1)});
    m_client->setSilenceTimeoutMs(3'600'000);
    m_client->probeMembers();
    const auto avoidsFrozenNode = [this] {
        bool avoids = true;
        for (int i = 0; i < 64; ++i) {
            m_client->use(m_cluster->endpoint(0));
            m_client->useOtherNode();
            avoids = avoids && m_client->nodeInUse() == m_cluster->endpoint(1);
        }
        return avoids;
    };
    QVERIFY(QTest::qWaitFor(avoidsFrozenNode, 60'000));
}

void ClientFailoverTest::probeFindsUnreachableMembers()
{
    Waiter<ClusterStatus> status;
    m_client->cluster(&status, status.callback());
    QVERIFY(status.wait().ok());
    m_cluster->kill(1);
    m_client->probeMembers();
    const std::vector reachable{m_cluster->endpoint(0), m_cluster->endpoint(2)};
    QTRY_VERIFY_WITH_TIMEOUT(m_client->nodes().candidates({}) == reachable, 60'000);
    m_cluster->kill(0);
    m_cluster->kill(2);
    QCOMPARE(ask({.target = "/livez"}).failed.size(), std::size_t{2});
    m_cluster->revive(1);
    const auto findsItAgain = [this] {
        m_client->probeMembers();
        return ask({.target = "/livez"}).node == m_cluster->endpoint(1);
    };
    QVERIFY(QTest::qWaitFor(findsItAgain, 60'000));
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
    const Exchange broken =
        ask({.method = Method::Delete, .target = "/v1/keys", .mayRepeat = false, .isDryRun = true});
    QCOMPARE(node.seen().front().method, "DELETE");
    QVERIFY(!broken.failure.outcomeUnknown && !broken.wasRepeated);
}

QTEST_GUILESS_MAIN(ClientFailoverTest)
#include "tst_client_failover.moc"
