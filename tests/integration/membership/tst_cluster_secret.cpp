// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/credentials.h"
#include "tests/support/cluster_fixture.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::RestProbe;

/// Tests a protected cluster: a node or client without the secret can neither read nor change
/// anything.
class TestClusterSecret : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nodesWithSameSecretFormCluster();
    void clientsNeedTheToken_data();
    void clientsNeedTheToken();
    void commandLineUsesTheSecret();
    void useLeavesProtectedCluster();
    void accessFileWorksWithCurlAndFromPipe();
    void nodeWithOtherSecretCannotJoin_data();
    void nodeWithOtherSecretCannotJoin();
    void tokenIsLimited();
    void accessFileNamesTheNodes();
    void revokedTokenIsRefused();
    void joiningNodeBringsItsRevokedTokens();
    void revocationWithoutDiskHasWarning();
    void forbiddenLineOfBatchIsAudited();
    void clientWithoutTokenLearnsNoClusterId();
    void cutOffNodeDoubtsThatTokenHasExpired();
    void secretChangesWithoutPause();
    void invalidSecretFilePreventsStart();

private:
    QString save(const char *name, const QByteArray &content)
    {
        QFile file(m_directory.filePath(QLatin1String(name)));
        if (!file.open(QIODevice::WriteOnly) || file.write(content) != content.size())
            qFatal("cannot write a file");
        file.close();
        file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner);
        return file.fileName();
    }

    /// Runs `dynakv` with the secret.
    ExitResult runAt(const test::DaemonProcess &node, const QByteArray &line)
    {
        save("secret", test::kTestSecret);
        const QByteArray all = line + " --access-file secret --node " + node.address().toString();
        return test::runClient(QProcess::splitCommand(QString::fromLatin1(all)),
                               m_directory.path());
    }

    QTemporaryDir m_directory;
};

