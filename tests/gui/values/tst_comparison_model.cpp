// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/comparison_model.h"
#include "shared/text/json_text.h"
#include "shared/text/strict_json.h"

#include <QAbstractItemModelTester>
#include <QRandomGenerator>
#include <QTest>

using namespace dynakv::admin;
using Side = ComparisonModel::Side;

namespace {

/// Replaces the lines of \a left that are in \a differences by those of \a right.
QByteArrayList applied(const QByteArrayList &left, const QByteArrayList &right,
                       const std::vector<dynakv::text::Difference> &differences)
{
    QByteArrayList result;
    qsizetype at = 0;
    for (const dynakv::text::Difference &each : differences) {
        result += left.mid(at, each.left - at);
        result += right.mid(each.right, each.rightCount);
        at = each.left + each.leftCount;
    }
    return result + left.mid(at);
}

qsizetype changedLines(const std::vector<dynakv::text::Difference> &differences)
{
    qsizetype lines = 0;
    for (const dynakv::text::Difference &each : differences)
        lines += each.leftCount + each.rightCount;
    return lines;
}

} // namespace

class ComparisonModelTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void differencesAreMinimalAndCorrect_data();
    void differencesAreMinimalAndCorrect();
    void differencesOfRandomTextsAreCorrect();
    void textsWithoutCommonLinesGiveOneDifference();
    void changesOfBothSidesAreMerged();
    void changesInNeighbouringLinesAreMerged();
    void sideCanBeChosenForEachDifference();
    void mergeKeepsWhatOnlyOneSideChanged();
    void eachSideOfRandomTextsCanBeRestored();
};

void ComparisonModelTest::differencesAreMinimalAndCorrect_data()
{
    QTest::addColumn<QByteArray>("left");
    QTest::addColumn<QByteArray>("right");
    QTest::addColumn<int>("changes");
    QTest::newRow("equal") << QByteArray("abc") << QByteArray("abc") << 0;
    QTest::newRow("left text is empty") << QByteArray() << QByteArray("abc") << 3;
    QTest::newRow("changed in the middle") << QByteArray("abcde") << QByteArray("abXde") << 2;
    QTest::newRow("added in two places") << QByteArray("abc") << QByteArray("XabYc") << 2;
    QTest::newRow("example of Myers' paper") << QByteArray("abcabba") << QByteArray("cbabac") << 5;
}

void ComparisonModelTest::differencesAreMinimalAndCorrect()
{
    QFETCH(QByteArray, left);
    QFETCH(QByteArray, right);
    const auto linesOf = [](const QByteArray &text) {
        QByteArrayList lines;
        for (const char c : text)
            lines.append(QByteArray(1, c));
        return lines;
    };
    const auto differences = dynakv::text::differencesOf(linesOf(left), linesOf(right));
    QTEST(int(changedLines(differences)), "changes");
    QCOMPARE(applied(linesOf(left), linesOf(right), differences), linesOf(right));
}

void ComparisonModelTest::differencesOfRandomTextsAreCorrect()
{
    QRandomGenerator random(1);
    const auto text = [&random] {
        QByteArrayList lines;
        for (int i = random.bounded(40); i > 0; --i)
            lines.append(QByteArray::number(random.bounded(4)));
        return lines;
    };
    for (int i = 0; i < 2000; ++i) {
        const QByteArrayList left = text();
        const QByteArrayList right = text();
        const auto differences = dynakv::text::differencesOf(left, right);
        QCOMPARE(applied(left, right, differences), right);
        // There is at least one common line between two differences.
        for (std::size_t each = 1; each < differences.size(); ++each)
            QVERIFY(differences[each].left >
                    differences[each - 1].left + differences[each - 1].leftCount);
    }
}

void ComparisonModelTest::textsWithoutCommonLinesGiveOneDifference()
{
    QByteArrayList left{"same"};
    QByteArrayList right{"same"};
    for (int i = 0; i < 100'000; ++i) {
        left.append(QByteArray::number(i));
        right.append('x' + QByteArray::number(i));
    }
    const std::vector<dynakv::text::Difference> expected{{1, 100'000, 1, 100'000}};
    QCOMPARE(dynakv::text::differencesOf(left, right), expected);
}

