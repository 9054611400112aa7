// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/event_stream.h"

#include <QJsonArray>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using test::Cluster;
using test::EventStream;
using test::StreamEvent;

namespace {

constexpr int kNodes = 3;
constexpr int kKeys = 60;

/// The keys and versions that a client knows from a listing and the events after it.
using KnownVersions = std::map<QByteArray, QByteArray>;

struct Listed
{
    KnownVersions keys = {};
    QByteArray eventId = {};
};

/// Lists all keys in small pages, so that other clients write between the first and the last page.
Listed list(const test::RestProbe &node)
{
    Listed listed;
    QByteArray after;
    do {
        const test::HttpResult page =
            node.get("/v1/keys?limit=7" + (after.isEmpty() ? QByteArray() : "&after=" + after));
        const auto id = page.headers.find("dynakv-event-id");
        if (page.status != 200 || id == page.headers.end())
            return {};
        if (listed.eventId.isEmpty())
            listed.eventId = id->second; // Use the id of the first page, which is the oldest.
        const QJsonObject object = page.object();
        for (const QJsonValue &value : object.value(QLatin1String("keys")).toArray()) {
            const QJsonObject entry = value.toObject();
            listed.keys[entry.value(QLatin1String("key")).toString().toUtf8()] =
                entry.value(QLatin1String("version")).toString().toUtf8();
        }
        after = object.value(QLatin1String("next")).toString().toUtf8();
    } while (!after.isEmpty());
    return listed;
}

/// A client that watches one node and checks the events.
class Follower
{
public:
    explicit Follower(Cluster &cluster, int index)
        : m_address(cluster.node(index).address())
    {
        const Listed listed = list(cluster.rest(index));
        known = listed.keys;
        lastId = listed.eventId;
        follow();
    }

    /// Connects again and continues after the last event.
    void follow()
    {
        m_stream = std::make_unique<EventStream>(m_address, "/v1/watch",
                                                 "Last-Event-ID: " + lastId + "\r\n");
    }
    void leave() { m_stream.reset(); }
    /// Continues at another node.
    void moveTo(Cluster &cluster, int index)
    {
        m_address = cluster.node(index).address();
        follow();
    }

    /// Handles all events that have arrived. Waits up to \a timeoutMs for the first one.
    bool take(int timeoutMs = 0)
    {
        bool hasTaken = false;
        while (const auto event = m_stream->next(hasTaken ? 0 : timeoutMs)) {
            hasTaken = true;
            note(*event);
        }
        return hasTaken;
    }

    KnownVersions known = {};
    QByteArray lastId = {};
    int resets = 0;
    int regressions = 0; ///< Events with an older version than the client knew.
    std::map<QByteArray, int> expiries = {};

private:
    void note(const StreamEvent &event)
    {
        lastId = event.id;
        if (event.name == "bookmark")
            return;
        if (event.name == "reset") {
            ++resets;
            return;
        }
        QByteArray &newest = m_newest[event.key()];
        if (event.version() < newest)
            ++regressions;
        newest = event.version();
        if (event.name == "expire")
            ++expiries[event.key()];
        // An event may repeat a version that was in the listing already.
        const auto held = known.find(event.key());
        if (held != known.end() && event.version() < held->second)
            return;
        if (event.name == "put")
            known[event.key()] = event.version();
        else
            known.erase(event.key());
    }

    base::Endpoint m_address;
    std::unique_ptr<EventStream> m_stream;
    std::map<QByteArray, QByteArray> m_newest;
};

QByteArray keyOf(int number)
{
    return "/key/k" + QByteArray::number(number % kKeys);
}

/// Sends puts and deletes to all nodes at once. Returns whether all were acknowledged.
bool write(Cluster &cluster, int round)
{
    std::vector<test::Response> exchanges;
    for (int i = 0; i < 30; ++i) {
        const int number = round * 7 + i * 11;
        const test::RestProbe node = cluster.rest(i % kNodes);
        exchanges.push_back(number % 5 == 0
                                ? node.begin("DELETE", keyOf(number))
                                : node.begin("PUT", keyOf(number),
                                             "{\"value\":" + QByteArray::number(number) + '}'));
    }
    return std::all_of(exchanges.begin(), exchanges.end(),
                       [](test::Response &each) { return each.finish().status == 200; });
}

} // namespace

/// Tests `GET /v1/watch` with real nodes.
class TestWatchCluster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void listingAndWatchingMissesNothing();
    void watchContinuesAfterLossOfItsNode();
    void restartedNodeSendsReset();
    void everyNodeReportsExpiryOnce();
};

