// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/router.h"
#include "shared/text/report_readers.h"
#include "tests/daemon/rest/api_test.h"

#include <QJsonArray>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using http::HttpRequest;
using http::HttpResponse;
using http::Method;
using test::headerOf;
using test::objectOf;

/// Tests the list of members, readiness, the index and the allowed methods of each path.
class TestApi : public test::ApiTest
{
    Q_OBJECT

private Q_SLOTS:
    void listsAliveAndSuspectMembersSorted();
    void returnsEveryMember();
    void layoutIsInStatusAndMetrics();
    void copiesNeedValidNumber();
    void leaveTellsWhetherItGoesOn();
    void isReadyWhenCaughtUp();
    void isNotReadyWhileValuesAreRefused();
    void indexListsAllEndpoints();
    void returnsAllowedMethods();
    void nodeThatIsBehindIsNotCurrent();
};

void TestApi::listsAliveAndSuspectMembersSorted()
{
    using core::MemberState;
    m_api->coordinator.setMembers({{1, "127.0.0.1:6661", "", MemberState::Alive},
                                   {2, "127.0.0.1:10000", "", MemberState::Suspect},
                                   {3, "127.0.0.1:6660", "", MemberState::Alive, 0, true},
                                   {4, "127.0.0.1:6663", "", MemberState::Down},
                                   {5, "127.0.0.1:6664", "", MemberState::Joining},
                                   {6, "127.0.0.1:6665", "", MemberState::Left}});
    const HttpResponse answer = get("/membership");
    QCOMPARE(answer.status, 200);
    QCOMPARE(answer.body, "[\"127.0.0.1:10000\",\"127.0.0.1:6660\",\"127.0.0.1:6661\"]");
}

void TestApi::returnsEveryMember()
{
    core::MemberView away{0xb, "h:3", "h:4", core::MemberState::Down};
    away.hintsPending = 12;
    away.areHintsDropped = true;
    m_api->coordinator.setMembers({{0xa, "h:1", "h:2", core::MemberState::Suspect, 1000, true,
                                    "1.2", 5, 6, 0.5, 951, 730, true, -7, 1200, 3, 250, 2000},
                                   away,
                                   {0xc, "h:5", "h:6", core::MemberState::Alive, 0, false, "", 7}});
    store("written/a/moment/ago", "1");
    const QJsonObject body = objectOf(get("/v1/cluster"));
    QCOMPARE(body.value(QLatin1String("cluster_id")).toString(), QLatin1String("0000000000000007"));
    QCOMPARE(body.value(QLatin1String("state")).toString(), QLatin1String("ready"));
    const QJsonValue member = body.value(QLatin1String("members"))[0];
    QCOMPARE(member[QLatin1String("id")].toString(), QLatin1String("000000000000000a"));
    QCOMPARE(member[QLatin1String("state")].toString(), QLatin1String("suspect"));
    QCOMPARE(member[QLatin1String("since")].toString(), QLatin1String("1970-01-01T00:00:01.000Z"));
    QCOMPARE(member[QLatin1String("keys")].toInt(), 1); // Not 5, which the view still says.
    QCOMPARE(member[QLatin1String("memory_used_permille")].toInt(), 951);
    QCOMPARE(member[QLatin1String("disk_used_permille")].toInt(), 730);
    QCOMPARE(member[QLatin1String("may_lack")].toBool(), true);
    QCOMPARE(member[QLatin1String("clock_offset_ms")].toInt(), -7);
    QCOMPARE(member[QLatin1String("replication_lag_ms")].toInt(), 1200);
    QCOMPARE(member[QLatin1String("partitions_equal")].toInt(), 250);
    QCOMPARE(member[QLatin1String("compared_at")].toString(),
             QLatin1String("1970-01-01T00:00:02.000Z"));
    QVERIFY(member[QLatin1String("hints_pending")].isUndefined());
    const QJsonValue hinted = body.value(QLatin1String("members"))[1];
    QCOMPARE(hinted[QLatin1String("hints_pending")].toInt(), 12);
    QCOMPARE(hinted[QLatin1String("hints_dropped")].toBool(), true);
    const QJsonValue whole = body.value(QLatin1String("members"))[2];
    QCOMPARE(whole[QLatin1String("keys")].toInt(), 7);
    QCOMPARE(whole[QLatin1String("hints_pending")].toInt(-1), 0);
    QVERIFY(whole[QLatin1String("hints_dropped")].isUndefined());
}

