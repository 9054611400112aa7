// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/recovery/file_walk.h"
#include "daemon/storage/recovery/rescue.h"
#include "daemon/storage/storage_engine.h"
#include "tests/support/sim_disk.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::storage;
using dynakv::test::DiskImage;
using dynakv::test::SimDisk;

namespace {

const QString kDirectory = QStringLiteral("/data");
const QString kFile = QStringLiteral("/data/storage.db");
const QString kAside = QStringLiteral("/data/aside-7.db");

FileIdentity identity()
{
    return {QByteArray("0123456789abcdef"), 1};
}

/// Returns the data directory of a stopped node, with a copy of the data file and an unfinished
/// file.
DiskImage makeDirectory()
{
    SimDisk disk;
    {
        table::Table table;
        StorageEngine engine(disk, table, {core::Durability::Sync, {}, 4096});
        if (!engine.open(kDirectory, identity()))
            return {};
        CommitRequest request;
        request.records.push_back({"key", core::RecordKind::Value, {1, 1}, 0, {}, {}, "value"});
        request.metas["state"] = "7";
        engine.commit({request});
    }
    DiskImage image = disk.liveImage();
    image.files[kFile + QStringLiteral(".old")] = "a copy";
    image.files[kFile + QStringLiteral(".new")] = "a draft";
    return image;
}

base::Result<QString> nameForNodeSeven(const Metas &metas)
{
    const auto state = metas.find("state");
    if (state == metas.end() || state->second != "7")
        return base::Error{base::ErrorCode::Conflict, "not this one"};
    return QStringLiteral("aside-7");
}

base::Result<QString> setAside(SimDisk &disk)
{
    return setFileAside(disk, kDirectory, nameForNodeSeven);
}

/// Returns whether a node that starts on \a image creates a new, empty file.
bool startsEmpty(const DiskImage &image)
{
    SimDisk disk(image);
    table::Table table;
    StorageEngine engine(disk, table, {core::Durability::Sync, {}, 4096});
    const auto report = engine.open(kDirectory, {QByteArray("fedcba9876543210"), 2});
    return report && report->isNew && table.recordCount() == 0 && engine.metas().empty();
}

} // namespace

class TestSetAside : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void fileIsRenamedWithItsCopies();
    void existingFilesAreNotReplaced();
    void refusedRenameChangesNothing();
    void damagedFileIsRenamed();
    void powerCutLeavesTheFileUnderOneName();
    void renameCanBeRepeatedAfterAnyError_data();
    void renameCanBeRepeatedAfterAnyError();
};

void TestSetAside::fileIsRenamedWithItsCopies()
{
    const DiskImage before = makeDirectory();
    SimDisk disk(before);
    const auto path = setAside(disk);
    QVERIFY2(path, path ? "" : path.error().message.constData());
    QCOMPARE(*path, kAside);
    const DiskImage after = disk.liveImage();
    QCOMPARE(after.files.at(kAside), before.files.at(kFile));
    QCOMPARE(after.files.at(kAside + QStringLiteral(".old")), QByteArray("a copy"));
    QVERIFY(!after.files.contains(kFile));
    QVERIFY(!after.files.contains(kFile + QStringLiteral(".old")));
    QVERIFY(startsEmpty(after));
    // The second time there is no file left to rename.
    const auto again = setAside(disk);
    QVERIFY(!again && again.error().code == base::ErrorCode::NotFound);
}

void TestSetAside::existingFilesAreNotReplaced()
{
    DiskImage image = makeDirectory();
    image.files[kAside] = "older";
    image.files[QStringLiteral("/data/aside-7-2.db.old")] = "older too";
    SimDisk disk(image);
    const auto path = setAside(disk);
    QVERIFY(path);
    QCOMPARE(*path, QStringLiteral("/data/aside-7-3.db"));
    const DiskImage after = disk.liveImage();
    QCOMPARE(after.files.at(kAside), QByteArray("older"));
    QCOMPARE(after.files.at(QStringLiteral("/data/aside-7-2.db.old")), QByteArray("older too"));
    QCOMPARE(after.files.at(*path), image.files.at(kFile));
}

