// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/router.h"
#include "tests/daemon/rest/api_fixture.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using namespace dynakv::http;
using namespace dynakv::rest;
using storage::StorageJob;
using test::objectOf;

/// Tests the requests for operators: file jobs, replicas of a key, log level and statistics.
class TestAdmin : public QObject
{
    Q_OBJECT

private:
    HttpResponse ask(Method method, const QByteArray &target, const QByteArray &body = {})
    {
        HttpRequest request = test::requestFor(method, target);
        request.body = body;
        HandlerResult answer = m_api->route(request);
        if (const auto *asked = std::get_if<Pending<core::ReplicaQuestion>>(&answer)) {
            m_question = asked->request;
            return asked->toResponse(m_replicas);
        }
        return std::get<HttpResponse>(answer);
    }

    std::unique_ptr<test::ApiFixture> m_api;
    core::ReplicaQuestion m_question;          ///< The last question to the coordinator.
    std::vector<core::ReplicaView> m_replicas; ///< The response to it.

private Q_SLOTS:
    void init() { m_api = std::make_unique<test::ApiFixture>(1'700'000'000'000); }
    void cleanup() { m_api.reset(); }

    void compactionStartsJob()
    {
        const HttpResponse begun = ask(Method::Post, "/v1/admin/compact");
        QCOMPARE(begun.status, 202);
        const QJsonObject job = objectOf(begun)[QLatin1String("job")].toObject();
        QCOMPARE(job[QLatin1String("kind")].toString(), QStringLiteral("compaction"));
        QCOMPARE(job[QLatin1String("state")].toString(), QStringLiteral("running"));
        const auto location =
            std::find_if(begun.headers.begin(), begun.headers.end(),
                         [](const auto &each) { return each.first == "Location"; });
        QVERIFY(location != begun.headers.end());
        QVERIFY(location->second.startsWith("/v1/jobs/1?node="));
        QCOMPARE(ask(Method::Get, location->second).status, 200);
        QCOMPARE(ask(Method::Get, "/v1/jobs/1?node=00000000000000ff").status, 409);

        StorageJob done = *m_api->file.job(1);
        done.state = StorageJob::State::Done;
        done.endedMs = done.startedMs + 1500;
        done.records = 7;
        done.pausedUs = 900;
        m_api->file.setJob(done);
        const QJsonObject after = objectOf(ask(Method::Get, location->second));
        QCOMPARE(after[QLatin1String("state")].toString(), QStringLiteral("done"));
        QCOMPARE(after[QLatin1String("records")].toInt(), 7);
        QCOMPARE(after[QLatin1String("writes_paused_us")].toInt(), 900);
        QCOMPARE(after[QLatin1String("ended_at")].toString(),
                 QStringLiteral("2023-11-14T22:13:21.500Z"));
    }

    void refusedJobReturnsReason_data()
    {
        QTest::addColumn<base::ErrorCode>("code");
        QTest::addColumn<int>("status");
        QTest::newRow("bad name") << base::ErrorCode::Invalid << 400;
        QTest::newRow("another job runs") << base::ErrorCode::Conflict << 409;
        QTest::newRow("disk full") << base::ErrorCode::NoSpace << 503;
        QTest::newRow("no file") << base::ErrorCode::Unavailable << 503;
    }
    void refusedJobReturnsReason()
    {
        QFETCH(base::ErrorCode, code);
        QFETCH(int, status);
        m_api->file.refuseWith({code, "the reason"});
        const HttpResponse response = ask(Method::Post, "/v1/admin/compact");
        QCOMPARE(response.status, status);
        QCOMPARE(response.contentType, "application/problem+json");
        QVERIFY(response.body.contains("the reason"));
    }

    void memoryNodeRefusesFileJobs()
    {
        m_api->context.settings.durability = core::Durability::Memory;
        const HttpResponse response = ask(Method::Post, "/v1/admin/compact");
        QCOMPARE(response.status, 409);
        QVERIFY(response.body.contains("memory_mode"));
        QVERIFY(m_api->file.jobs().empty());
    }

