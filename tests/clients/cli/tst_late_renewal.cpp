// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/locks/lease.h"
#include "tests/shared/client/fake_node.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;

/// Tests `dynakv lock` with a clock that the test controls.
class TestLateRenewal : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void lockIsReleased();
};

void TestLateRenewal::lockIsReleased()
{
#ifndef Q_OS_UNIX
    QSKIP("needs a POSIX shell");
#endif
    const QTemporaryDir temporary;
    const QDir directory(temporary.path());
    const auto has = [&](const char *name) { return directory.exists(QLatin1String(name)); };
    int lateRenewals = 0;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        const bool isRenewal = request.method == "PATCH";
        const bool isStopping = has("stopping");
        // The first renewal may be an old one. The third one shows that the second has succeeded.
        if (isRenewal && isStopping && ++lateRenewals == 3)
            directory.mkdir(QStringLiteral("end"));
        return test::FakeNode::response(isRenewal && !isStopping ? 503 : 200, R"({"version":"v1"})",
                                        "X-Request-Id: 1\r\nETag: \"v1\"\r\n");
    });
    // The clock stops where the command gets SIGTERM and is not killed yet.
    const cli::LeaseOptions options{
        .key = "k", .ttlSeconds = 1, .clockMs = [&] { return has("started") ? 750 : 0; }};
    const QString script = QStringLiteral("cd \"$0\"; trap ': >stopping' TERM; : >started; "
                                          "until [ -e end ]; do sleep 0.05; done");
    const QStringList words{QStringLiteral("sh"), QStringLiteral("-c"), script, directory.path()};
    QCOMPARE(cli::runLocked({{node.endpoint()}}, options, words), cli::ExitCode::LockLost);
    QCOMPARE(node.seen().back().method, "DELETE");
}

QTEST_GUILESS_MAIN(TestLateRenewal)
#include "tst_late_renewal.moc"
