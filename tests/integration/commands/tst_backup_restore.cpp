// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/file_bytes.h"
#include "tests/support/gzip_bytes.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QProcess>
#include <QRegularExpression>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::RestProbe;

namespace {

constexpr int kExitBadData = 65;

/// Waits until each node sees a layout in which nothing moves and it has an equal share.
bool waitForEqualShares(Cluster &cluster)
{
    const auto isSettled = [&cluster](int index) {
        const QJsonValue status = cluster.rest(index).get("/v1/cluster").object();
        const QJsonArray members = status[u"members"].toArray();
        return status[u"placement"][u"moving"] == 0 &&
               std::all_of(members.begin(), members.end(), [&](const QJsonValue &each) {
                   return qAbs(each[u"partitions"].toInt() - 3 * 256 / cluster.size()) <= 1;
               });
    };
    for (int index = 0; index < cluster.size(); ++index) {
        if (!test::waitUntil([&] { return isSettled(index); }, 200'000))
            return false;
    }
    return true;
}

/// Writes more than one page of keys, and all kinds of keys and values.
void writeKeys(const RestProbe &rest)
{
    QByteArray lines;
    for (int i = 0; i < 3000; ++i)
        lines += R"({"op":"put","key":"k)" + QByteArray::number(i) + R"(","value":1)" +
                 (i % 3 ? "}\n" : ",\"ttl\":86400}\n");
    lines +=
        R"({"op":"put","key":"json","value":{"b":1.0,  "a":[12345678901234567890, "\u0041"]}})"
        "\n"
        R"({"op":"put","key_b64":"AP8KDSI=","value_b64":"AP8=","content_type":"image/x-odd; a=b"})"
        "\n";
    QCOMPARE(rest.batch(lines).status, 200);
    QCOMPARE(rest.put("/key/lines?ttl=86400", "{\"value\":[1,\n2]}").status, 200);
    for (int i = 0; i < 4; ++i)
        QVERIFY(
            rest.putValue("large" + QByteArray::number(i), '"' + QByteArray(700'000, 'v') + '"'));
    QCOMPARE(rest.del("/key/k0").status, 200);
}

/// Returns the lines of a backup with keys, values and expiries, but without versions.
QStringList contentOf(const QByteArray &backup)
{
    static const QRegularExpression version(
        QStringLiteral(",\"version\":\"[^\"]*\",\"updated_at\":\"[^\"]*\""));
    const QStringList lines =
        QString::fromUtf8(backup).remove(version).split(u'\n', Qt::SkipEmptyParts);
    return lines.mid(1, lines.size() - 2);
}

bool ends(const ExitResult &ended, int code, const char *text)
{
    qInfo("%d: %s%s", ended.code, ended.out.left(300).constData(), ended.err.constData());
    return ended.code == code && (ended.out + ended.err).contains(text);
}

} // namespace

/// Tests `dynakv backup` and `dynakv restore` with real nodes.
class TestBackupRestore : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void backupOfSixNodesUnderLoadFillsOneAndFour();
    void restoreAmongKeysNeedsAChoice();
    void damagedBackupWritesNothing();
    void gzipAndStandardInputAreRead();
    void settingsAndRevokedTokensComeBack();
    void commandsOutlastRollingRestartAndKill();

private:
    [[nodiscard]] static QStringList at(test::DaemonProcess &node, const QByteArray &line)
    {
        return QProcess::splitCommand(
            QString::fromLatin1(line + " --node " + node.address().toString()));
    }
    ExitResult run(test::DaemonProcess &node, const QByteArray &line)
    {
        return test::runClient(at(node, line), m_directory.path(), {}, 120'000);
    }
    ExitResult verify(const char *name)
    {
        return test::runDaemon({QStringLiteral("verify"), QLatin1String(name)}, m_directory.path());
    }
    /// Runs `dynakv` with the file \a input as its standard input.
    ExitResult runWithInput(test::DaemonProcess &node, const QByteArray &line, const char *input)
    {
        return resultOf(*test::startClient(at(node, line), m_directory.path(), pathOf(input)));
    }
    ExitResult verifyInput(const char *input)
    {
        QProcess process;
        process.setStandardInputFile(pathOf(input));
        process.start(test::daemonPath(), {QStringLiteral("verify"), QStringLiteral("-")});
        return resultOf(process);
    }
    static ExitResult resultOf(QProcess &process)
    {
        const bool hasEnded = process.waitForFinished(120'000);
        return {hasEnded ? process.exitCode() : -1, process.readAllStandardOutput(),
                process.readAllStandardError()};
    }
    [[nodiscard]] QString pathOf(const char *name) const
    {
        return m_directory.filePath(QLatin1String(name));
    }

    QTemporaryDir m_directory;
};

void TestBackupRestore::backupOfSixNodesUnderLoadFillsOneAndFour()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    test::DaemonProcess &first = cluster.node(0);
    writeKeys(first.rest());
    while (cluster.size() < 6)
        QVERIFY(cluster.add().start({first.address().toString()}));
    QVERIFY(cluster.waitForAll(120'000));

    // Partitions usually still move during the first backup, and never during the second.
    QByteArrayList acknowledged;
    for (int round = 0, number = 0; round < 2; ++round) {
        const QByteArrayList before = acknowledged;
        const auto backup = test::startClient(at(first, "backup six"), m_directory.path());
        QVERIFY(test::waitUntil(
            [&] {
                const QByteArray key = "racing" + QByteArray::number(++number);
                if (cluster.rest(number % 6)
                        .put("/key/" + key + "?w=quorum", R"({"value":1})")
                        .status == 200)
                    acknowledged += key;
                return backup->state() == QProcess::NotRunning;
            },
            200'000));
        QVERIFY(ends({backup->exitCode(), {}, backup->readAllStandardError()}, 0, "saved"));
        const QByteArray file = test::readFile(pathOf("six"));
        QCOMPARE(file.count("{\"key\":\"k"), 2999);
        for (const QByteArray &key : before)
            QVERIFY2(file.contains('"' + key + '"'), key.constData());
        QVERIFY(waitForEqualShares(cluster));
    }
    QVERIFY(ends(verify("six"), 0, "intact"));
    QVERIFY(ends(verify("six"), 0, "yes, of 2"));
    QVERIFY(ends(run(first, "backup pages --no-snapshot"), 0, "saved"));
    QVERIFY(ends(verify("pages"), 0, "no, it can have a part of a transaction"));

    cluster.node(5).killHard();
    const ExitResult ofFive = run(first, "backup five");
    QVERIFY(ends(ofFive, 0, "saved") && !ofFive.err.contains("warning"));
    QVERIFY(ends(verify("five"), 0, "yes, of 2"));
    for (int index = 1; index < 5; ++index)
        cluster.node(index).killHard();
    QVERIFY(ends(run(first, "backup one"), 4, "no backup was written"));
    QVERIFY(ends(run(first, "backup one --without-majority"), 1, "keys are missing"));
    QVERIFY(ends(verify("one"), 65, "keys are missing"));
    first.killHard();

    const QStringList saved = contentOf(test::readFile(pathOf("six")));
    QCOMPARE(saved.filter(QStringLiteral("expires_at")).size(), 1000);
    for (const int size : {1, 4}) {
        Cluster next(size);
        QVERIFY(next.start() && (size == 1 || waitForEqualShares(next)));
        QVERIFY(ends(run(next.node(0), "restore six"), 0, " 0 failed"));
        const ExitResult again = run(next.node(size - 1), "backup -");
        QVERIFY(ends(again, 0, "saved") && !again.err.contains("warning"));
        QCOMPARE(contentOf(again.out), saved);
    }
}

void TestBackupRestore::restoreAmongKeysNeedsAChoice()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    test::DaemonProcess &node = cluster.node(0);
    const RestProbe rest = node.rest();
    const auto values = [&rest] {
        return QByteArray(rest.value("a/1") + ' ' + rest.value("a/2") + ' ' + rest.value("b/1"));
    };
    for (const char *key : {"a/1", "a/2", "b/1"})
        QVERIFY(rest.putValue(key, "1"));
    QCOMPARE(run(node, "backup old").code, 0);
    QVERIFY(rest.putValue("a/1", "2") && rest.del("/key/a/2").status == 200 &&
            rest.del("/key/b/1").status == 200);
    QVERIFY(ends(run(node, "restore old"), 3, "--overwrite"));
    QCOMPARE(values(), "2  ");
    QVERIFY(ends(run(node, "restore old --prefix a/ --only-missing"), 0, "1 written, 1 skipped"));
    QCOMPARE(values(), "2 1 ");
    QVERIFY(ends(run(node, "restore old --prefix b/"), 0, "1 written"));
    QCOMPARE(values(), "2 1 1");
    QVERIFY(ends(run(node, "restore old --overwrite"), 0, "1 written, 2 unchanged"));
    QCOMPARE(values(), "1 1 1");
}

void TestBackupRestore::damagedBackupWritesNothing()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("a", "1") && cluster.rest(0).putValue("b", "7"));
    const QByteArray whole = run(cluster.node(0), "backup -").out;
    QCOMPARE(cluster.rest(0).del("/key/a").status, 200);
    for (const QByteArray &bad :
         {whole.chopped(10), whole.first(whole.indexOf("{\"count")),
          QByteArray(whole).replace(":7,", ":8,"), whole.sliced(whole.indexOf('\n') + 1),
          test::gzipped(whole).chopped(1), test::gzipped(whole).chopped(8) + "12345678",
          test::gzipped(whole.chopped(10)), QByteArray()}) {
        QVERIFY(test::writeFile(pathOf("bad"), bad));
        QCOMPARE(verify("bad").code, kExitBadData);
        QVERIFY(ends(run(cluster.node(0), "restore bad --overwrite"), kExitBadData,
                     "nothing was written"));
        QVERIFY(ends(verifyInput("bad"), kExitBadData, "damaged"));
        QVERIFY(ends(runWithInput(cluster.node(0), "restore - --overwrite", "bad"), kExitBadData,
                     "nothing was written"));
        QCOMPARE(cluster.rest(0).get("/key/a").status, 404);
    }
}

void TestBackupRestore::gzipAndStandardInputAreRead()
{
    Cluster cluster(1);
    QVERIFY(cluster.start());
    test::DaemonProcess &node = cluster.node(0);
    writeKeys(node.rest());
    const QByteArray whole = run(node, "backup -").out;
    QVERIFY(test::writeFile(pathOf("plain"), whole));
    QVERIFY(test::writeFile(pathOf("packed"), test::gzipped(whole)));
    const auto isRestoredBy = [&](const QByteArray &line, const char *input) {
        return node.rest().del("/v1/keys?prefix=large").status == 200 &&
               ends(runWithInput(node, line + " --only-missing", input), 0, ": 4 written") &&
               contentOf(run(node, "backup -").out) == contentOf(whole);
    };
    for (const char *name : {"plain", "packed"}) {
        QVERIFY(ends(verify(name), 0, "3006 keys"));
        QVERIFY(ends(verifyInput(name), 0, "3006 keys"));
        QVERIFY(isRestoredBy("restore -", name));
    }
    QVERIFY(isRestoredBy("restore packed", "plain"));
    QVERIFY(isRestoredBy("import -", "packed"));
    QVERIFY(ends(runWithInput(node, "restore - --resume", "plain"), 2, "needs a FILE"));
}

void TestBackupRestore::settingsAndRevokedTokensComeBack()
{
    QVERIFY(test::writeFile(pathOf("secret"), test::kTestSecret));
    QVERIFY(QFile::setPermissions(pathOf("secret"), QFile::ReadOwner));
    Cluster old(1);
    Cluster next(1);
    for (Cluster *cluster : {&old, &next}) {
        cluster->node(0).protect();
        QVERIFY(cluster->start());
    }
    for (const QByteArray line : {"token lost.access --read-all", "revoke lost.access", "copies 5",
                                  "history --keep 7 c/", "backup all"})
        QVERIFY(ends(run(old.node(0), line + " --access-file secret"), 0, ""));
    QCOMPARE(run(next.node(0), "list --access-file lost.access").code, 0);
    const ExitResult json =
        test::runDaemon({QStringLiteral("verify"), QStringLiteral("all"), QStringLiteral("--json")},
                        m_directory.path());
    const QJsonValue settings = QJsonDocument::fromJson(json.out).object();
    QCOMPARE(settings[u"copies"].toInt(), 5);
    QCOMPARE(settings[u"history"][0][u"prefix"].toString(), QStringLiteral("c/"));
    QCOMPARE(settings[u"history"][0][u"keep"].toInt(), 7);
    const QByteArray id = settings[u"revoked_tokens"][0][u"id"].toString().toUtf8();
    QCOMPARE(id.size(), 16);
    // A restore of some keys applies no settings, so it names none.
    QVERIFY(
        !run(next.node(0), "restore all --prefix c/ --access-file secret").err.contains("setting"));
    for (const ExitResult &ended :
         {verify("all"), run(next.node(0), "restore all --access-file secret")}) {
        QVERIFY(ends(ended, 0, "on 5 nodes"));
        QVERIFY(ends(ended, 0, "begin with c/ keep 7 versions"));
        QVERIFY(ends(ended, 0, id.constData()));
    }
    QVERIFY(ends(run(next.node(0), "copies --access-file secret"), 0, "5 nodes"));
    QCOMPARE(run(next.node(0), "list --access-file lost.access").code, 4);
}

/// The access file is made at the node that stops first.
void TestBackupRestore::commandsOutlastRollingRestartAndKill()
{
    QVERIFY(test::writeFile(pathOf("rolling"), test::kTestSecret));
    QVERIFY(QFile::setPermissions(pathOf("rolling"), QFile::ReadOwner));
    Cluster cluster(3);
    for (int index = 0; index < 3; ++index)
        cluster.node(index).protect();
    QVERIFY(cluster.start());
    QCOMPARE(run(cluster.node(0), "token app.access --unlimited --access-file rolling").code, 0);
    const auto allWork = [this] {
        for (const char *line :
             {"put k 1", "add n", "get k", "list", "delete k", "backup during"}) {
            const auto arguments = QProcess::splitCommand(
                QString::fromLatin1(line + QByteArray(" --access-file app.access")));
            const ExitResult ended = test::runClient(arguments, m_directory.path(), {}, 120'000);
            if (!ends(ended, 0, "") && ended.code != 5)
                return false;
        }
        return true;
    };
    for (int index = 0; index < 3; ++index) {
        QCOMPARE(cluster.node(index).terminate(), 0);
        QVERIFY(allWork());
        QVERIFY(cluster.node(index).restart());
        QVERIFY(allWork() && cluster.waitForAll() && cluster.waitForLinks());
    }
    cluster.node(0).killHard();
    QVERIFY(allWork());
}

QTEST_GUILESS_MAIN(TestBackupRestore)
#include "tst_backup_restore.moc"
