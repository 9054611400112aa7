// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/history.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/security/access_token.h"
#include "shared/transfer/export_sequence.h"
#include "tests/support/cluster_fixture.h"
#include "tests/support/event_stream.h"
#include "tests/support/file_bytes.h"

#include <QDateTime>
#include <QJsonArray>
#include <QProcess>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::RestProbe;

namespace {

/// Returns the member \a name of each entry that \a query selects. A missing one is `-`.
QByteArray historyAt(const RestProbe &rest, const QByteArray &query, const char *name = "value")
{
    QByteArrayList all;
    const QJsonObject answer = rest.get("/v1/history?values=true&" + query).object();
    for (const QJsonValue &entry : answer[u"entries"].toArray()) {
        const QJsonValue member = entry[QLatin1String(name)];
        all += member.isUndefined() ? "-" : member.toVariant().toByteArray();
    }
    return all.join(' ');
}

QByteArray encoded(const QByteArray &key)
{
    return key.toPercentEncoding();
}

/// Returns the line of a batch that writes \a entry.
QByteArray putLineOf(const core::HistoryEntry &entry)
{
    return R"({"op":"put","value":"hunter2","key_b64":")" + entry.recordKey().toBase64() + "\"}\n";
}

} // namespace

/// Tests the history of keys with real nodes: the REST API and the command line.
class TestKeyHistory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void badChangeIsShownAndReverted();
    void timeWithoutHistoryHasNoVersion();
    void entriesAreHiddenFromEverythingElse();
    void longHistoryComesInPages();
    void erasedSecretLeavesTheFiles();
    void expiredSecretLeavesTheFiles();
    void tokensReadOnlyTheirHistoryAndForgeNothing();
    void writtenEntriesAreAudited();
    void backupBringsHistoryToLargerCluster();
    void entriesFromTheFutureDoNotMoveTheClock();

private:
    /// Runs `dynakv`, and returns its output if it ends with \a code.
    QByteArray run(test::DaemonProcess &node, const QByteArray &line, int code = 0)
    {
        const QString all = QString::fromUtf8(line + " --node " + node.address().toString());
        const ExitResult ended = test::runClient(QProcess::splitCommand(all), m_directory.path());
        qInfo("%s: %d: %s%s", line.constData(), ended.code, ended.out.left(900).constData(),
              ended.err.constData());
        return ended.code == code ? ended.out + ended.err : QByteArray();
    }
    /// Turns history on, and waits until all nodes know it.
    bool keep(Cluster &cluster, const QByteArray &prefix, int versions)
    {
        run(cluster.node(0), "history --keep " + QByteArray::number(versions) + ' ' + prefix);
        for (int node = 0; node < cluster.size(); ++node) {
            const auto knows = [&] {
                return cluster.rest(node).get("/v1/history?prefix=" + prefix).object()[u"keep"] ==
                       versions;
            };
            if (!test::waitUntil(knows, 30'000))
                return false;
        }
        return true;
    }

    QTemporaryDir m_directory;
};

void TestKeyHistory::badChangeIsShownAndReverted()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    test::DaemonProcess &node = cluster.node(0);
    QVERIFY(node.rest().putValue("c/shop", R"({"open":true,"tax":19})"));
    QVERIFY(run(node, "revert c/shop", 1).contains("dynakv history --keep 10 c/"));
    QVERIFY(keep(cluster, "c/", 10));
    QVERIFY(run(node, "history").contains("10 versions"));
    for (int i = 0; i < 2; ++i)
        QVERIFY(node.rest().putValue("c/shop", R"({"open":true,"tax":190})"));
    QVERIFY(run(node, "history c/shop").contains("-   \"tax\": 19\n+   \"tax\": 190\n"));

    const QByteArrayList versions = historyAt(node.rest(), "key=c/shop", "version").split(' ');
    const QByteArrayList times = historyAt(node.rest(), "key=c/shop", "updated_at").split(' ');
    QCOMPARE(run(node, "get c/shop --at " + versions.last()), R"({"open":true,"tax":19})");
    QCOMPARE(run(node, "get c/shop --at " + times.last()), R"({"open":true,"tax":19})");
    QVERIFY(run(node, "get c/shop --at 1h", 1).contains("has no version of"));
    QVERIFY(run(node, "revert c/shop --if-version " + versions[1], 3).contains("another version"));
    QVERIFY(run(node, "revert c/shop").contains("reverted"));
    QCOMPARE(run(node, "get c/shop"), R"({"open":true,"tax":19})");

    QVERIFY(run(node, "delete --prefix c/ --yes").contains("deleted"));
    QVERIFY(run(node, "history c/ --limit 1").contains("c/shop  deleted"));
    QVERIFY(run(node, "revert c/shop").contains("reverted"));
    QCOMPARE(run(node, "get c/shop"), R"({"open":true,"tax":19})");
    QVERIFY(run(node, "revert c/shop " + versions[0]).contains("reverted"));
    QCOMPARE(run(node, "get c/shop"), R"({"open":true,"tax":190})");
    QCOMPARE(node.rest().put("/key/c/" + QByteArray(949, 'k'), R"({"value":1})").status, 400);
    QVERIFY(node.rest().putValue("c/" + QByteArray(948, 'k'), "1"));
    QCOMPARE(historyAt(node.rest(), "key=c/" + QByteArray(948, 'k')), "1");
}

