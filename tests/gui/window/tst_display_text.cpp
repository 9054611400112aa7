// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/display_text.h"

#include <QTest>

#include <set>

using namespace dynakv::admin;

class DisplayTextTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void unreadableBytesOfKeysAreEscaped_data();
    void unreadableBytesOfKeysAreEscaped();
    void displayedKeysConvertBack_data();
    void displayedKeysConvertBack();
    void differentKeysLookDifferent();
    void invalidEscapesAreRejected_data();
    void invalidEscapesAreRejected();
    void numbersAreShort_data();
    void numbersAreShort();
};

void DisplayTextTest::unreadableBytesOfKeysAreEscaped_data()
{
    QTest::addColumn<QByteArray>("key");
    QTest::addColumn<QString>("shown");
    QTest::newRow("ASCII") << QByteArray("user:1/a b") << QStringLiteral("user:1/a b");
    QTest::newRow("umlaut") << QByteArray("gr\xC3\xBC\xC3\x9F") << QStringLiteral("grüß");
    QTest::newRow("non-BMP") << QByteArray("\xF0\x9F\x98\x80") << QStringLiteral("😀");
    QTest::newRow("backslash") << QByteArray("a\\b") << QStringLiteral("a\\\\b");
    QTest::newRow("bytes that are not text")
        << QByteArray("a\xFF\0z", 4) << QStringLiteral("a\\xff\\x00z");
    QTest::newRow("line break") << QByteArray("a\nb") << QStringLiteral("a\\x0ab");
    QTest::newRow("right-to-left override") << QByteArray("\xE2\x80\xAE"
                                                          "abc")
                                            << QStringLiteral("\\xe2\\x80\\xaeabc");
    QTest::newRow("incomplete UTF-8 sequence")
        << QByteArray("\xE2\x82") << QStringLiteral("\\xe2\\x82");
}

void DisplayTextTest::unreadableBytesOfKeysAreEscaped()
{
    QFETCH(QByteArray, key);
    QTEST(displayKey(key), "shown");
}

void DisplayTextTest::displayedKeysConvertBack_data()
{
    unreadableBytesOfKeysAreEscaped_data();
    QByteArray all;
    for (int i = 0; i < 256; ++i)
        all.append(static_cast<char>(i));
    QTest::newRow("every byte") << all << QString();
    QTest::newRow("byte order mark") << QByteArray("\xEF\xBB\xBFkey") << QString();
    QTest::newRow("looks like an escape") << QByteArray("\\x41") << QString();
}

void DisplayTextTest::displayedKeysConvertBack()
{
    QFETCH(QByteArray, key);
    const auto back = keyFromDisplay(displayKey(key));
    QVERIFY(back.has_value());
    QCOMPARE(*back, key);
}

void DisplayTextTest::differentKeysLookDifferent()
{
    std::set<QString> seen;
    for (int a = 0; a < 256; ++a)
        for (int b = 0; b < 256; ++b) {
            const char key[] = {static_cast<char>(a), static_cast<char>(b)};
            QVERIFY(seen.insert(displayKey(QByteArray(key, 2))).second);
        }
}

void DisplayTextTest::invalidEscapesAreRejected_data()
{
    QTest::addColumn<QString>("text");
    for (const char *text : {"\\", "a\\", "\\n", "\\x", "\\x4", "\\xg0", "\\X41"})
        QTest::newRow(text) << QString::fromLatin1(text);
}

void DisplayTextTest::invalidEscapesAreRejected()
{
    QFETCH(QString, text);
    QVERIFY(!keyFromDisplay(text).has_value());
}

void DisplayTextTest::numbersAreShort_data()
{
    QLocale::setDefault(QLocale::c());
    QTest::addColumn<QString>("shown");
    const auto row = [](const QString &shown, const char *expected) {
        QTest::newRow(expected) << shown;
    };
    row(displaySize(0), "0 B");
    row(displaySize(1023), "1023 B");
    row(displaySize(1024), "1.0 KiB");
    row(displaySize(1024 * 1024 - 1), "1.0 MiB");
    row(displaySize(std::numeric_limits<qint64>::max()), "8192.0 PiB");
    row(displayEstimate(0), "~0");
    row(displayEstimate(99), "~99");
    row(displayEstimate(994), "~990");
    row(displayEstimate(996), "~1.0 k");
    row(displayEstimate(84'321), "~84 k");
    row(displayEstimate(995'000), "~1.0 M");
    row(displayEstimate(1'234'567), "~1.2 M");
    row(displayDuration(0), "0 s");
    row(displayDuration(59), "59 s");
    row(displayDuration(312), "5 min 12 s");
    row(displayDuration(7200), "2 h");
    row(displayDuration(86'400 + 3599), "1 d");
    row(displayDuration(100 * 86'400 + 4 * 3600 + 1), "100 d 4 h");
    const auto age = [](qint64 seconds) {
        constexpr qint64 now = 1'767'225'600'000;
        return displayAge(now - seconds * 1000, now);
    };
    row(age(-3), "just now");
    row(age(59), "59 s ago");
    row(age(3599), "59 min ago");
    row(age(86'399), "23 h ago");
    row(age(13 * 86'400), "13 d ago");
}

void DisplayTextTest::numbersAreShort()
{
    QFETCH(QString, shown);
    QCOMPARE(shown, QString::fromLatin1(QTest::currentDataTag()));
}

QTEST_APPLESS_MAIN(DisplayTextTest)
#include "tst_display_text.moc"
