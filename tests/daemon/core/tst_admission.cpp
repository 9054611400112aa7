// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/admission.h"
#include "daemon/core/membership/founding.h"
#include "tests/daemon/core/context_bench.h"
#include "daemon/core/random.h"

#include <QTest>

using namespace dynakv::core;

namespace {

Hello nodeWithoutCluster()
{
    return {.wantsToJoin = true};
}

Hello memberOf(quint64 cluster, quint32 members, bool hasData = true, bool wantsToJoin = false)
{
    Hello hello;
    hello.clusterId = cluster;
    hello.memberCount = members;
    hello.hasData = hasData;
    hello.wantsToJoin = wantsToJoin;
    return hello;
}

Hello randomHello(Random &random)
{
    Hello hello;
    hello.clusterId = random.below(4);
    hello.node = random.next();
    hello.memberCount = hello.clusterId == 0 ? 0 : static_cast<quint32>(1 + random.below(3));
    hello.hasData = random.below(2) == 0;
    hello.wantsToJoin = random.below(2) == 0;
    hello.leadsSingles = hello.wantsToJoin && random.below(2) == 0;
    hello.mayHaveDeletes = hello.memberCount <= 1 && random.below(4) == 0;
    hello.awaitsOthers = hello.wantsToJoin && !hello.leadsSingles && random.below(4) == 0;
    return hello;
}

} // namespace

class TestAdmission : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void founderWaitsUntilAllHaveAgreed();
    void nodesJoinOrRefuse_data();
    void nodesJoinOrRefuse();
    void bothSidesDecideConsistently();
    void memberOfLargerClusterNeverJoinsAnother();
    void nodeWithDataJoinsOnlyOnRequest();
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
    const Hello fresh = nodeWithoutCluster();
    row("two nodes that wait to join", fresh, fresh, NotYet, NotYet);
    row("joining a founder", fresh, memberOf(5, 1, false), AdoptTheirs, Accept);
    row("joining a grown cluster", fresh, memberOf(5, 3), AdoptTheirs, Accept);
    row("members of one cluster", memberOf(5, 3), memberOf(5, 3), Accept, Accept);
    row("one cluster, different member counts", memberOf(5, 1), memberOf(5, 3), Accept, Accept);

    const Hello founder = memberOf(4, 1, false);
    row("empty founder and a grown cluster", founder, memberOf(5, 2, false), AdoptTheirs, Accept);
    row("empty founder and one with data", founder, memberOf(5, 1, true), AdoptTheirs, Accept);
    row("two empty founders", founder, memberOf(5, 1, false), Refuse, Refuse);
    row("two founders with data", memberOf(4, 1), memberOf(5, 1), Refuse, Refuse);
    row("founder with data and a grown cluster", memberOf(4, 1), memberOf(5, 3), Refuse, Refuse);

    row("single node merges on request", memberOf(4, 1, true, true), memberOf(5, 3), AdoptTheirs,
        Accept);
    row("single node merges with a founder", memberOf(9, 1, true, true), memberOf(5, 1),
        AdoptTheirs, Accept);
    const Hello single = memberOf(5, 1, true, true);
    Hello leader = memberOf(4, 1, false, true);
    leader.leadsSingles = true;
    row("both want to join, and neither leads", memberOf(4, 1, true, true), single, NotYet, NotYet);
    row("a new node waits for the leader", fresh, single, NotYet, NotYet);
    row("a new node joins the leader", fresh, leader, AdoptTheirs, Accept);
    row("the leader dials a node that waits for others",
        {.wantsToJoin = true, .awaitsOthers = true}, leader, NotYet, NotYet);
    row("both want to join, and one leads", single, leader, AdoptTheirs, Accept);
    row("wants to join an empty founder: the empty one joins", memberOf(9, 1, true, true),
        memberOf(5, 1, false), Accept, AdoptTheirs);
    row("two grown clusters", memberOf(4, 2), memberOf(5, 2), Refuse, Refuse);
    row("two grown clusters without data", memberOf(4, 2, false), memberOf(5, 2, false), Refuse,
        Refuse);
    row("grown cluster wants to join", memberOf(4, 2, true, true), memberOf(5, 3), Refuse, Refuse);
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

void TestAdmission::bothSidesDecideConsistently()
{
    Random random(21);
    int counts[5] = {};
    for (int i = 0; i < 100'000; ++i) {
        Hello one = randomHello(random);
        one.wanted = random.below(2);
        one.invited.assign(random.below(2), 7);
        const Hello other = randomHello(random);
        const Admission seen = admit(one, other);
        const Admission mirrored = admit(other, one);
        QCOMPARE(mustPurgeFirst(one, other), mustPurgeFirst(other, one));
        ++counts[static_cast<int>(seen)];
        switch (seen) {
        case Admission::Accept:
            QVERIFY(mirrored == Admission::AdoptTheirs ||
                    (mirrored == Admission::Accept && one.clusterId == other.clusterId));
            break;
        case Admission::AdoptTheirs:
            QCOMPARE(mirrored, Admission::Accept);
            QVERIFY(other.clusterId != 0);
            break;
        case Admission::NotYet:
        case Admission::Refuse:
        case Admission::Uninvited:
            QCOMPARE(mirrored, seen);
            break;
        }
    }
    for (const int count : counts)
        QVERIFY(count > 1000);
}

void TestAdmission::memberOfLargerClusterNeverJoinsAnother()
{
    Random random(22);
    for (int i = 0; i < 20'000; ++i) {
        Hello mine = randomHello(random);
        mine.clusterId = 7;
        mine.memberCount = 2;
        QVERIFY(admit(mine, randomHello(random)) != Admission::AdoptTheirs);
    }
}

void TestAdmission::nodeWithDataJoinsOnlyOnRequest()
{
    Random random(23);
    for (int i = 0; i < 20'000; ++i) {
        Hello mine = randomHello(random);
        mine.clusterId = 7;
        mine.hasData = true;
        mine.wantsToJoin = false;
        QVERIFY(admit(mine, randomHello(random)) != Admission::AdoptTheirs);
    }
}

void TestAdmission::founderWaitsUntilAllHaveAgreed()
{
    dynakv::testing::ContextBench bench(1, {.clusterSize = 2});
    Founding founding(bench.node);
    founding.met({.node = 2}, 0);
    const quint64 founders = founding.founders();
    founding.met({.node = 2, .founders = founders}, 0);
    QCOMPARE(founding.next(0), Founding::Step::Agree);
    bench.node.saver.edit().founders = founders;
    QCOMPARE(founding.next(founders), Founding::Step::Wait);
    founding.met({.node = 2, .founders = founders, .hasAgreed = true}, 0);
    QCOMPARE(founding.next(0), Founding::Step::Wait); // Its own agreement is not stored yet.
    QCOMPARE(founding.next(founders), Founding::Step::Found);
}

QTEST_GUILESS_MAIN(TestAdmission)
#include "tst_admission.moc"
