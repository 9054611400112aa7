// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/real_store.h"
#include "tests/sim/support/real_wire.h"
#include "tests/sim/support/sim_questions.h"

#include <QLoggingCategory>
#include <QTest>

#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kKeep = 3;
constexpr qint64 kPurgeMs = 2000;

void keep(SimCluster &cluster, int node, const QByteArray &prefix, int versions = kKeep)
{
    cluster.operate(node, {.kind = OperatorRequest::Kind::History, .history = {prefix, versions}});
}

void formWithHistory(SimCluster &cluster, const QByteArray &prefix = "k")
{
    cluster.setPurgeDelay(kPurgeMs);
    QVERIFY(cluster.form(3));
    keep(cluster, 0, prefix);
    cluster.run(2000);
}

/// Returns the values in the history of \a key on \a node, the newest first. A delete is `-`, and
/// a gap is `?`.
QByteArray historyOn(const SimCluster &cluster, int node, const QByteArray &key = "k")
{
    QByteArrayList values;
    for (const auto &[recordKey, record] : cluster.records(node).all()) {
        const auto entry = HistoryEntry::fromRecordKey(recordKey);
        if (entry && entry->key == key && record.kind == RecordKind::Value)
            values += entry->kind == HistoryEntry::Kind::Delete ? "-"
                      : entry->kind == HistoryEntry::Kind::Gap  ? "?"
                                                                : record.value;
    }
    return values.join(' ');
}

bool isAllPurged(const SimCluster &cluster)
{
    const auto isDead = [](const auto &each) { return each.second.kind == RecordKind::Tombstone; };
    for (int node = 0; node < cluster.count(); ++node) {
        if (std::ranges::any_of(cluster.records(node).all(), isDead))
            return false;
    }
    return true;
}

/// Erases as the REST API does: lists the entries, reads the value, and deletes the other entries.
/// Returns the versions before that value that are erased now. \a tried gets all it has sent.
std::set<Version> erase(SimCluster &cluster, int node, const QByteArray &key,
                        std::set<Version> &tried)
{
    const auto listing = cluster.list(node, {{.prefix = entryPrefixOf(key), .hasHidden = true}});
    cluster.runUntil(4000, [&] { return cluster.listingResult(listing).isAnswered; });
    const ListingOutcome listed = cluster.listingResult(listing).outcome;
    const ReadOutcome read = readOutcomeOf(cluster, cluster.read(node, {key}));
    if (!listed.page || listed.isStale || read.status != ReadStatus::Done || read.isStale)
        return {};
    const Version current = read.record ? tagOf(*read.record) : Version{};
    WriteGroup group;
    std::set<Version> older;
    for (const ListedKey &row : listed.page->listing.keys) {
        const Version version = HistoryEntry::fromRecordKey(row.key)->version;
        if (version == current && read.record->kind == RecordKind::Value)
            continue;
        group.writes.push_back({.key = row.key, .kind = RecordKind::Tombstone, .concern = kAll});
        tried.insert(version);
        if (version < current)
            older.insert(version);
    }
    if (group.writes.empty())
        return {};
    const auto outcomes = cluster.outcomesOf(node, group);
    const auto done = std::ranges::count(outcomes, WriteStatus::Done, &WriteOutcome::status);
    return done == std::ssize(group.writes) ? older : std::set<Version>();
}

/// One seed: clients write and erase a few keys during cuts, crashes, moves and purges.
class HistoryRun
{
public:
    explicit HistoryRun(quint64 seed)
        : m_cluster(seed)
        , m_hasRealParts(seed % 5 == 0)
    {
        m_cluster.setGatherMs(seed % 2 == 0 ? 10 : 0);
    }

