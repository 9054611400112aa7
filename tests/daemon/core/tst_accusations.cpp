// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/liveness.h"
#include "tests/daemon/core/context_bench.h"

#include <QTest>

using namespace dynakv::core;

namespace {

constexpr NodeId kAccused = 7;

MemberRecord report(MemberState state, quint32 incarnation = 1)
{
    return {.id = kAccused, .generation = 1, .incarnation = incarnation, .state = state};
}

/// The accused has a link, but this node has neither heard it lately nor missed it.
struct Accusations : dynakv::testing::ContextBench
{
    Accusations()
    {
        node.members.merge(report(MemberState::Alive));
        addLink(kAccused, 1);
    }
    bool hold(const MemberRecord &report, NodeId accuser, qint64 nowMs)
    {
        return liveness.judge(report, accuser, nowMs) == Liveness::Verdict::Unconfirmed;
    }

    Liveness liveness{node, node.detector};
};

} // namespace

class TestAccusations : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void secondMemberConfirmsAReport()
    {
        Accusations accusations;
        QVERIFY(accusations.hold(report(MemberState::Suspect), 1, 0));
        QVERIFY(accusations.hold(report(MemberState::Down), 1, 100)); // The same member again.
        QVERIFY(!accusations.hold(report(MemberState::Suspect), 2, 200));
        QVERIFY(accusations.liveness.takeOldReports(10'000).empty());
    }

    void refutedReportDoesNotCount()
    {
        Accusations accusations;
        QVERIFY(accusations.hold(report(MemberState::Suspect, 1), 1, 0));
        // The member has refuted the first report, so its incarnation is higher.
        QVERIFY(accusations.hold(report(MemberState::Suspect, 2), 2, 100));
        QVERIFY(!accusations.hold(report(MemberState::Suspect, 2), 1, 200));
    }

    void singleReportCountsAfterTimeout()
    {
        Accusations accusations;
        QVERIFY(accusations.hold(report(MemberState::Suspect), 1, 0));
        QVERIFY(accusations.hold(report(MemberState::Down), 1, 500));
        QVERIFY(accusations.liveness.takeOldReports(Liveness::kLoneMs - 1).empty());
        const auto reports = accusations.liveness.takeOldReports(Liveness::kLoneMs);
        QCOMPARE(reports.size(), 1U);
        QCOMPARE(reports.front().state, MemberState::Down);
        QVERIFY(accusations.liveness.takeOldReports(Liveness::kLoneMs).empty());
    }
};

QTEST_APPLESS_MAIN(TestAccusations)
#include "tst_accusations.moc"
