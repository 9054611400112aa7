// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

QByteArray readAt(SimCluster &cluster, int node, const QByteArray &key = "k")
{
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(node, {key, kQuorum}));
    return outcome.record ? outcome.record->value : outcome.detail;
}

/// Delays the messages of type M by \a ms. Nothing: they are lost.
template <typename M>
void delay(SimCluster &cluster, std::optional<int> ms)
{
    cluster.setDelay([ms](int, int, const Message &message) {
        return std::holds_alternative<M>(message) ? ms : 0;
    });
}

/// Sends \a writes to the home of `k` while it is busy, so that they share its next round.
std::vector<std::size_t> beginRound(SimCluster &cluster, const std::vector<WriteRequest> &writes)
{
    const int home = homeOf(cluster, "k");
    cluster.write(home, additionOf("k", {0}));
    std::vector<std::size_t> begun;
    for (const WriteRequest &write : writes)
        begun.push_back(cluster.write(home, write));
    return begun;
}

} // namespace

/// The rules of docs/decisions/0034-updates.md with fixed schedules. tst_linearizable has random
/// ones.
class TestUpdates : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init()
    {
        m_cluster = std::make_unique<SimCluster>(1);
        useRealWire(*m_cluster);
        QVERIFY(m_cluster->form(3));
        m_cluster->run(1000);
        m_home = homeOf(*m_cluster, "k");
        m_other = (m_home + 1) % 3;
    }
    void cleanup() { QCOMPARE(m_cluster->violation(), ""); }

    void waitingUpdatesShareRounds();
    void rejectedUpdatesDoNotFailTheOthers();
    void largeValuesWithHistoryEndTheRound();
    void valueThatArrivesExpiredBecomesTombstone();
    void lateUpdateWaitsForNextRound();
    void eachUpdateHasItsOwnTimeout();
    void roundUsesStrongestDurability();
    void updateForAllMembersGetsItsOwnRound();
    void conditionDoesNotFailOnChangeThatIsLost();
    void outbidProposalIsNotRepeated();
    void hotCounterCanBeReadAndSet();
    void savesBesideRenewalsSucceedAndStay_data();
    void savesBesideRenewalsSucceedAndStay();
    void outbidWriteTakesEffectOnce();
    void plainWritesDoNotStarveUpdates();
    void busyKeyReturnsToPlainWritesAfterOneRenewal();
    void updateAfterPauseWaitsForTwoSyncs();
    void plainWriteOfUpdatedKeyNeedsNoMajority();
    void lateWriteAtHomeReplacesNoLaterOne();
    void membersAgreeOnTheNextHome_data();
    void membersAgreeOnTheNextHome();
    void plainWriteSurvivesTheLossOfItsHome();

private:
    std::unique_ptr<SimCluster> m_cluster;
    int m_home = 0;
    int m_other = 0;
};

void TestUpdates::waitingUpdatesShareRounds()
{
    SimCluster &cluster = *m_cluster;
    const std::size_t diskWrites = cluster.diskWrites(m_other);
    std::vector<std::size_t> writes;
    for (int i = 0; i < 1500; ++i)
        writes.push_back(cluster.write(i % 3, additionOf("k")));
    std::map<int, Version> tags; // By the value.
    for (const std::size_t write : writes) {
        QVERIFY(succeeds(cluster, write));
        const WriteOutcome &outcome = cluster.result(write).outcome;
        QCOMPARE(outcome.acked, 3);
        tags[outcome.reply.toInt()] = outcome.version;
    }
    QCOMPARE_LT(cluster.diskWrites(m_other) - diskWrites, 10U);
    for (int value = 1; value < 1500; ++value)
        QVERIFY(tags.at(value) < tags.at(value + 1));
    QCOMPARE(tagOf(*cluster.records(m_other).find("k")), tags.at(1500));
}

