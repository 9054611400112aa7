// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QTest>

#include <memory>

using namespace dynakv;
using test::Cluster;

namespace {

constexpr int kKeys = 200'000;
constexpr int kLines = 10'000; ///< Of one batch.

QByteArray keyOf(int number)
{
    return "some/prefix/" + QByteArray::number(number).rightJustified(8, '0');
}

} // namespace

/// Tests that a node returns the memory of deleted values to the system.
class TestMemory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void cleanup() { m_cluster.reset(); }
    void deletedValuesFreeTheirMemory();
    void deletingMixedKeysFreesTheirMemory();
    void purgedValuesAreGoneAfterAStart();
    void deletingTinyValuesDoesNotFillTheMemory();

private:
    [[nodiscard]] test::RestProbe rest() const { return m_cluster->rest(0); }
    /// Returns a number of `/v1/stats`.
    [[nodiscard]] qint64 stat(const char *name) const
    {
        return rest().get("/v1/stats").object().value(QLatin1String(name)).toInteger(-1);
    }
    [[nodiscard]] qint64 resident() const { return stat("resident_bytes"); }
    void fill(int keys, const QByteArray &value);
    void deleteAll();
    /// Waits until at most half of the memory between \a before and \a peak is in use.
    [[nodiscard]] bool isHalfReturned(qint64 before, qint64 peak) const
    {
        const qint64 enough = before + (peak - before) / 2;
        const bool isReturned = QTest::qWaitFor([&] { return resident() <= enough; }, 60'000);
        qInfo("resident MiB: %lld before, %lld at most, %lld now", before >> 20, peak >> 20,
              resident() >> 20);
        return isReturned;
    }

    std::unique_ptr<Cluster> m_cluster;
};

void TestMemory::init()
{
    m_cluster = std::make_unique<Cluster>(1);
    m_cluster->node(0).setOptions({QStringLiteral("--purge-after-s=1")});
    QVERIFY(m_cluster->start());
    if (resident() <= 0)
        QSKIP("this system does not tell how much memory a process uses");
}

void TestMemory::fill(int keys, const QByteArray &value)
{
    for (int key = 0; key < keys;) {
        QByteArray lines;
        for (const int end = qMin(keys, key + kLines); key < end; ++key)
            lines += R"({"op":"put","key":")" + keyOf(key) + R"(","value":")" + value + "\"}\n";
        const test::HttpResult answer = rest().batch(lines, "?durability=os", 60'000);
        QCOMPARE(answer.status, 200);
        QVERIFY(!answer.body.contains("\"error\""));
    }
    QCOMPARE(stat("keys"), keys);
}

void TestMemory::deleteAll()
{
    QVERIFY(rest().del("/v1/keys?all=true&durability=os").status < 300);
    QVERIFY(
        QTest::qWaitFor([this] { return stat("keys") == 0 && stat("tombstones") == 0; }, 120'000));
}

void TestMemory::deletedValuesFreeTheirMemory()
{
    const qint64 before = resident();
    fill(kKeys, QByteArray(300, 'v'));
    const qint64 peak = resident();
    deleteAll();
    QVERIFY(isHalfReturned(before, peak));
}

/// The keys that stay were written between those that go.
void TestMemory::deletingMixedKeysFreesTheirMemory()
{
    const qint64 before = resident();
    for (int batch = 0; batch < 10; ++batch) {
        QByteArray lines;
        for (int key = batch * 5000; key < (batch + 1) * 5000; ++key) {
            lines += R"({"op":"put","key":")" + QByteArray(key % 8 == 0 ? "keep/" : "logs/") +
                     QByteArray::number(key) + R"(","value":")" + QByteArray(2000, 'v') + "\"}\n";
        }
        QCOMPARE(rest().batch(lines, "?durability=os", 60'000).status, 200);
    }
    QCOMPARE(stat("keys"), 50'000);
    const qint64 peak = resident();
    QVERIFY(rest().del("/v1/keys?prefix=logs/&durability=os").status < 300);
    QVERIFY(isHalfReturned(before, peak));
}

void TestMemory::purgedValuesAreGoneAfterAStart()
{
    const QByteArray value = R"({"value":")" + QByteArray(10'000, 'v') + "\"}";
    for (int key = 0; key < 100; ++key)
        QCOMPARE(
            m_cluster->rest(0).begin("PUT", "/key/" + keyOf(key) + "?ttl=1", value).finish().status,
            200);
    const auto isPurged = [this] {
        return rest().get("/metrics").body.contains("\ndynakv_store_bytes 0\n");
    };
    QVERIFY(QTest::qWaitFor(isPurged, 60'000));
    // The bound of a purge is stored with the next one.
    QVERIFY(rest().putValue("later", "1") && rest().del("/key/later").status == 200);
    QVERIFY(QTest::qWaitFor(isPurged, 60'000));
    m_cluster->node(0).killHard();
    m_cluster->node(0).setOptions({}); // The node purges nothing for five minutes.
    QVERIFY(m_cluster->node(0).restart());
    QVERIFY(isPurged());
}

void TestMemory::deletingTinyValuesDoesNotFillTheMemory()
{
    fill(kKeys, "v");
    const auto usedBytes = [this] {
        const QByteArray name = "\ndynakv_store_memory_bytes ";
        const QByteArray metrics = rest().get("/metrics").body;
        return metrics.mid(metrics.indexOf(name) + name.size()).split('\n').first().toLongLong();
    };
    QVERIFY(usedBytes() > 0);
    // The node starts with 85 % of its memory in use, so it may purge the tombstones early.
    m_cluster->node(0).setOptions({QStringLiteral("--max-memory=%1").arg(usedBytes() * 100 / 85)});
    m_cluster->node(0).killHard();
    QVERIFY(m_cluster->node(0).restart());
    QVERIFY(rest().del("/v1/keys?all=true&durability=os").status < 300);
    QVERIFY(QTest::qWaitFor([this] { return stat("keys") == 0; }, 120'000));
    QVERIFY(QTest::qWaitFor([this] { return rest().putValue("new", "1"); }, 30'000));
}

QTEST_GUILESS_MAIN(TestMemory)
#include "tst_memory.moc"
