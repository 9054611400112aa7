// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/router.h"
#include "tests/daemon/rest/api_test.h"

#include <QTest>

#include <map>

using namespace dynakv;
using http::HttpRequest;
using http::HttpResponse;
using http::Method;
using security::Rights;

namespace {

/// The tokens that may use a route: `r` may read keys that begin with `a/`, `w` may change them,
/// and `m` may monitor.
struct Row
{
    QByteArray who = {};
    QByteArray target = {};
    QList<QByteArray> forbidden = {}; ///< Targets with other keys.
};

const std::map<QByteArray, Row> kTable{
    {"GET /key/{key}", {"rw", "/key/a/1", {"/key/b", "/key/a", "/key/A/1", "/key/%62"}}},
    {"PUT /key/{key}", {"w", "/key/a/1", {"/key/b", "/key/a"}}},
    {"PATCH /key/{key}", {"w", "/key/a/1", {"/key/b", "/key/a"}}},
    {"POST /key/{key}", {"w", "/key/a/1", {"/key/b", "/key/a"}}},
    {"DELETE /key/{key}", {"w", "/key/a/1", {"/key/b", "/key/a"}}},
    {"GET /key", {"rw", "/key?k64=YS8x", {"/key?k64=Yg"}}},
    {"PUT /key", {"w", "/key?k64=YS8x", {"/key?k64=Yg"}}},
    {"PATCH /key", {"w", "/key?k64=YS8x", {"/key?k64=Yg"}}},
    {"POST /key", {"w", "/key?k64=YS8x", {"/key?k64=Yg"}}},
    {"DELETE /key", {"w", "/key?k64=YS8x", {"/key?k64=Yg"}}},
    {"GET /v1/parts/{key}", {"rw", "/v1/parts/a/1", {"/v1/parts/b", "/v1/parts/a"}}},
    {"POST /v1/parts/{key}", {"w", "/v1/parts/a/1", {"/v1/parts/b", "/v1/parts/a"}}},
    {"GET /v1/keys",
     {"rw", "/v1/keys?prefix=a/", {"/v1/keys", "/v1/keys?prefix=a", "/v1/keys?from=a/"}}},
    {"DELETE /v1/keys", {"w", "/v1/keys?prefix=a/", {"/v1/keys?all=true", "/v1/keys?prefix=a"}}},
    {"GET /v1/watch", {"rw", "/v1/watch?prefix=a/", {"/v1/watch", "/v1/watch?prefix=b"}}},
    {"POST /v1/batch", {"rwm", "/v1/batch"}},         // Each line is checked.
    {"POST /v1/redis", {"rwm", "/v1/redis"}},         // Each command is checked.
    {"POST /v1/snapshots", {"rwm", "/v1/snapshots"}}, // Each list is checked.
    {"DELETE /v1/snapshots/{id}", {"rwm", "/v1/snapshots/1"}},
    {"GET /membership", {"rwm", "/membership"}},
    {"GET /v1/cluster", {"rwm", "/v1/cluster"}},
    {"GET /livez", {"rwm-", "/livez"}},
    {"GET /readyz", {"rwm-", "/readyz"}},
    {"GET /version", {"rwm", "/version"}},
    {"GET /", {"rwm", "/"}},
    {"GET /openapi.json", {"rwm", "/openapi.json"}},
    {"GET /v1/jobs/{id}", {"rwm", "/v1/jobs/1"}}, // The handler hides the jobs of others.
    {"DELETE /v1/jobs/{id}", {"rwm", "/v1/jobs/1"}},
    {"GET /v1/jobs", {"m", "/v1/jobs"}},
    {"GET /v1/stats", {"m", "/v1/stats"}},
    {"GET /v1/rows/{key}", {"rw", "/v1/rows/a/1", {"/v1/rows/b", "/v1/rows/a"}}},
    {"GET /v1/rows", {"rw", "/v1/rows?k64=YS8x", {"/v1/rows?k64=Yg"}}},
    {"GET /v1/channels", {"rwm", "/v1/channels"}}, // These three show what the token may see.
    {"GET /v1/slow", {"rwm", "/v1/slow"}},
    {"GET /v1/clients", {"rwm", "/v1/clients"}},
    {"GET /v1/load", {"m", "/v1/load"}},
    {"GET /v1/top", {"m", "/v1/top"}},
    {"GET /v1/usage", {"rw", "/v1/usage?prefix=a/", {"/v1/usage", "/v1/usage?prefix=a"}}},
    {"GET /v1/restored", {"rw", "/v1/restored?prefix=a/", {"/v1/restored"}}},
    {"POST /v1/restored", {"w", "/v1/restored?prefix=a/", {"/v1/restored"}}},
    {"GET /metrics", {"m", "/metrics"}},
    {"GET /v1/key-replicas/{key}", {"rw", "/v1/key-replicas/a/1", {"/v1/key-replicas/b"}}},
    {"GET /v1/key-replicas", {"rw", "/v1/key-replicas?k64=YS8x", {"/v1/key-replicas?k64=Yg"}}},
    {"POST /v1/admin/compact", {"", "/v1/admin/compact"}},
    {"POST /v1/admin/log-level", {"", "/v1/admin/log-level"}},
    {"POST /v1/admin/forget", {"", "/v1/admin/forget"}},
    {"POST /v1/admin/copies", {"", "/v1/admin/copies"}},
    {"POST /v1/admin/repair", {"", "/v1/admin/repair"}},
    {"POST /v1/admin/leave", {"", "/v1/admin/leave"}},
    {"POST /v1/admin/revoke", {"", "/v1/admin/revoke"}},
    {"GET /v1/history",
     {"rw",
      "/v1/history?key=a/1",
      {"/v1/history?key=b", "/v1/history?prefix=a", "/v1/history?prefix="}}},
    {"DELETE /v1/history", {"", "/v1/history?key=a/1"}},
    {"GET /v1/admin/history", {"", "/v1/admin/history"}},
    {"POST /v1/admin/history", {"", "/v1/admin/history"}},
    {"POST /v1/admin/cache", {"", "/v1/admin/cache"}},
    {"DELETE /v1/admin/cache", {"", "/v1/admin/cache"}},
    {"GET /v1/revoked-tokens", {"", "/v1/revoked-tokens"}},
};

/// Returns the rights of a token in the table. `-` is a client without a token.
std::shared_ptr<const Rights> rightsOf(char who)
{
    switch (who) {
    case 'r':
        return std::make_shared<const Rights>(Rights{.readPrefixes = {"a/"}});
    case 'w':
        return std::make_shared<const Rights>(Rights{.writePrefixes = {"a/"}});
    case 'm':
        return std::make_shared<const Rights>(Rights{.canMonitor = true});
    case 'R':
        return std::make_shared<const Rights>(Rights{.readPrefixes = {""}});
    case '*':
        return security::unlimitedRights();
    default:
        return nullptr;
    }
}

} // namespace

