// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/connections.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/key_document.h"
#include "tests/gui/support/soon.h"
#include "tests/shared/client/fake_cluster.h"

#include <QSettings>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv::admin;
using namespace dynakv::test;
using State = Session::State;

class SessionTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void init();
    void cleanup();

    void memberStatesAreUpdated();
    void failedFirstRequestEndsConnecting();
    void failedNodeIsReplacedByAnother();
    void timeIsThatOfCluster();
    void nodeThatMissesWritesIsLeftUnlessChosen();
    void reconnectsAfterAllNodesFailed();
    void disconnectingDropsTheClient();

    void keyIsReadSavedAndDeleted();
    void deletionDoesNotTrustStaleRead_data();
    void deletionDoesNotTrustStaleRead();
    void saveIsOneConditionalRequest();
    void saveFindsConflicts_data();
    void saveFindsConflicts();
    void nothingIsSavedWithoutCheck();
    void saveKeepsExpiry();
    void watchFollowsChosenNode();
    void unknownOutcomeIsSettledByMajority();
    void overwriteKeepsStoredExpiry();
    void missingKeyIsReportedAsGone();
    void failedSaveKeepsReadValue();
    void answerForPreviousKeyIsIgnored();

    void accessFileBelongsToItsNodes();
    void savedConnectionsAreLimitedAndLatestFirst();
    void clusterIsRecognisedThroughAnyNode();

private:
    void connectToCluster();
    /// Stores \a value under `k`, connects, and opens the key as m_document.
    void openWith(const dynakv::client::Value &value);

    QTemporaryDir m_settings;
    std::unique_ptr<FakeCluster> m_cluster;
    std::unique_ptr<Session> m_session;
    std::unique_ptr<KeyDocument> m_document;
};

void SessionTest::initTestCase()
{
    QSettings::setPath(QSettings::NativeFormat, QSettings::UserScope, m_settings.path());
    QCoreApplication::setOrganizationName(QStringLiteral("DynaKV"));
    QCoreApplication::setApplicationName(QStringLiteral("tst_session"));
}

void SessionTest::init()
{
    m_cluster = std::make_unique<FakeCluster>(3);
    m_session = std::make_unique<Session>();
    m_session->setPollIntervalMs(20);
}

void SessionTest::cleanup()
{
    m_document.reset();
    m_session.reset();
    m_cluster.reset();
}

void SessionTest::connectToCluster()
{
    m_session->connectTo(m_cluster->endpoint(0));
    COMPARE_SOON(m_session->state(), State::Connected);
}

void SessionTest::openWith(const dynakv::client::Value &value)
{
    m_cluster->put("k", value);
    connectToCluster();
    m_document = std::make_unique<KeyDocument>(*m_session);
    m_document->open("k");
    COMPARE_SOON(m_document->state(), KeyDocument::State::Ready);
}

void SessionTest::memberStatesAreUpdated()
{
    connectToCluster();
    QCOMPARE(m_session->status().members.size(), std::size_t{3});
    m_cluster->setState(2, "suspect");
    COMPARE_SOON(m_session->status().members[2].state, QByteArray("suspect"));
}

void SessionTest::failedFirstRequestEndsConnecting()
{
    m_cluster->kill(0);
    QSignalSpy failed(m_session.get(), &Session::connectFailed);
    m_session->connectTo(m_cluster->endpoint(0));
    QCOMPARE(m_session->state(), State::Connecting);
    COMPARE_SOON(failed.size(), 1);
    QCOMPARE(m_session->state(), State::Idle);
    QVERIFY(failed[0][0].toString().contains(QLatin1String("refused")));
}

void SessionTest::failedNodeIsReplacedByAnother()
{
    connectToCluster();
    QSignalSpy changed(m_session.get(), &Session::nodeChanged);
    QSignalSpy states(m_session.get(), &Session::stateChanged);
    m_cluster->kill(0);
    COMPARE_SOON(changed.size(), 1);
    COMPARE_SOON(m_session->status().members[0].state, QByteArray("down"));
    QVERIFY(states.isEmpty());
}

