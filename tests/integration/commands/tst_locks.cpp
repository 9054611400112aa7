// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/shared/client/fake_node.h"
#include "tests/support/cluster_fixture.h"

#include <QFile>
#include <QTest>

#include <csignal>

#ifdef Q_OS_LINUX
#include <sys/resource.h>
#endif

using namespace dynakv;

namespace {

constexpr int kPatienceMs = 60'000;

/// Prints its token and runs until its standard input ends.
constexpr char kHold[] = "echo $DYNAKV_FENCING_TOKEN; cat";
/// Starts a second process. Both ignore SIGTERM and keep the pipe `alive` open.
constexpr char kStubborn[] = "trap '' TERM; exec 3>alive; sleep 600 & echo started; wait";

/// Waits for the end of \a process and returns its exit code, or -1.
int codeOf(QProcess &process)
{
    const bool isOver =
        test::waitUntil([&] { return process.state() == QProcess::NotRunning; }, kPatienceMs);
    return isOver && process.exitStatus() == QProcess::NormalExit ? process.exitCode() : -1;
}

QByteArray nextLine(QProcess &process)
{
    test::waitUntil([&] { return process.canReadLine(); }, kPatienceMs);
    return process.readLine().trimmed();
}

bool sendSignal(const QProcess &process, const char *name)
{
    const QString line =
        QStringLiteral("kill -s %1 %2").arg(QLatin1String(name)).arg(process.processId());
    return QProcess::execute(QStringLiteral("sh"), {QStringLiteral("-c"), line}) == 0;
}

bool beginsToWait(QProcess &process)
{
    QByteArray notes;
    return test::waitUntil(
        [&] {
            return notes.append(process.readAllStandardError()).contains("waiting for the lock");
        },
        kPatienceMs);
}

QByteArray fakeAnswer(int status, const QByteArray &body = R"({"version":"v1"})")
{
    return test::FakeNode::response(status, body, "X-Request-Id: 1\r\nETag: \"v1\"\r\n");
}

} // namespace

/// Tests `dynakv lock` and `dynakv leader`.
class TestLocks : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void exitCodeIsThatOfCommand();
    void exitCodeSurvivesParentThatIgnoresItsChildren();
    void onlyCommandMayDumpCore();
    void firstProcessOfContainerLeavesNoZombies();
    void scriptWithoutInterpreterRuns();
    void takenLockMakesOthersWait();
    void holdersNeverOverlap();
    void signalEndsCommandAndReleasesLock();
    void signalsReachCommand();
    void remainingProcessesMayFinish();
    void interruptIsPassedOnAfterRelease();
    void suspendedCommandGoesOn();
    void commandEndsWithKilledClient();
    void unknownOutcomeIsLookedUp_data();
    void unknownOutcomeIsLookedUp();
    void lateWriteOfOwnValueIsRecognised();
    void commandEndsWithoutRenewal();
    void blockedErrorStreamDoesNotKeepClientAlive();
    void lockOutlivesItsNodeButNotItsKey();

private:
    std::unique_ptr<QProcess> start(const char *line, const base::Endpoint &node,
                                    const char *script = nullptr);
    /// Returns a process that ends when all processes of kStubborn have ended.
    std::unique_ptr<QProcess> watchStubborn();
    const base::Endpoint &address(int node) { return m_cluster.node(node).address(); }

    test::Cluster m_cluster{3};
};

std::unique_ptr<QProcess> TestLocks::start(const char *line, const base::Endpoint &node,
                                           const char *script)
{
    QStringList words =
        QProcess::splitCommand(QString::fromLatin1("--node " + node.toString() + ' ' + line));
    if (script)
        words << QProcess::splitCommand(u"-- sh -c") << QString::fromLatin1(script);
    return test::startClient(words, m_cluster.directory());
}

std::unique_ptr<QProcess> TestLocks::watchStubborn()
{
    auto reader = std::make_unique<QProcess>();
    reader->start(QStringLiteral("cat"), {m_cluster.directory() + QStringLiteral("/alive")});
    return reader;
}

void TestLocks::initTestCase()
{
#ifndef Q_OS_UNIX
    QSKIP("needs a POSIX shell");
#endif
    QVERIFY(m_cluster.start());
    const QString pipe = m_cluster.directory() + QStringLiteral("/alive");
    QCOMPARE(QProcess::execute(QStringLiteral("mkfifo"), {pipe}), 0);
}

