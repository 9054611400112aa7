// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kJoiner = 3;
const WriteCondition kIsNew{.ifNoneMatch = VersionSet{true}};

/// Three members, and a fourth node that stays joining, because no anti-entropy session of it
/// begins.
struct Joining : SimCluster
{
    std::function<bool(int from, int to, const Message &)> isLost = {};

    explicit Joining(quint64 seed)
        : SimCluster(seed)
    {
        useRealWire(*this);
        const bool isFormed = form(3);
        Q_ASSERT(isFormed);
        setDelay([this](int from, int to, const Message &message) -> std::optional<int> {
            const bool isHeld = to == kJoiner && std::holds_alternative<RootsReply>(message);
            return isHeld || (isLost && isLost(from, to, message)) ? std::nullopt
                                                                   : std::optional(0);
        });
        start(addNode({0}));
        run(2000);
    }
    /// Returns the first node that holds \a key.
    [[nodiscard]] int holderOf(const QByteArray &key) const
    {
        int node = 0;
        while (!records(node).find(key))
            ++node;
        return node;
    }
};

/// Returns the value that a GET without `r` finds at \a node, or nothing if it is refused.
std::optional<QByteArray> readAt(SimCluster &cluster, int node, const QByteArray &key)
{
    if (isReady(cluster, node) && !cluster.view(node).isBehind)
        return valueOn(cluster, node, key);
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(node, {key}));
    if (outcome.status != ReadStatus::Done)
        return std::nullopt;
    return outcome.record.value_or(Record{}).value;
}

} // namespace

/// A node that joins or catches up lets a member coordinate the writes of its clients.
class TestStandIns : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void writeIsForwarded_data();
    void writeIsForwarded();
    void groupIsOneMessageForEachHomeAndKeepsItsOrder();
    void laterWriteWinsAtAnotherStandIn();
    void lostStandInLeavesOutcomeUnknown();
    void withoutStandInNothingIsStored();
    void groupOfReadsIsLimited();
    void newNodeKnowsThatOldDeletionIsPurged();
    void forwardedWritesAreSeenWhileNodesComeAndGo();
};

void TestStandIns::writeIsForwarded_data()
{
    QTest::addColumn<WriteRequest>("write");
    QTest::addColumn<int>("acked");
    const auto row = [](const char *name, WriteConcern concern, WriteCondition condition,
                        int acked) {
        QTest::newRow(name) << WriteRequest{.key = "k",
                                            .value = "1",
                                            .concern = concern,
                                            .condition = std::move(condition)}
                            << acked;
    };
    row("w=1", {}, {}, 1);
    row("default", kDefaultWriteConcern, {}, 3);
    row("w=quorum", kQuorum, {}, 3);
    row("condition", {}, kIsNew, 3);
}

void TestStandIns::writeIsForwarded()
{
    QFETCH(const WriteRequest, write);
    QFETCH(const int, acked);
    Joining cluster(1);
    cluster.setSyncMs(kJoiner, 100);
    QVERIFY(cluster.view(kJoiner).takesWrites());
    const WriteOutcome outcome = outcomeAtOnce(cluster, cluster.write(kJoiner, write));
    QCOMPARE(outcome.status, WriteStatus::Done);
    QCOMPARE(outcome.acked, acked);
    QCOMPARE(outcome.replicas, 3);
    QVERIFY(acked == 1 || readAt(cluster, kJoiner, "k") == "1");
    QCOMPARE(cluster.readiness(kJoiner), Readiness::Joining);
    QCOMPARE(cluster.violation(), "");
}

void TestStandIns::groupIsOneMessageForEachHomeAndKeepsItsOrder()
{
    Joining cluster(2);
    cluster.setSyncMs(kJoiner, 100);
    WriteGroup group;
    for (int i = 0; i < 600; ++i)
        group.writes.push_back({.key = keyOf(i % 500), .value = QByteArray::number(i)});
    cluster.resetSent();
    auto outcomes = cluster.outcomesOf(kJoiner, group);
    QCOMPARE(cluster.sent<ForwardedWrite>(), 3);
    QCOMPARE(std::ranges::count(outcomes, WriteStatus::Done, &WriteOutcome::status), 600);
    cluster.run(20);
    QCOMPARE(readAt(cluster, kJoiner, keyOf(0)), "500");

    group.writes.clear();
    for (int i = 0; i < 10; ++i) {
        const QByteArray key = "new" + QByteArray::number(i);
        group.writes.push_back({.key = key, .value = "1", .condition = kIsNew});
        group.writes.push_back({.key = key, .value = "2", .purpose = OrderedWrite{}});
        group.writes.push_back({.key = key, .value = "3", .condition = kIsNew});
    }
    outcomes = cluster.outcomesOf(kJoiner, group);
    QCOMPARE(outcomes.size(), 30U);
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        QCOMPARE(outcomes[i].status, i % 3 == 2 ? WriteStatus::ConditionFailed : WriteStatus::Done);
        QCOMPARE(readAt(cluster, kJoiner, group.writes[i].key), "2");
    }
}