void TestKeyHistory::timeWithoutHistoryHasNoVersion()
{
    Cluster cluster(1);
    QVERIFY(cluster.start() && keep(cluster, "c/", 10));
    test::DaemonProcess &node = cluster.node(0);
    const RestProbe rest = node.rest();
    // Returns a time after all earlier writes and before all later ones.
    const auto now = [] {
        const qint64 beforeMs = QDateTime::currentMSecsSinceEpoch();
        test::waitUntil([=] { return QDateTime::currentMSecsSinceEpoch() > beforeMs + 4; }, 60'000);
        return base::api::toTimestamp(beforeMs + 2);
    };
    const QByteArrayList keys{"c/changed", "c/back", "c/deleted", "c/absent"};
    for (const QByteArray &key : keys)
        QVERIFY(rest.putValue(key, "7"));
    QCOMPARE(rest.del("/key/c/absent").status, 200);
    const QByteArray whileOn = now();
    QVERIFY(keep(cluster, "c/", 0));
    for (const char *key : {"c/changed", "c/back", "c/absent", "c/new"})
        QVERIFY(rest.putValue(key, "19"));
    QCOMPARE(rest.del("/key/c/deleted").status, 200);
    const QByteArray whileOff = now();
    QVERIFY(rest.putValue("c/changed", "20") && rest.putValue("c/back", "7"));
    QVERIFY(rest.del("/key/c/absent").status == 200 && rest.del("/key/c/new").status == 200);
    QVERIFY(run(node, "revert c/changed --yes", 1).contains("gap"));

    for (const bool isOnAgain : {false, true}) {
        if (isOnAgain) {
            QVERIFY(keep(cluster, "c/", 10));
            for (const QByteArray &key : keys + QByteArrayList{"c/new"})
                QVERIFY(rest.putValue(key, "190"));
        }
        for (const QByteArray &key : keys) {
            QVERIFY(run(node, "get " + key + " --at " + whileOff, 1).contains("gap"));
            QVERIFY(run(node, "revert " + key + " --yes --to " + whileOff, 1).contains("gap"));
            if (key != "c/absent")
                QCOMPARE(run(node, "get " + key + " --at " + whileOn), "7");
        }
        QVERIFY(run(node, "revert c/ --yes --to " + whileOff, 1).contains("Nothing to change"));
    }
    QVERIFY(run(node, "history c/changed").contains("a gap"));
    QVERIFY(historyAt(rest, "key=c/changed", "until").startsWith("- - 20"));
    // A page can end between a gap and its entry.
    const QString next = rest.get("/v1/history?key=c/changed&limit=3").object()[u"next"].toString();
    QVERIFY(historyAt(rest, "key=c/changed&after=" + next.toUtf8(), "until").startsWith("20"));
    QVERIFY(run(node, "revert c/ --yes --to " + whileOn, 1).contains("c/new is left alone"));
    QCOMPARE(rest.value("c/changed") + rest.value("c/deleted"), "77");

    // Entries without a mark for their gap, as in an older backup.
    QCOMPARE(rest.batch(putLineOf({"c/old", {1, 1}, core::HistoryEntry::Kind::Put, 1000})).status,
             200);
    QVERIFY(run(node, "get c/old --at 1h", 1).contains("gap"));
    QCOMPARE(rest.batch(putLineOf({"c/old",
                                   {2, 1},
                                   core::HistoryEntry::Kind::Found,
                                   QDateTime::currentMSecsSinceEpoch()}))
                 .status,
             200);
    QVERIFY(run(node, "get c/old --at 1h", 1).contains("gap"));
    QVERIFY(run(node, "history c/changed --erase --yes").contains("Erased 3 versions"));
}

void TestKeyHistory::entriesAreHiddenFromEverythingElse()
{
    Cluster cluster(1);
    QVERIFY(cluster.start() && keep(cluster, "a", 5));
    const RestProbe rest = cluster.rest(0);
    test::EventStream watch(cluster.node(0).address(), "/v1/watch");
    QVERIFY(!watch.head().isEmpty());
    QVERIFY(rest.putValue("a", "1") && rest.putValue("a", "2") && rest.putValue("%FFz", "3"));
    QByteArrayList watched;
    while (const auto event = watched.contains("\xFFz") ? std::nullopt : watch.next(30'000)) {
        if (const auto key = base::api::takeKey(event->object()))
            watched += *key;
    }
    QCOMPARE(watched.join(' '), "a a \xFFz");
    for (int round = 0; round < 2; ++round) {
        for (const char *query : {"", "?reverse=true", "?delimiter=/", "?majority=true"}) {
            const QJsonObject page = rest.get("/v1/keys" + QByteArray(query)).object();
            QCOMPARE(page[u"keys"].toArray().size(), 2);
            QCOMPARE(page[u"prefixes"].toArray().size(), 0);
        }
        QCOMPARE(rest.get("/v1/keys?limit=1").object()[u"total_estimate"].toInt(), 2);
        QCOMPARE(rest.get("/v1/stats").object()[u"keys"].toInt(), 2);
        QVERIFY(rest.get("/metrics").body.contains("dynakv_store_keys 2\n"));
        QVERIFY(run(cluster.node(0), "export").contains("exported 2 keys"));
        QCOMPARE(cluster.node(0).terminate(), 0);
        QVERIFY(cluster.node(0).restart() && cluster.waitForAll());
    }
    QCOMPARE(rest.del("/v1/keys?all=true").object()[u"deleted"].toInt(), 2);
    QCOMPARE(historyAt(rest, "key=a"), "- 2 1");
}

void TestKeyHistory::longHistoryComesInPages()
{
    Cluster cluster(1);
    QVERIFY(cluster.start() && keep(cluster, "k", 3));
    const RestProbe rest = cluster.rest(0);
    QByteArray lines;
    for (int i = 0; i < 3000; ++i)
        lines += R"({"op":"put","key":"k)" + QByteArray::number(i % 600) + "\",\"value\":1}\n";
    QCOMPARE(rest.batch(lines).status, 200);
    // The current values are more than one request can read.
    for (int i = 0; i < 40; ++i)
        QVERIFY(rest.putValue("kl" + QByteArray::number(i % 20),
                              '"' + QByteArray(1'000'000, 'v') + '"'));
    QCOMPARE(run(cluster.node(0), "history --prefix k --json").count('\n'), 1840);
    QVERIFY(run(cluster.node(0), "history --prefix k --partial-prefix --erase --yes")
                .contains("1220 versions"));
    QCOMPARE(run(cluster.node(0), "history --prefix k").count("written"), 620);
}

void TestKeyHistory::erasedSecretLeavesTheFiles()
{
    Cluster cluster(3);
    QVERIFY(cluster.start() && keep(cluster, "c/", 10));
    for (const char *value : {"\"hunter2\"", "\"public\""})
        QVERIFY(cluster.rest(1).putValue("c/a", value) && cluster.rest(1).putValue("c/ab", "1"));
    QCOMPARE(cluster.node(2).terminate(), 0);
    QVERIFY(!run(cluster.node(0), "history c/a --erase", 2).isEmpty());
    QCOMPARE(cluster.rest(0).del("/v1/history?key=c/a").status, 503);
    // Another request may have erased it at the other members.
    QCOMPARE(cluster.rest(0).del("/v1/history?key=c/nothing").status, 503);
    QVERIFY(cluster.node(2).restart() && cluster.waitForAll());
    QVERIFY(!run(cluster.node(0), "status --wait 2m").isEmpty());
    const auto hasSecret = [&](int node) {
        return test::readFile(cluster.node(node).dataDirectory() + QLatin1String("/storage.db"))
            .contains("hunter2");
    };
    QVERIFY(hasSecret(0) && hasSecret(1) && hasSecret(2));
    QVERIFY(run(cluster.node(0), "history c/a --erase --yes").contains("Erased 1 version"));
    for (int node = 0; node < 3; ++node) {
        QCOMPARE(historyAt(cluster.rest(node), "prefix=c/"), "public 1 1");
        QVERIFY(!hasSecret(node));
    }
    // The same through REST, for a key that never had a history.
    QVERIFY(cluster.rest(1).putValue("b", "\"hunter2\"") && cluster.rest(1).putValue("b", "1"));
    QCOMPARE(cluster.rest(2).del("/v1/history?key=b&timeout=60000").body, R"({"erased":0})");
    QVERIFY(!hasSecret(0) && !hasSecret(1) && !hasSecret(2));
    QVERIFY(keep(cluster, "c/", 0));
    QVERIFY(run(cluster.node(0), "history c/ --erase --yes").contains("Erased 3 versions"));
    QCOMPARE(cluster.rest(1).value("c/a"), "\"public\"");
}

void TestKeyHistory::expiredSecretLeavesTheFiles()
{
    Cluster cluster(4); // One node lacks each key, so it has to ask the others.
    for (int node = 0; node < cluster.size(); ++node)
        cluster.node(node).setOptions({QStringLiteral("--purge-after-s=86400")});
    QVERIFY(cluster.start() && keep(cluster, "c/kept", 10));
    QVERIFY(!run(cluster.node(0), "status --wait 2m").isEmpty());
    const RestProbe rest = cluster.rest(0);
    QByteArray lines; // More than one page of keys comes before the secrets.
    for (int i = 0; i < 1100; ++i)
        lines += R"({"op":"put","key":"c/a)" + QByteArray::number(i) +
                 R"(","value":1,"ttl":86400})"
                 "\n";
    QCOMPARE(rest.batch(lines).status, 200);
    const QByteArrayList keys{"c/kept", "c/plain", "c/plain2", "c/z1", "c/z2", "c/z3"};
    for (const QByteArray &key : keys)
        QCOMPARE(rest.put("/key/" + key + "?ttl=1&w=all", R"({"value":"hunter2"})").status, 200);
    // A quorum read would replace the values, but a list does not.
    QTRY_VERIFY_WITH_TIMEOUT(rest.get("/v1/keys?from=c/b").body.startsWith(R"({"keys":[])"),
                             30'000);
    const auto remainsAfterCompaction = [&] {
        qsizetype count = 0;
        for (int node = 0; node < cluster.size(); ++node) {
            count += run(cluster.node(node), "compact").isEmpty() ? 1000 : 0;
            count +=
                test::readFile(cluster.node(node).dataDirectory() + QLatin1String("/storage.db"))
                    .count("hunter2");
        }
        return count;
    };
    QVERIFY(remainsAfterCompaction() >= 3 * (keys.size() + 1));

    QCOMPARE(rest.del("/v1/history?key=c/pla&timeout=60000").body, R"({"erased":0})");
    QCOMPARE(rest.del("/v1/history?key=c/plain&timeout=60000").body, R"({"erased":0,"expired":1})");
    QVERIFY(run(cluster.node(1), "history c/ --erase --yes")
                .contains("1 version and 5 expired values"));
    QCOMPARE(remainsAfterCompaction(), 0);
    QCOMPARE(run(cluster.node(2), "list c/").count("c/a"), 1100);
    QCOMPARE(historyAt(rest, "prefix=c/"), "");
}

