// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QFileInfo>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using test::Cluster;

/// Tests the first steps of a new user, with three real daemons in one working directory.
class TestQuickStart : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase();
    void eachNodeHasItsOwnDataDirectory();
    void exampleCommandsWork();
    void writesAreReadableOnAllNodes();
    void listingsAreEqualOnAllNodes();
    void healthCommandReportsReadiness();
    void membersCommandListsMembers();
    void dataSurvivesSigterm();
    void cleanup();

private:
    std::unique_ptr<Cluster> m_cluster;
    bool m_hasFailed = false;
};

void TestQuickStart::initTestCase()
{
    m_cluster = std::make_unique<Cluster>(3);
    QVERIFY(m_cluster->start());
}

void TestQuickStart::cleanup()
{
    // All steps use the same cluster. Print its logs after the first step that fails.
    if (QTest::currentTestFailed() && !std::exchange(m_hasFailed, true))
        m_cluster.reset();
}

void TestQuickStart::eachNodeHasItsOwnDataDirectory()
{
    for (int i = 0; i < 3; ++i) {
        const QString file = m_cluster->node(i).dataDirectory() + QStringLiteral("/storage.db");
        QVERIFY2(QFileInfo::exists(file), qPrintable(file));
        // Only the user of the daemon may read the data.
        const auto others =
            QFile::ReadGroup | QFile::WriteGroup | QFile::ReadOther | QFile::WriteOther;
        QVERIFY(!(QFile::permissions(file) & others));
    }
}

void TestQuickStart::exampleCommandsWork()
{
    const auto put = m_cluster->rest(0).put("/key/mykey", R"({"value":"mydata"})");
    QCOMPARE(put.status, 200);
    const QJsonObject receipt = QJsonDocument::fromJson(put.body).object();
    QCOMPARE(receipt.value(QLatin1String("key")).toString(), QStringLiteral("mykey"));
    QVERIFY(!receipt.value(QLatin1String("version")).toString().isEmpty());

    QVERIFY(m_cluster->waitForValue("mykey", R"("mydata")"));
    const auto get = m_cluster->rest(2).get("/key/mykey");
    QCOMPARE(get.status, 200);
    QCOMPARE(QJsonDocument::fromJson(get.body).object(),
             (QJsonObject{{QStringLiteral("value"), QStringLiteral("mydata")}}));

    QCOMPARE(m_cluster->rest(1).members().size(), 3);

    const auto del = m_cluster->rest(1).del("/key/mykey");
    QCOMPARE(del.status, 200);
    QCOMPARE(QJsonDocument::fromJson(del.body).object().value(QLatin1String("existed")).toBool(),
             true);
    QVERIFY(m_cluster->waitForValue("mykey", {}));
}

void TestQuickStart::writesAreReadableOnAllNodes()
{
    for (int i = 0; i < 60; ++i) {
        const QByteArray number = QByteArray::number(i);
        QVERIFY(m_cluster->rest(i % 3).putValue("any-" + number, number));
    }
    for (int i = 0; i < 60; ++i) {
        const QByteArray number = QByteArray::number(i);
        QVERIFY2(m_cluster->waitForValue("any-" + number, number), number.constData());
    }
}

void TestQuickStart::listingsAreEqualOnAllNodes()
{
    const auto first = m_cluster->rest(0).get("/v1/keys?prefix=any-&limit=1000");
    QCOMPARE(first.status, 200);
    QCOMPARE(first.body.count(R"("key")"), 60);
    for (int i = 1; i < 3; ++i)
        QCOMPARE(m_cluster->rest(i).get("/v1/keys?prefix=any-&limit=1000").body.count(R"("key")"),
                 60);
}

void TestQuickStart::healthCommandReportsReadiness()
{
    const QString address = QString::fromLatin1(m_cluster->node(0).address().toString());
    const test::ExitResult ready =
        test::runClient({QStringLiteral("health"), address}, m_cluster->directory());
    QCOMPARE(ready.code, 0);
    QCOMPARE(ready.out, m_cluster->node(0).address().toString() + " is ready\n");

    const QString nobody = QString::fromLatin1(test::freeAddress().toString());
    const test::ExitResult none =
        test::runClient({QStringLiteral("health"), nobody}, m_cluster->directory());
    QCOMPARE(none.code, 7);
    QCOMPARE(none.err.count('\n'), 1);
    QVERIFY2(none.err.contains(nobody.toLatin1()), none.err.constData());
}

void TestQuickStart::membersCommandListsMembers()
{
    const QMap<QString, QString> environment{
        {QStringLiteral("DYNAKV_LISTEN"),
         QString::fromLatin1(m_cluster->node(1).address().toString())}};
    const test::ExitResult table =
        test::runClient({QStringLiteral("members")}, m_cluster->directory(), environment);
    QCOMPARE(table.code, 0);
    for (int i = 0; i < 3; ++i)
        QVERIFY2(table.out.contains(m_cluster->node(i).address().toString()),
                 table.out.constData());
    QCOMPARE(table.out.count(" alive "), 3);

    const test::ExitResult json = test::runClient(
        {QStringLiteral("members"), QStringLiteral("--json")}, m_cluster->directory(), environment);
    QCOMPARE(json.code, 0);
    QVERIFY(QJsonDocument::fromJson(json.out).object().contains(QLatin1String("members")));
}

void TestQuickStart::dataSurvivesSigterm()
{
    for (int i = 0; i < 3; ++i)
        QCOMPARE(m_cluster->node(i).terminate(), 0);
    for (int i = 0; i < 3; ++i)
        QVERIFY(m_cluster->node(i).restart());
    QVERIFY(m_cluster->waitForAll());
    for (int i = 0; i < 60; ++i) {
        const QByteArray number = QByteArray::number(i);
        QCOMPARE(m_cluster->rest(i % 3).value("any-" + number), number);
    }
    QVERIFY(m_cluster->waitForValue("mykey", {}));
}

QTEST_GUILESS_MAIN(TestQuickStart)
#include "tst_quick_start.moc"
