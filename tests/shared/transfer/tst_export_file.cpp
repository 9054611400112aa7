// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/export_file.h"
#include "shared/transfer/import_source.h"
#include "tests/support/sim_disk.h"

#include <QTest>

using namespace dynakv;
using test::SimDisk;
using transfer::ExportFile;
using transfer::ExportHeader;
using transfer::ExportRecord;

namespace {

constexpr int kRecords = 20;
const QString kPath = QStringLiteral("/export");
const QString kPartial = QStringLiteral("/export.partial");
const ExportHeader kHeader{"00000000000000c1", "00000000000000a1", "k", 1};

ExportRecord record(int number)
{
    return {"k" + QByteArray::number(number).rightJustified(4, '0'),
            '"' + QByteArray(50, 'x') + '"',
            {},
            "v",
            1,
            std::nullopt};
}

/// Returns a disk after an interrupted export.
test::DiskImage imageWith(const QByteArray &partial)
{
    return {{{kPartial, partial}}, {QStringLiteral("/")}};
}

/// Adds the records that are missing in \a file, in pages of three, and finishes it.
base::Result<transfer::ExportTrailer> writeRest(ExportFile &file)
{
    for (int i = static_cast<int>(file.records()); i < kRecords; ++i) {
        if (const auto added = file.add(record(i)); !added)
            return added.error();
        if (i % 3 == 2) {
            if (const auto flushed = file.flush(); !flushed)
                return flushed.error();
        }
    }
    return file.finish();
}

QByteArray wholeExport()
{
    SimDisk disk;
    ExportFile file(disk, kPath);
    if (!file.create(kHeader) || !writeRest(file))
        qFatal("no export");
    return disk.liveImage().files.at(kPath);
}

base::Result<transfer::ImportPlan> plan(const QByteArray &bytes)
{
    // Read small pieces, so that every line is split somewhere.
    transfer::ImportSource source([bytes, place = qsizetype{0}](qint64) mutable {
        const QByteArray piece = bytes.sliced(place, std::min<qsizetype>(7, bytes.size() - place));
        place += piece.size();
        return base::Result<QByteArray>(piece);
    });
    return transfer::planImport(source);
}

} // namespace

/// Interrupts exports at every point and checks the files that are left.
class TestExportFile : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void finishedExportIsComplete();
    void cutExportIsNeverAccepted();
    void cutExportCanBeResumed();
    void finalNameMeansSyncedFile();
    void exportResumesAfterDiskError();
    void partialFileOfAnotherExportIsRefused_data();
    void partialFileOfAnotherExportIsRefused();
    void lineLengthIsLimited();
};

void TestExportFile::finishedExportIsComplete()
{
    SimDisk disk;
    ExportFile file(disk, kPath);
    QVERIFY(file.create(kHeader));
    const auto trailer = writeRest(file);
    QVERIFY2(trailer, trailer ? "" : trailer.error().message.constData());
    QCOMPARE(trailer->count, kRecords);
    const auto files = disk.liveImage().files;
    QVERIFY(files.contains(kPath) && !files.contains(kPartial));
    const auto read = plan(files.at(kPath));
    QVERIFY(read && !read->damage);
    QCOMPARE(read->records, kRecords);
}

void TestExportFile::cutExportIsNeverAccepted()
{
    const QByteArray whole = wholeExport();
    for (qsizetype length = 0; length < whole.size() - 1;
         ++length) { // The last line feed is empty.
        const QByteArray cut = whole.first(length);
        const auto read = plan(cut);
        const qsizetype lines = cut.count('\n') + (cut.endsWith('}') ? 1 : 0);
        QCOMPARE(read.has_value(), lines > 1); // After the header, there is a record.
        const QByteArray why =
            read ? read->damage.value_or(base::Error{}).message : read.error().message;
        const QByteArray place = "line " + QByteArray::number(lines + 1) + ": ";
        QVERIFY2(why.startsWith(place), why.constData());
        if (read)
            QCOMPARE(read->records, std::min<qint64>(lines - 1, kRecords));
    }
    const auto more = plan(whole + "{}\n");
    QVERIFY(more && more->damage);
}

