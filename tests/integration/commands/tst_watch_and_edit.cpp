// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/support/fake_node_runs.h"
#include "tests/support/cluster_fixture.h"

#include <QTest>
#include <QTimer>

using namespace dynakv;
using test::ExitResult;
using test::nodeResponse;
using test::nodeWith;
using test::runWithFakes;

/// Tests `dynakv watch` and `dynakv edit`.
class TestWatchAndEdit : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { QVERIFY(m_cluster.start()); }
    void editKeepsTextAndExpiry();
    void emptyVisualCountsAsUnset();
    void watchLeavesNodeThatLacksChanges_data();
    void watchLeavesNodeThatLacksChanges();
    void watchGoesOnAtAnotherMember();
    void silentWatchBeginsAgain();
    void watchEndsWhenAnotherMemberRefusesTheToken();

private:
    /// Edits the key `edited` with the variables \a environment.
    ExitResult editWith(QMap<QString, QString> environment)
    {
        environment[QStringLiteral("TMPDIR")] = m_cluster.directory();
        return test::runClient({QStringLiteral("edit"), QStringLiteral("edited"),
                                QStringLiteral("--node"),
                                QString::number(m_cluster.node(0).address().port)},
                               m_cluster.directory(), environment, 60'000);
    }

    test::Cluster m_cluster{1};
};

void TestWatchAndEdit::editKeepsTextAndExpiry()
{
#ifndef Q_OS_UNIX
    QSKIP("needs a POSIX shell");
#endif
    const auto edit = [this](const QString &script) {
        return editWith({{QStringLiteral("VISUAL"), QStringLiteral("f() { %1; }; f").arg(script)}});
    };
    QCOMPARE(m_cluster.rest(0).put("/key/edited?ttl=3600", R"({"value":"old"})").status, 200);
    QVERIFY(!edit(QStringLiteral("false")).err.contains("your text is in"));
    QVERIFY(edit(QStringLiteral("echo work >\"$1\"; false")).err.contains("your text is in"));
    // Ctrl-C reaches `dynakv` and the shell too.
    QVERIFY(edit(QStringLiteral("kill -INT $PPID $$; echo new >\"$1\"")).out.contains("stored"));
    QVERIFY(m_cluster.rest(0).get("/key/edited?meta&r=quorum").body.contains("expires_at"));
    QCOMPARE(m_cluster.rest(0).put("/key/edited?ttl=keep", R"({"value":1})").status,
             400); // No If-Match.
}

void TestWatchAndEdit::emptyVisualCountsAsUnset()
{
#ifndef Q_OS_UNIX
    QSKIP("needs a POSIX shell");
#endif
    // This PATH has no vi, which would wait for input.
    const ExitResult result = editWith({{QStringLiteral("VISUAL"), QStringLiteral("")},
                                        {QStringLiteral("EDITOR"), QStringLiteral("echo other >")},
                                        {QStringLiteral("PATH"), m_cluster.directory()}});
    QVERIFY2(result.out.contains("stored"), result.err.constData());
}

void TestWatchAndEdit::watchLeavesNodeThatLacksChanges_data()
{
    QTest::addColumn<QByteArray>("problem");
    QTest::newRow("cut off") << QByteArray("no_majority");
    QTest::newRow("behind") << QByteArray("behind");
}

void TestWatchAndEdit::watchLeavesNodeThatLacksChanges()
{
    QFETCH(const QByteArray, problem);
    const test::FakeNode lacking(
        nodeWith({.state = "ready", .members = {{.isSelf = true, .problems = {{problem}}}}}));
    const test::FakeNode healthy(
        nodeWith({.state = "ready"}, "event: put\nid: 1\ndata: {\"key\":\"news\"}\n\n"));
    const ExitResult result =
        runWithFakes("watch --count 1 --node " + lacking.endpoint().toString() + ',' +
                         healthy.endpoint().toString(),
                     m_cluster.directory());
    QVERIFY2(result.code == 0 && result.out.endsWith("news\n"), result.err.constData());
}

void TestWatchAndEdit::watchGoesOnAtAnotherMember()
{
    test::Cluster cluster(2);
    QVERIFY(cluster.start());
    QVERIFY(cluster.rest(0).putValue("earlier?w=all", "1"));
    const auto watch =
        test::startClient({QStringLiteral("watch"), QStringLiteral("--node"),
                           QString::fromLatin1(cluster.node(0).address().toString())},
                          cluster.directory());
    QByteArray printed;
    const auto shows = [&](const QByteArray &key) {
        cluster.rest(1).putValue(key, "1");
        printed += watch->readAllStandardOutput();
        return printed.contains(key);
    };
    QVERIFY(test::waitUntil([&] { return shows("before"); }, 60'000));
    cluster.node(0).killHard();
    QVERIFY(test::waitUntil([&] { return shows("after"); }, 60'000));
    QVERIFY2(!printed.contains("earlier"), printed.constData());
}

/// After a change of address, the old stream stays open and silent.
void TestWatchAndEdit::silentWatchBeginsAgain()
{
    int streams = 0;
    int checks = 0;
    const test::FakeNode node([&](const test::FakeRequest &request) {
        ++(request.target == "/v1/cluster" ? checks : streams);
        const QByteArray name = streams == 1 ? "bookmark" : "put";
        return nodeWith({.state = "ready"}, "event: " + name + "\nid: 1\ndata: {}\n\n")(request);
    });
    const ExitResult result =
        runWithFakes("watch --count 1 --node " + node.endpoint().toString(), m_cluster.directory());
    // Usually it takes four checks. With the time-out of other streams, it would take fourteen.
    QVERIFY2(result.code == 0 && checks <= 9, result.err.constData());
}

void TestWatchAndEdit::watchEndsWhenAnotherMemberRefusesTheToken()
{
    int streams = 0;
    const test::FakeNode member([&streams](const test::FakeRequest &request) {
        if (request.target == "/v1/cluster")
            return nodeWith({.state = "ready"})(request);
        return ++streams == 1 ? nodeResponse(200, "event: bookmark\nid: 1\ndata: {}\n\n")
                              : nodeResponse(401, "{}");
    });
    const auto listing =
        nodeWith({.state = "ready",
                  .members = {{.address = member.endpoint().toString(), .state = "alive"}}});
    bool isFirst = true;
    const test::FakeNode named([&](const test::FakeRequest &request) {
        return std::exchange(isFirst, false) ? listing(request) : nodeResponse(503, "{}");
    });
    const ExitResult result =
        runWithFakes("watch --node " + named.endpoint().toString(), m_cluster.directory());
    QVERIFY2(result.code > 0 && streams == 2, result.err.constData());
}

QTEST_GUILESS_MAIN(TestWatchAndEdit)
#include "tst_watch_and_edit.moc"
