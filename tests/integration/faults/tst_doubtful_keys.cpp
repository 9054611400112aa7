// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "daemon/storage/storage_worker.h"
#include "tests/support/cluster_fixture.h"

#include <QDateTime>
#include <QFile>
#include <QTest>

using namespace dynakv;
using test::Cluster;

namespace {

constexpr int kRetired = 2;

/// Changes the state of a stopped node, and adds \a records to its file. Returns the new state.
core::PersistedState change(test::DaemonProcess &node, std::vector<core::Record> records,
                            const std::function<void(core::PersistedState &)> &edit)
{
    table::Table table;
    storage::StorageWorker storage(base::realFileSystem(), table, core::Durability::Sync);
    if (!storage.open(node.dataDirectory()))
        return {};
    auto state = cluster::decodeState(storage.metas().at("state")).value();
    edit(state);
    const auto stored = storage.commitAndWait({std::move(records), cluster::metasOf(state)});
    return stored ? state : core::PersistedState();
}

/// Stops a new cluster, and makes its files say that a member was retired long ago. Only that one
/// has the keys "deleted", from before the watermark, and "recent". A retirement takes minutes, so
/// the simulator tests how it comes about.
bool prepare(Cluster &cluster, bool areOthersDamaged)
{
    if (!cluster.start() || !cluster.rest(0).putValue("kept?w=all", "1"))
        return false;
    for (int node = 0; node < 3; ++node)
        cluster.node(node).terminate();
    const quint64 watermark = core::clockAt(QDateTime::currentMSecsSinceEpoch());
    const core::NodeId retired =
        change(cluster.node(kRetired),
               {{.key = "deleted", .version = {watermark - 1, 1}, .value = "2"},
                {.key = "recent", .version = {watermark + 1, 1}, .value = "3"}},
               [](core::PersistedState &state) { state.heldUpTo = 1; })
            .node;
    for (const int node : {0, 1}) {
        change(cluster.node(node), {}, [&](core::PersistedState &state) {
            state.retirement = {retired, 1};
            state.watermark = state.heldUpTo = watermark;
            state.mayLack = areOthersDamaged;
        });
    }
    return retired != 0;
}

test::ExitResult exportOf(Cluster &cluster, const std::vector<int> &nodes, QStringList options = {})
{
    for (const int node : nodes)
        options += cluster.node(node).dataDirectory();
    return test::runDaemon(QStringList{QStringLiteral("export")} + options, cluster.directory());
}

QByteArray keysIn(const test::ExitResult &result)
{
    QByteArrayList keys;
    for (const char *key : {"deleted", "kept", "recent"}) {
        if (result.out.contains(QByteArray("{\"key\":\"") + key))
            keys += key;
    }
    return keys.join(' ');
}

} // namespace

/// Keys that only a retired member has, and that the others may have deleted and purged.
class TestDoubtfulKeys : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void exportLeavesThemOutUnlessNoOtherFileIsLeft()
    {
        Cluster cluster(3);
        QVERIFY(prepare(cluster, false));
        for (const std::vector<int> &nodes : {std::vector{0, 1, 2}, std::vector{2, 0}}) {
            const test::ExitResult result = exportOf(cluster, nodes);
            QCOMPARE(keysIn(result), "kept recent");
            QVERIFY2(result.err.contains("doubtful keys left out: 1."), result.err.constData());
        }
        QCOMPARE(keysIn(exportOf(cluster, {0, 1, 2}, {QStringLiteral("--include-doubtful")})),
                 "deleted kept recent");
        QVERIFY(!exportOf(cluster, {0, 1}).err.contains("doubtful"));

        const quint64 watermark = change(cluster.node(0), {}, [](auto &) {}).watermark;
        change(cluster.node(kRetired), {}, [watermark](core::PersistedState &state) {
            state.wasRetired = state.mayLack = true;
            state.watermark = state.heldUpTo = watermark;
        });
        QCOMPARE(keysIn(exportOf(cluster, {1, 2})), "kept recent");
        const test::ExitResult alone = exportOf(cluster, {kRetired});
        QCOMPARE(keysIn(alone), "deleted kept recent");
        QVERIFY2(alone.err.contains("warning: the export has 2 keys"), alone.err.constData());
    }

    void partialExportSaysWhatItLacks()
    {
        Cluster cluster(3);
        QVERIFY(prepare(cluster, false));
        QVERIFY(!exportOf(cluster, {0}).out.contains("unread"));
        change(cluster.node(0), {}, [](core::PersistedState &state) {
            std::erase(state.layout.groups[7].voters, state.node);
        });
        QVERIFY(exportOf(cluster, {0}).code != 0);
        QVERIFY(
            exportOf(cluster, {0}, {QStringLiteral("--partial")}).out.contains("\"unread\":1}"));
    }

    void memberSavesThemToFileThatStatusNames()
    {
        Cluster cluster(3);
        QVERIFY(prepare(cluster, true));
        // An earlier attempt has ended within a line.
        QFile file(cluster.node(kRetired).dataDirectory() + QLatin1String("/doubtful-keys.ndjson"));
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write("{\"key\":\"earlier\",\"value\":4}"
                   "\n"
                   "{\"key\":\"del" +
                   QByteArray(5000, 'x'));
        file.close();
        for (int node = 0; node < 3; ++node)
            QVERIFY(cluster.node(node).restart());
        QVERIFY(cluster.waitForAll());
        QVERIFY(cluster.waitForValue("recent", "3") && cluster.waitForValue("deleted", {}));
        const auto isNamed = [&] {
            return cluster.rest(0).get("/v1/cluster").body.contains(file.fileName().toUtf8());
        };
        QVERIFY(test::waitUntil(isNamed, 30'000));

        const test::ExitResult imported = test::runClient(
            {QStringLiteral("import"), file.fileName(), QStringLiteral("--only-missing"),
             QStringLiteral("--node"), QString::fromUtf8(cluster.node(0).address().toString())},
            cluster.directory());
        QVERIFY2(imported.code == 0, imported.err.constData());
        QVERIFY(cluster.waitForValue("deleted", "2") && cluster.waitForValue("earlier", "4"));
        QVERIFY(file.remove());
        QVERIFY(test::waitUntil([&] { return !isNamed(); }, 30'000));
    }
};

QTEST_GUILESS_MAIN(TestDoubtfulKeys)
#include "tst_doubtful_keys.moc"
