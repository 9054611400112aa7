// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/cluster_status.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/problem.h"
#include "shared/base/limits.h"
#include "shared/text/report_readers.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

using namespace dynakv::base::api;
using dynakv::text::clusterStatusFromJson;

namespace {

QJsonObject objectOf(const ClusterStatus &status)
{
    return QJsonDocument::fromJson(toJson(status)).object();
}

ClusterStatus exampleStatus()
{
    MemberStatus full;
    full.redisRefusals = {{"XADD", 3}};
    full.id = "0123456789abcdef";
    full.address = "127.0.0.1:6660";
    full.clusterAddress = "127.0.0.1:16660";
    full.state = "alive";
    full.sinceMs = 1709210096789;
    full.isSelf = true;
    full.version = "0.1.0";
    full.keys = 9'007'199'254'740'993; // Above 2^53, so a double cannot hold it exactly.
    full.bytes = 0;
    full.rttMs = 0.25;
    full.memoryUsedPermille = 951;
    full.diskUsedPermille = 730;
    full.mayLack = true;
    full.clockOffsetMs = -3;
    full.replicationLagMs = 1200;
    full.hintsPending = 12;
    full.areHintsDropped = true;
    full.partitionsEqual = 255;
    full.comparedMs = 1709210096789;
    full.holdsPurgeBack = true;
    full.partitions = 128;
    full.zone = "rack1";
    full.isGivingAway = true;
    full.holdsMovesBack = true;
    full.problems = {{"disk_full", "127.0.0.1:6660 refuses values"}, {"behind", "it is slow"}};
    MemberStatus bare;
    bare.id = "fedcba9876543210";
    bare.address = "[::1]:6661";
    bare.clusterAddress = "[::1]:16661";
    bare.state = "down";
    ClusterStatus status;
    status.clusterId = "00000000000000aa";
    status.nodeId = full.id;
    status.timeMs = 1709210096789;
    status.state = "catching_up";
    status.detail = "12 of 256 partitions are fetched";
    status.takesWrites = false;
    status.members = {full, bare};
    status.purgedUpToMs = 1709210000000;
    status.placement = {3, 7, 12, 5, 2, 900, 8000, PlacementStatus::Capacity{10, 20, false}};
    return status;
}

} // namespace

class ApiValuesTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void clusterStatusRoundTrips();
    void unknownFieldsAreOmitted();
    void additionalFieldIsIgnored();
    void invalidClusterStatusIsRefused_data();
    void invalidClusterStatusIsRefused();
    void tooManyMembersAreRefused();
    void problemIsRead();
    void writerReplacesInvalidTextAndWritesLines();
    void invalidProblemIsRefused_data();
    void invalidProblemIsRefused();
};

void ApiValuesTest::clusterStatusRoundTrips()
{
    const auto read = clusterStatusFromJson(toJson(exampleStatus()));
    QVERIFY(read.has_value());
    QCOMPARE(*read, exampleStatus());
}

void ApiValuesTest::unknownFieldsAreOmitted()
{
    const QJsonArray members = objectOf(exampleStatus()).value(QLatin1String("members")).toArray();
    const QJsonObject bare = members.at(1).toObject();
    for (const char *name :
         {"version", "keys", "bytes", "rtt_ms", "memory_used_permille", "disk_used_permille",
          "may_lack", "clock_offset_ms", "replication_lag_ms", "hints_pending", "hints_dropped",
          "partitions_equal", "compared_at"})
        QVERIFY2(!bare.contains(QLatin1String(name)), name);
    QCOMPARE(members.at(0).toObject().value(QLatin1String("since")).toString(),
             QStringLiteral("2024-02-29T12:34:56.789Z"));
}

void ApiValuesTest::additionalFieldIsIgnored()
{
    QJsonObject object = objectOf(exampleStatus());
    object.insert(QLatin1String("epoch"), 7);
    QVERIFY(clusterStatusFromJson(QJsonDocument(object).toJson()).has_value());
}

