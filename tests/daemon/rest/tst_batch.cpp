// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/batch_line.h"
#include "daemon/rest/router.h"
#include "shared/base/limits.h"
#include "tests/daemon/rest/api_fixture.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

#include <future>

using namespace dynakv;
using namespace dynakv::http;
using namespace dynakv::rest;

using test::headerOf;

namespace {

constexpr qint64 kNowMs = 1'700'000'000'000;
constexpr qsizetype kValueBytesMax = 1 << 20;

QList<QJsonObject> linesOf(const HttpResponse &response)
{
    QList<QJsonObject> lines;
    for (const QByteArray &line : response.body.split('\n')) {
        if (!line.isEmpty())
            lines.append(QJsonDocument::fromJson(line).object());
    }
    return lines;
}

QList<int> statusesOf(const HttpResponse &response)
{
    QList<int> statuses;
    for (const QJsonObject &line : linesOf(response))
        statuses.append(line.value(QLatin1String("status")).toInt());
    return statuses;
}

QString codeOf(const QJsonObject &line)
{
    return line.value(QLatin1String("error"))[QLatin1String("code")].toString();
}

} // namespace

/// `POST /v1/batch`.
class TestBatch : public QObject
{
    Q_OBJECT

private:
    HttpResponse post(const QByteArray &body, const QByteArray &query = {},
                      const QByteArray &type = "application/x-ndjson")
    {
        HttpRequest request;
        request.rights = security::unlimitedRights();
        request.method = Method::Post;
        request.path = "/v1/batch";
        request.query = query;
        request.contentType = type;
        request.hasBody = true;
        request.body = body;
        request.requestId = "r1";
        HandlerResult answer = route(request, m_api->context);
        m_asked.reset();
        if (const auto *reads = std::get_if<Pending<core::ReadGroup>>(&answer)) {
            m_asked = reads->request.concern;
            HandlerResult next;
            m_api->coordinator.submit(
                reads->request, [&](const auto &outcomes) { next = reads->toResponse(outcomes); });
            answer = next;
        }
        if (const auto *all = std::get_if<Pending<core::TransactionRequest>>(&answer)) {
            m_asked = all->request.reads;
            HttpResponse response;
            m_api->coordinator.submit(all->request, [&](const auto &outcome) {
                response = std::get<HttpResponse>(all->toResponse(outcome));
            });
            return response;
        }
        const auto *group = std::get_if<Pending<core::WriteGroup>>(&answer);
        if (!group)
            return std::get<HttpResponse>(answer);
        std::promise<std::vector<core::WriteOutcome>> done;
        m_api->coordinator.submit(group->request,
                                  [&done](auto outcomes) { done.set_value(std::move(outcomes)); });
        return std::get<HttpResponse>(group->toResponse(done.get_future().get()));
    }
    void store(const QByteArray &key, const QByteArray &value, const QByteArray &type = {})
    {
        m_api->table.apply(core::Record{key, core::RecordKind::Value, {1, 7}, 0, type, {}, value});
    }

    std::unique_ptr<test::ApiFixture> m_api;
    std::optional<core::ReadConcern> m_asked; ///< Set if the last batch asked other members.

private Q_SLOTS:
    void init();
    void cleanup() { m_api.reset(); }
    void answersFollowTheOrderOfLines();
    void laterLinesSeeEarlierWrites();
    void additionsAndMergesAnswerWithTheirValue();
    void invalidUpdatesAreRefused();
    void resultsOfMergesShareTheSizeOfTheAnswer();
    void valueWithLineBreaksStaysInItsLine();
    void getsAreNotWeakerThanReadReplicas();
    void nodeThatLacksWritesAsksOthers_data();
    void nodeThatLacksWritesAsksOthers();
    void lineMayHaveCondition();
    void optionsApplyToAllWrites();
    void badLineFailsAlone_data();
    void badLineFailsAlone();
    void refusesInvalidBatch();
    void refusesValuesBeyondAnswerLimit();
    void batchesShareLimitedMemory();
    void limitsAnswerToLongKeys();
    void returnsOutcomeOfEachWrite();
    void transactionRunsItsLinesInOrder();
    void transactionNamesTheLineThatFails_data();
    void transactionNamesTheLineThatFails();
    void transactionNamesItsLimits();
    void lockedKeyIsNotReadFromTheTable();
};