void TestKeyHistory::tokensReadOnlyTheirHistoryAndForgeNothing()
{
    Cluster cluster(1);
    test::DaemonProcess &node = cluster.node(0);
    node.protect();
    QVERIFY(cluster.start());
    const auto probeWith = [&](security::Rights rights) {
        rights.id = 0x11;
        rights.untilSeconds = QDateTime::currentSecsSinceEpoch() + 86'400;
        const auto secret = security::parseSecrets(test::kTestSecret);
        return RestProbe(node.address(), security::issueToken(secret->front(), rights));
    };
    const RestProbe writer = probeWith({.writePrefixes = {""}, .name = "deploy"});
    QCOMPARE(writer.begin("POST", "/v1/admin/history?prefix=&keep=5").finish().status, 403);
    QCOMPARE(node.rest().begin("POST", "/v1/admin/history?prefix=&keep=5").finish().status, 200);
    QVERIFY(node.rest().putValue("a", "1") && writer.putValue("a", "2"));
    QCOMPARE(writer.begin("POST", "/key/a?add=1").finish().status, 200);
    QCOMPARE(historyAt(writer, "key=a", "name"), "deploy deploy secret");
    QTRY_VERIFY(node.log().contains("with token 0000000000000011 (deploy)"));

    const QByteArray forged = core::HistoryEntry{"a", {1, 1}}.recordKey();
    QCOMPARE(writer.put("/key/" + encoded(forged), R"({"value":9})").status, 403);
    const QByteArray line = R"({"op":"put","value":9,"key_b64":")" + forged.toBase64() + "\"}\n";
    QVERIFY(writer.batch(line).body.contains("\"status\":403"));
    QCOMPARE(writer.get("/key/" + encoded(forged)).status, 400);
    QCOMPARE(writer.del("/key/" + encoded(forged)).status, 400);
    QCOMPARE(writer.del("/v1/history?key=a").status, 403);
    QCOMPARE(writer.del("/v1/keys?prefix=%FFdynakv/").object()[u"deleted"].toInt(-1), 0);
    const RestProbe limited = probeWith({.writePrefixes = {"a"}});
    QCOMPARE(limited.get("/v1/keys?prefix=a&majority=true&history=true").status, 403);
    QCOMPARE(node.rest().put("/key/%FFdynakv/a", R"({"value":9})").status, 400);
    QCOMPARE(historyAt(writer, "key=a"), "3 2 1");

    // The entries of `a` begin with this prefix, but the key does not.
    const RestProbe reader = probeWith({.readPrefixes = {QByteArray("a\0", 2)}});
    QCOMPARE(reader.get("/v1/history?key=a").status, 403);
    QVERIFY(reader.get("/v1/history?prefix=a%00").body.endsWith(R"("entries":[]})"));
}

