// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Returns the delete of a deletion by prefix that began just after \a put.
WriteRequest prefixDeleteAfter(const QByteArray &key, const Version &put)
{
    return {.key = key,
            .kind = RecordKind::Tombstone,
            .concern = kDefaultWriteConcern,
            .purpose = PrefixDeletion{put.clock + 1}};
}

bool exists(SimCluster &cluster, const QByteArray &key)
{
    const ReadOutcome read = readOutcomeOf(cluster, cluster.read(0, {key, kQuorum}));
    return read.record.value().isLive(0);
}

} // namespace

/// Tests deletes without a condition of keys that clients renew at the same time.
class TestRenewedKeys : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void deletedKeyStaysDeleted_data();
    void deletedKeyStaysDeleted();
    void groupDeletesTheRenewedKeyAgain();
    void laterValueSurvivesDeletionByPrefix();
    void secondDeleteKeepsValueThatIsOnItsWay();
    void outcomeIsUnknownIfRenewedKeyRemains();
};

void TestRenewedKeys::deletedKeyStaysDeleted_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<bool>("isOneDown");
    QTest::newRow("one node") << 1 << false;
    QTest::newRow("three nodes") << 3 << false;
    QTest::newRow("two of three nodes") << 3 << true;
    QTest::newRow("five nodes") << 5 << false;
}

void TestRenewedKeys::deletedKeyStaysDeleted()
{
    QFETCH(int, nodes);
    QFETCH(bool, isOneDown);
    SimCluster cluster(1);
    useRealWire(cluster);
    cluster.setCopies(3);
    QVERIFY(cluster.form(nodes) && (nodes <= 3 || becomesBalanced(cluster, 120'000, 3)));
    if (isOneDown)
        cluster.crash(--nodes);
    cluster.run(10'000);
    for (int round = 0; round < 600; ++round) {
        const QByteArray key = keyOf(round);
        for (int node = 0; node < nodes; ++node)
            cluster.setSyncMs(node, 1 + cluster.randomBelow(10));
        WriteRequest removal =
            prefixDeleteAfter(key, outcomeOf(cluster, cluster.put(0, key, "v", kQuorum)).version);
        if (round % 2 == 0)
            removal.purpose = ClientWrite{};
        if (round % 3 == 0)
            removal.concern = kQuorum;
        std::size_t deletion = 0;
        for (int step = 0; step < 5; ++step) {
            if (step == round % 5)
                deletion = cluster.write(cluster.randomBelow(nodes), removal);
            cluster.write(cluster.randomBelow(nodes), renewalOf(key));
            cluster.run(cluster.randomBelow(15));
        }
        QCOMPARE(outcomeAtOnce(cluster, deletion).status, WriteStatus::Done);
        QVERIFY2(!exists(cluster, key), key.constData());
    }
    QCOMPARE(cluster.violation(), "");
}

/// The first delete of the group has no record, and the long keys need several pushes.
void TestRenewedKeys::groupDeletesTheRenewedKeyAgain()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    const Version old = outcomeOf(cluster, cluster.put(0, "renewed", "v", kAll)).version;
    QVERIFY(succeeds(cluster, cluster.put(0, "later", "v", kAll)));
    // Only the acknowledgements tell node 0 of the renewal.
    cluster.setDelay([](int, int to, const Message &message) {
        const bool isLost =
            to == 0 && (isQuestion(message) || std::holds_alternative<Push>(message) ||
                        std::holds_alternative<RootsReply>(message));
        return isLost ? std::nullopt : std::optional(0);
    });
    WriteRequest renewal = renewalOf("renewed");
    renewal.concern = kQuorum;
    cluster.write(1, renewal);
    cluster.run(100); // Node 0 keeps its lease, so it deletes without asking the homes.
    QVERIFY(cluster.readsAlone(0, "renewed") && cluster.records(1).find("renewed")->version > old);
    QCOMPARE(cluster.records(0).find("renewed")->version, old);
    int forwarded = 0;
    cluster.setDelay([&](int, int, const Message &message) {
        forwarded += std::holds_alternative<ForwardedWrite>(message) ? 1 : 0;
        return 0;
    });
    WriteGroup group{{prefixDeleteAfter("later", old)}};
    for (int i = 0; i <= kPushBytesTarget / 1000; ++i)
        group.writes.push_back(prefixDeleteAfter(keyOf(i).leftJustified(1000), old));
    group.writes.push_back(prefixDeleteAfter("renewed", old));
    QCOMPARE(cluster.outcomesOf(0, group).back().status, WriteStatus::Done);
    QCOMPARE(forwarded, 1);
    QVERIFY(exists(cluster, "later") && !exists(cluster, "renewed"));
}

void TestRenewedKeys::laterValueSurvivesDeletionByPrefix()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    for (int round = 0; round < 60; ++round) {
        const QByteArray key = keyOf(round);
        const Version old = outcomeOf(cluster, cluster.put(0, key, "old", kAll)).version;
        QVERIFY(succeeds(cluster, cluster.put(0, key, "new", kAll)));
        cluster.write(1, renewalOf(key));
        cluster.run(round / 3);
        QVERIFY(succeeds(cluster, cluster.write(round % 3, prefixDeleteAfter(key, old))));
        QVERIFY2(exists(cluster, key), key.constData());
    }
}

void TestRenewedKeys::secondDeleteKeepsValueThatIsOnItsWay()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.setSyncMs(0, 20);
    cluster.setSyncMs(2, 100);
    for (int round = 0; round < 60; ++round) {
        const QByteArray key = keyOf(round);
        const Version old = outcomeOf(cluster, cluster.put(0, key, "old", kAll)).version;
        WriteRequest quick = renewalOf(key);
        quick.concern = kQuorum;
        const std::size_t renewal = cluster.write(1, quick);
        cluster.run(round);
        const std::size_t deletion = cluster.write(0, prefixDeleteAfter(key, old));
        outcomeAtOnce(cluster, renewal);
        // A line of a batch does not follow the renewal to the home.
        const WriteGroup put{{{.key = key, .value = "new", .concern = kDefaultWriteConcern}}};
        QCOMPARE(cluster.outcomesOf(2, put).at(0).status, WriteStatus::Done);
        QVERIFY(succeeds(cluster, deletion));
        QVERIFY(converges(cluster));
        QCOMPARE(valueOn(cluster, 0, key), "new");
    }
}

void TestRenewedKeys::outcomeIsUnknownIfRenewedKeyRemains()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.setDelay([](int from, int, const Message &message) {
        const bool isLost = from == 0 && std::holds_alternative<ForwardedWrite>(message);
        return isLost ? std::nullopt : std::optional(0);
    });
    int remaining = 0;
    for (int round = 0; round < 30; ++round) {
        const QByteArray key = keyOf(round);
        const Version old = outcomeOf(cluster, cluster.put(0, key, "v", kAll)).version;
        cluster.write(1, renewalOf(key));
        cluster.run(round);
        const WriteStatus status = statusOf(cluster, cluster.write(0, prefixDeleteAfter(key, old)));
        const bool remains = exists(cluster, key);
        QCOMPARE(status, remains ? WriteStatus::TooFewReplicas : WriteStatus::Done);
        remaining += remains ? 1 : 0;
    }
    QVERIFY(remaining > 0);
}

QTEST_APPLESS_MAIN(TestRenewedKeys)
#include "tst_renewed_keys.moc"