/// Tests what each kind of token may do, for every route.
class TestRights : public test::ApiTest
{
    Q_OBJECT
private Q_SLOTS:
    void routesRequireRights_data();
    void routesRequireRights();
    void nodeThatLeftRefusesOperators();
    void batchLinesAreCheckedByKey();
    void refusalNamesAllowedKeys();
    void storedKeyIsChecked();
    void backupNeedsOnlyTheRightToReadAll();

private:
    bool isForbidden(Method method, const QByteArray &target, char who)
    {
        HttpRequest request = test::requestFor(method, target);
        request.rights = rightsOf(who);
        const auto answer = rest::route(request, m_api->context);
        const auto *const response = std::get_if<HttpResponse>(&answer);
        return response && response->status == 403;
    }
};

void TestRights::routesRequireRights_data()
{
    QTest::addColumn<QByteArray>("name");
    QTest::addColumn<Method>("method");
    for (const rest::Route &route : rest::routes()) {
        const QByteArray name = toText(route.method).toByteArray() + ' ' + route.path;
        QTest::newRow(name.constData()) << name << route.method;
    }
}

void TestRights::routesRequireRights()
{
    QFETCH(const QByteArray, name);
    QFETCH(const Method, method);
    const auto found = kTable.find(name);
    QVERIFY2(found != kTable.end(), "add the new route to the table");
    const Row &row = found->second;
    for (const char who : {'r', 'w', 'm', '-'}) {
        QCOMPARE(isForbidden(method, row.target, who), !row.who.contains(who));
        for (const QByteArray &target : row.forbidden)
            QVERIFY2(isForbidden(method, target, who), (target + ' ' + who).constData());
    }
    QVERIFY(!isForbidden(method, row.target, '*'));
    for (const QByteArray &target : row.forbidden)
        QVERIFY(!isForbidden(method, target, '*'));
}