void ComparisonModelTest::changesOfBothSidesAreMerged()
{
    const QByteArray base = R"({"name":"Ada","born":1815,"x":{"a":[1,2],"b":"{"},"tags":[]})";
    ComparisonModel model(
        base, R"({"name":"Ada L.","born":1815,"x":{"a":[1,2],"b":"{"},"tags":[]})",
        R"({"name":"Ada","born":1815,"x":{"a":[1,2],"b":"{"},"tags":[],"new":1})");
    const QAbstractItemModelTester tester(&model,
                                          QAbstractItemModelTester::FailureReportingMode::QtTest);
    QCOMPARE(model.differenceCount(), 2);
    QCOMPARE(model.chosen(0), Side::Theirs);
    QCOMPARE(model.chosen(1), Side::Mine);
    QVERIFY(dynakv::text::isJsonValue(model.result()));
    QCOMPARE(dynakv::text::compactJson(model.result()),
             R"({"name":"Ada L.","born":1815,"x":{"a":[1,2],"b":"{"},"tags":[],"new":1})");
}

void ComparisonModelTest::changesInNeighbouringLinesAreMerged()
{
    const ComparisonModel model(R"({"host":"old","port":1,"x":0})",
                                R"({"host":"new","port":1,"x":0})",
                                R"({"host":"old","port":5,"x":0})");
    QCOMPARE(model.differenceCount(), 2);
    QCOMPARE(dynakv::text::compactJson(model.result()), R"({"host":"new","port":5,"x":0})");
}

void ComparisonModelTest::sideCanBeChosenForEachDifference()
{
    const QByteArray theirs = R"({"a":1,"b":2,"c":3})";
    const QByteArray mine = R"({"a":10,"b":2,"c":30,"d":40})";
    ComparisonModel model(R"({"a":0,"b":2,"c":0})", theirs, mine);
    QCOMPARE(model.differenceCount(), 3);
    QCOMPARE(dynakv::text::compactJson(model.result()), mine);
    model.choose(0, Side::Theirs);
    QCOMPARE(dynakv::text::compactJson(model.result()), R"({"a":1,"b":2,"c":30,"d":40})");
    model.choose(1, Side::Theirs);
    model.choose(2, Side::Theirs);
    QCOMPARE(dynakv::text::compactJson(model.result()), theirs);
    const int row = model.rowOf(1);
    QCOMPARE(model.index(row, 0).data().toString().trimmed(), QStringLiteral("\"c\": 3"));
    QCOMPARE(model.index(row, 1).data().toString().trimmed(), QStringLiteral("\"c\": 30"));
    QVERIFY(model.index(row, 0).data(ComparisonModel::IsChosenRole).toBool());
    QVERIFY(!model.index(row, 1).data(ComparisonModel::IsChosenRole).toBool());
}

void ComparisonModelTest::mergeKeepsWhatOnlyOneSideChanged()
{
    const auto merged = [](const char *base, const char *theirs, const char *mine) {
        return dynakv::text::compactJson(ComparisonModel(base, theirs, mine).result());
    };
    QCOMPARE(merged(R"({"a":1,"b":2})", R"({"b":3,"a":1})", R"({"a":4,"b":2})"),
             R"({"a":4,"b":3})");
    QCOMPARE(merged(R"({"a":1,"b":2})", R"({"b":2})", R"({"a":1})"), "{}");
    QCOMPARE(merged("{}", R"({"a":{"x":1}})", R"({"a":{"y":2}})"), R"({"a":{"x":1,"y":2}})");
    QCOMPARE(merged(R"({"a":1})", R"({"a":1,"b":2})", "{}"), R"({"b":2})");
    QCOMPARE(merged("[1]", "[1,2]", "[1,3]"), "[1,2,3]");
    QCOMPARE(merged("[1]", "[1,2]", "[0,1,2]"), "[0,1,2]");
    // Their element may be another one, so nothing of it is merged into mine.
    QCOMPARE(merged(R"([{"a":1}])", R"([{"a":1,"b":2}])", R"([{"a":3}])"), R"([{"a":3}])");
    QCOMPARE(merged("1", "123", "12"), "12");
    QCOMPARE(ComparisonModel("a\nb", "A\nnew\nb", "a\nB", true).result(), "A\nnew\nB");
}

void ComparisonModelTest::eachSideOfRandomTextsCanBeRestored()
{
    QRandomGenerator random(1);
    const auto text = [&random] {
        QByteArray bytes;
        for (int i = random.bounded(16); i > 0; --i)
            bytes += "a{\n\n"[random.bounded(4)];
        return bytes;
    };
    for (int i = 0; i < 2000; ++i) {
        const QByteArray theirs = text();
        const QByteArray mine = text();
        ComparisonModel model(text(), theirs, mine, true);
        for (const Side side : {Side::Theirs, Side::Mine}) {
            for (int each = 0; each < model.differenceCount(); ++each)
                model.choose(each, side);
            QCOMPARE(model.result(), side == Side::Mine ? mine : theirs);
        }
    }
}

QTEST_GUILESS_MAIN(ComparisonModelTest)
#include "tst_comparison_model.moc"