void SessionTest::reconnectsAfterAllNodesFailed()
{
    connectToCluster();
    for (int i = 0; i < 3; ++i)
        m_cluster->kill(i);
    COMPARE_SOON(m_session->state(), State::Unreachable);
    QCOMPARE(m_session->status().members.size(), std::size_t{3}); // The last status is kept.
    m_cluster->revive(2);
    COMPARE_SOON(m_session->state(), State::Connected);
    QCOMPARE(m_session->nodeInUse(), m_cluster->endpoint(2));
}

void SessionTest::disconnectingDropsTheClient()
{
    connectToCluster();
    m_session->disconnectFromCluster();
    QCOMPARE(m_session->state(), State::Idle);
    QVERIFY(!m_session->client());
}

void SessionTest::keyIsReadSavedAndDeleted()
{
    openWith({"1"});
    KeyDocument &document = *m_document;
    QCOMPARE(document.value().bytes, QByteArray("1"));
    QSignalSpy saved(&document, &KeyDocument::saved);
    document.save({"2", false, {}, {}});
    COMPARE_SOON(saved.size(), 1);
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("2"));
    QCOMPARE(document.value().version, m_cluster->find("k")->version);
    document.save({"3", false, {}, {}}); // The document's own last save is no conflict.
    COMPARE_SOON(saved.size(), 2);
    QSignalSpy removed(&document, &KeyDocument::removed);
    document.remove();
    COMPARE_SOON(removed.size(), 1);
    QVERIFY(!m_cluster->find("k"));
    QVERIFY(!document.isOpen());
}

void SessionTest::deletionDoesNotTrustStaleRead_data()
{
    QTest::addColumn<QByteArray>("staleKey");
    QTest::newRow("an old value") << QByteArray("k");
    QTest::newRow("no value") << QByteArray("other");
}

void SessionTest::deletionDoesNotTrustStaleRead()
{
    QFETCH(const QByteArray, staleKey);
    openWith({"2"});
    m_cluster->setStaleReads({{staleKey, {"1", false, {}, "0"}}});
    QByteArray forUndo;
    connect(m_document.get(), &KeyDocument::changed, this,
            [&](const KeyDocument::Change &change) { forUndo = change.before.bytes; });
    m_document->remove();
    VERIFY_SOON(!m_document->isOpen());
    QVERIFY(!m_cluster->find("k"));
    QCOMPARE(forUndo, "2");
}

/// Between two requests, another client could write the key.
void SessionTest::saveIsOneConditionalRequest()
{
    openWith({"1"});
    KeyDocument &document = *m_document;
    const QByteArray read = document.value().version;
    m_cluster->node(0).forgetSeen();
    QSignalSpy saved(&document, &KeyDocument::saved);
    document.save({"2", false, {}, {}});
    COMPARE_SOON(saved.size(), 1);
    std::vector<FakeRequest> keyRequests;
    for (const FakeRequest &request : m_cluster->node(0).seen())
        if (request.target.startsWith("/key/k"))
            keyRequests.push_back(request);
    QCOMPARE(keyRequests.size(), std::size_t{1});
    QCOMPARE(keyRequests[0].method, QByteArray("PUT"));
    QCOMPARE(keyRequests[0].headers.value("if-match"), '"' + read + '"');
}