void ApiValuesTest::invalidClusterStatusIsRefused_data()
{
    QTest::addColumn<QByteArray>("json");
    const QByteArray head = R"({"cluster_id":"","node_id":"","feature_level":2,)"
                            R"("max_value_bytes":1,)"
                            R"("time":"2024-01-01T00:00:00.000Z","state":"ready",)"
                            R"("placement":{"copies":1,"step":0,"moving":0,"full":0,)"
                            R"("copies_up":1,"keys":0,"bytes":0})";
    QTest::newRow("empty") << QByteArray("{}");
    QTest::newRow("no members") << head + "}";
    QTest::newRow("members of another type") << head + R"(,"members":{}})";
    QTest::newRow("a member that is no object") << head + R"(,"members":[1]})";
    const QByteArray member = R"("id":"a","address":"a:1","cluster_address":"a:2","state":"alive",)"
                              R"("partitions":0,"known_level":2)";
    const auto wrap = [&head](const QByteArray &fields) {
        return head + R"(,"members":[{)" + fields + "}]}";
    };
    QTest::newRow("no time") << wrap(member);
    QTest::newRow("a time that is a number") << wrap(member + R"(,"since":1)");
    const QByteArray timed = member + R"(,"since":"2024-01-01T00:00:00.000Z")";
    QVERIFY(clusterStatusFromJson(wrap(timed)));
    QTest::newRow("negative keys") << wrap(timed + R"(,"keys":-1)");
    QTest::newRow("fractional keys") << wrap(timed + R"(,"keys":1.5)");
    QTest::newRow("keys as text") << wrap(timed + R"(,"keys":"1")");
    QTest::newRow("keys beyond 64 bits") << wrap(timed + R"(,"keys":1e30)");
    QTest::newRow("self as a number") << wrap(timed + R"(,"self":1)");
    QTest::newRow("a problem without a text") << wrap(timed + R"(,"problems":[{"code":"down"}])");
}

void ApiValuesTest::invalidClusterStatusIsRefused()
{
    QFETCH(QByteArray, json);
    const QJsonDocument document = QJsonDocument::fromJson(json);
    QVERIFY(document.isObject());
    const auto read = clusterStatusFromJson(json);
    QVERIFY(!read.has_value());
    QVERIFY(!read.error().message.isEmpty());
}

void ApiValuesTest::tooManyMembersAreRefused()
{
    ClusterStatus status = exampleStatus();
    status.members.assign(dynakv::base::limits::kMembersMax + 1, status.members.front());
    QVERIFY(!clusterStatusFromJson(toJson(status)).has_value());
}

void ApiValuesTest::problemIsRead()
{
    const Problem problem{
        503,
        "too_few_replicas",
        "Too few replicas",
        "2 of 3 answered; retry",
        "req-1",
        {{QLatin1String("outcome"), QLatin1String("unknown")}, {QLatin1String("acked"), 2}}};
    const auto read = problemFromJson(
        R"({"type":"urn:dynakv:problem:too_few_replicas","status":503,"code":"too_few_replicas",)"
        R"("title":"Too few replicas","detail":"2 of 3 answered; retry","request_id":"req-1",)"
        R"("outcome":"unknown","acked":2})");
    QVERIFY(read.has_value());
    QCOMPARE(*read, problem);
}

void ApiValuesTest::writerReplacesInvalidTextAndWritesLines()
{
    JsonWriter json(1); // The buffer has to grow.
    json.beginObject().text("a", "x\xFF\n").number("b", qInf()).text({}, {}).endObject().endLine();
    const qsizetype firstLine = json.size();
    json.beginObject().raw("dropped", QByteArray(1000, '1'));
    json.truncate(firstLine);
    json.beginObject().base64("c", "\xFF").raw("d", "1e400").endObject().endLine();
    QCOMPARE(json.take(), "{\"a\":\"x\xEF\xBF\xBD\\n\",\"b\":null,\"\":\"\"}\n"
                          "{\"c\":\"/w==\",\"d\":1e400}\n");
}

void ApiValuesTest::invalidProblemIsRefused_data()
{
    QTest::addColumn<QByteArray>("body");
    for (const char *body :
         {"", "<html>", "[]", "{}", R"({"status":"404"})", R"({"status":0})", R"({"status":99999})",
          R"({"status":404,"code":1})", R"({"status":404)"})
        QTest::newRow(*body == '\0' ? "nothing" : body) << QByteArray(body);
}

void ApiValuesTest::invalidProblemIsRefused()
{
    QFETCH(QByteArray, body);
    QVERIFY(!problemFromJson(body).has_value());
}

QTEST_APPLESS_MAIN(ApiValuesTest)
#include "tst_api_values.moc"
