// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_kind.h"
#include "admin-gui/values/display/value_unpack.h"

#include <QCborMap>
#include <QCborValue>
#include <QTest>

#include <zlib.h>

using namespace dynakv::admin;

namespace {

constexpr int kGzip = 16 + MAX_WBITS;
constexpr int kZlib = MAX_WBITS;

QByteArray compressed(const QByteArray &bytes, int format)
{
    z_stream stream{};
    deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, format, 8, Z_DEFAULT_STRATEGY);
    QByteArray result(static_cast<qsizetype>(deflateBound(&stream, uLong(bytes.size()))), '\0');
    QByteArray input = bytes;
    stream.next_in = reinterpret_cast<Bytef *>(input.data());
    stream.avail_in = static_cast<uInt>(input.size());
    stream.next_out = reinterpret_cast<Bytef *>(result.data());
    stream.avail_out = static_cast<uInt>(result.size());
    deflate(&stream, Z_FINISH);
    result.truncate(static_cast<qsizetype>(stream.total_out));
    deflateEnd(&stream);
    return result;
}

/// {"name": "Anna", "ids": [1, -2, 1.5], "raw": bytes}
QByteArray personInMessagePack()
{
    return QByteArray("\x83\xA4name\xA4"
                      "Anna\xA3ids\x93\x01\xFE\xCB\x3F\xF8\0\0\0\0\0\0\xA3raw\xC4\x02\x00\xFF",
                      35);
}

} // namespace

class ValueKindTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void formatIsRecognised_data();
    void formatIsRecognised();
    void mediaTypeDecidesAmbiguousFormat();
    void binaryFormatIsShownAsJson_data();
    void binaryFormatIsShownAsJson();
    void hostileBytesAreRefused_data();
    void hostileBytesAreRefused();
    void damagedBytesDoNotCrash();

    void compressedValuesAreUnpacked_data();
    void compressedValuesAreUnpacked();
    void decompressionBombIsNotUnpacked();
    void damagedGzipIsNotUnpacked();
    void textResemblingZlibIsNotUnpacked();
};

void ValueKindTest::formatIsRecognised_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<ValueKind>("kind");
    QTest::newRow("object") << QByteArray(" {\"a\": 1}") << ValueKind::Json;
    QTest::newRow("number") << QByteArray("17") << ValueKind::Text;
    QTest::newRow("invalid JSON") << QByteArray("{a}") << ValueKind::Text;
    QTest::newRow("empty") << QByteArray() << ValueKind::Text;
    QTest::newRow("PNG") << QByteArray("\x89PNG\r\n\x1A\n...") << ValueKind::Image;
    QTest::newRow("JPEG") << QByteArray("\xFF\xD8\xFF\xE0") << ValueKind::Image;
    QTest::newRow("text that begins with BM") << QByteArray("BM is a car") << ValueKind::Text;
    QTest::newRow("MessagePack") << personInMessagePack() << ValueKind::MessagePack;
    QTest::newRow("CBOR") << QCborMap{{QStringLiteral("a"), 1}}.toCborValue().toCbor()
                          << ValueKind::Cbor;
    // Bytes that look like MessagePack or CBOR by chance.
    QTest::newRow("a zero byte") << QByteArray(1, '\0') << ValueKind::Hex;
    QTest::newRow("small binary number") << QByteArray("\xCE\0\0\1\2", 5) << ValueKind::Hex;
    QTest::newRow("four bytes") << QByteArray("\x93\1\2\3", 4) << ValueKind::Hex;
    QTest::newRow("short text") << QByteArray("\xA1x") << ValueKind::Hex;
    QTest::newRow("MessagePack and more bytes") << personInMessagePack() + "x" << ValueKind::Hex;
}

void ValueKindTest::formatIsRecognised()
{
    QFETCH(QByteArray, bytes);
    QFETCH(ValueKind, kind);
    QCOMPARE(readValue(bytes, "application/octet-stream").kind, kind);
}

void ValueKindTest::mediaTypeDecidesAmbiguousFormat()
{
    const QByteArray list("\x83\1\2\3\4\5\6", 7);
    QCOMPARE(readValue(list, {}).kind, ValueKind::Hex);
    QCOMPARE(readValue(list, "application/x-msgpack").text,
             QByteArray("{\n  1: 2,\n  3: 4,\n  5: 6\n}"));
    QCOMPARE(readValue("17", "application/json").kind, ValueKind::Json);
    QCOMPARE(readValue("{oops", "application/json").kind, ValueKind::Text);
}

