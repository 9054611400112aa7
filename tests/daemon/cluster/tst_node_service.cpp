// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/message_codec.h"
#include "daemon/cluster/driver/node_service.h"
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/core/data/hybrid_clock.h"
#include "daemon/storage/storage_worker.h"
#include "daemon/table/table.h"
#include "tests/daemon/cluster/raw_peer.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

using namespace dynakv;
using namespace dynakv::cluster;
using core::WriteOutcome;

namespace {

/// Collects outcomes, which arrive on the node thread.
class Answers
{
public:
    core::Coordinator::Done<core::WriteRequest> callback()
    {
        return [this](WriteOutcome outcome) {
            const std::lock_guard lock(m_mutex);
            m_outcomes.push_back(std::move(outcome));
        };
    }
    std::vector<WriteOutcome> all() const
    {
        const std::lock_guard lock(m_mutex);
        return m_outcomes;
    }
    std::size_t count() const { return all().size(); }

private:
    mutable std::mutex m_mutex;
    std::vector<WriteOutcome> m_outcomes;
};

/// Blocks the storage thread until open() is called, like a slow disk.
class Gate
{
public:
    explicit Gate(storage::StorageWorker &storage)
    {
        storage.runBetweenCommits([state = m_state] {
            std::unique_lock lock(state->mutex);
            state->changed.wait(lock, [&] { return state->isOpen; });
        });
    }
    ~Gate() { open(); }
    void open()
    {
        const std::lock_guard lock(m_state->mutex);
        m_state->isOpen = true;
        m_state->changed.notify_all();
    }

private:
    struct State
    {
        std::mutex mutex;
        std::condition_variable changed;
        bool isOpen = false;
    };
    std::shared_ptr<State> m_state = std::make_shared<State>(); ///< Shared with the storage thread.
};

quint16 nextApiPort()
{
    static quint16 port = 100; // No node listens on this port. It only has to be unique.
    return ++port;
}

/// A node without the REST API.
class TestNode
{
public:
    explicit TestNode(core::Durability durability = core::Durability::Memory,
                      const QString &directory = {})
        : storage(base::realFileSystem(), table, durability)
    {
        if (!storage.open(directory))
            qFatal("the storage does not open");
    }
    base::Result<void> start(const TestNode *seed = nullptr, quint16 clusterPort = 0)
    {
        NodeServiceConfig config;
        config.node.api = api;
        config.node.cluster = {"127.0.0.1", clusterPort};
        config.node.durability = storage.durability();
        config.node.programVersion = "test";
        const auto stored = storage.metas().find(kStateMetaName.toByteArray());
        if (stored != storage.metas().end())
            config.state = decodeState(stored->second).value();
        if (seed)
            config.node.join = {{seed->api, {"127.0.0.1", seed->service->clusterPort()}}};
        service = std::make_unique<NodeService>(std::move(config), table, storage);
        return service->start();
    }
    bool isReady() const { return service->clusterView()->readiness == core::Readiness::Ready; }
    /// Waits until the node accepts a write. Stores the key "first".
    bool takesWrites(core::WriteConcern concern = {})
    {
        return QTest::qWaitFor(
            [this, concern] {
                const auto first = std::make_shared<Answers>();
                core::WriteRequest request;
                request.key = "first";
                request.value = "1";
                request.concern = concern;
                service->submit(std::move(request),
                                [first, answer = first->callback()](WriteOutcome outcome) {
                                    answer(std::move(outcome));
                                });
                return QTest::qWaitFor([&] { return first->count() == 1; }, 5000) &&
                       first->all()[0].status == WriteOutcome::Status::Done;
            },
            10'000);
    }
    int aliveMembers() const
    {
        int count = 0;
        for (const core::MemberView &each : service->clusterView()->members)
            count += each.state == core::MemberState::Alive ? 1 : 0;
        return count;
    }
    void put(const QByteArray &key, const QByteArray &value, core::WriteConcern concern = {},
             std::optional<core::Durability> durability = {})
    {
        core::WriteRequest request;
        request.durability = durability;
        request.key = key;
        request.value = value;
        request.concern = concern;
        service->submit(std::move(request), answers.callback());
    }

    base::Endpoint api{"127.0.0.1", nextApiPort()};
    table::Table table;
    storage::StorageWorker storage;
    Answers answers; ///< Declared before the service, which answers waiting writes when it stops.
    std::unique_ptr<NodeService> service;
};

} // namespace

class TestNodeService : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void firstNodeAcceptsWrites();
    void writeGetsRequestedDurability();
    void threeNodesFormClusterAndReplicate();
    void stoppedNodeIsDownUntilItReturns();
    void generationRisesWithEachStart();
    void incompleteDirectoryRaisesGenerationByALeap();
    void failingCompactionIsShownByAllNodes();
    void refusedRecordsAreCounted();
    void serviceCanStartAgainAfterPortWasInUse();
    void unknownClientsChangeNothing();
    void slowDiskSlowsDownFastPeer();
    void writesAboveLimitAreRefusedImmediately();
    void everyWriteIsAnsweredOnceDuringStop();
    void stopAnswersBlockedWriteAfterTimeout();
    void stoppedServiceRefusesWrites();
};