void TestBatch::init()
{
    m_api = std::make_unique<test::ApiFixture>(kNowMs, kValueBytesMax);
}

void TestBatch::transactionRunsItsLinesInOrder()
{
    m_api->table.apply(core::Record{"a", core::RecordKind::Value, {1, 7}, 2 * kNowMs, {}, {}, "5"});
    store("doc", R"({"x":1})");
    const QByteArray old = core::Version{1, 7}.toString();
    const HttpResponse response = post(R"({"op":"check","key":"doc","if_match":")" + old + R"("}
{"op":"get","key":"a"}
{"op":"put","key":"a","json_b64":"WwoxXQ==","ttl":"keep","if_match":"*"}
{"op":"add","key":"n","amount":2}
{"op":"add","key":"n","amount":3}
{"op":"merge","key":"doc","patch":{"y":2}}
{"op":"get","key":"doc"}
{"op":"delete","key":"n"}
{"op":"check","key":"n","if_none_match":"*"}
{"op":"get","key":"n"})",
                                       "atomic=true");
    QCOMPARE(statusesOf(response), (QList<int>{200, 200, 200, 200, 200, 200, 200, 200, 200, 404}));
    const QList<QJsonObject> lines = linesOf(response);
    const core::Record written = m_api->table.find("a").value();
    QCOMPARE(written.value, "[\n1]");
    QCOMPARE(written.expiresAtMs, 2 * kNowMs);
    QCOMPARE(lines[0][u"version"].toString().toUtf8(), old);
    QCOMPARE(lines[1][u"value"].toInt(), 5);
    QCOMPARE(lines[4][u"value"].toInt(), 5);
    QCOMPARE(lines[6][u"value"].toObject().size(), 2);
    QCOMPARE(lines[6][u"version"].toString().toUtf8(), tagOf(written).toString());
    QVERIFY(!lines[8].contains(u"version") && !m_asked);
    // Without a change, it takes no locks.
    QCOMPARE(statusesOf(post(R"({"op":"check","key":"a","if_match":"*"})", "atomic=true&r=quorum")),
             QList<int>{200});
    QVERIFY(m_asked == core::ReadConcern{core::ReadConcern::Kind::Quorum});
    QCOMPARE(statusesOf(post(R"({"op":"check","key":"a","if_match":"*"})")), QList<int>{400});
}

void TestBatch::transactionNamesTheLineThatFails_data()
{
    QTest::addColumn<QByteArray>("line");
    QTest::addColumn<int>("status");
    const auto row = [](const char *line, int status) {
        QTest::newRow(line) << QByteArray(line) << status;
    };
    row(R"({"op":"check","key":"k","if_none_match":"*"})", 412);
    row(R"({"op":"put","key":"new","value":2,"if_none_match":"*"})", 412);
    row(R"({"op":"add","key":"k","amount":1})", 409);
    row(R"({"op":"merge","key":"none","patch":{}})", 404);
    row(R"({"op":"check","key":"k"})", 400);
    row(R"({"op":"put","key":"k","json_b64":"WzEs"})", 400);
    row(R"({"op":"put","key":"k","value":1,"ttl":"keep"})", 400);
    row(R"({"op":"get","key":"k","at_least":"0000000000000001-0000000000000007"})", 400);
    row("{", 400);
}

void TestBatch::transactionNamesTheLineThatFails()
{
    QFETCH(QByteArray, line);
    QFETCH(int, status);
    store("k", "true");
    const HttpResponse response = post(R"({"op":"put","key":"new","value":1})"
                                       "\n" +
                                           line +
                                           "\n"
                                           R"({"op":"delete","key":"k"})",
                                       "atomic=true");
    QCOMPARE(response.status, status);
    QCOMPARE(linesOf(response).value(0)[u"line"].toInt(), 2);
    QCOMPARE(m_api->table.recordCount(), 1);
    QCOMPARE(m_api->table.find("k")->value, "true");
}

