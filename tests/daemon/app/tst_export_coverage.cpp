// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/tools/file_commands.h"

#include <QTest>

#include <vector>

using namespace dynakv;

class TestExportCoverage : public QObject
{
    Q_OBJECT

private:
    /// Returns the state of one of five voters of all partitions.
    static core::PersistedState voter(core::NodeId id)
    {
        core::PersistedState state{.node = id, .caughtUpOnce = true};
        state.layout.step = 1;
        state.layout.groups.fill({{1, 2, 3, 4, 5}}, core::kPartitionCount);
        return state;
    }
    static QByteArray verdictOf(const std::vector<core::PersistedState> &states,
                                const std::vector<qint64> &timesMs = {0})
    {
        const auto warnings = tools::checkCoverage(states, timesMs);
        return warnings ? warnings->join('\n') : QByteArray("refused");
    }

private Q_SLOTS:
    void filesMustOverlapEveryMajority()
    {
        QVERIFY(verdictOf({voter(1), voter(2)}).contains("too few copies of 256"));
        QCOMPARE(verdictOf({voter(1), voter(2), voter(3)}), "");
    }

    void incompleteFilesDoNotCount()
    {
        core::PersistedState lacking = voter(3);
        lacking.mayLack = true;
        core::PersistedState joining{.node = 6};
        joining.members.resize(6);
        QCOMPARE(verdictOf({lacking}), "refused");
        QCOMPARE(verdictOf({joining}), "refused");
        QVERIFY(verdictOf({voter(1), voter(2), lacking, joining}).contains("too few copies"));
    }

    void anyFileOfSmallClusterIsEnough()
    {
        core::PersistedState salvaged{.node = 1, .mayLack = true};
        salvaged.members.resize(3);
        QCOMPARE(verdictOf({salvaged}), "");
    }

    void oldFileCausesWarning()
    {
        QVERIFY(verdictOf({voter(1), voter(2), voter(3)}, {0, 1, 3'600'001}).contains("an hour"));
    }
};

QTEST_GUILESS_MAIN(TestExportCoverage)
#include "tst_export_coverage.moc"
