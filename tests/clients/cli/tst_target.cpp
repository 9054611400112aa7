// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/session.h"
#include "clients/cli/target.h"
#include "shared/security/cluster_secret.h"

#include <QDir>
#include <QFile>
#include <QSysInfo>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;

namespace {

/// Returns the target of a command line without options.
base::Result<cli::Target> choose(const console::Environment &environment, const QString &path)
{
    cli::Target target;
    const auto options = cli::targetOptions(target);
    if (const auto done = cli::completeTarget(target, options, {}, environment, path); !done)
        return done.error();
    return target;
}

} // namespace

class TestTarget : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void firstSourceCounts_data();
    void firstSourceCounts();
    void errorsNameTheirSource();
    void savedTargetIsRead();
    void loopbackOfRemoteNodeIsNotSaved();
    void unreadableFileIsNotEmpty();
    void unreadableDirectoryIsNotEmpty();
    void savedAccessFileBelongsToItsNodes_data();
    void savedAccessFileBelongsToItsNodes();
    void ownNodeNeedsNoAccessFile();
};

void TestTarget::firstSourceCounts_data()
{
    QTest::addColumn<QByteArray>("nodes");
    QTest::addColumn<QByteArray>("saved");
    QTest::addColumn<QByteArray>("listen");
    QTest::addColumn<QByteArray>("expected");
    const auto row = [](const char *name, const char *nodes, const char *saved, const char *listen,
                        const char *expected) {
        QTest::newRow(name) << QByteArray(nodes) << QByteArray(saved) << QByteArray(listen)
                            << QByteArray(expected);
    };
    row("nothing", "", "", "", "127.0.0.1:6660");
    row("the node of this machine", "", "", "0.0.0.0:70", "127.0.0.1:70");
    row("a port alone", "6661,:6662", "", "", "127.0.0.1:6661, 127.0.0.1:6662");
    row("IPv6", "", "", "[::]:70", "[::1]:70");
    row("saved", "", "node = a:1\nnode = b\n", "c:3", "a:1, b:6660");
    row("a saved file without nodes", "", "# empty\n", "c:3", "c:3");
    row("environment", "x:1,y:2  x:1", "node = a:1\n", "c:3", "x:1, y:2");
}

void TestTarget::firstSourceCounts()
{
    QFETCH(const QByteArray, nodes);
    QFETCH(const QByteArray, saved);
    QFETCH(const QByteArray, listen);
    QFETCH(const QByteArray, expected);
    const console::Environment environment{{{"DYNAKV_NODE", nodes}, {"DYNAKV_LISTEN", listen}},
                                           [&](const QByteArray &) -> base::Result<QByteArray> {
                                               if (saved.isEmpty())
                                                   return base::Error{base::ErrorCode::NotFound,
                                                                      "no file"};
                                               return saved;
                                           }};
    const auto chosen = choose(environment, QStringLiteral("f"));
    QVERIFY2(chosen, chosen ? "" : chosen.error().message.constData());
    QCOMPARE(cli::toText(chosen->nodes), expected);
}

void TestTarget::errorsNameTheirSource()
{
    const auto readFile = [](const QByteArray &) { return base::Result<QByteArray>("node = :\n"); };
    const auto variable = choose({{{"DYNAKV_NODE", "a:0"}}, readFile}, QString());
    QVERIFY(!variable && variable.error().message.startsWith("DYNAKV_NODE: "));
    const auto file = choose({{}, readFile}, QStringLiteral("client.conf"));
    QVERIFY(!file && file.error().message.startsWith("client.conf:1: node: "));
}

void TestTarget::savedTargetIsRead()
{
    const QTemporaryDir directory;
    const QString path = directory.filePath(QStringLiteral("new/client.conf"));
    const QString secretFile = directory.filePath(QStringLiteral("a # secret"));
    const cli::Target saved{{{"a.example", 1}, {"::1", 2}}, "c1", secretFile};
    const auto done = cli::saveTarget(path, saved);
    QVERIFY2(done, done ? "" : done.error().message.constData());
    console::Environment environment = console::realEnvironment();
    environment.variables.clear();
    const auto read = choose(environment, path);
    QVERIFY2(read, read ? "" : read.error().message.constData());
    QVERIFY(read->nodes == saved.nodes);
    QCOMPARE(read->cluster, "c1");
    QCOMPARE(read->accessFile, secretFile);
    QCOMPARE(QDir(directory.filePath(QStringLiteral("new"))).count(), 3U); // With "." and "..".
}

