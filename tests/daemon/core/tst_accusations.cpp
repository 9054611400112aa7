// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/accusations.h"

#include <QTest>

using namespace dynakv::core;

namespace {

constexpr NodeId kAccused = 7;

MemberRecord report(MemberState state, quint32 incarnation = 1)
{
    return {.id = kAccused, .generation = 1, .incarnation = incarnation, .state = state};
}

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
        QVERIFY(accusations.takeOld(10'000).empty());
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
        QVERIFY(accusations.takeOld(Accusations::kLoneMs - 1).empty());
        const auto reports = accusations.takeOld(Accusations::kLoneMs);
        QCOMPARE(reports.size(), 1U);
        QCOMPARE(reports.front().state, MemberState::Down);
        QVERIFY(accusations.takeOld(Accusations::kLoneMs).empty());
    }
};

QTEST_APPLESS_MAIN(TestAccusations)
#include "tst_accusations.moc"
