// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/qt_router.h"

#include <QTest>

using namespace dynakv::http;

namespace {

class Socket final : public VirtualSocket
{
public:
    explicit Socket(QObject *parent)
        : VirtualSocket(parent)
    {
        setOpenMode(QIODevice::ReadWrite);
        setSocketState(ConnectedState);
    }
    ~Socket() override { setSocketState(UnconnectedState); }
    void leave() override { hasLeft = true; }
    using VirtualSocket::dispatch;

    bool hasLeft = false;
};

/// Gives one virtual socket to the HTTP server of Qt.
class Door final : public QTcpServer
{
public:
    QTcpSocket *nextPendingConnection() override { return std::exchange(next, nullptr); }

    Socket *next = nullptr;
};

} // namespace

/// Tests QHttpServer with requests through a virtual socket.
class TestQtRouter : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void init() { m_served.clear(); }
    void qtRoutesByMethodAndPath_data();
    void qtRoutesByMethodAndPath();
    void unknownPathsAreNotFound_data();
    void unknownPathsAreNotFound();

private:
    void dispatch(Method method, const QByteArray &path)
    {
        m_path = path;
        m_socket->dispatch(method, path);
    }

    std::unique_ptr<QObject> m_server;
    Socket *m_socket = nullptr; ///< Owned by m_server.
    QByteArray m_path = {};
    QByteArray m_served = {};
};

void TestQtRouter::initTestCase()
{
    std::vector<RoutingRule> rules;
    for (const auto &[method, path] : std::initializer_list<std::pair<Method, const char *>>{
             {Method::Get, "/a"}, {Method::Put, "/a"}, {Method::Get, "/b"}}) {
        const QByteArray name = toText(method).toByteArray() + ' ' + path;
        rules.push_back({method, path, [this, path = path] { return m_path == path; },
                         [this, name] { m_served += name; }});
    }
    auto owned = std::make_unique<Door>();
    Door *const door = owned.get();
    m_server = makeRouter(std::move(owned), rules, [this] { m_served += "missing"; });
    QVERIFY(m_server);
    m_socket = door->next = new Socket(door);
    QMetaObject::invokeMethod(door, "pendingConnectionAvailable", Qt::DirectConnection);
    QVERIFY(!door->next);
}

void TestQtRouter::qtRoutesByMethodAndPath_data()
{
    QTest::addColumn<int>("method");
    QTest::addColumn<QByteArray>("path");
    QTest::addColumn<QByteArray>("served");
    const auto row = [](Method method, const char *path, const char *served) {
        QTest::addRow("%s %s", toText(method).data(), path)
            << static_cast<int>(method) << QByteArray(path) << QByteArray(served);
    };
    row(Method::Get, "/a", "GET /a");
    row(Method::Head, "/a", "GET /a");
    row(Method::Put, "/a", "PUT /a");
    row(Method::Post, "/a", "missing");
    row(Method::Delete, "/a", "missing");
    row(Method::Options, "/a", "missing");
    row(Method::Patch, "/a", "missing");
    row(Method::Get, "/b", "GET /b");
    row(Method::Put, "/b", "missing");
    row(Method::Get, "/%61", "missing");
    row(Method::Options, "*", "missing");
}

void TestQtRouter::qtRoutesByMethodAndPath()
{
    QFETCH(int, method);
    QFETCH(QByteArray, path);
    dispatch(static_cast<Method>(method), path);
    QTEST(m_served, "served");
}

void TestQtRouter::unknownPathsAreNotFound_data()
{
    QTest::addColumn<QByteArray>("path");
    for (int c = 0x21; c < 0x7f; ++c)
        QTest::addRow("0x%x", c) << "/k" + QByteArray(2, static_cast<char>(c)) + "/x";
    for (const char *path :
         {"//host/a", "//", "/../..", "/%", "/%00%zz", "/http://h:x/", "/ HTTP/1.1"})
        QTest::addRow("%s", path) << QByteArray(path);
    QTest::newRow("long") << "/" + QByteArray(8000, 'a');
}

void TestQtRouter::unknownPathsAreNotFound()
{
    QFETCH(QByteArray, path);
    dispatch(Method::Get, path);
    QCOMPARE(m_served, "missing");
    dispatch(Method::Get, "/a"); // The next request is not affected.
    QCOMPARE(m_served, "missingGET /a");
    QVERIFY(!m_socket->hasLeft);
}

QTEST_GUILESS_MAIN(TestQtRouter)
#include "tst_qt_router.moc"
