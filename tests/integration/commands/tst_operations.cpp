// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"
#include "tests/support/document_requests.h"
#include "tests/support/json_schema.h"
#include "tests/support/metrics_checker.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::DocumentRequest;
using test::HttpResult;

namespace {

QJsonObject member(const QJsonObject &object, const char *name)
{
    return object.value(QLatin1String(name)).toObject();
}

} // namespace

/// Tests the API for operators with real daemons.
class TestOperations : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase();
    void examplesOfApiDocumentWork();
    void metricsDescribeCluster();
    void keyReplicasShowsAllCopies();
    void logLevelChangesAtRuntime();
    void logLinesHaveRequestId();

private:
    static HttpResult ask(Cluster &cluster, const DocumentRequest &request);
    void checkAnswer(const DocumentRequest &request, const HttpResult &answer);
    bool hasNoJobRunning();

    std::unique_ptr<Cluster> m_cluster;
    QJsonObject m_document;
};

void TestOperations::initTestCase()
{
    m_cluster = std::make_unique<Cluster>(2);
    m_cluster->node(0).setOptions({QStringLiteral("--log-format=json")});
    QVERIFY(m_cluster->start());
    const HttpResult answer = m_cluster->rest(0).get("/openapi.json");
    QCOMPARE(answer.status, 200);
    m_document = answer.object();
    QVERIFY(!m_document.isEmpty());
}

HttpResult TestOperations::ask(Cluster &cluster, const DocumentRequest &request)
{
    // A stream does not end, so ask only for its headers.
    return test::Response(cluster.node(0).address(),
                          (request.isStream() ? "HEAD" : request.method) + ' ' + request.target +
                              " HTTP/1.1\r\n" + request.fields,
                          request.body)
        .finish();
}

/// Checks that the document describes the status of the answer, and that the body matches it.
void TestOperations::checkAnswer(const DocumentRequest &request, const HttpResult &answer)
{
    const test::JsonSchema schema(m_document);
    const QByteArray name = request.name();
    const QJsonObject responses = member(request.operation, "responses");
    const QString status = QString::number(answer.status);
    QVERIFY2(responses.contains(status),
             (name + ": " + status.toLatin1() + answer.body).constData());
    const QJsonObject response = schema.resolved(responses.value(status).toObject());
    const QJsonObject headers = member(response, "headers");
    QVERIFY2(answer.headers.contains("x-request-id"), name.constData());
    if (answer.body.isEmpty())
        return;
    const auto type = answer.headers.find("content-type");
    QVERIFY2(type != answer.headers.end(), name.constData());
    const QByteArray bareType = type->second.split(';').first();
    const QJsonObject content = member(response, "content");
    const QJsonObject described = member(content, bareType.constData());
    const bool isBytes = request.optional == "raw";
    QVERIFY2(!described.isEmpty() || isBytes, (name + ": " + bareType).constData());
    if (const QJsonObject line = member(described, "x-lineSchema"); !line.isEmpty()) {
        const auto faults = schema.lineFaults(answer.body, line, name);
        QVERIFY2(faults.isEmpty(), (faults.join("; ") + ": " + answer.body).constData());
        return;
    }
    if (isBytes || !bareType.endsWith("json"))
        return;
    const QJsonDocument body = QJsonDocument::fromJson(answer.body);
    const QJsonValue root = body.isArray() ? QJsonValue(body.array()) : QJsonValue(body.object());
    const auto faults = schema.faults(root, member(described, "schema"), name);
    QVERIFY2(faults.isEmpty(), (faults.join("; ") + ": " + answer.body).constData());
}

bool TestOperations::hasNoJobRunning()
{
    return !m_cluster->rest(0).get("/v1/jobs").body.contains("\"running\"");
}

