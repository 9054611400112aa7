// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/router.h"
#include "tests/daemon/rest/api_fixture.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

#include <future>

using namespace dynakv;
using namespace dynakv::http;
using namespace dynakv::rest;

using test::headerOf;
using test::objectOf;

namespace {

constexpr qint64 kNowMs = 1'700'000'000'000;

} // namespace

/// Tests `DELETE /v1/keys`, and the deletes of `DELETE /v1/history`.
class TestDeleteKeys : public QObject
{
    Q_OBJECT

private:
    HandlerResult begin(Method method, const QByteArray &target)
    {
        HttpRequest request = test::requestFor(method, target);
        return m_api->route(request);
    }
    /// Executes the first group of writes and returns its outcomes.
    std::vector<core::WriteOutcome> write(const Pending<core::WriteGroup> &group)
    {
        std::promise<std::vector<core::WriteOutcome>> done;
        m_api->coordinator.submit(group.request,
                                  [&done](auto outcomes) { done.set_value(std::move(outcomes)); });
        return done.get_future().get();
    }
    HttpResponse ask(Method method, const QByteArray &target)
    {
        HandlerResult answer = begin(method, target);
        if (const auto *found = std::get_if<Pending<core::ListingRequest>>(&answer)) {
            const auto listing = *found;
            m_api->coordinator.submit(listing.request, [&](const auto &outcome) {
                answer = listing.toResponse(outcome);
            });
        }
        if (const auto *group = std::get_if<Pending<core::WriteGroup>>(&answer))
            return std::get<HttpResponse>(group->toResponse(write(*group)));
        return std::get<HttpResponse>(answer);
    }
    HttpResponse remove(const QByteArray &parameters)
    {
        return ask(Method::Delete, "/v1/keys" + parameters);
    }
    QJsonObject job(const QByteArray &id) { return objectOf(ask(Method::Get, "/v1/jobs/" + id)); }
    void store(const QByteArray &key, quint64 clock = 1)
    {
        m_api->table.apply(core::Record{key, core::RecordKind::Value, {clock, 7}, 0, {}, {}, "1"});
    }
    void fill(const QByteArray &prefix, int count)
    {
        for (int i = 0; i < count; ++i)
            store(prefix + QByteArray::number(i));
    }
    int liveKeys() { return static_cast<int>(m_api->table.liveCount()); }

    std::unique_ptr<test::ApiFixture> m_api;

private Q_SLOTS:
    void init() { m_api = std::make_unique<test::ApiFixture>(kNowMs); }
    void cleanup() { m_api.reset(); }

    void thousandKeysAreDeletedAtOnce()
    {
        fill("a/", 1000);
        fill("b/", 3);
        const HttpResponse response = remove("?prefix=a%2F&w=1&durability=os&timeout=50");
        QCOMPARE(response.status, 200);
        QCOMPARE(response.body, "{\"deleted\":1000}");
        QCOMPARE(headerOf(response, "DynaKV-Durability"), "sync; replicas=1/3");
        QCOMPARE(m_api->coordinator.submittedCount(), 1);
        QCOMPARE(m_api->coordinator.lastRequest().durability, core::Durability::Os);
        QCOMPARE(m_api->coordinator.lastRequest().timeoutMs, 50);
        QCOMPARE(liveKeys(), 3);
        QCOMPARE(remove("?prefix=a%2F").body, "{\"deleted\":0}");
        QCOMPARE(remove("?all=true").body, "{\"deleted\":3}");
        QCOMPARE(liveKeys(), 0);
    }

    void erasureEndsOnlyWhenAllHaveCompacted()
    {
        using Compaction = Pending<core::OperatorRequest>;
        using Status = core::OperatorOutcome::Status;
        m_api->coordinator.setMembers({{.address = "a:6660", .isSelf = true}});
        HandlerResult step = begin(Method::Delete, "/v1/history?key=a");
        while (const auto *found = std::get_if<Pending<core::ListingRequest>>(&step)) {
            const auto listing = *found;
            m_api->coordinator.submit(
                listing.request, [&](const auto &outcome) { step = listing.toResponse(outcome); });
        }
        const auto first = std::get<Compaction>(step);
        const QByteArray next =
            objectOf(first.toResponse({Status::NotInTime})).value(u"next").toString().toUtf8();
        const auto second =
            std::get<Compaction>(begin(Method::Delete, "/v1/history?key=a&after=" + next));
        QCOMPARE(second.request.erasure, first.request.erasure);
        QCOMPARE(second.toResponse({}).body, R"({"erased":0})");
        const HttpResponse failed = second.toResponse({Status::Conflict, "b:1 is full"});
        QVERIFY(failed.status == 503 && failed.body.contains("b:1 is full"));
    }

