// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/state_saver.h"

#include <QTest>

using namespace dynakv::core;

namespace {

/// A saver. The test acts as its disk.
struct Bench
{
    StateSaver saver{PersistedState{.node = 1, .clusterId = 7}};
    qint64 nowMs = 1000;
    Effects out = {};

    [[nodiscard]] Turn turn() { return {{nowMs, 0}, out}; }
    /// Starts a save if one is due and returns it.
    std::optional<SaveState> save()
    {
        if (!saver.isDue(nowMs))
            return std::nullopt;
        saver.save(MemberTable(1), turn());
        return std::get<SaveState>(out.back());
    }
    bool answer(const SaveState &save, bool isSaved)
    {
        return saver.answered({save.revision, isSaved, false}, turn());
    }
};

} // namespace

class TestStateSaver : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void onlyChangesAreSaved()
    {
        Bench bench;
        QVERIFY(!bench.save());
        bench.saver.edit().watermark = 5;
        const auto save = bench.save();
        QVERIFY(save);
        QCOMPARE(save->state.watermark, 5U);
        QCOMPARE(bench.saver.storedRevision(), 0U);
        QVERIFY(bench.answer(*save, true));
        QCOMPARE(bench.saver.storedRevision(), save->revision);
        QCOMPARE(bench.saver.stored().watermark, 5U);
        QVERIFY(!bench.save());
    }

    void changeDuringSaveIsSavedAfterwards()
    {
        Bench bench;
        bench.saver.edit().watermark = 5;
        const auto first = bench.save();
        bench.saver.edit().watermark = 6;
        QVERIFY(!bench.save()); // One save is running.
        QVERIFY(bench.answer(*first, true));
        QCOMPARE(bench.saver.stored().watermark, 5U);
        const auto second = bench.save();
        QVERIFY(second);
        QCOMPARE(second->state.watermark, 6U);
        QVERIFY(!bench.answer(*first, true)); // An old answer is ignored.
        QVERIFY(bench.answer(*second, true));
    }

    void failedSaveIsRepeatedLater()
    {
        Bench bench;
        bench.saver.edit();
        const auto save = bench.save();
        QVERIFY(!bench.answer(*save, false));
        QCOMPARE(bench.saver.storedRevision(), 0U);
        QVERIFY(!bench.save());
        bench.nowMs += StateSaver::kRetryMs;
        QVERIFY(bench.save());
    }

    void memberStateIsSavedLater()
    {
        Bench bench;
        bench.saver.membersChanged(bench.nowMs);
        QVERIFY(!bench.save());
        bench.nowMs += StateSaver::kMembersMs;
        QVERIFY(bench.save());
    }
};

QTEST_APPLESS_MAIN(TestStateSaver)
#include "tst_state_saver.moc"
