// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/faulty_run.h"
#include "tests/sim/support/real_wire.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

#include <array>
#include <limits>
#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr std::size_t kOperationsMax = 50; ///< For one key, without the last reads.
constexpr qint64 kNever = std::numeric_limits<qint64>::max();

/// The set of the operations that have made a value, as bits. So a value shows each addition or
/// merge that was lost, and each addition that was done twice.
using Value = qint64;
constexpr Value kNothing = 0; ///< The key does not exist.

/// One operation on a key. A failed condition is a read, and a refused request neither finds nor
/// writes anything.
struct Operation
{
    std::optional<Value> finds = {};
    std::optional<Value> writes = {};
    qint64 beganMs = 0;
    qint64 endedMs = kNever; ///< Never: it may take effect at any time, once or not at all.
    bool mayExpire = false;
    Value adds = 0; ///< To the value that it finds.
};
using History = std::vector<Operation>;

/// Searches for an order of all operations that explains every answer. Each operation takes effect
/// at one moment between its begin and its end (Wing and Gong 1993, with the cache of Lowe 2017).
bool isLinearizable(const History &history)
{
    Value found = 0;
    Value expiring = 0;
    for (const Operation &each : history) {
        found |= each.finds.value_or(0);
        expiring |= each.mayExpire ? *each.writes : 0;
    }
    quint64 ignored = 0; // Operations without any trace, to keep the search short.
    for (std::size_t i = 0; i < history.size(); ++i) {
        const Operation &each = history[i];
        const bool hasTrace = each.writes == kNothing || each.mayExpire ||
                              ((each.writes.value_or(0) | each.adds) & found) != 0;
        ignored |= quint64{each.endedMs == kNever && !hasTrace} << i;
    }
    std::set<std::pair<quint64, Value>> seen;
    std::vector<std::pair<quint64, Value>> open{{ignored, kNothing}};
    while (!open.empty()) {
        const auto [done, value] = open.back();
        open.pop_back();
        if (!seen.emplace(done, value).second)
            continue;
        qint64 firstEndMs = kNever;
        for (std::size_t i = 0; i < history.size(); ++i)
            firstEndMs =
                (done >> i & 1) != 0 ? firstEndMs : std::min(firstEndMs, history[i].endedMs);
        if (firstEndMs == kNever)
            return true;
        if ((value & expiring) != 0)
            open.emplace_back(done, kNothing);
        for (std::size_t i = 0; i < history.size(); ++i) {
            const Operation &each = history[i];
            if ((done >> i & 1) == 0 && each.beganMs <= firstEndMs &&
                each.finds.value_or(value) == value)
                open.emplace_back(done | quint64{1} << i, each.writes.value_or(value) | each.adds);
        }
    }
    return false;
}

/// A value is stored as a number, or as an object with one member for each operation.
QByteArray objectOf(std::size_t operation)
{
    return "{\"" + QByteArray::number(operation) + "\":true}";
}

Value valueOf(const QByteArray &json)
{
    Value value = json.toLongLong();
    for (const QString &member : QJsonDocument::fromJson(json).object().keys())
        value |= Value{1} << member.toInt();
    return value;
}

WriteRequest replacing(const QByteArray &key, const Version &tag, const QByteArray &value)
{
    return {.key = key, .value = value, .condition = {VersionSet{false, {tag}}}};
}

using Counts = std::map<QByteArray, int>;

/// Runs one seed: clients send all kinds of strong requests for a few keys, and plain writes for
/// one of them.
class Run : FaultyRun
{
public:
    Run(quint64 seed, bool hasFaults, bool hasMoves, Counts &counts)
        : FaultyRun(m_cluster)
        , m_cluster(seed)
        , m_hasFaults(hasFaults)
        , m_hasMoves(hasMoves)
        , m_hasFullDisks(hasMoves && seed % 3 == 0)
        , m_counts(counts)
    {
        m_cluster.setGatherMs(seed % 2 == 0 ? 10 : 0);
        if (seed % 8 == 0)
            useRealWire(m_cluster);
        // Some functions finish after their round has lost its promise, its home or its layout.
        m_cluster.setComputeMs([this](Effort) {
            return m_hasFaults && random(8) == 0 ? random(oneOf({100, 1500})) : random(3);
        });
    }