void TestUpdates::rejectedUpdatesDoNotFailTheOthers()
{
    SimCluster &cluster = *m_cluster;
    WriteRequest unknown = additionOf("k");
    unknown.function = "multiply";
    WriteRequest creation{.key = "k", .value = "0"};
    creation.condition.ifNoneMatch = VersionSet{true};
    const auto writes =
        beginRound(cluster, {additionOf("k"), additionOf("k", {5, 0, 3}), unknown, creation,
                             additionOf("k"), renewalOf("k"), additionOf("k", {-9, 0})});
    QByteArrayList results;
    for (const std::size_t write : writes)
        results += toText(statusOf(cluster, write));
    QCOMPARE(results.join(' '), "done rejected not_ready condition_failed done done rejected");
    QCOMPARE(cluster.result(writes[3]).outcome.tag, cluster.result(writes[0]).outcome.version);
    const Record stored = *cluster.records(m_other).find("k");
    QCOMPARE(stored.value, "2");
    QVERIFY(stored.expiresAtMs != 0);
    QCOMPARE(tagOf(stored), cluster.result(writes[4]).outcome.version);
    QCOMPARE(cluster.result(writes[5]).outcome.tag, tagOf(stored));
}

/// The condition finds no value. So no member with a slower clock may find one later.
void TestUpdates::valueThatArrivesExpiredBecomesTombstone()
{
    SimCluster &cluster = *m_cluster;
    WriteRequest late{.key = "k", .value = "1", .expiresAtMs = cluster.wallMs(m_home) + 1};
    late.condition.ifMatch = VersionSet{true};
    WriteRequest replacement{.key = "k", .value = "2"};
    replacement.condition.ifMatch = VersionSet{true};
    const auto writes = beginRound(cluster, {late, replacement});
    QCOMPARE(statusOf(cluster, writes[0]), WriteStatus::Done);
    QCOMPARE(statusOf(cluster, writes[1]), WriteStatus::ConditionFailed);
    QVERIFY(!cluster.records(m_home).hasValue("k"));
}

