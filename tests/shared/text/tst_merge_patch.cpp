// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/merge_patch.h"
#include "shared/text/strict_json.h"

#include <QTest>

using namespace dynakv::text;

namespace {

void addColumns()
{
    QTest::addColumn<QByteArray>("target");
    QTest::addColumn<QByteArray>("patch");
    QTest::addColumn<QByteArray>("result");
}

void row(const char *target, const char *patch, const char *result)
{
    QTest::addRow("%s with %s", target, patch)
        << QByteArray(target) << QByteArray(patch) << QByteArray(result);
}

void checkRow()
{
    QFETCH(const QByteArray, target);
    QFETCH(const QByteArray, patch);
    QTEST(mergePatch(target, patch).value(), "result");
}

} // namespace

class TestMergePatch : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void examplesOfRfcGiveItsResults_data();
    void examplesOfRfcGiveItsResults();
    void untouchedMembersKeepTheirText_data();
    void untouchedMembersKeepTheirText();
    void longArraysAreNoObstacle();
    void deepestPatchGivesValidValue();
    void tooManyMembersAreRefused();
    void repeatedIndentStopsAtTheLimit();
};

/// The table is that of RFC 7396, appendix A. Rows that are not two objects are one level deeper.
void TestMergePatch::examplesOfRfcGiveItsResults_data()
{
    addColumns();
    row(R"({"a":"b"})", R"({"a":"c"})", R"({"a":"c"})");
    row(R"({"a":"b"})", R"({"b":"c"})", R"({"a":"b","b":"c"})");
    row(R"({"a":"b"})", R"({"a":null})", "{}");
    row(R"({"a":"b","b":"c"})", R"({"a":null})", R"({"b":"c"})");
    row(R"({"a":["b"]})", R"({"a":"c"})", R"({"a":"c"})");
    row(R"({"a":"c"})", R"({"a":["b"]})", R"({"a":["b"]})");
    row(R"({"a":{"b":"c"}})", R"({"a":{"b":"d","c":null}})", R"({"a":{"b":"d"}})");
    row(R"({"a":[{"b":"c"}]})", R"({"a":[1]})", R"({"a":[1]})");
    row(R"({"x":["a","b"]})", R"({"x":["c","d"]})", R"({"x":["c","d"]})");
    row(R"({"x":{"a":"b"}})", R"({"x":["c"]})", R"({"x":["c"]})");
    row(R"({"x":{"a":"foo"}})", R"({"x":null})", "{}");
    row(R"({"x":{"a":"foo"}})", R"({"x":"bar"})", R"({"x":"bar"})");
    row(R"({"e":null})", R"({"a":1})", R"({"e":null,"a":1})");
    row(R"({"x":[1,2]})", R"({"x":{"a":"b","c":null}})", R"({"x":{"a":"b"}})");
    row("{}", R"({"a":{"bb":{"ccc":null}}})", R"({"a":{"bb":{}}})");
}

void TestMergePatch::examplesOfRfcGiveItsResults()
{
    checkRow();
}

void TestMergePatch::untouchedMembersKeepTheirText_data()
{
    addColumns();
    row(R"({"id":12345678901234567890,"f":1.0,"\u0041":"\/","n":0})", R"({"n":1.10})",
        R"({"id":12345678901234567890,"f":1.0,"\u0041":"\/","n":1.10})");
    row(R"({"\u0041":1,"a,\":":2})", R"({"A":null,"a,\":":3})", R"({"a,\":":3})");
    row("{\n  \"a\": 1,\n  \"b\": [ 2 ]\n}", R"( {"a":null,"c":3} )",
        "{\n  \"b\": [ 2 ],\n  \"c\": 3\n}");
    row(R"({ "a" : 1 , "b" : 2 , "c" : 3 })", R"({"b":null})", R"({ "a" : 1 , "c" : 3 })");
    row(R"({"a":[[{"x":1}]],"b":{"c":[],"d":{"e": 1}}})", R"({"b":{"d":{"f":[null]}}})",
        R"({"a":[[{"x":1}]],"b":{"c":[],"d":{"e": 1,"f": [null]}}})");
    row("{ }", "{}", "{ }");
}

void TestMergePatch::untouchedMembersKeepTheirText()
{
    checkRow();
}

void TestMergePatch::longArraysAreNoObstacle()
{
    const QByteArray list = '[' + QByteArray("0,").repeated(150'000) + "0]";
    QCOMPARE(mergePatch(R"({"list":)" + list + R"(,"a":{}})", R"({"a":{"b":1}})").value(),
             R"({"list":)" + list + R"(,"a":{"b":1}})");
}

void TestMergePatch::deepestPatchGivesValidValue()
{
    const QByteArray patch =
        QByteArray(R"({"a":)").repeated(kJsonDepthMax) + '1' + QByteArray(kJsonDepthMax, '}');
    QVERIFY(isJsonValue(patch));
    QCOMPARE(mergePatch("{}", patch).value(), patch);
    QCOMPARE(mergePatch(patch, patch).value(), patch);
}

void TestMergePatch::tooManyMembersAreRefused()
{
    QByteArray many = "{";
    for (int i = 0; i < 100'000; ++i)
        many += '"' + QByteArray::number(i) + "\":0,";
    many.back() = '}';
    QVERIFY(mergePatch(many, R"({"a":1})").error().message.contains("too many members"));
}

/// The whole result would have 10 GB.
void TestMergePatch::repeatedIndentStopsAtTheLimit()
{
    QByteArray patch = "{";
    for (int i = 0; i < 20'000; ++i)
        patch += '"' + QByteArray::number(i) + "\":0,";
    patch.back() = '}';
    const QByteArray target = '{' + QByteArray(500'000, ' ') + R"("a":1})";
    QVERIFY(mergePatch(target, patch, 1 << 20).error().message.contains("more than 1048576"));
    QCOMPARE(mergePatch("{}", R"({"a":1})", 7).value(), R"({"a":1})");
    QVERIFY(!mergePatch("{}", R"({"a":1})", 6));
}

QTEST_APPLESS_MAIN(TestMergePatch)
#include "tst_merge_patch.moc"