void TestKeyHistory::writtenEntriesAreAudited()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    const RestProbe rest = cluster.rest(0);
    const QByteArray key = core::HistoryEntry{"private", {1, 1}}.recordKey();
    QCOMPARE(rest.batch(R"({"op":"put","key":"plain","value":1})").status, 200);
    QCOMPARE(rest.batch(putLineOf({"private", {2, 1}}) + putLineOf({"private", {3, 1}})).status,
             200);
    QVERIFY(rest.putValue(encoded(key), "\"hunter2\""));
    QCOMPARE(cluster.node(0).terminate(), 0);
    const QByteArray log = cluster.node(0).log();
    QCOMPARE(log.count("/v1/batch (writes history entries): 200"), 1);
    QCOMPARE(log.count("PUT /key/{key} (writes history entries): 20"), 1);
    QVERIFY(!log.contains("private") && !log.contains("hunter2"));
}

void TestKeyHistory::backupBringsHistoryToLargerCluster()
{
    Cluster old(2);
    QVERIFY(old.start() && keep(old, "c/", 3));
    for (const char *value : {"1", "2", "3", "4"})
        QVERIFY(old.rest(1).putValue("c/a", value) && old.rest(1).putValue("c/gone", value));
    QCOMPARE(old.rest(0).del("/key/c/gone").status, 200);
    QVERIFY(run(old.node(0), "backup one.backup").contains("1 key and 6 versions"));

    Cluster cluster(5);
    QVERIFY(cluster.start());
    QVERIFY(run(cluster.node(0), "import one.backup --overwrite").contains("left out"));
    QCOMPARE(historyAt(cluster.rest(1), "prefix="), "");
    QCOMPARE(cluster.rest(1).del("/key/c/a").status, 200);
    QVERIFY(run(cluster.node(0), "restore one.backup").contains("restored: 1 written"));
    for (const char *member : {"version", "updated_at", "value"})
        QCOMPARE(historyAt(cluster.rest(4), "key=c/gone", member),
                 historyAt(old.rest(0), "key=c/gone", member));
    QVERIFY(historyAt(cluster.rest(3), "key=c/a").endsWith("4 3 2"));
    QVERIFY(run(cluster.node(2), "revert c/a").contains("reverted"));
    QCOMPARE(historyAt(cluster.rest(3), "key=c/a"), "3 4 4");
}

