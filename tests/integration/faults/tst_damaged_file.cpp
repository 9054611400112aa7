// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/file_bytes.h"

#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QRegularExpression>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::HttpResult;
using test::RestProbe;

namespace {

constexpr int kKeys = 60;
constexpr int kExitTorn = 1;
constexpr int kExitBadData = 65;
constexpr int kExitCannotCreate = 73;
constexpr int kExitUnsafe = 78;
constexpr qint64 kSuperblockBytes = 4096;

QByteArray keyOf(int number)
{
    return "key" + QByteArray::number(number);
}

/// Returns a text that appears only once in the file.
QByteArray valueOf(int number)
{
    return "\"<value " + QByteArray::number(number) + '>' + QByteArray(500, 'v') + '"';
}

} // namespace

/// Tests the start of a node after its storage.db was damaged.
class TestDamagedFile : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void damagedFileIsRefusedThenRecoveredAndRepaired_data();
    void damagedFileIsRefusedThenRecoveredAndRepaired();
    void recoveredFileWithoutIdentityDoesNotStart();
    void oneDamagedSuperblockIsRepaired_data();
    void oneDamagedSuperblockIsRepaired();
    void tornEndIsRemoved_data();
    void tornEndIsRemoved();
    void tornEndIsLoggedEvenIfStartFails();
    void deletedLockIsReplaced();
    void deletedFileIsWrittenAgain();
    void cleanup() { m_cluster.reset(); }
    void truncatedFileIsWrittenAgain();

private:
    /// Starts \a nodes nodes and writes all keys. The file of \a victim will be damaged later.
    void start(int nodes, int victim);
    test::DaemonProcess &node() { return m_cluster->node(m_victim); }
    [[nodiscard]] QString file() const
    {
        return m_cluster->node(m_victim).dataDirectory() + QStringLiteral("/storage.db");
    }
    ExitResult run(const QStringList &arguments)
    {
        return test::runDaemon(arguments, m_cluster->directory());
    }
    ExitResult verify(const QString &path) { return run({QStringLiteral("verify"), path}); }
    /// Starts the victim. It must exit with \a code, log \a what and not change its file.
    void expectStartFails(int code, const QByteArray &what, const QList<QByteArray> &join = {});
    /// Checks that the log and `dynakvd verify` report the same position of the damage.
    void checkDamage(qint64 flipped);
    /// Kills the node and damages the only copy of its identity in the file.
    void loseIdentity();
    void recover(const char *mode);
    void checkFence();
    static void checkAllValues(const RestProbe &rest);
    /// Returns the victim's log since its last start.
    [[nodiscard]] QByteArray logOfStart() const
    {
        return m_cluster->node(m_victim).log().sliced(m_logRead);
    }
    void startAgain();

    std::unique_ptr<Cluster> m_cluster;
    int m_victim = 0;
    qsizetype m_logRead = 0;
};

void TestDamagedFile::start(int nodes, int victim)
{
    m_victim = victim;
    m_logRead = 0;
    m_cluster = std::make_unique<Cluster>(nodes);
    QVERIFY(m_cluster->start());
    for (int i = 0; i < kKeys; ++i)
        QVERIFY(m_cluster->rest(0).putValue(keyOf(i), valueOf(i)));
    QVERIFY(m_cluster->waitForValue(keyOf(kKeys - 1), valueOf(kKeys - 1)));
    for (int i = 0; i < nodes; ++i)
        checkAllValues(m_cluster->rest(i));
}

