// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/json_text.h"

#include <QTest>

using namespace dynakv::admin;

class JsonTextTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void layoutChangesOnlyWhitespace_data();
    void layoutChangesOnlyWhitespace();
    void indentationOfDeepNestingIsLimited();
    void longestLineIsMeasured();
};

void JsonTextTest::layoutChangesOnlyWhitespace_data()
{
    QTest::addColumn<QByteArray>("compact");
    QTest::addColumn<QByteArray>("pretty");
    QTest::newRow("scalar") << QByteArray("1.0e2") << QByteArray("1.0e2");
    QTest::newRow("empty object and array")
        << QByteArray("[{},[]]") << QByteArray("[\n  {},\n  []\n]");
    QTest::newRow("order and numbers are kept")
        << QByteArray(R"({"b":1.0,"a":[1,"x: , {"]})")
        << QByteArray("{\n  \"b\": 1.0,\n  \"a\": [\n    1,\n"
                      "    \"x: , {\"\n  ]\n}");
    QTest::newRow("escapes are kept")
        << QByteArray(R"(["\"\\",""])") << QByteArray("[\n  \"\\\"\\\\\",\n  \"\"\n]");
}

void JsonTextTest::layoutChangesOnlyWhitespace()
{
    QFETCH(QByteArray, compact);
    QFETCH(QByteArray, pretty);
    QCOMPARE(dynakv::text::prettyJson(compact), pretty);
    QCOMPARE(dynakv::text::prettyJson(pretty), pretty);
    QCOMPARE(dynakv::text::compactJson(pretty), compact);
    QCOMPARE(dynakv::text::compactJson(compact), compact);
}

void JsonTextTest::indentationOfDeepNestingIsLimited()
{
    // Without a limit for the indentation, these 200 KB would become 20 GB.
    const QByteArray deep = QByteArray(100'000, '[') + QByteArray(100'000, ']');
    QVERIFY(dynakv::text::prettyJson(deep).size() < deep.size() * 70);
    QCOMPARE(dynakv::text::compactJson(dynakv::text::prettyJson(deep)), deep);
}

void JsonTextTest::longestLineIsMeasured()
{
    QCOMPARE(dynakv::text::longestLine(""), 0);
    QCOMPARE(dynakv::text::longestLine("abc"), 3);
    QCOMPARE(dynakv::text::longestLine("a\nabcd\nab"), 4);
    QCOMPARE(dynakv::text::longestLine("a\nabcd"), 4);
}

QTEST_APPLESS_MAIN(JsonTextTest)
#include "tst_json_text.moc"
