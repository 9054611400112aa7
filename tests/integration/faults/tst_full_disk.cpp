// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/own_namespaces.h"
#include "tests/support/small_disk.h"

#include <QFile>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::HttpResult;

namespace {

constexpr qint64 kDiskBytes = qint64{48} << 20;
constexpr qint64 kBallastBytes = qint64{24} << 20;
constexpr int kExitIo = 74;

/// Returns the value of key \a number. Each key has a different value.
QByteArray valueOf(int number, qsizetype bytes)
{
    return QByteArray::number(number) + ':' +
           QByteArray(bytes, static_cast<char>('a' + number % 26));
}

QByteArray keyOf(int number)
{
    return "k" + QByteArray::number(number);
}

} // namespace

/// Tests a node with its data on a small disk, which the test fills.
class TestFullDisk : public QObject
{
    Q_OBJECT

public:
    explicit TestFullDisk(QString setupError)
        : m_setupError(std::move(setupError))
    {
    }

private Q_SLOTS:
    void init();
    void cleanup();
    void deletesMakeWritesPossibleAgain();
    void acknowledgedWritesSurviveAndWritesResume();
    void fullNodeCanBeBackedUp();
    void nodeStartsOnAFullDisk();
    void nodeKilledOnFullDiskKeepsItsData();
    void tornFileIsRepairedOnAFullDisk();
    void fileIsCompactedBeforeDiskIsFull();

private:
    [[nodiscard]] test::RestProbe rest() const { return m_cluster->rest(0); }
    test::DaemonProcess &node() { return m_cluster->node(0); }
    [[nodiscard]] QString file() const
    {
        return m_cluster->node(0).dataDirectory() + QStringLiteral("/storage.db");
    }
    /// Puts values until the node refuses them, fills the rest of the disk as another program
    /// would, and deletes unknown keys until even their tombstones do not fit.
    void fill();
    [[nodiscard]] bool isWritable() const;
    bool put(qsizetype bytes);
    void expectDiskFull(const HttpResult &answer);
    /// Checks that the node has all acknowledged values and no other keys.
    void checkAllValues();
    /// Returns false if the node refuses requests because it has no space to save its state.
    [[nodiscard]] bool isServing() const;
    void expectStartFails(const QByteArray &why);

    QString m_setupError;
    std::unique_ptr<Cluster> m_cluster;
    std::unique_ptr<test::SmallDisk> m_disk;
    std::map<int, qsizetype> m_acknowledged; ///< Acknowledged keys and the sizes of their values.
    qint64 m_acknowledgedBytes = 0;
    int m_lastKey = 0;
    qint64 m_ballastBytes = 0;
};

void TestFullDisk::init()
{
    if (!m_setupError.isEmpty())
        QSKIP(qPrintable(m_setupError));
    m_acknowledged.clear();
    m_acknowledgedBytes = 0;
    m_ballastBytes = kBallastBytes;
    m_cluster = std::make_unique<Cluster>(1);
    m_disk = std::make_unique<test::SmallDisk>(node().dataDirectory(), kDiskBytes);
    if (!m_disk->isMounted())
        QSKIP("this user may not mount a file system in memory");
}

void TestFullDisk::cleanup()
{
    if (m_cluster)
        node().killHard();
    m_disk.reset();
    m_cluster.reset();
}

bool TestFullDisk::put(qsizetype bytes)
{
    const int number = ++m_lastKey;
    const HttpResult answer =
        rest().put("/key/" + keyOf(number), "{\"value\":\"" + valueOf(number, bytes) + "\"}");
    if (answer.status == 200) {
        m_acknowledged[number] = bytes;
        m_acknowledgedBytes += bytes;
        return true;
    }
    expectDiskFull(answer);
    return false;
}

void TestFullDisk::expectDiskFull(const HttpResult &answer)
{
    QCOMPARE(answer.status, 503);
    QVERIFY(answer.headers.contains("retry-after"));
    QCOMPARE(answer.object().value(QLatin1String("code")).toString(), QStringLiteral("full"));
    const QString detail = answer.object().value(QLatin1String("detail")).toString();
    QVERIFY2(detail.contains(QLatin1String("the disk is full")), qPrintable(detail));
}

