// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/strict_json.h"

#include <QTest>

using namespace dynakv;
using text::parsePutBody;

namespace {

QByteArray nested(int depth)
{
    return QByteArray(depth, '[') + QByteArray(depth, ']');
}

} // namespace

/// Tests the only parser for values. The nodes, the client, DynaKV Admin and the command line use
/// it.
class TestStrictJson : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void keepsTextOfValue_data();
    void keepsTextOfValue();
    void findsFault_data();
    void findsFault();
    void refusesBody_data();
    void refusesBody();
    void readsBody();
    void keepsPartsOfObject();
    void limitsWhatItKeeps();
    void findsDuplicateAmongManyNames();
    void decodesNamesWithEscapes();
    void decodesStringsOnly();
    void quotesForJson();
};

void TestStrictJson::keepsTextOfValue_data()
{
    QTest::addColumn<QByteArray>("value");
    for (const char *text : {"1",
                             "-0",
                             "1.0",
                             "1E+2",
                             "-1.5e-10",
                             "1e-400",
                             "12345678901234567890",
                             "true",
                             "null",
                             "\"\"",
                             "\"\\u0041\\n\\\\\\\"\\/\"",
                             "\"\\ud83d\\ude00\"",
                             "\"\xf0\x9f\x98\x80\"",
                             "\"\x7f\"",
                             "\"\\u0000\"",
                             "[]",
                             "{}",
                             "[1,2 , 3]",
                             "{ \"b\" : [ { } ],\"a\":2}",
                             "[\"]\",\"}\"]",
                             "{\"value\":{\"value\":2}}",
                             "{\"\":1}",
                             "{\"a\":{\"x\":1},\"b\":[{\"x\":1},{\"x\":1}]}"})
        QTest::newRow(text) << QByteArray(text);
    QTest::newRow("64 levels") << nested(64);
    QTest::newRow("a long string") << '"' + QByteArray(500'000, 'x') + '"';
}

void TestStrictJson::keepsTextOfValue()
{
    QFETCH(QByteArray, value);
    QVERIFY(!text::findJsonFault("\r\n " + value + "\t"));
    QVERIFY(text::isJsonValue(value));
    QVERIFY(!text::isJsonValue(value + ' '));
    for (const QByteArray &body :
         {"{\"value\":" + value + "}", "\r\n { \"value\" \t: " + value + " \n} "}) {
        const auto envelope = parsePutBody(body);
        QVERIFY2(envelope, envelope ? "" : envelope.error().message.constData());
        QCOMPARE(envelope->value, value);
        QVERIFY(!envelope->ttl);
    }
}

void TestStrictJson::findsFault_data()
{
    QTest::addColumn<QByteArray>("value");
    QTest::addColumn<QByteArray>("fault");
    const auto row = [](const QByteArray &value, const char *fault) {
        const QByteArray name = value.left(40).toPercentEncoding(" {}[]:,\"'");
        QTest::addRow("'%s'", name.constData()) << value << QByteArray(fault);
    };
    row("", "Line 1, column 1: it is empty");
    row(" ", "Line 1, column 2: it is empty");
    row("[1,]", "Line 1, column 4: a value is expected, not ']'");
    row("[1 2]", "Line 1, column 4: ',' or ']' is expected, not '2'");
    row("[1,\n 2", "Line 2, column 3: ',' or ']' is expected, not the end");
    row("[1}", "Line 1, column 3: ',' or ']' is expected, not '}'");
    row("{\"a\":1,}", "Line 1, column 8: a name in double quotes is expected, not '}'");
    row("{\"a\" 1}", "Line 1, column 6: ':' is expected, not '1'");
    row("{'a':1}", "Line 1, column 2: a name in double quotes is expected, not '''");
    row("{\n  \"a\": 1,\n  oops\n}", "Line 3, column 3: a name in double quotes");
    row("{\"\xC3\xBC\xC3\xBC\": \xC3\xBC}",
        "Line 1, column 8: a value is expected, not '\xC3\xBC'");
    row("[1}]", "Line 1, column 3:");
    row("{\"a\"::1}", "Line 1, column 6: a value is expected");
    row("{}}", "Line 1, column 3: the end is expected, not '}'");
    row("1 2", "Line 1, column 3: the end");
    row("[1] // no", "Line 1, column 5: the end");
    row("/**/1", "Line 1, column 1: a value");
    row("truex", "Line 1, column 5: the end");
    row("True", "Line 1, column 1: a value");
    row("NaN", "Line 1, column 1: a value");
    row("Infinity", "Line 1, column 1: a value");
    row("01", "Line 1, column 2: a number does not begin with 0");
    row("{\"a\":-012}", "Line 1, column 8: a number does not begin with 0");
    row("1.", "Line 1, column 3: a digit is expected, not the end");
    row("1e", "Line 1, column 3: a digit is expected");
    row("-", "Line 1, column 2:");
    row("+1", "Line 1, column 1:");
    row(".5", "Line 1, column 1:");
    row("0x1", "Line 1, column 2:");
    row("[1e400]", "Line 1, column 2: this number is too large");
    row("\"abc", "Line 1, column 5: a closing quotation mark is expected, not the end");
    row("\"a\nb\"", "Line 1, column 3: a line break inside quotes is written \\n");
    row("\"\t\"", "Line 1, column 2: a control character inside quotes is written \\u00XX");
    row("{\"\t\":1}", "Line 1, column 3: a control character");
    row("\"\\x41\"", "Line 1, column 2: this escape does not exist");
    row("\"\\u12g4\"", "Line 1, column 2: \\u needs four hexadecimal digits");
    row("\"\\ud800\"", "Line 1, column 2: this surrogate escape has no partner");
    // The column of a lone low surrogate depends on the version of RapidJSON.
    row("\"\\udc00\"", "this surrogate escape has no partner");
    row("{\"\\udfff\":1}", "this surrogate escape has no partner");
    row("\"\\ude00\\ud83d\"", "this surrogate escape has no partner");
    row("\xEF\xBB\xBF{}", "Line 1, column 1: a value is expected");
    row("\"a\xFF\"", "Line 1, column 3: this is not valid UTF-8");
    row("\"\xc0\x80\"", "Line 1, column 2: this is not valid UTF-8");
    row("\"\xed\xa0\x80\"", "Line 1, column 2: this is not valid UTF-8");
    row("\"\xe2\x82\"", "Line 1, column 2: this is not valid UTF-8");
    row("\"\xf4\x90\x80\x80\"", "Line 1, column 2: this is not valid UTF-8");
    row("\xFF", "Line 1, column 1: a value is expected, not the byte 0xff");
    row(QByteArray("\"a\0\"", 4),
        "Line 1, column 3: a closing quotation mark is expected, not the byte 0x00");
    row(QByteArray("1\0", 2), "Line 1, column 2: the end is expected, not the byte 0x00");
    row(QByteArray("[\0 1]", 5), "Line 1, column 2: a value is expected, not the byte 0x00");
    row("{\"a\":1,\n\"a\":2}", "Line 2, column 1: an object has this member twice");
    row("[[{\"a\":[],\"b\":1,\"\\u0061\":2}]]",
        "Line 1, column 22: an object has this member twice");
    row(nested(65), "Line 1, column 65: it is nested more than 64 levels deep");
    row(QByteArray(3'000'000, '['), "Line 1, column 65: it is nested more than 64 levels deep");
}

/// What is no value must not be accepted in the body of a PUT either.
void TestStrictJson::findsFault()
{
    QFETCH(QByteArray, value);
    QFETCH(QByteArray, fault);
    const auto found = text::findJsonFault(value);
    QVERIFY(found);
    QVERIFY2(toText(*found).startsWith(fault) || found->what == fault, toText(*found).constData());
    QVERIFY(!text::isJsonValue(value));
    QVERIFY(!parsePutBody("{\"value\":" + value + '}'));
}

void TestStrictJson::refusesBody_data()
{
    QTest::addColumn<QByteArray>("body");
    QTest::addColumn<QByteArray>("because");
    const auto row = [](const char *name, const QByteArray &body, const QByteArray &because) {
        QTest::newRow(name) << body << because;
    };
    row("nothing", "", "it is empty (at byte 0)");
    row("a number", "1", "object");
    row("an array", "[{\"value\":1}]", "object");
    row("form", "value=1", "a value is expected, not 'v' (at byte 0)");
    row("no value", "{\"ttl\":1}", "'value' is missing");
    row("value in an inner object only", "{\"a\":{\"value\":1}}", "member \"a\" is not known");
    row("TTL in capitals", "{\"value\":1,\"TTL\":1}", "member \"TTL\" is not known");
    row("value twice, once escaped", "{\"value\":1,\"v\\u0061lue\":2}", "twice");
    row("65 levels in an unknown member", "{\"value\":1,\"x\":" + nested(65) + "}", "64 levels");
    row("open object", "{\"value\":1", "not the end");
    row("text after the end", "{\"value\":1}x", "not 'x'");
    row("NUL after the end", QByteArray("{\"value\":1}\0", 12), "0x00");
    row("ttl of text", "{\"value\":1,\"ttl\":\"5\"}", "ttl");
    row("ttl of null", "{\"value\":1,\"ttl\":null}", "ttl");
    row("ttl of an array", "{\"value\":1,\"ttl\":[5]}", "ttl");
}

void TestStrictJson::refusesBody()
{
    QFETCH(QByteArray, body);
    QFETCH(QByteArray, because);
    const auto envelope = parsePutBody(body);
    QVERIFY(!envelope);
    QCOMPARE(envelope.error().code, base::ErrorCode::Invalid);
    QVERIFY2(envelope.error().message.contains(because), envelope.error().message.constData());
}

void TestStrictJson::readsBody()
{
    for (const char *body : {R"({"value":[7],"ttl":1.5})", R"({"ttl": 1.5 ,"\u0076alue":[7]})"}) {
        const auto envelope = parsePutBody(body);
        QVERIFY(envelope);
        QCOMPARE(envelope->value, "[7]");
        QCOMPARE(envelope->ttl, QByteArray("1.5"));
    }
}

void TestStrictJson::keepsPartsOfObject()
{
    const QByteArray text = R"( {"b" : "x\"y", "\u0061":[ 1.0 ,{"c":[2]} , [] ,"z"] ,"":-1 } )";
    const auto shown = [](const std::vector<text::JsonMember> &members,
                          const auto &self) -> QByteArray {
        QByteArray result;
        for (const text::JsonMember &member : members)
            result += member.name + '=' + member.text.toByteArray() + '(' +
                      self(member.parts, self) + ')';
        return result;
    };
    const auto shownTo = [&](int levels) {
        const auto members = text::parseJsonObject(text, levels);
        return members ? shown(*members, shown) : members.error().message;
    };
    QCOMPARE(shownTo(1), QByteArray(R"(b="x\"y"()a=[ 1.0 ,{"c":[2]} , [] ,"z"]()=-1())"));
    QCOMPARE(shownTo(3), QByteArray(R"(b="x\"y"()a=[ 1.0 ,{"c":[2]} , [] ,"z"](=1.0()={"c":[2]})"
                                    R"((c=[2]())=[]()="z"())=-1())"));
    // Each level leaves space for whole values.
    QVERIFY(text::parseJsonObject("{\"a\":[" + nested(64) + "]}", 2));
    QVERIFY(!text::parseJsonObject("{\"a\":[" + nested(64) + "]}", 1));
}