void TestKeyHistory::entriesFromTheFutureDoNotMoveTheClock()
{
    constexpr quint64 kYear4063 = quint64{66'050'000'000'000} << 16;
    transfer::ExportSequence sequence;
    QByteArray backup;
    const auto add = [&](const transfer::ExportLine &line) {
        backup += toLine(line);
        QVERIFY(sequence.take(toLine(line).chopped(1)));
    };
    add(transfer::ExportHeader{"00000000000000c1", "00000000000000a1"});
    for (const quint64 number : {3U, 2U, 1U})
        add(transfer::ExportRecord{core::HistoryEntry{"c/a", {kYear4063 + number, 1}}.recordKey(),
                                   QByteArray::number(number),
                                   {},
                                   "1-1"});
    backup += transfer::toLine(sequence.trailer());
    QVERIFY(test::writeFile(m_directory.filePath(QStringLiteral("future.backup")), backup));

    Cluster cluster(1);
    QVERIFY(cluster.start() && keep(cluster, "c/", 10));
    const RestProbe rest = cluster.rest(0);
    for (int i = 0; i < 2; ++i)
        QVERIFY(run(cluster.node(0), "restore future.backup").contains("renumbered 3 versions"));
    QVERIFY(rest.batch(putLineOf({"c/a", {kYear4063, 1}})).body.contains("in the future"));
    // Other versions from a client are only compared.
    const QByteArray future = core::Version{kYear4063, 1}.toString();
    QVERIFY(rest.batch(R"({"op":"put","key":"c/a","value":0,"if_match":")" + future + "\"}")
                .body.contains("\"status\":412"));
    QVERIFY(rest.batch(R"({"op":"get","key":"c/a","at_least":")" + future + "\"}")
                .body.contains("\"key\":\"c/a\",\"status\":503"));

    QVERIFY(rest.putValue("c/a", "4"));
    QCOMPARE(historyAt(rest, "key=c/a"), "4 3 2 1");
    const auto newest =
        core::parseVersion(historyAt(rest, "key=c/a", "version").split(' ').first());
    QVERIFY(newest && newest->clockMs() <= QDateTime::currentMSecsSinceEpoch() + 60'000);
}

QTEST_GUILESS_MAIN(TestKeyHistory)
#include "tst_key_history.moc"
