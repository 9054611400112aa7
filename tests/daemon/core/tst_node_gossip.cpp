// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv::core;
using Bench = dynakv::testing::NodeBench;

namespace {

/// Hash of a member table that differs from this node's.
constexpr quint64 kOtherHash = 0xd1ff;

void beat(Bench &bench, const Bench::Peer &peer, quint64 tableHash)
{
    bench.receive(peer, Heartbeat{.clocks = {.wallMs = bench.now.wallMs},
                                  .membership = {.tableHash = tableHash}});
}

qsizetype tablesSentTo(const Bench &bench, const Bench::Peer &peer)
{
    const auto sent = bench.sentOn<Gossip>(peer.link);
    return std::count_if(sent.begin(), sent.end(),
                         [](const Gossip &each) { return each.isWholeTable; });
}

/// Returns the hash in this node's own heartbeats.
quint64 ownHash(Bench &bench, const Bench::Peer &peer)
{
    bench.tick(6);
    return bench.sentOn<Heartbeat>(peer.link).back().membership.tableHash;
}

/// Counts the messages with a record of \a id.
qsizetype updatesAbout(const Bench &bench, NodeId id)
{
    return std::count_if(bench.sent.begin(), bench.sent.end(), [id](const Send &each) {
        const auto *gossip = std::get_if<Gossip>(&each.message);
        return gossip != nullptr &&
               std::any_of(gossip->members.begin(), gossip->members.end(),
                           [id](const MemberRecord &member) { return member.id == id; });
    });
}

} // namespace

/// A node sends changes of the member table to the others, but not more than they need.
class TestNodeGossip : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void reconnectedMembersExchangeOnlyTheirOwnRecords();
    void newMemberReceivesFullTable();
    void differentTableInFirstHeartbeatIsSentAtOnce();
    void laterDifferenceIsSentIfItLasts();
    void fullTablesAreRateLimited();
    void smallTablesAreNotRateLimited();
    void updatesAreForwardedInBatches();
    void newMembersAreStoredAtOnceAndStatesLater();
};

/// The peer needs this node's record of it, so that it can refute that it is down.
void TestNodeGossip::reconnectedMembersExchangeOnlyTheirOwnRecords()
{
    Bench bench;
    bench.setMembers(50);
    for (MemberRecord &member : bench.state.members)
        member.state = member.id == 25 ? MemberState::Down : member.state;
    bench.start();
    const Bench::Peer peer = bench.connect(25, 51, bench.clusterId());
    const auto sent = bench.sentOn<Gossip>(peer.link);
    QCOMPARE(sent.size(), 1U);
    QCOMPARE(sent[0].members.size(), 2U);
    QCOMPARE(sent[0].members[0].id, dynakv::testing::kSelf);
    QVERIFY(sent[0].members[1] == Bench::memberRecord(25, MemberState::Down));
}

void TestNodeGossip::newMemberReceivesFullTable()
{
    Bench bench;
    bench.setMembers(50);
    bench.start();
    const Bench::Peer joiner = bench.connect(99, 0, 0);
    const auto sent = bench.sentOn<Gossip>(joiner.link);
    QCOMPARE(sent.size(), 1U);
    QCOMPARE(sent[0].members.size(), 51U);
}

void TestNodeGossip::differentTableInFirstHeartbeatIsSentAtOnce()
{
    Bench bench;
    bench.setMembers(10);
    bench.start();
    const Bench::Peer differs = bench.join(20);
    const Bench::Peer agrees = bench.join(21);
    beat(bench, differs, kOtherHash);
    QCOMPARE(tablesSentTo(bench, differs), 1);
    const quint64 own = ownHash(bench, agrees);
    beat(bench, agrees, own);
    beat(bench, agrees, kOtherHash);
    QCOMPARE(tablesSentTo(bench, agrees), 0);
}

void TestNodeGossip::laterDifferenceIsSentIfItLasts()
{
    Bench bench;
    bench.setMembers(10);
    bench.start();
    const Bench::Peer peer = bench.join(20);
    const quint64 own = ownHash(bench, peer);
    for (int i = 0; i < 3; ++i) {
        beat(bench, peer, own);
        beat(bench, peer, kOtherHash);
    }
    QCOMPARE(tablesSentTo(bench, peer), 0);
    beat(bench, peer, kOtherHash);
    QCOMPARE(tablesSentTo(bench, peer), 1);
}

