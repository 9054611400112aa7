// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/file_bytes.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QJsonArray>
#include <QJsonDocument>
#include <QProcess>
#include <QStandardPaths>
#include <QTest>

#include <algorithm>
#include <optional>

#ifdef Q_OS_UNIX
#include <csignal>
#include <sys/stat.h>
#endif

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::HttpAnswer;
using test::RestProbe;

namespace {

constexpr int kExitBadData = 65;
constexpr int kExitCannotCreate = 73;
constexpr int kExitUnsafe = 78;
/// Enough data that clients write during the backup.
constexpr int kFillKeys = 20;
constexpr qsizetype kFillBytes = 500'000;
/// Size of the last frame of a backup.
constexpr qint64 kSealBytes = 48;

QByteArray targetOf(const QByteArray &key)
{
    return "/key?k64=" +
           key.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals);
}

QByteArray racingKey(int number)
{
    return "racing:" + QByteArray::number(number);
}

/// What a client sees of a key. This includes the version, because a restore keeps it.
struct Seen
{
    int status = 0;
    QByteArray body = {};
    QByteArray etag = {};
    QByteArray contentType = {}; ///< Media type of a raw value.
    QJsonValue expiresAt = {};
    bool operator==(const Seen &) const = default;
};

Seen seenAt(const RestProbe &rest, const QByteArray &key)
{
    HttpAnswer answer = rest.get(targetOf(key));
    HttpAnswer raw = rest.get(targetOf(key) + "&raw");
    const QJsonObject meta = rest.get(targetOf(key) + "&meta=true").object();
    return {answer.status, answer.status == 200 ? answer.body : QByteArray(),
            answer.headers["etag"], raw.headers["content-type"],
            meta.value(QLatin1String("expires_at"))};
}

QByteArray selfId(const RestProbe &rest)
{
    const QJsonArray members =
        rest.get("/v1/cluster").object().value(QLatin1String("members")).toArray();
    for (const QJsonValue &each : members) {
        if (each[QLatin1String("self")].toBool())
            return each[QLatin1String("id")].toString().toUtf8();
    }
    return {};
}

QString clusterIdOf(const RestProbe &rest)
{
    return rest.get("/v1/cluster").object().value(QLatin1String("cluster_id")).toString();
}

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

} // namespace

/// Tests the backup of a running node, and how to restore it.
class TestBackupRestore : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init();
    void cleanup();
    void restoredNodeHasAllAcknowledgedWrites();
    void backupIsDownloaded();
    void stoppingNodeIsNotUpWhileItsBackupsHang();
    void invalidBackupIsRefused();
    void restoredNodeCannotJoinButItsDataCanBeImported();
    void backupOfSixNodesFillsFourOthers();

private:
    void writeKeys(const RestProbe &rest);
    /// Takes a backup of the first node while a client writes.
    void backUp(const QByteArray &name, int attempts = 20);
    void checkBackup();
    ExitResult run(const QStringList &arguments)
    {
        return test::runDaemon(arguments, m_cluster->directory(), {}, 60'000);
    }
    void restore(const QString &directory);
    [[nodiscard]] QString pathOf(const char *name) const
    {
        return m_cluster->directory() + QLatin1Char('/') + QLatin1String(name);
    }

    std::unique_ptr<Cluster> m_cluster;
    QByteArrayList m_keys;
    int m_racing = 0;
    QString m_backup;
    QJsonObject m_job;
};

void TestBackupRestore::init()
{
    m_keys.clear();
    m_racing = 0;
    m_cluster = std::make_unique<Cluster>(1);
}

void TestBackupRestore::cleanup()
{
    m_cluster.reset();
}