    void invalidRequestsAreRefused()
    {
        QCOMPARE(ask(Method::Post, "/v1/admin/compact", "{}").status, 400);
        QCOMPARE(ask(Method::Post, "/v1/admin/compact?now=1").status, 400);
        QCOMPARE(ask(Method::Get, "/v1/admin/compact").status, 405);
        QCOMPARE(ask(Method::Post, "/v1/jobs/1").status, 405);
        for (const char *target : {"/v1/jobs/1", "/v1/jobs/", "/v1/jobs/x", "/v1/jobs/-1"})
            QCOMPARE(ask(Method::Get, target).status, 404);
        QVERIFY(m_api->file.jobs().empty());
    }

    void keyReplicasAreCompared()
    {
        const auto asked = [this](const QByteArray &target) {
            return objectOf(ask(Method::Get, target));
        };
        const core::ReplicaCopy copy{true, {{9, 0xa}, 5},    core::RecordKind::Value, 0,
                                     12,   1'699'999'998'000};
        m_replicas = {{1, "h:1", core::MemberState::Alive, true, {}, copy},
                      {2, "h:2", core::MemberState::Alive, false, {}, copy},
                      {3, "h:3", core::MemberState::Down, false, "no link", {}}};
        const QJsonObject equal = asked("/v1/key-replicas/a%2Fb?timeout=500");
        QCOMPARE(m_question, (core::ReplicaQuestion{"a/b", 500}));
        QCOMPARE(equal[QLatin1String("key")].toString(), QStringLiteral("a/b"));
        QCOMPARE(equal[QLatin1String("equal")].toBool(), true);
        const QJsonArray replicas = equal[QLatin1String("replicas")].toArray();
        QCOMPARE(replicas[0][QLatin1String("hash")].toString(), QStringLiteral("0000000000000005"));
        QCOMPARE(replicas[0][QLatin1String("age_ms")].toInt(), 2000);
        QCOMPARE(replicas[0][QLatin1String("size")].toInt(), 12);
        QCOMPARE(replicas[2][QLatin1String("answered")].toBool(), false);
        QCOMPARE(replicas[2][QLatin1String("detail")].toString(), QStringLiteral("no link"));
        QCOMPARE(replicas[0][u"kind"].toString(), QStringLiteral("value"));
        m_replicas[0].copy->expiresAtMs = 1'699'999'999'000;
        QCOMPARE(asked("/v1/key-replicas/k").value(u"replicas")[0][u"kind"].toString(),
                 QStringLiteral("expired"));
        m_replicas[1].copy->stamp.contentHash = 6;
        QCOMPARE(asked("/v1/key-replicas/k")[QLatin1String("equal")].toBool(true), false);
        m_replicas[1].copy = core::ReplicaCopy{};
        QCOMPARE(asked("/v1/key-replicas/k")[QLatin1String("equal")].toBool(true), false);
        asked("/v1/key-replicas?k64=Li4");
        QCOMPARE(m_question.key, QByteArray(".."));
        m_replicas.clear();
        QCOMPARE(asked("/v1/key-replicas/k")[QLatin1String("status")].toInt(), 503);
        for (const char *target : {"/v1/key-replicas", "/v1/key-replicas/", "/v1/key-replicas/%zz",
                                   "/v1/key-replicas/k?timeout=0",
                                   "/v1/key-replicas/k?timeout=60001", "/v1/key-replicas/k?x=1"})
            QCOMPARE(ask(Method::Get, target).status, 400);
    }

