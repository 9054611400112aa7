// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

void form(SimCluster &cluster, int nodes)
{
    QVERIFY(cluster.form(nodes));
    cluster.run(200); // Time for the heartbeats that say that each node is caught up.
}

WriteOutcome write(SimCluster &cluster, int node, const QByteArray &key, const QByteArray &value,
                   WriteConcern concern = kQuorum)
{
    return outcomeAtOnce(cluster, cluster.put(node, key, value, concern));
}

ReadOutcome read(SimCluster &cluster, int node, const ReadRequest &request)
{
    const size_t read = cluster.read(node, request);
    for (int ms = 0; ms < 5000 && !cluster.readResult(read).isAnswered; ++ms)
        cluster.run(1);
    return cluster.readResult(read).outcome;
}

/// Cuts all paths between \a minority and the other nodes, and heals all other cuts.
void cutOffMinority(SimCluster &cluster, const std::vector<int> &minority)
{
    const auto isAmong = [&](int node) {
        return std::find(minority.begin(), minority.end(), node) != minority.end();
    };
    for (int one = 0; one < cluster.count(); ++one) {
        for (int other = 0; other < cluster.count(); ++other)
            cluster.setCut(one, other, isAmong(one) != isAmong(other));
    }
}

} // namespace

/// Quorum reads, and reads that must return a given version or a later one.
class TestQuorumReads : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void quorumReadSeesQuorumWrites_data();
    void quorumReadSeesQuorumWrites();
    void quorumReadSeesDeletes();
    void minorityCannotReadByQuorum();
    void quorumReadRepairsOldReplica_data();
    void quorumReadRepairsOldReplica();
    void clientReadsItsWritesOnEveryNode();
    void readFailsIfNoReachableMemberHasVersion();
    void returningNodeReadsThroughMember();
    void truncatedNodeDoesNotCountForQuorum();
    void newMembersOfMinorityDoNotCount_data();
    void newMembersOfMinorityDoNotCount();
    void writesSucceedWhileMembersJoin();
};

void TestQuorumReads::quorumReadSeesQuorumWrites_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<int>("seed");
    for (const int nodes : {3, 5}) {
        for (int seed = 1; seed <= 8; ++seed)
            QTest::addRow("%d nodes, seed %d", nodes, seed) << nodes << seed;
    }
}

