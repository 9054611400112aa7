// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/audit_log.h"
#include "daemon/rest/metrics/request_log.h"
#include "daemon/rest/router.h"
#include "shared/base/request_scope.h"
#include "tests/daemon/rest/api_fixture.h"

#include <QLoggingCategory>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using namespace dynakv::http;
using namespace dynakv::server;
using namespace dynakv::rest;

namespace {

struct Line
{
    QtMsgType type = QtDebugMsg;
    QByteArray text = {};
    QByteArray requestId = {};
};

QList<Line> &lines()
{
    static QList<Line> all;
    return all;
}

void keep(QtMsgType type, const QMessageLogContext &, const QString &text)
{
    lines().append({type, text.toUtf8(), base::RequestScope::current()});
}

/// Collects all log messages during its lifetime.
class Log
{
public:
    Log()
        : m_outer(qInstallMessageHandler(keep))
    {
        lines().clear();
    }
    ~Log() { qInstallMessageHandler(m_outer); }
    Q_DISABLE_COPY_MOVE(Log)

private:
    QtMessageHandler m_outer;
};

/// Returns the line about an operation by a client with \a token, or with the secret (0).
QByteArray auditLine(const QByteArray &path, const QByteArray &query, quint64 token)
{
    const auto route = std::find_if(routes().begin(), routes().end(),
                                    [&](const Route &each) { return each.fitsPath(path); });
    HttpRequest request;
    request.method = Method::Post;
    request.path = path;
    request.query = query;
    request.rights = std::make_shared<const security::Rights>(
        security::Rights{.id = token, .isUnlimited = true});
    const Log kept;
    AuditLog::operated(rest::auditLineFor(route->loggedPath(path), request,
                                          QHostAddress(QStringLiteral("10.0.0.9"))),
                       200);
    return lines().size() == 1 ? lines().first().text : QByteArray();
}

/// A request log whose requests are slow above \a slowMs.
struct Requests
{
    explicit Requests(int slowMs)
        : accessLog(metrics.connections.slowRequests, slowMs)
    {
    }