void TestNodeService::firstNodeAcceptsWrites()
{
    TestNode node;
    QVERIFY(node.start());
    QVERIFY(node.service->clusterPort() != 0);
    QVERIFY(node.takesWrites());
    QVERIFY(node.service->clusterView()->clusterId != 0);
    node.put("key", "1");
    QTRY_COMPARE(node.answers.count(), 1);
    const WriteOutcome outcome = node.answers.all()[0];
    QCOMPARE(outcome.status, WriteOutcome::Status::Done);
    QCOMPARE(outcome.acked, 1);
    QCOMPARE(node.table.find("key")->value, QByteArray("1"));
    QCOMPARE(node.table.find("key")->version, outcome.version);
}

/// The outcome has to name the durability that the write really got.
void TestNodeService::writeGetsRequestedDurability()
{
    QTemporaryDir directory;
    TestNode node(core::Durability::Interval, directory.path());
    QVERIFY(node.start());
    QVERIFY(node.takesWrites());
    using core::Durability;
    const std::optional<Durability> wishes[] = {Durability::Os, std::nullopt, Durability::Sync};
    const Durability held[] = {Durability::Os, Durability::Interval, Durability::Sync};
    for (int i = 0; i < 3; ++i) {
        node.put("key", "1", {}, wishes[i]);
        QTRY_COMPARE(node.answers.count(), std::size_t(i + 1));
        QCOMPARE(node.answers.all().back().status, WriteOutcome::Status::Done);
        QCOMPARE(node.answers.all().back().durability, held[i]);
    }
}