void TestStrictJson::limitsWhatItKeeps()
{
    const QByteArray many = "{\"a\":[" + QByteArray("1,").repeated(200'000) + "1]}";
    QVERIFY(text::parseJsonObject(many, 1));
    QVERIFY(!text::parseJsonObject(many, 2));
}

void TestStrictJson::findsDuplicateAmongManyNames()
{
    for (int count : {1, 15, 16, 17, 18, 300}) {
        QByteArray members;
        for (int i = 0; i < count; ++i)
            members += "\"m" + QByteArray::number(i) + "\":{\"m0\":[{\"m0\":1}],\"m1\":2},";
        const auto all = text::parseJsonObject('{' + members.chopped(1) + '}');
        QVERIFY2(all, all ? "" : all.error().message.constData());
        QCOMPARE(static_cast<int>(all->size()), count);
        QVERIFY(text::parseJsonObject("{\"in\":[{" + members.chopped(1) + "}]}"));
        for (int again : {0, count / 2, count - 1}) {
            const QByteArray twice = members + "\"m" + QByteArray::number(again) + "\":1";
            QVERIFY(!text::parseJsonObject('{' + twice + '}'));
            QVERIFY(!text::parseJsonObject("{\"in\":[{" + twice + "}]}"));
        }
    }
}

void TestStrictJson::decodesNamesWithEscapes()
{
    const QByteArray text = R"({"a\"b":1,"\u0061":2,"\\":3,"x\"":4,"":5,"plain" : 6})";
    const auto members = text::parseJsonObject(text);
    QVERIFY(members);
    QByteArrayList names;
    for (const text::JsonMember &member : *members)
        names += member.name;
    QCOMPARE(names, (QByteArrayList{"a\"b", "a", "\\", "x\"", "", "plain"}));
}

void TestStrictJson::decodesStringsOnly()
{
    QCOMPARE(text::fromJsonString(R"("a\u0000\n\ud83d\ude00")"),
             QByteArray("a\0\n\xf0\x9f\x98\x80", 7));
    // Qt's own parser would drop the byte order mark.
    QCOMPARE(text::fromJsonString("\"\xEF\xBB\xBFk\""), QByteArray("\xEF\xBB\xBFk"));
    for (const char *other : {"", "1", "null", "[\"a\"]", "{\"a\":\"b\"}", "\"a"})
        QVERIFY2(!text::fromJsonString(other), other);
}

void TestStrictJson::quotesForJson()
{
    QCOMPARE(text::toJsonString("a\"b\\c\n\t\r\x7f\xc3\xa9"),
             "\"a\\\"b\\\\c\\n\\t\\r\x7f\xc3\xa9\"");
}

QTEST_APPLESS_MAIN(TestStrictJson)
#include "tst_strict_json.moc"