void TestOperations::examplesOfApiDocumentWork()
{
    const test::JsonSchema schema(m_document);
    const auto requests = test::documentRequests(m_document);
    QVERIFY(requests.size() > 40);
    for (const DocumentRequest &request : requests) {
        const QByteArray name = request.name();
        const bool isPlain = request.optional.isEmpty();
        // A running job would refuse the next one, and later examples need its result.
        QVERIFY(test::waitUntil([this] { return hasNoJobRunning(); }, 30'000));
        const HttpResult answer = ask(*m_cluster, request);
        checkAnswer(request, answer);
        QVERIFY2(answer.status != 501, name.constData());
        if (!isPlain)
            continue;
        // Some examples cannot succeed here, for example because no node is down. Then the document
        // names the expected status.
        const int wanted = request.operation.value(QLatin1String("x-exampleStatus")).toInt(200);
        QVERIFY2(answer.status / 100 == wanted / 100, (name + ": " + answer.body).constData());
        const QByteArray status = QByteArray::number(answer.status);
        const QJsonObject responses = member(request.operation, "responses");
        const QJsonObject response = schema.resolved(member(responses, status.constData()));
        QVERIFY2(answer.status == 204 || !member(response, "content").isEmpty(), name.constData());
    }
}

void TestOperations::metricsDescribeCluster()
{
    QVERIFY(m_cluster->rest(0).putValue("counted", "1"));
    QVERIFY(m_cluster->waitForValue("counted", "1"));
    const QByteArray other = m_cluster->node(1).address().toString();
    const auto value = [this](const QByteArray &series) {
        const test::MetricsChecker checker(m_cluster->rest(0).get("/metrics").body);
        return checker.faults().isEmpty() ? checker.value(series).value_or(-1) : -2;
    };
    // The node updates these metrics once per second.
    const auto becomes = [&value](const QByteArray &series, auto holds) {
        return test::waitUntil([&] { return holds(value(series)); }, 20'000);
    };
    const auto isPositive = [](double each) { return each > 0; };
    QVERIFY(
        becomes(R"(dynakv_cluster_members{state="alive"})", [](double each) { return each == 2; }));
    QVERIFY(becomes(R"(dynakv_writes_total{outcome="done"})", isPositive));
    const HttpResult refused =
        test::Response(m_cluster->node(0).address(),
                       "DELETE /key/counted HTTP/1.1\r\nIf-Match: \"none\"\r\n", {})
            .finish();
    QCOMPARE(refused.status, 412);
    QVERIFY(becomes(R"(dynakv_http_requests_total{method="DELETE",route="/key/{key}",code="412"})",
                    isPositive));
    QVERIFY(becomes(R"(dynakv_cluster_messages_total{type="push",direction="sent"})", isPositive));
    QVERIFY(becomes(R"(dynakv_cluster_messages_total{type="push_ack",direction="received"})",
                    isPositive));
    QVERIFY(becomes(R"(dynakv_cluster_bytes_total{direction="received"})", isPositive));
    // The round-trip time is measured in milliseconds, so it can be 0 on the loopback.
    QVERIFY(becomes("dynakv_cluster_rtt_seconds{member=\"" + other + "\"}",
                    [](double each) { return each >= 0; }));
    QVERIFY(becomes("dynakv_replication_lag_seconds{member=\"" + other + "\"}",
                    [](double each) { return each == 0; }));
    QVERIFY(becomes("dynakv_sync_partitions_equal{member=\"" + other + "\"}", isPositive));
    QVERIFY(becomes("dynakv_node_turn_duration_seconds_count", isPositive));
    QVERIFY(becomes("dynakv_storage_sync_duration_seconds_count", isPositive));
    QVERIFY(becomes("process_resident_memory_bytes", [](double each) { return each > 1e6; }));
    QVERIFY(becomes("process_start_time_seconds", [](double each) { return each > 1e9; }));
    QVERIFY(becomes("process_open_fds", [](double each) { return each > 5; }));
    // The lag must grow while the other node does not confirm writes.
    const QByteArray lag = "dynakv_replication_lag_seconds{member=\"" + other + "\"}";
    bool isOlder = false;
    for (int attempt = 0; attempt < 3 && !isOlder; ++attempt) {
        m_cluster->node(1).pause();
        QVERIFY(m_cluster->rest(0).putValue("counted", "2"));
        // The metric exists only until the link is closed, which happens after a few seconds.
        isOlder = becomes(lag, isPositive);
        m_cluster->node(1).resume();
        QVERIFY(m_cluster->waitForAll());
    }
    QVERIFY(isOlder);
}

void TestOperations::keyReplicasShowsAllCopies()
{
    const auto replicas = [this](const QByteArray &query) {
        const HttpResult answer = m_cluster->rest(0).get("/v1/key-replicas/shared" + query);
        return answer.status == 200 ? answer.object() : QJsonObject();
    };
    const auto of = [](const QJsonObject &object, bool isSelf) {
        for (const QJsonValue &each : object.value(QLatin1String("replicas")).toArray()) {
            if (each[QLatin1String("self")].toBool() == isSelf)
                return each.toObject();
        }
        return QJsonObject();
    };
    QVERIFY(m_cluster->rest(0).putValue("shared", "1"));
    QVERIFY(m_cluster->waitForValue("shared", "1"));
    const QJsonObject both = replicas({});
    QCOMPARE(both.value(QLatin1String("equal")).toBool(), true);
    const QJsonObject mine = of(both, true);
    const QJsonObject theirs = of(both, false);
    QVERIFY(mine.value(QLatin1String("version")).isString());
    for (const char *name : {"answered", "held", "version", "hash", "size", "kind"})
        QCOMPARE(theirs.value(QLatin1String(name)), mine.value(QLatin1String(name)));
    // A silent member delays the answer only by the requested timeout.
    m_cluster->node(1).pause();
    const QJsonObject silent = of(replicas("?timeout=200"), false);
    m_cluster->node(1).resume();
    QCOMPARE(silent.value(QLatin1String("answered")).toBool(true), false);
    QVERIFY(!silent.value(QLatin1String("detail")).toString().isEmpty());
    QVERIFY(m_cluster->waitForAll());
    QCOMPARE(m_cluster->rest(0).del("/key/shared").status, 200);
    QVERIFY(m_cluster->waitForValue("shared", {}));
    QVERIFY(test::waitUntil(
        [&] {
            return of(replicas({}), false).value(QLatin1String("kind")) ==
                   QLatin1String("tombstone");
        },
        30'000));
}

void TestOperations::logLevelChangesAtRuntime()
{
    const auto post = [this](const QByteArray &target) {
        return m_cluster->rest(0).begin("POST", target).finish();
    };
    const auto isLogged = [this](const QByteArray &what) {
        return m_cluster->node(0).log().contains(what);
    };
    QCOMPARE(post("/v1/admin/log-level?level=info").status, 200);
    QCOMPARE(m_cluster->rest(0).get("/key/unseen").status, 404);
    HttpResult changed = post("/v1/admin/log-level?level=info,http.access=debug");
    QCOMPARE(changed.status, 200);
    QCOMPARE(changed.object().value(QLatin1String("level")).toString(),
             QStringLiteral("info,http.access=debug"));
    QCOMPARE(m_cluster->rest(0).get("/key/seen").status, 404);
    changed = post("/v1/admin/log-level?level=info");
    QCOMPARE(changed.object().value(QLatin1String("before")).toString(),
             QStringLiteral("info,http.access=debug"));
    QCOMPARE(m_cluster->rest(0).get("/key/unseen").status, 404);
    QCOMPARE(post("/v1/admin/log-level?level=loud").status, 400);
    QVERIFY(test::waitUntil([&] { return isLogged(" ms, key seen"); }, 30'000));
    QVERIFY(!isLogged("unseen"));
    QVERIFY(isLogged("the log rules are now info"));
}

void TestOperations::logLinesHaveRequestId()
{
    m_cluster->rest(0).begin("POST", "/v1/admin/log-level?level=debug").finish();
    const HttpResult missing = m_cluster->rest(0).get("/key/whose");
    m_cluster->rest(0).begin("POST", "/v1/admin/log-level?level=info").finish();
    const QByteArray id = missing.headers.at("x-request-id");
    QCOMPARE(missing.object().value(QLatin1String("request_id")).toString().toUtf8(), id);
    QByteArray line;
    QVERIFY(test::waitUntil(
        [&] {
            for (const QByteArray &each : m_cluster->node(0).log().split('\n')) {
                if (each.contains("key whose"))
                    line = each;
            }
            return !line.isEmpty();
        },
        30'000));
    const QJsonObject object = QJsonDocument::fromJson(line).object();
    QCOMPARE(object.value(QLatin1String("request_id")).toString().toUtf8(), id);
    QCOMPARE(object.value(QLatin1String("category")).toString(),
             QStringLiteral("dynakv.http.access"));
}

QTEST_GUILESS_MAIN(TestOperations)
#include "tst_operations.moc"