void TestApi::layoutIsInStatusAndMetrics()
{
    core::MemberView self{.id = 1, .isSelf = true, .places = 64, .zone = "a"};
    core::MemberView other{.id = 2, .keys = 29, .bytes = 0, .places = 128, .isGivingAway = true};
    core::MemberView down{.id = 3, .places = 128, .holdsMovesBack = true};
    m_api->coordinator.setMembers({self, other, down});
    m_api->coordinator.setLayout({.step = 7,
                                  .groups = core::Groups(256, core::Group{{2, 3}, 1, 2}),
                                  .moving = 12,
                                  .copiesUp = 2,
                                  .capacity = core::PlacementView::Capacity{10, 20, false}});
    store("k", "1");
    QVERIFY(!objectOf(get("/v1/cluster")).contains(QLatin1String("groups")));
    const QJsonObject body = objectOf(get("/v1/cluster?placement"));
    const auto status = text::clusterStatusFromJson(get("/v1/cluster?placement").body);
    QVERIFY(status);
    // 30 keys in 192 partitions.
    const base::api::PlacementStatus expected{3,
                                              7,
                                              12,
                                              0,
                                              2,
                                              40,
                                              status->placement.bytes,
                                              base::api::PlacementStatus::Capacity{10, 20, false}};
    QVERIFY(status->placement == expected);
    QCOMPARE(status->members[0].partitions, 64);
    QCOMPARE(status->members[0].zone, "a");
    QVERIFY(status->members[1].isGivingAway && status->members[2].holdsMovesBack);
    const QJsonValue group = body[QLatin1String("groups")][255];
    QCOMPARE(group[QLatin1String("voters")][1].toString(), QLatin1String("0000000000000003"));
    QCOMPARE(group[QLatin1String("incoming")].toString(), QLatin1String("0000000000000001"));
    QCOMPARE(group[QLatin1String("outgoing")].toString(), QLatin1String("0000000000000002"));

    const QByteArray metrics = get("/metrics").body;
    for (const char *line : {"copies 3", "copies_up 2", "partitions 64", "moving 12",
                             "memory_bytes 10", "memory_limit_bytes 20", "survives_loss 0"})
        QVERIFY2(metrics.contains("\ndynakv_placement_" + QByteArray(line) + '\n'), line);
}

void TestApi::copiesNeedValidNumber()
{
    for (const char *wrong : {"", "?count=1", "?count=1025", "?count=x"})
        QCOMPARE(response(request(Method::Post, QByteArray("/v1/admin/copies") + wrong)).status,
                 400);
    const auto answer =
        rest::route(request(Method::Post, "/v1/admin/copies?count=5"), m_api->context);
    QCOMPARE(std::get<rest::Pending<core::OperatorRequest>>(answer).request.copies, 5);
}

void TestApi::leaveTellsWhetherItGoesOn()
{
    const QByteArray target =
        "/v1/admin/leave?node=" + core::toHex16(m_api->coordinator.clusterView()->self);
    const auto answer = rest::route(request(Method::Post, target), m_api->context);
    const auto code = [&answer] {
        const HttpResponse late = std::get<rest::Pending<core::OperatorRequest>>(answer).toResponse(
            {core::OperatorOutcome::Status::NotInTime, "why"});
        return objectOf(late).value(QLatin1String("code")).toString();
    };
    QCOMPARE(code(), QLatin1String("not_handed_over"));
    m_api->coordinator.setMembers({{.isSelf = true, .isGivingAway = true}});
    QCOMPARE(code(), QLatin1String("still_moving"));
    m_api->coordinator.setReadiness(core::Readiness::Leaving);
    QCOMPARE(code(), QLatin1String("not_handed_over"));
}

void TestApi::isReadyWhenCaughtUp()
{
    QCOMPARE(get("/readyz").status, 200);
    QCOMPARE(objectOf(get("/readyz?verbose")).value(QLatin1String("status")).toString(),
             QLatin1String("ready"));
    m_api->coordinator.setReadiness(core::Readiness::CatchingUp);
    const HttpResponse answer = get("/readyz");
    QCOMPARE(answer.status, 503);
    const QJsonArray checks = objectOf(answer).value(QLatin1String("checks")).toArray();
    QCOMPARE(checks[0][QLatin1String("ok")].toBool(), true);
    QCOMPARE(checks[1][QLatin1String("ok")].toBool(), false);
    QCOMPARE(get("/livez").status, 200);
    core::MemberView self{1, "a:1"};
    self.isSelf = true;
    self.problems = {{core::ProblemKind::DiskFull, "a:1 refuses values"}};
    m_api->coordinator.setMembers({self});
    QCOMPARE(objectOf(get("/readyz")).value(QLatin1String("detail")).toString(),
             QLatin1String("a:1 refuses values; This node is still fetching what it lacks."));
    m_api->coordinator.setReadiness(core::Readiness::Stopping);
    QCOMPARE(get("/readyz").status, 503);
    m_api->coordinator.setReadiness(core::Readiness::Left);
    QCOMPARE(objectOf(get("/readyz")).value(QLatin1String("code")).toString(),
             QLatin1String("left"));
}

