// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/audit_log.h"
#include "daemon/rest/metrics/request_log.h"
#include "daemon/rest/router.h"
#include "shared/base/request_scope.h"

#include <QLoggingCategory>
#include <QTest>

#include <algorithm>

using namespace dynakv;
using namespace dynakv::http;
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
    AuditLog::operated(AuditLog::lineFor(route->loggedPath(path), request,
                                         QHostAddress(QStringLiteral("10.0.0.9"))),
                       200);
    return lines().size() == 1 ? lines().first().text : QByteArray();
}

} // namespace

class TestRequestLog : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void slowRequestIsLoggedWithId()
    {
        HttpMetrics metrics;
        RequestLog log(metrics, 100);
        const RequestTrace trace{1, Method::Put, "/key/a%0Ab", "id-1", 1'000'000};
        const Log kept;
        log.answered(trace, 200, 1'100'000);
        QVERIFY(lines().isEmpty());
        log.answered(trace, 503, 1'250'000);
        QCOMPARE(lines().size(), 1);
        QCOMPARE(lines()[0].type, QtInfoMsg);
        QCOMPARE(lines()[0].text, "slow request: PUT /key/{key} 503 in 250.0 ms");
        QCOMPARE(lines()[0].requestId, "id-1");
        QCOMPARE(metrics.slowRequests.value(), 1);
        QCOMPARE(metrics.endpoints[1].count(200), 1);
        QCOMPARE(metrics.endpoints[1].count(503), 1);
        QVERIFY(base::RequestScope::current().isEmpty());
    }

    /// Keys can be personal data.
    void slowRequestsAreLoggedWithoutKeys()
    {
        HttpMetrics metrics;
        for (const char *path : {"/key/Smith", "/v1/key-replicas/Smith", "/keys/Smith"}) {
            const auto route = std::find_if(routes().begin(), routes().end(),
                                            [&](const Route &each) { return each.fitsPath(path); });
            RequestLog log(metrics, 100);
            const Log kept;
            log.answered({endpointIndexOf(route == routes().end() ? nullptr : &*route), Method::Get,
                          path, "id", 0},
                         200, 3'600'000'000);
            QCOMPARE(lines().size(), 1);
            QVERIFY2(!lines()[0].text.contains("Smith"), lines()[0].text.constData());
        }
    }

    void slowRequestsAreLoggedOncePerSecond()
    {
        HttpMetrics metrics;
        RequestLog log(metrics, 100);
        const Log kept;
        for (int i = 0; i < 50; ++i) {
            const qint64 nowUs = 10'000'000 + i * 30'000;
            log.answered({1, Method::Get, "/", "id", nowUs - 200'000}, 200, nowUs);
        }
        QCOMPARE(lines().size(), 2);
        QVERIFY(lines()[1].text.endsWith(" more like it)"));
        QCOMPARE(metrics.slowRequests.value(), 50);
    }

    void zeroLimitDisablesSlowLog()
    {
        HttpMetrics metrics;
        RequestLog log(metrics, 0);
        const Log kept;
        log.answered({1, Method::Get, "/", "id", 0}, 200, 3'600'000'000);
        QVERIFY(lines().isEmpty());
    }

    void accessLogContainsEveryRequest()
    {
        HttpMetrics metrics;
        RequestLog log(metrics, 1000);
        QLoggingCategory::setFilterRules(QStringLiteral("dynakv.http.access.debug=true"));
        const Log kept;
        log.answered({1, Method::Get, "/key/" + QByteArray(5000, 'x'), "id", 0}, 200, 1500);
        QLoggingCategory::setFilterRules({});
        QCOMPARE(lines().size(), 1);
        QCOMPARE(lines()[0].text, "GET /key/" + QByteArray(251, 'x') + "... 200 in 1.5 ms");
    }

    void unusualStatusCountsAsOther()
    {
        HttpMetrics metrics;
        RequestLog log(metrics, 1000);
        log.answered({kNoEndpoint, Method::Get, "/", "id", 0}, 299, 1);
        log.answered({kNoEndpoint, Method::Get, "/", "id", 0}, 298, 1);
        QCOMPARE(metrics.endpoints[kNoEndpoint].count(0), 2);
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
