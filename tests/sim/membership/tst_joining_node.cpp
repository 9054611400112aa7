// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sync_session.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kKeys = 4000;
/// Records that can be on their way to the disk of the joining node at once.
constexpr int kInFlight = SyncSession::kOpenPartitionsMax * (kKeys / 256 + 1);

/// Three members with data, and a fourth node that joins them.
struct Joining : SimCluster
{
    int joiner = 0;
    int written = 0; ///< Number of writes since the fourth node was started.

    Joining(quint64 seed, int keys, qsizetype valueBytes)
        : SimCluster(seed)
    {
        const bool isFormed = form(3);
        Q_ASSERT(isFormed);
        for (int i = 0; i < keys; ++i) {
            put(i % 3, keyOf(i), '"' + QByteArray(valueBytes, 'v') + '"');
            if (i % 50 == 0)
                run(10);
        }
        run(15'000);
        joiner = addNode({0});
        start(joiner);
    }
    [[nodiscard]] qint64 held() const
    {
        return isRunning(joiner) ? records(joiner).recordCount() : 0;
    }
    /// Runs with a write every 20 ms until \a condition holds.
    bool runBesideWrites(qint64 maxMs, const std::function<bool()> &condition)
    {
        for (const qint64 endMs = nowMs() + maxMs; nowMs() < endMs && !condition();) {
            ++written;
            put(written % 3, "w" + QByteArray::number(written), "1");
            run(20);
        }
        return condition();
    }
};

} // namespace

/// A new member gets its data by anti-entropy sessions, so it never fetches a record twice.
class TestJoiningNode : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void joiningContinuesAfterRestart();
    void joiningContinuesAfterCut();
    void joiningLimitsDataInFlight();
};

void TestJoiningNode::joiningContinuesAfterRestart()
{
    for (quint64 seed = 1; seed <= 5; ++seed) {
        Joining cluster(seed, kKeys, 10);
        for (const int part : {1, 2, 3}) {
            QVERIFY(cluster.runBesideWrites(20'000,
                                            [&] { return cluster.held() >= part * kKeys / 4; }));
            QVERIFY(!isReady(cluster, cluster.joiner));
            cluster.crash(cluster.joiner);
            cluster.runBesideWrites(500, [] { return false; });
            cluster.start(cluster.joiner);
        }
        QVERIFY(cluster.runBesideWrites(30'000, [&] { return isReady(cluster, cluster.joiner); }));
        QVERIFY(converges(cluster, 20'000));
        // Old keys arrive once, except those in flight at a crash. New ones arrive at most twice:
        // by a push and by an anti-entropy session.
        const qint64 appended = cluster.recordsAppended(cluster.joiner);
        QVERIFY2(appended <= kKeys + 2 * cluster.written + 3 * kInFlight,
                 QByteArray::number(appended - kKeys).constData());
        QVERIFY(appended >= kKeys + cluster.written);
    }
}

void TestJoiningNode::joiningContinuesAfterCut()
{
    for (quint64 seed = 1; seed <= 5; ++seed) {
        Joining cluster(seed, kKeys, 10);
        QVERIFY(cluster.runBesideWrites(20'000, [&] { return cluster.held() >= kKeys / 2; }));
        isolate(cluster, cluster.joiner);
        cluster.runBesideWrites(15'000, [] { return false; });
        QVERIFY(cluster.held() < kKeys);
        cluster.healAll();
        QVERIFY(cluster.runBesideWrites(30'000, [&] { return isReady(cluster, cluster.joiner); }));
        QVERIFY(converges(cluster, 20'000));
        const qint64 appended = cluster.recordsAppended(cluster.joiner);
        QVERIFY2(appended <= kKeys + 2 * cluster.written + kInFlight,
                 QByteArray::number(appended - kKeys).constData());
        QVERIFY(appended >= kKeys + cluster.written);
    }
}

void TestJoiningNode::joiningLimitsDataInFlight()
{
    const int keys = 1500;
    const qsizetype valueBytes = 30'000;
    Joining cluster(7, keys, valueBytes);
    qint64 requests = 0;
    qint64 requestsMax = 0;
    qint64 bytesMax = 0;
    cluster.onSend([&](const Message &message) {
        const std::vector<Record> *records = nullptr;
        if (const auto *fetched = std::get_if<FetchReply>(&message))
            records = &fetched->records;
        else if (const auto *stamps = std::get_if<StampsReply>(&message))
            records = &stamps->records;
        const bool isAsked = std::holds_alternative<FetchRequest>(message) ||
                             std::holds_alternative<StampsRequest>(message);
        requests += isAsked ? 1 : records != nullptr ? -1 : 0;
        requestsMax = std::max(requestsMax, requests);
        if (records != nullptr) {
            qint64 bytes = 0;
            for (const Record &each : *records)
                bytes += each.key.size() + each.value.size();
            bytesMax = std::max(bytesMax, bytes);
        }
        return qint64{0};
    });
    QVERIFY(converges(cluster, 60'000));
    QVERIFY(requestsMax > 0);
    QVERIFY(requestsMax <= SyncSession::kOpenPartitionsMax);
    QVERIFY(bytesMax > valueBytes);
    QVERIFY(bytesMax <= kPushBytesTarget + valueBytes + 100);
}

QTEST_APPLESS_MAIN(TestJoiningNode)
#include "tst_joining_node.moc"