void TestWatchCluster::listingAndWatchingMissesNothing()
{
    Cluster cluster(kNodes);
    QVERIFY(cluster.start());
    int round = 0;
    while (round < 5)
        QVERIFY(write(cluster, round++));
    std::vector<Follower> followers;
    for (int i = 0; i < 2 * kNodes; ++i) {
        QVERIFY(write(cluster, round++));
        followers.emplace_back(cluster, i % kNodes); // Replication is still running.
        QVERIFY(write(cluster, round++));
    }
    while (round < 40) {
        QVERIFY(write(cluster, round++));
        for (Follower &follower : followers)
            follower.take();
        // One client disconnects from time to time.
        if (round % 4 == 0) {
            followers.front().leave();
            QVERIFY(write(cluster, round++));
            followers.front().follow();
        }
    }
    const auto isSettled = [&cluster, &followers] {
        for (Follower &follower : followers)
            follower.take();
        const KnownVersions truth = list(cluster.rest(0)).keys;
        return !truth.empty() &&
               std::all_of(followers.begin(), followers.end(),
                           [&truth](const Follower &each) { return each.known == truth; });
    };
    QVERIFY(test::waitUntil(isSettled, 20'000));
    for (int i = 1; i < kNodes; ++i)
        QCOMPARE(list(cluster.rest(i)).keys, followers.front().known);
    for (const Follower &follower : followers) {
        QCOMPARE(follower.resets, 0);
        QCOMPARE(follower.regressions, 0);
    }
}

void TestWatchCluster::watchContinuesAfterLossOfItsNode()
{
    Cluster cluster(kNodes);
    for (int i = 0; i < kNodes; ++i)
        cluster.node(i).setOptions({QStringLiteral("--purge-after-s"), QStringLiteral("1")});
    QVERIFY(cluster.start());
    const QByteArray startClock =
        QByteArray::number(QDateTime::currentMSecsSinceEpoch() << 16, 16).rightJustified(16, '0');
    Follower follower(cluster, 1);
    int round = 0;
    // An event id contains the time up to which the node has all changes. Wait until that is after
    // the start, which takes until the node has compared its data with the others.
    QVERIFY(test::waitUntil(
        [&] {
            follower.take();
            return write(cluster, round++) && follower.lastId.split(':').value(1) > startClock;
        },
        60'000));
    follower.leave();
    QVERIFY(write(cluster, round++));
    cluster.node(1).killHard();
    QVERIFY(cluster.rest(0).putValue("meanwhile", "1"));
    follower.moveTo(cluster, 2);
    QVERIFY(cluster.rest(0).putValue("afterwards", "1"));
    QVERIFY(test::waitUntil(
        [&] {
            follower.take();
            return follower.known == list(cluster.rest(2)).keys;
        },
        30'000));
    QVERIFY(follower.known.contains("meanwhile") && follower.known.contains("afterwards"));
    QCOMPARE(follower.resets, 0);
}

void TestWatchCluster::restartedNodeSendsReset()
{
    Cluster cluster(kNodes);
    QVERIFY(cluster.start());
    QVERIFY(write(cluster, 0));
    Follower follower(cluster, 1);
    QVERIFY(follower.take(5000));
    cluster.node(1).killHard();
    QVERIFY(cluster.rest(0).putValue("meanwhile", "1"));
    QVERIFY(cluster.node(1).restart());
    QVERIFY(cluster.waitForAll());
    QVERIFY(cluster.waitForValue("meanwhile", "1"));
    follower.follow();
    QVERIFY(follower.take(5000));
    QCOMPARE(follower.resets, 1);
    // After the reset, the client gets all events again.
    QVERIFY(cluster.rest(2).putValue("afterwards", "1"));
    QVERIFY(test::waitUntil(
        [&follower] {
            follower.take();
            return follower.known.contains("afterwards");
        },
        30'000));
    // An event id of another node causes a reset too.
    follower.lastId = list(cluster.rest(0)).eventId;
    follower.follow();
    QVERIFY(follower.take(5000));
    QCOMPARE(follower.resets, 2);
}

void TestWatchCluster::everyNodeReportsExpiryOnce()
{
    Cluster cluster(kNodes);
    QVERIFY(cluster.start());
    std::vector<Follower> followers;
    for (int i = 0; i < kNodes; ++i)
        followers.emplace_back(cluster, i);
    const auto putFor = [&cluster](const QByteArray &seconds, const QByteArray &key) {
        return cluster.rest(0).put("/key/" + key + "?ttl=" + seconds, "{\"value\":1}").status;
    };
    for (const char *key : {"short", "kept", "removed"})
        QCOMPARE(putFor("1", key), 200);
    QVERIFY(cluster.rest(1).putValue("kept", "2")); // This write removes the expiry time.
    QCOMPARE(cluster.rest(2).del("/key/removed").status, 200);
    QCOMPARE(putFor("2", "last"), 200);
    const auto haveExpired = [&followers] {
        return std::all_of(followers.begin(), followers.end(), [](Follower &each) {
            each.take();
            return each.expiries.contains("last");
        });
    };
    QVERIFY(test::waitUntil(haveExpired, 30'000));
    for (Follower &follower : followers) {
        follower.take();
        QVERIFY(follower.expiries.contains("short"));
        // On a slow machine, other keys may expire before they are written again. Their expiry must
        // be reported only once too.
        for (const auto &[key, count] : follower.expiries)
            QVERIFY2(count == 1, key.constData());
        QCOMPARE(follower.known.size(), std::size_t{1});
        QVERIFY(follower.known.contains("kept"));
    }
}

QTEST_GUILESS_MAIN(TestWatchCluster)
#include "tst_watch_cluster.moc"