    /// Returns the first error, or nothing.
    QByteArray check()
    {
        if (!form())
            return "the cluster did not form";
        for (int step = 1; step <= 400; ++step) {
            act();
            m_cluster.run(m_cluster.randomBelow(3) == 0 ? 0 : m_cluster.randomBelow(200));
            if (step % 100 == 0) {
                mend();
                m_cluster.run(m_cluster.randomBelow(60'000));
            }
        }
        if (!converges(m_cluster, 120'000))
            return "the members did not become equal: " + m_cluster.difference();
        if (const QByteArray missing = missingEntry(); !missing.isEmpty())
            return missing;
        if (!m_cluster.runUntil(300'000, [&] { return isAllPurged(m_cluster); }))
            return "not everything was purged";
        m_cluster.checkStores();
        return m_wrong.isEmpty() ? surplusEntry() + m_cluster.violation() : m_wrong;
    }
    [[nodiscard]] const SimCluster &cluster() const { return m_cluster; }

    int erased = 0;
    int checked = 0;

private:
    static constexpr int kKeys = 6;

    bool form()
    {
        m_cluster.setCopies(3);
        m_cluster.setPurgeDelay(kPurgeMs);
        for (int node = 3 + m_cluster.randomBelow(3); node > 0; --node) {
            const int added =
                m_cluster.addNode(m_cluster.count() == 0 ? std::vector<int>() : std::vector{0});
            m_cluster.setWallOffset(added, m_cluster.randomBelow(3) * 10'000);
            if (m_hasRealParts)
                m_cluster.setStore(added, std::make_unique<RealStore>());
        }
        if (m_hasRealParts)
            useRealWire(m_cluster);
        m_cluster.onStore([this](const Record &record) { stored(record); });
        m_cluster.startAll();
        if (!becomesBalanced(m_cluster, 60'000))
            return false;
        for (int number = 0; number < kKeys; ++number)
            succeeds(m_cluster, m_cluster.put(0, keyOf(number), "0", kAll));
        m_firstWrite = m_cluster.allWrites().size();
        keep(m_cluster, 0, "k");
        m_cluster.run(2000);
        return true;
    }

    void act()
    {
        const int node = m_cluster.randomBelow(m_cluster.count());
        const QByteArray key = keyOf(m_cluster.randomBelow(kKeys));
        const QByteArray value = QByteArray::number(m_cluster.allWrites().size());
        const int kind = m_cluster.randomBelow(100);
        if (kind < 8)
            return strike(node);
        if (kind < 12 && m_cluster.isRunning(node)) {
            const std::set<Version> versions = erase(m_cluster, node, key, m_tried[key]);
            m_erased[key].insert(versions.begin(), versions.end());
            erased += static_cast<int>(versions.size());
        } else if (kind < 22) {
            m_cluster.remove(node, key, kDefaultWriteConcern);
        } else if (kind < 40 && key < keyOf(kKeys / 2)) {
            m_cluster.write(node, additionOf(key));
        } else {
            m_cluster.put(node, key, value, kind < 50 ? kQuorum : kDefaultWriteConcern);
        }
    }

    void strike(int node)
    {
        const int kind = m_cluster.randomBelow(9);
        if (kind > 4 || !m_cluster.isRunning(node))
            mend();
        else if (kind == 0)
            isolate(m_cluster, node);
        else if (kind == 1)
            m_cluster.setCutBothWays(node, (node + 1) % m_cluster.count(), true);
        else if (kind == 2)
            m_cluster.crash(node);
        else if (kind == 3 && m_cluster.count() < 6)
            m_cluster.start(m_cluster.addNode({node}));
        else
            m_cluster.beginOperation(node, settingCopies(3 + m_cluster.randomBelow(2)));
    }

    void mend()
    {
        m_cluster.healAll();
        m_cluster.startAll();
    }

    void stored(const Record &record)
    {
        const auto entry = HistoryEntry::fromRecordKey(record.key);
        if (!entry) {
            m_values.insert(tagOf(record));
        } else if (record.kind == RecordKind::Value && entry->kind != HistoryEntry::Kind::Gap) {
            m_entries[entry->key].insert(entry->version);
            if (m_records.insert(record.version).second &&
                m_erased[entry->key].contains(entry->version))
                m_wrong = "an erased entry of " + entry->key + " was written again";
        }
    }

    /// Returns the versions that the members have of \a key. They agree by now.
    [[nodiscard]] std::set<Version> versionsOf(const QByteArray &key) const
    {
        std::set<Version> versions;
        for (int node = 0; node < m_cluster.count(); ++node) {
            for (const auto &[recordKey, record] : m_cluster.records(node).all()) {
                const auto entry = HistoryEntry::fromRecordKey(recordKey);
                if (entry && entry->key == key && record.kind == RecordKind::Value &&
                    entry->kind != HistoryEntry::Kind::Gap)
                    versions.insert(entry->version);
            }
        }
        return versions;
    }

    /// An acknowledged value has its entry, unless that was erased or has had enough newer ones.
    QByteArray missingEntry()
    {
        for (const auto &[key, versions] : m_erased) {
            for (const Version &version : versionsOf(key)) {
                if (versions.contains(version))
                    return "an erased entry of " + key + " has returned";
            }
        }
        for (std::size_t i = m_firstWrite; i < m_cluster.allWrites().size(); ++i) {
            const WriteResult &write = m_cluster.result(i);
            const Version version = write.outcome.version;
            // The home of a key drops a plain write that a later one has overtaken.
            if (write.outcome.status != WriteStatus::Done || write.kind != RecordKind::Value ||
                !(write.isComputed || m_values.contains(version)))
                continue;
            const std::set<Version> &all = m_entries[write.key];
            if (std::distance(all.upper_bound(version), all.end()) >= kKeep ||
                m_tried[write.key].contains(version))
                continue;
            ++checked;
            if (!versionsOf(write.key).contains(version))
                return "the history of " + write.key + " lacks " + version.toString();
        }
        return {};
    }

    /// The next write removes the entries that the coordinators have not seen in time.
    QByteArray surplusEntry()
    {
        for (int number = 0; number < kKeys; ++number) {
            const QByteArray key = keyOf(number);
            if (!succeeds(m_cluster, m_cluster.put(0, key, "1", kAll)) || !converges(m_cluster) ||
                std::ssize(versionsOf(key)) > kKeep)
                return "the history of " + key + " was not trimmed";
        }
        return {};
    }

    SimCluster m_cluster;
    bool m_hasRealParts;
    std::size_t m_firstWrite = 0;
    std::set<Version> m_values;  ///< The tags of all stored values.
    std::set<Version> m_records; ///< The versions of all stored records of entries.
    std::map<QByteArray, std::set<Version>> m_entries; ///< All that were ever stored, by key.
    std::map<QByteArray, std::set<Version>> m_erased;
    std::map<QByteArray, std::set<Version>> m_tried;
    QByteArray m_wrong;
};

} // namespace

/// The rules of docs/decisions/0039-history.md.
class TestHistory : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void allNodesKeepTheLastVersions();
    void firstChangeCanBeUndone();
    void updatesOfOneRoundHaveEntries();
    void renewalsAndDeletesOfNothingHaveNone();
    void nodeWithOldValueDoesNotBringItBack();
    void lateEntryOfBusyKeyIsTrimmed();
    void fullClusterStillDeletes();
    void firstChangeWithoutEntryMarksGap();
    void noGapIsWrittenBesideTheFirstRelease();
    void gapsAreNoVersionsAndLeaveWithTheirEntry();
    void changedSettingKeepsItsStart();
    void compactionWaitsForEveryMember();
    void compactionFailsWithOneMember();
    void settingsOfTwoOperatorsBothStay();
    void writesComeAfterRestoredEntries();
    void entriesMoveTheClockByAMinuteAtMost();
    void randomFaultsKeepTheHistory();
};

void TestHistory::allNodesKeepTheLastVersions()
{
    SimCluster cluster(1);
    formWithHistory(cluster);
    for (int i = 1; i <= 5; ++i)
        QVERIFY(succeeds(cluster, cluster.put(i % 3, "k", QByteArray::number(i), kAll)));
    const Author author{7, "ada"};
    QVERIFY(succeeds(
        cluster,
        cluster.write(
            1, {.key = "k", .kind = RecordKind::Tombstone, .concern = kAll, .author = author})));
    QVERIFY(succeeds(cluster, cluster.put(0, "other", "1", kAll)));
    for (int node = 0; node < 3; ++node) {
        QCOMPARE(historyOn(cluster, node), "- 5 4");
        QCOMPARE(historyOn(cluster, node, "other"), "");
    }
    const QByteArray newest = cluster.records(2).all().lower_bound(entryPrefixOf("k"))->first;
    QVERIFY(HistoryEntry::fromRecordKey(newest)->author == author);
    QVERIFY(slotOf(newest) == slotOf("k"));
}

void TestHistory::firstChangeCanBeUndone()
{
    SimCluster cluster(2);
    formWithHistory(cluster, "elsewhere");
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1", kAll)));
    QVERIFY(succeeds(cluster, cluster.put(0, "kk", "1", kAll)));
    keep(cluster, 1, "k");
    cluster.run(100);
    QVERIFY(succeeds(cluster, cluster.write(2, additionOf("kk"))));
    // The rule also holds on a node that has no lease.
    isolate(cluster, 2);
    cluster.run(10'000);
    QVERIFY(cluster.view(2).isBehind);
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "2", kDefaultWriteConcern)));
    isolate(cluster, 2, false);
    QVERIFY(converges(cluster));
    QCOMPARE(historyOn(cluster, 0), "2 1");
    QCOMPARE(historyOn(cluster, 0, "kk"), "2 1");
}

void TestHistory::updatesOfOneRoundHaveEntries()
{
    SimCluster cluster(3);
    formWithHistory(cluster);
    for (int i = 0; i < 20; ++i)
        cluster.write(0, additionOf("k"));
    cluster.run(1000);
    QCOMPARE(historyOn(cluster, 1), "20 19 18");
}

void TestHistory::renewalsAndDeletesOfNothingHaveNone()
{
    SimCluster cluster(4);
    formWithHistory(cluster);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1", kAll)));
    QVERIFY(succeeds(cluster, cluster.write(1, renewalOf("k"))));
    QVERIFY(succeeds(cluster, cluster.put(0, "kk", "1", kAll)));
    for (const char *key : {"k", "k", "k", "kk", "kk", "kk"})
        QVERIFY(succeeds(cluster, cluster.remove(2, key, kAll)));
    QCOMPARE(historyOn(cluster, 0), "- 1");
    QCOMPARE(historyOn(cluster, 0, "kk"), "- 1");
}

/// Node 2 has stored the erasure, but not yet the value that has replaced the secret.
void TestHistory::nodeWithOldValueDoesNotBringItBack()
{
    SimCluster cluster(5);
    formWithHistory(cluster);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "secret", kAll)));
    const QByteArray entry = cluster.records(0).all().lower_bound(entryPrefixOf("k"))->first;
    QVERIFY(succeeds(cluster, cluster.remove(0, entry, kAll)));
    isolate(cluster, 2);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "2", kQuorum)));
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "3")));
    cluster.healAll();
    QVERIFY(converges(cluster));
    QCOMPARE(historyOn(cluster, 0), "3 2");
}

