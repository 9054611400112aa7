// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/cluster_status.h"
#include "shared/console/exit_code.h"
#include "tests/integration/fake_node_runs.h"
#include "tests/shared/client/fake_node.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using console::ExitCode;
using test::ExitResult;
using test::nodeAnswer;
using test::runWithFakes;

namespace {

ExitResult backUp(const QByteArray &nodes, const QString &directory)
{
    return runWithFakes("backup - --node " + nodes, directory);
}

} // namespace

/// Tests `dynakv backup` and other downloads against nodes that fail in chosen ways.
class TestDownloads : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void cutAnswerIsNotSaved();
    void cutBackupBeginsAgainAtAnotherNode();
    void backupComesFromTheNodeOfTheStatus();
    void backupWithoutLengthNeedsItsSeal();
    void backupPassesOverFullNode();
    void backupNeedsTheStatusOfItsNode();
    void directoryGetsNoFileOfUnknownMember();
    void backupPassesOverNodeThatFailsOrVanishes();
    void commandsWaitWhileProxyHasNoNode();
    void backupWaitsNoLongerThanOtherCommands();
    void brokenConnectionGivesWarning();
    void memberThatIsBehindGivesWarning();

private:
    QTemporaryDir m_directory;
};

void TestDownloads::cutAnswerIsNotSaved()
{
    const test::FakeNode node([](const test::FakeRequest &request) {
        return request.method == "POST" || request.target.startsWith("/key/")
                   ? test::FakeNode::cutResponse(R"({"value":1})")
                   : nodeAnswer(200, "{}");
    });
    for (const char *command : {"backup short --node ", "get k --output short --node "}) {
        QCOMPARE(runWithFakes(command + node.endpoint().toString(), m_directory.path()).code, 7);
        QCOMPARE(QDir(m_directory.path()).entryList({QStringLiteral("short*")}), QStringList());
    }
}

void TestDownloads::cutBackupBeginsAgainAtAnotherNode()
{
    const test::FakeNode cut([](const test::FakeRequest &request) {
        return request.method == "POST" ? test::FakeNode::cutResponse("longer than the data")
                                        : nodeAnswer(200, "{}");
    });
    const test::FakeNode other([](const test::FakeRequest &) { return nodeAnswer(200, "data"); });
    const QByteArray nodes = cut.endpoint().toString() + ',' + other.endpoint().toString();
    QCOMPARE(runWithFakes("backup again --node " + nodes, m_directory.path()).code, 0);
    QFile file(m_directory.path() + QStringLiteral("/again"));
    QVERIFY(file.open(QIODevice::ReadOnly));
    QCOMPARE(file.readAll(), QByteArray("data"));
    // What has gone into a pipe cannot be taken back.
    QCOMPARE(runWithFakes("backup - --node " + nodes, m_directory.path()).code, 7);
}

void TestDownloads::backupComesFromTheNodeOfTheStatus()
{
    QByteArrayList backups;
    const test::FakeNode balancer([&backups](const test::FakeRequest &request) {
        if (request.method != "POST")
            return nodeAnswer(200, R"({"node_id":"a"})");
        backups += request.target;
        return backups.size() < 3 ? nodeAnswer(409, R"({"status":409,"code":"other_node"})")
                                  : nodeAnswer(200, "data");
    });
    const QByteArray line = "backup balanced --node " + balancer.endpoint().toString();
    QCOMPARE(runWithFakes(line, m_directory.path()).code, 0);
    QCOMPARE(backups, QByteArrayList(3, "/v1/backup?node=a"));
}

/// A proxy can end a body that was cut as if it were whole.
void TestDownloads::backupWithoutLengthNeedsItsSeal()
{
    const test::FakeNode node([](const test::FakeRequest &) {
        return nodeAnswer(200, QByteArray(100, 'x'), "DynaKV-Backup-From: memory\r\n");
    });
    const ExitResult cut =
        runWithFakes("backup unsealed --node " + node.endpoint().toString(), m_directory.path());
    QVERIFY2(cut.code == 7 && cut.err.contains("end of the backup"), cut.err.constData());
    QVERIFY(!QFileInfo::exists(m_directory.filePath(QStringLiteral("unsealed"))));
}

void TestDownloads::backupNeedsTheStatusOfItsNode()
{
    int statuses = 0;
    const test::FakeNode node([&statuses](const test::FakeRequest &request) {
        return nodeAnswer(request.target == "/v1/cluster" && ++statuses == 1 ? 500 : 200, "{}");
    });
    const ExitResult result = backUp(node.endpoint().toString(), m_directory.path());
    QCOMPARE(result.code, 4);
    QCOMPARE(result.out, "");
}

void TestDownloads::directoryGetsNoFileOfUnknownMember()
{
    base::api::ClusterStatus status{.nodeId = "01"};
    const test::FakeNode node([&status](const test::FakeRequest &request) {
        return request.method == "POST" && request.target.endsWith("node=01")
                   ? nodeAnswer(409, R"({"status":409,"code":"other_node"})")
                   : nodeAnswer(200, QJsonDocument(toJson(status)).toJson());
    });
    const QByteArray address = node.endpoint().toString();
    status.members = {{.id = "01", .address = address, .state = "alive"}};
    const ExitResult result = runWithFakes("backup all/ --node " + address, m_directory.path());
    QVERIFY2(result.code != 0 && result.err.contains("does not lead to the member 01"),
             result.err.constData());
    QVERIFY(QDir(m_directory.filePath(QStringLiteral("all"))).isEmpty());
}

