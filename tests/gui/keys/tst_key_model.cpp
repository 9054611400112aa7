// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/key_model.h"
#include "tests/gui/support/fake_key_source.h"
#include "tests/gui/support/soon.h"

#include <QAbstractItemModelTester>
#include <QRandomGenerator>
#include <QSignalSpy>
#include <QTest>

using namespace dynakv::admin;
using dynakv::base::api::KeyPage;
using dynakv::client::Result;
using dynakv::test::FakeKeySource;

namespace {

constexpr int kPage = KeyModel::kPageRows;
constexpr auto kTest = QAbstractItemModelTester::FailureReportingMode::QtTest;

QByteArrayList loadedKeys(const KeyModel &model)
{
    QByteArrayList keys;
    for (int row = 0; row < model.rowCount(); ++row)
        keys.append(model.keyAt(row));
    return keys;
}

void loadAllPages(KeyModel &model, FakeKeySource &source)
{
    source.answerAll();
    while (model.canFetchMore({})) {
        model.fetchMore({});
        source.answerAll();
    }
}

/// Reads the row, as a view does, and answers the requests that this causes.
void showRow(KeyModel &model, FakeKeySource &source, int row)
{
    const int before = source.requests();
    Q_UNUSED(model.index(row, 0).data())
    if (model.keyAt(row).isEmpty())
        VERIFY_SOON(source.requests() > before);
    source.answerAll();
}

} // namespace

class KeyModelTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nothingIsRequestedBeforePrefixIsSet();
    void nextPageLoadsOnlyOnRequest();
    void answerForPreviousPrefixIsIgnored();
    void distantRowsAreDroppedAndReloaded();
    void refreshChangesSingleRows();
    void keysBeyondPageLimitAreNotLost();
    void newKeysAfterLastOneAppear();
    void refreshFillsEmptyList();
    void newKeysOutOfSightAreCounted();
    void failedPageCanBeRetried();
    void refreshRepeatsFailedPage();
    void emptyPageEndsListing();
    void keysMatchServerAfterRandomOperations_data();
    void keysMatchServerAfterRandomOperations();
};

void KeyModelTest::nothingIsRequestedBeforePrefixIsSet()
{
    FakeKeySource source;
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.fetchMore({});
    model.refresh(0, 10);
    model.retry();
    QCOMPARE(source.requests(), 0);
}

void KeyModelTest::nextPageLoadsOnlyOnRequest()
{
    FakeKeySource source;
    source.fill(kPage * 3 + 1);
    KeyModel model(source);
    model.setPrefix({});
    QVERIFY(!model.canFetchMore({})); // Only one request at a time.
    source.answerAll();
    QCOMPARE(source.requests(), 1);
    QCOMPARE(model.rowCount(), kPage);
    QCOMPARE(model.totalEstimate(), kPage * 3 + 1);
    QVERIFY(!model.isComplete());
    loadAllPages(model, source);
    QCOMPARE(source.requests(), 4);
    QCOMPARE(model.rowCount(), kPage * 3 + 1);
    QVERIFY(model.isComplete());
    QCOMPARE(loadedKeys(model), source.keys());
}

void KeyModelTest::answerForPreviousPrefixIsIgnored()
{
    FakeKeySource source;
    source.fill(10);
    source.put("other");
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    model.setPrefix("oth");
    QCOMPARE(source.waiting(), std::size_t{2});
    QVERIFY(source.answerOne(1));
    QVERIFY(source.answerOne(0)); // The answer to the first prefix comes last.
    QCOMPARE(loadedKeys(model), QByteArrayList{"other"});
}

void KeyModelTest::distantRowsAreDroppedAndReloaded()
{
    FakeKeySource source;
    source.fill(kPage * 40);
    KeyModel model(source);
    model.setPrefix({});
    loadAllPages(model, source);
    QCOMPARE(model.rowCount(), kPage * 40);
    QVERIFY(model.loadedSegments() <= KeyModel::kLoadedSegmentsMax);
    QVERIFY(model.keyAt(5).isEmpty());
    QCOMPARE(model.index(5, 0).data().toString(), QStringLiteral("…"));
    QSignalSpy inserted(&model, &KeyModel::rowsInserted);
    showRow(model, source, 5);
    QCOMPARE(model.keyAt(5), source.keys().at(5));
    QCOMPARE(inserted.size(), 0);
    QVERIFY(model.loadedSegments() <= KeyModel::kLoadedSegmentsMax);
    // Keys that were deleted while their page was not loaded disappear when it is reloaded.
    const QByteArrayList before = source.keys();
    for (int i = kPage; i < kPage + 20; ++i)
        source.remove(before.at(i));
    showRow(model, source, kPage + 100);
    QCOMPARE(model.rowCount(), kPage * 40 - 20);
}

void KeyModelTest::refreshChangesSingleRows()
{
    FakeKeySource source;
    for (const char *key : {"b", "d", "f", "h"})
        source.put(key);
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    const QPersistentModelIndex f(model.index(2, 0));
    QSignalSpy resets(&model, &KeyModel::modelReset);
    source.put("a");
    source.put("c");
    source.put("i");
    source.remove("d");
    source.put("h");
    QSignalSpy changed(&model, &KeyModel::dataChanged);
    model.refresh(0, 3);
    source.answerAll();
    QCOMPARE(loadedKeys(model), source.keys());
    QCOMPARE(resets.size(), 0);
    QCOMPARE(f.data(KeyModel::KeyRole).toByteArray(), QByteArray("f"));
    QCOMPARE(changed.size(), 1); // Only `h` has a new version.
}

