// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/import_progress.h"
#include "tests/support/sim_disk.h"

#include <QTest>

using namespace dynakv;
using test::SimDisk;

namespace {

const QString kPath = QStringLiteral("/export");

} // namespace

class TestImportProgress : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void progressIsSavedAndLoaded();
    void progressFileIsAlwaysComplete();
    void damagedProgressIsRefused_data();
    void damagedProgressIsRefused();
};

void TestImportProgress::progressIsSavedAndLoaded()
{
    const cli::ImportProgress progress{"00000000000000c1",
                                       cli::WriteMode::Overwrite,
                                       QByteArray(64, 'a'),
                                       9'007'199'254'740'993,
                                       {1, 2, 3, 4}};
    const auto read = cli::parseImportProgress(toText(progress));
    QVERIFY(read);
    QCOMPARE(*read, progress);
    SimDisk disk;
    cli::ImportProgressFile file(disk, kPath);
    QCOMPARE(file.load().error().code, base::ErrorCode::NotFound);
    QVERIFY(file.save(progress));
    QCOMPARE(*file.load(), progress);
    QVERIFY(file.remove() && file.remove());
    QVERIFY(disk.liveImage().files.empty());
}

void TestImportProgress::progressFileIsAlwaysComplete()
{
    cli::ImportProgress progress{"c1", cli::WriteMode::OnlyMissing, QByteArray(64, 'a'), 1, {}};
    SimDisk first;
    QVERIFY(cli::ImportProgressFile(first, kPath).save(progress));
    QVERIFY(first.syncDirectory(QStringLiteral("/")));
    test::DiskImage before = first.liveImage();
    for (int call = 1; call < 10; ++call) {
        SimDisk disk(before);
        disk.powerOffAtCall(call);
        cli::ImportProgress later = progress;
        later.records = 1000;
        (void)cli::ImportProgressFile(disk, kPath).save(later).has_value();
        for (const test::DiskImage &image : disk.crashImages(quint64(call), 10)) {
            SimDisk after(image);
            const auto found = cli::ImportProgressFile(after, kPath).load();
            QVERIFY2(found, found ? "" : found.error().message.constData());
            QVERIFY(*found == progress || *found == later);
        }
    }
}

void TestImportProgress::damagedProgressIsRefused_data()
{
    QTest::addColumn<QByteArray>("text");
    const QByteArray good =
        toText(cli::ImportProgress{"c1", cli::WriteMode::Overwrite, "s", 5, {}});
    QTest::newRow("nothing") << QByteArray();
    QTest::newRow("cut") << good.first(good.size() / 2);
    QTest::newRow("another mode") << QByteArray(good).replace("overwrite", "sometimes");
    QTest::newRow("another version")
        << QByteArray(good).replace("\"dynakv_import\":1", "\"dynakv_import\":2");
    QTest::newRow("a negative number")
        << QByteArray(good).replace("\"records\":5", "\"records\":-5");
}

void TestImportProgress::damagedProgressIsRefused()
{
    QFETCH(const QByteArray, text);
    QVERIFY(!cli::parseImportProgress(text));
}

QTEST_APPLESS_MAIN(TestImportProgress)
#include "tst_import_progress.moc"
