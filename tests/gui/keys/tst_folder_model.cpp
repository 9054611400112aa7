// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_model.h"
#include "tests/gui/support/fake_key_source.h"
#include "tests/gui/support/soon.h"

#include <QAbstractItemModelTester>
#include <QLocale>
#include <QRandomGenerator>
#include <QSignalSpy>
#include <QTest>

using namespace dynakv::admin;
using dynakv::test::FakeKeySource;

namespace {

constexpr auto kTest = QAbstractItemModelTester::FailureReportingMode::QtTest;

QString textAt(const QModelIndex &index)
{
    return index.data().toString();
}

QByteArrayList textsIn(const FolderModel &model, const QModelIndex &folder = {})
{
    QByteArrayList texts;
    for (int row = 0; row < model.rowCount(folder); ++row)
        texts.append(textAt(model.index(row, 0, folder)).toUtf8());
    return texts;
}

/// Returns all rows from top to bottom, including those in open folders.
QModelIndexList allRows(const FolderModel &model, const QModelIndex &folder = {})
{
    QModelIndexList rows;
    for (int row = 0; row < model.rowCount(folder); ++row) {
        rows.append(model.index(row, 0, folder));
        rows.append(allRows(model, rows.last()));
    }
    return rows;
}

/// Answers all requests, also those that the model sends from the event loop.
void settle(FakeKeySource &source)
{
    do {
        source.answerAll();
        QCoreApplication::processEvents();
    } while (source.waiting() > 0);
}

/// Reads the last row of the folder, as a view does, and answers the requests that this causes.
void showLastRow(const FolderModel &model, const QModelIndex &folder, FakeKeySource &source)
{
    const int requests = source.requests();
    textAt(model.index(model.rowCount(folder) - 1, 0, folder));
    VERIFY_SOON(source.requests() > requests);
    source.answerAll();
}

/// Generates ten million keys in folders: `t0:000:000` to `t9:999:999`.
QByteArray generatedKey(qint64 number)
{
    const QByteArray digits = QByteArray::number(number).rightJustified(7, '0');
    return 't' + digits.first(1) + ':' + digits.sliced(1, 3) + ':' + digits.last(3);
}

/// Generates ten million keys in one folder.
QByteArray generatedLogKey(qint64 number)
{
    return "log:" + QByteArray::number(number).rightJustified(7, '0');
}

constexpr qint64 kTenMillion = 10'000'000;

} // namespace

class FolderModelTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { QLocale::setDefault(QLocale::English); }

    void nothingIsRequestedBeforePrefixIsSet();
    void keysAreGroupedAtDelimiter();
    void newKeysOutOfSightAreCounted();
    void delimiterCanHaveSeveralCharacters();
    void keyEqualToFolderPrefixShowsFullName();
    void estimatedCountsAreMarked();
    void closedFolderDropsItsRows();
    void nextPageLoadsWhenLastRowIsShown();
    void fullFolderLinksToList();
    void rowLimitCoversAllFolders();
    void refreshKeepsFoldersOpen();
    void refreshFindsNewFirstAndLastKey();
    void newKeyAppearsWithItsFolder();
    void foldersWithOneChildAreJoinedUntilSiblingAppears();
    void closedFoldersAreAskedOneAtATime();
    void lateAnswerForReopenedFolderIsIgnored();
    void failedRequestIsRepeatedOnlyByRefresh();

    void rowsMatchServerAfterRandomOperations_data();
    void rowsMatchServerAfterRandomOperations();
};

void FolderModelTest::nothingIsRequestedBeforePrefixIsSet()
{
    FakeKeySource source;
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.refreshVisible({});
    model.refreshAround("a");
    model.setDelimiter("/");
    QCOMPARE(source.requests(), 0);
    QCOMPARE(model.rowCount(), 0);
}

void FolderModelTest::newKeysOutOfSightAreCounted()
{
    FakeKeySource source;
    for (int i = 100; i < 200; ++i)
        source.put(QByteArray::number(i));
    FolderModel model(source);
    model.setPrefix({});
    source.answerAll();
    QVERIFY(!model.rangeIfPartial());
    source.put("z");
    model.refreshVisible({model.index(0, 0)});
    source.answerAll();
    QCOMPARE(model.summary(), QStringLiteral("101 keys"));
    QCOMPARE(model.rowCount(), 101);
    // A list of several pages is not loaded again.
    for (int i = 200; i < 900; ++i)
        source.put(QByteArray::number(i));
    model.setPrefix({});
    source.answerAll();
    model.index(model.rowCount() - 1, 0).data(); // Asks for the next page.
    settle(source);
    QCOMPARE(model.rangeIfPartial().value_or(KeyRange{}).count, 801);
    source.put("zz");
    model.refreshVisible({model.index(0, 0)});
    source.answerAll();
    QCOMPARE(model.summary(), QStringLiteral("about 800 keys"));
    QCOMPARE(model.rangeIfPartial().value_or(KeyRange{}).count, 802);
}

