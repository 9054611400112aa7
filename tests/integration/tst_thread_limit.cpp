// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/daemon_process.h"

#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;

/// Tests a node on a system that has no thread left.
class TestThreadLimit : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void missingThreadIsReported();
};

void TestThreadLimit::missingThreadIsReported()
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
    for (const char *target : {"/v1/admin/compact", "/v1/backup"}) {
        const test::HttpAnswer answer = rest.begin("POST", target).finish();
        QCOMPARE(answer.status, 503);
        QVERIFY2(answer.body.contains("cannot start a thread"), answer.body.constData());
    }
    QCOMPARE(rest.value("k"), QByteArray("1"));
    node.terminate();
    QVERIFY(node.waitForFinished(60'000));
    QCOMPARE(node.exitCode(), 0);
}

QTEST_GUILESS_MAIN(TestThreadLimit)
#include "tst_thread_limit.moc"