void SessionTest::saveFindsConflicts_data()
{
    QTest::addColumn<FakeCluster::Home>("home");
    QTest::addColumn<QByteArray>("stored"); ///< What is stored before the save; empty if deleted.
    QTest::addColumn<bool>("isOlder"); ///< The node that judges lags behind the one that was read.
    QTest::addColumn<int>("conflict"); ///< -1 if there is none.
    const int changed = static_cast<int>(KeyDocument::Conflict::Changed);
    const int deleted = static_cast<int>(KeyDocument::Conflict::Deleted);
    using Home = FakeCluster::Home;
    const QByteArray same = "1";
    const QByteArray theirs = "\"theirs\"";
    QTest::newRow("older version") << Home::Judges << same << true << -1;
    QTest::newRow("newer version") << Home::Judges << theirs << false << changed;
    QTest::newRow("deleted key") << Home::Judges << QByteArray() << false << deleted;
    QTest::newRow("lost answer") << Home::ForgetsToAnswer << same << false << -1;
}

void SessionTest::saveFindsConflicts()
{
    QFETCH(FakeCluster::Home, home);
    QFETCH(QByteArray, stored);
    QFETCH(bool, isOlder);
    QFETCH(int, conflict);
    m_cluster->setHome(home);
    openWith({"1"});
    if (stored.isEmpty())
        m_cluster->remove("k");
    else if (stored != "1")
        m_cluster->putJson("k", stored);
    if (isOlder)
        m_cluster->setVersion("k", QByteArray(16, '0') + '-' + QByteArray(16, '0'));
    QSignalSpy saved(m_document.get(), &KeyDocument::saved);
    QSignalSpy conflicts(m_document.get(), &KeyDocument::conflictFound);
    m_document->save({"\"mine\""});
    COMPARE_SOON(saved.size() + conflicts.size(), 1);
    QCOMPARE(conflicts.isEmpty() ? -1
                                 : static_cast<int>(conflicts[0][0].value<KeyDocument::Conflict>()),
             conflict);
    QCOMPARE(m_document->state(), KeyDocument::State::Ready);
    const dynakv::client::Value *const found = m_cluster->find("k");
    QCOMPARE(found ? found->bytes : QByteArray(), conflict < 0 ? QByteArray("\"mine\"") : stored);
    if (conflict < 0)
        QCOMPARE(m_document->value().version, found->version);
}

/// Another client may have changed the key where this node does not reach.
void SessionTest::nothingIsSavedWithoutCheck()
{
    m_cluster->setHome(FakeCluster::Home::IsGone);
    openWith({"1"});
    m_document->setPatienceMs(0);
    QSignalSpy saved(m_document.get(), &KeyDocument::saved);
    QSignalSpy conflicts(m_document.get(), &KeyDocument::conflictFound);
    m_document->save({"2"});
    COMPARE_SOON(conflicts.size(), 1);
    QCOMPARE(conflicts[0][0].value<KeyDocument::Conflict>(), KeyDocument::Conflict::Unchecked);
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("1"));
    m_document->save({"2"}, true);
    COMPARE_SOON(saved.size(), 1);
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("2"));
    // If the nodes answer again when the user decides, a conflict is found.
    m_cluster->putJson("k", "\"theirs\"");
    m_cluster->setHome(FakeCluster::Home::Judges);
    m_document->save({"3"}, true);
    COMPARE_SOON(conflicts.size(), 2);
    QCOMPARE(conflicts[1][0].value<KeyDocument::Conflict>(), KeyDocument::Conflict::Changed);
}

void SessionTest::unknownOutcomeIsSettledByMajority()
{
    openWith({"1"});
    m_cluster->setHome(FakeCluster::Home::ForgetsToAnswer);
    const QSignalSpy saved(m_document.get(), &KeyDocument::saved);
    m_document->save({"2"});
    COMPARE_SOON(saved.size(), 1);
    const auto asksMajority = [](const auto &each) { return each.target.contains("r=quorum"); };
    QVERIFY(std::ranges::any_of(m_cluster->node(0).seen(), asksMajority));
}

void SessionTest::watchFollowsChosenNode()
{
    openWith({"1"});
    const auto isWatch = [](const auto &each) { return each.target.startsWith("/v1/watch"); };
    VERIFY_SOON(std::ranges::any_of(m_cluster->node(0).seen(), isWatch));
    m_session->useNode(m_cluster->endpoint(1));
    VERIFY_SOON(std::ranges::any_of(m_cluster->node(1).seen(), isWatch));
}