void TestLocks::exitCodeIsThatOfCommand()
{
    // Each run also shows that the one before has released the lock.
    QCOMPARE(codeOf(*start("lock code --ttl 1h -- ./missing", address(0))), 127);
    QCOMPARE(codeOf(*start("lock code --ttl 1h", address(1), "kill -s KILL $$")), 128 + 9);
    QCOMPARE(codeOf(*start("lock code --ttl 1h", address(2), "exit 42")), 42);
    QCOMPARE(codeOf(*start("lock code", address(0), "test x$QT_NO_GLIB != xdynakv")), 0);
    QCOMPARE(codeOf(*start("leader code", address(0))), 1);
    QCOMPARE(codeOf(*start("lock code", address(0))), 2);
    QCOMPARE(codeOf(*start("lock code -- true", test::freeAddress())), 7);
}

void TestLocks::exitCodeSurvivesParentThatIgnoresItsChildren()
{
#ifdef Q_OS_UNIX
    const auto client = start("lock ignored", address(0), "exit 42");
    QCOMPARE(codeOf(*client), 42);
    client->setChildProcessModifier([] { std::signal(SIGCHLD, SIG_IGN); });
    client->start();
    QCOMPARE(codeOf(*client), 42);
#endif
}

/// A core dump of the client would contain its token.
void TestLocks::onlyCommandMayDumpCore()
{
#ifdef Q_OS_LINUX
    rlimit limit = {};
    QCOMPARE(::getrlimit(RLIMIT_CORE, &limit), 0);
    if (limit.rlim_max < 4096)
        QSKIP("the hard limit forbids core dumps already");
    limit.rlim_cur = 4096;
    QCOMPARE(::setrlimit(RLIMIT_CORE, &limit), 0);
    // Otherwise the sanitizer lowers the limit before the client's main() runs.
    qputenv("ASAN_OPTIONS", qgetenv("ASAN_OPTIONS") + ":disable_coredump=0");
    const auto client = start("lock dumps", address(0),
                              "echo $(awk '/core file/ {print $5}' /proc/$PPID/limits "
                              "/proc/$$/limits)");
    QCOMPARE(nextLine(*client), "1 4096");
    QCOMPARE(codeOf(*client), 0);
#endif
}

void TestLocks::firstProcessOfContainerLeavesNoZombies()
{
    const QString unshare = QStringLiteral("unshare");
    const QStringList container =
        QProcess::splitCommand(u"--map-root-user --pid --mount-proc --kill-child");
    if (QProcess::execute(unshare, container + QStringList{QStringLiteral("true")}) != 0)
        QSKIP("needs a namespace for process ids");
    // A zombie still takes signals.
    const auto client = start("lock zombies", address(0),
                              "test $PPID = 1 || exit 1; orphan=$(true & echo $!); "
                              "while kill -0 $orphan; do sleep 0.1; done; exit 42");
    QCOMPARE(codeOf(*client), 1);
    client->start(unshare, container + QStringList{client->program()} + client->arguments());
    QCOMPARE(codeOf(*client), 42);
}

void TestLocks::scriptWithoutInterpreterRuns()
{
    QFile script(m_cluster.directory() + QStringLiteral("/plain"));
    QVERIFY(script.open(QIODevice::WriteOnly) && script.write("exit $1\n") > 0);
    script.close();
    QCOMPARE(codeOf(*start("lock plain --ttl 1h -- ./plain 42", address(0))), 127);
    QVERIFY(script.setPermissions(QFile::ReadOwner | QFile::ExeOwner));
    QCOMPARE(codeOf(*start("lock plain --ttl 1h -- ./plain 42", address(0))), 42);
}

void TestLocks::takenLockMakesOthersWait()
{
    const auto first = start("lock taken --ttl 1h --holder one", address(0), kHold);
    const QByteArray token = nextLine(*first);
    QCOMPARE(m_cluster.rest(1).get("/key/taken?r=quorum").headers["etag"], '"' + token + '"');
    QCOMPARE(codeOf(*start("lock taken --no-wait -- true", address(1))), 3);
    QVERIFY(codeOf(*start("lock taken --wait 1s -- true", address(1))) > 0);

    const auto impatient = start("lock taken -- true", address(1));
    QVERIFY(beginsToWait(*impatient));
    impatient->terminate();
    QCOMPARE(codeOf(*impatient), 130);

    const auto second = start("lock taken --ttl 1h", address(2), kHold);
    QVERIFY(beginsToWait(*second));
    const auto leader = start("leader taken", address(1));
    QCOMPARE(codeOf(*leader), 0);
    QCOMPARE(nextLine(*leader), QByteArray("one"));
    first->closeWriteChannel();
    QCOMPARE(codeOf(*first), 0);
    QVERIFY(nextLine(*second) > token);
    second->closeWriteChannel();
    QCOMPARE(codeOf(*second), 0);
}