void TestDownloads::backupPassesOverFullNode()
{
    const test::FakeNode full([](const test::FakeRequest &request) {
        return request.method == "POST" ? nodeAnswer(503, R"({"status":503,"code":"full"})")
                                        : nodeAnswer(200, "{}");
    });
    const test::FakeNode other([](const test::FakeRequest &) { return nodeAnswer(200, "data"); });
    const QByteArray first = full.endpoint().toString();
    QCOMPARE(backUp(first, m_directory.path()).code, 4);
    const ExitResult result = backUp(first + ',' + other.endpoint().toString(), m_directory.path());
    QCOMPARE(result.code, 0);
    QCOMPARE(result.out, QByteArray("data"));
    const test::FakeNode stuck([](const test::FakeRequest &request) {
        return nodeAnswer(request.method == "POST" ? 503 : 200,
                          R"({"status":503,"code":"no_answer"})");
    });
    QCOMPARE(
        backUp(stuck.endpoint().toString() + ',' + other.endpoint().toString(), m_directory.path())
            .out,
        QByteArray("data"));
    const test::FakeNode inMemory([](const test::FakeRequest &request) {
        return request.method == "POST" ? nodeAnswer(409, R"({"status":409,"code":"memory_mode"})")
                                        : nodeAnswer(200, "{}");
    });
    QCOMPARE(backUp(inMemory.endpoint().toString(), m_directory.path()).code, 4);
}

void TestDownloads::backupPassesOverNodeThatFailsOrVanishes()
{
    const test::FakeNode readOnly([](const test::FakeRequest &request) {
        return nodeAnswer(request.method == "POST" ? 500 : 200, "{}");
    });
    const test::FakeNode unreadable([](const test::FakeRequest &request) {
        return nodeAnswer(request.method == "POST" ? 503 : 200,
                          R"({"status":503,"code":"unavailable"})");
    });
    // The request for the backup stays open. Later requests fail.
    test::FakeNode vanishing([&vanishing](const test::FakeRequest &request) {
        vanishing.setClosing(request.method == "POST");
        return request.method == "POST" ? QByteArray() : nodeAnswer(200, "{}");
    });
    const test::FakeNode other([](const test::FakeRequest &) { return nodeAnswer(200, "data"); });
    for (const base::Endpoint &first :
         {readOnly.endpoint(), unreadable.endpoint(), vanishing.endpoint()}) {
        const ExitResult result =
            backUp(first.toString() + ',' + other.endpoint().toString(), m_directory.path());
        QVERIFY2(result.code == 0 && result.err.contains("asking another node"),
                 result.err.constData());
        QCOMPARE(result.out, QByteArray("data"));
    }
}

void TestDownloads::commandsWaitWhileProxyHasNoNode()
{
    bool refusesNext = false;
    const test::FakeNode proxy([&refusesNext](const test::FakeRequest &request) {
        if (std::exchange(refusesNext, false))
            return test::FakeNode::response(503, "<html>");
        const int status = request.method == "PUT" ? 412 : 403;
        return nodeAnswer(
            status, R"({"detail":"from the node; nothing was changed","code":"other","status":)" +
                        QByteArray::number(status) + '}');
    });
    const auto runAfterRefusal = [&](const QByteArray &command) {
        refusesNext = true;
        return runWithFakes("--node " + proxy.endpoint().toString() + ' ' + command,
                            m_directory.path());
    };
    for (const char *command : {"put k v --new", "export", "lock k -- true"}) {
        const ExitResult result = runAfterRefusal(command);
        QVERIFY2(result.err.contains("from the node"), result.err.constData());
    }
    // The proxy may have passed the first attempt on, so the key may be this command's own.
    const ExitResult unclear = runAfterRefusal("put k v --new");
    QCOMPARE(unclear.code, static_cast<int>(ExitCode::OutcomeUnknown));
    QVERIFY2(!unclear.err.contains("nothing was changed"), unclear.err.constData());
}

void TestDownloads::backupWaitsNoLongerThanOtherCommands()
{
    const test::FakeNode behind([](const test::FakeRequest &) {
        return nodeAnswer(503, R"({"status":503,"code":"catching_up"})", "Retry-After: 20\r\n");
    });
    QCOMPARE(backUp(behind.endpoint().toString(), m_directory.path()).code, 4);
    QVERIFY(behind.seen().size() <= 1);
}

void TestDownloads::brokenConnectionGivesWarning()
{
    base::api::ClusterStatus status;
    status.members = {{.rttMs = 1, .problems = {{"connection_broken"}}}};
    const test::FakeNode node([&status](const test::FakeRequest &request) {
        return nodeAnswer(200, request.method == "POST" ? QByteArray("data")
                                                        : QJsonDocument(toJson(status)).toJson());
    });
    const auto warns = [&] {
        return backUp(node.endpoint().toString(), m_directory.path()).err.contains("may lack");
    };
    QVERIFY(!warns()); // That member does not reach a third one.
    status.members[0].rttMs.reset();
    QVERIFY(warns());
}

void TestDownloads::memberThatIsBehindGivesWarning()
{
    base::api::ClusterStatus status;
    const test::FakeNode node([&status](const test::FakeRequest &request) {
        if (request.target.startsWith("/readyz"))
            return nodeAnswer(503, R"({"status":503,"code":"catching_up"})");
        return nodeAnswer(200, request.method == "POST" ? QByteArray("data")
                                                        : QJsonDocument(toJson(status)).toJson());
    });
    status.nodeId = "00000000000000a1";
    status.members = {
        {.id = status.nodeId, .address = node.endpoint().toString(), .state = "alive"}};
    const ExitResult result =
        runWithFakes("backup behind/ --node " + node.endpoint().toString(), m_directory.path());
    QVERIFY2(result.code == 0 && result.err.contains("lacks recent writes"),
             result.err.constData());
}

QTEST_GUILESS_MAIN(TestDownloads)
#include "tst_downloads.moc"