void TestUpdates::largeValuesWithHistoryEndTheRound()
{
    SimCluster &cluster = *m_cluster;
    cluster.operate(0, {.kind = OperatorRequest::Kind::History, .history = {"k", 3}});
    cluster.run(2000);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", R"({"a":")" + QByteArray(600'000, 'x') + "\"}")));
    WriteRequest merge{.key = "k", .value = R"({"n":1})"};
    dynakv::updates::makeMerge(merge, 1 << 20, 0);
    cluster.neverInterruptUpdates();
    std::set<quint64> rounds;
    for (const std::size_t write : beginRound(cluster, std::vector(6, merge))) {
        QVERIFY(succeeds(cluster, write));
        rounds.insert(cluster.result(write).outcome.version.clock);
    }
    QCOMPARE(rounds.size(), 3U);
}

/// A quorum write ends while the answers to the question of the home are on their way.
void TestUpdates::lateUpdateWaitsForNextRound()
{
    SimCluster &cluster = *m_cluster;
    cluster.setDelay([this](int, int to, const Message &message) -> std::optional<int> {
        if (to == m_home &&
            (std::holds_alternative<Push>(message) || std::holds_alternative<RootsReply>(message)))
            return std::nullopt;
        return to == m_home && isAnswer(message) ? 300 : 0;
    });
    QVERIFY(succeeds(cluster, cluster.put(m_other, "ends the lease of the home", "1", kQuorum)));
    cluster.write(m_home, additionOf("k"));
    cluster.run(50);
    const WriteGroup put{{{.key = "k", .value = "100", .concern = kQuorum}}};
    QCOMPARE(cluster.outcomesOf(m_other, put).at(0).status, WriteStatus::Done);
    QVERIFY(!cluster.records(m_home).find("k"));
    QCOMPARE_GT(outcomeOf(cluster, cluster.write(m_home, additionOf("k"))).reply.toInt(), 100);
}

void TestUpdates::eachUpdateHasItsOwnTimeout()
{
    SimCluster &cluster = *m_cluster;
    delay<PushAck>(cluster, 300);
    WriteRequest hasty = additionOf("k");
    hasty.timeoutMs = 900;
    const auto writes = beginRound(cluster, {hasty, additionOf("k")});
    cluster.run(200);
    delay<PushAck>(cluster, 900);
    cluster.run(900);
    QCOMPARE(cluster.result(writes[0]).outcome.status, WriteStatus::TooFewReplicas);
    QVERIFY(!cluster.result(writes[1]).isAnswered);
    QCOMPARE(outcomeOf(cluster, writes[1]).reply, "2");
}

void TestUpdates::roundUsesStrongestDurability()
{
    SimCluster &cluster = *m_cluster;
    WriteRequest weak = additionOf("k");
    weak.durability = Durability::Os;
    for (const std::size_t write : beginRound(cluster, {weak, additionOf("k"), weak}))
        QCOMPARE(outcomeOf(cluster, write).durability, Durability::Sync);
}

void TestUpdates::updateForAllMembersGetsItsOwnRound()
{
    SimCluster &cluster = *m_cluster;
    cluster.setDelay([this](int from, int, const Message &message) {
        const bool isLost = from == m_other && std::holds_alternative<PushAck>(message);
        return isLost ? std::nullopt : std::optional(0);
    });
    WriteRequest all = additionOf("k");
    all.concern = kAll;
    WriteRequest patient = additionOf("k"); // It has to wait for the time-out of the one before.
    patient.timeoutMs = 10'000;
    const auto writes = beginRound(cluster, {additionOf("k"), all, patient});
    QCOMPARE(statusOf(cluster, writes[0]), WriteStatus::Done);
    QCOMPARE(statusOf(cluster, writes[1]), WriteStatus::TooFewReplicas);
    QCOMPARE(statusOf(cluster, writes[2]), WriteStatus::Done);
}

void TestUpdates::conditionDoesNotFailOnChangeThatIsLost()
{
    SimCluster &cluster = *m_cluster;
    const Version old = outcomeOf(cluster, cluster.put(0, "k", "1", kAll)).version;
    delay<Push>(cluster, std::nullopt);
    WriteRequest replacement{.key = "k", .value = "2", .condition = {VersionSet{false, {old}}}};
    // The home is busy with a condition that fails, so the next two share a round.
    cluster.write(m_home, {.key = "k", .condition = {VersionSet{}}});
    const std::size_t first = cluster.write(m_home, replacement);
    const std::size_t second = cluster.write(m_home, replacement);
    QCOMPARE(statusOf(cluster, first), WriteStatus::TooFewReplicas);
    QCOMPARE(statusOf(cluster, second), WriteStatus::NotReady);
}

/// The other members outbid the proposal of the home, and a later round adopts it.
void TestUpdates::outbidProposalIsNotRepeated()
{
    SimCluster &cluster = *m_cluster;
    delay<Push>(cluster, 200);
    const std::size_t write = cluster.write(m_home, additionOf("k"));
    cluster.run(100);
    QCOMPARE(valueOn(cluster, m_home, "k"), "1");
    const Version above{cluster.records(m_home).find("k")->version.clock + 1, 1};
    const int third = 3 - m_home - m_other;
    cluster.forge(m_other, third, PrepareRequest{{{0, "k", above}}});
    cluster.forge(third, m_other, PrepareRequest{{{0, "k", above}}});
    cluster.setDelay({});
    QCOMPARE(statusOf(cluster, write), WriteStatus::TooFewReplicas);
    QCOMPARE(readAt(cluster, m_other), "1");
}

void TestUpdates::hotCounterCanBeReadAndSet()
{
    SimCluster &cluster = *m_cluster;
    std::vector<std::size_t> writes;
    const auto addUntil = [&](const auto &isOver) {
        for (int ms = 0; ms < 5000 && !isOver(); ++ms, cluster.run(1))
            writes.push_back(cluster.write(ms % 3, additionOf("k")));
    };
    for (int round = 1; round <= 30; ++round) {
        const int base = round * 100'000;
        const std::size_t put = cluster.put(round % 3, "k", QByteArray::number(base),
                                            round % 2 == 0 ? kQuorum : kDefaultWriteConcern);
        writes.push_back(put);
        addUntil([&] { return cluster.result(put).isAnswered; });
        const std::size_t read = cluster.read((round / 3) % 3, {"k", kQuorum});
        addUntil([&] { return cluster.readResult(read).isAnswered; });
        QCOMPARE_GE(cluster.readResult(read).outcome.record.value().value.toInt(), base);
    }
    for (const std::size_t write : writes)
        QVERIFY(succeeds(cluster, write));
}

void TestUpdates::savesBesideRenewalsSucceedAndStay_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<int>("savers");
    for (const int nodes : {1, 3, 5}) {
        for (const int savers : {1, 2})
            QTest::addRow("%d nodes, %d saves", nodes, savers) << nodes << savers;
    }
}

/// Each key is quiet until its saves and two renewals arrive together. Every third one has expired.
void TestUpdates::savesBesideRenewalsSucceedAndStay()
{
    QFETCH(const int, nodes);
    QFETCH(const int, savers);
    SimCluster cluster(2);
    cluster.setCopies(3);
    QVERIFY(cluster.form(nodes) && (nodes <= 3 || becomesBalanced(cluster, 120'000)));
    cluster.run(1000);
    constexpr int kKeys = 600;
    for (int i = 0; i < kKeys; ++i)
        cluster.write(0, {.key = keyOf(i), .value = "old", .ttlMs = i % 3 == 0 ? 1 : 3'600'000});
    cluster.run(1000);
    int failed = 0;
    for (int i = 0; i < kKeys; ++i) {
        for (int node = 0; node < nodes; ++node)
            cluster.setSyncMs(node, 1 + cluster.randomBelow(8));
        std::vector<std::size_t> writes;
        for (int step = 0; step < savers + 2; ++step) {
            WriteRequest write{.key = keyOf(i), .value = "new"};
            write.concern = i % 2 == 0 ? kQuorum : kDefaultWriteConcern;
            const bool isSave = (step + i / 6) % (savers + 2) < savers;
            writes.push_back(
                cluster.write(cluster.randomBelow(nodes), isSave ? write : renewalOf(keyOf(i))));
            cluster.run(cluster.randomBelow(3));
        }
        for (const std::size_t write : writes) {
            const WriteStatus status = outcomeAtOnce(cluster, write).status;
            failed += status != WriteStatus::Done && status != WriteStatus::Rejected ? 1 : 0;
        }
        QCOMPARE(readAt(cluster, i % nodes, keyOf(i)), "new");
    }
    QCOMPARE(failed, 0);
    QCOMPARE(cluster.violation(), "");
}

/// The home adds to a value whose write has not been answered yet.
void TestUpdates::outbidWriteTakesEffectOnce()
{
    SimCluster &cluster = *m_cluster;
    cluster.setDelay([this](int from, int to, const Message &message) {
        const bool isLate = (from == m_other && std::holds_alternative<Push>(message)) ||
                            (to == m_home && from != m_other && laneOf(message) == Lane::Query);
        return isLate ? 100 : 0;
    });
    const std::size_t put = cluster.put(m_other, "k", "10", kQuorum);
    cluster.run(40);
    const std::size_t addition = cluster.write(m_home, additionOf("k"));
    QCOMPARE(outcomeAtOnce(cluster, addition).reply, "11");
    QVERIFY(succeeds(cluster, put));
    QCOMPARE(cluster.sent<ForwardedWrite>(), 1);
    QCOMPARE(readAt(cluster, m_home), "11");
}

void TestUpdates::plainWritesDoNotStarveUpdates()
{
    SimCluster &cluster = *m_cluster;
    QVERIFY(succeeds(cluster, cluster.write(0, additionOf("k"))));
    const std::size_t diskWrites = cluster.diskWrites(m_other);
    std::vector<std::size_t> writes;
    for (int ms = 0; ms < 4000; ++ms, cluster.run(1)) {
        writes.push_back(cluster.put(ms % 3, "k", "1", kDefaultWriteConcern));
        if (ms % 100 == 0)
            writes.push_back(cluster.write(ms % 3, renewalOf("k")));
    }
    for (const std::size_t write : writes)
        QVERIFY(succeeds(cluster, write));
    QCOMPARE_LT(cluster.diskWrites(m_other) - diskWrites, 2000U); // They have shared the rounds.
}

void TestUpdates::plainWriteOfUpdatedKeyNeedsNoMajority()
{
    SimCluster &cluster = *m_cluster;
    QVERIFY(succeeds(cluster, cluster.write(0, additionOf("k"))));
    isolate(cluster, m_other);
    cluster.run(6000);
    const WriteOutcome outcome =
        outcomeOf(cluster, cluster.put(m_other, "k", "7", kDefaultWriteConcern));
    QCOMPARE(outcome.status, WriteStatus::Done);
    QCOMPARE(outcome.acked, 1);
}

void TestUpdates::busyKeyReturnsToPlainWritesAfterOneRenewal()
{
    SimCluster &cluster = *m_cluster;
    const auto preparesOfWrites = [&](int count) {
        cluster.resetSent();
        for (int i = 0; i < count; ++i) {
            cluster.put(i % 3, "k", "1", kDefaultWriteConcern);
            cluster.run(1000);
        }
        return cluster.sent<PrepareRequest>();
    };
    QCOMPARE(preparesOfWrites(3), 0);
    QVERIFY(succeeds(cluster, cluster.write(0, renewalOf("k"))));
    QCOMPARE(preparesOfWrites(10), 20);
    preparesOfWrites(110);
    QCOMPARE(preparesOfWrites(10), 0);
}

void TestUpdates::updateAfterPauseWaitsForTwoSyncs()
{
    SimCluster &cluster = *m_cluster;
    constexpr qint64 kSyncMs = 100;
    for (int node = 0; node < 3; ++node)
        cluster.setSyncMs(node, kSyncMs);
    QVERIFY(succeeds(cluster, cluster.write(m_home, additionOf("other"))));
    std::vector<qint64> waitsMs;
    for (int i = 0; i < 9; ++i) {
        cluster.run(3000 + 5111 * i);
        const qint64 beganMs = cluster.nowMs();
        QVERIFY(succeeds(cluster, cluster.write(m_home, additionOf("k"))));
        waitsMs.push_back(cluster.nowMs() - beganMs);
    }
    std::ranges::sort(waitsMs); // A few can meet a save of the limit.
    QCOMPARE_LT(waitsMs[6], 3 * kSyncMs);

    // Without updates, the limit is not saved any more.
    cluster.run(125'000);
    const quint64 limit = cluster.diskState(m_home).ballotLimit;
    cluster.run(10'000);
    QCOMPARE(cluster.diskState(m_home).ballotLimit, limit);
}

void TestUpdates::lateWriteAtHomeReplacesNoLaterOne()
{
    SimCluster &cluster = *m_cluster;
    QVERIFY(succeeds(cluster, cluster.write(0, additionOf("k"))));
    delay<ForwardedWrite>(cluster, 1500);
    cluster.write(m_other,
                  {.key = "k", .value = "1", .concern = kDefaultWriteConcern, .timeoutMs = 200});
    cluster.run(1000);
    QVERIFY(succeeds(cluster, cluster.put(m_home, "k", "2", kDefaultWriteConcern)));
    cluster.run(2000);
    QCOMPARE(readAt(cluster, m_home), "2");
}

void TestUpdates::membersAgreeOnTheNextHome_data()
{
    QTest::addColumn<bool>("isStopped");
    QTest::newRow("the home has stopped") << true;
    QTest::newRow("one member has seen the home lag") << false;
}

void TestUpdates::membersAgreeOnTheNextHome()
{
    QFETCH(bool, isStopped);
    SimCluster &cluster = *m_cluster;
    if (isStopped) {
        cluster.beginStop(m_home);
        cluster.run(50);
        cluster.crash(m_home);
        cluster.run(50);
    } else {
        cluster.setDelay([this](int from, int to, const Message &message) {
            return from == m_other && to == m_home && std::holds_alternative<Push>(message) ? 2500
                                                                                            : 0;
        });
        cluster.put(m_other, "other", "1");
        cluster.run(3000);
        cluster.setDelay({});
    }
    std::vector<std::size_t> writes;
    for (int i = 0; i < 400; ++i) {
        writes.push_back(cluster.write((m_other + i % 2) % 3, additionOf("k")));
        cluster.run(2);
    }
    for (const std::size_t write : writes)
        QVERIFY(succeeds(cluster, write));
}

void TestUpdates::plainWriteSurvivesTheLossOfItsHome()
{
    SimCluster &cluster = *m_cluster;
    QVERIFY(succeeds(cluster, cluster.write(0, additionOf("k"))));
    delay<ForwardedWrite>(cluster, 100);
    const std::size_t write = cluster.put(m_other, "k", "7", kDefaultWriteConcern);
    cluster.run(10);
    cluster.crash(m_home);
    QVERIFY(succeeds(cluster, write));
    QCOMPARE(readAt(cluster, m_other), "7");
}

QTEST_APPLESS_MAIN(TestUpdates)
#include "tst_updates.moc"