    void erasureKeepsValueThatReplacesExpiredOne()
    {
        m_api->coordinator.setMembers({{.address = "a:6660", .isSelf = true}});
        for (const char *key : {"a", "b"})
            m_api->table.apply(
                core::Record{key, core::RecordKind::Value, {1, 7}, kNowMs, {}, {}, "0"});
        HandlerResult step = begin(Method::Delete, "/v1/history?prefix=");
        while (const auto *found = std::get_if<Pending<core::ListingRequest>>(&step)) {
            const auto listing = *found;
            m_api->coordinator.submit(
                listing.request, [&](const auto &outcome) { step = listing.toResponse(outcome); });
        }
        const auto *const group = std::get_if<Pending<core::WriteGroup>>(&step);
        QVERIFY(group != nullptr);
        store("b", 2);
        const auto compaction =
            std::get<Pending<core::OperatorRequest>>(group->toResponse(write(*group)));
        QCOMPARE(compaction.toResponse({}).body, "{\"erased\":0,\"expired\":1}");
        QCOMPARE(m_api->table.find("a")->kind, core::RecordKind::Tombstone);
        QCOMPARE(m_api->table.find("b")->value, "1");
    }

    void staleListDeletesNothing()
    {
        fill("a", 3);
        m_api->coordinator.setBehind();
        const HttpResponse refused = remove("?prefix=a");
        QVERIFY(refused.status == 503 && refused.body.contains("nothing was changed"));
        QCOMPARE(headerOf(remove("?prefix=a&dry_run=true"), "DynaKV-Stale"), "true");
        QCOMPARE(liveKeys(), 3);
    }

    void nodeThatIsBehindDeletesKeysThatItLacks()
    {
        m_api->coordinator.setBehind(true);
        m_api->coordinator.answerListingsWith({core::ListedPage{{.keys = {{.key = "a"}}}}});
        QCOMPARE(remove("?prefix=a").body, "{\"deleted\":1}");
        QVERIFY(m_api->table.find("a"));
    }

    void nodeThatWasPausedAsksOthers()
    {
        m_api->coordinator.outliveLease();
        const HandlerResult answer = begin(Method::Delete, "/v1/keys?prefix=a");
        QVERIFY(std::holds_alternative<Pending<core::ListingRequest>>(answer));
    }

    void nodeWithFailingDiskDeletesNothing()
    {
        fill("a", 3);
        m_api->coordinator.setMembers(
            {{.isSelf = true, .problems = {{core::ProblemKind::FileBroken}}}});
        const HttpResponse response = remove("?prefix=a");
        QCOMPARE(response.status, 503);
        QVERIFY(!response.body.contains("unknown"));
        QCOMPARE(remove("?prefix=a&dry_run").body, "{\"count\":3}");
    }

    void nodeWithSlowDiskAndLayoutNeedsLongerTimeout()
    {
        fill("a", 3);
        core::PlacementView placement;
        placement.readable.reset(0);
        m_api->coordinator.setLayout(placement);
        m_api->coordinator.setMembers(
            {{.isSelf = true, .problems = {{core::ProblemKind::DiskSlow, "slow", true}}}});
        QCOMPARE(remove("?prefix=a").status, 503);
        QCOMPARE(remove("?prefix=a&timeout=10000").body, "{\"deleted\":3}");
    }

    void dryRunOnlyCounts()
    {
        fill("a", 1000);
        QCOMPARE(remove("?prefix=a&dry_run=true").body, "{\"count\":1000}");
        store("a1000");
        const QJsonObject many = objectOf(remove("?prefix=a&dry_run"));
        QVERIFY(many.value(QLatin1String("estimated")).toBool());
        const int count = many.value(QLatin1String("count")).toInt();
        QVERIFY2(count > 1000 && count < 1200, qPrintable(QString::number(count)));
        QCOMPARE(remove("?all=true&dry_run").status, 200);
        QCOMPARE(liveKeys(), 1001);
        QCOMPARE(m_api->coordinator.submittedCount(), 0);
    }

    void refusesUnclearRequests_data()
    {
        QTest::addColumn<QByteArray>("parameters");
        QTest::addColumn<int>("status");
        QTest::newRow("no parameter") << QByteArray() << 400;
        QTest::newRow("an empty prefix") << QByteArray("?prefix=") << 400;
        QTest::newRow("both a prefix and all") << QByteArray("?prefix=a&all=true") << 400;
        QTest::newRow("all=maybe") << QByteArray("?all=maybe") << 400;
        QTest::newRow("dry_run=maybe") << QByteArray("?prefix=a&dry_run=maybe") << 400;
        QTest::newRow("misspelled parameter") << QByteArray("?prefix=a&dryrun=true") << 400;
        QTest::newRow("parameter of a listing") << QByteArray("?prefix=a&from=b") << 400;
        QTest::newRow("too long") << "?prefix=" + QByteArray(1025, 'a') << 400;
        QTest::newRow("broken encoding") << QByteArray("?prefix=%4") << 400;
        QTest::newRow("no replicas") << QByteArray("?prefix=a&w=0") << 400;
        QTest::newRow("invalid durability") << QByteArray("?prefix=a&durability=memory") << 400;
        QTest::newRow("no time") << QByteArray("?prefix=a&timeout=0") << 400;
        QTest::newRow("read concern") << QByteArray("?prefix=a&r=2") << 400;
    }