/// The entry of the node that was cut off lies behind many tombstones.
void TestHistory::lateEntryOfBusyKeyIsTrimmed()
{
    SimCluster cluster(6);
    formWithHistory(cluster);
    isolate(cluster, 2);
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "late")));
    for (int i = 1; i <= 300; ++i)
        QVERIFY(succeeds(cluster, cluster.put(0, "k", QByteArray::number(i), kQuorum)));
    cluster.healAll();
    QVERIFY(converges(cluster));
    QCOMPARE(historyOn(cluster, 0), "300 299 298 late");
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "last", kAll)));
    QCOMPARE(historyOn(cluster, 1), "last 300 299");
    QVERIFY(cluster.runUntil(300'000, [&] { return isAllPurged(cluster); }));
    QCOMPARE(cluster.records(2).recordCount(), 1 + kKeep);
}

void TestHistory::fullClusterStillDeletes()
{
    SimCluster cluster(7);
    for (int node = 0; node < 3; ++node)
        cluster.setMemoryMax(cluster.addNode(node == 0 ? std::vector<int>() : std::vector{0}),
                             1 << 20);
    cluster.startAll();
    QVERIFY(becomesBalanced(cluster));
    QVERIFY(succeeds(cluster, cluster.put(0, "k", QByteArray(400'000, 'v'), kAll)));
    for (int i = 0;
         succeeds(cluster, cluster.put(0, "fill" + keyOf(i), QByteArray(5000, 'v'), kAll));)
        ++i;
    keep(cluster, 0, "k");
    cluster.run(2000);
    QVERIFY(succeeds(cluster, cluster.remove(1, "k", kAll)));
    QVERIFY(cluster.records(2).memoryBytes() < 700'000);
}

void TestHistory::firstChangeWithoutEntryMarksGap()
{
    SimCluster cluster(12);
    formWithHistory(cluster);
    for (const char *key : {"k", "kadded", "kdeleted", "ksame"})
        QVERIFY(succeeds(cluster, cluster.put(0, key, "1", kAll)));
    keep(cluster, 0, "k", 0);
    cluster.run(1000);
    for (const char *value : {"2", "3"}) {
        QVERIFY(succeeds(cluster, cluster.put(1, "k", value, kAll)));
        QVERIFY(succeeds(cluster, cluster.put(1, "knew", value, kAll)));
        QVERIFY(succeeds(cluster, cluster.write(2, additionOf("kadded"))));
    }
    QVERIFY(succeeds(cluster, cluster.remove(2, "kdeleted", kAll)));
    keep(cluster, 0, "k");
    cluster.run(1000);
    for (const char *key : {"k", "kadded", "kdeleted", "ksame"})
        QVERIFY(succeeds(cluster, cluster.put(0, key, "9", kAll)));
    QCOMPARE(historyOn(cluster, 1), "9 3 ? 1");
    QCOMPARE(historyOn(cluster, 1, "kadded"), "9 3 ? 1");
    QCOMPARE(historyOn(cluster, 1, "kdeleted"), "9 ? 1");
    QCOMPARE(historyOn(cluster, 1, "ksame"), "9 1");
    QCOMPARE(historyOn(cluster, 1, "knew"), "");
}

void TestHistory::noGapIsWrittenBesideTheFirstRelease()
{
    SimCluster cluster(12);
    cluster.setKnownLevel(cluster.addNode({}), kFirstLevel);
    cluster.setKnownLevel(cluster.addNode({0}), kGapLevel);
    cluster.startAll();
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.isConverged(); }));
    keep(cluster, 0, "k");
    cluster.run(2000);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1", kAll)));
    keep(cluster, 0, "k", 0);
    cluster.run(1000);
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "2", kAll)));
    QCOMPARE(historyOn(cluster, 1), "1");
}