/// The first stand-in has a fast clock, and dies before another member hears of it.
void TestStandIns::laterWriteWinsAtAnotherStandIn()
{
    Joining cluster(3);
    cluster.isLost = [](int, int to, const Message &message) {
        return std::holds_alternative<Heartbeat>(message) ||
               (to != kJoiner && std::holds_alternative<Push>(message));
    };
    QVERIFY(succeeds(cluster, cluster.put(kJoiner, "k", "0")));
    const int standIn = cluster.holderOf("k");
    cluster.setWallOffset(standIn, 50'000);
    const WriteOutcome first = outcomeAtOnce(cluster, cluster.put(kJoiner, "k", "1"));
    cluster.crash(standIn);
    cluster.run(20);
    const WriteOutcome second = outcomeAtOnce(cluster, cluster.put(kJoiner, "k", "2"));
    QCOMPARE(second.status, WriteStatus::Done);
    QVERIFY(first.version.writer != second.version.writer && first.version < second.version);
}

void TestStandIns::lostStandInLeavesOutcomeUnknown()
{
    Joining cluster(4);
    cluster.isLost = [](int, int, const Message &message) {
        return std::holds_alternative<ForwardedOutcome>(message);
    };
    const WriteGroup group{{{.key = "a"}, {.key = "b"}}};
    const auto outcomes = cluster.outcomesOf(kJoiner, group);
    QCOMPARE(std::ranges::count(outcomes, WriteStatus::TooFewReplicas, &WriteOutcome::status), 2);
}

void TestStandIns::withoutStandInNothingIsStored()
{
    Joining cluster(5);
    isolate(cluster, kJoiner);
    QVERIFY(cluster.runUntil(10'000, [&] { return !cluster.view(kJoiner).takesWrites(); }));
    QVERIFY(cluster.isLinkedWithAll(kJoiner)); // The links are silent, but still open.
    QCOMPARE(statusOf(cluster, cluster.put(kJoiner, "k", "1")), WriteStatus::NotReady);
    cluster.healAll();
    cluster.run(10'000);
    for (int node = 0; node <= kJoiner; ++node)
        QCOMPARE(cluster.records(node).recordCount(), 0);
}

void TestStandIns::groupOfReadsIsLimited()
{
    Joining cluster(6);
    cluster.isLost = [](int, int to, const Message &message) {
        return to == kJoiner && std::holds_alternative<Push>(message);
    };
    ReadGroup group;
    for (int i = 0; i < 300; ++i) {
        group.keys.push_back(keyOf(i));
        cluster.put(i % 3, keyOf(i), QByteArray::number(i));
    }
    QVERIFY(succeeds(cluster, cluster.put(0, "large", QByteArray(1 << 20, '1'), kAll)));
    cluster.run(100);
    auto outcomes = cluster.outcomesOf(kJoiner, group);
    QCOMPARE(outcomes.size(), 300U);
    for (std::size_t i = 0; i < outcomes.size(); ++i)
        QCOMPARE(outcomes[i].record.value_or(Record{}).value, QByteArray::number(i));

    const auto countRead = [&](const ReadGroup &asked) {
        return std::ranges::count(cluster.outcomesOf(0, asked), ReadStatus::Done,
                                  &ReadOutcome::status);
    };
    const auto large = countRead({std::vector<QByteArray>(300, "large"), kQuorum});
    QVERIFY(large > 16 && large < 100);
    const auto inTime = countRead({std::vector<QByteArray>(10'000, "none"), kQuorum, 20});
    QVERIFY(inTime > 0 && inTime < 10'000);
}

void TestStandIns::newNodeKnowsThatOldDeletionIsPurged()
{
    SimCluster cluster(8);
    cluster.setPurgeDelay(2000);
    QVERIFY(cluster.form(3));
    const Version deleted = outcomeAtOnce(cluster, cluster.remove(0, "k", kAll)).version;
    QVERIFY(cluster.runUntil(120'000, [&] { return cluster.purged() == 3; }));
    cluster.start(cluster.addNode({0}));
    QVERIFY(becomesReady(cluster, kJoiner));
    QCOMPARE(readOutcomeOf(cluster, cluster.read(kJoiner, {"k", {}, deleted})).status,
             ReadStatus::Done);
}

/// Nodes join and restart. Every node has to find a default write that was forwarded. A node that
/// has just become ready may miss a write of another node for a moment, but not one of its own.
void TestStandIns::forwardedWritesAreSeenWhileNodesComeAndGo()
{
    int forwarded = 0;
    for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_SEEDS", 20); ++seed) {
        SimCluster cluster(static_cast<quint64>(seed));
        QVERIFY(cluster.form(3));
        for (int i = 0; i < 1000; ++i) {
            if (i == 100) {
                cluster.start(cluster.addNode({0}));
            } else if (i % 100 == 0) {
                QVERIFY(converges(cluster));
                cluster.run(1000); // All have to know that the last node is ready.
                const int node = cluster.randomBelow(cluster.count());
                cluster.crash(node);
                cluster.start(node);
            }
            const int writer = cluster.randomBelow(cluster.count());
            const bool isForwarded = !isReady(cluster, writer);
            const QByteArray value = QByteArray::number(i);
            const size_t write = cluster.put(writer, keyOf(i % 50), value, kDefaultWriteConcern);
            if (outcomeAtOnce(cluster, write).status != WriteStatus::Done)
                continue;
            forwarded += isForwarded ? 1 : 0;
            const int reader = isForwarded ? cluster.randomBelow(cluster.count()) : writer;
            QVERIFY2(readAt(cluster, reader, keyOf(i % 50)).value_or(value) == value,
                     qPrintable(QStringLiteral("seed %1, write %2 at %3, read at %4")
                                    .arg(seed)
                                    .arg(i)
                                    .arg(writer)
                                    .arg(reader)));
        }
        QCOMPARE(cluster.violation(), "");
    }
    QVERIFY(forwarded > 20);
}

QTEST_APPLESS_MAIN(TestStandIns)
#include "tst_stand_ins.moc"