void SessionTest::saveKeepsExpiry()
{
    openWith({"1", false, {}, {}, 3600});
    KeyDocument &document = *m_document;
    const qint64 expiry = document.expiresAtMs();
    QVERIFY(expiry > QDateTime::currentMSecsSinceEpoch());
    QSignalSpy saved(&document, &KeyDocument::saved);
    dynakv::client::Value edited = document.value();
    edited.bytes = "2";
    const QByteArray version = edited.version;
    m_cluster->put("k", {"1", false, {}, {}, 9000}); // A renewal keeps the version.
    m_cluster->setVersion("k", version);
    document.save(edited);
    COMPARE_SOON(saved.size(), 1);
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("2"));
    QCOMPARE(m_cluster->find("k")->ttlSeconds, 9000);
}

void SessionTest::overwriteKeepsStoredExpiry()
{
    openWith({"1", false, {}, {}, 3600});
    KeyDocument &document = *m_document;
    m_cluster->putJson("k", "\"theirs, without expiry\"");
    QSignalSpy saved(&document, &KeyDocument::saved);
    document.overwrite({"2", false, {}, {}});
    COMPARE_SOON(saved.size(), 1);
    QCOMPARE(m_cluster->find("k")->bytes, QByteArray("2"));
    QCOMPARE(m_cluster->find("k")->ttlSeconds, qint64{0});
    QCOMPARE(document.expiresAtMs(), qint64{0});
    m_cluster->put("k", {"1", false, {}, {}, 3600});
    document.overwrite({"3", false, {}, {}});
    COMPARE_SOON(saved.size(), 2);
    QVERIFY(m_cluster->find("k")->ttlSeconds > 3500);
    m_cluster->remove("k"); // The key is created again with its old expiry.
    document.overwrite({"4", false, {}, {}});
    COMPARE_SOON(saved.size(), 3);
    QVERIFY(m_cluster->find("k")->ttlSeconds > 3500);
}

void SessionTest::missingKeyIsReportedAsGone()
{
    connectToCluster();
    KeyDocument document(*m_session);
    QSignalSpy failed(&document, &KeyDocument::loadFailed);
    document.open("absent");
    COMPARE_SOON(failed.size(), 1);
    QVERIFY(failed[0][1].toBool());
    for (int i = 0; i < 3; ++i)
        m_cluster->kill(i);
    document.reload();
    COMPARE_SOON(failed.size(), 2);
    QVERIFY(!failed[1][1].toBool());
}

void SessionTest::failedSaveKeepsReadValue()
{
    openWith({"1"});
    KeyDocument &document = *m_document;
    for (int i = 0; i < 3; ++i)
        m_cluster->kill(i);
    QSignalSpy failed(&document, &KeyDocument::saveFailed);
    document.save({"2", false, {}, {}});
    COMPARE_SOON(failed.size(), 1);
    QCOMPARE(document.state(), KeyDocument::State::Ready);
    QCOMPARE(document.value().bytes, QByteArray("1"));
}