void TestHistory::gapsAreNoVersionsAndLeaveWithTheirEntry()
{
    SimCluster cluster(13);
    formWithHistory(cluster);
    for (const char *value : {"1", "2", "3", "4", "5"}) {
        QVERIFY(succeeds(
            cluster,
            cluster.write(0, {.key = "k", .value = value, .ttlMs = 1000, .concern = kAll})));
        cluster.run(2000);
    }
    QCOMPARE(historyOn(cluster, 2), "5 ? 4 ? 3");
}

void TestHistory::changedSettingKeepsItsStart()
{
    SimCluster cluster(14);
    formWithHistory(cluster, "a/");
    const auto sinceAfter = [&](const QByteArray &prefix, int versions) {
        keep(cluster, 1, prefix, versions);
        cluster.run(1000);
        return historySinceMs(cluster.view(2).history, "a/b/1");
    };
    const auto first = historySinceMs(cluster.view(2).history, "a/b/1");
    QVERIFY(first && sinceAfter("a/", 20) == first && sinceAfter("a/b/", 5) == first);
    QVERIFY(!sinceAfter("a/b/", 0));
    QVERIFY(sinceAfter("a/b/", 5) > first);
}

void TestHistory::compactionWaitsForEveryMember()
{
    SimCluster cluster(15);
    QVERIFY(cluster.form(5));
    int slow = 0;
    cluster.compactionAt = [&](int node, quint64 erasure) {
        return CompactionReply{erasure, node != slow};
    };
    const auto statusAt = [&](int node) {
        const auto operation = cluster.beginOperation(
            node, {.kind = OperatorRequest::Kind::Compact, .erasure = 7, .timeoutMs = 3000});
        cluster.run(4000);
        return cluster.operationOutcome(operation).value().status;
    };
    for (; slow < 5; ++slow)
        QCOMPARE(statusAt(0), OperatorOutcome::Status::NotInTime);
    QCOMPARE(statusAt(1), OperatorOutcome::Status::Done);
}

