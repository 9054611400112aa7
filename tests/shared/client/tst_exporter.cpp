// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/exporter.h"
#include "tests/shared/client/fake_cluster.h"
#include "tests/shared/client/result_waiter.h"

#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using client::Exporter;
using client::FailureKind;

namespace {

/// A cluster with three pages of keys. One transaction sets the first and the last key.
struct ExportedShop
{
    ExportedShop()
    {
        for (int number = 0; number < 2500; ++number)
            cluster.putJson("k" + QByteArray::number(number), "null");
        transact();
        cluster.offerSnapshots();
    }

    void transact()
    {
        ++transactions;
        for (const char *key : {"a", "z"})
            cluster.putJson(key, QByteArray::number(transactions));
    }

    /// Returns the failure, if there is one. With \a stops, it stops after the first page.
    std::optional<client::Failure> run(Exporter::Options options = {}, bool stops = false)
    {
        options.path = directory.filePath(QStringLiteral("file"));
        Exporter exporter(*client, options);
        std::optional<client::Failure> failure;
        bool isFinished = false;
        QObject::connect(&exporter, &Exporter::finished, &exporter, [&] { isFinished = true; });
        QObject::connect(&exporter, &Exporter::requestFailed, &exporter,
                         [&](const client::Failure &why) { failure = why; });
        if (stops)
            QObject::connect(&exporter, &Exporter::progressed, &exporter,
                             [&] { exporter.stop("stopped"); });
        exporter.start();
        if (!QTest::qWaitFor([&] { return isFinished || failure; }, 20'000))
            qFatal("the export did not end");
        whyNoSnapshot = exporter.whyNoSnapshot();
        return failure;
    }

    /// Returns the id of the snapshot in the file, and its values of the first and the last key.
    [[nodiscard]] QByteArray saved() const
    {
        QFile file(directory.filePath(QStringLiteral("file")));
        if (!file.open(QIODevice::ReadOnly))
            return "no file";
        transfer::ExportSequence sequence;
        QByteArray values;
        while (!file.atEnd()) {
            const auto line = sequence.take(file.readLine().chopped(1));
            const auto *record = line ? std::get_if<transfer::ExportRecord>(&*line) : nullptr;
            if (record != nullptr && record->key.size() == 1)
                values += ' ' + record->key + '=' + record->value;
        }
        if (!sequence.isComplete() || sequence.records() != 2502)
            return "damaged";
        const QByteArray &id = sequence.header().snapshot;
        return (id.isEmpty() ? QByteArray("none") : id) + ':' + values;
    }

    test::FakeCluster cluster{1};
    std::unique_ptr<client::RestClient> client = test::clientOf({cluster.endpoint(0)});
    QTemporaryDir directory;
    int transactions = 0;
    QByteArray whyNoSnapshot;
};

} // namespace

/// Tests that an export is one snapshot, or says that it is none.
class TestExporter : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void fileIsOneMoment()
    {
        ExportedShop shop;
        shop.cluster.afterEachListing([&] { shop.transact(); });
        QVERIFY(!shop.run());
        QCOMPARE(shop.saved(), "1: a=1 z=1");
        QTRY_COMPARE(shop.cluster.openSnapshots(), 0);
    }

    void fileBeginsAgainIfItsSnapshotEnds()
    {
        ExportedShop shop;
        shop.cluster.afterEachListing([&] {
            if (shop.cluster.listings() == 2 && shop.transactions == 1) {
                shop.transact();
                shop.cluster.endSnapshots();
            }
        });
        QVERIFY(!shop.run());
        QCOMPARE(shop.saved(), "2: a=2 z=2");
    }

    void lastGoodFileStaysIfAllSnapshotsEnd()
    {
        ExportedShop shop;
        QVERIFY(!shop.run());
        shop.cluster.afterEachListing([&] { shop.cluster.endSnapshots(); });
        QCOMPARE(shop.run().value_or(client::Failure()).kind, FailureKind::NoSnapshot);
        QCOMPARE(shop.saved(), "1: a=1 z=1");
    }

