// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/joined_reads.h"

#include <QTest>

using namespace dynakv;

class TestJoinedReads : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void onlyEqualQuestionsShareTheirRead()
    {
        const auto budget = std::make_shared<base::MemoryBudget>();
        const core::ReadRequest usual{"a", {core::ReadConcern::Kind::Quorum}};
        std::vector reads(8, usual);
        reads[1].key = "b";
        reads[3].concern = {};
        reads[4].atLeast = core::Version{1, 1};
        reads[5].timeoutMs = 1;
        reads[6].memory = std::make_shared<base::Reservation>(budget, 1);
        reads[7].memory = std::make_shared<base::Reservation>(budget, 2);
        std::vector<cluster::ReadCall> calls;
        std::vector<int> answeredBy(reads.size());
        calls.reserve(reads.size());
        for (std::size_t i = 0; i < reads.size(); ++i)
            calls.push_back({reads[i], [&, i](const auto &got) { answeredBy[i] += got.acked; }});
        for (int number = 0; const cluster::ReadCall &call : cluster::joinEqualReads(calls))
            call.done({.acked = ++number});
        QCOMPARE(answeredBy, (std::vector{1, 7, 1, 2, 3, 4, 5, 6}));
    }

    void eachClientCountsTheSharedValue()
    {
        constexpr qsizetype kValueBytes = 1 << 20;
        const auto budget = std::make_shared<base::MemoryBudget>(8 * kValueBytes);
        std::vector<cluster::ReadCall> calls;
        qsizetype given = 0;
        int refused = 0;
        calls.reserve(30);
        for (int i = 0; i < 30; ++i) {
            calls.push_back({{.key = "a", .memory = std::make_shared<base::Reservation>(budget)},
                             [&](const core::ReadOutcome &got) {
                                 given += got.record ? got.record->value.size() : 0;
                                 refused += got.status == core::ReadOutcome::Status::NotReady;
                             }});
        }
        const auto joined = cluster::joinEqualReads(calls);
        QCOMPARE(joined.size(), 1);
        QVERIFY(joined[0].request.memory->take(kValueBytes)); // As the read does.
        joined[0].done({.record = core::Record{.value = QByteArray(kValueBytes, 'v')}});
        QVERIFY(given > kValueBytes && refused >= 22);
        QCOMPARE(given / kValueBytes + refused, 30);
        QCOMPARE(budget->usedBytes(), given);
    }
};

QTEST_GUILESS_MAIN(TestJoinedReads)
#include "tst_joined_reads.moc"