    /// All nodes have the same secret, so a request can reach another node than the client thinks.
    void operationsAreRefusedIfTheyNameAnotherNode()
    {
        const QByteArray self = core::toHex16(m_api->coordinator.clusterView()->self);
        for (const char *path :
             {"/v1/admin/compact", "/v1/admin/repair", "/v1/admin/log-level", "/v1/admin/leave"}) {
            const HttpResponse refused =
                ask(Method::Post, path + QByteArray("?node=00000000000000ff"));
            QVERIFY2(refused.status == 409 && refused.body.contains("other_node"), path);
        }
        QVERIFY(m_api->file.jobs().empty());
        QCOMPARE(ask(Method::Post, "/v1/admin/compact?node=" + self).status, 202);
        QCOMPARE(ask(Method::Post, "/v1/admin/leave").status, 400);
        // A client behind a load balancer must go on looking for its member.
        m_api->coordinator.setReadiness(core::Readiness::Left);
        QCOMPARE(ask(Method::Post, "/v1/admin/compact?node=00000000000000ff").status, 409);
    }

    void logLevelIsChangedAndReturned()
    {
        QByteArray asked = "nothing yet";
        m_api->context.settings.process.changeLogRules =
            [&asked](const QByteArray &rules) -> base::Result<LogRulesChange> {
            asked = rules;
            if (rules == "loud")
                return base::Error{base::ErrorCode::Invalid, "'loud' is not a log rule"};
            return LogRulesChange{"info", rules.isEmpty() ? QByteArray("info") : rules};
        };
        const QJsonObject told = objectOf(ask(Method::Post, "/v1/admin/log-level"));
        QCOMPARE(asked, "");
        QCOMPARE(told[QLatin1String("level")].toString(), QStringLiteral("info"));
        const QJsonObject changed =
            objectOf(ask(Method::Post, "/v1/admin/log-level?level=info,cluster=debug"));
        QCOMPARE(changed[QLatin1String("level")].toString(), QStringLiteral("info,cluster=debug"));
        QCOMPARE(changed[QLatin1String("before")].toString(), QStringLiteral("info"));
        const HttpResponse refused = ask(Method::Post, "/v1/admin/log-level?level=loud");
        QCOMPARE(refused.status, 400);
        QVERIFY(refused.body.contains("not a log rule"));
        asked = "nothing more";
        QCOMPARE(ask(Method::Post, "/v1/admin/log-level?level=").status, 400);
        QCOMPARE(ask(Method::Post, "/v1/admin/log-level?lvl=debug").status, 400);
        QCOMPARE(ask(Method::Post, "/v1/admin/log-level", "debug").status, 400);
        QCOMPARE(ask(Method::Get, "/v1/admin/log-level").status, 405);
        QCOMPARE(asked, "nothing more");
    }

    void statisticsIncludeTableAndFile()
    {
        m_api->table.apply(core::Record{"k", core::RecordKind::Value, {1, 1}, 0, {}, {}, "12345"});
        m_api->table.apply(core::Record{"t", core::RecordKind::Tombstone, {2, 1}, 0, {}, {}, {}});
        QVERIFY(!objectOf(ask(Method::Get, "/v1/stats")).contains(QLatin1String("file")));
        m_api->file.setStatus({1000, 400, 3, "the disk said no"});
        const QJsonObject stats = objectOf(ask(Method::Get, "/v1/stats"));
        QCOMPARE(stats[QLatin1String("keys")].toInt(), 1);
        QCOMPARE(stats[QLatin1String("tombstones")].toInt(), 1);
        QCOMPARE(stats[QLatin1String("bytes")].toInt(), 7);
        QVERIFY(stats[QLatin1String("memory_bytes")].toInt() > 7);
        const QJsonObject file = stats[QLatin1String("file")].toObject();
        QCOMPARE(file[QLatin1String("bytes")].toInt(), 1000);
        QCOMPARE(file[QLatin1String("generation")].toInt(), 3);
        QCOMPARE(file[QLatin1String("writable")].toBool(), false);
        QCOMPARE(file[QLatin1String("detail")].toString(), QStringLiteral("the disk said no"));
    }
};

QTEST_GUILESS_MAIN(TestAdmin)
#include "tst_admin.moc"
