// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/daemon_process.h"

#include <QFile>
#include <QFileInfo>
#include <QTcpSocket>
#include <QTemporaryDir>
#include <QTest>

#include <csignal>

#ifdef Q_OS_UNIX
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#endif

using namespace dynakv;

/// Tests that nothing at the other end of the standard streams can harm a program.
class TestStandardStreams : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void cleanup();
    void nodeSurvivesEndOfLogReader();
#ifdef Q_OS_UNIX
    void unreadLogDoesNotStopNode();
    void terminalDoesNotStopBackgroundNode();
    void unreadNotesDoNotStopWaitingLock();
    void tornLogLineIsEnded();
    void nodeReplacesClosedStreams();
    void clientReportsClosedStreams_data();
    void clientReportsClosedStreams();
    void lostOutputIsAnError_data();
    void lostOutputIsAnError();
#endif

private:
    [[nodiscard]] QStringList arguments() const;
    [[nodiscard]] bool isServing() const
    {
        return test::RestProbe(m_address).get("/readyz?reads").status == 200;
    }
    [[nodiscard]] bool logRequests(int count) const;

    std::unique_ptr<QTemporaryDir> m_directory;
    base::Endpoint m_address;
    std::unique_ptr<QProcess> m_node;
};

void TestStandardStreams::init()
{
    m_directory = std::make_unique<QTemporaryDir>();
    m_address = test::freeAddress();
    m_node = std::make_unique<QProcess>();
    test::dieWithParent(*m_node);
}

void TestStandardStreams::cleanup()
{
    m_node->kill();
    m_node->waitForFinished();
}

/// The options of a node that logs each request.
QStringList TestStandardStreams::arguments() const
{
    return {QString::fromUtf8(m_address.toString()), QStringLiteral("--data-dir"),
            m_directory->filePath(QStringLiteral("data")),
            QStringLiteral("--log-level=http.access=debug")};
}

/// In `dynakvd ... | logger`, the logger may end first.
void TestStandardStreams::nodeSurvivesEndOfLogReader()
{
    QProcess reader;
    m_node->setProcessChannelMode(QProcess::MergedChannels);
    m_node->setStandardOutputProcess(&reader);
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    reader.start(QStringLiteral("true"), {});
    QVERIFY(reader.waitForFinished());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
    QVERIFY(isServing() && isServing()); // Each request writes a log line.
}

#ifdef Q_OS_UNIX

