// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/event_stream.h"

#include <QJsonArray>
#include <QRegularExpression>
#include <QTest>

#include <algorithm>
#include <map>
#include <memory>

using namespace dynakv;

namespace {

constexpr int kWaitMs = 120'000;
constexpr int kOldKeys = 1500;
constexpr int kRoundKeys = 200;

/// Returns one line of a batch for each of \a count keys. \a more are further members of the line.
QByteArray linesFor(const QByteArray &op, const QByteArray &prefix, int count,
                    const QByteArray &more = {})
{
    QByteArray lines;
    for (int i = 0; i < count; ++i)
        lines += "{\"op\":\"" + op + "\",\"key\":\"" + prefix + QByteArray::number(i) + '"' + more +
                 "}\n";
    return lines;
}

/// Sends a batch until each line is done. A node may refuse some while its links are new.
bool isDone(const test::RestProbe &node, const QByteArray &lines)
{
    return test::waitUntil(
        [&] { return node.batch(lines).body.count("\"status\":200") == lines.count('\n'); },
        kWaitMs);
}

/// Returns the answer to a request, after repeating it for as long as that is 503.
test::HttpResult served(const test::RestProbe &node, const QByteArray &method,
                        const QByteArray &target)
{
    test::HttpResult answer;
    test::waitUntil(
        [&] {
            answer = node.begin(method, target).finish(kWaitMs);
            return answer.status != 503;
        },
        kWaitMs);
    return answer;
}

/// Returns the rows of all pages.
QList<QJsonObject> rowsOf(const test::RestProbe &node, const QByteArray &query,
                          const char *array = "keys")
{
    QList<QJsonObject> rows;
    QByteArray next;
    do {
        const QJsonObject page =
            served(node, "GET",
                   "/v1/keys?" + query + (next.isEmpty() ? QByteArray() : "&after=" + next))
                .object();
        for (const QJsonValue &row : page[QLatin1String(array)].toArray())
            rows += row.toObject();
        next = page[QLatin1String("next")].toString().toUtf8();
    } while (!next.isEmpty());
    return rows;
}

/// A client that watches one node.
struct Watcher
{
    test::EventStream stream;
    std::map<QByteArray, test::StreamEvent> events = {}; ///< By name and key, as in `put a`.

    /// Takes the events that have arrived. Returns the number of those that begin with \a start.
    int count(const QByteArray &start)
    {
        while (const auto event = stream.poll())
            events[event->name + ' ' + event->key()] = *event;
        int count = 0;
        for (const auto &[name, event] : events)
            count += name.startsWith(start) ? 1 : 0;
        return count;
    }
    bool waitFor(const QByteArray &start, int wanted)
    {
        test::waitUntil([&] { return count(start) == wanted || count("reset") > 0; }, kWaitMs);
        return count(start) == wanted && count("reset") == 0;
    }
};

} // namespace

/// Tests lists, batches, deletions and watches on real nodes that have only some of the keys. The
/// tests share one cluster.
class TestKeysOfOthers : public QObject
{
    Q_OBJECT

private:
    /// Waits until each node has keys, and each key is on three nodes.
    bool waitForCopies()
    {
        const qint64 keys = rowsOf(m_cluster->rest(0), "limit=1000").size();
        const auto areThere = [&] {
            qint64 copies = 0;
            for (int i = 0; i < m_cluster->size(); ++i) {
                const qint64 own =
                    m_cluster->rest(i).get("/v1/stats").object()[QLatin1String("keys")].toInteger();
                copies += own;
                if (own == 0)
                    return false;
            }
            return copies == 3 * keys;
        };
        return test::waitUntil(areThere, kWaitMs);
    }
    bool write(int node, const QByteArray &prefix, int count = kRoundKeys,
               const QByteArray &more = {})
    {
        return isDone(m_cluster->rest(node), linesFor("put", prefix, count, ",\"value\":7" + more));
    }

    std::unique_ptr<test::Cluster> m_cluster;

private Q_SLOTS:
    void initTestCase()
    {
        m_cluster = std::make_unique<test::Cluster>(5);
        QVERIFY(m_cluster->start());
        QVERIFY(write(0, "old/", kOldKeys));
        QVERIFY(waitForCopies());
    }
    void cleanupTestCase() { m_cluster.reset(); }

    void everyNodeListsAndReadsAllKeys()
    {
        for (int i = 0; i < m_cluster->size(); ++i) {
            const test::RestProbe node = m_cluster->rest(i);
            const auto rows = rowsOf(node, "limit=400&values=true");
            QCOMPARE(rows.size(), kOldKeys);
            for (const QJsonObject &row : rows)
                QCOMPARE(row[QLatin1String("value")].toInt(), 7);
            QCOMPARE(rowsOf(node, "search=/149").size(), 11);
            QCOMPARE(rowsOf(node, "delimiter=/", "prefixes").size(), 1);
            QCOMPARE(served(node, "DELETE", "/v1/keys?prefix=old/14&dry_run=true").body,
                     "{\"count\":111}");
            QVERIFY(isDone(node, linesFor("get", "old/", 100)));
            QCOMPARE(node.get("/key/old/1?r=4").status, 400);
        }
    }