void TestTarget::loopbackOfRemoteNodeIsNotSaved()
{
    const base::Endpoint asked{"10.0.0.3", 6660};
    std::vector<base::Endpoint> nodes;
    cli::addMembers(nodes, {.members = {{.address = "127.0.0.1:6660", .isSelf = true}}}, asked);
    QVERIFY(nodes == std::vector{asked});
}

void TestTarget::unreadableFileIsNotEmpty()
{
    const QString path = QStringLiteral("/proc/self/mem"); // It opens, and read(2) gives EIO.
    if (QSysInfo::kernelType() != QLatin1String("linux"))
        QSKIP("needs Linux");
    console::Environment environment = console::realEnvironment();
    environment.variables.clear();
    QVERIFY(!choose(environment, path));
    QVERIFY(!security::readSmallFile(path));
}

void TestTarget::unreadableDirectoryIsNotEmpty()
{
#ifdef Q_OS_WIN
    QSKIP("needs symbolic links");
#endif
    const QTemporaryDir directory;
    const QString loop = directory.filePath(QStringLiteral("dynakv")); // Even root cannot read it.
    QVERIFY(QFile::link(loop, loop));
    const QString path = loop + QStringLiteral("/client.conf");
    console::Environment environment = console::realEnvironment();
    environment.variables.clear();
    QVERIFY(!choose(environment, path));
    QVERIFY(choose(environment, QStringLiteral("/dev/null/client.conf"))); // A user without a home.
    environment.variables = {{"DYNAKV_NODE", "a:1"}};
    QVERIFY(choose(environment, path));
}

void TestTarget::savedAccessFileBelongsToItsNodes_data()
{
    QTest::addColumn<QByteArray>("nodes");
    QTest::addColumn<QByteArray>("accessFile");
    QTest::addColumn<QByteArray>("expected");
    const auto row = [](const char *name, const char *nodes, const char *accessFile,
                        const char *expected) {
        QTest::newRow(name) << QByteArray(nodes) << QByteArray(accessFile) << QByteArray(expected);
    };
    row("the saved nodes", "", "", "saved.secret");
    row("one of them", "b:2", "", "saved.secret");
    row("another cluster", "c:3", "", "");
    row("one of them and another", "b:2,c:3", "", "");
    row("a file for this command", "c:3", "own.secret", "own.secret");
    row("a file for the saved nodes", "", "own.secret", "own.secret");
}

void TestTarget::savedAccessFileBelongsToItsNodes()
{
    QFETCH(const QByteArray, nodes);
    QFETCH(const QByteArray, accessFile);
    QFETCH(const QByteArray, expected);
    const auto readFile = [](const QByteArray &path) -> base::Result<QByteArray> {
        return path == "client.conf"
                   ? QByteArray("node = a:1\nnode = b:2\naccess-file = saved.secret\n")
                   : QByteArray("dks1_");
    };
    const auto chosen =
        choose({{{"DYNAKV_NODE", nodes}, {"DYNAKV_ACCESS_FILE", accessFile}}, readFile},
               QStringLiteral("client.conf"));
    QVERIFY2(chosen, chosen ? "" : chosen.error().message.constData());
    QCOMPARE(chosen->accessFile.toUtf8(), expected);
    QCOMPARE(cli::toText(chosen->nodes),
             nodes.isEmpty() ? QByteArray("a:1, b:2") : QByteArray(nodes).replace(",", ", "));
}

void TestTarget::ownNodeNeedsNoAccessFile()
{
#ifdef Q_OS_WIN
    QByteArray present = qgetenv("ProgramData") + "/DynaKV/cluster.secret";
#else
    QByteArray present = "/etc/dynakv/cluster.secret";
#endif
    console::Environment environment{{}, [&](const QByteArray &path) -> base::Result<QByteArray> {
                                         if (path != present)
                                             return base::Error{base::ErrorCode::NotFound,
                                                                "no file"};
                                         return QByteArray("dks1_");
                                     }};
    QCOMPARE(choose(environment, QStringLiteral("f"))->accessFile.toUtf8(), present);
    // Another node may belong to another cluster.
    environment.variables = {{"DYNAKV_NODE", "a:1"}};
    QCOMPARE(choose(environment, QStringLiteral("f"))->accessFile, QString());
    present = "/run/secrets/x";
    environment.variables = {{"DYNAKV_CLUSTER_SECRET_FILE", present}};
    QCOMPARE(choose(environment, QStringLiteral("f"))->accessFile.toUtf8(), present);
    present = "none";
    QCOMPARE(choose(environment, QStringLiteral("f"))->accessFile, QString());
}

QTEST_APPLESS_MAIN(TestTarget)
#include "tst_target.moc"
