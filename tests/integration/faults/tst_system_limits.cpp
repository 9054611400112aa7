// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/daemon_process.h"

#include <QTemporaryDir>
#include <QTcpSocket>
#include <QTest>

#include <array>

#ifdef Q_OS_LINUX
#include <sys/resource.h>
#endif

using namespace dynakv;

/// Tests a node on a system that has no thread or no descriptor left.
class TestSystemLimits : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void missingThreadIsReported();
    void missingDescriptorIsReported();
    void otherNodeShowsThatConnectionsAreFull();
};

void TestSystemLimits::missingThreadIsReported()
{
#if !defined(Q_OS_LINUX) || !defined(__GLIBC__) || QT_POINTER_SIZE != 8
    QSKIP("needs glibc on a 64-bit Linux");
#endif
    const QTemporaryDir directory;
    const base::Endpoint address = test::freeAddress();
    const test::RestProbe rest(address);
    QProcess node;
    node.setWorkingDirectory(directory.path());
    test::dieWithParent(node);
    // The limit on processes does not apply to root. So limit the address space for large stacks.
    const QString script =
        QStringLiteral("ulimit -s 1000000 && ulimit -v $(($1 * 1000000 + 900000)) || exit 99; "
                       "export MALLOC_ARENA_MAX=1; exec \"$0\" $2 --http-threads 1");
    const auto hasEnded = [&node] { return node.state() == QProcess::NotRunning; };
    for (int threads = 0; hasEnded(); ++threads) {
        QVERIFY(threads < 20);
        node.start(QStringLiteral("sh"),
                   {QStringLiteral("-c"), script, QStringLiteral(DYNAKV_DAEMON_PATH),
                    QString::number(threads), QString::fromLatin1(address.toString())});
        QVERIFY(test::waitUntil([&] { return hasEnded() || rest.putValue("k", "1"); }, 60'000));
        if (hasEnded() && node.exitCode() == 99)
            QSKIP("cannot raise the limit on the stack");
        const QByteArray log = node.readAllStandardError();
        QVERIFY2(!hasEnded() || (node.exitStatus() == QProcess::NormalExit &&
                                 log.contains("cannot start a thread")),
                 log.constData());
    }

    // The node runs, but has no thread for a job.
    const test::HttpResult answer = rest.begin("POST", "/v1/admin/compact").finish();
    QCOMPARE(answer.status, 503);
    QVERIFY2(answer.body.contains("cannot start a thread"), answer.body.constData());
    QCOMPARE(rest.value("k"), QByteArray("1"));
    node.terminate();
    QVERIFY(node.waitForFinished(60'000));
    QCOMPARE(node.exitCode(), 0);
}

void TestSystemLimits::missingDescriptorIsReported()
{
#ifdef Q_OS_LINUX
    const QTemporaryDir directory;
    test::DaemonProcess node(test::freeAddress(), directory.path());
    QVERIFY(node.start());
    const auto isAccepted = [&node](int port) {
        QTcpSocket socket;
        socket.connectToHost(QString::fromLatin1(node.address().host), static_cast<quint16>(port));
        socket.write("GET /livez HTTP/1.0\r\n\r\n");
        return test::waitUntil([&] { return socket.state() == QTcpSocket::UnconnectedState; },
                               30'000);
    };
    const std::array ports{int{node.address().port}, node.address().port + 10'000};
    QVERIFY(std::ranges::all_of(ports, isAccepted)); // Qt reports errors only before the first one.

    const auto pid = static_cast<pid_t>(node.processId());
    rlimit before = {};
    QCOMPARE(::prlimit(pid, RLIMIT_NOFILE, nullptr, &before), 0);
    const rlimit few{6, before.rlim_max};
    QCOMPARE(::prlimit(pid, RLIMIT_NOFILE, &few, nullptr), 0);
    std::array<QTcpSocket, 2> waiting;
    for (std::size_t i = 0; i < ports.size(); ++i)
        waiting[i].connectToHost(QString::fromLatin1(node.address().host),
                                 static_cast<quint16>(ports[i]));
    QTRY_VERIFY_WITH_TIMEOUT(node.log().contains("the API port cannot accept"), 30'000);
    QTRY_VERIFY_WITH_TIMEOUT(node.log().contains("the cluster port cannot accept"), 30'000);
    QCOMPARE(::prlimit(pid, RLIMIT_NOFILE, &before, nullptr), 0);
    QVERIFY(std::ranges::all_of(ports, isAccepted));
#else
    QSKIP("needs prlimit() of Linux");
#endif
}

void TestSystemLimits::otherNodeShowsThatConnectionsAreFull()
{
    const std::array<QTemporaryDir, 2> directories;
    test::DaemonProcess full(test::freeAddress(), directories[0].path());
    test::DaemonProcess other(test::freeAddress(), directories[1].path());
    full.setOptions({QStringLiteral("--max-connections=16")});
    QVERIFY(full.start() && other.start({full.address().toString()}));
    const auto isShown = [&other] {
        return other.rest().get("/v1/cluster").body.contains("connections_full");
    };
    std::array<QTcpSocket, 64> clients;
    for (QTcpSocket &client : clients) {
        client.connectToHost(QString::fromLatin1(full.address().host), full.address().port);
        client.write("GET /"); // Idle connections would be closed.
    }
    QVERIFY(test::waitUntil(isShown, 30'000));
    for (QTcpSocket &client : clients)
        client.abort();
    QVERIFY(test::waitUntil([&] { return !isShown(); }, 60'000));
}

QTEST_GUILESS_MAIN(TestSystemLimits)
#include "tst_system_limits.moc"