    /// Returns the error. Empty if there was none.
    QByteArray check()
    {
        if (m_hasFaults) {
            m_cluster.setPromiseMs(oneOf({0, 60'000}));
            m_cluster.setPurgeDelay(oneOf({1000, 300'000}));
        }
        if (m_hasMoves)
            m_cluster.setCopies(3);
        if (!m_cluster.form(m_hasMoves ? oneOf({4, 5, 6}) : oneOf({3, 3, 3, 5, 5, 4, 1})))
            return "the cluster did not form";
        if (!m_hasFaults)
            m_cluster.run(1000); // New members are asked only after their first heartbeat.
        const int skewMs = oneOf({1, 1000, 59'000});
        for (int node = 0; node < m_cluster.count(); ++node)
            m_cluster.setWallOffset(node, random(skewMs));
        if (m_hasFaults)
            disturbMessages();
        const int thinkMs = m_hasMoves ? oneOf({100, 300, 1000}) : oneOf({2, 20, 300});
        const int faultMs = oneOf({100, 1000, 4000});
        for (bool isOver = false; !isOver; m_cluster.run(1)) {
            isOver = true;
            for (Key &key : m_keys) {
                for (Client &client : key.clients) {
                    const bool hasMore = key.history.size() < kOperationsMax;
                    if (isIdle(key, client) && hasMore && random(thinkMs) == 0)
                        begin(key, client, random(m_cluster.count()), random(5) < 2);
                    isOver &= !hasMore && !client.request;
                }
            }
            if (m_hasFaults && random(faultMs) == 0)
                injectFault();
            if (m_hasMoves && random(1500) == 0)
                beginMoves();
            if (m_hasFullDisks && random(4000) == 0)
                fillDisks(m_cluster, {random(m_cluster.count()), random(m_cluster.count())});
        }
        fillDisks(m_cluster, {});
        m_cluster.setDelay({});
        heal();
        if (!converges(m_cluster, 120'000))
            return "the members did not become equal";
        for (int node = 0; node < m_cluster.count(); ++node)
            m_cluster.runUntil(60'000, [&] { return m_cluster.isLinkedWithAll(node); });
        if (m_hasMoves && !becomesBalanced(m_cluster, 120'000, m_cluster.view(0).placement.copies))
            return "the moves did not end";
        m_counts["layouts"] += static_cast<int>(m_cluster.view(0).placement.step);
        m_cluster.run(1000);
        for (Key &key : m_keys)
            finish(key);
        return m_wrong + m_cluster.violation();
    }

private:
    struct Client
    {
        std::optional<std::size_t> request = {};
        bool isReading = false;
        std::size_t operation = 0;
        Value known = kNothing; ///< The latest value that the client has seen.
    };
    enum class Use : quint8 {
        Register, ///< Puts, deletes and renewals.
        Counter,  ///< Also additions.
        Document, ///< Also merges.
        Session,  ///< Like a document, with more renewals and with writes without `w`.
    };
    struct Key
    {
        QByteArray name;
        int blindOfFour = 0; ///< The share of writes without a condition.
        bool hasTtls = false;
        Use use = Use::Register;
        std::array<Client, 4> clients = {};
        History history = {};
        std::map<Value, Version> tags = {}; ///< As clients have seen them.
    };

    void begin(Key &key, Client &client, int node, bool isReading)
    {
        const int choice = random(4);
        const bool isComputed = key.use != Use::Register && random(3) > 0;
        const bool isBlind = !isComputed && choice < key.blindOfFour;
        // The later of two plain writes wins only if its node knows the earlier one.
        if (key.use == Use::Session && isBlind && !isReading)
            node = 0;
        // A node without a stand-in refuses at once, which would fill the history.
        if (!m_cluster.isRunning(node) ||
            !(isReady(m_cluster, node) || m_cluster.view(node).hasStandIn || random(20) == 0))
            return;
        client.operation = key.history.size();
        client.isReading = isReading;
        Operation &operation = key.history.emplace_back();
        operation.beganMs = m_cluster.nowMs();
        if (isReading) {
            client.request = m_cluster.read(node, {key.name, kQuorum, {}, 1000});
            return;
        }
        WriteRequest write{.key = key.name, .timeoutMs = 1000};
        write.effort = static_cast<Effort>(oneOf({0, 0, 0, 1, 2}));
        if (client.operation % 2 == 0)
            write.concern = kDefaultWriteConcern;
        if (isComputed)
            makeComputed(key, client, write);
        else
            makeWrite(key, client, write, isBlind);
        if (write.isUpdate())
            write.purpose = HomeRead{};
        client.request = m_cluster.write(node, write);
    }

    void makeComputed(Key &key, const Client &client, WriteRequest &write)
    {
        const Value own = Value{1} << client.operation;
        if (key.use == Use::Session && random(4) > 0) {
            write.ttlMs = 3'600'000;
            return dynakv::updates::makeRenewal(write);
        }
        key.history.back().adds = own;
        if (key.use == Use::Counter)
            return dynakv::updates::makeAddition(write, {own, 0, random(6) == 0 ? own : kNever});
        write.value = objectOf(client.operation);
        dynakv::updates::makeMerge(write, 10'000, 10'000);
    }

    void makeWrite(Key &key, const Client &client, WriteRequest &write, bool isBlind)
    {
        Operation &operation = key.history.back();
        if (isBlind)
            write.concern = key.use == Use::Session ? kDefaultWriteConcern : kQuorum;
        else if (operation.finds = client.known; client.known == kNothing)
            write.condition.ifNoneMatch = VersionSet{true};
        else
            write.condition.ifMatch = VersionSet{false, {key.tags.at(client.known)}};
        if (write.condition.ifMatch && random(6) == 0) {
            dynakv::updates::makeRenewal(write);
            write.ttlMs = 3'600'000;
        } else if (random(8) == 0) {
            write.kind = RecordKind::Tombstone;
            operation.writes = kNothing;
        } else {
            operation.writes = Value{1} << client.operation;
            write.value = key.use >= Use::Document ? objectOf(client.operation)
                                                   : QByteArray::number(*operation.writes);
            operation.mayExpire = key.hasTtls && random(3) == 0;
            if (operation.mayExpire)
                write.ttlMs = 5 + random(150);
        }
    }

    /// Takes the client's answer if it is there. Gives up on a node that does not answer.
    bool isIdle(Key &key, Client &client)
    {
        if (!client.request)
            return true;
        if (client.isReading && m_cluster.readResult(*client.request).isAnswered)
            take(key, client, m_cluster.readResult(*client.request).outcome);
        else if (!client.isReading && m_cluster.result(*client.request).isAnswered)
            take(key, client, m_cluster.result(*client.request).outcome);
        else if (m_cluster.nowMs() - key.history[client.operation].beganMs < 1500)
            return false;
        else
            ++m_counts["no answer"];
        client.request.reset();
        return false; // The next operation begins in a later millisecond.
    }

    void take(Key &key, Client &client, const ReadOutcome &outcome)
    {
        ++m_counts[outcome.status == ReadStatus::Done ? "read" : "read failed"];
        if (outcome.status != ReadStatus::Done)
            return;
        // Core decides whether the value of a strong read has expired.
        const bool isLive = outcome.record && outcome.record->isLive(0);
        end(key, client, isLive ? valueOf(outcome.record->value) : kNothing,
            isLive ? tagOf(*outcome.record) : Version{});
        key.history[client.operation].finds = client.known;
    }

    void take(Key &key, Client &client, const WriteOutcome &outcome)
    {
        ++m_counts[key.name + ' ' + toText(outcome.status)];
        Operation &operation = key.history[client.operation];
        const bool wasLive = !outcome.records.empty() && outcome.records[0].isLive(0);
        const Value found = wasLive ? valueOf(outcome.records[0].value) : kNothing;
        if (outcome.status == WriteStatus::Done) {
            if (outcome.acked < majorityOf(outcome.replicas))
                return; // Such a write has no promise.
            if (!operation.writes && !operation.finds)
                operation.finds = found;
            const Value result = operation.writes.value_or(found | operation.adds);
            if (operation.adds != 0 && valueOf(outcome.reply) != result)
                m_wrong = "an update has answered with a wrong value";
            end(key, client, result, outcome.tag.value_or(outcome.version));
        } else if (outcome.status == WriteStatus::ConditionFailed ||
                   outcome.status == WriteStatus::Rejected) {
            if (found == operation.finds)
                m_wrong = "a condition failed although it held";
            operation = {found, {}, operation.beganMs};
            end(key, client, found,
                outcome.tag.value_or(wasLive ? tagOf(outcome.records[0]) : Version{}));
        } else if (outcome.status != WriteStatus::TooFewReplicas) {
            operation = {};
        }
    }

    void end(Key &key, Client &client, Value value, const Version &tag)
    {
        key.history[client.operation].endedMs = m_cluster.nowMs();
        client.known = value;
        if (value == kNothing)
            return;
        if (key.tags.try_emplace(value, tag).first->second != tag)
            m_wrong = "a value has changed its ETag";
        for (const auto &[other, otherTag] : key.tags) {
            const bool isEarlier = (other & value) == other;
            if (other != value && (otherTag == tag || (isEarlier && otherTag > tag)))
                m_wrong = "a later value has no greater ETag";
        }
    }

    /// Reads the key at every member, now that all records have spread, and checks its history.
    void finish(Key &key)
    {
        for (int node = 0; node < m_cluster.count(); ++node) {
            begin(key, key.clients[0], node, true);
            const std::size_t read = key.clients[0].request.value();
            while (!isIdle(key, key.clients[0]))
                m_cluster.run(1);
            if (!key.history.back().finds)
                m_wrong = "a read failed in a healthy cluster: " +
                          m_cluster.readResult(read).outcome.detail;
        }
        if (isLinearizable(key.history))
            return;
        m_wrong = "no order explains the answers for the key " + key.name;
        for (const Operation &each : key.history) {
            if (each.finds || each.writes || each.adds != 0) {
                qInfo("%lld to %lld: finds %lld, writes %lld (-1: none), adds %lld", each.beganMs,
                      each.endedMs, each.finds.value_or(-1), each.writes.value_or(-1), each.adds);
            }
        }
    }

    SimCluster m_cluster;
    bool m_hasFaults;
    bool m_hasMoves;
    bool m_hasFullDisks;
    Counts &m_counts;
    std::array<Key, 7> m_keys{{{"blind", 4},
                               {"mixed", 1},
                               {"mixed with ttl", 2, true},
                               {"lock", 0, true},
                               {"counter", 2, true, Use::Counter},
                               {"document", 2, false, Use::Document},
                               {"session", 4, false, Use::Session}}};
    QByteArray m_wrong;
};

/// Replaces \a tag with \a value, and kills the judge when only its disk has the record. Members in
/// \a unasked make no promise. Returns the judge.
int leaveUnfinished(SimCluster &cluster, int asked, const Version &tag, const QByteArray &value,
                    const std::set<int> &unasked)
{
    int judge = -1;
    cluster.setDelay([&](int from, int to, const Message &message) -> std::optional<int> {
        const bool isPush = std::holds_alternative<Push>(message);
        judge = isPush ? from : judge;
        if (isPush || (isQuestion(message) && unasked.contains(to)))
            return std::nullopt;
        return 0;
    });
    cluster.write(asked, replacing("k", tag, value));
    if (cluster.runUntil(500, [&judge] { return judge >= 0; }))
        cluster.crash(judge);
    cluster.setDelay({});
    cluster.run(6000);
    return judge;
}

QByteArray readAt(SimCluster &cluster, int node)
{
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(node, {"k", kQuorum}));
    return outcome.record ? outcome.record->value : outcome.detail;
}

} // namespace

/// Quorum reads, quorum writes and updates of one key are linearizable. Updates undo no plain write
/// that a majority has stored.
class TestLinearizable : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void searchFindsWrongAnswers();
    void unfinishedWriteNeverReplacesValueThatWasRead_data();
    void unfinishedWriteNeverReplacesValueThatWasRead();
    void expiredValueStaysGoneAfterLongOutage();
    void expiredValueIsReadWithoutItsHome();
    void overtakenBallotIsNotUsed();
    void readsOfNewMembersWriteNothing();
    void healthyClusterDecidesEverything();
    void strongRequestsHaveOneOrder();
    void strongRequestsHaveOneOrderDuringMoves();

private:
    void runSeeds(int seeds, bool hasFaults, bool hasMoves = false);
    Counts m_counts;
};

void TestLinearizable::searchFindsWrongAnswers()
{
    const Operation created{kNothing, 1, 0, 10};
    const Operation replaced{1, 2, 20, 30};
    QVERIFY(isLinearizable({created, replaced}));
    // Two writes replaced the same value.
    QVERIFY(!isLinearizable({created, replaced, {1, 4, 20, 30}}));
    // A read may return the old value only if it overlaps with the replacement.
    QVERIFY(!isLinearizable({created, replaced, {1, {}, 40, 50}}));
    QVERIFY(isLinearizable({created, replaced, {1, {}, 25, 50}}));
    // A write with an unknown outcome may come late, but only if it has no condition.
    QVERIFY(isLinearizable({created, replaced, {{}, 4, 15}, {4, {}, 40, 50}}));
    QVERIFY(!isLinearizable({created, replaced, {1, 4, 15}, {4, {}, 40, 50}}));
    // A value expires once.
    const Operation lease{{}, 1, 0, 10, true};
    QVERIFY(isLinearizable({lease, {kNothing, {}, 20, 30}}));
    QVERIFY(!isLinearizable({lease, {kNothing, {}, 20, 30}, {1, {}, 40, 50}}));
    // An addition with an unknown outcome counts once or not at all.
    const Operation added{.beganMs = 20, .adds = 2};
    QVERIFY(isLinearizable({created, added, {1, {}, 40, 50}, {3, {}, 60, 70}}));
    QVERIFY(!isLinearizable({created, added, {3, {}, 40, 50}, {1, {}, 60, 70}}));
    QVERIFY(!isLinearizable({created, added, {5, {}, 40, 50}}));
}

void TestLinearizable::unfinishedWriteNeverReplacesValueThatWasRead_data()
{
    QTest::addColumn<QByteArray>("fate");
    for (const char *fate : {"goes on", "merges its promises", "restarts", "loses its file"})
        QTest::addRow("a member %s", fate) << QByteArray(fate);
}

/// Two judges die, each with a replacement of the same value on its disk alone. The first returns,
/// and its value spreads and is read. The second has the greater version, but must not win now.
void TestLinearizable::unfinishedWriteNeverReplacesValueThatWasRead()
{
    QFETCH(const QByteArray, fate);
    SimCluster cluster(1);
    if (fate == "merges its promises")
        cluster.setPromiseMs(500);
    QVERIFY(cluster.form(5));
    std::array ranked{0, 1, 2, 3, 4}; // In the order in which they become the home.
    std::ranges::sort(ranked, std::greater(), [&](int node) {
        return Homes::rankOf(slotOf("k").partition, cluster.idOf(node));
    });
    const auto [first, second, member, witness, unasked] = ranked;
    const Version old = outcomeOf(cluster, cluster.put(0, "k", "old", kAll)).version;
    const std::size_t diskWrites = cluster.diskWrites(member);
    QCOMPARE(leaveUnfinished(cluster, witness, old, "first", {}), first);
    QCOMPARE(leaveUnfinished(cluster, witness, old, "second", {unasked}), second);
    if (fate == "restarts" || fate == "loses its file")
        cluster.crash(member);
    if (fate == "loses its file")
        cluster.truncateDisk(member, diskWrites);
    cluster.start(first);
    QVERIFY(converges(cluster, 120'000));
    if (!cluster.isRunning(member))
        cluster.start(member);
    QVERIFY(converges(cluster, 120'000));
    QCOMPARE(readAt(cluster, unasked), "first");
    cluster.start(second);
    QVERIFY(converges(cluster, 120'000));
    QCOMPARE(readAt(cluster, second), "first");
}

void TestLinearizable::expiredValueStaysGoneAfterLongOutage()
{
    SimCluster cluster(1);
    cluster.setPurgeDelay(2000);
    QVERIFY(cluster.form(3));
    const Version old =
        outcomeOf(cluster, cluster.write(0, {.key = "k", .value = "old", .ttlMs = 120'000}))
            .version;
    cluster.run(100'000);
    QVERIFY(cluster.diskState(0).watermark > old.clock);
    const int judge = leaveUnfinished(cluster, 0, old, "late", {});
    QVERIFY(judge >= 0);
    cluster.run(60'000);
    QCOMPARE(readAt(cluster, (judge + 1) % 3), "");
    cluster.start(judge);
    QVERIFY(converges(cluster));
    QCOMPARE(readAt(cluster, judge), "");
}

void TestLinearizable::expiredValueIsReadWithoutItsHome()
{
    for (int paused = 0; paused < 3; ++paused) {
        SimCluster cluster(1);
        QVERIFY(cluster.form(3));
        QVERIFY(succeeds(cluster, cluster.write(0, {.key = "k", .value = "v", .ttlMs = 1000})));
        cluster.run(2000);
        cluster.setPaused(paused, true);
        QCOMPARE(readAt(cluster, (paused + 1) % 3), "");
    }
}

/// A quorum write passes the question of a renewal. Under its old ballot, the renewal would be
/// lost.
void TestLinearizable::overtakenBallotIsNotUsed()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "old", kAll)));
    cluster.setDelay(
        [](int, int, const Message &message) { return isQuestion(message) ? 500 : 0; });
    const std::size_t renewal = cluster.write(0, renewalOf("k"));
    cluster.run(50);
    cluster.setDelay({});
    // A group never follows the updates of its keys to their homes.
    const WriteGroup put{{{.key = "k", .value = "new", .concern = kQuorum}}};
    const Version newer = cluster.outcomesOf(1, put).at(0).version;
    QVERIFY(outcomeOf(cluster, renewal).tag == newer);
    QVERIFY(cluster.records(0).find("k")->expiresAtMs != 0);
}

/// All records of a new member are copies below its floor.
void TestLinearizable::readsOfNewMembersWriteNothing()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(1));
    const Version version = outcomeOf(cluster, cluster.put(0, "k", "v")).version;
    const Version other = outcomeOf(cluster, cluster.put(0, "other", "1")).version;
    QVERIFY(succeeds(cluster, cluster.write(0, replacing("other", other, "2"))));
    cluster.start(cluster.addNode({0}));
    cluster.start(cluster.addNode({0}));
    QVERIFY(converges(cluster));
    cluster.run(1000);
    QCOMPARE(readAt(cluster, 1), "v");
    QCOMPARE(cluster.records(1).find("k")->version, version);
    // Without the first member, the record is taken over once.
    cluster.crash(0);
    cluster.run(100);
    QCOMPARE(readAt(cluster, 1), "v");
    const Record taken = *cluster.records(1).find("k");
    QVERIFY(taken.version > version && tagOf(taken) == version);
    QCOMPARE(readAt(cluster, 2), "v");
    QCOMPARE(cluster.records(2).find("k")->version, taken.version);
    // A deletion by prefix that began before the take-over still deletes the value.
    const WriteRequest removal{
        .key = "k", .kind = RecordKind::Tombstone, .purpose = PrefixDeletion{other.clock}};
    QVERIFY(succeeds(cluster, cluster.write(1, removal)));
    QCOMPARE(valueOn(cluster, 1, "k"), "(deleted)");
}

void TestLinearizable::runSeeds(int seeds, bool hasFaults, bool hasMoves)
{
    m_counts.clear();
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    for (int seed = first; seed < first + seeds; ++seed) {
        const QByteArray wrong =
            Run(static_cast<quint64>(seed), hasFaults, hasMoves, m_counts).check();
        QVERIFY2(wrong.isEmpty(), (wrong + ", seed " + QByteArray::number(seed)).constData());
    }
    for (const auto &[what, count] : m_counts)
        qInfo("%s: %d", what.constData(), count);
    QVERIFY(m_counts["read"] > 20 * seeds && m_counts["lock done"] > 3 * seeds);
    for (const char *each : {"counter done", "counter rejected", "document done", "session done"})
        QVERIFY2(m_counts[each] > seeds / 2, each);
}

void TestLinearizable::healthyClusterDecidesEverything()
{
    runSeeds(environmentOr("DYNAKV_SIM_SEEDS", 50), false);
    for (const auto &[what, count] : m_counts) {
        QVERIFY2(what == "read" || what == "layouts" || what.endsWith("done") ||
                     what.endsWith("condition_failed") || what.endsWith("rejected"),
                 what.constData());
    }
}

void TestLinearizable::strongRequestsHaveOneOrder()
{
    runSeeds(2 * environmentOr("DYNAKV_SIM_SEEDS", 50), true);
    QVERIFY(m_counts["lock too_few_replicas"] > 0 && m_counts["no answer"] > 0);
}

void TestLinearizable::strongRequestsHaveOneOrderDuringMoves()
{
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 30);
    runSeeds(seeds, true, true);
    QVERIFY(m_counts["layouts"] > 3 * seeds);
}

QTEST_APPLESS_MAIN(TestLinearizable)
#include "tst_linearizable.moc"
