// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/request_limit.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

/// The rules of docs/decisions/0044-overload.md for updates.
class TestOverload : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init()
    {
        m_cluster = std::make_unique<SimCluster>(1);
        QVERIFY(m_cluster->form(3));
        m_cluster->run(1000);
        m_home = homeOf(*m_cluster, "k");
    }
    void cleanup() { QCOMPARE(m_cluster->violation(), ""); }

    void burstIsDoneOrRefused();
    void smallClientGetsItsTurn();
    void forwardedUpdatesAreLimited();
    void cheapUpdatesDoNotWaitForLongOnes();
    void largeValueLeavesTheNodeThread();
    void lateResultIsRefused();
    void resultDoesNotBuildOnRefusedChange();
    void updatesOfLargeValueShareOneRound();
    void roundOfLargeValueLacksItsRefusedEnd();
    void requestLimitAdmitsSmallClients();

private:
    std::size_t mergeField(const QByteArray &name, int timeoutMs = 3000);
    std::vector<std::size_t> beginBurst(int node, std::size_t keys, Effort effort = Effort::Light);
    [[nodiscard]] std::ptrdiff_t countOf(WriteStatus status,
                                         const std::vector<std::size_t> &writes);

    std::unique_ptr<SimCluster> m_cluster;
    int m_home = 0;
};

/// Sends one client's additions to \a node, for different keys with the same home as `k`. The disks
/// are so slow that about two lanes of rounds can begin within half of the time-out.
std::vector<std::size_t> TestOverload::beginBurst(int node, std::size_t keys, Effort effort)
{
    for (int each = 0; each < 3 && effort == Effort::Light; ++each)
        m_cluster->setSyncMs(each, 150);
    std::vector<std::size_t> writes;
    for (int i = 0; writes.size() < keys; ++i) {
        WriteRequest write = additionOf(QByteArray::number(i));
        write.value = QByteArray(effort == Effort::Light ? 12'000 : 0, ' '); // This adds weight.
        write.effort = effort;
        write.client = 1;
        if (homeOf(*m_cluster, write.key) == m_home)
            writes.push_back(m_cluster->write(node, write));
    }
    return writes;
}

std::ptrdiff_t TestOverload::countOf(WriteStatus status, const std::vector<std::size_t> &writes)
{
    return std::ranges::count_if(
        writes, [&](std::size_t write) { return statusOf(*m_cluster, write) == status; });
}

void TestOverload::burstIsDoneOrRefused()
{
    const auto writes = beginBurst(m_home, 3000);
    const auto done = countOf(WriteStatus::Done, writes);
    QCOMPARE(done + countOf(WriteStatus::Overloaded, writes), 3000);
    QCOMPARE_GT(done, 600);
    QCOMPARE_LT(done, 3000);
    for (const std::size_t write : writes) {
        const WriteResult &result = m_cluster->result(write);
        QCOMPARE(m_cluster->records(m_home).hasValue(result.key),
                 result.outcome.status == WriteStatus::Done);
    }
}

void TestOverload::smallClientGetsItsTurn()
{
    beginBurst(m_home, 3000);
    WriteRequest write = additionOf("k");
    write.client = 2;
    QVERIFY(succeeds(*m_cluster, m_cluster->write((m_home + 1) % 3, write)));
}

void TestOverload::forwardedUpdatesAreLimited()
{
    const auto writes = beginBurst((m_home + 1) % 3, 5000);
    m_cluster->run(1000);
    const WriteResult &last = m_cluster->result(writes.back());
    QVERIFY(last.isAnswered);
    QCOMPARE(last.outcome.detail, RequestLimit::kRefusal);
}

void TestOverload::cheapUpdatesDoNotWaitForLongOnes()
{
    m_cluster->setComputeMs([](Effort effort) { return effort == Effort::Long ? 700 : 1; });
    const auto slow = beginBurst(m_home, 100, Effort::Long);
    for (const Effort effort : {Effort::Light, Effort::Short}) {
        WriteRequest write = additionOf("k");
        write.effort = effort;
        write.client = 1;
        const qint64 beganMs = m_cluster->nowMs();
        QVERIFY(succeeds(*m_cluster, m_cluster->write(m_home, write)));
        QCOMPARE_LT(m_cluster->nowMs() - beganMs, 100);
    }
    QCOMPARE(countOf(WriteStatus::Done, slow), 12);
    QCOMPARE(countOf(WriteStatus::Overloaded, slow), 88);
}

/// The home may learn the size of the value only from the other members.
void TestOverload::largeValueLeavesTheNodeThread()
{
    std::vector<Effort> efforts;
    m_cluster->setComputeMs([&efforts](Effort effort) {
        efforts.push_back(effort);
        return 1;
    });
    WriteRequest merge{.key = "k", .value = R"({"n":1})"};
    dynakv::updates::makeMerge(merge, 1 << 20, 0);
    for (const int bytes : {1000, 100'000, 200'000}) {
        const Record record{
            .key = "k",
            .version = {static_cast<quint64>(m_cluster->wallMs(m_home) + 1) << 16, 1},
            .value = R"({"a":")" + QByteArray(bytes, 'x') + "\"}"};
        for (const int other : {1, 2})
            m_cluster->storeLocally((m_home + other) % 3, record);
        m_cluster->run(5);
        QVERIFY(succeeds(*m_cluster, m_cluster->write(m_home, merge)));
        m_cluster->run(100);
    }
    QCOMPARE(efforts.front(), Effort::Short);
    QCOMPARE(efforts.back(), Effort::Long);
}

