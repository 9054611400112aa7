// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/call.h"
#include "shared/net/native_socket.h"
#include "tests/shared/client/fake_node.h"

#include <QTest>

#include <mutex>

using namespace dynakv;
using client::Method;
using client::Request;
using client::Response;
using test::FakeNode;

namespace {

/// A name server that gives the same answer for every name.
struct NameServer
{
    std::mutex mutex;
    QList<QHostAddress> addresses;
};

FakeNode::Handler answering(int status, const QByteArray &body)
{
    return [=](const auto &) { return FakeNode::response(status, body, "X-Request-Id: 1\r\n"); };
}

} // namespace

/// Tests how the client finds addresses, and which connections it keeps.
class ConnectionPoolTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();

    void requestsShareOneConnection();
    void connectionThatTheNodeHasClosedIsNotUsed();
    void failureClosesIdleConnectionsToAllNodes();
    void callbackMayWaitForAnotherRequest();
    void lineBreaksAddNoFields();
    void unknownNameFails();
    void newAddressOfANameIsUsedAtOnce();

private:
    void start(const base::Endpoint &node, const Request &request, client::Call::Done done);
    Response ask(const base::Endpoint &node, const Request &request = {.target = "/"});
    void setAddresses(const QList<QHostAddress> &addresses);

    const QHostAddress m_first{QHostAddress::LocalHost};
    const QHostAddress m_second{QStringLiteral("127.0.0.2")};
    std::shared_ptr<NameServer> m_names;
    std::shared_ptr<client::ConnectionPool> m_pool;
};

void ConnectionPoolTest::init()
{
    m_names = std::make_shared<NameServer>();
    m_pool = std::make_shared<client::ConnectionPool>(nullptr, [names = m_names](const auto &) {
        const std::scoped_lock lock(names->mutex);
        return names->addresses;
    });
}

void ConnectionPoolTest::start(const base::Endpoint &node, const Request &request,
                               client::Call::Done done)
{
    (new client::Call(m_pool, request, {node}, 3'600'000, this))->start(std::move(done));
}

Response ConnectionPoolTest::ask(const base::Endpoint &node, const Request &request)
{
    const auto result = std::make_shared<std::optional<Response>>();
    start(node, request, [result](const Response &each) { *result = each; });
    return QTest::qWaitFor([&] { return result->has_value(); }, 60'000) ? **result : Response{};
}

void ConnectionPoolTest::setAddresses(const QList<QHostAddress> &addresses)
{
    const std::scoped_lock lock(m_names->mutex);
    m_names->addresses = addresses;
}

void ConnectionPoolTest::requestsShareOneConnection()
{
    const FakeNode node(answering(200, "a"));
    for (int i = 0; i < 3; ++i)
        QCOMPARE(ask(node.endpoint()).status, 200);
    QCOMPARE(node.acceptedConnections(), 1);
    // Otherwise a request that waits for a leave would not notice a reboot.
    QVERIFY(m_pool->findChild<QTcpSocket *>()->socketOption(QTcpSocket::KeepAliveOption).toBool());
}

void ConnectionPoolTest::connectionThatTheNodeHasClosedIsNotUsed()
{
    FakeNode node(answering(200, "a"));
    QCOMPARE(ask(node.endpoint()).status, 200);
    QTcpSocket *const idle = m_pool->findChild<QTcpSocket *>();
    node.kill();
    // Only the system knows of the close, because no event loop runs.
    const QDeadlineTimer deadline(60'000);
    while (!net::hasInput(idle->socketDescriptor()))
        QVERIFY(!deadline.hasExpired());
    QVERIFY(node.revive());
    const Response write = ask(node.endpoint(), {Method::Put, "/key/k", "1"});
    QVERIFY(write.status == 200);
}

void ConnectionPoolTest::failureClosesIdleConnectionsToAllNodes()
{
    const FakeNode node(answering(200, "a"));
    QCOMPARE(ask(node.endpoint()).status, 200);
    QCOMPARE(ask({"127.0.0.1", 1}).status, 0);
    QTRY_COMPARE_WITH_TIMEOUT(node.openConnections(), 0, 60'000);
}

/// The window does that when it opens a dialog.
void ConnectionPoolTest::callbackMayWaitForAnotherRequest()
{
    const FakeNode node(answering(200, "a"));
    int status = -1;
    start(node.endpoint(), {.target = "/"},
          [&](const Response &) { status = ask(node.endpoint()).status; });
    QTRY_COMPARE_WITH_TIMEOUT(status, 200, 120'000);
}

void ConnectionPoolTest::lineBreaksAddNoFields()
{
    const FakeNode node(answering(200, "a"));
    QCOMPARE(ask(node.endpoint(), {.target = "/a b\r\nX: 1", .ifMatch = "v\r\nY: 1"}).status, 200);
    const test::FakeRequest &seen = node.seen().front();
    QCOMPARE(seen.target, QByteArray("/a%20b%0D%0AX:%201"));
    QVERIFY(!seen.headers.contains("x") && !seen.headers.contains("y"));
}

void ConnectionPoolTest::unknownNameFails()
{
    const client::Failure failure = ask({"name", 1}, {Method::Put, "/key/k", "1"}).failure;
    QVERIFY(failure.message.contains("the host name is not known") && !failure.outcomeUnknown);
}

void ConnectionPoolTest::newAddressOfANameIsUsedAtOnce()
{
#ifdef Q_OS_MACOS
    QSKIP("macOS has only one loopback address");
#endif
    // The port that is free on the first address can be in use on the second.
    std::optional<FakeNode> before;
    std::optional<FakeNode> after;
    for (int tries = 0; !after || after->endpoint().port == 0; ++tries) {
        QVERIFY(tries < 100);
        before.emplace(answering(200, "before"));
        after.emplace(answering(200, "after"), m_second, before->endpoint().port);
    }
    const base::Endpoint name{"name", before->endpoint().port};
    setAddresses({m_first});
    QCOMPARE(ask(name).body, QByteArray("before"));
    before->kill();
    setAddresses({m_second});
    QCOMPARE(ask(name).body, QByteArray("after"));
}

QTEST_GUILESS_MAIN(ConnectionPoolTest)
#include "tst_connection_pool.moc"