void TestFullDisk::fill()
{
    while (put(200'000)) {
    }
    const auto isIdle = [this] {
        return rest().get("/metrics").body.contains("\ndynakv_storage_jobs_running 0\n");
    };
    const auto isFilled = [&, this] {
        for (const int bytes : {1000, 100, 10}) {
            HttpResult deleted;
            do {
                m_ballastBytes = m_disk->fillUp();
                const QByteArray key = QByteArray::number(++m_lastKey).rightJustified(bytes, '0');
                deleted = rest().del("/key/" + key);
            } while (deleted.status == 200);
            expectDiskFull(deleted);
        }
        // A compaction frees the old file only at its very end, after it has renamed the new one.
        return isIdle() && m_disk->freeBytes() < 4096 * 4;
    };
    QVERIFY(test::waitUntil([&] { return isIdle() && isFilled(); }, 60'000));
}

bool TestFullDisk::isWritable() const
{
    return rest().get("/metrics").body.contains("\ndynakv_takes_writes 1\n");
}

void TestFullDisk::checkAllValues()
{
    for (const auto &[number, bytes] : m_acknowledged) {
        const QByteArray wanted = '"' + valueOf(number, bytes) + '"';
        QVERIFY2(rest().value(keyOf(number)) == wanted, keyOf(number).constData());
    }
    const auto stats = rest().get("/v1/stats").object();
    QCOMPARE(stats.value(QLatin1String("keys")).toInt(), static_cast<int>(m_acknowledged.size()));
}

bool TestFullDisk::isServing() const
{
    // A node that serves also reports the full disk. Only a refused commit keeps it from serving.
    const auto isDecided = [this] {
        const QByteArray metrics = rest().get("/metrics").body;
        return metrics.contains("\ndynakv_ready 1\n") ||
               (!metrics.isEmpty() &&
                !metrics.contains("storage_commits_total{result=\"no_space\"} 0\n"));
    };
    return test::waitUntil(isDecided, 20'000) &&
           rest().get("/metrics").body.contains("\ndynakv_ready 1\n");
}

void TestFullDisk::expectStartFails(const QByteArray &why)
{
    QVERIFY(!node().restart());
    QCOMPARE(node().exitCode(), kExitIo);
    const QByteArray lastLine = node().log().split('\n').value(node().log().count('\n') - 1);
    QVERIFY2(lastLine.contains(why) && lastLine.contains("No space left"), lastLine.constData());
}

void TestFullDisk::deletesMakeWritesPossibleAgain()
{
    QVERIFY(m_cluster->start());
    QVERIFY(rest().isReady() && isWritable());
    while (put(1'000'000)) {
    }
    QVERIFY(m_acknowledged.size() > 10);
    QVERIFY(test::waitUntil([this] { return !isWritable(); }, 20'000));
    const HttpResult readiness = rest().get("/readyz");
    QCOMPARE(readiness.status, 503);
    QCOMPARE(readiness.object().value(QLatin1String("code")).toString(),
             QStringLiteral("read_only"));
    checkAllValues();

    while (m_acknowledged.size() > 2) {
        QCOMPARE(rest().del("/key/" + keyOf(m_acknowledged.begin()->first)).status, 200);
        m_acknowledged.erase(m_acknowledged.begin());
    }
    QVERIFY(test::waitUntil([this] { return rest().isReady() && isWritable(); }, 30'000));
    for (int i = 0; i < 10; ++i)
        QVERIFY(put(1'000'000));
    checkAllValues();
}

void TestFullDisk::acknowledgedWritesSurviveAndWritesResume()
{
    QVERIFY(m_disk->setBallast(kBallastBytes));
    QVERIFY(m_cluster->start());
    fill();
    if (QTest::currentTestFailed())
        return;
    QVERIFY(m_acknowledged.size() > 20);
    // A tombstone is smaller than the smallest value, so one or two deletes may still succeed.
    constexpr int kDeletesMax = 10;
    HttpResult deleted = rest().del("/key/" + keyOf(1));
    for (int number = 1; deleted.status == 200 && number < kDeletesMax; ++number) {
        m_acknowledged.erase(number);
        deleted = rest().del("/key/" + keyOf(number + 1));
    }
    expectDiskFull(deleted);
    checkAllValues(); // It must still answer reads.

    QVERIFY(m_disk->setBallast(0));
    QVERIFY(test::waitUntil([this] { return put(100'000); }, 20'000));
    QCOMPARE(rest().del("/key/" + keyOf(m_acknowledged.begin()->first)).status, 200);
    m_acknowledged.erase(m_acknowledged.begin());
    checkAllValues();
    QVERIFY(test::waitUntil([this] { return node().log().contains("has space again"); }, 30'000));
    QCOMPARE(node().log().count("node: the disk is full"), 1);
    QCOMPARE(node().terminate(), 0);
    QVERIFY(node().restart() && m_cluster->waitForAll());
    checkAllValues();
}

void TestFullDisk::fullNodeCanBeBackedUp()
{
    QVERIFY(m_cluster->start());
    fill();
    const QString directory = m_cluster->directory();
    const QString backup = QStringLiteral("full.db");
    const test::ExitResult saved =
        test::runClient({QStringLiteral("backup"), backup, QStringLiteral("--node"),
                         QString::fromLatin1(node().address().toString())},
                        directory, {}, 60'000);
    QVERIFY2(saved.code == 0 &&
                 saved.err.contains("saved " + QByteArray::number(m_acknowledged.size()) + ' '),
             saved.err.constData());
}

void TestFullDisk::nodeStartsOnAFullDisk()
{
    QVERIFY(m_disk->setBallast(kBallastBytes));
    QVERIFY(m_cluster->start());
    for (int start = 0; start < 2; ++start) {
        fill();
        QVERIFY(!m_acknowledged.empty());
        node().killHard();
        QVERIFY(node().restart());
        const QByteArray path = "/key/" + keyOf(m_acknowledged.begin()->first);
        QVERIFY(test::waitUntil([&] { return rest().get(path).status == 200; }, 20'000));
        checkAllValues();
    }
}

void TestFullDisk::nodeKilledOnFullDiskKeepsItsData()
{
    QVERIFY(m_disk->setBallast(kBallastBytes));
    QVERIFY(m_cluster->start());
    QVERIFY(QFile::resize(file() + QStringLiteral(".spare"), 0)); // As after many such starts.
    fill();
    if (QTest::currentTestFailed())
        return;
    node().killHard();
    expectStartFails("cannot record this start in the data file");

    // Leave space for a few starts. Then a start cannot save its state, or only a part of it.
    QVERIFY(m_disk->setBallast(m_ballastBytes - 4096));
    int starts = 0;
    for (; starts < 100 && node().restart() && isServing(); ++starts) {
        if (starts % 8 == 0)
            checkAllValues();
        node().killHard();
        const test::ExitResult verified =
            test::runDaemon({QStringLiteral("verify"), file()}, m_cluster->directory());
        QVERIFY2(verified.code == 0 || verified.code == 1, verified.out.constData());
    }
    qInfo("%d starts found space", starts);
    QVERIFY(starts > 0 && starts < 100);
    QVERIFY(m_disk->setBallast(0));
    if (!node().isRunning())
        QVERIFY(node().restart());
    QVERIFY(m_cluster->waitForAll());
    checkAllValues();
    // A node that kept running measures the free space once a second.
    QVERIFY(test::waitUntil([this] { return put(100'000); }, 20'000));
}

void TestFullDisk::tornFileIsRepairedOnAFullDisk()
{
    constexpr qint64 kTornBytes = 300'000;
    QVERIFY(m_disk->setBallast(kBallastBytes));
    QVERIFY(m_cluster->start());
    while (m_acknowledged.size() < 20 && put(20'000)) {
    }
    QCOMPARE(m_acknowledged.size(), std::size_t{20});
    node().killHard();
    // Append garbage, as if the power was cut during a write. Other files fill the rest of the
    // disk.
    QFile torn(file());
    QVERIFY(torn.open(QIODevice::Append | QIODevice::Unbuffered));
    QCOMPARE(torn.write(QByteArray(kTornBytes, 'g')), kTornBytes);
    torn.close();
    QVERIFY(m_disk->setBallast(kBallastBytes + m_disk->freeBytes() - 100'000));

    QVERIFY(node().restart());
    QVERIFY(test::waitUntil([this] { return rest().get("/v1/stats").status == 200; }, 20'000));
    checkAllValues();
    QCOMPARE(node().log().count("bytes of an unfinished write; they were removed"), 1);
}

void TestFullDisk::fileIsCompactedBeforeDiskIsFull()
{
    QVERIFY(m_cluster->start());
    const QByteArray body = "{\"value\":\"" + QByteArray(200'000, 'v') + "\"}";
    qint64 written = 0;
    while (written < 2 * kDiskBytes) {
        for (int i = 0; i < 75; ++i, written += body.size())
            QCOMPARE(rest().put("/key/same?durability=os", body).status, 200);
        // Measure the disk itself, because `bytes` in /v1/stats is updated too slowly for this
        // test.
        QVERIFY(test::waitUntil([&] { return m_disk->freeBytes() > kDiskBytes / 4 * 3; }, 20'000));
    }
    QCOMPARE(rest().value("same").size(), 200'002);
}

int main(int argc, char **argv)
{
    const QString setupError = test::isolateMounts();
    const QCoreApplication app(argc, argv);
    TestFullDisk test(setupError);
    return QTest::qExec(&test, argc, argv);
}

#include "tst_full_disk.moc"
