// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/replacement.h"
#include "tests/daemon/core/context_bench.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;

namespace {

constexpr NodeId kNew = 1; ///< This node or a peer, started empty at the address of kLost.
constexpr NodeId kLost = 2;

MemberRecord member(NodeId id, MemberState state, const QByteArray &host)
{
    return {.id = id, .generation = 1, .state = state, .cluster = {host, 7000}};
}

/// A cluster as this node sees it: kLost is down, and kNew is at its address.
struct Cluster : testing::ContextBench
{
    explicit Cluster(int others = 2, NodeId self = kNew)
        : ContextBench(self)
    {
        MemberRecord fresh = member(kNew, MemberState::Joining, "10.0.0.2");
        fresh.standing = Standing::New;
        MemberRecord own = member(self, MemberState::Alive, "10.0.0.9");
        members.setSelf(self == kNew ? fresh : own);
        members.merge(fresh);
        addDown(kLost, 0);
        for (int i = 0; i < others; ++i) {
            const auto id = NodeId{10} + static_cast<NodeId>(i);
            members.merge(member(id, MemberState::Alive, "10.0.1." + QByteArray::number(i)));
        }
    }
    void addDown(NodeId id, qint64 sinceMs)
    {
        members.merge(member(id, MemberState::Down, "10.0.0." + QByteArray::number(id)));
        node.history[id].sinceMs = sinceMs;
    }
    [[nodiscard]] const MemberRecord &lost() const { return *members.find(kLost); }

    MemberTable &members = node.members;
    Replacement replacement{node};
};

constexpr Time at(qint64 ms)
{
    return {.monoMs = ms, .wallMs = ms};
}

} // namespace

class TestReplacement : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void memberIsReplaceableAfterAMinute()
    {
        const Cluster cluster(2, 9);
        QCOMPARE(cluster.replacement.replaceableBy(kNew, at(Replacement::kLostMs - 1)), NodeId{0});
        QCOMPARE(cluster.replacement.replaceableBy(kNew, at(Replacement::kLostMs)), kLost);
        // Only a new member replaces another one.
        QCOMPARE(cluster.replacement.replaceableBy(10, at(Replacement::kLostMs)), NodeId{0});
    }

    void newNodeFindsMemberThatWasAtItsAddress()
    {
        const Cluster cluster;
        const MemberRecord *const lost = cluster.replacement.replacedMember(0, at(0));
        QVERIFY(lost);
        QCOMPARE(lost->id, kLost);
        QVERIFY(!cluster.replacement.mayReplace(*lost, at(Replacement::kLostMs - 1)));
        QVERIFY(cluster.replacement.mayReplace(*lost, at(Replacement::kLostMs)));
    }

    void newNodeFindsMemberThatHadItsName()
    {
        const base::Endpoint name{"c", 6660};
        Cluster cluster;
        const auto addNamesake = [&](NodeId id) {
            MemberRecord lost = member(id, MemberState::Down, "10.0.3.1");
            lost.name = name;
            cluster.members.merge(lost);
        };
        MemberRecord self = cluster.members.self();
        self.cluster.host = "10.0.4.1";
        self.name = name;
        cluster.members.setSelf(self);
        QVERIFY(!cluster.replacement.replacedMember(0, at(0)));
        addNamesake(20);
        const MemberRecord *const lost = cluster.replacement.replacedMember(0, at(0));
        QVERIFY(lost);
        QCOMPARE(lost->id, NodeId{20});
        addNamesake(21); // Two members have had the name now.
        QVERIFY(!cluster.replacement.replacedMember(0, at(0)));
    }

    /// It runs somewhere else, although it names the same address.
    void runningMemberIsNotReplaced()
    {
        Cluster cluster;
        MemberRecord back = member(kLost, MemberState::Alive, "10.0.0.2");
        back.incarnation = 1;
        QVERIFY(cluster.members.merge(back));
        QVERIFY(cluster.replacement.replacedMember(0, at(0))); // It may be down without notice.
        QVERIFY(!cluster.replacement.replacedMember(2 * Replacement::kLostMs, at(0)));
    }

    void nobodyIsReplacedIfAQuorumIsDown()
    {
        Cluster cluster(2);
        cluster.addDown(3, 0); // Two of four: the quorum is three.
        QVERIFY(cluster.replacement.mayReplace(cluster.lost(), at(Replacement::kLostMs)));
        cluster.addDown(4, 0); // Three of five.
        QVERIFY(!cluster.replacement.mayReplace(cluster.lost(), at(Replacement::kLostMs)));
    }
};

QTEST_GUILESS_MAIN(TestReplacement)
#include "tst_replacement.moc"
