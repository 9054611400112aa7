// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/storage/crash_sweep.h"

#include <QElapsedTimer>
#include <QLoggingCategory>
#include <QTest>

using namespace dynakv;
using namespace dynakv::test;

/// Checks that no acknowledged data is lost after crashes, failed calls and damage at any point of
/// a workload. DYNAKV_CRASH_SEEDS sets the number of random workloads.
class TestCrash : public QObject
{
    Q_OBJECT

private:
    void checkAndCount(const CrashSweep &sweep)
    {
        m_recoveries += sweep.recoveries();
        m_repairs += sweep.repairs();
        m_nested += sweep.nestedRecoveries();
        m_swaps += sweep.swaps();
        m_distinct.insert(sweep.distinctImages().begin(), sweep.distinctImages().end());
        for (const QByteArray &violation : sweep.violations())
            qWarning("%s", violation.constData());
        QVERIFY(sweep.violations().empty());
    }

    /// Returns the number of random disk images for each crash. DYNAKV_CRASH_ROUNDS reduces it for
    /// a quick run.
    static int rounds(int normal)
    {
        bool isGiven = false;
        const int given = qEnvironmentVariableIntValue("DYNAKV_CRASH_ROUNDS", &isGiven);
        return isGiven ? given : normal;
    }

    static int seeds()
    {
        const int given = qEnvironmentVariableIntValue("DYNAKV_CRASH_SEEDS");
        return given > 0 ? given : kSeeds;
    }

    /// Returns 1 if every call has to fail in its turn. A quick run does that for `sync` only.
    static int failEvery(core::Durability durability)
    {
        const bool isLongRun = seeds() > kSeeds;
        return rounds(0) != 0 ? 5 : isLongRun || durability == core::Durability::Sync ? 1 : 4;
    }

    static void addModes()
    {
        QTest::addColumn<core::Durability>("durability");
        QTest::newRow("sync") << core::Durability::Sync;
        if (rounds(0) != 0)
            return;
        QTest::newRow("interval") << core::Durability::Interval;
        QTest::newRow("os") << core::Durability::Os;
    }

    static constexpr int kSeeds = 25;

    qint64 m_recoveries = 0;
    qint64 m_repairs = 0;
    qint64 m_nested = 0;
    qint64 m_swaps = 0;
    std::unordered_set<quint64> m_distinct;

private Q_SLOTS:
    void initTestCase()
    {
        // The many simulated errors would fill the log.
        QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.*=false"));
    }

    void powerCutLosesNoSyncedData_data() { addModes(); }
    void powerCutLosesNoSyncedData()
    {
        QFETCH(core::Durability, durability);
        CrashSweep sweep(scriptedWorkload(), {.durability = durability, .rounds = rounds(30)});
        sweep.cutPowerAtEveryCall();
        checkAndCount(sweep);
        QVERIFY(sweep.repairs() > 50);
        QVERIFY(sweep.nestedRecoveries() > 0);
    }

    void failedCallLeavesACorrectFile_data() { addModes(); }
    void failedCallLeavesACorrectFile()
    {
        QFETCH(core::Durability, durability);
        CrashSweep sweep(
            scriptedWorkload(),
            {.durability = durability, .rounds = rounds(10), .failEvery = failEvery(durability)});
        sweep.failEveryCall();
        checkAndCount(sweep);
    }

    void damagedSyncedDataIsReported()
    {
        CrashSweep sweep(scriptedWorkload(), {});
        sweep.damageEveryByte();
        checkAndCount(sweep);
    }

    void damagedRewriteDoesNotReplaceTheFile()
    {
        CrashSweep sweep(scriptedWorkload(), {});
        sweep.damageEveryRewriteWrite();
        checkAndCount(sweep);
        QVERIFY(sweep.recoveries() > 20);
    }

    void randomWorkloadsSurvivePowerCuts_data()
    {
        QTest::addColumn<quint64>("seed");
        for (int seed = 1; seed <= seeds(); ++seed)
            QTest::addRow("seed %d", seed) << static_cast<quint64>(seed);
    }

    void randomWorkloadsSurvivePowerCuts()
    {
        QFETCH(quint64, seed);
        for (const auto durability : {core::Durability::Sync, core::Durability::Interval}) {
            CrashSweep sweep(randomWorkload(seed, 16),
                             {.durability = durability, .seed = seed, .rounds = rounds(30)});
            sweep.cutPowerAtEveryCall();
            checkAndCount(sweep);
        }
    }

    void cleanupTestCase()
    {
        qInfo(
            "%lld recoveries of %zu distinct disk images, %lld with a repair, %lld inside another; "
            "%lld files swapped in",
            m_recoveries, m_distinct.size(), m_repairs, m_nested, m_swaps);
        QVERIFY(m_swaps > 0);
        // A complete run covers this many images, a single test function does not.
        if (m_distinct.size() > 25'000 && seeds() >= kSeeds)
            QVERIFY(m_distinct.size() >= 50'000);
    }
};

QTEST_APPLESS_MAIN(TestCrash)
#include "tst_crash.moc"
