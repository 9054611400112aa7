// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/group_gather.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;

namespace {

WriteOutcome outcomeOf(quint64 clock)
{
    WriteOutcome outcome;
    outcome.version = {clock, 1};
    return outcome;
}

std::vector<quint64> clocksOf(const Effect &effect)
{
    std::vector<quint64> clocks;
    for (const WriteOutcome &each : std::get<Answered<WriteGroup>>(effect).outcome)
        clocks.push_back(each.version.clock);
    return clocks;
}

} // namespace

/// The parts of a group of writes are done separately, but the client gets one answer.
class TestGroupGather : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void groupIsAnsweredWhenItsLastPartIsDone()
    {
        GroupGather gather;
        gather.begin(7, 4);
        const RequestId first = gather.alone(0);
        const RequestId last = gather.alone(3);
        const RequestId rest = gather.together({1, 2});
        Effects out;
        const Turn turn{{}, out};
        gather.answered(last, {outcomeOf(40)}, turn);
        gather.answered(rest, {outcomeOf(20), outcomeOf(30)}, turn);
        QVERIFY(out.empty());
        gather.answered(first, {outcomeOf(10)}, turn);
        QCOMPARE(out.size(), 1U);
        QCOMPARE(std::get<Answered<WriteGroup>>(out[0]).request, RequestId{7});
        QCOMPARE(clocksOf(out[0]), (std::vector<quint64>{10, 20, 30, 40}));
    }

    void groupsAreAnsweredSeparately()
    {
        GroupGather gather;
        gather.begin(1, 1);
        const RequestId one = gather.alone(0);
        gather.begin(2, 1);
        const RequestId two = gather.alone(0);
        QVERIFY(one != two);
        Effects out;
        const Turn turn{{}, out};
        gather.answered(two, {outcomeOf(2)}, turn);
        gather.answered(one, {outcomeOf(1)}, turn);
        QCOMPARE(out.size(), 2U);
        QCOMPARE(std::get<Answered<WriteGroup>>(out[0]).request, RequestId{2});
        QCOMPARE(clocksOf(out[0]), std::vector<quint64>{2});
        QCOMPARE(std::get<Answered<WriteGroup>>(out[1]).request, RequestId{1});
        QCOMPARE(clocksOf(out[1]), std::vector<quint64>{1});
    }
};

QTEST_APPLESS_MAIN(TestGroupGather)
#include "tst_group_gather.moc"