void TestNodeService::threeNodesFormClusterAndReplicate()
{
    TestNode a;
    TestNode b;
    TestNode c;
    QVERIFY(a.start());
    QVERIFY(a.takesWrites());
    for (int i = 0; i < 100; ++i)
        a.put("before" + QByteArray::number(i), "1");
    QTRY_COMPARE(a.answers.count(), 100);
    QVERIFY(b.start(&a));
    QVERIFY(c.start(&b));
    for (TestNode *node : {&a, &b, &c}) {
        QTRY_VERIFY_WITH_TIMEOUT(node->isReady(), 15'000);
        QTRY_COMPARE_WITH_TIMEOUT(node->aliveMembers(), 3, 15'000);
        QCOMPARE(node->service->clusterView()->clusterId, a.service->clusterView()->clusterId);
    }
    // A node can be ready before it is connected to all others.
    QVERIFY(c.takesWrites({core::WriteConcern::Kind::All, 0}));
    for (int i = 0; i < 100; ++i)
        c.put("after" + QByteArray::number(i), "2", {core::WriteConcern::Kind::All, 0});
    QTRY_COMPARE(c.answers.count(), 100);
    for (const WriteOutcome &outcome : c.answers.all()) {
        QCOMPARE(outcome.status, WriteOutcome::Status::Done);
        QCOMPARE(outcome.acked, 3);
    }
    for (TestNode *node : {&a, &b, &c}) {
        QTRY_COMPARE_WITH_TIMEOUT(node->table.recordCount(), 201, 15'000);
        // The roots are equal only if each node rebuilt its tree when it joined the cluster.
        QTRY_COMPARE(node->table.treeRoots(), a.table.treeRoots());
    }
}

void TestNodeService::stoppedNodeIsDownUntilItReturns()
{
    TestNode a;
    TestNode b;
    QVERIFY(a.start());
    QVERIFY(a.takesWrites());
    QVERIFY(b.start(&a));
    QTRY_COMPARE_WITH_TIMEOUT(a.aliveMembers(), 2, 15'000);
    QTRY_COMPARE_WITH_TIMEOUT(b.aliveMembers(), 2, 15'000);
    b.service->stop();
    QCOMPARE(b.service->clusterView()->readiness, core::Readiness::Stopping);
    QTRY_COMPARE_WITH_TIMEOUT(a.aliveMembers(), 1, 15'000);
    a.put("meanwhile", "3");
    // The node keeps nothing on disk, so it returns as a new member.
    TestNode again;
    QVERIFY(again.start(&a));
    QTRY_COMPARE_WITH_TIMEOUT(a.aliveMembers(), 2, 30'000);
    QTRY_VERIFY_WITH_TIMEOUT(again.table.find("meanwhile").has_value(), 30'000);
}

void TestNodeService::generationRisesWithEachStart()
{
    QTemporaryDir directory;
    core::NodeId id = 0;
    for (quint64 start = 1; start <= 3; ++start) {
        TestNode node(core::Durability::Os, directory.path());
        QVERIFY(node.start());
        QVERIFY(node.takesWrites()); // A node sends no Hello before it has stored its cluster id.
        RawPeer peer(node.service->clusterPort());
        peer.write(kPreamble.toByteArray() + paddingFrame());
        QTRY_COMPARE(peer.count<core::Hello>(), 1);
        const auto hello = std::get<core::Hello>(peer.messages()[0]);
        QCOMPARE(hello.generation, start);
        if (start == 1)
            id = hello.node;
        QCOMPARE(hello.node, id);
    }
    TestNode after(core::Durability::Os, directory.path());
    const auto state = decodeState(after.storage.metas().at("state"));
    QCOMPARE(state->node, id);
    QCOMPARE(state->generation, 3);
    QVERIFY(state->clusterId != 0);
}

/// The node must store mayLack before it sends its first Hello, and keep it until it is repaired.
void TestNodeService::incompleteDirectoryRaisesGenerationByALeap()
{
    QTemporaryDir directory;
    core::PersistedState state;
    state.node = 0x77;
    state.generation = 5;
    state.clusterId = 0xc1;
    state.caughtUpOnce = true;
    const auto mayLack = [&directory] {
        TestNode node(core::Durability::Os, directory.path());
        return decodeState(node.storage.metas().at("state"))->mayLack;
    };
    {
        TestNode node(core::Durability::Os, directory.path());
        state.mayLack = true;
        // This member cannot be reached, so the node cannot repair its data.
        state.members = {
            {0x99, 1, 0, core::MemberState::Alive, {"127.0.0.1", 1}, {"127.0.0.1", 1}}};
        NodeServiceConfig config;
        config.node.api = node.api;
        config.node.cluster = {"127.0.0.1", 0};
        config.state = state;
        node.service = std::make_unique<NodeService>(config, node.table, node.storage);
        QVERIFY(node.service->start());
        RawPeer peer(node.service->clusterPort());
        peer.write(kPreamble.toByteArray() + paddingFrame());
        QTRY_COMPARE(peer.count<core::Hello>(), 1);
        QCOMPARE(std::get<core::Hello>(peer.messages()[0]).generation, 5 + (quint64{1} << 20));
        QVERIFY(!node.isReady());
    }
    QVERIFY(mayLack());
    {
        TestNode node(core::Durability::Os, directory.path());
        state = decodeState(node.storage.metas().at("state")).value();
        QCOMPARE(state.generation, 5 + (quint64{1} << 20));
        state.members.clear(); // Now the node is the only member.
        NodeServiceConfig config;
        config.node.api = node.api;
        config.node.cluster = {"127.0.0.1", 0};
        config.state = state;
        node.service = std::make_unique<NodeService>(config, node.table, node.storage);
        QVERIFY(node.service->start());
        QTRY_VERIFY(node.isReady());
        QVERIFY(node.takesWrites());
    }
    QVERIFY(!mayLack());
}

void TestNodeService::failingCompactionIsShownByAllNodes()
{
    const QTemporaryDir directory;
    (void)TestNode(core::Durability::Os, directory.path());
    // The damaged superblock makes a compaction due, and the directory is in its way.
    QFile file(directory.filePath(QStringLiteral("storage.db")));
    QVERIFY(file.open(QIODevice::ReadWrite) && file.seek(100) && file.write("damage") > 0);
    file.close();
    const QString obstacle = file.fileName() + QStringLiteral(".new");
    QVERIFY(QDir().mkdir(obstacle));
    TestNode failing(core::Durability::Os, directory.path());
    TestNode other;
    QVERIFY(failing.start() && other.start(&failing));
    const auto showsIt = [](const TestNode &node) {
        const auto view = node.service->clusterView();
        return std::ranges::any_of(view->members, [](const core::MemberView &member) {
            return std::ranges::count(member.problems, core::ProblemKind::CompactionFailed,
                                      &core::Problem::kind) > 0;
        });
    };
    QTRY_VERIFY_WITH_TIMEOUT(showsIt(failing) && showsIt(other), 60'000);
    QVERIFY(QDir().rmdir(obstacle));
    (void)failing.storage.keeper()
        .compact()
        .has_value(); // Otherwise it tries again after a second.
    QTRY_VERIFY_WITH_TIMEOUT(failing.storage.keeper().status().whyNotCompacted.isEmpty(), 60'000);
}

/// A member sends a record that was purged here.
void TestNodeService::refusedRecordsAreCounted()
{
    TestNode node;
    NodeServiceConfig config;
    config.node.api = node.api;
    config.node.cluster = {"127.0.0.1", 0};
    config.state.node = 0x77;
    config.state.generation = 1;
    config.state.clusterId = 0xc1;
    config.state.caughtUpOnce = true;
    config.state.watermark = core::clockAt(1'700'000'000'000);
    node.service = std::make_unique<NodeService>(config, node.table, node.storage);
    QVERIFY(node.service->start());
    QTRY_VERIFY(node.isReady());
    RawPeer peer(node.service->clusterPort());
    core::Hello hello;
    hello.knownLevel = core::kKnownLevel;
    hello.clusterId = config.state.clusterId;
    hello.node = 0x99;
    hello.generation = hello.bootId = 1;
    hello.apiPort = hello.clusterPort = 1;
    peer.write(kPreamble);
    peer.send(hello);
    core::Record old;
    old.key = "purged";
    old.version = {core::clockAt(1'600'000'000'000), 1};
    peer.send(core::Push{1, {old, old}});
    QTRY_COMPARE(node.service->clusterView()->counts.refusedRecords, 2);
    QVERIFY(!node.table.find("purged"));
}

void TestNodeService::serviceCanStartAgainAfterPortWasInUse()
{
    TestNode a;
    TestNode b;
    QVERIFY(a.start());
    const auto result = b.start(nullptr, a.service->clusterPort());
    QVERIFY(!result);
    QCOMPARE(result.error().code, base::ErrorCode::Busy);
    QVERIFY(result.error().message.contains("--cluster-port"));
    b.service->stop();
    QVERIFY(b.start());
    QTRY_VERIFY(b.isReady());
}

void TestNodeService::unknownClientsChangeNothing()
{
    TestNode node;
    QVERIFY(node.start());
    QVERIFY(node.takesWrites());
    // The node has a record now. An empty one would join any cluster that connects to it.
    const quint16 port = node.service->clusterPort();
    const auto before = node.service->clusterView();

    QByteArray push = encodeMessage(core::Push{1, {{"planted", {}, {1, 1}, 0, {}, {}, "1"}}});
    const QByteArray hostile[] = {
        "GET /v1/keys HTTP/1.1\r\n\r\n",
        QByteArray(100'000, '\xff'),
        kPreamble.toByteArray() + QByteArray::fromHex("ffffffff"),
        kPreamble.toByteArray() + push,
        kPreamble.toByteArray() + QByteArray::fromHex("00000ffe0100"), // An incomplete frame.
        {},
    };
    std::vector<std::unique_ptr<RawPeer>> peers;
    for (const QByteArray &bytes : hostile) {
        peers.push_back(std::make_unique<RawPeer>(port));
        QVERIFY(peers.back()->waitUntilConnected());
        peers.back()->write(bytes);
    }
    // A node of another cluster that sends a Push.
    RawPeer foreigner(port);
    core::Hello hello;
    hello.knownLevel = core::kKnownLevel;
    hello.node = 5;
    hello.generation = 1;
    hello.bootId = 3;
    hello.clusterId = 99;
    hello.hasMembers = true;
    hello.apiPort = hello.clusterPort = 9;
    foreigner.write(kPreamble);
    foreigner.send(hello);
    foreigner.write(push);
    QTRY_VERIFY(foreigner.isClosed());
    for (const auto &peer : peers)
        QTRY_VERIFY_WITH_TIMEOUT(peer->isClosed(), 10'000);

    QCOMPARE(node.table.recordCount(), 1);
    const auto after = node.service->clusterView();
    QCOMPARE(after->members.size(), before->members.size());
    QCOMPARE(after->clusterId, before->clusterId);
    node.put("key", "1");
    QTRY_COMPARE(node.answers.count(), 1);
    QCOMPARE(node.answers.all()[0].status, WriteOutcome::Status::Done);
}

// While the disk is blocked, the peer's records must wait at the peer, not in this node's memory.
void TestNodeService::slowDiskSlowsDownFastPeer()
{
    TestNode a;
    TestNode b;
    QVERIFY(a.start());
    QVERIFY(b.start(&a));
    QTRY_COMPARE_WITH_TIMEOUT(b.aliveMembers(), 2, 15'000);
    QVERIFY(b.takesWrites());
    QTRY_COMPARE_WITH_TIMEOUT(a.table.recordCount(), 1, 15'000);
    constexpr int kCount = 60;
    {
        Gate gate(a.storage);
        // On a busy machine a write can time out before it is stored. Then it is sent again.
        std::size_t sent = b.answers.count();
        const auto storeAll = [&] {
            const bool hasAllOutcomes = b.answers.count() == sent;
            for (int i = 0; hasAllOutcomes && i < kCount; ++i) {
                if (const QByteArray key = "big" + QByteArray::number(i); !b.table.find(key)) {
                    b.put(key, QByteArray(1 << 20, 'b'));
                    ++sent;
                }
            }
            return b.table.recordCount() == kCount + 1;
        };
        QVERIFY(QTest::qWaitFor(storeAll, 180'000));
        QVERIFY(a.table.recordCount() == 1);
        // The node with the slow disk goes on listening, so it learns of a new member.
        TestNode c;
        QVERIFY(c.start(&b));
        QTRY_COMPARE_WITH_TIMEOUT(a.service->clusterView()->members.size(), 3U, 30'000);
    }
    // Anti-entropy finds the records that were dropped.
    QTRY_COMPARE_WITH_TIMEOUT(a.table.recordCount(), kCount + 1, 180'000);
}

void TestNodeService::writesAboveLimitAreRefusedImmediately()
{
    TestNode node;
    QVERIFY(node.start());
    QVERIFY(node.takesWrites());
    constexpr int kLargeCount = 96 + 6; // Writes of 1 MiB are admitted up to 96 MiB.
    {
        Gate gate(node.storage);
        const QByteArray value(qsizetype{1} << 20, 'v');
        for (int i = 0; i < kLargeCount; ++i)
            node.put(QByteArray::number(i), value);
        QVERIFY(node.answers.count() >= 6); // Refused writes are answered before put() returns.
        for (const WriteOutcome &outcome : node.answers.all()) {
            QCOMPARE(outcome.status, WriteOutcome::Status::Overloaded);
            QCOMPARE(outcome.detail, core::RequestLimit::kRefusal);
        }
    }
    QTRY_COMPARE(node.answers.count(), kLargeCount);
    // Each write is a client of its own, and so one with little under way.
    constexpr int kCount =
        2 * core::RequestLimit::kWeightMax / core::RequestLimit::kRequestWeight + 100;
    {
        Gate gate(node.storage);
        for (int i = 0; i < kCount; ++i)
            node.put(QByteArray::number(i), "1");
        QVERIFY(node.answers.count() >= kLargeCount + 100);
    }
    QTRY_COMPARE_WITH_TIMEOUT(node.answers.count(), kLargeCount + kCount, 60'000);
    node.put("after", "1");
    QTRY_COMPARE(node.answers.count(), kLargeCount + kCount + 1);
    QCOMPARE(node.answers.all().back().status, WriteOutcome::Status::Done);
}

void TestNodeService::everyWriteIsAnsweredOnceDuringStop()
{
    TestNode node;
    QVERIFY(node.start());
    QVERIFY(node.takesWrites());
    constexpr int kWriters = 3;
    constexpr int kWrites = 3000;
    std::vector<std::thread> writers;
    for (int w = 0; w < kWriters; ++w) {
        writers.emplace_back([&node, w] {
            for (int i = 0; i < kWrites; ++i)
                node.put(QByteArray::number(w) + "/" + QByteArray::number(i), "1");
        });
    }
    QTRY_VERIFY(node.answers.count() > 100);
    node.service->stop();
    for (std::thread &writer : writers)
        writer.join();
    QCOMPARE(node.answers.count(), std::size_t{kWriters} * kWrites);
    qint64 done = 0;
    qint64 unknown = 0; // Writes that were not confirmed before the stop timed out.
    for (const WriteOutcome &outcome : node.answers.all()) {
        done += outcome.status == WriteOutcome::Status::Done ? 1 : 0;
        unknown += outcome.status == WriteOutcome::Status::TooFewReplicas ? 1 : 0;
    }
    QVERIFY(done >= 100);
    const qint64 records = node.table.recordCount();
    QVERIFY2(records > done && records <= done + 1 + unknown,
             QByteArray::number(records).constData());
}

void TestNodeService::stopAnswersBlockedWriteAfterTimeout()
{
    TestNode node;
    QVERIFY(node.start());
    QVERIFY(node.takesWrites());
    Gate gate(node.storage);
    node.put("key", "1");
    std::thread stopper([&node] { node.service->stop(); });
    QTRY_COMPARE_WITH_TIMEOUT(node.answers.count(), 1, 5000);
    gate.open();
    stopper.join();
    QCOMPARE(node.answers.all()[0].status, WriteOutcome::Status::TooFewReplicas);
    QVERIFY(node.answers.all()[0].detail.contains("may still"));
    node.service->stop();
}

void TestNodeService::stoppedServiceRefusesWrites()
{
    TestNode node;
    node.service = std::make_unique<NodeService>(NodeServiceConfig{}, node.table, node.storage);
    QVERIFY(node.service->clusterView());
    node.put("key", "1");
    node.service->stop();
    node.put("key", "1");
    QCOMPARE(node.answers.count(), 2);
    for (const WriteOutcome &outcome : node.answers.all())
        QCOMPARE(outcome.status, WriteOutcome::Status::NotReady);
    QCOMPARE(node.table.recordCount(), 0);
}

QTEST_GUILESS_MAIN(TestNodeService)
#include "tst_node_service.moc"