void TestOverload::lateResultIsRefused()
{
    m_cluster->setComputeMs([](Effort) { return 2400; });
    const auto writes = beginBurst(m_home, 1, Effort::Long);
    QCOMPARE(countOf(WriteStatus::Overloaded, writes), 1);
    QVERIFY(!m_cluster->records(m_home).hasValue(m_cluster->result(writes.front()).key));
}

void TestOverload::resultDoesNotBuildOnRefusedChange()
{
    // The first update keeps the home busy, so the other two share a round. The second one reaches
    // its time-out while that round is computed, or has too little time left after it.
    for (int sum = 0; const int hastyMs : {400, 700}) {
        m_cluster->setComputeMs([ms = 100](Effort) mutable { return std::exchange(ms, 500); });
        std::vector<std::size_t> writes;
        for (const int timeoutMs : {3000, hastyMs, 3000}) {
            WriteRequest write = additionOf("k");
            write.effort = Effort::Short;
            write.timeoutMs = timeoutMs;
            writes.push_back(m_cluster->write(m_home, write));
        }
        QCOMPARE(countOf(WriteStatus::Done, writes), 2);
        sum += 2;
        QCOMPARE(m_cluster->result(writes.back()).outcome.reply.toInt(), sum);
    }
}

std::size_t TestOverload::mergeField(const QByteArray &name, int timeoutMs)
{
    WriteRequest merge{.key = "k", .value = "{\"" + name + "\":1}", .timeoutMs = timeoutMs};
    dynakv::updates::makeMerge(merge, 1 << 20, 0);
    return m_cluster->write(m_home, merge);
}

void TestOverload::updatesOfLargeValueShareOneRound()
{
    QVERIFY(succeeds(*m_cluster,
                     m_cluster->put(0, "k", R"({"a":")" + QByteArray(300'000, 'x') + "\"}", kAll)));
    int rounds = 0;
    m_cluster->neverInterruptUpdates();
    m_cluster->setComputeMs([&rounds](Effort) { return ++rounds; });
    std::vector<std::size_t> writes(20);
    std::ranges::generate(writes,
                          [this, n = 0]() mutable { return mergeField(QByteArray::number(++n)); });
    QCOMPARE(countOf(WriteStatus::Done, writes), 20);
    QCOMPARE(rounds, 2); // The first update has not waited for the others.
    QCOMPARE(m_cluster->records(m_home).find("k")->value.count(':'), 21);
}

void TestOverload::roundOfLargeValueLacksItsRefusedEnd()
{
    QVERIFY(succeeds(*m_cluster,
                     m_cluster->put(0, "k", R"({"a":")" + QByteArray(300'000, 'x') + "\"}", kAll)));
    m_cluster->neverInterruptUpdates();
    // The last two updates share a round, after which the last one has too little time left.
    m_cluster->setComputeMs([ms = 100](Effort) mutable { return std::exchange(ms, 500); });
    const std::vector writes{mergeField("first"), mergeField("second"), mergeField("hasty", 700)};
    QCOMPARE(countOf(WriteStatus::Done, writes), 2);
    const QByteArray value = m_cluster->records(m_home).find("k")->value;
    QVERIFY(value.contains("first") && value.contains("second") && !value.contains("hasty"));
}

void TestOverload::requestLimitAdmitsSmallClients()
{
    const std::vector updates(100, additionOf("k"));
    QCOMPARE_GE(RequestLimit::weightOf(updates), 100 * RequestLimit::kRequestWeight);
    const qsizetype batch = RequestLimit::weightOf(std::vector(10'000, additionOf("k")));
    RequestLimit limit;
    QVERIFY(limit.admit(1, batch) && limit.admit(2, batch));
    QVERIFY(!limit.admit(1, 1) && !limit.admit(3, batch));
    quint64 client = 3;
    while (limit.admit(client, RequestLimit::kModerateWeight))
        ++client;
    QCOMPARE(client, 19U);
    QVERIFY(limit.admit(client, RequestLimit::kLittleWeight));
    QVERIFY(!limit.admit(client, 1));
    limit.release(1, batch);
    QVERIFY(limit.admit(client, 1));
}

QTEST_GUILESS_MAIN(TestOverload)
#include "tst_overload.moc"
