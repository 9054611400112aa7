// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/file_system.h"
#include "tests/support/cluster_fixture.h"

#include <QDateTime>
#include <QDir>
#include <QSaveFile>
#include <QTest>

#include <memory>

using namespace dynakv;
using test::Cluster;

/// Tests a real node whose wall clock was a day fast, and was then set right. Needs libfaketime.
class TestCorrectedClock : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void cleanup() { m_cluster.reset(); }
    void valuesExpireByRealTime();
    void datesFollowRealTime();
    void tokenExpiresByClockOfCluster_data();
    void tokenExpiresByClockOfCluster();
    void exportOnFastClockSaysWhatItLeavesOut();
    void importIgnoresStepOfItsOwnClock();

private:
    /// Sets the offset of the node's clock, for example "+1d".
    bool setClock(const QByteArray &offset);
    [[nodiscard]] QString clockFile() const
    {
        return m_directory.filePath(QStringLiteral("clock"));
    }
    /// Writes a value, and returns how many hours its date is ahead.
    [[nodiscard]] qint64 hoursAheadOfWrite();

    /// Returns the environment for a program whose clock is a day fast.
    [[nodiscard]] QMap<QString, QString> fastClock() const
    {
        return {{QStringLiteral("LD_PRELOAD"), m_library},
                {QStringLiteral("FAKETIME"), QStringLiteral("+1d")}};
    }

    QString m_library;
    QTemporaryDir m_directory;
    std::unique_ptr<Cluster> m_cluster;
};

bool TestCorrectedClock::setClock(const QByteArray &offset)
{
    QSaveFile file(clockFile());
    return file.open(QIODevice::WriteOnly) && file.write(offset + '\n') > 0 && file.commit();
}

qint64 TestCorrectedClock::hoursAheadOfWrite()
{
    if (!m_cluster->rest(0).putValue("dated", "1"))
        return -1;
    const QJsonValue date =
        m_cluster->rest(0).get("/key/dated?meta=true").object().value(u"updated_at");
    const QDateTime written = QDateTime::fromString(date.toString(), Qt::ISODateWithMs);
    return written.isValid() ? (QDateTime::currentDateTimeUtc().secsTo(written) + 1800) / 3600 : -1;
}

void TestCorrectedClock::init()
{
    for (const QFileInfo &each : QDir(QStringLiteral("/usr/lib")).entryInfoList(QDir::Dirs)) {
        if (const QString path = each.filePath() + QLatin1String("/faketime/libfaketimeMT.so.1");
            QFile::exists(path))
            m_library = path;
    }
    if (m_library.isEmpty())
        QSKIP("libfaketime is not installed");
    QVERIFY(setClock("+1d"));
    qputenv("FAKETIME_TIMESTAMP_FILE", QFile::encodeName(clockFile()));
    qputenv("FAKETIME_NO_CACHE", "1");
    qputenv("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    qputenv("LD_PRELOAD", QFile::encodeName(m_library));
    m_cluster = std::make_unique<Cluster>(1); // Its node keeps the environment of this moment.
    qunsetenv("LD_PRELOAD");
    QVERIFY(m_cluster->start());
    QCOMPARE(hoursAheadOfWrite(), 24);
    QVERIFY(setClock("+0"));
}

void TestCorrectedClock::valuesExpireByRealTime()
{
    QCOMPARE(m_cluster->rest(0).put("/key/short?ttl=1", R"({"value":1})").status, 200);
    QTRY_COMPARE_WITH_TIMEOUT(m_cluster->rest(0).get("/key/short").status, 404, 30'000);
}

void TestCorrectedClock::datesFollowRealTime()
{
    QTRY_COMPARE_WITH_TIMEOUT(hoursAheadOfWrite(), 0, 30'000);
}

void TestCorrectedClock::tokenExpiresByClockOfCluster_data()
{
    QTest::addColumn<bool>("isReady");
    QTest::newRow("ready") << true;
    QTest::newRow("not by that of a waiting node") << false;
}

void TestCorrectedClock::tokenExpiresByClockOfCluster()
{
    QFETCH(const bool, isReady);
    QFile::remove(m_directory.filePath(QStringLiteral("t.access")));
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(isReady ? cluster.start() : cluster.node(0).start({"127.0.0.1:1"}));
    QVERIFY(base::writeFile(base::realFileSystem(), m_directory.filePath(QStringLiteral("secret")),
                            test::kTestSecret));
    const QString line =
        QStringLiteral("token t.access --write-all --expires 1h --access-file secret --node ");
    const test::ExitResult made =
        test::runClient((line + QLatin1String(cluster.node(0).address().toString())).split(u' '),
                        m_directory.path(), fastClock());
    QVERIFY2(made.code == 0, made.err.constData());
    const QString text = QString::fromUtf8(made.out + made.err);
    const QDateTime until = QDateTime::fromString(
        text.section(QLatin1String("valid until "), 1).section(QLatin1String(". "), 0, 0),
        Qt::ISODateWithMs);
    QCOMPARE((QDateTime::currentDateTimeUtc().secsTo(until) + 1800) / 3600, isReady ? 1 : 25);
}

void TestCorrectedClock::exportOnFastClockSaysWhatItLeavesOut()
{
    QTRY_COMPARE_WITH_TIMEOUT(hoursAheadOfWrite(), 0, 30'000);
    QCOMPARE(m_cluster->rest(0).put("/key/hour?ttl=3600", R"({"value":1})").status, 200);
    QVERIFY(QFile::copy(m_cluster->node(0).dataDirectory() + QStringLiteral("/storage.db"),
                        m_directory.filePath(QStringLiteral("b.db"))));
    const test::ExitResult exported = test::runDaemon(
        {QStringLiteral("export"), QStringLiteral("b.db")}, m_directory.path(), fastClock());
    QVERIFY2(exported.err.contains("expired values left out: 1;"), exported.err.constData());
}

void TestCorrectedClock::importIgnoresStepOfItsOwnClock()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    const QString line = QStringLiteral("import - --overwrite --node ") +
                         QLatin1String(cluster.node(0).address().toString());
    qputenv("LD_PRELOAD", QFile::encodeName(m_library));
    const auto command = test::startClient(line.split(u' '), m_directory.path());
    qunsetenv("LD_PRELOAD");
    const QByteArray expiry =
        QDateTime::currentDateTimeUtc().addSecs(3600).toString(Qt::ISODate).toLatin1();
    for (const QByteArray &key : QByteArrayList{"before", "after"}) {
        command->write(R"({"key":")" + key + R"(","value":1,"expires_at":")" + expiry + "\"}\n");
        QTRY_COMPARE_WITH_TIMEOUT(cluster.rest(0).value(key), "1", 30'000);
        QVERIFY(setClock("+1d"));
    }
    command->closeWriteChannel();
    QVERIFY(command->waitForFinished());
}

QTEST_GUILESS_MAIN(TestCorrectedClock)
#include "tst_corrected_clock.moc"