void TestLocks::holdersNeverOverlap()
{
    constexpr int kClients = 6;
    std::vector<std::unique_ptr<QProcess>> clients;
    for (int i = 0; i < kClients; ++i) {
        clients.push_back(start(
            "lock many --ttl 1h", address(i % 3),
            "mkdir inside && echo $DYNAKV_FENCING_TOKEN >>tokens && sleep 0.1 && rmdir inside"));
    }
    for (const auto &client : clients)
        QCOMPARE(codeOf(*client), 0);
    QFile file(m_cluster.directory() + QStringLiteral("/tokens"));
    QVERIFY(file.open(QIODevice::ReadOnly));
    const QByteArrayList tokens = file.readAll().trimmed().split('\n');
    QCOMPARE(tokens.size(), kClients);
    for (int i = 1; i < kClients; ++i)
        QVERIFY(tokens[i - 1] < tokens[i]);
}

void TestLocks::signalEndsCommandAndReleasesLock()
{
    const auto holder =
        start("lock signal --ttl 1h", address(0),
              "trap 'echo stopping; cat; exit 9' TERM; echo started; while :; do sleep 0.1; done");
    QCOMPARE(nextLine(*holder), QByteArray("started"));
    holder->terminate();
    QCOMPARE(nextLine(*holder), QByteArray("stopping"));
    QCOMPARE(codeOf(*start("leader signal", address(1))), 0);
    holder->closeWriteChannel();
    QCOMPARE(codeOf(*holder), 9);
    QCOMPARE(codeOf(*start("leader signal", address(1))), 1);
}

void TestLocks::signalsReachCommand()
{
    const auto holder =
        start("lock signals --ttl 1h", address(0),
              "for s in HUP USR1 USR2 QUIT INT TERM; do trap \"echo $s\" $s; done; echo started; "
              "while [ ! -e enough ]; do sleep 0.1; done 2>/dev/null; exit 5");
    QCOMPARE(nextLine(*holder), QByteArray("started"));
    for (const char *name : {"HUP", "USR1", "USR2", "QUIT", "INT", "TERM"}) {
        QVERIFY(sendSignal(*holder, name));
        QCOMPARE(nextLine(*holder), QByteArray(name));
    }
    QVERIFY(QFile(m_cluster.directory() + QStringLiteral("/enough")).open(QIODevice::WriteOnly));
    QCOMPARE(codeOf(*holder), 5);
}

/// The filter writes only after the command has ended. The sleeper is killed.
void TestLocks::remainingProcessesMayFinish()
{
    const auto alive = watchStubborn();
    const auto holder = start("lock remaining --ttl 1h", address(0),
                              "exec 3>alive; sleep 600 & "
                              "(while kill -0 $$; do :; done 2>/dev/null; echo log) & exit 4");
    QCOMPARE(nextLine(*holder), QByteArray("log"));
    QCOMPARE(codeOf(*holder), 4);
    QCOMPARE(codeOf(*alive), 0);
}

/// A shell ends its script after Ctrl-C only if the program has died of SIGINT.
void TestLocks::interruptIsPassedOnAfterRelease()
{
    const auto holder = start("lock interrupt --ttl 1h -- cat", address(0));
    holder->write("started\n");
    QCOMPARE(nextLine(*holder), QByteArray("started"));
    QVERIFY(sendSignal(*holder, "INT"));
    QVERIFY(holder->waitForFinished(kPatienceMs));
    QCOMPARE(holder->exitStatus(), QProcess::CrashExit);
    QCOMPARE(holder->exitCode(), 2); // SIGINT.
    QCOMPARE(codeOf(*start("leader interrupt", address(1))), 1);
}

/// As after Ctrl-Z, with a script that runs a program which does not ignore it.
void TestLocks::suspendedCommandGoesOn()
{
    const char *const script = R"(perl -e '$SIG{TSTP} = "DEFAULT"; kill "TSTP", 0' && exit 42)";
    QCOMPARE(codeOf(*start("lock suspended --ttl 1h", address(0), script)), 42);
}

void TestLocks::commandEndsWithKilledClient()
{
    const auto alive = watchStubborn();
    const auto holder = start("lock killed --ttl 1h", address(0), kStubborn);
    QCOMPARE(nextLine(*holder), QByteArray("started"));
    holder->kill();
    QVERIFY(holder->waitForFinished(kPatienceMs));
    QCOMPARE(codeOf(*alive), 0);

    // The next client gets the lock when it expires.
    QCOMPARE(m_cluster.rest(0).begin("PATCH", "/key/killed?ttl=1").finish().status, 200);
    QCOMPARE(codeOf(*start("lock killed --ttl 1h -- true", address(1))), 0);
}