/// A node that left the cluster no longer learns which tokens are revoked.
void TestRights::nodeThatLeftRefusesOperators()
{
    m_api->coordinator.setReadiness(core::Readiness::Left);
    for (const rest::Route &route : rest::routes()) {
        if (route.permission != rest::Permission::Everything &&
            route.permission != rest::Permission::Backup)
            continue;
        const Row row = kTable.at(http::toText(route.method).toByteArray() + ' ' + route.path);
        HttpRequest request = test::requestFor(route.method, row.target);
        request.rights = security::unlimitedRights();
        const rest::HandlerResult answer = rest::route(request, m_api->context);
        QVERIFY2(std::holds_alternative<HttpResponse>(answer), route.path);
        QCOMPARE(std::get<HttpResponse>(answer).status, 503);
    }
}

void TestRights::backupNeedsOnlyTheRightToReadAll()
{
    for (const char *const target :
         {"/v1/revoked-tokens", "/v1/admin/history", "/v1/keys?majority&history"})
        QVERIFY2(!isForbidden(Method::Get, target, 'R'), target);
    QVERIFY(isForbidden(Method::Get, "/v1/keys?majority&history&prefix=a/", 'w'));
    QVERIFY(isForbidden(Method::Post, "/v1/admin/history", 'R'));
    QVERIFY(isForbidden(Method::Post, "/v1/admin/revoke", 'R'));
}

void TestRights::batchLinesAreCheckedByKey()
{
    const auto answerFor = [this](char who, const QByteArray &lines) {
        HttpRequest request = test::requestFor(Method::Post, "/v1/batch");
        request.contentType = "application/x-ndjson";
        request.hasBody = true;
        request.body = lines;
        request.rights = rightsOf(who);
        auto answer = rest::route(request, m_api->context);
        auto *const response = std::get_if<HttpResponse>(&answer);
        return response ? response->body : QByteArray("it writes");
    };
    const QByteArray put = R"({"op":"put","key":"a/1","value":1})";
    const QByteArray otherPut = R"({"op":"put","key":"b","value":1})";
    QVERIFY(answerFor('r', put).contains("\"status\":403"));
    QVERIFY(answerFor('w', otherPut).contains("\"status\":403"));
    QVERIFY(answerFor('m', put).contains("\"status\":403"));
    QCOMPARE(answerFor('w', put), QByteArray("it writes"));
    const QByteArray read = answerFor('r', R"({"op":"get","key":"a/1"})"
                                           "\n"
                                           R"({"op":"get","key":"b"})");
    QCOMPARE(read.count("\"status\":404"), 1);
    QCOMPARE(read.count("\"status\":403"), 1);
}

void TestRights::refusalNamesAllowedKeys()
{
    HttpRequest request = test::requestFor(Method::Get, "/v1/keys");
    request.rights = std::make_shared<const Rights>(
        Rights{.readPrefixes = {"a/", "b/", "\xFF"}, .writePrefixes = {"b/"}});
    QVERIFY(response(request).body.contains("reading only keys that begin with b/ or a/ or %FF."));
    request.method = Method::Delete;
    QVERIFY(response(request).body.contains("changing only keys that begin with b/."));
    request.rights = rightsOf('r');
    QVERIFY(response(request).body.contains("does not allow changing keys"));
}

void TestRights::storedKeyIsChecked()
{
    // The server does not resolve `..` in a path, and decodes the path only once.
    for (const char *target : {"/key/a%2F..%2Fb", "/key/%61/..%2fb", "/key?k64=YS8uLi9i"}) {
        HttpRequest request = test::requestFor(Method::Put, target);
        request.hasBody = true;
        request.body = R"({"value":1})";
        request.rights = rightsOf('w');
        const auto answer = rest::route(request, m_api->context);
        const auto *const write = std::get_if<rest::Pending<core::WriteRequest>>(&answer);
        QVERIFY2(write, target);
        QCOMPARE(write->request.key, "a/../b");
    }
    for (const char *target :
         {"/key/b/..%2Fa%2F1", "/key/%2561%2F1", "/key//a/1", "/key/.%2Fa%2F1", "/key/A%2F1"})
        QVERIFY2(isForbidden(Method::Put, target, 'w'), target);
}

QTEST_GUILESS_MAIN(TestRights)
#include "tst_rights.moc"