void TestClusterSecret::nodesWithSameSecretFormCluster()
{
    Cluster cluster(3);
    for (int i = 0; i < 3; ++i)
        cluster.node(i).protect();
    QVERIFY(cluster.start());
    const QByteArray large(200'000, 'x');
    QCOMPARE(cluster.rest(0).put("/key/large?w=all", R"({"value":")" + large + R"("})").status,
             200);
    QCOMPARE(cluster.rest(2).value("large"), '"' + large + '"');
    // The nodes must connect again after a restart.
    cluster.node(1).killHard();
    QVERIFY(cluster.waitForMembers({0, 2}));
    QCOMPARE(cluster.rest(0).put("/key/k", R"({"value":1})").status, 200);
    QVERIFY(cluster.node(1).restart());
    QVERIFY(cluster.waitForAll());
    QCOMPARE(cluster.rest(1).value("k"), QByteArray("1"));
}

void TestClusterSecret::clientsNeedTheToken_data()
{
    QTest::addColumn<QByteArray>("token");
    const QByteArray token(test::kTestToken);
    QTest::newRow("none") << QByteArray("x");
    QTest::newRow("cut") << token.chopped(1);
    QTest::newRow("longer") << token + 'x';
    QTest::newRow("another last character") << token.chopped(1) + '_';
    QTest::newRow("the secret itself") << QByteArray(test::kTestSecret);
}

void TestClusterSecret::clientsNeedTheToken()
{
    QFETCH(const QByteArray, token);
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QCOMPARE(cluster.rest(0).put("/key/k", R"({"value":1})").status, 200);
    const RestProbe intruder(cluster.node(0).address(), token);
    for (const char *target : {"/key/k", "/v1/keys", "/v1/cluster", "/v1/watch", "/metrics", "/",
                               "/nothing", "/readyz/", "//readyz"})
        QCOMPARE(intruder.get(target).status, 401);
    QCOMPARE(intruder.put("/key/k", R"({"value":2})").status, 401);
    QCOMPARE(intruder.del("/key/k").status, 401);
    QCOMPARE(intruder.del("/v1/keys?all=true").status, 401);
    QCOMPARE(intruder.batch("{\"op\":\"delete\",\"key\":\"k\"}\n").status, 401);
    QCOMPARE(cluster.rest(0).value("k"), QByteArray("1"));
    // Load balancers have no token. They can only see whether the node is alive and ready.
    QCOMPARE(intruder.get("/livez").status, 200);
    QCOMPARE(intruder.get("/readyz?verbose").body, QByteArray("ok\n"));
    QCOMPARE(intruder.put("/livez", "x").status, 413); // Without a token, a body is refused.
    // Plain HTTP gets an explanation.
    const auto plain = RestProbe(cluster.node(0).address()).get("/key/k");
    QCOMPARE(plain.status, 400);
    QVERIFY2(plain.body.contains("https://"), plain.body.constData());
}

void TestClusterSecret::commandLineUsesTheSecret()
{
    Cluster cluster(2);
    cluster.node(0).protect();
    cluster.node(1).protect();
    QVERIFY(cluster.start());
    const QString node = QString::fromLatin1(cluster.node(0).address().toString());
    const auto run = [&](const QStringList &arguments) {
        return test::runClient(arguments, m_directory.path());
    };
    const QString secret = save("secret", test::kTestSecret);
    const ExitResult without = run({QStringLiteral("status"), QStringLiteral("--node"), node});
    QVERIFY2(without.code == 4 && without.err.contains("secret"), without.err.constData());
    const QString other = m_directory.filePath(QStringLiteral("other"));
    QCOMPARE(run({QStringLiteral("secret"), other}).code, 0);
    QCOMPARE(run({QStringLiteral("secret"), other}).code, 3); // The file must not be replaced.
    const ExitResult wrong = run({QStringLiteral("status"), QStringLiteral("--node"), node,
                                  QStringLiteral("--access-file"), other});
    QVERIFY2(wrong.code == 7 && wrong.err.contains("does not know the secret"),
             wrong.err.constData());

    const ExitResult used =
        run({QStringLiteral("use"), node, QStringLiteral("--access-file"), secret});
    QVERIFY2(used.code == 0, used.err.constData());
    QCOMPARE(run({QStringLiteral("put"), QStringLiteral("k"), QStringLiteral("v")}).code, 0);
    const QString large = save("large", QByteArray(3 << 20, 'x'));
    const ExitResult refused =
        run({QStringLiteral("put"), QStringLiteral("k"), QStringLiteral("--file"), large});
    QVERIFY2(refused.code == 4 && refused.err.contains("--max-value-bytes"),
             refused.err.constData());
    // Such a write takes a connection of its own.
    const ExitResult once =
        run(QStringLiteral("put q v --write-replicas quorum").split(QLatin1Char(' ')));
    QVERIFY2(once.code == 0, once.err.constData());
    cluster.node(0).killHard();
    QCOMPARE(run({QStringLiteral("get"), QStringLiteral("k")}).out, QByteArray("v"));
    // Without an address, the file replaces the saved one.
    const QString moved = m_directory.filePath(QStringLiteral("moved"));
    QVERIFY(QFile::rename(secret, moved));
    QCOMPARE(run({QStringLiteral("use"), QStringLiteral("--access-file"), moved}).code, 0);
    QCOMPARE(run({QStringLiteral("get"), QStringLiteral("k")}).out, QByteArray("v"));
}

void TestClusterSecret::useLeavesProtectedCluster()
{
    Cluster production(1);
    production.node(0).protect();
    Cluster open(1);
    QVERIFY(production.start() && open.start());
    const QString productionNode = QString::fromLatin1(production.node(0).address().toString());
    const QString openNode = QString::fromLatin1(open.node(0).address().toString());
    const QString secret = save("secret", test::kTestSecret);
    const auto run = [&](const QStringList &arguments) {
        return test::runClient(arguments, m_directory.path());
    };
    const auto put = [&](const char *value, const QStringList &options = {}) {
        return run(
            QStringList{QStringLiteral("put"), QStringLiteral("k"), QString::fromLatin1(value)} +
            options);
    };
    const ExitResult first =
        run({QStringLiteral("use"), productionNode, QStringLiteral("--access-file"), secret});
    QVERIFY2(first.code == 0 && first.out.contains("with " + secret.toUtf8()),
             first.err.constData());
    // The saved secret works for its own nodes, and does not disturb others.
    QCOMPARE(put("a", {QStringLiteral("--node"), productionNode}).code, 0);
    QCOMPARE(put("b", {QStringLiteral("--node"), openNode}).code, 0);
    QCOMPARE(production.rest(0).value("k"), QByteArray("\"a\""));
    QCOMPARE(open.rest(0).value("k"), QByteArray("\"b\""));

    // A cluster that cannot be reached is not saved, and the user learns where commands go.
    const QString nobody = QString::fromLatin1(test::freeAddress().toString());
    const ExitResult failed = run({QStringLiteral("use"), nobody});
    QVERIFY2(failed.code == 7 && failed.err.contains("still ask " + productionNode.toLatin1()),
             failed.err.constData());

    const ExitResult second = run({QStringLiteral("use"), openNode});
    QVERIFY2(second.code == 0, second.err.constData());
    QCOMPARE(put("c").code, 0);
    QCOMPARE(production.rest(0).value("k"), QByteArray("\"a\""));
    QCOMPARE(open.rest(0).value("k"), QByteArray("\"c\""));
    // A wrong name of a file is not ignored.
    const ExitResult mistyped =
        run({QStringLiteral("use"), openNode, QStringLiteral("--access-file"),
             QStringLiteral("none.secret")});
    QVERIFY2(mistyped.code == 2 && mistyped.err.contains("none.secret"), mistyped.err.constData());
    // --node names the cluster too.
    QCOMPARE(run({QStringLiteral("use"), QStringLiteral("--clear")}).code, 0);
    const ExitResult named = run({QStringLiteral("use"), QStringLiteral("--node"), openNode});
    QVERIFY2(named.out.startsWith("From now on, commands ask " + openNode.toLatin1()),
             named.err.constData());
    // The secret is not saved with the new addresses.
    const ExitResult back = run({QStringLiteral("use"), productionNode});
    QVERIFY2(back.code == 4 && back.err.contains("secret"), back.err.constData());
}

void TestClusterSecret::accessFileWorksWithCurlAndFromPipe()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("k", "1"));
    const QString secret = save("secret", test::kTestSecret);
    const QString node = QString::fromLatin1(cluster.node(0).address().toString());
    QCOMPARE(test::runClient({QStringLiteral("token"), QStringLiteral("a.access"),
                              QStringLiteral("--write-all"), QStringLiteral("--node"), node,
                              QStringLiteral("--access-file"), secret},
                             m_directory.path())
                 .code,
             0);
    QProcess curl;
    curl.setWorkingDirectory(m_directory.path());
    curl.start(QStringLiteral("curl"),
               {QStringLiteral("-sS"), QStringLiteral("--cacert"), QStringLiteral("a.access"),
                QStringLiteral("-H"), QStringLiteral("@a.access"),
                QStringLiteral("https://%1/key/k").arg(node)});
    QVERIFY(curl.waitForFinished());
    QCOMPARE(curl.readAllStandardOutput(), QByteArray(R"({"value":1})"));
    QCOMPARE(curl.readAllStandardError(), QByteArray());