    void watchMissesNothingDuringRestartsAndJoin()
    {
        QTest::qSleep(2000); // The id of a list goes back that far. It must not reach the start.
        // Nobody follows the others yet, so these changes have to be fetched afterwards.
        const QByteArray id =
            served(m_cluster->rest(0), "GET", "/v1/keys").headers["dynakv-event-id"];
        QVERIFY(write(1, "first/"));
        Watcher watcher{{m_cluster->node(0).address(), "/v1/watch?values=true&after=" + id}};
        QVERIFY(watcher.waitFor("put first/", kRoundKeys));
        // This node has three of five keys. On a busy machine, a read of another one may time out.
        const auto hasValue = [](const auto &each) {
            return each.second.data.contains("\"value\":7");
        };
        const auto hasValues = [&] {
            return watcher.count("put") > 0 &&
                   std::ranges::count_if(watcher.events, hasValue) > kRoundKeys * 4 / 5;
        };
        QVERIFY(test::waitUntil(hasValues, kWaitMs));
        QVERIFY(write(2, "short/", 30, ",\"ttl\":1"));
        QVERIFY(watcher.waitFor("expire short/", 30));

        for (int i = 1; i < 5; ++i) {
            const QByteArray prefix = "round" + QByteArray::number(i) + '/';
            QVERIFY(write(i, prefix + 'a'));
            m_cluster->node(i).killHard();
            QVERIFY(write(0, prefix + 'b'));
            QVERIFY(m_cluster->node(i).restart());
            QVERIFY(m_cluster->waitForAll(kWaitMs) && m_cluster->waitForLinks(kWaitMs));
            QVERIFY(write(i, prefix + 'c'));
            QVERIFY(watcher.waitFor("put " + prefix, 3 * kRoundKeys));
        }

        QVERIFY(m_cluster->add().start({m_cluster->node(0).address().toString()}));
        QVERIFY(m_cluster->waitForAll(kWaitMs));
        Watcher newcomer{{m_cluster->node(5).address(), "/v1/watch"}};
        QVERIFY(newcomer.stream.next(kWaitMs));
        const QRegularExpression settled(
            QStringLiteral("has [1-9]\\d* of 256 partitions, and 0 are moving"));
        int rounds = 0;
        const auto hasItsShare = [&] {
            write(rounds % 6, "move/" + QByteArray::number(rounds) + '/', 10);
            ++rounds;
            return watcher.count("reset") + newcomer.count("reset") > 0 ||
                   QString::fromUtf8(m_cluster->node(5).log()).contains(settled);
        };
        QVERIFY(test::waitUntil(hasItsShare, kWaitMs));
        QVERIFY(waitForCopies());
        QVERIFY(write(3, "move/last/", 10));
        for (Watcher *each : {&watcher, &newcomer}) {
            QVERIFY(each->waitFor("put move/", 10 * (rounds + 1)));
            QCOMPARE(each->count("delete"), 0);
        }
        QCOMPARE(newcomer.count("put old/"), 0);
    }

    void deletionByPrefixLeavesNoKey()
    {
        const test::RestProbe node = m_cluster->rest(4);
        Watcher watcher{{m_cluster->node(1).address(), "/v1/watch?prefix=old/"}};
        QVERIFY(watcher.stream.next(kWaitMs));
        // A deletion may fail on a busy machine. But once it reports success, no key may be left.
        const auto isDeleted = [&] {
            const test::HttpResult answer = served(node, "DELETE", "/v1/keys?prefix=old/");
            const QByteArray job = answer.object()
                                       .value(QLatin1String("job"))[QLatin1String("id")]
                                       .toString()
                                       .toUtf8();
            QByteArray state;
            const auto hasEnded = [&] {
                state = node.get("/v1/jobs/" + job).body;
                return state.contains("\"done\"") || state.contains("\"failed\"");
            };
            return answer.status == 200 ||
                   (answer.status == 202 && test::waitUntil(hasEnded, kWaitMs) &&
                    state.contains("\"done\""));
        };
        QVERIFY(test::waitUntil(isDeleted, kWaitMs));
        QVERIFY(watcher.waitFor("delete old/", kOldKeys));
        QVERIFY(test::waitUntil([&] { return rowsOf(node, "prefix=old/").isEmpty(); }, kWaitMs));
        QCOMPARE(rowsOf(node, "prefix=first/").size(), kRoundKeys);
    }
};

QTEST_GUILESS_MAIN(TestKeysOfOthers)
#include "tst_keys_of_others.moc"