/// Sends requests that write a log line of about 300 bytes each. Returns whether all are answered.
bool TestStandardStreams::logRequests(int count) const
{
    QTcpSocket client;
    client.connectToHost(QString::fromUtf8(m_address.host), m_address.port);
    for (int i = 0; i < count; ++i) {
        client.write("GET /key/" + QByteArray::number(i) + QByteArray(200, 'x') +
                     " HTTP/1.1\r\nHost: localhost\r\n\r\n");
    }
    QByteArray answers;
    while (answers.count("HTTP/1.1 404") < count && client.waitForReadyRead(10'000))
        answers += client.readAll();
    return answers.count("HTTP/1.1 404") == count;
}

void TestStandardStreams::unreadLogDoesNotStopNode()
{
    constexpr int kRequests = 6000; // More than fit into the pipe and the buffer of the node.
    const QString path = m_directory->filePath(QStringLiteral("pipe"));
    QCOMPARE(::mkfifo(qPrintable(path), 0600), 0);
    QFile log;
    QVERIFY(log.open(::open(qPrintable(path), O_RDWR | O_NONBLOCK), QIODevice::ReadOnly,
                     QFileDevice::AutoCloseHandle));
    m_node->setStandardErrorFile(path, QIODevice::Append);
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
    QVERIFY(logRequests(kRequests));

    // When somebody reads again, the log goes on and says how much is missing.
    QByteArray text;
    const auto isTold = [&] { return (text += log.readAll()).contains(" log lines are missing"); };
    QVERIFY(test::waitUntil(isTold, 20'000));
    QCOMPARE(test::RestProbe(m_address).get("/key/afterwards").status, 404);
    QVERIFY(
        test::waitUntil([&] { return (text += log.readAll()).contains("afterwards"); }, 20'000));

    QVERIFY(logRequests(kRequests));
    ::kill(static_cast<pid_t>(m_node->processId()), SIGTERM);
    QVERIFY(m_node->waitForFinished(20'000));
    QCOMPARE(m_node->exitStatus(), QProcess::NormalExit);
    QCOMPARE(m_node->exitCode(), 0);
}

void TestStandardStreams::unreadNotesDoNotStopWaitingLock()
{
    const QString path = m_directory->filePath(QStringLiteral("pipe"));
    QCOMPARE(::mkfifo(qPrintable(path), 0600), 0);
    QFile notes;
    QVERIFY(notes.open(::open(qPrintable(path), O_RDWR | O_NONBLOCK), QIODevice::ReadOnly,
                       QFileDevice::AutoCloseHandle));
    while (::write(notes.handle(), "x", 1) == 1) {
    }
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    test::RestProbe rest(m_address);
    QVERIFY(test::waitUntil(
        [&] { return rest.put("/key/l?ttl=600", R"({"value":{"holder":"a"}})").status == 200; },
        20'000));
    QProcess waiter;
    waiter.setStandardErrorFile(path, QIODevice::Append);
    waiter.start(QStringLiteral(DYNAKV_CLIENT_PATH),
                 QProcess::splitCommand(
                     QString::fromUtf8("lock l --node " + m_address.toString() + " -- true")));
    QByteArray log;
    QVERIFY(test::waitUntil(
        [&] { return (log += m_node->readAllStandardError()).contains("/v1/watch"); }, 20'000));
    QCOMPARE(rest.del("/key/l").status, 200);
    QVERIFY(waiter.waitForFinished(20'000));
    QCOMPARE(waiter.exitCode(), 0);
}

/// After `stty tostop`, a terminal sends SIGTTOU to a background job that writes to it.
void TestStandardStreams::terminalDoesNotStopBackgroundNode()
{
    // The system does not stop an orphaned process group, and that of the test may be one.
    m_node->setChildProcessModifier([before = m_node->childProcessModifier()] {
        if (before)
            before();
        ::setpgid(0, 0);
    });
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
    QCOMPARE(::kill(static_cast<pid_t>(m_node->processId()), SIGTTOU), 0);
    QVERIFY(logRequests(100));
}

void TestStandardStreams::tornLogLineIsEnded()
{
#ifdef Q_OS_LINUX
    constexpr qint64 kFullBytes = 300'000;
    QFile log(m_directory->filePath(QStringLiteral("log")));
    m_node->setStandardErrorFile(log.fileName(), QIODevice::Append);
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
    const auto limitFiles = [this](rlim_t bytes) {
        const rlimit limit = {bytes, RLIM_INFINITY};
        const auto pid = static_cast<pid_t>(m_node->processId());
        return ::prlimit(pid, RLIMIT_FSIZE, &limit, nullptr) == 0;
    };
    QVERIFY(limitFiles(kFullBytes) && logRequests(2000));
    QVERIFY(test::waitUntil([&] { return log.size() == kFullBytes; }, 20'000));
    QVERIFY(limitFiles(RLIM_INFINITY));
    QCOMPARE(test::RestProbe(m_address).get("/key/afterwards").status, 404);
    QVERIFY(test::waitUntil([&] { return log.size() > kFullBytes; }, 20'000));
    QVERIFY(log.open(QIODevice::ReadOnly) && log.seek(kFullBytes - 1));
    QCOMPARE(log.read(2).count('\n'), 1);
#else
    QSKIP("needs prlimit() of Linux");
#endif
}

void TestStandardStreams::nodeReplacesClosedStreams()
{
    m_node->start(QStringLiteral("/bin/sh"),
                  QStringList{QStringLiteral("-c"), QStringLiteral("exec \"$@\" <&- >&- 2>&-"),
                              QStringLiteral("sh"), QStringLiteral(DYNAKV_DAEMON_PATH)} +
                      arguments());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
#ifdef Q_OS_LINUX
    // Log lines must not go to a data file or a client.
    for (const int stream : {0, 1, 2}) {
        const QFileInfo link(QStringLiteral("/proc/%1/fd/%2").arg(m_node->processId()).arg(stream));
        QCOMPARE(link.symLinkTarget(), QStringLiteral("/dev/null"));
    }
#endif
}

void TestStandardStreams::clientReportsClosedStreams_data()
{
    QTest::addColumn<QString>("command");
    QTest::newRow("output") << QStringLiteral("exec \"$0\" get a --node \"$1\" >&-");
    QTest::newRow("input") << QStringLiteral("exec \"$0\" put b - --node \"$1\" <&-");
}

void TestStandardStreams::clientReportsClosedStreams()
{
    QFETCH(const QString, command);
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    const test::RestProbe rest(m_address);
    QVERIFY(test::waitUntil([&] { return rest.putValue("a", "1"); }, 20'000));
    QProcess client;
    client.start(QStringLiteral("/bin/sh"),
                 {QStringLiteral("-c"), command, QStringLiteral(DYNAKV_CLIENT_PATH),
                  QString::fromUtf8(m_address.toString())});
    QVERIFY(client.waitForFinished(20'000));
    QCOMPARE(client.exitCode(), 74);
    QVERIFY(client.readAllStandardError().startsWith("dynakv: "));
    QCOMPARE(rest.get("/key/b").status, 404);
}

void TestStandardStreams::lostOutputIsAnError_data()
{
    QTest::addColumn<QString>("command");
    for (const char *command :
         {"'" DYNAKV_DAEMON_PATH "' --help", "'" DYNAKV_DAEMON_PATH "' --version",
          "'" DYNAKV_DAEMON_PATH "' verify data/storage.db", "'" DYNAKV_CLIENT_PATH "' --help"})
        QTest::newRow(command) << QString::fromLatin1(command);
}

void TestStandardStreams::lostOutputIsAnError()
{
    if (!QFileInfo::exists(QStringLiteral("/dev/full")))
        QSKIP("needs /dev/full");
    m_node->start(QStringLiteral(DYNAKV_DAEMON_PATH), arguments());
    QVERIFY(test::waitUntil([this] { return isServing(); }, 20'000));
    m_node->terminate();
    QVERIFY(m_node->waitForFinished(20'000));
    QFETCH(const QString, command);
    QProcess program;
    program.setWorkingDirectory(m_directory->path());
    program.setStandardOutputFile(QStringLiteral("/dev/full"));
    program.start(QStringLiteral("/bin/sh"), {QStringLiteral("-c"), command});
    QVERIFY(program.waitForFinished(20'000));
    QCOMPARE(program.exitCode(), 74);
    QVERIFY(program.readAllStandardError().contains("standard output"));
}

#endif

QTEST_GUILESS_MAIN(TestStandardStreams)
#include "tst_standard_streams.moc"