void TestExportFile::cutExportCanBeResumed()
{
    const QByteArray whole = wholeExport();
    const qsizetype headerEnd = whole.indexOf('\n') + 1;
    for (qsizetype length = 0; length <= whole.size(); ++length) {
        SimDisk disk(imageWith(whole.first(length)));
        ExportFile file(disk, kPath);
        const auto resumed = file.resume(kHeader);
        QCOMPARE(resumed.has_value(), length >= headerEnd);
        if (!resumed)
            continue;
        QVERIFY(writeRest(file));
        QVERIFY2(disk.liveImage().files.at(kPath) == whole, QByteArray::number(length).constData());
    }
}

void TestExportFile::finalNameMeansSyncedFile()
{
    const QByteArray whole = wholeExport();
    int named = 0;
    for (int call = 1;; ++call) {
        SimDisk disk;
        disk.powerOffAtCall(call);
        {
            ExportFile file(disk, kPath);
            if (file.create(kHeader) && writeRest(file))
                break;
        }
        for (const test::DiskImage &image : disk.crashImages(quint64(call), 20)) {
            const auto found = image.files.find(kPath);
            if (found == image.files.end())
                continue;
            ++named;
            QVERIFY(found->second == whole);
        }
    }
    QVERIFY(named > 0);
}

void TestExportFile::exportResumesAfterDiskError()
{
    const QByteArray whole = wholeExport();
    int resumes = 0;
    for (const auto fault :
         {SimDisk::Fault::Io, SimDisk::Fault::NoSpace, SimDisk::Fault::ShortWrite}) {
        for (int call = 1;; ++call) {
            SimDisk disk;
            disk.failCalls(call, 1, fault);
            {
                ExportFile file(disk, kPath);
                const auto created = file.create(kHeader);
                if (created && writeRest(file)) {
                    QVERIFY(disk.liveImage().files.at(kPath) == whole);
                    break;
                }
            }
            disk.failCalls(0, 0, SimDisk::Fault::None);
            if (disk.liveImage().files.contains(kPath))
                continue; // Only the sync of the directory was missing.
            ExportFile file(disk, kPath);
            if (!file.resume(kHeader))
                continue; // There is no header yet.
            ++resumes;
            QVERIFY(writeRest(file));
            QVERIFY(disk.liveImage().files.at(kPath) == whole);
        }
    }
    QVERIFY(resumes > 3);
}

void TestExportFile::partialFileOfAnotherExportIsRefused_data()
{
    QTest::addColumn<QByteArray>("partial");
    QTest::addColumn<QByteArray>("because");
    const QByteArray whole = wholeExport();
    const auto changed = [&whole](const char *from, const char *to) {
        QByteArray text = whole;
        text.replace(text.indexOf(from), qsizetype(qstrlen(from)), to);
        return text;
    };
    QTest::newRow("another cluster") << changed("00c1", "00c2") << QByteArray("of cluster");
    QTest::newRow("another prefix") << changed("\"k\"", "\"\"") << QByteArray("of the prefix");
    QTest::newRow("a damaged line")
        << changed("\"value\":\"", "\"value\":") << QByteArray("line 2: ");
    QTest::newRow("no header") << whole.sliced(whole.indexOf('\n') + 1) << QByteArray("line 1: ");
    QTest::newRow("nothing") << QByteArray() << QByteArray("has no header");
    QTest::newRow("a letter") << QByteArray("Dear Sir,\n") << QByteArray("line 1: ");
}

void TestExportFile::partialFileOfAnotherExportIsRefused()
{
    QFETCH(const QByteArray, partial);
    QFETCH(const QByteArray, because);
    SimDisk disk(imageWith(partial));
    ExportFile file(disk, kPath);
    const auto resumed = file.resume(kHeader);
    QVERIFY(!resumed);
    QVERIFY2(resumed.error().message.contains(because), resumed.error().message.constData());
    QCOMPARE(disk.liveImage().files.at(kPartial), partial);
}

void TestExportFile::lineLengthIsLimited()
{
    qint64 given = 0;
    transfer::LineReader reader(
        [&given](qint64 bytesMax) {
            given += bytesMax;
            return base::Result<QByteArray>(QByteArray(bytesMax, 'x'));
        },
        transfer::kExportLineBytesMax);
    const auto line = reader.next();
    QVERIFY(!line);
    QVERIFY(line.error().message.startsWith("line 1: it has more than"));
    QVERIFY(given < 2 * transfer::kExportLineBytesMax);
}

QTEST_APPLESS_MAIN(TestExportFile)
#include "tst_export_file.moc"
