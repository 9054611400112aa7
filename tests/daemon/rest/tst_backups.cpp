// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/server_fixture.h"

#include <QTcpSocket>
#include <QTest>

using namespace dynakv;

namespace {

constexpr int kWaitMs = 20'000;

/// Returns a backup that needs several parts and does not fit into a socket's send buffer.
QByteArray largeContent()
{
    QByteArray content;
    for (int i = 0; content.size() < 5'000'000; ++i)
        content += QByteArray::number(i);
    return content;
}

bool isFromMemory(const QByteArray &answer)
{
    return answer.startsWith("HTTP/1.1 200 ") && !answer.contains("Content-Length") &&
           answer.contains("\r\nTransfer-Encoding: chunked\r\n") &&
           answer.contains("\r\nDynaKV-Backup-From: memory\r\n") &&
           answer.endsWith("\r\n\r\n5\r\nfrom \r\n6\r\nmemory\r\n0\r\n\r\n");
}

} // namespace

/// Tests downloads of backups.
class TestBackups : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { m_server = std::make_unique<test::ServerFixture>(); }
    void cleanup() { m_server.reset(); }
    void newBackupIsSentAndNotKept();
    void nodeThatIsBehindSendsBackupOnlyWithForce();
    void webPageCannotStartBackup();
    void backupComesFromMemoryIfTheDiskCannotHoldIt_data();
    void backupComesFromMemoryIfTheDiskCannotHoldIt();
    void backupComesFromMemoryIfItsJobFailsOrHangs_data();
    void backupComesFromMemoryIfItsJobFailsOrHangs();
    void backupIsRemovedAfterClientLeaves();
    void keptBackupsAreListedSentAndDeleted();
    void hangingDirectoryStopsNoOtherRequest_data();
    void hangingDirectoryStopsNoOtherRequest();
    void backupIsRemovedIfItBeginsTooLate();
    void finishedBackupIsOpenedOnAnotherThread();