void TestBackupRestore::writeKeys(const RestProbe &rest)
{
    const auto put = [&](const QByteArray &key, const QByteArray &body,
                         const QByteArray &query = {}) {
        m_keys += key;
        QCOMPARE(rest.put(targetOf(key) + query, body).status, 200);
    };
    put("json", R"({"value":{"b":1.0,  "a":[12345678901234567890, "\u0041"]}})");
    put("null", R"({"value":null})");
    put(QByteArray("\0\xff\n\r\"\\/%", 8), R"({"value":"a binary key"})");
    put("..", R"({"value":1})");
    put(QByteArray(1024, '\xfe'), R"({"value":"the longest key"})");
    put("lives", R"({"value":1})", "&ttl=3600");
    put("deleted", R"({"value":1})");
    QCOMPARE(rest.del(targetOf("deleted")).status, 200);
    put("written twice", R"({"value":"first"})");
    put("written twice", R"({"value":"second"})");
    put("raw:empty", "", "&raw");

    QByteArray everyByte;
    for (int i = 0; i < 256; ++i)
        everyByte += static_cast<char>(i);
    m_keys += "raw";
    const QByteArray head = "PUT " + targetOf("raw") +
                            "&raw HTTP/1.1\r\nContent-Type: image/x-odd; a=b\r\nContent-Length: " +
                            QByteArray::number(everyByte.size()) + "\r\n";
    QCOMPARE(test::Exchange(m_cluster->node(0).address(), head, everyByte).finish().status, 200);

    for (int i = 0; i < kFillKeys; ++i) {
        put("fill:" + QByteArray::number(i),
            "{\"value\":\"" + QByteArray(kFillBytes, static_cast<char>('a' + i)) + "\"}");
    }
}

