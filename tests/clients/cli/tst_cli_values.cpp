// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"

#include <QTest>

using namespace dynakv;

class TestCliValues : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void everyValueComesBackUnchanged_data();
    void everyValueComesBackUnchanged();
    void typeDecidesHowValueIsStored();
    void storedKindIsNamed();
    void wrongTypesAreRefused();
    void keysStayOnOneLine();
    void nounsFitTheirNumber();
    void durationsAreParsed_data();
    void durationsAreParsed();
};

void TestCliValues::everyValueComesBackUnchanged_data()
{
    QTest::addColumn<QByteArray>("bytes");
    const auto row = [](const char *name, const QByteArray &bytes) {
        QTest::newRow(name) << bytes;
    };
    row("empty", "");
    row("text", "hello");
    row("line breaks", "a\r\nb\n");
    row("quotes", R"("a\"b")");
    row("a number", "1.10");
    row("JSON", R"({"a": 1})");
    row("a zero byte", QByteArray("a\0b", 3));
    row("a byte order mark", "\xEF\xBB\xBFx");
    row("an emoji", "\xf0\x9f\x98\x80");
    row("a noncharacter", "\xEF\xBF\xBF");
    row("no UTF-8", "\xff\xfe");
    row("a surrogate", "\xed\xa0\x80");
}

void TestCliValues::everyValueComesBackUnchanged()
{
    QFETCH(const QByteArray, bytes);
    const auto value = cli::valueFrom(bytes, {});
    QVERIFY2(value, value ? "" : value.error().message.constData());
    QCOMPARE(cli::plainBytes(*value), bytes);
}

void TestCliValues::typeDecidesHowValueIsStored()
{
    QCOMPARE(cli::valueFrom("false", {})->bytes, QByteArray("false"));
    QCOMPARE(cli::valueFrom("false", "text")->bytes, QByteArray("\"false\""));
    QCOMPARE(cli::valueFrom("1.10", {})->bytes, QByteArray("\"1.10\""));
    QCOMPARE(cli::valueFrom("1.10\n", "json")->bytes, QByteArray("1.10"));
    const auto image = cli::valueFrom("x", "image/png");
    QVERIFY(image && image->isRaw);
    QCOMPARE(image->contentType, QByteArray("image/png"));
    QVERIFY(cli::valueFrom("\xff", {})->isRaw);
}

void TestCliValues::storedKindIsNamed()
{
    const auto kind = [](const QByteArray &text, const QByteArray &type = {}) {
        return cli::kindOf(*cli::valueFrom(text, type));
    };
    QCOMPARE(kind("hello"), QByteArray("text"));
    QCOMPARE(kind(""), QByteArray("text"));
    QCOMPARE(kind("true"), QByteArray("a boolean"));
    QCOMPARE(kind("false"), QByteArray("a boolean"));
    QCOMPARE(kind("null"), QByteArray("null"));
    QCOMPARE(kind("-5"), QByteArray("a number"));
    QCOMPARE(kind("{}"), QByteArray("a JSON object"));
    QCOMPARE(kind("[]"), QByteArray("a JSON array"));
    QCOMPARE(kind("\xff"), QByteArray("bytes"));
    QCOMPARE(kind("x", "image/png"), QByteArray("image/png"));
}

void TestCliValues::wrongTypesAreRefused()
{
    QVERIFY(!cli::valueFrom("{\"a\":1} x", "json"));
    QVERIFY(!cli::valueFrom("nan", "json"));
    QVERIFY(!cli::valueFrom("\xff", "text"));
    QVERIFY(!cli::valueFrom("x", "png"));
}

void TestCliValues::keysStayOnOneLine()
{
    QCOMPARE(cli::keyText("a\nb\tc\x7f"), QByteArray("a\\u000ab\\u0009c\\u007f"));
    QCOMPARE(cli::keyText("\xc2\x85 \xe2\x80\xa8 \xe2\x80\xa9"),
             QByteArray("\\u0085 \\u2028 \\u2029"));
    // Programs get all other bytes as they are.
    QCOMPARE(cli::keyText("a\\b \xff\xc3\xa4\"'"), QByteArray("a\\b \xff\xc3\xa4\"'"));
}

void TestCliValues::nounsFitTheirNumber()
{
    QCOMPARE(cli::countText(0, "key"), QByteArray("0 keys"));
    QCOMPARE(cli::countText(1, "key"), QByteArray("1 key"));
    QCOMPARE(cli::sizeText(1), QByteArray("1 byte"));
    QCOMPARE(cli::sizeText(1023), QByteArray("1023 bytes"));
    QCOMPARE(cli::sizeText(2048), QByteArray("2.0 KiB"));
}

void TestCliValues::durationsAreParsed_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<qint64>("seconds");
    const auto row = [](const char *text, qint64 seconds) {
        QTest::newRow(text) << QByteArray(text) << seconds;
    };
    row("90", 90);
    row("90s", 90);
    row("15m", 900);
    row("12h", 43'200);
    row("7d", 604'800);
    row("3650d", 315'360'000);
    for (const char *wrong : {"0", "-1s", "m", "1.5h", "5 m", "3651d", "99999999999d", "1w"})
        row(wrong, -1);
}

void TestCliValues::durationsAreParsed()
{
    QFETCH(const QByteArray, text);
    QFETCH(const qint64, seconds);
    const auto parsed = cli::parseDuration(text);
    QCOMPARE(parsed ? *parsed : -1, seconds);
}

QTEST_APPLESS_MAIN(TestCliValues)
#include "tst_cli_values.moc"