void TestHistory::compactionFailsWithOneMember()
{
    for (const bool crashes : {false, true}) {
        SimCluster cluster(16);
        QVERIFY(cluster.form(3));
        QByteArray fault;
        cluster.compactionAt = [&](int node, quint64 erasure) {
            return node == 2 ? CompactionReply{erasure, !fault.isEmpty(), fault}
                             : CompactionReply{erasure, true};
        };
        cluster.beginOperation(
            0, {.kind = OperatorRequest::Kind::Compact, .erasure = 7, .timeoutMs = 60'000});
        cluster.run(1000);
        QVERIFY(!cluster.operationOutcome());
        if (crashes)
            cluster.crash(2);
        else
            fault = "the disk is full";
        cluster.run(20'000);
        const OperatorOutcome outcome = cluster.operationOutcome().value();
        QCOMPARE(outcome.status, OperatorOutcome::Status::Conflict);
        QVERIFY(outcome.detail.endsWith(crashes ? "no connection with it" : fault));
    }
}

void TestHistory::settingsOfTwoOperatorsBothStay()
{
    SimCluster cluster(8);
    formWithHistory(cluster, "a/");
    keep(cluster, 1, "a/b/", 0);
    keep(cluster, 2, "c/", 7);
    cluster.run(1000);
    cluster.crashAll();
    cluster.startAll();
    const int added = cluster.addNode({0});
    cluster.start(added);
    QVERIFY(converges(cluster));
    const HistoryRules rules = cluster.view(added).history;
    QCOMPARE(keepOf(rules, "a/1"), kKeep);
    QCOMPARE(keepOf(rules, "a/b/1"), 0);
    QCOMPARE(keepOf(rules, "c/1"), 7);
    QCOMPARE(keepOf(rules, "b"), 0);
}

/// The clock of the old cluster was a day ahead.
void TestHistory::writesComeAfterRestoredEntries()
{
    SimCluster cluster(9);
    formWithHistory(cluster);
    const HistoryEntry old{"k", {clockAt(cluster.wallMs(0) + 50'000), 1}};
    QVERIFY(succeeds(cluster, cluster.put(0, old.recordKey(), "old", kAll)));
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "new", kAll)));
    QCOMPARE(historyOn(cluster, 2), "new ? old");
}

void TestHistory::entriesMoveTheClockByAMinuteAtMost()
{
    SimCluster cluster(9);
    formWithHistory(cluster);
    for (int node = 0; node < 3; ++node) { // The steps must not add up.
        const HistoryEntry entry{"a", {clockAt(cluster.wallMs(0) + 86'400'000), 1}};
        QVERIFY(succeeds(cluster, cluster.put(node, entry.recordKey(), "old", kAll)));
    }
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "new", kAll)));
    QVERIFY(cluster.records(1).find("k")->version.clockMs() <= cluster.wallMs(1) + 61'000);
}

void TestHistory::randomFaultsKeepTheHistory()
{
    // Simulated crashes would log errors.
    QLoggingCategory::setFilterRules(QStringLiteral("dynakv.storage.engine=false"));
    const int first = environmentOr("DYNAKV_SIM_FIRST", 1);
    int erased = 0;
    int checked = 0;
    qint64 purged = 0;
    for (int seed = first; seed < first + environmentOr("DYNAKV_SIM_SEEDS", 20); ++seed) {
        HistoryRun run(static_cast<quint64>(seed));
        const QByteArray wrong = run.check();
        if (!wrong.isEmpty())
            printEnd(run.cluster().log());
        QVERIFY2(wrong.isEmpty(), ("seed " + QByteArray::number(seed) + ": " + wrong).constData());
        erased += run.erased;
        checked += run.checked;
        purged += run.cluster().purged();
    }
    qInfo("%d entries checked, %d erased, %lld records purged", checked, erased,
          static_cast<long long>(purged));
    QVERIFY(erased > 0 && checked > 0 && purged > 0);
}

QTEST_APPLESS_MAIN(TestHistory)
#include "tst_history.moc"