void TestLocks::unknownOutcomeIsLookedUp_data()
{
    QTest::addColumn<bool>("isStored");
    QTest::newRow("the write took effect") << true;
    QTest::newRow("another client of that name won") << false;
}

void TestLocks::unknownOutcomeIsLookedUp()
{
    QFETCH(const bool, isStored);
    QByteArray stored = R"({"value":{"holder":"one","id":"other"}})";
    QByteArrayList changes;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        if (request.method == "PUT") {
            stored = isStored ? request.body : stored;
            return fakeAnswer(503, R"({"status":503,"code":"timeout","outcome":"unknown"})");
        }
        const QByteArray change = request.method + ' ' + request.headers.value("if-match");
        if (request.method != "GET" && !changes.endsWith(change))
            changes += change;
        return fakeAnswer(200, stored);
    });
    QCOMPARE(codeOf(*start("lock k --ttl 1h --no-wait --holder one -- true", node.endpoint())),
             isStored ? 0 : 3);
    QCOMPARE(changes.join(' '), QByteArray(isStored ? R"(PATCH "v1" DELETE "v1")" : ""));
}

/// The first write takes effect only after a read has found nothing.
void TestLocks::lateWriteOfOwnValueIsRecognised()
{
    QByteArray stored;
    int writes = 0;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        if (request.method != "PUT")
            return writes < 2 ? fakeAnswer(404) : fakeAnswer(200, stored);
        stored = request.body;
        return ++writes == 1 ? fakeAnswer(503, R"({"status":503,"outcome":"unknown"})")
                             : fakeAnswer(412);
    });
    QCOMPARE(codeOf(*start("lock k --ttl 1h --no-wait -- true", node.endpoint())), 0);
}

void TestLocks::commandEndsWithoutRenewal()
{
    test::FakeNode node([](const test::FakeRequest &) { return fakeAnswer(200); });
    const auto holder =
        start("lock k --ttl 3s", node.endpoint(), "trap '' TERM; echo started; sleep 600");
    QVERIFY(test::waitUntil(
        [&] { return holder->canReadLine() || holder->state() == QProcess::NotRunning; },
        kPatienceMs));
    node.setSilent(true);
    QCOMPARE(codeOf(*holder), 75);
    QVERIFY(holder->readAllStandardError().contains("not renewed in time"));
}

void TestLocks::blockedErrorStreamDoesNotKeepClientAlive()
{
    const QString pipe = m_cluster.directory() + QStringLiteral("/unread");
    QCOMPARE(QProcess::execute(QStringLiteral("mkfifo"), {pipe}), 0);
    QFile reader(pipe);
    QVERIFY(reader.open(QIODevice::ReadWrite));
    const auto holder = start("lock blocked", address(0), "true");
    QCOMPARE(codeOf(*holder), 0);
    QStringList arguments = holder->arguments();
    arguments.last() = QStringLiteral("yes >&2 & echo started; wait");
    holder->setStandardErrorFile(pipe);
    holder->start(holder->program(), arguments);
    QCOMPARE(nextLine(*holder), "started");
    QVERIFY(test::waitUntil(
        [this] { return m_cluster.rest(1).del("/key/blocked?w=quorum").status == 200; },
        kPatienceMs));
    QCOMPARE(codeOf(*holder), 75);
}

void TestLocks::lockOutlivesItsNodeButNotItsKey()
{
    const auto expiry = [this] {
        const auto answer = m_cluster.rest(1).get("/key/long?meta=true");
        return answer.object().value(QLatin1String("expires_at")).toString();
    };
    const auto alive = watchStubborn();
    const auto holder = start("lock long --ttl 40s", address(0), kStubborn);
    QCOMPARE(nextLine(*holder), QByteArray("started"));
    QString first;
    QVERIFY(test::waitUntil([&] { return !(first = expiry()).isEmpty(); }, kPatienceMs));
    m_cluster.node(0).killHard();
    QVERIFY(test::waitUntil([&] { return expiry() > first; }, kPatienceMs));
    QCOMPARE(holder->state(), QProcess::Running);

    QVERIFY(test::waitUntil(
        [this] { return m_cluster.rest(1).del("/key/long?w=quorum").status == 200; }, kPatienceMs));
    QCOMPARE(codeOf(*holder), 75);
    QVERIFY(holder->readAllStandardError().contains("was deleted"));
    QCOMPARE(codeOf(*alive), 0);
}

QTEST_GUILESS_MAIN(TestLocks)
#include "tst_locks.moc"