void TestBackupRestore::backUp(const QByteArray &name, int attempts)
{
    const RestProbe rest = m_cluster->rest(0);
    HttpAnswer begun = rest.begin("POST", "/v1/admin/backup?name=" + name).finish();
    QVERIFY2(begun.status == 202, begun.body.constData());
    const QByteArray location = begun.headers["location"];
    QVERIFY(location.startsWith("/v1/jobs/"));
    int whileItRan = 0;
    const auto isOver = [&] {
        m_job = rest.get(location).object();
        return m_job.value(QLatin1String("state")).toString() != QLatin1String("running");
    };
    const bool hasEnded = test::waitUntil(
        [&] {
            const int number = m_racing + 1;
            const bool isDone = rest.putValue(racingKey(number), QByteArray::number(number));
            m_racing += isDone ? 1 : 0;
            if (isOver())
                return true;
            whileItRan += isDone ? 1 : 0;
            return false;
        },
        60'000);
    QVERIFY(hasEnded);
    QVERIFY2(m_job.value(QLatin1String("state")) == QLatin1String("done"),
             QJsonDocument(m_job).toJson().constData());
    qInfo("%d writes were acknowledged while the backup ran", whileItRan);
    if (whileItRan == 0) { // The backup was faster than the first write.
        QVERIFY(attempts > 1);
        QCOMPARE(rest.del("/v1/backups/" + name).status, 204);
        return backUp(name, attempts - 1);
    }
    m_backup = m_cluster->node(0).dataDirectory() + QStringLiteral("/backups/") +
               m_job.value(QLatin1String("file")).toString();
    QCOMPARE(QFileInfo(m_backup).fileName(), QString::fromLatin1(name + ".db"));
}

void TestBackupRestore::checkBackup()
{
    const QByteArray hash = test::sha256Of(m_backup);
    QCOMPARE(m_job.value(QLatin1String("sha256")).toString().toLatin1(), hash);
    QCOMPARE(m_job.value(QLatin1String("bytes")).toInteger(), QFileInfo(m_backup).size());
    QCOMPARE(test::readFile(m_backup + QStringLiteral(".sha256")),
             hash + "  " + QFileInfo(m_backup).fileName().toLatin1() + '\n');
    const ExitResult verified = run({QStringLiteral("verify"), m_backup, QStringLiteral("--json")});
    QCOMPARE(verified.code, 0);
    const QJsonObject report = QJsonDocument::fromJson(verified.out).object();
    QCOMPARE(report.value(QLatin1String("verdict")).toString(), QStringLiteral("intact"));
    QVERIFY(report.value(QLatin1String("is_backup")).toBool());
    QVERIFY(report.value(QLatin1String("is_sealed")).toBool());
}

void TestBackupRestore::restore(const QString &directory)
{
    const ExitResult restored =
        run({QStringLiteral("restore"), m_backup, QStringLiteral("--data-dir"), directory});
    QVERIFY2(restored.code == 0, restored.err.constData());
    QVERIFY2(restored.out.contains("without JOIN"), restored.out.constData());
}

void TestBackupRestore::restoredNodeHasAllAcknowledgedWrites()
{
    QVERIFY(m_cluster->start());
    const RestProbe old = m_cluster->rest(0);
    writeKeys(old);
    backUp("monday");
    if (QTest::currentTestFailed())
        return;
    checkBackup();
    QCOMPARE(old.begin("POST", "/v1/admin/backup?name=monday").finish().status, 409);
    QCOMPARE(old.begin("POST", "/v1/admin/backup?name=..%2Fx").finish().status, 400);
    std::map<QByteArray, Seen> before;
    for (const QByteArray &key : m_keys)
        before[key] = seenAt(old, key);
    QCOMPARE(before["deleted"].status, 404);
    QCOMPARE(before["raw"].contentType, QByteArray("image/x-odd; a=b"));
    QVERIFY(before["lives"].expiresAt.isString());
    const QByteArray oldId = selfId(old);
    const QString oldCluster = clusterIdOf(old);
    QVERIFY(!oldId.isEmpty() && !oldCluster.isEmpty());
    QCOMPARE(m_cluster->node(0).terminate(), 0);

    const QString directory = pathOf("restored");
    restore(directory);
    test::DaemonProcess &node = m_cluster->add();
    node.setOptions({QStringLiteral("--data-dir"), directory});
    QVERIFY(node.start());
    QVERIFY(m_cluster->waitForMembers({1}));
    const RestProbe rest = node.rest();
    QVERIFY(!selfId(rest).isEmpty() && selfId(rest) != oldId);
    QVERIFY(!clusterIdOf(rest).isEmpty() && clusterIdOf(rest) != oldCluster);
    for (const QByteArray &key : m_keys)
        QVERIFY2(seenAt(rest, key) == before[key], key.toPercentEncoding().constData());
    // Each key that was written during the backup is either complete or missing.
    for (int i = 1; i <= m_racing; ++i) {
        const QByteArray value = rest.value(racingKey(i));
        QVERIFY2(value.isEmpty() || value == QByteArray::number(i), value.constData());
    }

    // The restored node must work like any other: it accepts writes, and others can join it.
    QVERIFY(rest.putValue("written%20twice", "\"third\""));
    QVERIFY(rest.get(targetOf("written twice")).headers["etag"] > before["written twice"].etag);
    QCOMPARE(node.terminate(), 0);
    QVERIFY(node.restart());
    QVERIFY(m_cluster->add().start({node.address().toString()}));
    QVERIFY(m_cluster->waitForMembers({1, 2}));
    QCOMPARE(m_cluster->rest(2).value("written%20twice"), QByteArray("\"third\""));
    QVERIFY(seenAt(m_cluster->rest(2), "raw") == before["raw"]);
}

void TestBackupRestore::backupIsDownloaded()
{
    const QString curl = QStandardPaths::findExecutable(QStringLiteral("curl"));
    if (curl.isEmpty())
        QSKIP("curl is not installed");
    QVERIFY(m_cluster->start());
    writeKeys(m_cluster->rest(0));
    m_backup = pathOf("cluster.backup");
    const QString url = QStringLiteral("http://%1/v1/backup")
                            .arg(QString::fromUtf8(m_cluster->node(0).address().toString()));
    QCOMPARE(
        QProcess::execute(curl, {QStringLiteral("-sfXPOST"), QStringLiteral("-o"), m_backup, url}),
        0);
    // The node must delete its temporary copy.
    const QString backups = m_cluster->node(0).dataDirectory() + QStringLiteral("/backups");
    QVERIFY(test::waitUntil(
        [&] { return QDir(backups).isEmpty(QDir::Files | QDir::Hidden | QDir::NoDotAndDotDot); },
        20'000));
    QVERIFY(m_cluster->rest(0).putValue("later", "1"));
    QCOMPARE(m_cluster->node(0).terminate(), 0);

    restore(pathOf("restored"));
    test::DaemonProcess &node = m_cluster->add();
    node.setOptions({QStringLiteral("--data-dir"), pathOf("restored")});
    QVERIFY(node.start());
    QVERIFY(m_cluster->waitForMembers({1}));
    QCOMPARE(node.rest().value("fill:0").size(), kFillBytes + 2);
    QCOMPARE(node.rest().get("/key/later").status, 404);

    // A download that was cut off must be refused, even if only a part of the last frame is
    // missing.
    QFile file(m_backup);
    QVERIFY(file.open(QIODevice::ReadWrite));
    for (const qint64 missing : {qint64{1}, kSealBytes - 1, file.size() / 2}) {
        QVERIFY(file.resize(file.size() - missing));
        QCOMPARE(run({QStringLiteral("verify"), m_backup}).code, kExitBadData);
        const ExitResult refused = run(
            {QStringLiteral("restore"), m_backup, QStringLiteral("--data-dir"), pathOf("never")});
        QCOMPARE(refused.code, kExitBadData);
    }
    // The operator can still ask for the rest.
    const QString rest = pathOf("rest.backup");
    QCOMPARE(run({QStringLiteral("recover"), QStringLiteral("--salvage"), m_backup, rest}).code, 0);
    const ExitResult restored =
        run({QStringLiteral("restore"), rest, QStringLiteral("--data-dir"), pathOf("rest")});
    QCOMPARE(restored.code, 0);
    QVERIFY(restored.err.contains("keys may be missing"));
    QVERIFY(run({QStringLiteral("verify"), rest}).err.contains("keys may be missing"));
    // Bytes after the seal are damage that `recover` removes.
    QFile longer(rest);
    QVERIFY(longer.open(QIODevice::Append) && longer.write("\n") == 1 && longer.flush());
    QCOMPARE(
        run({QStringLiteral("recover"), QStringLiteral("--salvage"), rest, pathOf("again")}).code,
        0);
}

/// Opening a named pipe waits for a writer, as a request waits for a file server that is gone.
void TestBackupRestore::stoppingNodeIsNotUpWhileItsBackupsHang()
{
#ifdef Q_OS_UNIX
    m_cluster = std::make_unique<Cluster>(2);
    QVERIFY(m_cluster->start());
    test::DaemonProcess &node = m_cluster->node(1);
    QVERIFY(QDir(node.dataDirectory()).mkpath(QStringLiteral("backups")));
    QFile pipe(node.dataDirectory() + QStringLiteral("/backups/hangs.db"));
    QCOMPARE(::mkfifo(QFile::encodeName(pipe.fileName()).constData(), 0600), 0);
    QVERIFY(node.rest().get("/v1/backups/hangs", 2000).status != 404);
    QCOMPARE(::kill(static_cast<pid_t>(node.processId()), SIGTERM), 0);
    const auto aliveCount = [this] {
        const QJsonArray members =
            m_cluster->rest(0).get("/v1/cluster").object()[u"members"].toArray();
        return std::count_if(members.begin(), members.end(), [](const QJsonValue &each) {
            return each[u"state"].toString() == QLatin1String("alive");
        });
    };
    QVERIFY(test::waitUntil([&] { return aliveCount() == 1; }, 60'000));
    QVERIFY(test::waitUntil([&] { return node.log().contains("waits for the disk"); }, 60'000));
    QVERIFY(node.isRunning());
    QVERIFY(pipe.open(QIODevice::WriteOnly));
    QVERIFY(test::waitUntil([&] { return !node.isRunning(); }, 60'000));
    QCOMPARE(node.exitCode(), 0);
#else
    QSKIP("needs a named pipe in a directory");
#endif
}

void TestBackupRestore::invalidBackupIsRefused()
{
    QVERIFY(m_cluster->start());
    const RestProbe rest = m_cluster->rest(0);
    writeKeys(rest);
    backUp("b");
    if (QTest::currentTestFailed())
        return;
    const auto restoreSays = [&](const QString &backup, const QString &directory, int code,
                                 const QByteArray &what) {
        const ExitResult ended =
            run({QStringLiteral("restore"), backup, QStringLiteral("--data-dir"), directory});
        QVERIFY2(ended.code == code && ended.err.contains(what),
                 (QByteArray::number(ended.code) + ": " + ended.err).constData());
    };
    const QString living = m_cluster->node(0).dataDirectory();
    restoreSays(m_backup, living, kExitCannotCreate, "is in use");
    QCOMPARE(m_cluster->node(0).terminate(), 0);
    const QByteArray stored = test::sha256Of(living + QStringLiteral("/storage.db"));
    restoreSays(m_backup, living, kExitCannotCreate, "holds a storage.db already");
    QCOMPARE(test::sha256Of(living + QStringLiteral("/storage.db")), stored);

    restoreSays(m_backup, pathOf("missing/node"), kExitCannotCreate, "missing/node");
    QCOMPARE(run({QStringLiteral("recover"), QStringLiteral("--salvage"),
                  living + QStringLiteral("/storage.db"), pathOf("missing/saved.db")})
                 .code,
             kExitCannotCreate);
    QCOMPARE(run({QStringLiteral("export"), m_backup, QStringLiteral("--output"), m_backup}).code,
             kExitCannotCreate);

    // A copied file would create a second node with the same identity.
    const QString copied = pathOf("copied");
    QVERIFY(QDir().mkpath(copied));
    QVERIFY(QFile::copy(m_backup, copied + QStringLiteral("/storage.db")));
    const ExitResult started = run({QString::fromLatin1(test::freeAddress().toString()),
                                    QStringLiteral("--data-dir"), copied});
    QVERIFY2(started.code == kExitBadData && started.err.contains("dynakvd restore"),
             started.err.constData());

    QVERIFY(test::flipBitAt(m_backup, QFileInfo(m_backup).size() / 2));
    restoreSays(m_backup, pathOf("never"), kExitBadData, "does not match the hash in");
    QVERIFY(QFile::remove(m_backup + QStringLiteral(".sha256")));
    restoreSays(m_backup, pathOf("never"), kExitBadData, "is damaged or cut short");
    QVERIFY(!QFileInfo::exists(pathOf("never") + QStringLiteral("/storage.db")));
    QCOMPARE(run({QStringLiteral("verify"), m_backup}).code, kExitBadData);
}

void TestBackupRestore::restoredNodeCannotJoinButItsDataCanBeImported()
{
    m_cluster->add();
    QVERIFY(m_cluster->start());
    const RestProbe rest = m_cluster->rest(0);
    writeKeys(rest);
    for (const char *key : {"changed", "deleted-since", "kept"})
        QVERIFY(rest.putValue(key, "\"old\""));
    backUp("b");
    if (QTest::currentTestFailed())
        return;
    QVERIFY(rest.putValue("changed", "\"new\""));
    QCOMPARE(rest.del("/key/deleted-since").status, 200);
    const QByteArray changedAt = rest.get("/key/changed").headers["etag"];
    const QByteArray keptAt = rest.get("/key/kept").headers["etag"];

    const QString directory = pathOf("restored");
    restore(directory);
    test::DaemonProcess &node = m_cluster->add();
    node.setOptions({QStringLiteral("--data-dir"), directory});
    const QList<QByteArray> join{m_cluster->node(0).address().toString()};
    QVERIFY(!node.start(join));
    QCOMPARE(node.exitCode(), kExitUnsafe);
    QVERIFY2(node.log().contains("refused to join") && node.log().contains("dynakv import"),
             node.log().constData());
    QVERIFY(node.start());
    QVERIFY(m_cluster->waitForMembers({2}));
    // It must be refused later too, although other single nodes may join a cluster.
    QCOMPARE(node.terminate(), 0);
    QVERIFY(!node.start(join));
    QCOMPARE(node.exitCode(), kExitUnsafe);
    QVERIFY(node.start());
    QVERIFY(m_cluster->waitForMembers({2}));
    QVERIFY(m_cluster->waitForMembers({0, 1}));
    QCOMPARE(node.rest().value("deleted-since"), QByteArray("\"old\""));

    const QString from = QString::fromLatin1(node.address().toString());
    const QString to = QString::fromLatin1(m_cluster->node(1).address().toString());
    const auto client = [this](const QStringList &arguments) {
        return test::runClient(arguments, m_cluster->directory());
    };
    QCOMPARE(client({QStringLiteral("export"), QStringLiteral("--node"), from,
                     QStringLiteral("--output"), QStringLiteral("keys.ndjson")})
                 .code,
             0);
    const auto import = [&](const char *mode) {
        const ExitResult ended = client({QStringLiteral("import"), QStringLiteral("keys.ndjson"),
                                         QStringLiteral("--node"), to, QLatin1String(mode)});
        QVERIFY2(ended.code == 0, ended.err.constData());
    };
    node.killHard(); // The import needs only the exported file.
    import("--only-missing");
    QVERIFY(m_cluster->waitForValue("deleted-since", "\"old\""));
    QVERIFY(m_cluster->waitForValue("changed", "\"new\""));
    QCOMPARE(rest.get("/key/changed").headers["etag"], changedAt);
    QCOMPARE(rest.get("/key/kept").headers["etag"], keptAt);
    import("--overwrite");
    QVERIFY(m_cluster->waitForValue("changed", "\"old\""));
    const auto isNewer = [&rest](const QByteArray &target, const QByteArray &version) {
        return test::waitUntil([&] { return rest.get(target).headers["etag"] > version; }, 30'000);
    };
    QVERIFY(isNewer("/key/changed", changedAt));
    QVERIFY(isNewer("/key/kept", keptAt));
}

void TestBackupRestore::backupOfSixNodesFillsFourOthers()
{
    constexpr int kKeys = 1000;
    const QString directory = m_cluster->directory();
    const auto onNode = [](const char *line, test::DaemonProcess &node) {
        return QProcess::splitCommand(
            QString::fromLatin1(line + (" --node " + node.address().toString())));
    };
    const auto client = [&](const char *line, test::DaemonProcess &node) {
        return test::runClient(onNode(line, node), directory);
    };
    const auto daemon = [this](const QString &line) { return run(QProcess::splitCommand(line)); };
    const auto ends = [](const ExitResult &ended, int code, const char *text) {
        qInfo("%d: %s%s", ended.code, ended.out.left(300).constData(), ended.err.constData());
        return ended.code == code && (ended.out + ended.err).contains(text);
    };
    QVERIFY(m_cluster->start());
    test::DaemonProcess &first = m_cluster->node(0);
    QByteArray lines;
    for (int i = 0; i < kKeys; ++i)
        lines += R"({"op":"put","key":"k)" + QByteArray::number(i) +
                 R"(","value":1})"
                 "\n";
    QCOMPARE(first.rest().batch(lines).status, 200);
    QVERIFY(first.rest().putValue("k1", "2"));
    QCOMPARE(first.rest().del("/key/k0").status, 200);
    while (m_cluster->size() < 6)
        QVERIFY(m_cluster->add().start({first.address().toString()}));
    QVERIFY(m_cluster->waitForAll(120'000));

    // Partitions usually still move during the first backup, and never during the second.
    QByteArrayList acknowledged;
    for (const char *line : {"backup moving/", "backup settled/"}) {
        m_keys = acknowledged;
        const auto backup = test::startClient(onNode(line, first), directory);
        QVERIFY(test::waitUntil(
            [&] {
                const QByteArray key = racingKey(++m_racing);
                if (m_cluster->rest(m_racing % 6).putValue(key, "1"))
                    acknowledged += key;
                return backup->state() == QProcess::NotRunning;
            },
            200'000));
        QVERIFY(ends(
            {backup->exitCode(), backup->readAllStandardOutput(), backup->readAllStandardError()},
            0, "of 6 members"));
        QVERIFY(waitForEqualShares(*m_cluster));
    }
    QVERIFY(ends(daemon(QStringLiteral("export moving --prefix k")), 0, "exported 999 keys"));
    QVERIFY(ends(daemon(QStringLiteral("export settled --output all.ndjson")), 0, "exported"));

    // Nothing takes a part of the data for the whole.
    QVERIFY(ends(client("backup one.db", first), 4, "dynakv backup DIRECTORY/"));
    QVERIFY(ends(client("backup -", first), 4, "dynakv backup DIRECTORY/"));
    QVERIFY(ends(client("backup settled", first), kExitCannotCreate, "is not empty"));
    const QString part =
        QStringLiteral("settled/") + QDir(pathOf("settled")).entryList(QDir::Files).first();
    QVERIFY(ends(daemon(QStringLiteral("verify settled")), 74, "each of its .db files"));
    QVERIFY(ends(daemon(QStringLiteral("verify ") + part), 0, "only this node's part"));
    QVERIFY(ends(daemon(QStringLiteral("restore --data-dir never ") + part), kExitBadData,
                 "dynakvd export"));
    QVERIFY(ends(daemon(QStringLiteral("export ") + part), kExitBadData, "in none of the files"));
    QVERIFY(ends(daemon(QStringLiteral("export --partial ") + part), 0, "warning"));
    QVERIFY(
        ends(daemon(QStringLiteral("export moving settled")), kExitBadData, "different members"));
    QVERIFY(ends(daemon(QStringLiteral("restore --data-dir never settled")), 74,
                 "backups of several nodes"));

    // Two files of a partition have every quorum write. One file may not.
    m_cluster->node(5).killHard();
    const auto ofFive = client("backup five/", first);
    QVERIFY(ends(ofFive, 0, "from 5 of 6 members") && !ofFive.err.contains("too few copies"));
    m_cluster->node(4).killHard();
    const auto ofFour = client("backup four/", first);
    QVERIFY(ends(ofFour, 0, "from 4 of 6 members"));
    if (!ofFour.err.contains("too few copies")) {
        // Two nodes that joined in one step may share no partition. Together they have all then.
        m_cluster->node(3).killHard();
        QVERIFY(ends(client("backup three/", first), 0, "too few copies"));
    }
    for (int index = 1; index < 4; ++index)
        m_cluster->node(index).killHard();
    QVERIFY(ends(client("backup lacking/", first), 4, "of 256 partitions"));
    QVERIFY(QDir(pathOf("lacking")).isEmpty());
    first.killHard();

    Cluster next(4);
    QVERIFY(next.start() && waitForEqualShares(next));
    QVERIFY(ends(client("import all.ndjson --overwrite", next.node(0)), 0, ""));
    for (int i = 2; i < kKeys; ++i)
        m_keys += "k" + QByteArray::number(i);
    for (const QByteArray &key : std::as_const(m_keys))
        QVERIFY2(test::waitUntil([&] { return next.rest(1).value(key) == "1"; }, 60'000),
                 key.constData());
    QVERIFY(next.waitForValue("k1", "2") && next.waitForValue("k0", {}));
}

QTEST_GUILESS_MAIN(TestBackupRestore)
#include "tst_backup_restore.moc"