void FolderModelTest::keysAreGroupedAtDelimiter()
{
    FakeKeySource source;
    for (const char *key : {"a", "cart:1", "cart:2", "user:42:name", "user:42:tags", "user:7"})
        source.put(key);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(textsIn(model), (QByteArrayList{"a", "cart:", "user:"}));
    QCOMPARE(model.summary(), QStringLiteral("6 keys"));
    const QModelIndex user = model.index(2, 0);
    QVERIFY(model.hasChildren(user) && !model.hasChildren(model.index(0, 0)));
    model.open(user);
    source.answerAll();
    QCOMPARE(textsIn(model, user), (QByteArrayList{"42:", "7"}));
    const QModelIndex user42 = model.index(0, 0, user);
    model.open(user42);
    source.answerAll();
    QCOMPARE(textsIn(model, user42), (QByteArrayList{"name", "tags"}));
    const QModelIndex name = model.index(0, 0, user42);
    QCOMPARE(name.data(KeyRows::KeyRole).toByteArray(), QByteArray("user:42:name"));
    QVERIFY(name.data(Qt::ToolTipRole).toString().contains(QLatin1String("user:42:name")));
    QCOMPARE(model.indexOf("user:42:name"), name);
    QCOMPARE(model.indexTowards("user:42:zip"), user42);
    // A filter may end inside a name. The rows still show whole names.
    model.setPrefix("user:4");
    source.answerAll();
    QCOMPARE(textsIn(model), QByteArrayList{"user:42:"});
}

void FolderModelTest::delimiterCanHaveSeveralCharacters()
{
    FakeKeySource source;
    for (const char *key : {"a::b::c", "a:b", "a::d"})
        source.put(key);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setDelimiter("::");
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(textsIn(model), (QByteArrayList{"a::", "a:b"}));
    model.open(model.index(0, 0));
    source.answerAll();
    QCOMPARE(textsIn(model, model.index(0, 0)), (QByteArrayList{"b::", "d"}));
}

void FolderModelTest::keyEqualToFolderPrefixShowsFullName()
{
    FakeKeySource source;
    source.put("a:");
    source.put("a:b");
    FolderModel model(source);
    model.setPrefix({});
    source.answerAll();
    const QModelIndex folder = model.index(0, 0);
    model.open(folder);
    source.answerAll();
    QCOMPARE(textsIn(model, folder), (QByteArrayList{"a:", "b"}));
    QCOMPARE(model.indexOf("a:"), model.index(0, 0, folder));
}