    /// Reports a GET of \a target that ends at \a nowUs.
    void add(const QByteArray &target, int status, qint64 tookUs, qint64 nowUs = 3'600'000'000)
    {
        const HttpRequest request = test::requestFor(Method::Get, target);
        const auto route = std::ranges::find_if(
            routes(), [&](const Route &each) { return each.fitsPath(request.path); });
        RequestTrace trace{
            route == routes().end() ? nullptr : &*route, Method::Get,
            std::make_shared<base::api::Caller>(base::api::Caller{"10.0.0.9", "00ab", "shop"}),
            "id-1", nowUs - tookUs};
        log.arrived(request, batchKeys, trace);
        log.answered(trace, status, nowUs);
    }

    HttpMetrics metrics;
    AccessLog accessLog;
    RequestLog log{metrics, accessLog};
    std::vector<QByteArray> batchKeys = {};
};

} // namespace

class TestRequestLog : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void slowRequestIsLoggedWithClientAndId()
    {
        Requests requests(100);
        const Log kept;
        requests.add("/key/a", 200, 100'000);
        QVERIFY(lines().isEmpty());
        requests.add("/key/a", 503, 250'000);
        QCOMPARE(lines().size(), 1);
        QCOMPARE(lines()[0].type, QtInfoMsg);
        QCOMPARE(lines()[0].text, "slow request from 10.0.0.9 with token 00ab (shop): "
                                  "GET /key/{key} 503 in 250.0 ms");
        QCOMPARE(lines()[0].requestId, "id-1");
        QCOMPARE(requests.metrics.connections.slowRequests.value(), 1);
        QCOMPARE(requests.metrics.endpoints[1].count(200), 1);
        QCOMPARE(requests.metrics.endpoints[1].count(503), 1);
        QVERIFY(base::RequestScope::current().isEmpty());
    }

    /// Keys can be personal data.
    void slowRequestsAreLoggedWithoutKeys()
    {
        for (const char *path : {"/key/Smith", "/v1/key-replicas/Smith", "/keys/Smith"}) {
            Requests requests(100);
            const Log kept;
            requests.add(path, 200, 3'000'000);
            QCOMPARE(lines().size(), 1);
            QVERIFY2(!lines()[0].text.contains("Smith"), lines()[0].text.constData());
        }
    }

    void slowRequestsAreLoggedOncePerSecond()
    {
        Requests requests(100);
        const Log kept;
        for (int i = 0; i < 50; ++i)
            requests.add("/", 200, 200'000, 10'000'000 + i * 30'000);
        QCOMPARE(lines().size(), 2);
        QVERIFY(lines()[1].text.endsWith(" more like it)"));
        QCOMPARE(requests.metrics.connections.slowRequests.value(), 50);
    }

    void zeroLimitDisablesSlowLog()
    {
        Requests requests(0);
        const Log kept;
        requests.add("/", 200, 3'000'000'000);
        QVERIFY(lines().isEmpty());
    }

    void accessLogContainsEveryRequestWithItsKey()
    {
        Requests requests(1000);
        QLoggingCategory::setFilterRules(QStringLiteral("dynakv.http.access.debug=true"));
        const Log kept;
        requests.add("/key/" + QByteArray(1000, 'x'), 200, 1500);
        requests.add("/key?k64=YS8KYg", 404, 1500);
        requests.batchKeys = {"a", "b", "c"};
        requests.add("/v1/batch", 200, 1500);
        QLoggingCategory::setFilterRules({});
        QCOMPARE(lines().size(), 3);
        const QByteArray start = "10.0.0.9 with token 00ab (shop): GET ";
        QCOMPARE(lines()[0].text,
                 start + "/key/{key} 200 in 1.5 ms, key " + QByteArray(256, 'x') + "...");
        QCOMPARE(lines()[1].text, start + "/key 404 in 1.5 ms, key a/%0Ab");
        QCOMPARE(lines()[2].text, start + "/v1/batch 200 in 1.5 ms, key a and 2 more");
    }

    void missingKeyIsNoError()
    {
        Requests requests(1000);
        for (const int status : {200, 404, 412, 403, 503})
            requests.add("/key/a", status, 1);
        QCOMPARE(requests.metrics.connections.activity.responses(Port::Http).errors, 2);
    }

    void unusualStatusCountsAsOther()
    {
        Requests requests(1000);
        requests.add("/nothing", 299, 1);
        requests.add("/nothing", 298, 1);
        QCOMPARE(requests.metrics.endpoints[kNoEndpoint].count(0), 2);
    }

    void auditNamesTokenOfOperation()
    {
        QCOMPARE(auditLine("/v1/admin/forget", "member=down", 0),
                 "10.0.0.9: POST /v1/admin/forget?member=down: 200");
        QCOMPARE(auditLine("/v1/admin/forget", "member=down", 0xab),
                 "10.0.0.9 with token 00000000000000ab: POST /v1/admin/forget?member=down: 200");
    }

    void auditHasStoppedJobsButNoFailedTries()
    {
        const auto isLogged = [](Method method, int status) {
            const auto route = std::ranges::find_if(routes(), [method](const Route &each) {
                return each.method == method && each.fitsPath("/v1/jobs/d1");
            });
            HttpResponse response;
            response.status = status;
            return isAudited(*route, response);
        };
        QVERIFY(isLogged(Method::Delete, 200));
        QVERIFY(!isLogged(Method::Delete, 404));
        QVERIFY(!isLogged(Method::Get, 200));
    }

    void auditHasNoTokensAndKeys()
    {
        QCOMPARE(auditLine("/v1/admin/revoke", "token=dkt1_abc", 0),
                 "10.0.0.9: POST /v1/admin/revoke?...: 200");
        QCOMPARE(auditLine("/v1/admin/log-level", "level=" + QByteArray(1000, 'x'), 0),
                 "10.0.0.9: POST /v1/admin/log-level?...: 200");
        QCOMPARE(auditLine("/v1/key-replicas/user%2F1", "", 0),
                 "10.0.0.9: POST /v1/key-replicas/{key}: 200");
        QCOMPARE(auditLine("/v1/key-replicas", "k64=Li4", 0),
                 "10.0.0.9: POST /v1/key-replicas?k64={key}: 200");
    }

    void auditCannotBeHiddenByPadding()
    {
        QCOMPARE(auditLine("/v1/admin/forget",
                           QByteArray(300, '&') + "member=down" + QByteArray(300, '&'), 0),
                 "10.0.0.9: POST /v1/admin/forget?member=down: 200");
    }

    void sumOfRefusalsIsLoggedAtStop()
    {
        const Log kept;
        {
            AuditLog audit;
            for (int i = 0; i < 3; ++i)
                audit.refused(QHostAddress(quint32(1)), nullptr, 401, 1000);
        }
        QCOMPARE(lines().last().text, "0.0.0.1 was refused 3 times within a minute");
    }

    void refusalsAreSummarizedPerAddressAndMinute()
    {
        AuditLog audit;
        const Log kept;
        for (int i = 0; i < 1000; ++i) {
            audit.refused(QHostAddress(quint32(1)), nullptr, 401, 1000 + i);
            // An attacker with many addresses must not fill the log.
            audit.refused(QHostAddress(quint32(2 + i)), nullptr, 401, 1000 + i);
        }
        QCOMPARE(lines().size(), 20);
        QCOMPARE(lines()[0].text, "0.0.0.1 was refused: 401");
        audit.tick(60'999);
        QCOMPARE(lines().size(), 20);
        audit.tick(61'000);
        QCOMPARE(lines().size(), 22);
        QCOMPARE(lines()[20].text, "0.0.0.1 was refused 1000 times within a minute");
        QCOMPARE(lines()[21].text, "more addresses were refused, 981 times within a minute");
        const security::Rights token{.id = 0x2a, .name = "ci"};
        audit.refused(QHostAddress(quint32(1)), &token, 403, 70'000);
        QCOMPARE(lines().last().text, "0.0.0.1 with token 000000000000002a (ci) was refused: 403");
    }
};

QTEST_GUILESS_MAIN(TestRequestLog)
#include "tst_request_log.moc"