    void refusesUnclearRequests()
    {
        QFETCH(QByteArray, parameters);
        QFETCH(int, status);
        fill("a", 3);
        QCOMPARE(remove(parameters).status, status);
        QCOMPARE(m_api->coordinator.submittedCount(), 0);
        m_api->coordinator.setReadiness(core::Readiness::CatchingUp);
        QCOMPARE(remove("?prefix=a").status, 503);
    }

    void moreThanThousandKeysStartJob()
    {
        fill("a", 3500);
        fill("b", 2);
        QCOMPARE(ask(Method::Post, "/v1/admin/compact").status, 202);
        const HttpResponse begun = remove("?prefix=a");
        QCOMPARE(begun.status, 202);
        QVERIFY(headerOf(begun, "Location").startsWith("/v1/jobs/d1?node="));
        const QJsonObject first = objectOf(begun).value(QLatin1String("job")).toObject();
        QCOMPARE(first.value(QLatin1String("id")).toString(), QStringLiteral("d1"));
        QCOMPARE(first.value(QLatin1String("kind")).toString(), QStringLiteral("delete_prefix"));
        QCOMPARE(first.value(QLatin1String("prefix")).toString(), QStringLiteral("a"));
        QVERIFY(first.value(QLatin1String("records")).toInt() >= 1000);
        QTRY_COMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("done"));
        QCOMPARE(job("d1").value(QLatin1String("records")).toInt(), 3500);
        QVERIFY(job("d1").contains(QLatin1String("ended_at")));
        QCOMPARE(liveKeys(), 2);
        // The same list contains the jobs of the data file, which have their own ids.
        QStringList ids;
        for (const QJsonValue &each :
             objectOf(ask(Method::Get, "/v1/jobs")).value(QLatin1String("jobs")).toArray())
            ids += each[QLatin1String("id")].toString();
        ids.sort();
        QCOMPARE(ids, (QStringList{QStringLiteral("1"), QStringLiteral("d1")}));
        for (const char *id : {"d2", "d", "d-1", "dd1", "2"})
            QCOMPARE(ask(Method::Get, QByteArray("/v1/jobs/") + id).status, 404);
    }

    void laterWritesAreKept()
    {
        fill("a", 3000);
        HandlerResult answer = begin(Method::Delete, "/v1/keys?prefix=a");
        const auto &group = std::get<Pending<core::WriteGroup>>(answer);
        const auto outcomes = write(group);
        // The job reaches these keys later. One was written before the request, the other after it.
        store("a998", outcomes.front().version.clock - 1);
        store("a999", outcomes.front().version.clock);
        QCOMPARE(std::get<HttpResponse>(group.toResponse(outcomes)).status, 202);
        QTRY_COMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("done"));
        QCOMPARE(job("d1").value(QLatin1String("records")).toInt(), 2999);
        QCOMPARE(liveKeys(), 1);
        QVERIFY(m_api->table.find("a999")->isLive(kNowMs));
        QCOMPARE(m_api->table.find("a998")->version.clock, outcomes.front().version.clock);
    }

    void revokedTokenEndsItsJob()
    {
        fill("a", 3000);
        HttpRequest request = test::requestFor(Method::Delete, "/v1/keys?prefix=a");
        request.rights = std::make_shared<const security::Rights>(
            security::Rights{.id = 7, .writePrefixes = {"a"}});
        HandlerResult answer = m_api->route(request);
        const auto &group = std::get<Pending<core::WriteGroup>>(answer);
        const auto outcomes = write(group);
        m_api->coordinator.setRevoked({{7, 0}});
        QCOMPARE(std::get<HttpResponse>(group.toResponse(outcomes)).status, 202);
        QTRY_COMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("failed"));
        QCOMPARE(job("d1").value(QLatin1String("detail")).toString(),
                 QStringLiteral("the token was revoked"));
        QCOMPARE(liveKeys(), 2000);
    }

    void stoppedJobLeavesTheRest()
    {
        fill("a", 4000);
        HandlerResult answer = begin(Method::Delete, "/v1/keys?prefix=a");
        const auto &group = std::get<Pending<core::WriteGroup>>(answer);
        const auto outcomes = write(group);
        m_api->coordinator.hold();
        QCOMPARE(std::get<HttpResponse>(group.toResponse(outcomes)).status, 202);
        QCOMPARE(ask(Method::Delete, "/v1/jobs/d1").status, 200);
        m_api->coordinator.release();
        QTRY_COMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("failed"));
        QVERIFY(!job("d1").contains(QLatin1String("gave_up")));
        QCOMPARE_GE(liveKeys(), 2000);
        QCOMPARE(job("d1").value(QLatin1String("records")).toInt(), 4000 - liveKeys());
    }

    void onlyWriterMayStopJob()
    {
        fill("a", 1500);
        QCOMPARE(remove("?prefix=a").status, 202);
        const auto stopWith = [this](const security::Rights &rights) {
            HttpRequest request = test::requestFor(Method::Delete, "/v1/jobs/d1");
            request.rights = std::make_shared<const security::Rights>(rights);
            return std::get<HttpResponse>(route(request, m_api->context)).status;
        };
        QCOMPARE(stopWith({.writePrefixes = {"b"}}), 404);
        QCOMPARE(stopWith({.canMonitor = true}), 403);
        QCOMPARE(stopWith({.writePrefixes = {"a"}}), 200);
        QCOMPARE(ask(Method::Post, "/v1/admin/compact").status, 202);
        QCOMPARE(ask(Method::Delete, "/v1/jobs/1").status, 400);
    }

    void monitorDoesNotSeePrefixOfJob()
    {
        fill("secret", 1500);
        QCOMPARE(remove("?prefix=secret").status, 202);
        for (const char *target : {"/v1/jobs", "/v1/jobs/d1"}) {
            const auto bodyFor = [&](const security::Rights &rights) {
                HttpRequest request = test::requestFor(Method::Get, target);
                request.rights = std::make_shared<const security::Rights>(rights);
                return std::get<HttpResponse>(route(request, m_api->context)).body;
            };
            QVERIFY(bodyFor({.canMonitor = true}).contains("delete_prefix"));
            QVERIFY(!bodyFor({.canMonitor = true}).contains("secret"));
            QVERIFY(bodyFor({.isUnlimited = true}).contains("secret"));
        }
    }

    void failureIsReportedInAnswerOrJob()
    {
        fill("a", 3000);
        HandlerResult answer = begin(Method::Delete, "/v1/keys?prefix=a&w=quorum");
        const auto &group = std::get<Pending<core::WriteGroup>>(answer);
        const auto outcomes = write(group);
        core::WriteOutcome full;
        full.status = core::WriteOutcome::Status::NoSpace;
        full.detail = "the disk is full";
        m_api->coordinator.answerWith(full);
        QCOMPARE(std::get<HttpResponse>(group.toResponse(outcomes)).status, 202);
        QTRY_COMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("failed"));
        QVERIFY(job("d1")
                    .value(QLatin1String("detail"))
                    .toString()
                    .startsWith(QLatin1String("the disk is full")));
        QVERIFY(job("d1").value(QLatin1String("gave_up")).toBool());
        QCOMPARE(job("d1").value(QLatin1String("records")).toInt(), 1000);
        const HttpResponse refused = remove("?prefix=a");
        QCOMPARE(refused.status, 503);
        QCOMPARE(objectOf(refused).value(QLatin1String("code")).toString(), QStringLiteral("full"));
    }

    void stopDoesNotWaitForCoordinator()
    {
        fill("a", 3000);
        HandlerResult answer = begin(Method::Delete, "/v1/keys?prefix=a");
        const auto &group = std::get<Pending<core::WriteGroup>>(answer);
        const auto outcomes = write(group);
        m_api->coordinator.hold();
        QCOMPARE(std::get<HttpResponse>(group.toResponse(outcomes)).status, 202);
        QTRY_COMPARE(m_api->coordinator.submittedCount(), 2);
        m_api->deletions->stop();
        QCOMPARE(job("d1").value(QLatin1String("state")).toString(), QStringLiteral("failed"));
        QVERIFY(!m_api->deletions->begin({}));
        m_api->deletions.reset();
        m_api->coordinator.release(); // The callback must not use the destroyed object.
    }

    void waitingDeletionsAreLimited()
    {
        m_api->coordinator.hold();
        store("b");
        PrefixDeletions::Order order;
        order.prefix = "b";
        order.options.kind = core::RecordKind::Tombstone;
        order.options.purpose = core::PrefixDeletion{2};
        int begun = 0;
        while (begun < 100 && m_api->deletions->begin(order))
            ++begun;
        QVERIFY2(begun >= 16 && begun <= 17, qPrintable(QString::number(begun)));
        m_api->coordinator.release();
        QTRY_COMPARE(job("d16").value(QLatin1String("state")).toString(), QStringLiteral("done"));
        QVERIFY(m_api->deletions->begin(order));
    }
};

QTEST_GUILESS_MAIN(TestDeleteKeys)
#include "tst_delete_keys.moc"