void TestBatch::transactionNamesItsLimits()
{
    const auto puts = [this](int keys, qsizetype bytes) {
        QByteArray body;
        for (int i = 0; i < keys; ++i)
            body += R"({"op":"put","key":"k)" + QByteArray::number(i) + R"(","value":)" +
                    ('"' + QByteArray(bytes - 2, 'v') + '"') + "}\n";
        return post(body, "atomic=true");
    };
    QCOMPARE(puts(300, 4096).status, 200);
    QCOMPARE(puts(0, 0).status, 200);
    const QByteArray get = R"({"op":"get","key":"k0"})"
                           "\n";
    QVERIFY(post(get.repeated(3073) + R"({"op":"delete","key":"k0"})", "atomic=true")
                .body.contains("at most 12 MiB"));
    QCOMPARE(statusesOf(post(get.repeated(3072), "atomic=true")), QList<int>(3072, 200));
}

void TestBatch::lockedKeyIsNotReadFromTheTable()
{
    core::Record locked{"k", core::RecordKind::Value, {1, 7}, 0, {}, {}, "1"};
    core::setLock(locked, core::Attempt{7});
    m_api->table.apply(locked);
    post(R"({"op":"get","key":"other"})");
    QVERIFY(!m_asked);
    post(R"({"op":"get","key":"k"})");
    QVERIFY(m_asked);
    const auto asksNode = [this](const QByteArray &path, const QByteArray &query,
                                 const QByteArray &snapshot) {
        HttpRequest request;
        request.rights = security::unlimitedRights();
        request.path = path;
        request.query = query;
        request.snapshot = snapshot;
        return !std::holds_alternative<HttpResponse>(route(request, m_api->context));
    };
    QVERIFY(asksNode("/key/k", {}, {}) && !asksNode("/key/other", {}, {}));
    QVERIFY(asksNode("/v1/keys", "prefix=k", "true"));
    QVERIFY(!asksNode("/v1/keys", "prefix=k", {}));
}

