// SPDX-License-Identifier: GPL-3.0-or-later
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

private:
    /// Sets the offset of the node's clock, for example "+1d".
    bool setClock(const QByteArray &offset);
    [[nodiscard]] QString clockFile() const
    {
        return m_directory.filePath(QStringLiteral("clock"));
    }
    /// Writes a value, and returns how many hours its date is ahead.
    [[nodiscard]] qint64 hoursAheadOfWrite();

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
    QString library;
    for (const QFileInfo &each : QDir(QStringLiteral("/usr/lib")).entryInfoList(QDir::Dirs)) {
        if (const QString path = each.filePath() + QLatin1String("/faketime/libfaketimeMT.so.1");
            QFile::exists(path))
            library = path;
    }
    if (library.isEmpty())
        QSKIP("libfaketime is not installed");
    QVERIFY(setClock("+1d"));
    qputenv("FAKETIME_TIMESTAMP_FILE", QFile::encodeName(clockFile()));
    qputenv("FAKETIME_NO_CACHE", "1");
    qputenv("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    qputenv("LD_PRELOAD", QFile::encodeName(library));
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

QTEST_GUILESS_MAIN(TestCorrectedClock)
#include "tst_corrected_clock.moc"
