// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/admission.h"
#include "daemon/core/membership/founding.h"
#include "tests/daemon/core/context_bench.h"
#include "daemon/core/data/random.h"

#include <QTest>

using namespace dynakv::core;

class TestAdmission : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodesJoinOrRefuse_data();
    void nodesJoinOrRefuse();
    void fileMustHaveTheKnownRun();
    void founderWaitsUntilAllHaveAgreed();
};

void TestAdmission::nodesJoinOrRefuse_data()
{
    QTest::addColumn<Hello>("one");
    QTest::addColumn<Hello>("other");
    QTest::addColumn<Admission>("expected");
    QTest::addColumn<Admission>("mirrored");
    const auto row = [](const char *name, const Hello &one, const Hello &other, Admission expected,
                        Admission mirrored) {
        QTest::newRow(name) << one << other << expected << mirrored;
    };
    using enum Admission;
    const Hello member{.clusterId = 5, .hasMembers = true};
    row("two new nodes", {}, {}, NotYet, NotYet);
    row("a new node that has not chosen", {}, member, NotYet, NotYet);
    row("a new node that has chosen", {.joins = 5}, member, Join, Accept);
    row("it has chosen another cluster", {.joins = 4}, member, NotYet, NotYet);
    row("members of one cluster", member, member, Accept, Accept);
    row("an unused cluster and a used one", {.clusterId = 4, .keysAlone = 0}, member, Refuse,
        Refuse);
    row("a member asks to join", {.clusterId = 4, .joins = 5}, member, Refuse, Refuse);
}

void TestAdmission::nodesJoinOrRefuse()
{
    QFETCH(const Hello, one);
    QFETCH(const Hello, other);
    QFETCH(const Admission, expected);
    QFETCH(const Admission, mirrored);
    QCOMPARE(admit(one, other), expected);
    QCOMPARE(admit(other, one), mirrored);
}

void TestAdmission::fileMustHaveTheKnownRun()
{
    PersistedState state;
    const auto lacks = [&state](quint64 generation, quint64 run) {
        return lacksRun({.generation = generation, .run = run}, state.generation, state.runs);
    };
    for (quint64 run = 101; run <= 120; ++run)
        beginRun(state, run);
    QCOMPARE(state.runs.size(), kRunsMax);
    QVERIFY(!lacks(20, 120) && !lacks(5, 105));
    QVERIFY(lacks(21, 7) && lacks(20, 7) && lacks(5, 7));
    QVERIFY(!lacks(4, 7)); // The chain is too short to tell.
    state.mayLack = true;
    beginRun(state, 121);
    QVERIFY(!lacks(20, 120) && !lacks(25, 7));
}

void TestAdmission::founderWaitsUntilAllHaveAgreed()
{
    dynakv::testing::ContextBench bench(1, {.clusterSize = 2});
    Founding founding(bench.node);
    const auto meet = [&founding](const Hello &hello) {
        founding.met(2, {.theirs = hello}, {}, 0);
    };
    meet({.node = 2});
    const quint64 founders = founding.founders();
    meet({.node = 2, .founders = founders});
    QCOMPARE(founding.next(0), Founding::Step::Agree);
    bench.node.saver.edit().founders = founders;
    QCOMPARE(founding.next(founders), Founding::Step::Wait);
    meet({.node = 2, .founders = founders, .hasAgreed = true});
    QCOMPARE(founding.next(0), Founding::Step::Wait); // Its own agreement is not stored yet.
    QCOMPARE(founding.next(founders), Founding::Step::Found);
}

QTEST_GUILESS_MAIN(TestAdmission)
#include "tst_admission.moc"
