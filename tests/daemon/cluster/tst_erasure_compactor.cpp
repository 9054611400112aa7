// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/erasure_compactor.h"
#include "tests/daemon/rest/fake_file_keeper.h"

#include <QTest>

using namespace dynakv;
using core::CompactionReply;

class TestErasureCompactor : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void eachErasureWaitsForItsOwnCompaction()
    {
        test::FakeFileKeeper file;
        cluster::ErasureCompactor compactor(&file, {});
        const auto setState = [&file](storage::StorageJob::State state, const char *detail = "") {
            storage::StorageJob job = file.jobs().front();
            job.state = state;
            job.detail = detail;
            file.setJob(job);
        };
        QVERIFY(compactor.proceed({1}) == CompactionReply{1});
        setState(storage::StorageJob::State::Running);
        QVERIFY(compactor.proceed({1}) == CompactionReply{1});
        setState(storage::StorageJob::State::Done);
        QVERIFY(compactor.proceed({1}) == (CompactionReply{1, true}));
        QCOMPARE(file.jobs().size(), 1U);

        QVERIFY(compactor.proceed({2}) == CompactionReply{2});
        setState(storage::StorageJob::State::Failed, "no space");
        QVERIFY(compactor.proceed({2}) == (CompactionReply{2, true, "no space"}));
    }

    void runningJobDelaysAndOtherRefusalsFail()
    {
        test::FakeFileKeeper file;
        cluster::ErasureCompactor compactor(&file, {});
        file.refuseWith({base::ErrorCode::Conflict, "a compaction is already running"});
        QVERIFY(compactor.proceed({1}) == CompactionReply{1});
        file.setStatus({.isJobStuck = true});
        QVERIFY(!compactor.proceed({1}).fault.isEmpty());
        file.setStatus({});
        file.refuseWith({base::ErrorCode::NoSpace, "the disk is full"});
        QVERIFY(compactor.proceed({1}) == (CompactionReply{1, true, "the disk is full"}));
    }

    void otherFilesAreReadOnceForEachErasure()
    {
        QByteArrayList names;
        cluster::ErasureCompactor compactor(nullptr, [&names](const core::ErasedKeys &keys) {
            names += keys.name;
            return keys.isPrefix ? base::Error{base::ErrorCode::Io, "broken"}
                                 : base::Result<void>();
        });
        for (int round = 0; round < 2; ++round) {
            QVERIFY(compactor.proceed({1, {"a"}}) == (CompactionReply{1, true}));
            QVERIFY(compactor.proceed({2, {"b/", true}}) == (CompactionReply{2, true, "broken"}));
        }
        QCOMPARE(names.join(' '), "a b/");
    }

    void nodeWithoutFileHasNothingToDo()
    {
        QVERIFY(cluster::ErasureCompactor(nullptr, {}).proceed({1}) == (CompactionReply{1, true}));
    }
};

QTEST_APPLESS_MAIN(TestErasureCompactor)
#include "tst_erasure_compactor.moc"
