// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/collection_model.h"

#include <QAbstractItemModelTester>
#include <QTest>

using namespace dynakv;
using namespace dynakv::admin;
using text::Collection;

namespace {

SharedCollection parsed(Collection::Kind kind, const QByteArray &json)
{
    return std::make_shared<Collection>(*Collection::fromJson(kind, json));
}

/// Returns a list with one element for each letter.
SharedCollection listOfLetters(const QByteArray &letters)
{
    auto list = std::make_shared<Collection>(Collection::Kind::List);
    for (const char letter : letters)
        list->entries.push_back({QByteArray(1, letter)});
    return list;
}

QString columnOf(const CollectionModel &model, int column)
{
    QStringList cells;
    for (int row = 0; row < model.rowCount(); ++row)
        cells += model.index(row, column).data().toString();
    return cells.join(QLatin1Char(' '));
}

} // namespace

/// The rows of collections, without a window and without a node.
class CollectionModelTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void ranksStayThroughFilterAndOrder();
    void numbersAreSortedBySize();
    void indexFollowsItsEntry();
    void listRowIsFoundOnlyWithoutDoubt_data();
    void listRowIsFoundOnlyWithoutDoubt();
    void shownLineGivesTheSameBytes_data();
    void shownLineGivesTheSameBytes();
    void renamingKeepsTheStoredValue();
    void markOfDeletionIsNoElement();
};

void CollectionModelTest::ranksStayThroughFilterAndOrder()
{
    CollectionModel model;
    const QAbstractItemModelTester tester(&model);
    model.reset(
        parsed(Collection::Kind::SortedSet, R"({"Zoë":"-inf","bob":2.5,"ZOE":1700000000000})"));
    QCOMPARE(columnOf(model, 2), u"-inf 2.5 1700000000000");
    model.sort(2, Qt::DescendingOrder);
    QCOMPARE(columnOf(model, 0), u"2 1 0");
    model.setFilter(QStringLiteral("zo"));
    QCOMPARE(columnOf(model, 0), u"2 0");
    model.setFilter(QStringLiteral("OË"));
    QCOMPARE(columnOf(model, 1), u"Zoë");
}

void CollectionModelTest::numbersAreSortedBySize()
{
    CollectionModel model;
    model.reset(
        parsed(Collection::Kind::Hash, R"({"a":"10","b":"x","c":"9","d":"-1.5","e":"1x"})"));
    model.sort(1, Qt::AscendingOrder);
    QCOMPARE(columnOf(model, 1), u"-1.5 9 10 1x x");
}

void CollectionModelTest::indexFollowsItsEntry()
{
    CollectionModel model;
    const QAbstractItemModelTester tester(&model);
    model.reset(parsed(Collection::Kind::SortedSet, R"({"a":1,"b":2,"c":3})"));
    const QPersistentModelIndex moved = model.index(0, 1);
    const QPersistentModelIndex removed = model.index(1, 1);
    model.update(parsed(Collection::Kind::SortedSet, R"({"c":3,"d":4,"e":5,"a":9})"));
    QCOMPARE(moved.row(), 3);
    QVERIFY(!removed.isValid());
}

void CollectionModelTest::listRowIsFoundOnlyWithoutDoubt_data()
{
    QTest::addColumn<QByteArray>("before");
    QTest::addColumn<QByteArray>("after");
    QTest::addColumn<QByteArray>("positions"); // A dash is no row.
    const auto row = [](const char *name, const char *before, const char *after, const char *to) {
        QTest::newRow(name) << QByteArray(before) << QByteArray(after) << QByteArray(to);
    };
    row("unchanged", "aaa", "aaa", "012");
    row("pushed at the head", "abc", "xabc", "123");
    row("queue", "abc", "bcd", "-01");
    row("repeated beside a unique one", "aaba", "xaabay", "1234");
    row("only repeated ones", "aa", "aaa", "--");
    row("one of two equal ones removed", "xaay", "xay", "0--2");
    row("equal one inserted", "xay", "xaay", "0-3");
    row("replaced", "abc", "axc", "012");
    row("removed", "abc", "ac", "0-1");
}

void CollectionModelTest::listRowIsFoundOnlyWithoutDoubt()
{
    QFETCH(QByteArray, before);
    QFETCH(QByteArray, after);
    QByteArray found;
    for (const int position : matchRows(*listOfLetters(before), *listOfLetters(after)))
        found += position == kNoRow ? "-" : QByteArray::number(position);
    QTEST(found, "positions");
}

void CollectionModelTest::shownLineGivesTheSameBytes_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<QString>("line");
    QTest::newRow("backslash") << QByteArray(R"(C:\x41)") << QStringLiteral(R"(C:\x41)");
    QTest::newRow("binary") << QByteArray("\xff\\\0", 3) << QStringLiteral(R"(\xff\\\x00)");
    QTest::newRow("byte order mark")
        << QByteArray("\xef\xbb\xbf") << QStringLiteral(R"(\xef\xbb\xbf)");
    QTest::newRow("empty") << QByteArray() << QString();
}

void CollectionModelTest::shownLineGivesTheSameBytes()
{
    QFETCH(QByteArray, bytes);
    QTEST(lineOf(bytes), "line");
    QCOMPARE(withTyped({bytes}, RowPart::Name, lineOf(bytes))->name, bytes);
}

void CollectionModelTest::renamingKeepsTheStoredValue()
{
    const RowChange change{"redis/2/h", parsed(Collection::Kind::Hash, R"({"a":"1"})"), 0,
                           Collection::Entry{"b", "1"}};
    const RowPlan plan = planRowChange(change, parsed(Collection::Kind::Hash, R"({"a":"7"})"));
    QCOMPARE(plan.commands.size(), 1U);
    QCOMPARE(plan.commands[0].join(' '), "HSETNX h b 7");
    QVERIFY(plan.next && !plan.next->entry && plan.next->seenEntry()->value == "7");
}

void CollectionModelTest::markOfDeletionIsNoElement()
{
    const SharedCollection list = parsed(Collection::Kind::List, R"(["","0","x"])");
    QCOMPARE(planRowChange({"redis/0/l", list, 2}, list).commands.back().join(' '), "LREM l 1 1");
}

QTEST_GUILESS_MAIN(CollectionModelTest)
#include "tst_collection_model.moc"