/// After a restart of a large cluster, the tables differ on every link for a while.
void TestNodeGossip::fullTablesAreRateLimited()
{
    Bench bench;
    bench.setMembers(999);
    bench.start();
    std::vector<Bench::Peer> peers;
    for (NodeId id = 20; id < 40; ++id)
        peers.push_back(bench.join(id));
    const auto sent = [&] {
        qsizetype tables = 0;
        for (const Bench::Peer &peer : peers)
            tables += tablesSentTo(bench, peer);
        return tables;
    };
    for (const Bench::Peer &peer : peers)
        beat(bench, peer, kOtherHash);
    QCOMPARE(sent(), 2);
    // The other peers get the table after one of their next heartbeats.
    for (int halfSeconds = 1; halfSeconds <= 20; ++halfSeconds) {
        bench.advance(500);
        for (const Bench::Peer &peer : peers) {
            if (tablesSentTo(bench, peer) == 0)
                beat(bench, peer, kOtherHash);
        }
        QVERIFY(sent() <= 2 + 2 * halfSeconds);
    }
    QCOMPARE(sent(), 20);
}

void TestNodeGossip::smallTablesAreNotRateLimited()
{
    Bench bench;
    bench.setMembers(9);
    bench.start();
    for (NodeId id = 20; id < 29; ++id) {
        const Bench::Peer peer = bench.join(id);
        beat(bench, peer, kOtherHash);
        QCOMPARE(tablesSentTo(bench, peer), 1);
    }
}

/// The first update is forwarded at once. The following ones go together at the next tick.
void TestNodeGossip::updatesAreForwardedInBatches()
{
    Bench bench;
    bench.setMembers(100);
    bench.start();
    for (NodeId id = 20; id < 50; ++id)
        bench.join(id);
    const Bench::Peer source = bench.join(50);
    bench.advance(1000);
    bench.sent.clear();
    bench.gossip(source, {Bench::memberRecord(60, MemberState::Alive, 1)});
    QCOMPARE(updatesAbout(bench, 60), 16);
    QVERIFY(bench.sentOn<Gossip>(source.link).empty());
    bench.sent.clear();
    for (NodeId id = 61; id < 70; ++id)
        bench.gossip(source, {Bench::memberRecord(id, MemberState::Alive, 1)});
    QCOMPARE(bench.sent.size(), 0U);
    bench.tick();
    for (NodeId id = 61; id < 70; ++id)
        QCOMPARE(updatesAbout(bench, id), 16);
    const auto gossips = std::count_if(bench.sent.begin(), bench.sent.end(), [](const Send &each) {
        return std::holds_alternative<Gossip>(each.message);
    });
    QCOMPARE(gossips, 16);
}

void TestNodeGossip::newMembersAreStoredAtOnceAndStatesLater()
{
    Bench bench;
    bench.setMembers(10);
    bench.start();
    const Bench::Peer peer = bench.join(20);
    bench.tick();
    const auto stored = [&bench](NodeId id) {
        for (const MemberRecord &member : bench.node->persistedState().members) {
            if (member.id == id)
                return member;
        }
        return MemberRecord();
    };
    // Time to store the new link's changes, so that no other save is due.
    bench.tick(15);
    bench.gossip(peer, {Bench::memberRecord(25, MemberState::Suspect)});
    QCOMPARE(stored(25).state, MemberState::Alive);
    bench.gossip(peer, {Bench::memberRecord(70, MemberState::Joining)});
    QCOMPARE(stored(70).id, NodeId(70));
    QCOMPARE(stored(25).state, MemberState::Suspect);
    bench.gossip(peer, {Bench::memberRecord(26, MemberState::Suspect)});
    QCOMPARE(stored(26).state, MemberState::Alive);
    bench.tick(10);
    QCOMPARE(stored(26).state, MemberState::Suspect);
    bench.receive(peer, Gossip{.forgotten = {27}});
    QCOMPARE(bench.node->persistedState().forgotten, std::vector<NodeId>{27});
}

QTEST_APPLESS_MAIN(TestNodeGossip)
#include "tst_node_gossip.moc"
