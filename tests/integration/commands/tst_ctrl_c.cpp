// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/fake_node_runs.h"

#include <QDir>
#include <QTcpServer>
#include <QTemporaryDir>
#include <QTest>

#include <csignal>
#include <utility>

using namespace dynakv;
using test::nodeResponse;

/// Tests what Ctrl-C does to the long commands of `dynakv`.
class TestCtrlC : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void interruptedBackupLeavesNoFile();
    void ctrlCEndsTransferByItsSignal_data();
    void ctrlCEndsTransferByItsSignal();
    void signalEndsImportThatWaitsForInput();
    void ctrlCStopsDeletion();
    void deletionGoesToTheNextNodeUntilCtrlC_data();
    void deletionGoesToTheNextNodeUntilCtrlC();
    void deletionIsNotSentTwice();

private:
    QTemporaryDir m_directory;
};

void TestCtrlC::interruptedBackupLeavesNoFile()
{
#ifndef Q_OS_UNIX
    QSKIP("needs signals");
#endif
    const test::FakeNode silent([](const test::FakeRequest &request) {
        if (request.target == "/v1/revoked-tokens")
            return nodeResponse(200, R"({"tokens":[]})");
        if (request.target == "/v1/admin/history")
            return nodeResponse(200, R"({"prefixes":[]})");
        if (request.target == "/v1/snapshots")
            return nodeResponse(200, R"({"snapshot":"1","at":"2026-01-01T00:00:00.000Z"})");
        return request.target.startsWith("/v1/keys")
                   ? QByteArray()
                   : test::nodeWith({.clusterId = "00000000000000c1", .state = "ready"})(request);
    });
    const auto backup =
        test::startClient({QStringLiteral("backup"), QStringLiteral("half.db"),
                           QStringLiteral("--node"), QString::number(silent.endpoint().port)},
                          m_directory.path());
    const auto files = [this] {
        return QDir(m_directory.path()).entryList({QStringLiteral("half.db*")}).size();
    };
    QVERIFY(test::waitUntil([&] { return files() > 0; }, 20'000));
    backup->terminate();
    QVERIFY(backup->waitForFinished(20'000));
    QCOMPARE(backup->exitCode(), 75);
    QCOMPARE(files(), 0);
}

void TestCtrlC::ctrlCEndsTransferByItsSignal_data()
{
    QTest::addColumn<QString>("line");
    QTest::newRow("backup") << QStringLiteral("backup stopped.db");
    QTest::newRow("export") << QStringLiteral("export --output stopped.ndjson");
    QTest::newRow("import") << QStringLiteral("import - --overwrite");
}

/// A shell ends its script after Ctrl-C only if the program has died of SIGINT.
void TestCtrlC::ctrlCEndsTransferByItsSignal()
{
#ifdef Q_OS_UNIX
    QFETCH(const QString, line);
    const base::api::ClusterStatus status{.clusterId = "00000000000000c1", .state = "ready"};
    std::unique_ptr<QProcess> command;
    bool isSent = false;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        if (request.target == "/v1/cluster")
            return test::nodeWith(status)(request);
        if (!std::exchange(isSent, true))
            ::kill(static_cast<pid_t>(command->processId()), SIGINT);
        // An import waits for its open requests.
        return request.target.startsWith("/v1/batch") ? nodeResponse(400, "{}") : QByteArray();
    });
    command =
        test::startClient(QProcess::splitCommand(line)
                              << QStringLiteral("--node") << QString::number(node.endpoint().port),
                          m_directory.path());
    command->write("{\"key\":\"k\",\"value\":1}\n");
    command->closeWriteChannel();
    QVERIFY(test::waitUntil([&] { return command->state() == QProcess::NotRunning; }, 60'000));
    QVERIFY2(command->exitStatus() == QProcess::CrashExit,
             command->readAllStandardError().constData());
    QCOMPARE(command->exitCode(), SIGINT);
#endif
}

void TestCtrlC::signalEndsImportThatWaitsForInput()
{
#ifdef Q_OS_UNIX
    const test::FakeNode node([](const test::FakeRequest &request) {
        return request.target.startsWith("/v1/keys")
                   ? test::nodeResponse(200, R"({"keys":[],"prefixes":[],"total_estimate":0})")
                   : test::nodeWith({.clusterId = "00000000000000c1", .state = "ready"})(request);
    });
    const auto command =
        test::startClient(QProcess::splitCommand(QStringLiteral("import - --overwrite --node ") +
                                                 QString::number(node.endpoint().port)),
                          m_directory.path());
    command->write(QByteArray(300'000, ' ')); // More than a pipe holds.
    QVERIFY(test::waitUntil([&] { return command->bytesToWrite() == 0; }, 60'000));
    command->terminate();
    QVERIFY(test::waitUntil([&] { return command->state() == QProcess::NotRunning; }, 60'000));
    QVERIFY(command->readAllStandardError().contains("stopped; imported the first 0"));
#endif
}

void TestCtrlC::ctrlCStopsDeletion()
{
#ifdef Q_OS_UNIX
    std::unique_ptr<QProcess> command;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        if (request.target == "/v1/keys?all=true") // The first keys are being deleted.
            ::kill(static_cast<pid_t>(command->processId()), SIGINT);
        if (request.target.contains("dry_run"))
            return nodeResponse(200, R"({"count":3000})");
        if (request.target.startsWith("/v1/keys"))
            return nodeResponse(202, R"({"job":{"id":"d1","state":"running"}})");
        return nodeResponse(200, request.method == "DELETE" ? R"({"state":"failed","records":2000})"
                                                            : R"({"state":"running"})");
    });
    command =
        test::startClient(QProcess::splitCommand(QStringLiteral("delete --all --yes --node ") +
                                                 QString::number(node.endpoint().port)),
                          m_directory.path());
    QVERIFY(test::waitUntil([&] { return command->state() == QProcess::NotRunning; }, 60'000));
    const QByteArray error = command->readAllStandardError();
    QVERIFY2(error.contains("after another Ctrl-C") && error.contains("deleted at least 2000 keys"),
             error.constData());
    QCOMPARE(command->exitStatus(), QProcess::CrashExit);
#endif
}

void TestCtrlC::deletionGoesToTheNextNodeUntilCtrlC_data()
{
    QTest::addColumn<bool>("isInterrupted");
    QTest::newRow("goes on") << false;
    QTest::newRow("Ctrl-C") << true;
}

void TestCtrlC::deletionGoesToTheNextNodeUntilCtrlC()
{
#ifdef Q_OS_UNIX
    QFETCH(const bool, isInterrupted);
    std::unique_ptr<QProcess> command;
    const test::FakeNode first([&](const test::FakeRequest &request) {
        if (request.target != "/v1/keys?all=true")
            return nodeResponse(200, R"({"count":1,"deleted":1})");
        if (isInterrupted)
            ::kill(static_cast<pid_t>(command->processId()), SIGINT);
        return nodeResponse(503, "{}");
    });
    const test::FakeNode second(
        [](const test::FakeRequest &) { return nodeResponse(200, R"({"count":1,"deleted":1})"); });
    const QByteArray nodes = first.endpoint().toString() + ',' + second.endpoint().toString();
    command = test::startClient(
        QProcess::splitCommand(QString::fromLatin1("delete --all --yes --node " + nodes)),
        m_directory.path());
    QVERIFY(test::waitUntil([&] { return command->state() == QProcess::NotRunning; }, 60'000));
    QCOMPARE(first.seen().size(), 3U); // The status, the count and the deletion.
    QCOMPARE(second.seen().empty(), isInterrupted);
#endif
}

/// The silent node may have begun a job, which Ctrl-C could not stop.
void TestCtrlC::deletionIsNotSentTwice()
{
    const test::FakeNode silent([](const test::FakeRequest &request) {
        return request.target == "/v1/keys?all=true"
                   ? QByteArray()
                   : nodeResponse(200, R"({"count":1,"deleted":1})");
    });
    const test::FakeNode other(
        [](const test::FakeRequest &) { return nodeResponse(200, R"({"count":1,"deleted":1})"); });
    const QByteArray nodes = silent.endpoint().toString() + ',' + other.endpoint().toString();
    const test::ExitResult result =
        test::runWithFakes("delete --all --yes --node " + nodes, m_directory.path());
    QVERIFY2(result.err.contains(" may have deleted only some"), result.err.constData());
    QVERIFY(other.seen().empty());
}

QTEST_GUILESS_MAIN(TestCtrlC)
#include "tst_ctrl_c.moc"