void KeyModelTest::keysBeyondPageLimitAreNotLost()
{
    FakeKeySource source;
    source.fill(kPage * 2);
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    loadAllPages(model, source);
    for (int i = 0; i < kPage; ++i)
        source.put("key:00000003:" + QByteArray::number(i).rightJustified(4, '0'));
    model.refresh(0, 0);
    source.answerAll();
    for (int turn = 0; turn < 4; ++turn) {
        model.refresh(0, model.rowCount() - 1);
        source.answerAll();
    }
    QCOMPARE(loadedKeys(model), source.keys());
}

void KeyModelTest::newKeysAfterLastOneAppear()
{
    FakeKeySource source;
    source.fill(3);
    KeyModel model(source);
    // No model tester here, because it would load more pages.
    model.setPrefix({});
    source.answerAll();
    QVERIFY(model.isComplete());
    source.put("zzz");
    model.refreshAround("zzz");
    source.answerAll();
    QCOMPARE(loadedKeys(model), source.keys());
    QCOMPARE(model.rowOf("zzz"), 3);
    for (int i = 0; i < kPage; ++i)
        source.put("zzz:" + QByteArray::number(i).rightJustified(4, '0'));
    model.refresh(0, 3);
    source.answerAll();
    QVERIFY(!model.isComplete());
    loadAllPages(model, source);
    QCOMPARE(loadedKeys(model), source.keys());
}

void KeyModelTest::refreshFillsEmptyList()
{
    FakeKeySource source;
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    QVERIFY(model.hasAnswer() && model.isComplete());
    source.put("first");
    model.refreshAround("first");
    source.answerAll();
    QCOMPARE(loadedKeys(model), QByteArrayList{"first"});
    source.remove("first");
    model.refresh(0, 0);
    source.answerAll();
    QCOMPARE(model.rowCount(), 0);
}

void KeyModelTest::newKeysOutOfSightAreCounted()
{
    FakeKeySource source;
    source.fill(kPage + 1);
    KeyModel model(source);
    model.setPrefix({});
    source.answerAll();
    model.fetchMore({});
    source.answerAll();
    QCOMPARE(model.rangeIfPartial().value_or(KeyRange{}).count, kPage + 1);
    source.put("z");
    model.refresh(0, 0);
    source.answerAll();
    QCOMPARE(model.rangeIfPartial().value_or(KeyRange{}).count, kPage + 2);
    QVERIFY(model.summary().startsWith(u"about"));
}

void KeyModelTest::failedPageCanBeRetried()
{
    FakeKeySource source;
    source.fill(kPage + 1);
    source.setFailing(true);
    KeyModel model(source);
    // No model tester here, because it would load more pages.
    QSignalSpy failed(&model, &KeyModel::failed);
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(failed.size(), 1);
    QVERIFY(!model.canFetchMore({})); // Otherwise a view would repeat the request forever.
    source.setFailing(false);
    model.retry();
    source.answerAll();
    QCOMPARE(model.rowCount(), kPage);
    source.setFailing(true);
    model.fetchMore({});
    source.answerAll();
    QCOMPARE(model.rowCount(), kPage); // The loaded rows stay.
    source.setFailing(false);
    model.retry();
    QVERIFY(model.canFetchMore({}));
    loadAllPages(model, source);
    QCOMPARE(model.rowCount(), kPage + 1);
}

void KeyModelTest::refreshRepeatsFailedPage()
{
    FakeKeySource source;
    source.fill(kPage + 1);
    KeyModel model(source);
    model.setPrefix({});
    source.answerAll();
    source.setFailing(true);
    model.fetchMore({});
    source.answerAll();
    source.setFailing(false);
    model.refreshVisible({model.index(kPage - 1, 0)});
    source.answerAll();
    QCOMPARE(loadedKeys(model), source.keys());
}

void KeyModelTest::emptyPageEndsListing()
{
    class Endless final : public KeySource
    {
    public:
        void fetchKeys(const dynakv::client::ListQuery &, QObject *,
                       dynakv::client::Callback<KeyPage> done) override
        {
            Result<KeyPage> answer;
            answer.value = KeyPage{{}, 5, "again"};
            done(answer);
        }
    };
    Endless source;
    KeyModel model(source);
    model.setPrefix({});
    QVERIFY(!model.canFetchMore({}));
}

void KeyModelTest::keysMatchServerAfterRandomOperations_data()
{
    QTest::addColumn<quint32>("seed");
    for (quint32 seed = 1; seed <= 12; ++seed)
        QTest::addRow("seed %u", seed) << seed;
}

void KeyModelTest::keysMatchServerAfterRandomOperations()
{
    QFETCH(quint32, seed);
    QRandomGenerator random(seed);
    FakeKeySource source;
    source.fill(kPage * 3);
    KeyModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    const auto anyKey = [&] {
        return "key:" + QByteArray::number(random.bounded(kPage * 4)).rightJustified(8, '0') +
               (random.bounded(3) == 0 ? "+" : "");
    };
    for (int turn = 0; turn < 400; ++turn) {
        switch (random.bounded(6)) {
        case 0:
            source.put(anyKey());
            break;
        case 1:
            source.remove(anyKey());
            break;
        case 2:
            model.fetchMore({});
            break;
        case 3:
            if (model.rowCount() > 0)
                model.refresh(random.bounded(model.rowCount()), random.bounded(model.rowCount()));
            break;
        case 4:
            model.refreshAround(anyKey());
            break;
        default:
            if (source.waiting() > 0)
                source.answerOne(random.bounded(static_cast<quint32>(source.waiting())));
        }
    }
    source.answerAll();
    for (int turn = 0; turn < 5; ++turn) {
        loadAllPages(model, source);
        model.refresh(0, model.rowCount() - 1);
        source.answerAll();
    }
    QCOMPARE(loadedKeys(model), source.keys());
}

QTEST_GUILESS_MAIN(KeyModelTest)
#include "tst_key_model.moc"