void SessionTest::answerForPreviousKeyIsIgnored()
{
    m_cluster->putJson("a", "\"a\"");
    m_cluster->putJson("b", "\"b\"");
    connectToCluster();
    KeyDocument document(*m_session);
    QSignalSpy loaded(&document, &KeyDocument::loaded);
    document.open("a");
    document.open("b");
    COMPARE_SOON(loaded.size(), 1);
    QCOMPARE(document.value().bytes, QByteArray("\"b\""));
    QVERIFY(QSignalSpy(m_session.get(), &Session::clusterUpdated).wait(30'000));
    QCOMPARE(loaded.size(), 1);
}

void SessionTest::accessFileBelongsToItsNodes()
{
    const Connection live{.address = QStringLiteral("live:6660"),
                          .accessFile = QStringLiteral("live.access"),
                          .members = {{"second", 6660}, {"test", 6660}}};
    const Connection test{.address = QStringLiteral("test:6660")};
    connections::remember(test);
    connections::remember(live);
    QCOMPARE(connections::accessFileFor({"live", 6660}), live.accessFile);
    QCOMPARE(connections::accessFileFor({"second", 6660}), live.accessFile);
    QVERIFY(connections::accessFileFor({"test", 6660}).isEmpty());
    QVERIFY(connections::accessFileFor({"new", 6660}).isEmpty());
    connections::forget(test);
    connections::forget(live);
}

void SessionTest::savedConnectionsAreLimitedAndLatestFirst()
{
    const auto address = [](int i) { return QStringLiteral("node-%1:6660").arg(i); };
    connections::remember({.address = address(100), .name = QStringLiteral("Production")});
    for (int i = 0; i < 20; ++i)
        connections::remember({.address = address(i)});
    connections::remember({.address = address(18)});
    const std::vector<Connection> all = connections::all();
    QCOMPARE(all.size(), connections::kKeptMax);
    QCOMPARE(all[0].address, address(18));
    QCOMPARE(all[1].address, address(19));
    QCOMPARE(all.back().name, QStringLiteral("Production")); // Named connections are kept.
    connections::forget(all[0]);
    QCOMPARE(connections::all().front().address, address(19));
}

void SessionTest::clusterIsRecognisedThroughAnyNode()
{
    const Connection production{.address = QStringLiteral("a:1"),
                                .accessFile = QStringLiteral("f"),
                                .clusterId = "c1",
                                .name = QStringLiteral("Production"),
                                .colour = QStringLiteral("purple"),
                                .isReadOnly = true};
    connections::remember(production);
    QCOMPARE(
        connections::recognise({.address = production.address, .accessFile = QStringLiteral("f")})
            .name,
        production.name);
    connections::remember({.address = QStringLiteral("b:1"), .clusterId = "c1"});
    connections::remember(production);
    // `b:1` was saved without name and colour, and `c:1` is new.
    for (const QString &address : {QStringLiteral("b:1"), QStringLiteral("c:1")}) {
        const Connection other = connections::recognise({.address = address, .clusterId = "c1"});
        QCOMPARE(other.address, address);
        QCOMPARE(other.colour, production.colour);
        QVERIFY(other.isReadOnly);
    }
    // Another cluster at the same address does not get the name.
    const Connection otherCluster = connections::recognise(
        {.address = production.address, .accessFile = production.accessFile, .clusterId = "c2"});
    QVERIFY(otherCluster.name.isEmpty() && !otherCluster.isReadOnly);
}

void SessionTest::nodeThatMissesWritesIsLeftUnlessChosen()
{
    connectToCluster();
    m_cluster->setProblem(0, "no_majority");
    m_cluster->setProblem(1, "disk_full");
    COMPARE_SOON(m_session->nodeInUse(), m_cluster->endpoint(2));
    m_cluster->setProblem(1, "disk_nearly_full");
    m_cluster->setProblem(2, "memory_full");
    COMPARE_SOON(m_session->nodeInUse(), m_cluster->endpoint(1));
    m_session->useNode(m_cluster->endpoint(0));
    const QSignalSpy polls(m_session.get(), &Session::clusterUpdated);
    VERIFY_SOON(polls.size() > 5);
    QCOMPARE(m_session->nodeInUse(), m_cluster->endpoint(0));
}

void SessionTest::timeIsThatOfCluster()
{
    connectToCluster(); // Its clock is not that of this machine.
    QVERIFY(qAbs(m_session->nowMs() - m_session->status().timeMs) < 60'000);
}

QTEST_GUILESS_MAIN(SessionTest)
#include "tst_session.moc"