void ValueKindTest::binaryFormatIsShownAsJson_data()
{
    QTest::addColumn<ValueKind>("kind");
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<QByteArray>("text");
    const auto row = [](const char *name, const QByteArray &bytes, const char *text) {
        const bool isCbor = QByteArrayView(name).startsWith("CBOR");
        QTest::newRow(name) << (isCbor ? ValueKind::Cbor : ValueKind::MessagePack) << bytes
                            << QByteArray(text);
    };
    const auto hex = [row](const char *name, const char *bytes, const char *text) {
        row(name, QByteArray::fromHex(bytes), text);
    };
    row("a whole value", personInMessagePack(),
        "{\n  \"name\": \"Anna\",\n  \"ids\": [\n    1,\n    -2,\n    1.5\n  ],\n"
        "  \"raw\": h'00ff'\n}");
    hex("positive fixint", "7f", "127");
    hex("negative fixint", "e0", "-32");
    hex("negative fixint in one byte", "ff", "-1");
    hex("nil", "c0", "null");
    hex("false", "c2", "false");
    hex("true", "c3", "true");
    hex("bin 8", "c401aa", "h'aa'");
    hex("bin 16", "c50001aa", "h'aa'");
    hex("bin 32", "c600000001aa", "h'aa'");
    hex("ext 8", "c70105aa", "5(h'aa')");
    hex("ext 16", "c8000164aa", "100(h'aa')");
    hex("ext 32", "c90000000105aa", "5(h'aa')");
    hex("fixext 1", "d405aa", "5(h'aa')");
    hex("fixext 4", "d6ff01020304", "-1(h'01020304')");
    hex("fixext 16", "d88000112233445566778899aabbccddeeff",
        "-128(h'00112233445566778899aabbccddeeff')");
    hex("float 32", "ca3dcccccd", "0.1");
    hex("float 64", "cb3fb999999999999a", "0.1");
    hex("uint 8", "ccff", "255");
    hex("uint 16", "cdffff", "65535");
    hex("uint 32", "ceffffffff", "4294967295");
    hex("uint 64", "cfffffffffffffffff", "18446744073709551615");
    hex("int 8", "d080", "-128");
    hex("int 8 above 0", "d07f", "127");
    hex("int 16", "d18000", "-32768");
    hex("int 32", "d280000000", "-2147483648");
    hex("int 64", "d38000000000000000", "-9223372036854775808");
    hex("fixstr with 31 bytes", "bf61616161616161616161616161616161616161616161616161616161616161",
        "\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\"");
    hex("str 8", "d90161", "\"a\"");
    hex("str 16", "da0002c3bc", "\"\xC3\xBC\"");
    hex("str 32", "db0000000122", "\"\\\"\"");
    hex("array 16", "dc0000", "[]");
    hex("array 32", "dd0000000101", "[\n  1\n]");
    hex("map 16", "de0000", "{}");
    hex("map 32", "df00000001c0a0", "{\n  null: \"\"\n}");
    hex("CBOR", "a3 646c697374 85 01 21 f93800 f5 f7 6474696d65 c107 03 4200ff",
        "{\n  \"list\": [\n    1,\n    -2,\n    0.5,\n    true,\n    undefined\n"
        "  ],\n  \"time\": 1(7),\n  3: h'00ff'\n}");
    hex("CBOR of unknown length, with a text in parts", "9f7f61616162ff05ff",
        "[\n  \"ab\",\n  5\n]");
    hex("CBOR with its mark", "d9d9f70a", "10");
    hex("CBOR above 2^63", "1bffffffffffffffff", "18446744073709551615");
    hex("CBOR below -2^63", "3bffffffffffffffff", "-18446744073709551616");
    hex("CBOR with a simple value", "f820", "simple(32)");
}

void ValueKindTest::binaryFormatIsShownAsJson()
{
    QFETCH(ValueKind, kind);
    QFETCH(QByteArray, bytes);
    QFETCH(QByteArray, text);
    QCOMPARE(readValueAs(kind, bytes), text);
    QVERIFY(!readValueAs(kind, bytes + '\0'));
}