void FolderModelTest::estimatedCountsAreMarked()
{
    FakeKeySource source;
    source.put("cart:1");
    source.put("one");
    for (int i = 0; i < 12'345; ++i)
        source.put("user:" + QByteArray::number(i));
    FolderModel model(source);
    model.setPrefix({});
    source.answerAll();
    const auto textOf = [&model](int row, int role) {
        return model.index(row, 0).data(role).toString();
    };
    QCOMPARE(textOf(0, KeyRows::CountRole), QStringLiteral("1"));
    QCOMPARE(textOf(0, Qt::AccessibleTextRole), QStringLiteral("folder cart:, 1 key"));
    QVERIFY(textOf(1, KeyRows::CountRole).isEmpty());
    QCOMPARE(textOf(2, KeyRows::CountRole), QStringLiteral("~12 k"));
    QCOMPARE(textOf(2, Qt::AccessibleTextRole), QStringLiteral("folder user:, about 12,000 keys"));
    QCOMPARE(model.summary(), QStringLiteral("about 12,000 keys"));
}

void FolderModelTest::closedFolderDropsItsRows()
{
    FakeKeySource source;
    source.setGeneratedKeys({kTenMillion, generatedKey});
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(source.requests(), 1); // Closed folders cause no requests.
    const QModelIndex folder = model.index(3, 0);
    model.open(folder);
    QCOMPARE(textsIn(model, folder), QByteArrayList{"Loading…"});
    QVERIFY(!(model.flags(model.index(0, 0, folder)) & Qt::ItemIsEnabled));
    source.answerAll();
    QCOMPARE(model.rowCount(folder), FolderModel::kPageRows + 1);
    model.open(model.index(0, 0, folder));
    source.answerAll();
    QCOMPARE(model.loadedRows(), std::size_t(10 + 2 * FolderModel::kPageRows));
    model.close(folder);
    QCOMPARE(model.loadedRows(), std::size_t(10));
    QCOMPARE(model.rowCount(folder), 0);
    model.open(folder);
    model.close(folder); // The answer has not arrived yet.
    source.answerAll();
    QCOMPARE(model.rowCount(folder), 0);
}

void FolderModelTest::nextPageLoadsWhenLastRowIsShown()
{
    FakeKeySource source;
    source.fill(FolderModel::kPageRows * 2 + 1);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    const QModelIndex folder = model.index(0, 0);
    model.open(folder);
    source.answerAll();
    QCOMPARE(source.requests(), 2);
    showLastRow(model, folder, source);
    QCOMPARE(model.rowCount(folder), FolderModel::kPageRows * 2 + 1);
    showLastRow(model, folder, source);
    QCOMPARE(model.rowCount(folder), FolderModel::kPageRows * 2 + 1);
    QCOMPARE(
        model.index(FolderModel::kPageRows * 2, 0, folder).data(KeyRows::KeyRole).toByteArray(),
        source.keys().last());
}

void FolderModelTest::fullFolderLinksToList()
{
    FakeKeySource source;
    source.setGeneratedKeys({kTenMillion, generatedLogKey});
    FolderModel model(source);
    model.setPrefix({});
    source.answerAll();
    const QModelIndex folder = model.index(0, 0);
    model.open(folder);
    source.answerAll();
    const int kFull = int(FolderModel::kFolderRowsMax) + 1;
    while (model.rowCount(folder) < kFull) {
        QVERIFY(!model.fullFolderAt(model.index(model.rowCount(folder) - 1, 0, folder)));
        showLastRow(model, folder, source);
    }
    QCOMPARE(model.rowCount(folder), kFull);
    const QModelIndex last = model.index(kFull - 1, 0, folder);
    QCOMPARE(textAt(last), QStringLiteral("~10 M more: show as list"));
    QCOMPARE(model.fullFolderAt(last), std::optional(QByteArray("log:")));
    QVERIFY(last.flags() & Qt::ItemIsEnabled);
    // A refresh does not load more rows either.
    const int requests = source.requests();
    model.refreshVisible({model.index(kFull - 3, 0, folder), model.index(kFull - 2, 0, folder)});
    QCOMPARE(source.requests(), requests + 1);
    source.answerAll();
    QCOMPARE(model.rowCount(folder), kFull);
}

void FolderModelTest::rowLimitCoversAllFolders()
{
    FakeKeySource source;
    source.setGeneratedKeys({kTenMillion, generatedKey});
    FolderModel model(source);
    model.setPrefix("t0:");
    source.answerAll();
    showLastRow(model, {}, source);
    QCOMPARE(model.rowCount(), 1000);
    for (int row = 0; model.loadedRows() < FolderModel::kRowsMax; ++row) {
        model.open(model.index(row, 0));
        source.answerAll();
        QVERIFY(row < 1000);
    }
    const QModelIndex folder = model.index(0, 0);
    const QModelIndex last = model.index(model.rowCount(folder) - 1, 0, folder);
    QCOMPARE(textAt(last), QStringLiteral("~500 more: show as list"));
    QVERIFY(model.fullFolderAt(last));
}

void FolderModelTest::refreshKeepsFoldersOpen()
{
    FakeKeySource source;
    for (const char *key : {"b:2", "b:4", "c", "d:1"})
        source.put(key);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    const QPersistentModelIndex folder(model.index(0, 0));
    model.open(folder);
    source.answerAll();
    const QPersistentModelIndex key(model.indexOf("b:4"));
    QSignalSpy resets(&model, &FolderModel::modelReset);
    for (const char *name : {"a:1", "b:1", "b:3:1", "b:5", "e"})
        source.put(name);
    source.remove("c");
    source.remove("b:2");
    model.refreshVisible(allRows(model));
    source.answerAll();
    QCOMPARE(textsIn(model), (QByteArrayList{"a:", "b:", "d:", "e"}));
    QCOMPARE(textsIn(model, folder), (QByteArrayList{"1", "3:", "4", "5"}));
    QCOMPARE(folder.data(KeyRows::CountRole).toString(), QStringLiteral("4"));
    QCOMPARE(key.data(KeyRows::KeyRole).toByteArray(), QByteArray("b:4"));
    QCOMPARE(resets.size(), 0);
    // A folder without keys disappears, even if it was open.
    for (const QByteArray &name : source.keys())
        source.remove(name);
    model.refreshVisible(allRows(model));
    source.answerAll();
    QCOMPARE(model.rowCount(), 0);
    source.put("f");
    model.refreshVisible({});
    source.answerAll();
    QCOMPARE(textsIn(model), QByteArrayList{"f"});
}

/// A refresh requests only the visible rows. It must still find keys before and after all rows.
void FolderModelTest::refreshFindsNewFirstAndLastKey()
{
    FakeKeySource source;
    source.fill(600); // A list of one page would be refreshed as a whole.
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix("key:");
    source.answerAll();
    model.index(model.rowCount() - 1, 0).data(); // Asks for the next page.
    settle(source);
    source.put("key:0");
    source.put("key:9");
    model.refreshVisible({model.index(0, 0), model.index(1, 0)});
    source.answerAll();
    QCOMPARE(model.rowCount(), 601);
    model.refreshVisible({model.index(599, 0), model.index(600, 0)});
    source.answerAll();
    QCOMPARE(model.rowCount(), 602);
    QVERIFY(model.indexOf("key:0").isValid() && model.indexOf("key:9").isValid());
}

void FolderModelTest::newKeyAppearsWithItsFolder()
{
    FakeKeySource source;
    source.put("a:1");
    source.put("z");
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    source.answerAll();
    model.open(model.index(0, 0));
    source.answerAll();
    source.put("a:b:c");
    model.refreshAround("a:b:c");
    source.answerAll();
    QCOMPARE(textsIn(model, model.index(0, 0)), (QByteArrayList{"1", "b:"}));
    QCOMPARE(model.index(0, 0).data(KeyRows::CountRole).toString(), QStringLiteral("2"));
    source.put("m:1");
    model.refreshAround("m:1");
    source.answerAll();
    QCOMPARE(textsIn(model), (QByteArrayList{"a:", "m:", "z"}));
    source.remove("m:1");
    model.refreshAround("m:1");
    source.answerAll();
    QCOMPARE(textsIn(model), (QByteArrayList{"a:", "z"}));
}

void FolderModelTest::foldersWithOneChildAreJoinedUntilSiblingAppears()
{
    FakeKeySource source;
    source.put("a:b:c:1");
    source.put("z");
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    const auto shown = [&] {
        textsIn(model); // Reading a row makes the model look for inner folders.
        settle(source);
        return textsIn(model)[0] + ' ' + textsIn(model, model.index(0, 0)).join(' ');
    };
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(shown(), "a:b:c: "); // The folder is still closed.
    model.open(model.index(0, 0));
    QCOMPARE(shown(), "a:b:c: 1");
    QCOMPARE(model.index(0, 0).data(KeyRows::RangeRole).value<KeyRange>().name, "a:b:c:");
    const QPersistentModelIndex key = model.indexOf("a:b:c:1");
    model.refreshVisible(allRows(model));
    QCOMPARE(shown(), "a:b:c: 1");
    QVERIFY(key.isValid());
    source.put("a:b:d");
    model.refreshVisible(allRows(model));
    QCOMPARE(shown(), "a:b: c: d");
    source.put("a:0");
    model.refreshAround("a:0");
    QCOMPARE(shown(), "a: 0 b:");
    model.close(model.index(0, 0));
    source.remove("a:0");
    model.refreshVisible(allRows(model));
    source.answerAll();
    QCOMPARE(shown(), "a:b: ");
}

void FolderModelTest::closedFoldersAreAskedOneAtATime()
{
    FakeKeySource source;
    source.setGeneratedKeys({kTenMillion, generatedKey});
    FolderModel model(source);
    model.setPrefix("t0:");
    source.answerAll();
    for (int row = 0; row < 400; ++row)
        textAt(model.index(row, 0));
    do {
        QCoreApplication::processEvents();
        QVERIFY(source.waiting() <= 1);
    } while (source.answerOne());
    QVERIFY(source.requests() > 50 && source.requests() < 200);
}

void FolderModelTest::lateAnswerForReopenedFolderIsIgnored()
{
    FakeKeySource source;
    source.fill(FolderModel::kPageRows * 3);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    model.setPrefix({});
    settle(source);
    const QModelIndex folder = model.index(0, 0);
    model.open(folder);
    source.answerAll();
    textAt(model.index(FolderModel::kPageRows, 0, folder));
    COMPARE_SOON(source.waiting(), std::size_t(1));
    model.close(folder);
    model.open(folder);
    QVERIFY(source.answerOne()); // The second page, requested before the folder was closed.
    QCOMPARE(textsIn(model, folder), QByteArrayList{"Loading…"});
    source.answerAll();
    QCOMPARE(model.index(0, 0, folder).data(KeyRows::KeyRole).toByteArray(), source.keys().first());
}

void FolderModelTest::failedRequestIsRepeatedOnlyByRefresh()
{
    FakeKeySource source;
    source.fill(3);
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    QSignalSpy failed(&model, &FolderModel::failed);
    source.setFailing(true);
    model.setPrefix({});
    source.answerAll();
    QCOMPARE(failed.size(), 1);
    QVERIFY(!model.hasAnswer());
    source.setFailing(false);
    model.refreshVisible({});
    settle(source);
    const QModelIndex folder = model.index(0, 0);
    source.setFailing(true);
    model.open(folder);
    source.answerAll();
    const int requests = source.requests();
    QCOMPARE(textsIn(model, folder), QByteArrayList{"No answer. Trying again…"});
    QCoreApplication::processEvents(); // The model sends its requests from the event loop.
    QCOMPARE(source.requests(), requests);
    source.setFailing(false);
    model.refreshVisible(allRows(model));
    source.answerAll();
    QCOMPARE(model.rowCount(folder), 3);
}

void FolderModelTest::rowsMatchServerAfterRandomOperations_data()
{
    QTest::addColumn<quint32>("seed");
    for (quint32 seed = 1; seed <= 12; ++seed)
        QTest::addRow("seed %u", seed) << seed;
}

void FolderModelTest::rowsMatchServerAfterRandomOperations()
{
    QFETCH(quint32, seed);
    QRandomGenerator random(seed);
    FakeKeySource source;
    FolderModel model(source);
    const QAbstractItemModelTester tester(&model, kTest);
    const auto anyKey = [&random] {
        QByteArray key;
        for (quint32 parts = random.bounded(3U) + 1; parts > 0; --parts)
            key += QByteArray::number(random.bounded(parts == 1 ? 700 : 3)) + ':';
        return random.bounded(10) == 0 ? key : key.chopped(1);
    };
    for (int i = 0; i < 2000; ++i)
        source.put(anyKey());
    model.setPrefix({});
    for (int turn = 0; turn < 400; ++turn) {
        const QModelIndexList rows = allRows(model);
        const auto row = [&] { return rows.at(random.bounded(int(rows.size()))); };
        switch (rows.isEmpty() ? 7 : random.bounded(9)) {
        case 0:
            source.put(anyKey());
            break;
        case 1:
            source.remove(source.keys().at(random.bounded(int(source.keys().size()))));
            break;
        case 2:
            model.refreshAround(anyKey());
            break;
        case 3:
            model.refreshVisible(rows.sliced(random.bounded(int(rows.size()))).first(1));
            break;
        case 4:
            model.open(row());
            break;
        case 5:
            if (random.bounded(4) == 0)
                model.close(row());
            break;
        case 6:
            textAt(rows.last());
            QCoreApplication::processEvents();
            break;
        default:
            if (source.waiting() > 0)
                source.answerOne(random.bounded(static_cast<quint32>(source.waiting())));
        }
    }
    source.answerAll();
    for (int turn = 0; turn < 5; ++turn) {
        for (const QModelIndex &index : allRows(model))
            textAt(index); // Reading a row makes the model load missing ones.
        QCoreApplication::processEvents();
        source.answerAll();
        model.refreshVisible(allRows(model));
        source.answerAll();
    }
    QStringList shown;
    for (const QModelIndex &index : allRows(model))
        shown.append(textAt(index) + index.data(KeyRows::CountRole).toString());
    // A new model, in which the same folders are opened, must have the same rows.
    FolderModel expected(source);
    expected.setPrefix({});
    source.answerAll();
    for (int turn = 0; turn < 5; ++turn) {
        for (const QModelIndex &index : allRows(model))
            if (const auto folder = model.folderAt(index); folder && model.rowCount(index) > 0)
                expected.open(expected.indexTowards(*folder));
        source.answerAll();
        for (const QModelIndex &index : allRows(expected))
            textAt(index);
        QCoreApplication::processEvents();
        source.answerAll();
    }
    QStringList wanted;
    for (const QModelIndex &index : allRows(expected))
        wanted.append(textAt(index) + index.data(KeyRows::CountRole).toString());
    QCOMPARE(shown, wanted);
}

QTEST_GUILESS_MAIN(FolderModelTest)
#include "tst_folder_model.moc"