#ifndef Q_OS_WIN
    // A password manager gives the file through a pipe, which can be read only once.
    QFile access(m_directory.filePath(QStringLiteral("a.access")));
    QVERIFY(access.open(QIODevice::ReadOnly));
    const auto piped =
        test::startClient(QStringLiteral("get k --access-file /dev/stdin").split(QLatin1Char(' ')),
                          m_directory.path());
    piped->write(access.readAll());
    piped->closeWriteChannel();
    QVERIFY(piped->waitForFinished());
    QCOMPARE(piped->readAllStandardOutput(), QByteArray("1"));
#endif
}

void TestClusterSecret::nodeWithOtherSecretCannotJoin_data()
{
    QTest::addColumn<bool>("isInsideProtected");
    QTest::addColumn<bool>("isOutsideProtected");
    QTest::addColumn<QByteArray>("reason"); ///< In the log and the status of the refused node.
    QTest::newRow("wrong secret") << true << true << QByteArray("another cluster secret");
    QTest::newRow("missing secret") << true << false << QByteArray("requires a cluster secret");
    QTest::newRow("cluster without a secret")
        << false << true << QByteArray("has no cluster secret");
}

void TestClusterSecret::nodeWithOtherSecretCannotJoin()
{
    QFETCH(const bool, isInsideProtected);
    QFETCH(const bool, isOutsideProtected);
    QFETCH(const QByteArray, reason);
    Cluster cluster(3);
    if (isInsideProtected) {
        cluster.node(0).protect();
        cluster.node(1).protect();
    }
    QVERIFY(cluster.node(0).start());
    QVERIFY(cluster.node(1).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForMembers({0, 1}));
    QCOMPARE(cluster.rest(0).put("/key/k?w=all", R"({"value":1})").status, 200);
    QStringList status{QStringLiteral("status"), QStringLiteral("--node"),
                       QString::fromLatin1(cluster.node(2).address().toString())};
    if (isOutsideProtected) {
        const QString other = m_directory.filePath(QStringLiteral("foreign"));
        QFile::remove(other);
        QCOMPARE(test::runClient({QStringLiteral("secret"), other}, m_directory.path()).code, 0);
        cluster.node(2).setOptions({QStringLiteral("--cluster-secret-file"), other});
        status << QStringLiteral("--access-file") << other;
    }
    QVERIFY(cluster.node(2).start({cluster.node(0).address().toString()}));
    QVERIFY2(test::waitUntil([&] { return cluster.node(2).log().contains(reason); }, 30'000),
             cluster.node(2).log().constData());
    QVERIFY(test::waitUntil(
        [&] { return test::runClient(status, m_directory.path()).out.contains(reason); }, 30'000));
    // The cluster must ignore the node: w=all does not wait for it.
    QCOMPARE(cluster.rest(1).put("/key/k?w=all", R"({"value":2})").status, 200);
    QVERIFY(
        !cluster.rest(0).get("/v1/cluster").body.contains(cluster.node(2).address().toString()));
}

void TestClusterSecret::tokenIsLimited()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("a/1", "1"));
    QVERIFY(cluster.rest(0).putValue("b", "1"));
    const QString node = QString::fromLatin1(cluster.node(0).address().toString());
    const auto run = [&](const QByteArray &line, const QString &access) {
        QStringList arguments = QString::fromLatin1(line).split(QLatin1Char(' '));
        arguments << QStringLiteral("--access-file") << access << QStringLiteral("--node") << node;
        return test::runClient(arguments, m_directory.path());
    };
    const QString secret = save("secret", test::kTestSecret);
    const QString token = m_directory.filePath(QStringLiteral("limited.access"));
    const ExitResult made = run("token limited.access --read a/ --write a/w/", secret);
    QVERIFY2(made.code == 0, made.err.constData());
    QVERIFY(made.err.contains("on other machines, use it with --node")); // It has the loopback.
    QCOMPARE(run("get a/1", token).out, QByteArray("1"));
    QCOMPARE(run("list", token).out, QByteArray("a/1\n")); // Only keys that the token allows.
    QCOMPARE(run("replicas a/1", token).code, 0);
    QCOMPARE(run("put a/w/1 x", token).code, 0);
    QCOMPARE(run("delete --prefix a/w/ --yes", token).code, 0);
    for (const char *forbidden :
         {"get b", "put a/1 x", "delete a/1", "list b", "backup x.db", "replicas b"}) {
        const ExitResult refused = run(forbidden, token);
        QVERIFY2(
            refused.code == 4,
            (forbidden + (' ' + QByteArray::number(refused.code)) + ' ' + refused.err).constData());
    }
    // A token cannot create other tokens. A new token never overwrites a file.
    QCOMPARE(run("token b.access --read a/", token).code, 2);
    QCOMPARE(run("token secret --read a/", secret).code, 3);
    QCOMPARE(run("token limited.access --read a/", secret).code, 3);
    QCOMPARE(run("get b", secret).out, QByteArray("1"));

    // A token gets only the rights that are named. An empty prefix comes from an unset variable.
    for (const char *rights : {"", " --expires 1h", " --write=", " --unlimited --read a/"}) {
        QCOMPARE(run("token new.access" + QByteArray(rights), secret).code, 2);
        QVERIFY(!QFile::exists(m_directory.filePath(QStringLiteral("new.access"))));
    }
    QCOMPARE(run("token keys.access --write-all --monitor", secret).code, 0);
    QVERIFY(run("compact", QStringLiteral("keys.access")).err.contains("--unlimited"));
    QCOMPARE(run("token admin.access --unlimited", secret).code, 0);
    QCOMPARE(run("compact", QStringLiteral("admin.access")).code, 0);
}

void TestClusterSecret::accessFileNamesTheNodes()
{
    Cluster cluster(2);
    cluster.node(0).protect();
    cluster.node(1).protect();
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("k", "1"));
    const auto run = [&](const QByteArray &line) {
        return test::runClient(QString::fromLatin1(line).split(QLatin1Char(' ')),
                               m_directory.path());
    };
    save("secret", test::kTestSecret);
    const ExitResult made = run("token all.access --read-all --access-file secret --node " +
                                cluster.node(0).address().toString());
    QVERIFY2(made.code == 0, made.err.constData());
    QCOMPARE(run("get k --access-file all.access").out, "1");
    cluster.node(0).killHard(); // The file has the addresses of both nodes.
    QCOMPARE(run("get k --access-file all.access").out, "1");
    QCOMPARE(run("use --access-file all.access").code, 0);
    QCOMPARE(run("get k").out, "1");
    QCOMPARE(run("use --clear").code, 0);
}

