// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/writes_beyond_limit.h"

#include <QTest>

class TestWritesBeyondLimit : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void warningNeedsFiveRefusalsInFiveMinutes()
    {
        constexpr qint64 kMinuteMs = 60'000;
        dynakv::base::WritesBeyondLimit writes;
        for (const int minute : {0, 4, 5, 6, 7}) {
            writes.add("early", minute * kMinuteMs);
            QCOMPARE(writes.warning(minute * kMinuteMs), "");
        }
        writes.add("last", 8 * kMinuteMs);
        QCOMPARE(writes.warning(8 * kMinuteMs), "last");
        QCOMPARE(writes.warning(9 * kMinuteMs), "");
        QCOMPARE(writes.total(), 6);
    }
};

QTEST_GUILESS_MAIN(TestWritesBeyondLimit)
#include "tst_writes_beyond_limit.moc"