/// Before each write and each read, another random minority is cut off.
void TestQuorumReads::quorumReadSeesQuorumWrites()
{
    QFETCH(int, nodes);
    QFETCH(int, seed);
    SimCluster cluster(static_cast<quint64>(seed));
    form(cluster, nodes);
    int written = 0;
    int seen = 0;
    Version newest;
    for (int round = 0; round < 40; ++round) {
        const auto randomNode = [&] { return cluster.randomBelow(nodes); };
        const auto randomMinority = [&] {
            std::vector<int> minority;
            while (static_cast<int>(minority.size()) < (nodes - 1) / 2) {
                const int node = randomNode();
                if (std::find(minority.begin(), minority.end(), node) == minority.end())
                    minority.push_back(node);
            }
            return minority;
        };
        cutOffMinority(cluster, randomMinority());
        const auto outcome = write(cluster, randomNode(), "k", QByteArray::number(round));
        if (outcome.status == WriteStatus::Done) {
            newest = outcome.version;
            ++written;
        }
        cutOffMinority(cluster, randomMinority());
        const auto got = read(cluster, randomNode(), {"k", kQuorum, {}, 300});
        if (got.status == ReadStatus::Done && newest != Version{}) {
            QVERIFY(got.record);
            QVERIFY(got.record->version >= newest);
            ++seen;
        }
        cluster.healAll();
        cluster.run(cluster.randomBelow(50));
    }
    QVERIFY(written > 5);
    QVERIFY(seen > 5);
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestQuorumReads::quorumReadSeesDeletes()
{
    SimCluster cluster(20);
    form(cluster, 3);
    QCOMPARE(write(cluster, 0, "k", "1", kAll).status, WriteStatus::Done);
    cluster.setCutBothWays(0, 2, true);
    cluster.setCutBothWays(1, 2, true);
    QVERIFY(succeeds(cluster, cluster.remove(0, "k", kQuorum)));
    cluster.setCutBothWays(0, 1, true);
    cluster.setCutBothWays(1, 2, false);
    const auto got = read(cluster, 2, {"k", kQuorum, {}, 1000});
    QCOMPARE(got.status, ReadStatus::Done);
    QVERIFY(got.record && got.record->kind == RecordKind::Tombstone);
}

void TestQuorumReads::minorityCannotReadByQuorum()
{
    SimCluster cluster(21);
    form(cluster, 3);
    QCOMPARE(write(cluster, 0, "k", "1", kAll).status, WriteStatus::Done);
    cutOffMinority(cluster, {2});
    const auto refused = read(cluster, 2, {"k", kQuorum, {}, 500});
    QCOMPARE(refused.status, ReadStatus::TooFewReplicas);
    QCOMPARE(refused.acked, 1);
    QCOMPARE(refused.required, 2);
    QCOMPARE(read(cluster, 2, {"k", {}, {}, 500}).status, ReadStatus::Done);
    QCOMPARE(read(cluster, 0, {"k", kQuorum, {}, 500}).status, ReadStatus::Done);
    QCOMPARE(read(cluster, 0, {"k", kAll, {}, 500}).status, ReadStatus::TooFewReplicas);
    // When the links are closed, the read fails at once.
    cluster.run(20'000);
    const qint64 beganMs = cluster.nowMs();
    QCOMPARE(read(cluster, 2, {"k", kQuorum, {}, 5000}).status, ReadStatus::TooFewReplicas);
    QVERIFY(cluster.nowMs() - beganMs < 10);
}

void TestQuorumReads::quorumReadRepairsOldReplica_data()
{
    QTest::addColumn<int>("reader");
    QTest::newRow("the node that is asked") << 2;
    QTest::newRow("the other one") << 1;
}

void TestQuorumReads::quorumReadRepairsOldReplica()
{
    QFETCH(int, reader);
    SimCluster cluster(22);
    form(cluster, 3);
    cluster.setCutBothWays(0, 2, true);
    const auto outcome = write(cluster, 0, "k", "1");
    QCOMPARE(outcome.status, WriteStatus::Done);
    QVERIFY(cluster.records(1).find("k") && !cluster.records(2).find("k"));
    cluster.setCutBothWays(0, 1, true);
    const auto got = read(cluster, reader, {"k", kQuorum, {}, 1000});
    QCOMPARE(got.status, ReadStatus::Done);
    QVERIFY(got.record && got.record->version == outcome.version);
    cluster.run(20);
    const auto held = cluster.records(2).stampOf("k");
    QVERIFY(held && held->version == outcome.version);
}

/// A client writes to one node and then reads from another one, with the new version as the floor.
void TestQuorumReads::clientReadsItsWritesOnEveryNode()
{
    SimCluster cluster(23);
    form(cluster, 3);
    int wereBehind = 0;
    for (int round = 0; round < 200; ++round) {
        const int at = round % 3;
        const int other = (round + 1 + round / 3 % 2) % 3;
        const auto outcome = write(cluster, at, "k", QByteArray::number(round), {});
        QCOMPARE(outcome.status, WriteStatus::Done);
        const auto held = cluster.records(other).stampOf("k");
        wereBehind += !held || held->version < outcome.version ? 1 : 0;
        const auto got = read(cluster, other, {"k", {}, outcome.version, 1000});
        QCOMPARE(got.status, ReadStatus::Done);
        QVERIFY(got.record && got.record->version >= outcome.version);
        QCOMPARE(got.record->value, QByteArray::number(round));
    }
    QVERIFY(wereBehind > 100); // Otherwise the floor was not needed.
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestQuorumReads::readFailsIfNoReachableMemberHasVersion()
{
    SimCluster cluster(24);
    form(cluster, 3);
    cutOffMinority(cluster, {0});
    const auto outcome = write(cluster, 0, "k", "1", {});
    QCOMPARE(outcome.status, WriteStatus::Done);
    const auto got = read(cluster, 1, {"k", {}, outcome.version, 500});
    QCOMPARE(got.status, ReadStatus::TooOld);
    cluster.healAll();
    QVERIFY(cluster.runUntil(20'000, [&] {
        return read(cluster, 1, {"k", {}, outcome.version, 500}).status == ReadStatus::Done;
    }));
}

/// From its first millisecond on, the node never answers from its outdated table.
void TestQuorumReads::returningNodeReadsThroughMember()
{
    SimCluster cluster(25);
    form(cluster, 3);
    QCOMPARE(write(cluster, 0, "k", "1", kAll).status, WriteStatus::Done);
    cluster.crash(2);
    QCOMPARE(write(cluster, 0, "k", "2").status, WriteStatus::Done);
    for (int i = 0; i < 2000; ++i) // So that catching up takes some time.
        cluster.put(i % 2, "other" + QByteArray::number(i), "1");
    cluster.run(10'000);
    cluster.start(2);
    std::vector<size_t> reads;
    while (!isReady(cluster, 2)) {
        reads.push_back(cluster.read(2, {"k", {}, {}, 1000}));
        cluster.run(1);
        QVERIFY(reads.size() < 20'000);
    }
    cluster.run(2000);
    int answered = 0;
    for (const size_t each : reads) {
        const ReadOutcome &got = cluster.readResult(each).outcome;
        if (got.status != ReadStatus::Done) {
            QCOMPARE(got.status, ReadStatus::TooFewReplicas);
            continue;
        }
        ++answered;
        QVERIFY(got.record);
        QCOMPARE(got.record->value, "2");
    }
    QVERIFY(answered > 0);
}

/// Node 1 acknowledged a write and then lost it. It must not be a quorum with node 2, which never
/// had the write.
void TestQuorumReads::truncatedNodeDoesNotCountForQuorum()
{
    SimCluster cluster(26);
    form(cluster, 3);
    const size_t writesBefore = cluster.diskWrites(1);
    cutOffMinority(cluster, {2});
    const auto outcome = write(cluster, 0, "k", "1");
    QCOMPARE(outcome.status, WriteStatus::Done);
    QCOMPARE(outcome.acked, 2);
    cluster.crash(0);
    cluster.crash(1);
    cluster.truncateDisk(1, writesBefore);
    cluster.healAll();
    cluster.start(1);
    std::vector<size_t> reads;
    for (int i = 0; i < 5000; ++i) {
        reads.push_back(cluster.read(2, {"k", kQuorum, {}, 100}));
        cluster.run(1);
    }
    cluster.run(200);
    for (const size_t each : reads)
        QCOMPARE(cluster.readResult(each).outcome.status, ReadStatus::TooFewReplicas);
    // An anti-entropy session with node 2 is not enough, because node 2 does not have the write.
    QVERIFY(!isReady(cluster, 1));
    QVERIFY(cluster.view(1).detail.contains("does not reach these members"));
    QCOMPARE(write(cluster, 2, "other", "1").status, WriteStatus::NotReady);
    cluster.start(0);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.allReady(); }));
    QVERIFY(cluster.records(1).find("k"));
}

void TestQuorumReads::newMembersOfMinorityDoNotCount_data()
{
    QTest::addColumn<bool>("haveData");
    QTest::newRow("new nodes") << false;
    QTest::newRow("lone nodes that bring data along") << true;
}

/// If the two new members counted, they and the isolated node would be a majority of five.
void TestQuorumReads::newMembersOfMinorityDoNotCount()
{
    QFETCH(bool, haveData);
    for (quint64 seed = 70; seed < 80; ++seed) {
        SimCluster cluster(seed);
        form(cluster, 3);
        for (int node = 3; node < 5; ++node) {
            cluster.addNode({});
            if (haveData) {
                cluster.start(node);
                cluster.run(1000);
                cluster.put(node, "own" + QByteArray::number(node), "1");
                cluster.run(1000);
                cluster.crash(node);
            }
            cluster.setJoin(node, {2});
        }
        cutOffMinority(cluster, {2});
        QCOMPARE(write(cluster, 0, "k", "1").status, WriteStatus::Done);
        cutOffMinority(cluster, {2, 3, 4});
        cluster.start(3);
        cluster.start(4);
        cluster.run(20'000);
        const auto got = read(cluster, 2, {"k", kQuorum, {}, 1000});
        QCOMPARE(got.status, ReadStatus::TooFewReplicas);
        QCOMPARE(write(cluster, 2, "k", "2").status, WriteStatus::NotReady);
        cluster.healAll();
        QVERIFY(converges(cluster, 20'000));
        cutOffMinority(cluster, {0, 1});
        const auto later = read(cluster, 2, {"k", kQuorum, {}, 1000});
        QCOMPARE(later.status, ReadStatus::Done);
        QCOMPARE(later.record.value_or(Record{}).value, "1");
    }
}

/// New members only count once they hold nearly everything.
void TestQuorumReads::writesSucceedWhileMembersJoin()
{
    for (quint64 seed = 90; seed < 95; ++seed) {
        SimCluster cluster(seed);
        form(cluster, 3);
        for (int i = 0; i < 2000; ++i)
            cluster.put(0, keyOf(i), QByteArray(1000, 'v'));
        cluster.run(1000);
        for (int node = 3; node < 5; ++node) {
            cluster.addNode({0});
            cluster.start(node);
        }
        std::vector<size_t> writes;
        while (!cluster.allReady()) {
            writes.push_back(cluster.put(0, "k", QByteArray::number(writes.size()), kQuorum));
            cluster.run(1);
        }
        cluster.run(1000);
        QVERIFY(writes.size() > 100);
        for (const size_t each : writes)
            QCOMPARE(cluster.result(each).outcome.status, WriteStatus::Done);
        QCOMPARE(write(cluster, 4, "k", "1").replicas, 5);
    }
}

QTEST_APPLESS_MAIN(TestQuorumReads)
#include "tst_quorum_reads.moc"