void TestBatch::batchesShareLimitedMemory()
{
    const auto budget = m_api->context.memory = std::make_shared<base::MemoryBudget>(300'000);
    store("k", QByteArray(100'000, 'v'), "text/plain");
    const QByteArray get = R"({"op":"get","key":"k"})"
                           "\n";
    const QByteArray put = R"({"op":"put","key":"x","value":1})"
                           "\n";
    QCOMPARE(statusesOf(post(get + get)), (QList<int>{200, 503}));
    QCOMPARE(statusesOf(post(get + get + put)), (QList<int>{200, 503, 200}));
    QCOMPARE(post(put.repeated(200)).status, 503);
    QCOMPARE(budget->usedBytes(), 0);
    base::Reservation others(budget);
    others.count(400'000);
    QCOMPARE(statusesOf(post(put)), QList<int>{200});
}

void TestBatch::answersFollowTheOrderOfLines()
{
    store("there", "{\"old\": 1.0}");
    store("raw", "\x01\xFF", "image/png");
    const HttpResponse response =
        post(R"({"op":"put","key":"a","value":12345678901234567890,"ttl":60}
{"op":"get","key":"there"}
{"op":"get","key":"missing"}
{"op":"delete","key":"there"}
{"op":"put","key_b64":"/wA=","value_b64":"AAEC"}
{"op":"put","key":"typed","value_b64":"AAEC","content_type":"text/plain"}
{"op":"get","key":"raw"})");
    QCOMPARE(response.status, 200);
    QCOMPARE(response.contentType, "application/x-ndjson");
    QCOMPARE(headerOf(response, "DynaKV-Durability"), "sync; replicas=1/3");
    QCOMPARE(statusesOf(response), (QList<int>{200, 200, 404, 200, 200, 200, 200}));
    const QByteArrayList lines = response.body.split('\n');
    QCOMPARE(lines.size(), 8);
    QCOMPARE(lines[7], "");
    QVERIFY2(lines[0].startsWith("{\"key\":\"a\",\"status\":200,\"version\":\""),
             lines[0].constData());
    QVERIFY2(lines[1].endsWith(",\"value\":{\"old\": 1.0}}"), lines[1].constData());
    QVERIFY2(lines[4].startsWith("{\"key_b64\":\"/wA=\",\"status\":200"), lines[4].constData());
    QVERIFY2(lines[6].endsWith(R"("value":"Af8=","encoding":"base64","content_type":"image/png"})"),
             lines[6].constData());
    QCOMPARE(m_api->coordinator.submittedCount(), 1);
    const auto a = m_api->table.find("a");
    QCOMPARE(a->value, "12345678901234567890");
    QCOMPARE(a->expiresAtMs, a->version.clockMs() + 60'000);
    QCOMPARE(linesOf(response)[0].value(QLatin1String("version")).toString().toLatin1(),
             a->version.toString());
    QVERIFY(!m_api->table.find("there")->isLive(kNowMs));
    QCOMPARE(m_api->table.find(QByteArray("\xFF\0", 2))->contentType, "application/octet-stream");
    QCOMPARE(m_api->table.find("typed")->contentType, "text/plain");
}

void TestBatch::additionsAndMergesAnswerWithTheirValue()
{
    store("user", "{\n\"a\": 1.0}");
    store("raw", "1", "text/plain");
    const HttpResponse response = post(R"({"op":"add","key":"n","amount":5,"ttl":60}
{"op":"add","key":"n","amount":-6,"min":0}
{"op":"get","key":"n"}
{"op":"merge","key":"user","patch":{"b":2}}
{"op":"get","key":"user"}
{"op":"merge","key":"raw","patch":{}}
{"op":"merge","key":"missing","patch":{}}
{"op":"merge","key":"n","patch":{}}
{"op":"merge","key":"user","patch":null}
{"op":"put","key":"n","value":1})");
    QCOMPARE(statusesOf(response), (QList{200, 409, 200, 200, 200, 409, 404, 409, 409, 200}));
    const QByteArrayList lines = response.body.split('\n');
    QVERIFY2(lines[0].endsWith(R"("value":5})"), lines[0].constData());
    QCOMPARE(lines[2], lines[0]);
    QVERIFY2(lines[3].endsWith(R"("value":{ "a": 1.0, "b": 2}})"), lines[3].constData());
    QCOMPARE(lines[4], lines[3]);
    QCOMPARE(codeOf(linesOf(response)[1]), u"out_of_bounds");
    QCOMPARE(codeOf(linesOf(response)[5]), u"not_json");
    QCOMPARE(codeOf(linesOf(response)[7]), u"not_an_object");
    QVERIFY(m_api->coordinator.lastRequest()
                .is<core::OrderedWrite>()); // The put must stay behind the additions.
}

void TestBatch::invalidUpdatesAreRefused()
{
    for (const char *members :
         {R"("op":"add")", R"("op":"add","amount":1.5)", R"("op":"add","amount":"1")",
          R"("op":"add","amount":9223372036854775808)", R"("op":"add","amount":1,"min":2,"max":1)",
          R"("op":"add","amount":1,"max":null)", R"("op":"add","amount":1,"value":1)",
          R"("op":"merge")", R"("op":"merge","value":{})", R"("op":"merge","patch":{},"min":1)",
          R"("op":"put","value":1,"patch":{})", R"("op":"delete","amount":1)"}) {
        const HttpResponse response = post("{\"key\":\"k\"," + QByteArray(members) + '}');
        QVERIFY2(codeOf(linesOf(response).first()) == u"bad_line", members);
    }
    QCOMPARE(m_api->coordinator.submittedCount(), 0);
}

void TestBatch::resultsOfMergesShareTheSizeOfTheAnswer()
{
    store("large", R"({"text":")" + QByteArray(900'000, 'x') + "\"}");
    store("small", "{}");
    const QByteArray merge = R"({"op":"merge","key":"large","patch":{"n":1}})"
                             "\n";
    const auto lines = linesOf(post(merge.repeated(20) + R"({"op":"get","key":"large"}
{"op":"merge","key":"small","patch":{"n":1}})"));
    QCOMPARE(lines[0].keys().join(u' '), u"key status version");
    QCOMPARE(codeOf(lines[20]), u"too_large");
    QVERIFY(lines[21].contains(u"value"));
}

void TestBatch::laterLinesSeeEarlierWrites()
{
    store("k", "0");
    const HttpResponse response = post(R"({"op":"get","key":"k"}
{"op":"put","key":"k","value":1}
{"op":"get","key":"k"}
{"op":"put","key":"k","value":2}
{"op":"get","key":"k"}
{"op":"delete","key":"k"}
{"op":"get","key":"k"}
{"op":"put","key":"k","value":3}
)");
    QCOMPARE(statusesOf(response), (QList<int>{200, 200, 200, 200, 200, 200, 404, 200}));
    const QList<QJsonObject> lines = linesOf(response);
    for (int i = 0; i < 3; ++i)
        QCOMPARE(lines[i * 2].value(QLatin1String("value")).toInt(-1), i);
    QCOMPARE(lines[2].value(QLatin1String("version")), lines[1].value(QLatin1String("version")));
    QCOMPARE(m_api->table.find("k")->value, "3");
}

void TestBatch::valueWithLineBreaksStaysInItsLine()
{
    store("k", "[\r\n1,\n\"a\\nb\"]");
    const HttpResponse response = post(R"({"op":"get","key":"k"})");
    QVERIFY2(response.body.endsWith(R"("value":[  1, "a\nb"]})"
                                    "\n"),
             response.body.constData());
}

void TestBatch::getsAreNotWeakerThanReadReplicas()
{
    const QByteArray lines = R"({"op":"put","key":"a","value":1}
{"op":"get","key":"a"})";
    m_api->context.settings.readConcern = *core::parseReadConcern("quorum");
    QCOMPARE(statusesOf(post(lines)), (QList<int>{200, 200}));
    QVERIFY(m_asked == core::parseReadConcern("quorum"));
    QCOMPARE(statusesOf(post(lines, "r=1")), (QList<int>{200, 200}));
    QVERIFY(!m_asked);
    QCOMPARE(post(lines, "r=most").status, 400);
    m_api->coordinator.answerReadsWith({.status = core::ReadOutcome::Status::TooFewReplicas});
    QCOMPARE(statusesOf(post(lines, "r=all")), (QList<int>{200, 503}));
    QVERIFY(m_asked == core::parseReadConcern("all"));
}

void TestBatch::nodeThatLacksWritesAsksOthers_data()
{
    QTest::addColumn<bool>("isJoining");
    QTest::newRow("behind") << false;
    QTest::newRow("joining") << true;
}

void TestBatch::nodeThatLacksWritesAsksOthers()
{
    QFETCH(const bool, isJoining);
    store("k", "1");
    if (isJoining) {
        m_api->coordinator.setReadiness(core::Readiness::Joining);
        m_api->coordinator.setStandIn();
    } else {
        m_api->coordinator.setBehind();
    }
    m_api->coordinator.answerReadsWith({.record = core::Record{.key = "k", .value = "2"}});
    const QList<QJsonObject> lines = linesOf(post(R"({"op":"get","key":"k"}
{"op":"put","key":"k","value":3}
{"op":"get","key":"k"})"));
    QCOMPARE(lines.size(), 3);
    QCOMPARE(lines[0].value(QLatin1String("value")).toInt(), 2);
    QCOMPARE(lines[2].value(QLatin1String("value")).toInt(), 3);
}

void TestBatch::lineMayHaveCondition()
{
    store("k", "0");
    const QByteArray version = m_api->table.find("k")->version.toString();
    const QByteArray put = R"({"op":"put","key":"k","value":1,)";
    const QByteArray matching = put + "\"if_match\":";
    const QByteArray creating = put + "\"if_none_match\":\"*\"}\n";
    const HttpResponse response = post(
        creating + matching + '"' + version + "\"}\n" + matching + "\"\\\"" + version +
        "\\\"\"}\n" +
        R"({"op":"delete","key":"k","if_none_match":"0000000000000001-0000000000000002"})" + '\n' +
        creating + "{\"op\":\"get\",\"key\":\"k\"}\n" + R"({"op":"put","key":"l","value":1})");
    QCOMPARE(statusesOf(response), (QList<int>{412, 200, 412, 200, 200, 200, 200}));
    const QList<QJsonObject> lines = linesOf(response);
    QCOMPARE(lines[0].value(QLatin1String("version")).toString().toLatin1(), version);
    QCOMPARE(lines[2].value(QLatin1String("version")), lines[1].value(QLatin1String("version")));
    QCOMPARE(m_api->table.find("k")->value, "1");
    // If one line of a key has a condition, all its lines go to the home of the key, which keeps
    // them in order.
    QVERIFY(!m_api->coordinator.lastRequest().is<core::OrderedWrite>());
    QCOMPARE(
        statusesOf(post(put + "\"if_match\":\"*\"}\n" + R"({"op":"put","key":"k","value":2})")),
        (QList<int>{200, 200}));
    QVERIFY(m_api->coordinator.lastRequest().is<core::OrderedWrite>());
}

void TestBatch::optionsApplyToAllWrites()
{
    const HttpResponse response =
        post(R"({"op":"delete","key":"k"})", "w=1&durability=interval&timeout=77");
    QCOMPARE(statusesOf(response), QList<int>{200});
    QCOMPARE(m_api->coordinator.lastRequest().durability, core::Durability::Interval);
    QCOMPARE(m_api->coordinator.lastRequest().timeoutMs, 77);
    for (const char *bad : {"w=0", "w=few", "durability=memory", "timeout=0", "ttl=5", "w=1&w=1"})
        QCOMPARE(post("{}", bad).status, 400);
}

void TestBatch::badLineFailsAlone_data()
{
    QTest::addColumn<QByteArray>("line");
    QTest::addColumn<int>("status");
    QTest::addColumn<QString>("code");
    const auto row = [](const char *name, const QByteArray &line, int status, const char *code) {
        QTest::newRow(name) << line << status << QString::fromLatin1(code);
    };
    row("empty", "", 400, "bad_json");
    row("white space", " \r", 400, "bad_json");
    row("truncated", R"({"op":"put","key":"k","val)", 400, "bad_json");
    row("no object", "[1]", 400, "bad_json");
    row("two objects", R"({"op":"get","key":"k"}{"op":"get","key":"k"})", 400, "bad_json");
    row("NUL", QByteArray("{\"op\":\"get\",\"key\":\"k\0\"}", 23), 400, "bad_json");
    row("NUL behind it", QByteArray("{\"op\":\"get\",\"key\":\"k\"}\0", 23), 400, "bad_json");
    row("bad UTF-8", "{\"op\":\"get\",\"key\":\"k\xFF\"}", 400, "bad_json");
    row("overlong UTF-8", "{\"op\":\"get\",\"key\":\"\xC0\x80\"}", 400, "bad_json");
    row("a lone surrogate", R"({"op":"get","key":"\ud800"})", 400, "bad_json");
    row("a member twice", R"({"op":"get","key":"k","key":"l"})", 400, "bad_json");
    row("too deep",
        "{\"op\":\"put\",\"key\":\"k\",\"value\":" + QByteArray(65, '[') + QByteArray(65, ']') +
            '}',
        400, "bad_json");
    row("a huge number", R"({"op":"put","key":"k","value":1e999})", 400, "bad_json");
    row("no key", R"({"op":"get"})", 400, "bad_key");
    row("two keys", R"({"op":"get","key":"k","key_b64":"aw=="})", 400, "bad_key");
    row("an empty key", R"({"op":"get","key":""})", 400, "bad_key");
    row("a long key", "{\"op\":\"get\",\"key\":\"" + QByteArray(1025, 'k') + "\"}", 400, "bad_key");
    row("a key that is a number", R"({"op":"get","key":1})", 400, "bad_line");
    row("a key that is no base64", R"({"op":"get","key_b64":"a?b="})", 400, "bad_line");
    row("no operation", R"({"key":"k"})", 400, "bad_line");
    row("another operation", R"({"op":"PUT","key":"k","value":1})", 400, "bad_line");
    row("an unknown member", R"({"op":"get","key":"k","r":1})", 400, "bad_line");
    row("no value", R"({"op":"put","key":"k"})", 400, "bad_line");
    row("two values", R"({"op":"put","key":"k","value":1,"value_b64":""})", 400, "bad_line");
    row("a value that is no base64", R"({"op":"put","key":"k","value_b64":"*"})", 400, "bad_line");
    row("a type of JSON", R"({"op":"put","key":"k","value":1,"content_type":"a/b"})", 400,
        "bad_line");
    row("no type", R"({"op":"put","key":"k","value_b64":"","content_type":"ab"})", 400, "bad_type");
    row("a get with a value", R"({"op":"get","key":"k","value":1})", 400, "bad_line");
    row("a delete with a ttl", R"({"op":"delete","key":"k","ttl":1})", 400, "bad_line");
    row("a ttl of nothing", R"({"op":"put","key":"k","value":1,"ttl":0})", 400, "bad_ttl");
    row("half a ttl", R"({"op":"put","key":"k","value":1,"ttl":1.5})", 400, "bad_ttl");
    row("a ttl in words", R"({"op":"put","key":"k","value":1,"ttl":"60"})", 400, "bad_ttl");
    row("nothing to match", R"({"op":"put","key":"k","value":1,"if_match":"*"})", 412,
        "precondition_failed");
    row("a get with a condition", R"({"op":"get","key":"k","if_none_match":"*"})", 400, "bad_line");
    row("a condition of words", R"({"op":"put","key":"k","value":1,"if_match":"one"})", 400,
        "bad_condition");
    row("a condition in numbers", R"({"op":"delete","key":"k","if_match":1})", 400, "bad_line");
    row("a large value",
        "{\"op\":\"put\",\"key\":\"k\",\"value\":\"" + QByteArray(kValueBytesMax, 'v') + "\"}", 413,
        "too_large");
}

void TestBatch::badLineFailsAlone()
{
    QFETCH(QByteArray, line);
    QFETCH(int, status);
    QFETCH(QString, code);
    const HttpResponse response = post("{\"op\":\"put\",\"key\":\"before\",\"value\":1}\n" + line +
                                       "\n{\"op\":\"put\",\"key\":\"behind\",\"value\":2}\r\n");
    QCOMPARE(statusesOf(response), (QList<int>{200, status, 200}));
    const QJsonObject answer = linesOf(response)[1];
    QCOMPARE(codeOf(answer), code);
    QVERIFY(!answer.value(QLatin1String("error"))[QLatin1String("detail")].toString().isEmpty());
    QVERIFY(m_api->table.find("before"));
    QVERIFY(m_api->table.find("behind"));
    QVERIFY(!m_api->table.find("k"));
    // The response names the key if the line had a valid one.
    if (status != 400)
        QCOMPARE(answer.value(QLatin1String("key")).toString(), QStringLiteral("k"));
}

void TestBatch::refusesInvalidBatch()
{
    const QByteArray get = "{\"op\":\"get\",\"key\":\"k\"}\n";
    QCOMPARE(post(get.repeated(base::limits::kBatchLinesMax)).status, 200);
    QCOMPARE(post(get.repeated(base::limits::kBatchLinesMax + 1)).status, 413);
    QCOMPARE(post(get.repeated(base::limits::kBatchLinesMax) + '{').status, 413);
    QCOMPARE(post({}).status, 200);
    QCOMPARE(post({}).body, "");
    QCOMPARE(post(get, {}, "application/x-www-form-urlencoded").status, 415);
    QCOMPARE(post(get, {}, "application/x-ndjson; charset=utf-8").status, 200);
    m_api->coordinator.setReadiness(core::Readiness::Joining);
    QCOMPARE(post(get).status, 503);
    QCOMPARE(m_api->coordinator.submittedCount(), 0);
}

void TestBatch::refusesValuesBeyondAnswerLimit()
{
    store("large", '"' + QByteArray(1 << 20, 'v') + '"');
    store("small", "1");
    QByteArray body;
    for (int i = 0; i < 20; ++i)
        body += "{\"op\":\"get\",\"key\":\"large\"}\n";
    body += "{\"op\":\"get\",\"key\":\"small\"}\n{\"op\":\"put\",\"key\":\"p\",\"value\":1}\n";
    const HttpResponse response = post(body);
    QVERIFY(response.body.size() < base::limits::kBatchBytesMax + 10'000);
    const QList<int> statuses = statusesOf(response);
    QCOMPARE(statuses.count(200), 16);
    QCOMPARE(statuses.count(413), 6);
    QCOMPARE(statuses[0], 200);
    QCOMPARE(statuses[21], 200); // The limit does not apply to writes.

    // The same holds for a value that the batch itself writes.
    const QByteArray put = R"({"op":"put","key":"new","value":")" + QByteArray(1'000'000, 'v');
    const QByteArray get = "{\"op\":\"get\",\"key\":\"new\"}\n";
    QCOMPARE(
        statusesOf(post(put + "\"}\n" + get.repeated(20) + R"({"op":"get","key":"small"})")).last(),
        413);
}

/// JSON needs six bytes for each control character of a key.
void TestBatch::limitsAnswerToLongKeys()
{
    const QByteArray key(base::limits::kKeyBytesMax, '\x01');
    const QByteArray line = R"({"op":"get","key_b64":")" + key.toBase64() + "\"}\n";
    const HttpResponse response = post(line.repeated(base::limits::kBatchLinesMax));
    QCOMPARE(response.status, 200);
    QVERIFY2(response.body.size() < 24 << 20, QByteArray::number(response.body.size()).constData());
    QCOMPARE(response.body.count("\"status\":"), base::limits::kBatchLinesMax);
}

void TestBatch::returnsOutcomeOfEachWrite()
{
    store("k", "0");
    const QByteArray body = R"({"op":"put","key":"k","value":1}
{"op":"get","key":"k"}
{"op":"get","key":"other"})";
    core::WriteOutcome outcome;
    outcome.status = core::WriteOutcome::Status::NoSpace;
    outcome.detail = "the \"disk\" is full";
    m_api->coordinator.answerWith(outcome);
    const HttpResponse full = post(body);
    QCOMPARE(full.status, 200);
    QVERIFY(headerOf(full, "DynaKV-Durability").isEmpty());
    QCOMPARE(statusesOf(full), (QList<int>{503, 200, 404}));
    QCOMPARE(codeOf(linesOf(full)[0]), QStringLiteral("full"));
    QVERIFY(!linesOf(full)[0].contains(QLatin1String("outcome")));
    QCOMPARE(linesOf(full)[1].value(QLatin1String("value")).toInt(-1), 0);
    outcome.status = core::WriteOutcome::Status::Failed;
    m_api->coordinator.answerWith(outcome);
    QCOMPARE(linesOf(post(body))[0].value(QLatin1String("outcome")), QStringLiteral("unknown"));
    outcome.status = core::WriteOutcome::Status::TooFewReplicas;
    m_api->coordinator.answerWith(outcome);
    const HttpResponse unknown = post(body);
    // If the outcome of a write is unknown, so is the result of the following read.
    QCOMPARE(statusesOf(unknown), (QList<int>{503, 503, 404}));
    QCOMPARE(codeOf(linesOf(unknown)[1]), QStringLiteral("too_few_replicas"));
    QCOMPARE(linesOf(unknown)[0].value(QLatin1String("outcome")), QStringLiteral("unknown"));
    // A batch of which no write was admitted is refused as a whole.
    outcome.status = core::WriteOutcome::Status::Overloaded;
    m_api->coordinator.answerWith(outcome);
    const HttpResponse refused = post(body);
    QCOMPARE(refused.status, 503);
    QVERIFY(refused.body.contains("overload") && !refused.body.contains("unknown"));
}

QTEST_GUILESS_MAIN(TestBatch)
#include "tst_batch.moc"