private:
    void request(QTcpSocket &client, const QByteArray &line)
    {
        client.connectToHost(QStringLiteral("127.0.0.1"), m_server->server.port());
        client.write(line + "\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    }
    /// Returns the whole answer.
    QByteArray answerTo(const QByteArray &line)
    {
        QTcpSocket client;
        request(client, line);
        while (client.state() != QAbstractSocket::UnconnectedState &&
               client.waitForReadyRead(kWaitMs)) {
        }
        return client.readAll();
    }
    [[nodiscard]] std::size_t backupCount() const { return m_server->file.backups()->size(); }

    std::unique_ptr<test::ServerFixture> m_server;
};

void TestBackups::newBackupIsSentAndNotKept()
{
    const QByteArray content = largeContent();
    m_server->file.writeBackups(content);
    for (const char *line : {"POST /v1/backup HTTP/1.0", "POST /v1/backup HTTP/1.1"}) {
        const QByteArray answer = answerTo(line);
        const QByteArray head = answer.first(answer.indexOf("\r\n\r\n") + 4);
        QVERIFY(head.startsWith("HTTP/1.1 200 "));
        QVERIFY(head.contains("\r\nContent-Disposition: attachment; filename=\""));
        // Without the length, Qt and nginx can take half a backup for a whole one.
        QVERIFY(head.contains("\r\nContent-Length: " + QByteArray::number(content.size()) + '\r'));
        QVERIFY(!head.contains("chunked") && answer.sliced(head.size()) == content);
        QTRY_COMPARE_WITH_TIMEOUT(backupCount(), 0U, kWaitMs);
    }
}

void TestBackups::nodeThatIsBehindSendsBackupOnlyWithForce()
{
    m_server->file.writeBackups("content");
    m_server->coordinator.setBehind();
    QVERIFY(answerTo("POST /v1/backup HTTP/1.1").startsWith("HTTP/1.1 503 "));
    QVERIFY(answerTo("POST /v1/backup?force HTTP/1.1").endsWith("\r\n\r\ncontent"));
    QVERIFY(answerTo("POST /v1/backup?force&node=other HTTP/1.1").startsWith("HTTP/1.1 409 "));
    m_server->coordinator.setReadiness(core::Readiness::Joining);
    QVERIFY(answerTo("POST /v1/backup?force HTTP/1.1").startsWith("HTTP/1.1 503 "));
}

/// A browser sends a GET for every page that contains the address of an image.
void TestBackups::webPageCannotStartBackup()
{
    for (const char *line : {"GET /v1/backup HTTP/1.1", "HEAD /v1/backup HTTP/1.1",
                             "POST /v1/backup HTTP/1.1\r\nOrigin: http://example.org"}) {
        const QByteArray answer = answerTo(line);
        QVERIFY2(answer.startsWith("HTTP/1.1 40"), answer.constData());
    }
    QVERIFY(m_server->file.jobs().empty());
}

void TestBackups::backupComesFromMemoryIfTheDiskCannotHoldIt_data()
{
    QTest::addColumn<QByteArray>("fault");
    for (const char *fault : {"no room", "broken", "another job hangs"})
        QTest::newRow(fault) << QByteArray(fault);
}

void TestBackups::backupComesFromMemoryIfTheDiskCannotHoldIt()
{
    QFETCH(const QByteArray, fault);
    std::unique_lock hang(m_server->file.directory);
    if (fault == "no room") {
        hang.unlock();
        m_server->file.refuseWith({base::ErrorCode::NoSpace, "no room"});
    } else {
        m_server->file.setStatus(
            {.broken = fault == "broken" ? fault : QByteArray(), .isJobStuck = fault != "broken"});
    }
    QVERIFY(isFromMemory(answerTo("POST /v1/backup HTTP/1.1")));
    QVERIFY(answerTo("POST /v1/backup HTTP/1.0").endsWith("\r\n\r\nfrom memory"));
}

void TestBackups::backupComesFromMemoryIfItsJobFailsOrHangs_data()
{
    QTest::addColumn<bool>("hangs");
    QTest::newRow("fails") << false;
    QTest::newRow("hangs") << true;
}

void TestBackups::backupComesFromMemoryIfItsJobFailsOrHangs()
{
    QFETCH(const bool, hangs);
    QTcpSocket client;
    request(client, "POST /v1/backup HTTP/1.1");
    QTRY_VERIFY_WITH_TIMEOUT(m_server->file.job(1), kWaitMs);
    const std::scoped_lock hang(m_server->file.directory);
    storage::StorageJob job = *m_server->file.job(1);
    job.state = hangs ? base::Job::State::Running : base::Job::State::Failed;
    m_server->file.setJob(job);
    m_server->file.setStatus({.isJobStuck = hangs});
    QTRY_COMPARE_WITH_TIMEOUT(client.state(), QAbstractSocket::UnconnectedState, kWaitMs);
    QVERIFY(isFromMemory(client.readAll()));
    QTRY_COMPARE_WITH_TIMEOUT(m_server->file.directoryUses.load(), 2, kWaitMs); // The removal.
}

void TestBackups::backupIsRemovedAfterClientLeaves()
{
    m_server->file.writeBackups(largeContent());
    QTcpSocket client;
    client.setReadBufferSize(1000);
    request(client, "POST /v1/backup HTTP/1.1");
    QVERIFY(client.waitForReadyRead(kWaitMs));
    QCOMPARE(backupCount(), 1U);
    client.abort();
    QTRY_COMPARE_WITH_TIMEOUT(backupCount(), 0U, kWaitMs);
}

void TestBackups::keptBackupsAreListedSentAndDeleted()
{
    m_server->file.writeBackups("content");
    QVERIFY(answerTo("POST /v1/admin/backup?name=monday HTTP/1.1").startsWith("HTTP/1.1 202 "));
    QVERIFY(answerTo("POST /v1/admin/backup?name=.monday HTTP/1.1").startsWith("HTTP/1.1 400 "));
    QVERIFY(answerTo("GET /v1/backups HTTP/1.1")
                .endsWith("{\"backups\":[{\"bytes\":7,\"name\":\"monday\"}]}"));
    QVERIFY(answerTo("GET /v1/backups/monday HTTP/1.0").endsWith("\r\n\r\ncontent"));
    QCOMPARE(backupCount(), 1U);
    QVERIFY(answerTo("DELETE /v1/backups/monday HTTP/1.1").startsWith("HTTP/1.1 204 "));
    QCOMPARE(backupCount(), 0U);
    for (const char *line :
         {"GET /v1/backups/monday HTTP/1.1", "DELETE /v1/backups/monday HTTP/1.1"}) {
        const QByteArray answer = answerTo(line);
        QVERIFY2(answer.startsWith("HTTP/1.1 404 ") && answer.contains("request_id"), line);
    }
}

void TestBackups::hangingDirectoryStopsNoOtherRequest_data()
{
    QTest::addColumn<QByteArray>("line");
    for (const char *line : {"POST /v1/backup", "POST /v1/admin/backup", "POST /v1/admin/compact",
                             "GET /v1/backups", "GET /v1/backups/a", "DELETE /v1/backups/a"})
        QTest::newRow(line) << QByteArray(line);
}

void TestBackups::hangingDirectoryStopsNoOtherRequest()
{
    QFETCH(const QByteArray, line);
    m_server->file.writeBackups("data");
    QVERIFY(m_server->file.backup("a"));
    std::unique_lock hang(m_server->file.directory);
    QTcpSocket client;
    request(client, line + " HTTP/1.1");
    QTRY_COMPARE_WITH_TIMEOUT(m_server->file.directoryUses.load(), 2, kWaitMs);
    QVERIFY(answerTo("GET /livez HTTP/1.1").startsWith("HTTP/1.1 200"));
    hang.unlock();
    QVERIFY(client.waitForReadyRead(kWaitMs));
    QVERIFY(client.readAll().startsWith("HTTP/1.1 20"));
}

void TestBackups::backupIsRemovedIfItBeginsTooLate()
{
    rest::RestServerConfig config;
    config.door.answerTimeoutMs = 100;
    m_server = std::make_unique<test::ServerFixture>(config);
    m_server->file.writeBackups("data");
    std::unique_lock hang(m_server->file.directory);
    const auto isStuckAfterRequest = [this] {
        return !answerTo("POST /v1/backup HTTP/1.1").startsWith("HTTP/1.1 200") &&
               m_server->file.directoryUses > 0;
    };
    QVERIFY(QTest::qWaitFor(isStuckAfterRequest, kWaitMs));
    hang.unlock();
    QTRY_VERIFY_WITH_TIMEOUT(!m_server->file.jobs().empty(), kWaitMs);
    QTRY_COMPARE_WITH_TIMEOUT(backupCount(), 0U, kWaitMs);
}

void TestBackups::finishedBackupIsOpenedOnAnotherThread()
{
    QTcpSocket client;
    request(client, "POST /v1/backup HTTP/1.1");
    QTRY_COMPARE_WITH_TIMEOUT(m_server->file.jobs().size(), 1U, kWaitMs);
    const std::scoped_lock hang(m_server->file.directory);
    storage::StorageJob job = m_server->file.jobs().front();
    job.state = base::Job::State::Done;
    m_server->file.setJob(job);
    QTRY_COMPARE_WITH_TIMEOUT(m_server->file.directoryUses.load(), 2, kWaitMs);
    QVERIFY(answerTo("GET /livez HTTP/1.1").startsWith("HTTP/1.1 200"));
}

QTEST_GUILESS_MAIN(TestBackups)
#include "tst_backups.moc"