void TestSetAside::refusedRenameChangesNothing()
{
    const DiskImage before = makeDirectory();
    SimDisk disk(before);
    const auto refused = setFileAside(disk, kDirectory, [](const Metas &) {
        return base::Result<QString>(base::Error{base::ErrorCode::Conflict, "why"});
    });
    QVERIFY(!refused && refused.error().message == "why");
    {
        const auto lock = disk.lock(kFile + QStringLiteral(".lock"));
        QVERIFY(lock);
        const auto busy = setAside(disk);
        QVERIFY(!busy && busy.error().code == base::ErrorCode::Busy);
    }
    const auto nowhere = setFileAside(disk, QStringLiteral("/nowhere"), nameForNodeSeven);
    QVERIFY(!nowhere && nowhere.error().code == base::ErrorCode::NotFound);
    QVERIFY(!disk.liveImage().directories.contains(QStringLiteral("/nowhere")));
    DiskImage after = disk.liveImage();
    after.files.erase(kFile + QStringLiteral(".lock"));
    DiskImage same = before;
    same.files.erase(kFile + QStringLiteral(".lock"));
    QVERIFY(after == same);
}

void TestSetAside::damagedFileIsRenamed()
{
    DiskImage image = makeDirectory();
    QByteArray &bytes = image.files[kFile];
    bytes.append(QByteArray(100, 'x'));
    SimDisk disk(image);
    const auto path = setAside(disk);
    QVERIFY(path);
    QCOMPARE(disk.liveImage().files.at(kAside), bytes);
}

/// Cuts the power at each call. Afterwards the file must exist under exactly one of its names, and
/// a second attempt must complete the renaming.
void TestSetAside::powerCutLeavesTheFileUnderOneName()
{
    const DiskImage before = makeDirectory();
    const QByteArray bytes = before.files.at(kFile);
    bool sawOldName = false;
    bool sawNewName = false;
    for (int call = 1;; ++call) {
        SimDisk disk(before);
        disk.powerOffAtCall(call);
        const bool isDone = setAside(disk).has_value();
        for (const DiskImage &image : disk.crashImages(static_cast<quint64>(call), 20)) {
            const bool hasOldName = image.files.contains(kFile);
            QVERIFY(hasOldName != image.files.contains(kAside));
            QCOMPARE(image.files.at(hasOldName ? kFile : kAside), bytes);
            QVERIFY(!isDone || !hasOldName);
            (hasOldName ? sawOldName : sawNewName) = true;
            SimDisk later(image);
            QCOMPARE(setAside(later).has_value(), hasOldName);
            QCOMPARE(later.liveImage().files.at(kAside), bytes);
            QVERIFY(startsEmpty(later.liveImage()));
        }
        if (isDone)
            break;
        QVERIFY(call < 1000);
    }
    QVERIFY(sawOldName && sawNewName);
}

void TestSetAside::renameCanBeRepeatedAfterAnyError_data()
{
    QTest::addColumn<int>("fault");
    QTest::newRow("input/output error") << int(SimDisk::Fault::Io);
    QTest::newRow("disk full") << int(SimDisk::Fault::NoSpace);
}

void TestSetAside::renameCanBeRepeatedAfterAnyError()
{
    QFETCH(const int, fault);
    const DiskImage before = makeDirectory();
    for (int call = 1;; ++call) {
        SimDisk disk(before);
        disk.failCalls(call, 1, static_cast<SimDisk::Fault>(fault));
        const bool isDone = setAside(disk).has_value();
        const DiskImage after = disk.liveImage();
        const bool hasOldName = after.files.contains(kFile);
        QCOMPARE(after.files.at(hasOldName ? kFile : kAside), before.files.at(kFile));
        if (hasOldName)
            QVERIFY(setAside(disk));
        QVERIFY(startsEmpty(disk.liveImage()));
        if (isDone && disk.callCount() < call)
            break;
        QVERIFY(call < 1000);
    }
}

QTEST_APPLESS_MAIN(TestSetAside)
#include "tst_set_aside.moc"
