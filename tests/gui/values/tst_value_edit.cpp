// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/value_edit.h"
#include "shared/text/collection.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::admin;

/// An edit is applied to a later version of its value.
class ValueEditTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void changesAreMerged_data();
    void changesAreMerged();
    void decisionCoversOnlyItsPlace();
    void patchNamesOnlyMyChanges();
    void commandsNameNoPositions();

private:
    /// \a type is empty for JSON, `text`, or a type of Redis.
    static client::Value valueOf(const QByteArray &bytes, const QByteArray &type = {})
    {
        const QByteArray ofRedis = "application/vnd.dynakv." + type + "+json";
        return {bytes, !type.isEmpty(),
                type.isEmpty()   ? QByteArray()
                : type == "text" ? QByteArray("text/plain")
                                 : ofRedis,
                "1"};
    }
};

void ValueEditTest::changesAreMerged_data()
{
    QTest::addColumn<QByteArrayList>("sides"); // Type, base, theirs, mine, result.
    const auto row = [](const char *name, const QByteArrayList &sides) {
        QTest::newRow(name) << sides;
    };
    row("nested members", {"", R"({"a":{"x":1,"y":1}})", R"({"a":{"x":1,"y":2},"b":0})",
                           R"({"a":{"x":null,"y":1}})", R"({"a":{"x":null,"y":2},"b":0})"});
    row("same member", {"", R"({"a":1})", R"({"a":2})", R"({"a":3})", "asks"});
    row("edited and removed", {"", R"({"a":1,"b":1})", R"({"b":1})", R"({"a":3,"b":1})", "asks"});
    row("layout",
        {"", "{\n    \"a\": [1, 2],\n    \"b\": 1\n}", "{\n    \"a\": [1, 2],\n    \"b\": 2\n}",
         "{\n    \"a\": [3],\n    \"b\": 1\n}", "{\n    \"a\": [3],\n    \"b\": 2\n}"});
    row("elements that have changed places",
        {"", R"([{"id":"a","n":1,"ban":0},{"id":"b","n":0,"ban":0}])",
         R"([{"id":"b","n":3,"ban":0},{"id":"a","n":2,"ban":0}])",
         R"([{"id":"a","n":1,"ban":1},{"id":"b","n":0,"ban":0}])", "asks"});
    row("different elements", {"", R"([{"n":1},{"n":2}])", R"([{"n":1},{"n":3}])",
                               R"([{"n":0},{"n":2}])", R"([{"n":0},{"n":3}])"});
    row("number", {"", "1", "2", "3", "asks"});
    row("written again", {"", "1", "1", "3", "3"});
    row("lines", {"text", "a\r\nb\r\n", "a\r\nB\r\n", "A\r\nb\r\n", "A\r\nB\r\n"});
    row("lines of a string", {"", R"("a\nb")", R"("a\nb\nc")", R"("A\nb")", R"("A\nb\nc")"});
    row("binary", {"text", "\xff\na\nb", "\xff\na\nB", "\xff\nA\nb", "asks"});
    row("set", {"set", R"(["b"])", R"(["a","c"])", R"(["d","a"])", R"(["a","c","d"])"});
    row("queue",
        {"list", R"(["a","b","c"])", R"(["b","c","d"])", R"(["a","B","c"])", R"(["B","c","d"])"});
}

void ValueEditTest::changesAreMerged()
{
    QFETCH(const QByteArrayList, sides);
    const ValueEdit edit{valueOf(sides[1], sides[0]), valueOf(sides[3], sides[0])};
    QCOMPARE(edit.appliedTo(valueOf(sides[2], sides[0])).value_or("asks"), sides[4]);
}

void ValueEditTest::decisionCoversOnlyItsPlace()
{
    ValueEdit edit{valueOf(R"({"a":1,"b":1,"c":1})"), valueOf(R"({"a":0,"b":0,"c":1})")};
    edit.decided = edit.overlapsWith(valueOf(R"({"a":2,"b":1,"c":1})"));
    QCOMPARE(edit.appliedTo(valueOf(R"({"a":3,"b":1,"c":3})")).value_or("asks"),
             R"({"a":0,"b":0,"c":3})");
    QVERIFY(!edit.appliedTo(valueOf(R"({"a":3,"b":3,"c":3})")));
    QVERIFY(!edit.replacesAll(valueOf(R"({"a":3,"b":1,"c":3})")));

    // Their change of a line has grown over its neighbours, which the user has not touched.
    ValueEdit lines{valueOf("a\nb\nc", "text"), valueOf("a\nmine\nc", "text")};
    lines.decided = lines.overlapsWith(valueOf("a\nB\nc", "text"));
    QVERIFY(lines.appliedTo(valueOf("a\nBB\nc", "text")));
    QVERIFY(!lines.appliedTo(valueOf("a\nB\nnew\nc", "text")));
}

void ValueEditTest::patchNamesOnlyMyChanges()
{
    const auto patch = [](const QByteArray &theirs, const QByteArray &mine) {
        const ValueEdit edit{valueOf(R"({"a":{"x":1,"y":1},"b":[1,2],"c":1})"), valueOf(mine)};
        const auto merged = edit.appliedTo(valueOf(theirs));
        return merged ? edit.patchFor(valueOf(theirs), *merged).value_or("none")
                      : QByteArray("asks");
    };
    const QByteArray theirs = R"({"a":{"x":1,"y":2},"b":[1,3],"c":1})";
    QCOMPARE(patch(theirs, R"({"a":{"x":5,"y":1},"b":[1, 2]})"), R"({"a":{"x":5},"c":null})");
    QCOMPARE(patch(theirs, R"({"a":{"x":null,"y":1},"b":[1,2],"c":1})"), "none");
    QCOMPARE(patch(theirs, R"({"a":{"x":1,"y":1},"b":[0,2],"c":1})"), "none");
}

void ValueEditTest::commandsNameNoPositions()
{
    const auto commands = [](const QByteArray &type, const QByteArray &from, const QByteArray &to) {
        QByteArrayList lines;
        for (const QByteArrayList &words : commandsFor("k", valueOf(from, type), to))
            lines += words.join(' ');
        return lines.join(';');
    };
    QCOMPARE(commands("hash", R"({"a":"1","b":"1","c":"1"})", R"({"a":"2","c":"1"})"),
             "HSET k a 2;HDEL k b");
    QCOMPARE(commands("set", R"(["a"])", R"(["base64:Yg=="])"), "SADD k b;SREM k a");
    QCOMPARE(commands("zset", R"({"a":1,"b":2})", R"({"a":0.1,"b":2,"c":"-inf"})"),
             "ZADD k -inf c 0.1 a");
    QCOMPARE(commands("list", R"(["a","b","c"])", R"(["a","B","c","d"])"),
             "LINSERT k BEFORE b B;LREM k 1 b;RPUSH k d");
    QCOMPARE(commands("list", R"(["a","x","a"])", R"(["a","x","b"])"), "");
}

QTEST_MAIN(ValueEditTest)
#include "tst_value_edit.moc"