void ValueKindTest::hostileBytesAreRefused_data()
{
    QTest::addColumn<ValueKind>("kind");
    QTest::addColumn<QByteArray>("bytes");
    const auto row = [](const char *name, ValueKind kind, const QByteArray &bytes) {
        QTest::newRow(name) << kind << bytes;
    };
    row("empty", ValueKind::MessagePack, {});
    row("unused type", ValueKind::MessagePack, "\xC1");
    row("four billion elements", ValueKind::MessagePack, QByteArray("\xDD\xFF\xFF\xFF\xFF\1", 6));
    row("four billion members", ValueKind::MessagePack, QByteArray("\xDF\xFF\xFF\xFF\xFF\1", 6));
    row("four gigabytes of text", ValueKind::MessagePack, QByteArray("\xDB\xFF\xFF\xFF\xFFx", 6));
    row("four gigabytes of data", ValueKind::MessagePack, QByteArray("\xC9\xFF\xFF\xFF\xFFx", 6));
    row("text that is not UTF-8", ValueKind::MessagePack, "\xA2\xFF\xFF");
    row("a million levels", ValueKind::MessagePack, QByteArray(1'000'000, '\x91') + '\0');
    row("CBOR: empty", ValueKind::Cbor, {});
    row("CBOR: a million levels", ValueKind::Cbor, QByteArray(1'000'000, '\x81') + '\0');
    row("CBOR: a million tags", ValueKind::Cbor, QByteArray(1'000'000, '\xC1') + '\0');
    row("CBOR: 2^64 elements", ValueKind::Cbor, QByteArray::fromHex("9bffffffffffffffff01"));
    row("CBOR: 2^64 bytes of text", ValueKind::Cbor, QByteArray::fromHex("7bffffffffffffffff61"));
}

void ValueKindTest::hostileBytesAreRefused()
{
    QFETCH(ValueKind, kind);
    QFETCH(QByteArray, bytes);
    QVERIFY(!readValueAs(kind, bytes));
}

/// Cuts a valid value at each byte and replaces each byte by all others. Nothing may crash or hang.
void ValueKindTest::damagedBytesDoNotCrash()
{
    const QByteArray cbor = QCborMap{{QStringLiteral("a"), QCborArray{1, QByteArray("xy"), 2.5}}}
                                .toCborValue()
                                .toCbor();
    for (const auto &[kind, whole] : {std::pair(ValueKind::MessagePack, personInMessagePack()),
                                      std::pair(ValueKind::Cbor, cbor)}) {
        for (qsizetype at = 0; at < whole.size(); ++at) {
            QVERIFY(!readValueAs(kind, whole.first(at)));
            for (int byte = 0; byte < 256; ++byte) {
                QByteArray changed = whole;
                changed[at] = static_cast<char>(byte);
                if (const auto text = readValueAs(kind, changed))
                    QVERIFY(!text->isEmpty());
            }
        }
    }
}

void ValueKindTest::compressedValuesAreUnpacked_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<QString>("format");
    QTest::addColumn<QByteArray>("text");
    const QByteArray text = QByteArray("{\"a\": 1}").repeated(100'000);
    QTest::newRow("gzip") << compressed(text, kGzip) << QStringLiteral("gzip") << text;
    QTest::newRow("zlib") << compressed(text, kZlib) << QStringLiteral("zlib") << text;
    QTest::newRow("empty") << compressed({}, kGzip) << QStringLiteral("gzip") << QByteArray("");
    QTest::newRow("joined files") << compressed("a", kGzip) + compressed("b", kGzip)
                                  << QStringLiteral("gzip") << QByteArray("ab");
}

void ValueKindTest::compressedValuesAreUnpacked()
{
    QFETCH(QByteArray, bytes);
    QFETCH(QString, format);
    QFETCH(QByteArray, text);
    const auto unpacked = unpack(bytes);
    QVERIFY(unpacked);
    QCOMPARE(unpacked->format, format);
    QCOMPARE(unpacked->bytes, text);
    QCOMPARE(unpacked->fault, QString());
}

void ValueKindTest::decompressionBombIsNotUnpacked()
{
    for (const int format : {kGzip, kZlib}) {
        const auto unpacked = unpack(compressed(QByteArray(kUnpackedBytesMax + 1, '\0'), format));
        QVERIFY(unpacked);
        QVERIFY(!unpacked->bytes);
        QVERIFY2(unpacked->fault.contains(QLatin1String("64.0 MiB")), qPrintable(unpacked->fault));
    }
}

void ValueKindTest::damagedGzipIsNotUnpacked()
{
    const QByteArray whole = compressed("some text, some text", kGzip);
    QByteArray changed = whole;
    changed[changed.size() - 6] ^= 1; // A bit of the checksum.
    for (const QByteArray &bytes : {whole.chopped(1), whole + "x", changed}) {
        const auto unpacked = unpack(bytes);
        QVERIFY(unpacked);
        QVERIFY(!unpacked->bytes);
        QVERIFY(unpacked->fault.contains(QLatin1String("damaged")));
    }
}

void ValueKindTest::textResemblingZlibIsNotUnpacked()
{
    QVERIFY(!unpack("x^2 + y^2 = z^2"));
}

QTEST_APPLESS_MAIN(ValueKindTest)
#include "tst_value_kind.moc"
