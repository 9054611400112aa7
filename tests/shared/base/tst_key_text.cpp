// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"

#include <QJsonDocument>
#include <QTest>

using namespace dynakv::base::api;

namespace {

QByteArray everyByte()
{
    QByteArray bytes;
    for (int i = 0; i < 256; ++i)
        bytes.append(static_cast<char>(i));
    return bytes;
}

} // namespace

class KeyTextTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void invalidUtf8IsDetected_data();
    void invalidUtf8IsDetected();
    void keyRoundTripsThroughJson_data();
    void keyRoundTripsThroughJson();
    void utf8KeyIsStoredAsText();
    void invalidKeyFieldsAreRefused();
    void targetSegmentHasOnlyUnreservedCharacters();
    void dotsOfDotKeysAreEncoded();
    void percentDecodingRunsOnceAndKeepsPlus();
    void invalidPercentEncodingIsRefused_data();
    void invalidPercentEncodingIsRefused();
};

void KeyTextTest::invalidUtf8IsDetected_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<bool>("valid");
    QTest::newRow("ascii") << QByteArray("user:1") << true;
    QTest::newRow("nul") << QByteArray("a\0b", 3) << true;
    QTest::newRow("four bytes") << QByteArray("\xF0\x9F\x98\x80") << true;
    QTest::newRow("lone continuation") << QByteArray("\x80") << false;
    QTest::newRow("cut sequence") << QByteArray("\xE2\x82") << false;
    QTest::newRow("overlong slash") << QByteArray("\xC0\xAF") << false;
    QTest::newRow("surrogate") << QByteArray("\xED\xA0\x80") << false;
    QTest::newRow("beyond Unicode") << QByteArray("\xF4\x90\x80\x80") << false;
}

void KeyTextTest::invalidUtf8IsDetected()
{
    QFETCH(QByteArray, bytes);
    QTEST(bytes.isValidUtf8(), "valid");
}

void KeyTextTest::keyRoundTripsThroughJson_data()
{
    QTest::addColumn<QByteArray>("key");
    QTest::newRow("ascii") << QByteArray("user:1");
    QTest::newRow("quotes and controls") << QByteArray("\"\\\n\t\x01\x7F");
    QTest::newRow("nul") << QByteArray("a\0b", 3);
    QTest::newRow("non-BMP") << QByteArray("\xF0\x9F\x98\x80");
    QTest::newRow("byte order mark first") << QByteArray("\xEF\xBB\xBFkey");
    QTest::newRow("byte order mark alone") << QByteArray("\xEF\xBB\xBF");
    QTest::newRow("byte order mark inside") << QByteArray("k\xEF\xBB\xBFy");
    QTest::newRow("noncharacter") << QByteArray("\xEF\xBF\xBE");
    QTest::newRow("every byte") << everyByte();
}

void KeyTextTest::keyRoundTripsThroughJson()
{
    QFETCH(QByteArray, key);
    const QByteArray text = toJsonObject([&key](JsonWriter &json) { json.bytes("key", key); });
    const QJsonObject written = QJsonDocument::fromJson(text).object();
    QCOMPARE(written.size(), 1);
    const auto read = takeKey(written);
    QVERIFY(read.has_value());
    QCOMPARE(*read, key);
}

void KeyTextTest::utf8KeyIsStoredAsText()
{
    QCOMPARE(toJsonObject([](JsonWriter &json) { json.bytes("key", "gr\xC3\xBC\xC3\x9F"); }),
             "{\"key\":\"gr\xC3\xBC\xC3\x9F\"}");
}

void KeyTextTest::invalidKeyFieldsAreRefused()
{
    QVERIFY(!takeKey({}).has_value());
    QVERIFY(!takeKey({{QLatin1String("key"), 1}}).has_value());
    QVERIFY(!takeKey({{QLatin1String("key_b64"), QLatin1String("a*b=")}}).has_value());
    QVERIFY(!takeKey({{QLatin1String("key_b64"), 1}}).has_value());
}

void KeyTextTest::targetSegmentHasOnlyUnreservedCharacters()
{
    const QByteArray key = everyByte();
    const QByteArray segment = toTargetSegment(key);
    for (const char c : segment)
        QVERIFY((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
                QByteArrayView("-._~%").contains(c));
    QCOMPARE(*percentDecoded(segment), key);
    QCOMPARE(toTargetSegment("a/b//c"), QByteArray("a%2Fb%2F%2Fc"));
}

void KeyTextTest::dotsOfDotKeysAreEncoded()
{
    QCOMPARE(toTargetSegment("."), QByteArray("%2E"));
    QCOMPARE(toTargetSegment(".."), QByteArray("%2E%2E"));
    QCOMPARE(toTargetSegment("a.b"), QByteArray("a.b"));
}

void KeyTextTest::percentDecodingRunsOnceAndKeepsPlus()
{
    QCOMPARE(*percentDecoded("a%2Fb%2fc+d%2525"), QByteArray("a/b/c+d%25"));
    QCOMPARE(*percentDecoded("%00%ff"), QByteArray("\0\xFF", 2));
    QCOMPARE(*percentDecoded(""), QByteArray());
}

void KeyTextTest::invalidPercentEncodingIsRefused_data()
{
    QTest::addColumn<QByteArray>("text");
    for (const char *text : {"%", "%4", "a%", "%zz", "%4g", "%%41", "100%"})
        QTest::newRow(text) << QByteArray(text);
}

void KeyTextTest::invalidPercentEncodingIsRefused()
{
    QFETCH(QByteArray, text);
    QVERIFY(!percentDecoded(text).has_value());
}

QTEST_APPLESS_MAIN(KeyTextTest)
#include "tst_key_text.moc"
