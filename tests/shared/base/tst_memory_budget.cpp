// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/memory_budget.h"

#include <QTest>

using dynakv::base::MemoryBudget;
using dynakv::base::Reservation;

class TestMemoryBudget : public QObject
{
    Q_OBJECT
    static constexpr qsizetype kStep = Reservation::kStepBytes;
    const std::shared_ptr<MemoryBudget> m_budget = std::make_shared<MemoryBudget>(100 * kStep);

private Q_SLOTS:
    void cleanup() { QCOMPARE(m_budget->usedBytes(), 0); }

    void tokenGetsHalf()
    {
        Reservation first(m_budget, 1);
        Reservation second(m_budget, 1);
        QVERIFY(first.reserve(49 * kStep));
        QVERIFY(!second.reserve(2 * kStep));
        QCOMPARE(second.bytes(), 0);
        QVERIFY(second.take(kStep));
        QVERIFY(Reservation(m_budget, 2).reserve(50 * kStep));
        QVERIFY(first.count(kStep));
        QVERIFY(second.take(48 * kStep));
    }

    void smallRequestAlwaysHasSpace()
    {
        Reservation first(m_budget, 1);
        Reservation second(m_budget, 2);
        Reservation third(m_budget, 3);
        QVERIFY(first.reserve(50 * kStep) && second.reserve(50 * kStep));
        QVERIFY(third.reserve(kStep - 1));
        QVERIFY(!third.take(1));
    }

    void clientsWithoutTokenShareTheOtherHalf()
    {
        Reservation greedy(m_budget);
        Reservation other(m_budget);
        QVERIFY(greedy.reserve(50 * kStep));
        QVERIFY(!greedy.take(kStep));
        QVERIFY(!other.reserve(26 * kStep));
        QVERIFY(other.reserve(25 * kStep));
    }

    void budgetShrinksToSpareMemory()
    {
        constexpr qsizetype kMiB = qsizetype{1} << 20;
        qint64 spareBytes = 1000 * kMiB;
        const auto budget = std::make_shared<MemoryBudget>(96 * kMiB, [&] { return spareBytes; });
        const auto fits = [&](qsizetype bytes) { return Reservation(budget, 1).reserve(bytes); };
        QVERIFY(fits(48 * kMiB) && !fits(49 * kMiB));
        spareBytes = 40 * kMiB;
        QVERIFY(fits(20 * kMiB) && !fits(21 * kMiB));
        spareBytes = -kMiB;
        QVERIFY(fits(8 * kMiB) && !fits(9 * kMiB));
    }

    void memoryInUseCountsBeyondTheLimit()
    {
        Reservation buffer(m_budget, 1);
        QVERIFY(!buffer.count(60 * kStep));
        QCOMPARE(m_budget->usedBytes(), 60 * kStep);
        QVERIFY(!Reservation(m_budget, 1).reserve(kStep));
        buffer.setToken(2);
        QVERIFY(Reservation(m_budget, 1).reserve(40 * kStep));
        QVERIFY(!Reservation(m_budget, 1).reserve(41 * kStep));
    }
};

QTEST_GUILESS_MAIN(TestMemoryBudget)
#include "tst_memory_budget.moc"