void TestClusterSecret::cutOffNodeDoubtsThatTokenHasExpired()
{
    Cluster cluster(2);
    cluster.node(0).protect();
    cluster.node(1).protect();
    QVERIFY(cluster.start());
    const auto file = client::readAccessFile(save("secret", test::kTestSecret));
    QVERIFY(file);
    const auto statusWith = [&](quint64 id, const QByteArray &damage = {}) {
        security::Rights rights;
        rights.id = id;
        rights.untilSeconds = 1;
        const QByteArray token = security::issueToken(file->secrets.front(), rights) + damage;
        return RestProbe(cluster.node(0).address(), token).get("/version").status;
    };
    QCOMPARE(
        cluster.rest(0).begin("POST", "/v1/admin/revoke?token=0000000000000002").finish().status,
        200);
    QCOMPARE(statusWith(1), 401);
    cluster.node(1).killHard();
    QTRY_COMPARE_WITH_TIMEOUT(statusWith(1), 503, 60'000);
    QCOMPARE(statusWith(1, "x"), 401);
    QCOMPARE(statusWith(2), 401);
    // The log names only the first refusal of a minute, so begin again.
    cluster.node(0).killHard();
    QVERIFY(cluster.node(0).start());
    QCOMPARE(statusWith(1), 503);
    QTRY_VERIFY_WITH_TIMEOUT(cluster.node(0).log().contains("was refused: 503"), 60'000);
}

/// The node has run alone, so it joins with an empty data file.
void TestClusterSecret::joiningNodeBringsItsRevokedTokens()
{
    Cluster cluster(2);
    for (const int node : {0, 1}) {
        cluster.node(node).protect();
        QVERIFY(cluster.node(node).start() && cluster.waitForMembers({node}));
    }
    QCOMPARE(runAt(cluster.node(1), "token alone.access --unlimited").code, 0);
    QCOMPARE(runAt(cluster.node(1), "revoke alone.access").code, 0);
    QFile file(m_directory.filePath(QStringLiteral("alone.access")));
    QVERIFY(file.open(QIODevice::ReadOnly));
    const RestProbe revoked(cluster.node(0).address(), file.readLine().trimmed().split(' ').last());
    QCOMPARE(revoked.get("/v1/keys").status, 200);

    QCOMPARE(cluster.node(1).terminate(), 0);
    QVERIFY(cluster.node(1).start({cluster.node(0).address().toString()}));
    QVERIFY(cluster.waitForAll());
    QTRY_COMPARE_WITH_TIMEOUT(revoked.get("/v1/keys").status, 401, 30'000);
}

void TestClusterSecret::revokedTokenIsRefused()
{
    Cluster cluster(2);
    cluster.node(0).protect();
    cluster.node(1).protect();
    QVERIFY(cluster.start());
    const QString secret = save("secret", test::kTestSecret);
    const auto run = [&](const QStringList &arguments) {
        const QString node = QString::fromLatin1(cluster.node(0).address().toString());
        return test::runClient(arguments + QStringList{QStringLiteral("--access-file"), secret,
                                                       QStringLiteral("--node"), node},
                               m_directory.path());
    };
    const auto tokenIn = [&](const char *name) {
        QFile file(m_directory.filePath(QLatin1String(name)));
        return file.open(QIODevice::ReadOnly) ? file.readLine().trimmed().split(' ').last()
                                              : QByteArray();
    };
    QCOMPARE(run(QProcess::splitCommand(u"token lost.access --unlimited")).code, 0);
    QCOMPARE(run(QProcess::splitCommand(u"token kept.access --unlimited")).code, 0);
    const RestProbe lost(cluster.node(1).address(), tokenIn("lost.access"));
    const RestProbe kept(cluster.node(1).address(), tokenIn("kept.access"));
    QCOMPARE(lost.get("/v1/keys").status, 200);
    test::Response lostWatch = lost.begin("GET", "/v1/watch");
    test::Response keptWatch = kept.begin("GET", "/v1/watch");
    QVERIFY(test::waitUntil([&] { return lostWatch.hasBegun() && keptWatch.hasBegun(); }, 10'000));

    const ExitResult revoked = run({QStringLiteral("revoke"), QStringLiteral("lost.access")});
    QVERIFY2(revoked.code == 0 && revoked.out.contains("on 2 nodes"), revoked.err.constData());
    QVERIFY(!revoked.err.contains("warning"));
    QCOMPARE(lost.get("/v1/keys").status, 401);
    QCOMPARE(kept.get("/v1/keys").status, 200);
    QVERIFY(test::waitUntil([&] { return lostWatch.isOver(); }, 10'000));
    QVERIFY(!keptWatch.isOver());

    cluster.node(1).killHard();
    // Revoke this token by its id, as if its file was lost.
    const QByteArray id =
        run(QProcess::splitCommand(u"token other.access --unlimited")).out.split(' ')[2];
    const ExitResult half = run({QStringLiteral("revoke"), QString::fromLatin1(id)});
    QVERIFY2(half.code == 0 && half.err.contains(cluster.node(1).address().toString()),
             half.err.constData());
    QVERIFY(half.err.contains("cannot tell whether this id is right"));
    QVERIFY(cluster.node(1).restart());
    QVERIFY(cluster.waitForAll());
    QCOMPARE(lost.get("/v1/keys").status, 401);
    QCOMPARE(RestProbe(cluster.node(1).address(), tokenIn("other.access")).get("/").status, 401);
    QCOMPARE(run({QStringLiteral("revoke")}).out.count('\n'), 2);
    QCOMPARE(run({QStringLiteral("revoke"), QStringLiteral("no such file")}).code, 2);
    QCOMPARE(run({QStringLiteral("revoke"), QStringLiteral("secret")}).code, 2);

    // A token that seems to have expired is revoked too, because a clock can be wrong.
    QCOMPARE(run(QProcess::splitCommand(u"token old.access --read-all --expires 1s")).code, 0);
    const RestProbe old(cluster.node(0).address(), tokenIn("old.access"));
    QVERIFY(test::waitUntil([&] { return old.get("/").status == 401; }, 30'000));
    QCOMPARE(run({QStringLiteral("revoke"), QStringLiteral("old.access")}).code, 0);
    QCOMPARE(run({QStringLiteral("revoke")}).out.count('\n'), 3);
}

void TestClusterSecret::revocationWithoutDiskHasWarning()
{
    Cluster cluster(2);
    cluster.node(0).setOptions({QStringLiteral("--durability=memory")});
    cluster.node(0).protect();
    cluster.node(1).protect();
    QVERIFY(cluster.start());
    const ExitResult stored = runAt(cluster.node(0), "revoke 0000000000000001");
    QVERIFY2(stored.code == 0 && !stored.err.contains("warning"), stored.err.constData());
    cluster.node(1).killHard();
    const ExitResult unstored = runAt(cluster.node(0), "revoke 0000000000000002");
    QVERIFY2(unstored.err.contains("--durability memory"), unstored.err.constData());
}

void TestClusterSecret::forbiddenLineOfBatchIsAudited()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    const QByteArray id =
        runAt(cluster.node(0), "token batch.access --read a/").out.split(' ').value(2);
    QFile file(m_directory.filePath(QStringLiteral("batch.access")));
    QVERIFY(file.open(QIODevice::ReadOnly));
    const RestProbe limited(cluster.node(0).address(), file.readLine().trimmed().split(' ').last());
    QCOMPARE(limited.batch(R"({"op":"get","key":"b"})").status, 200);
    QVERIFY(test::waitUntil(
        [&] { return cluster.node(0).log().contains(id + " (batch) was refused: 403"); }, 60'000));
}

void TestClusterSecret::clientWithoutTokenLearnsNoClusterId()
{
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    const QByteArray id =
        cluster.rest(0).get("/v1/cluster").object()[u"cluster_id"].toString().toLatin1();
    const auto ask = [](const RestProbe &probe) {
        return probe.begin("GET", "/livez", {}, "DynaKV-Cluster: 0000000000000001\r\n").finish();
    };
    const test::HttpResult refusal = ask(RestProbe(cluster.node(0).address(), "no-token"));
    QCOMPARE(refusal.status, 421);
    QVERIFY2(!refusal.body.contains(id), refusal.body.constData());
}

/// Follows the steps in docs/security.md. Nodes and clients get a new file one after the other, so
/// each file must work together with the previous one.
void TestClusterSecret::secretChangesWithoutPause()
{
    const QString next = m_directory.filePath(QStringLiteral("next"));
    QCOMPARE(test::runClient({QStringLiteral("secret"), next}, m_directory.path()).code, 0);
    QFile file(next);
    QVERIFY(file.open(QIODevice::ReadOnly));
    const QByteArray newSecret = file.readAll();
    const QByteArray oldSecret = QByteArray(test::kTestSecret) + '\n';
    const QList<QByteArray> steps{oldSecret, oldSecret + newSecret, newSecret + oldSecret,
                                  newSecret};

    Cluster cluster(2);
    cluster.node(0).protect();
    cluster.node(1).protect();
    const QString clientFile = save("clients", steps.first());
    int writes = 0;
    const auto write = [&](int node) {
        return test::runClient({QStringLiteral("put"), QStringLiteral("k"),
                                QString::number(++writes), QStringLiteral("--write-replicas"),
                                QStringLiteral("all"), QStringLiteral("--node"),
                                QString::fromLatin1(cluster.node(node).address().toString()),
                                QStringLiteral("--access-file"), clientFile},
                               m_directory.path());
    };
    QVERIFY(cluster.start());
    for (qsizetype step = 1; step < steps.size(); ++step) {
        for (int node = 0; node < 2; ++node) {
            cluster.node(node).protect(steps[step]);
            QCOMPARE(cluster.node(node).terminate(), 0);
            QVERIFY(cluster.node(node).restart());
            // Each write has to reach both nodes.
            for (int asked = 0; asked < 2; ++asked) {
                const ExitResult written = write(asked);
                QVERIFY2(written.code == 0, written.err.constData());
            }
        }
        save("clients", steps[step]);
        QCOMPARE(write(0).code, 0);
    }
    save("clients", steps.first());
    QCOMPARE(write(0).code, 7); // Nothing accepts the old secret now.
}

void TestClusterSecret::invalidSecretFilePreventsStart()
{
    const auto start = [this](const QString &secret) {
        return test::runDaemon({QString::fromLatin1(test::freeAddress().toString()),
                                QStringLiteral("--cluster-secret-file"), secret},
                               m_directory.path());
    };
    const ExitResult phrase = start(save("phrase", "the secret of this cluster"));
    QVERIFY2(phrase.code == 78 && phrase.err.contains("dynakv secret"), phrase.err.constData());
    // A node that was protected must never serve its data without protection.
    Cluster cluster(1);
    cluster.node(0).protect();
    QVERIFY(cluster.start());
    cluster.node(0).killHard();
    const ExitResult open =
        test::runDaemon({QString::fromLatin1(cluster.node(0).address().toString()),
                         QStringLiteral("--data-dir"), cluster.node(0).dataDirectory()},
                        m_directory.path());
    QVERIFY2(open.code == 78 && open.err.contains("--cluster-secret-file"), open.err.constData());

    const ExitResult absent = start(QStringLiteral("/nonexistent/secret"));
    QVERIFY2(absent.code == 78 && absent.err.contains("/nonexistent/secret"),
             absent.err.constData());
}

QTEST_GUILESS_MAIN(TestClusterSecret)
#include "tst_cluster_secret.moc"