    void fileSaysThatItIsNoSnapshot_data()
    {
        QTest::addColumn<QByteArray>("reason");
        QTest::addColumn<bool>("wantsSnapshot");
        QTest::addColumn<bool>("isWaived");
        QTest::newRow("older members") << QByteArray("feature_level") << true << false;
        QTest::newRow("slow network") << QByteArray("slow_network") << true << false;
        QTest::newRow("not wanted") << QByteArray() << false << false;
        QTest::newRow("majority waived") << QByteArray() << true << true;
    }

    void fileSaysThatItIsNoSnapshot()
    {
        QFETCH(QByteArray, reason);
        QFETCH(bool, wantsSnapshot);
        QFETCH(bool, isWaived);
        ExportedShop shop;
        shop.cluster.offerSnapshots(reason);
        shop.client->setPolicy({.isWaived = isWaived});
        QVERIFY(!shop.run({.wantsSnapshot = wantsSnapshot}));
        QCOMPARE(shop.saved(), "none: a=1 z=1");
        QCOMPARE(shop.whyNoSnapshot.isEmpty(), reason.isEmpty());
    }

    void missingMajorityWritesNothing()
    {
        ExportedShop shop;
        shop.cluster.offerSnapshots("no_majority");
        QCOMPARE(shop.run().value_or(client::Failure()).kind, FailureKind::NoMajority);
        QCOMPARE(shop.saved(), "no file");
    }

    void resumeNeverMixesTwoMoments_data()
    {
        QTest::addColumn<bool>("wantsSnapshotFirst");
        QTest::addColumn<bool>("ends");
        QTest::addColumn<bool>("wantsSnapshot");
        QTest::addColumn<QByteArray>("saved");
        QTest::newRow("still open") << true << false << true << QByteArray("1: a=1 z=1");
        QTest::newRow("ended") << true << true << true << QByteArray("2: a=2 z=2");
        QTest::newRow("ended, none wanted") << true << true << false << QByteArray("none: a=2 z=2");
        QTest::newRow("none at first") << false << false << true << QByteArray("1: a=2 z=2");
        QTest::newRow("never one") << false << false << false << QByteArray("none: a=1 z=2");
    }

    void resumeNeverMixesTwoMoments()
    {
        QFETCH(bool, wantsSnapshotFirst);
        QFETCH(bool, ends);
        QFETCH(bool, wantsSnapshot);
        ExportedShop shop;
        QVERIFY(shop.run({.wantsSnapshot = wantsSnapshotFirst}, true));
        shop.transact();
        if (ends)
            shop.cluster.endSnapshots();
        QVERIFY(!shop.run({.resumes = true, .wantsSnapshot = wantsSnapshot}));
        QTEST(shop.saved(), "saved");
        QTRY_COMPARE(shop.cluster.openSnapshots(), 0);
    }

    void stoppedExportThatCannotResumeReleasesItsSnapshot()
    {
        ExportedShop shop;
        QVERIFY(shop.run({.selection = {{{"k"}}}}, true));
        QTRY_COMPARE(shop.cluster.openSnapshots(), 0);
    }

    void pageThatIgnoresTheSnapshotIsRefused()
    {
        const test::FakeNode node([](const test::FakeRequest &) {
            return test::FakeNode::response(200, R"({"keys":[],"total_estimate":0})");
        });
        const auto client = test::clientOf({node.endpoint()});
        test::Waiter<client::ValuePage> page;
        client->values({.snapshot = "1"}, &page, page.callback());
        QVERIFY(!page.wait().ok());
        QCOMPARE(page.wait().failure.kind, FailureKind::NoSnapshot);
    }
};

QTEST_GUILESS_MAIN(TestExporter)
#include "tst_exporter.moc"