void TestDamagedFile::checkAllValues(const RestProbe &rest)
{
    for (int i = 0; i < kKeys; ++i) {
        QVERIFY2(test::waitUntil([&] { return rest.value(keyOf(i)) == valueOf(i); }, 30'000),
                 keyOf(i).constData());
    }
}

void TestDamagedFile::startAgain()
{
    m_logRead = node().log().size();
    QVERIFY(node().restart());
    QVERIFY(m_cluster->waitForAll());
}

void TestDamagedFile::expectStartFails(int code, const QByteArray &what,
                                       const QList<QByteArray> &join)
{
    m_logRead = node().log().size();
    const QByteArray before = test::sha256Of(file());
    QVERIFY(!node().start(join));
    QVERIFY2(node().exitCode() == code && logOfStart().contains(what), logOfStart().constData());
    QCOMPARE(test::sha256Of(file()), before);
}

void TestDamagedFile::checkDamage(qint64 flipped)
{
    static const QRegularExpression place(
        QStringLiteral("acknowledged data is damaged at byte (\\d+); .*; entries (\\d+) to (\\d+) "
                       "are missing, the next intact data is at byte (\\d+)"));
    const auto match = place.match(QString::fromUtf8(logOfStart()));
    QVERIFY2(match.hasMatch(), logOfStart().constData());
    const qint64 begin = match.captured(1).toLongLong();
    const qint64 end = match.captured(4).toLongLong();
    QVERIFY(begin < flipped && flipped < end);
    QVERIFY(match.captured(2).toLongLong() <= match.captured(3).toLongLong());

    const ExitResult text = verify(file());
    QCOMPARE(text.code, kExitBadData);
    QVERIFY2(text.out.contains("verdict    damaged") &&
                 text.out.contains("damage     byte " + QByteArray::number(begin) + ','),
             text.out.constData());
    const ExitResult json = run({QStringLiteral("verify"), QStringLiteral("--json"), file()});
    QCOMPARE(json.code, kExitBadData);
    const QJsonArray damages =
        QJsonDocument::fromJson(json.out).object().value(QLatin1String("damages")).toArray();
    QCOMPARE(damages.size(), 1);
    const QJsonValue damage = damages.first();
    QCOMPARE(damage[QLatin1String("section")].toString(), QStringLiteral("log"));
    QCOMPARE(damage[QLatin1String("offset")].toInteger(), begin);
    QCOMPARE(damage[QLatin1String("bytes")].toInteger(), end - begin);
    QCOMPARE(QString::number(damage[QLatin1String("first_missing")].toInteger()),
             match.captured(2));
    QCOMPARE(QString::number(damage[QLatin1String("last_missing")].toInteger()), match.captured(3));
}

void TestDamagedFile::recover(const char *mode)
{
    const QString recovered = m_cluster->directory() + QStringLiteral("/recovered.db");
    const QByteArray before = test::sha256Of(file());
    const QStringList arguments{QStringLiteral("recover"), QLatin1String(mode), file(), recovered};
    const ExitResult done = run(arguments);
    QVERIFY2(done.code == 0 && done.out.contains("written    " + recovered.toUtf8()),
             (done.out + done.err).constData());
    QCOMPARE(test::sha256Of(file()), before);
    QCOMPARE(verify(recovered).code, 0);
    QCOMPARE(run(arguments).code, kExitCannotCreate); // It must not replace an existing file.
    QVERIFY(QFile::rename(file(), m_cluster->directory() + QStringLiteral("/damaged.db")));
    QVERIFY(QFile::rename(recovered, file()));
}

/// Checks that the node refuses reads as long as no other member answers.
void TestDamagedFile::checkFence()
{
    const RestProbe rest = node().rest();
    const auto isFenced = [&rest] {
        return rest.get("/readyz").status == 503 && rest.get("/key/" + keyOf(0)).status == 503 &&
               rest.get("/v1/keys").status == 503 && !rest.putValue("new", "1") &&
               rest.del("/key/" + keyOf(0)).status == 503;
    };
    QVERIFY(isFenced());
    // Wait until a node with complete data would answer alone.
    QVERIFY(test::waitUntil(
        [&] { return !isFenced() || logOfStart().count(" is down\n") == m_cluster->size() - 1; },
        30'000));
    QVERIFY(isFenced());
    const QString detail = rest.get("/readyz").object().value(QLatin1String("detail")).toString();
    QVERIFY2(detail.contains(QLatin1String("its data file was damaged or cut")),
             qPrintable(detail));
}

void TestDamagedFile::damagedFileIsRefusedThenRecoveredAndRepaired_data()
{
    QTest::addColumn<QByteArray>("mode");
    QTest::newRow("prefix") << QByteArray("--prefix");
    QTest::newRow("salvage") << QByteArray("--salvage");
}

void TestDamagedFile::damagedFileIsRefusedThenRecoveredAndRepaired()
{
    QFETCH(const QByteArray, mode);
    start(3, 2);
    if (QTest::currentTestFailed())
        return;
    QCOMPARE(node().terminate(), 0);
    QVERIFY(m_cluster->rest(0).putValue("meanwhile", "1"));
    const qint64 flipped = test::readFile(file()).indexOf("<value 20>");
    QVERIFY(flipped > 0 && test::flipBitAt(file(), flipped));
    expectStartFails(kExitBadData, "dynakvd recover", {m_cluster->node(0).address().toString()});
    if (!QTest::currentTestFailed())
        checkDamage(flipped);
    if (!QTest::currentTestFailed())
        recover(mode.constData());
    if (QTest::currentTestFailed())
        return;

    m_cluster->node(0).pause();
    m_cluster->node(1).pause();
    m_logRead = node().log().size();
    QVERIFY(node().restart());
    checkFence();
    m_cluster->node(0).resume();
    m_cluster->node(1).resume();
    QVERIFY(m_cluster->waitForAll());
    checkAllValues(node().rest());
    QCOMPARE(node().rest().value("meanwhile"), QByteArray("1"));
    QCOMPARE(node().rest().get("/v1/stats").object().value(QLatin1String("keys")).toInt(),
             kKeys + 1);
    QVERIFY(node().log().contains("the data file was written by `dynakvd recover`"));
    QTRY_VERIFY_WITH_TIMEOUT(
        node().log().contains("repaired: compared with every member that is up"), 30'000);

    // The node has all data again, so it must start without the others.
    QCOMPARE(node().terminate(), 0);
    m_cluster->node(0).killHard();
    m_cluster->node(1).killHard();
    QVERIFY(node().restart());
    QVERIFY(m_cluster->waitForMembers({2}));
    checkAllValues(node().rest());
}

void TestDamagedFile::loseIdentity()
{
    const auto ownerOf = [this] {
        const ExitResult verified =
            run({QStringLiteral("verify"), QStringLiteral("--json"), file()});
        return QJsonDocument::fromJson(verified.out).object()[QLatin1String("node_id")];
    };
    // After a compaction, the identity is stored only in the first frame of the base, until the
    // node saves it again. That can happen at any time, so try several times.
    constexpr qint64 inFirstFrame = 2 * kSuperblockBytes + 60;
    for (int i = 0; i < 10; ++i) {
        const RestProbe rest = node().rest();
        const QByteArray job = rest.begin("POST", "/v1/admin/compact").finish().headers["location"];
        QVERIFY(test::waitUntil(
            [&] { return rest.get(job).object()[QLatin1String("state")] == QLatin1String("done"); },
            20'000));
        node().killHard();
        QVERIFY(ownerOf().isString());
        QVERIFY(test::flipBitAt(file(), inFirstFrame));
        if (ownerOf().isNull())
            return;
        QVERIFY(test::flipBitAt(file(), inFirstFrame));
        startAgain();
        if (QTest::currentTestFailed())
            return;
    }
    QFAIL("the node saved its identity again after each of ten compactions");
}

void TestDamagedFile::recoveredFileWithoutIdentityDoesNotStart()
{
    start(1, 0);
    if (QTest::currentTestFailed())
        return;
    loseIdentity();
    if (QTest::currentTestFailed())
        return;
    expectStartFails(kExitBadData, "dynakvd recover");
    recover("--salvage");
    if (QTest::currentTestFailed())
        return;
    expectStartFails(kExitUnsafe, "refused to found a new cluster");
    QVERIFY(logOfStart().contains("JOIN") && logOfStart().contains("dynakvd export"));

    // First solution: fill a new cluster with its keys.
    const QString keys = QStringLiteral("keys.ndjson");
    QCOMPARE(run({QStringLiteral("export"), file(), QStringLiteral("--output"), keys}).code, 0);
    test::DaemonProcess &restored = m_cluster->add();
    QVERIFY(restored.start());
    QVERIFY(m_cluster->waitForMembers({1}));
    QCOMPARE(test::runClient({QStringLiteral("import"), keys, QStringLiteral("--overwrite"),
                              QStringLiteral("--node"),
                              QString::fromLatin1(restored.address().toString())},
                             m_cluster->directory())
                 .code,
             0);
    checkAllValues(restored.rest());

    // Second solution: join a cluster as a new member, which keeps its data.
    QVERIFY(restored.rest().putValue("of-the-cluster", "1"));
    QVERIFY(node().start({restored.address().toString()}));
    QVERIFY(m_cluster->waitForAll());
    QCOMPARE(node().rest().value("of-the-cluster"), QByteArray("1"));
    checkAllValues(node().rest());
}

void TestDamagedFile::oneDamagedSuperblockIsRepaired_data()
{
    QTest::addColumn<qint64>("at");
    QTest::newRow("the first") << qint64{45};
    QTest::newRow("the second") << kSuperblockBytes + 3;
}

void TestDamagedFile::oneDamagedSuperblockIsRepaired()
{
    QFETCH(const qint64, at);
    start(1, 0);
    if (QTest::currentTestFailed())
        return;
    QCOMPARE(node().terminate(), 0);
    const QByteArray whole = test::readFile(file());
    QVERIFY(test::flipBitAt(file(), at));
    const ExitResult verified = verify(file());
    QCOMPARE(verified.code, kExitBadData);
    QVERIFY2(verified.out.contains("one of the two superblocks"), verified.out.constData());

    startAgain();
    QTRY_VERIFY2_WITH_TIMEOUT(logOfStart().contains("two superblocks is damaged"),
                              logOfStart().constData(), 30'000);
    QVERIFY(test::waitUntil([&] { return logOfStart().contains("jobs: compaction: "); }, 20'000));
    checkAllValues(node().rest());
    QCOMPARE(node().terminate(), 0);
    QCOMPARE(verify(file()).code, 0);
    startAgain();
    QVERIFY2(!logOfStart().contains("superblocks"), logOfStart().constData());
    checkAllValues(node().rest());
    QCOMPARE(node().terminate(), 0);

    // If both superblocks are damaged, the file cannot be read.
    QVERIFY(test::flipBitAt(file(), 45) && test::flipBitAt(file(), kSuperblockBytes + 45));
    expectStartFails(kExitBadData, "superblock");
    QCOMPARE(verify(file()).code, kExitBadData);
}

void TestDamagedFile::tornEndIsRemoved_data()
{
    QTest::addColumn<QByteArray>("appended");
    QTest::addColumn<qint64>("cut");
    QTest::newRow("garbage appended") << QByteArray(5000, 'g') << qint64{0};
    QTest::newRow("last frame truncated") << QByteArray() << qint64{8};
    QTest::newRow("truncated, then zeros and garbage appended")
        << QByteArray(4096, '\0') + QByteArray(512, 'g') << qint64{20};
}

void TestDamagedFile::tornEndIsRemoved()
{
    QFETCH(const QByteArray, appended);
    QFETCH(const qint64, cut);
    start(1, 0);
    if (QTest::currentTestFailed())
        return;
    QCOMPARE(node().terminate(), 0);
    const QByteArray whole = test::readFile(file());
    QVERIFY(test::writeFile(file(), whole.chopped(cut) + appended));
    // Only the last frame is lost. It is a seal, which consists of one header.
    constexpr qint64 sealBytes = 48;
    const qint64 end = whole.size() - (cut > 0 ? sealBytes : 0);
    QByteArray torn = (whole.chopped(cut) + appended).sliced(end);
    while (torn.endsWith('\0')) // Zeros at the end do not count.
        torn.chop(1);
    const ExitResult verified = verify(file());
    QCOMPARE(verified.code, kExitTorn);
    QVERIFY2(verified.out.contains("torn end   " + QByteArray::number(torn.size()) + " bytes"),
             verified.out.constData());

    startAgain();
    const QByteArray report = "ended with " + QByteArray::number(torn.size()) +
                              " bytes of an unfinished write; they were removed";
    QTRY_VERIFY2_WITH_TIMEOUT(logOfStart().contains(report), logOfStart().constData(), 30'000);
    checkAllValues(node().rest());
    QVERIFY(node().rest().putValue("more", "1"));
    QCOMPARE(node().terminate(), 0);
    QCOMPARE(verify(file()).code, 0);
    startAgain();
    QVERIFY2(!logOfStart().contains("warning"), logOfStart().constData());
    QCOMPARE(node().rest().value("more"), QByteArray("1"));
    checkAllValues(node().rest());
}

/// The failed start has already removed the torn end, so the next start cannot report it.
void TestDamagedFile::tornEndIsLoggedEvenIfStartFails()
{
    start(1, 0);
    if (QTest::currentTestFailed())
        return;
    QCOMPARE(node().terminate(), 0);
    // A node that had a secret must not start without one. That is noticed after its file was
    // opened.
    test::DaemonProcess &other = m_cluster->add();
    other.setOptions({QStringLiteral("--data-dir"), node().dataDirectory()});
    other.protect();
    QVERIFY(other.start());
    QCOMPARE(other.terminate(), 0);
    QVERIFY(test::writeFile(file(), test::readFile(file()) + QByteArray(5000, 'g')));
    QCOMPARE(verify(file()).code, 1);
    m_logRead = node().log().size();
    QVERIFY(!node().start());
    QVERIFY2(node().exitCode() == kExitUnsafe, logOfStart().constData());
    QCOMPARE(verify(file()).code, 0);
    QVERIFY2(logOfStart().contains("bytes of an unfinished write"), logOfStart().constData());
}

/// Somebody takes the lock of a running node for an old one and deletes it.
void TestDamagedFile::deletedLockIsReplaced()
{
#ifdef Q_OS_WIN
    QSKIP("Windows does not delete open files");
#endif
    start(1, 0);
    const QString lock = file() + QStringLiteral(".lock");
    QVERIFY(QFile::remove(lock));
    QTRY_VERIFY_WITH_TIMEOUT(QFile::exists(lock), 30'000);
    const ExitResult second = run({QString::fromUtf8(test::freeAddress().toString()),
                                   QStringLiteral("--data-dir"), node().dataDirectory()});
    QVERIFY(second.code != 0);
    QVERIFY2(second.err.contains("in use by another"), second.err.constData());
}

/// Somebody deletes the file of a running node. The node still has all data in memory.
void TestDamagedFile::deletedFileIsWrittenAgain()
{
#ifdef Q_OS_WIN
    QSKIP("Windows does not delete open files");
#endif
    start(1, 0);
    QVERIFY(QFile::remove(file()));
    QTRY_VERIFY_WITH_TIMEOUT(QFile::exists(file()), 30'000);
    QTRY_COMPARE_WITH_TIMEOUT(m_cluster->rest(0).get("/readyz").status, 200, 30'000);
    node().killHard();
    QVERIFY(node().restart());
    QVERIFY(m_cluster->waitForAll());
    for (int key = 0; key < kKeys; ++key)
        QCOMPARE(m_cluster->rest(0).get("/key/" + keyOf(key)).status, 200);
}

void TestDamagedFile::truncatedFileIsWrittenAgain()
{
    start(1, 0);
    QVERIFY(QFile::resize(file(), 0));
    const QByteArray healed = R"(storage_jobs_total{kind="healing",result="done"} 1)";
    QTRY_VERIFY_WITH_TIMEOUT(m_cluster->rest(0).get("/metrics").body.contains(healed), 30'000);
    node().killHard();
    QVERIFY(node().restart() && m_cluster->waitForAll());
    for (int key = 0; key < kKeys; ++key)
        QCOMPARE(m_cluster->rest(0).get("/key/" + keyOf(key)).status, 200);
}

QTEST_GUILESS_MAIN(TestDamagedFile)
#include "tst_damaged_file.moc"
