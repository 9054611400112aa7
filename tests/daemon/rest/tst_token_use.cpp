// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/token_use.h"

#include <QTest>

using namespace dynakv;

/// Tests when a node warns of a token that expires.
class TestTokenUse : public QObject
{
    Q_OBJECT

private:
    static constexpr qint64 kHour = 3600;
    static constexpr qint64 kDay = 24 * kHour;
    static constexpr qint64 kNow = 1'800'000'000;

    static security::Rights token(quint64 id, const char *name, qint64 left, qint64 life)
    {
        return {.id = id,
                .untilSeconds = kNow + left,
                .name = name,
                .issuedSeconds = kNow + left - life};
    }

private Q_SLOTS:
    void warningBeginsShortlyBeforeTheEnd_data()
    {
        QTest::addColumn<qint64>("left");
        QTest::addColumn<qint64>("life");
        QTest::addColumn<bool>("isNamed");
        QTest::newRow("15 days of a year") << 15 * kDay << 365 * kDay << false;
        QTest::newRow("14 days of a year") << 14 * kDay << 365 * kDay << true;
        QTest::newRow("5 hours of a day") << 5 * kHour << kDay << false;
        QTest::newRow("4 hours of a day") << 4 * kHour << kDay << true;
        QTest::newRow("expired") << -kHour << kDay << true;
    }
    void warningBeginsShortlyBeforeTheEnd()
    {
        QFETCH(const qint64, left);
        QFETCH(const qint64, life);
        rest::TokenUse use;
        use.add(token(0xab, "shop", left, life), kNow);
        QCOMPARE(use.inUse(kNow, {}).size(), 1);
        QTEST(use.warning(kNow, {}).contains("00000000000000ab (shop)"), "isNamed");
    }

    void warningEndsWhenTheTokenIsNoLongerUsed()
    {
        rest::TokenUse use;
        use.add(token(1, "nightly", 10 * kDay, 90 * kDay), kNow);
        QVERIFY(!use.warning(kNow + kDay, {}).isEmpty());
        QVERIFY(use.warning(kNow + 2 * kDay, {}).isEmpty());
        QVERIFY(use.warning(kNow, {{1, kNow + 10 * kDay}}).isEmpty());
    }

    void renewalEndsTheWarningUnlessAClientKeepsTheOldToken()
    {
        rest::TokenUse use;
        const security::Rights old = token(1, "shop", 10 * kDay, 90 * kDay);
        use.add(old, kNow);
        use.add(token(2, "other", 90 * kDay, 90 * kDay), kNow);
        QVERIFY(!use.warning(kNow + kHour, {}).isEmpty());
        use.add(token(3, "shop", 90 * kDay, 90 * kDay), kNow);
        QVERIFY(use.warning(kNow + kHour, {}).isEmpty());
        use.add(old, kNow + kHour);
        QVERIFY(!use.warning(kNow + kHour, {}).isEmpty());
    }

    void manyTokensTakeLittleSpace()
    {
        rest::TokenUse use;
        for (quint64 id = 1; id <= 1000; ++id)
            use.add(token(id, "", kDay, 90 * kDay), kNow + static_cast<qint64>(id));
        QCOMPARE(use.inUse(kNow + 1000, {}).size(), rest::TokenUse::kTokensMax);
        QCOMPARE(use.inUse(kNow + 1000, {}).back().id, 1000);
        QVERIFY(use.warning(kNow + 1000, {}).endsWith(", and 253 more tokens"));
    }
};

QTEST_GUILESS_MAIN(TestTokenUse)
#include "tst_token_use.moc"