void TestApi::isNotReadyWhileValuesAreRefused()
{
    core::MemberView self{1, "a:1"};
    self.isSelf = true;
    self.problems = {{core::ProblemKind::NoMajority, "a:1 reaches only 1 of 3 members"}};
    core::MemberView other{2, "b:1"};
    other.problems = {{core::ProblemKind::DiskFull, "b:1 refuses values"}};
    m_api->coordinator.setMembers({other, self});
    QCOMPARE(get("/readyz").status, 200);
    QCOMPARE(get("/readyz?current").status, 503);
    QCOMPARE(get("/readyz?reads&current").status, 200);
    QCOMPARE(objectOf(get("/v1/cluster")).value(QLatin1String("takes_writes")).toBool(), true);

    self.problems = {{core::ProblemKind::DiskFull, "a:1 refuses values"}};
    m_api->coordinator.setMembers({other, self});
    const QJsonObject cluster = objectOf(get("/v1/cluster"));
    QCOMPARE(cluster.value(QLatin1String("takes_writes")).toBool(true), false);
    const QJsonValue shown = cluster.value(QLatin1String("members"))[1][QLatin1String("problems")];
    QCOMPARE(shown[0][QLatin1String("code")].toString(), QLatin1String("disk_full"));
    QCOMPARE(shown[0][QLatin1String("detail")].toString(), QLatin1String("a:1 refuses values"));
    const QByteArray metrics = get("/metrics").body;
    QVERIFY(metrics.contains("\ndynakv_takes_writes 0\n"));
    QVERIFY(metrics.contains("\ndynakv_cluster_problems{code=\"disk_full\"} 2\n"));
    QVERIFY(metrics.contains("\ndynakv_cluster_problems{code=\"down\"} 0\n"));
    const QJsonObject answer = objectOf(get("/readyz"));
    QCOMPARE(answer.value(QLatin1String("status")).toInt(), 503);
    QCOMPARE(answer.value(QLatin1String("code")).toString(), QLatin1String("read_only"));
    QCOMPARE(answer.value(QLatin1String("detail")).toString(), QLatin1String("a:1 refuses values"));
    QCOMPARE(answer.value(QLatin1String("checks"))[4][QLatin1String("ok")].toBool(true), false);
    QCOMPARE(get("/readyz?reads").status, 200);

    self.problems = {{core::ProblemKind::Behind, "a:1 cannot answer reads", false, true}};
    m_api->coordinator.setMembers({other, self});
    QCOMPARE(get("/readyz?reads").status, 503);
    QCOMPARE(get("/readyz").status, 503);
}

void TestApi::indexListsAllEndpoints()
{
    const QJsonArray listed = objectOf(get("/")).value(QLatin1String("endpoints")).toArray();
    QCOMPARE(static_cast<std::size_t>(listed.size()), rest::routes().size());
    for (const char *each : {"POST /v1/batch", "GET /v1/watch", "POST /v1/admin/leave"})
        QVERIFY2(listed.contains(QLatin1String(each)), each);
}

void TestApi::returnsAllowedMethods()
{
    const HttpResponse refused = response(request(Method::Post, "/v1/keys"));
    QCOMPARE(refused.status, 405);
    QCOMPARE(headerOf(refused, "Allow"), "GET, HEAD, DELETE, OPTIONS");
    const HttpResponse options = response(request(Method::Options, "/membership"));
    QCOMPARE(options.status, 204);
    QCOMPARE(headerOf(options, "Allow"), "GET, HEAD, OPTIONS");
    QCOMPARE(get("/unknown").status, 404);
    QCOMPARE(get("/").status, 200);
    QCOMPARE(get("/version").status, 200);
    HttpRequest bodyless = request(Method::Put, "/key/a");
    QCOMPARE(response(bodyless).status, 411);
}

void TestApi::nodeThatIsBehindIsNotCurrent()
{
    QCOMPARE(get("/readyz?reads&current").status, 200);
    m_api->coordinator.setBehind();
    QCOMPARE(get("/readyz?reads").status, 200);
    QCOMPARE(get("/readyz?reads&current").status, 503);
    m_api->coordinator.setBehind(true); // It is only slow.
    QCOMPARE(get("/readyz?reads&current").status, 200);
    HttpRequest withoutToken = request(Method::Get, "/readyz?current");
    withoutToken.rights.reset();
    QCOMPARE(response(withoutToken).status, 503);
    withoutToken.query = "node=00000000000000ff";
    QCOMPARE(response(withoutToken).status, 409);
    QVERIFY(!response(withoutToken)
                 .body.contains(core::toHex16(m_api->coordinator.clusterView()->self)));
}

QTEST_GUILESS_MAIN(TestApi)
#include "tst_api.moc"
