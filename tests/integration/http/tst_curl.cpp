// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/integration/http/curl_cases.h"
#include "tests/support/cluster_fixture.h"
#include "tests/support/file_bytes.h"

#include <QFile>
#include <QProcess>
#include <QStandardPaths>
#include <QTest>

using namespace dynakv;
using test::CurlCase;

namespace {

constexpr char kAllowed[] = "GET, HEAD, PUT, PATCH, POST, DELETE, OPTIONS";

/// The output of one curl call.
struct CurlResult
{
    int exitCode = -1;
    int status = 0;
    qint64 bodyBytes = -1;
    QByteArray head = {}; ///< The last response head, so not that of 100 Continue.
    QByteArray body = {};
    QByteArray errorText = {};

    [[nodiscard]] QByteArray field(const QByteArray &name) const
    {
        for (const QByteArray &line : head.split('\n')) {
            if (line.toLower().startsWith(name + ':'))
                return line.sliced(name.size() + 1).trimmed();
        }
        return {};
    }
};

} // namespace

/// Checks the API of docs/rest-api.md with the real curl: methods, conditions and ways to send a
/// body, each with an existing and a missing key.
class TestCurl : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase();
    void methodsWithConditions_data() { rows(test::conditionCases()); }
    void methodsWithConditions() { check(); }
    void bodiesSentInAllWays_data() { rows(test::uploadCases()); }
    void bodiesSentInAllWays() { check(); }
    void readsInAllWays_data() { rows(test::readCases()); }
    void readsInAllWays() { check(); }
    void refusedRequestsChangeNothing_data() { rows(test::refusalCases()); }
    void refusedRequestsChangeNothing() { check(); }

private:
    static void rows(const std::vector<CurlCase> &cases);
    void check();
    CurlResult run(const CurlCase &each, const QByteArray &version);
    void checkTags(const CurlCase &each, const CurlResult &result, const QByteArray &version);

    std::unique_ptr<test::Cluster> m_cluster;
    QString m_curl;
};

void TestCurl::initTestCase()
{
    m_curl = QStandardPaths::findExecutable(QStringLiteral("curl"));
    if (m_curl.isEmpty())
        QSKIP("curl is not installed");
    m_cluster = std::make_unique<test::Cluster>(1);
    QVERIFY(m_cluster->start());
}

void TestCurl::rows(const std::vector<CurlCase> &cases)
{
    QTest::addColumn<CurlCase>("each");
    for (const CurlCase &each : cases)
        QTest::newRow(each.name.constData()) << each;
}

CurlResult TestCurl::run(const CurlCase &each, const QByteArray &version)
{
    const QString head = m_cluster->directory() + QStringLiteral("/head");
    const QString body = m_cluster->directory() + QStringLiteral("/body");
    QStringList arguments{QStringLiteral("-q"),
                          QStringLiteral("-s"),
                          QStringLiteral("-S"),
                          QStringLiteral("--max-time"),
                          QStringLiteral("10"),
                          QStringLiteral("-D"),
                          head,
                          QStringLiteral("-o"),
                          body,
                          QStringLiteral("-w"),
                          QStringLiteral("%{http_code} %{size_download}")};
    if (each.method != "HEAD") // The arguments contain -I instead.
        arguments += {QStringLiteral("-X"), QString::fromLatin1(each.method)};
    arguments += each.arguments;
    arguments.replaceInStrings(QStringLiteral("{version}"), QString::fromLatin1(version));
    arguments +=
        QString::fromLatin1("http://" + m_cluster->node(0).address().toString() + each.target);
    QFile::remove(body); // For an empty body, curl writes no file.
    QProcess process;
    process.start(m_curl, arguments);
    process.write(each.input);
    process.closeWriteChannel();
    if (!process.waitForFinished(15'000))
        process.kill();
    const QByteArrayList numbers = process.readAllStandardOutput().split(' ');
    const QByteArray heads = test::readFile(head).replace("\r\n", "\n");
    return {process.exitCode(),
            numbers.value(0).toInt(),
            numbers.value(1).toLongLong(),
            heads.mid(heads.lastIndexOf("HTTP/1.1 ")),
            each.method == "HEAD" ? QByteArray() : test::readFile(body),
            process.readAllStandardError()};
}

void TestCurl::check()
{
    QFETCH(CurlCase, each);
    const auto rest = m_cluster->rest(0);
    QVERIFY(rest.putValue("there", "1"));
    QCOMPARE(rest.del("/key/absent").status, 200);
    const QByteArray version = rest.get("/key/there").headers["etag"].replace("\"", "");
    QVERIFY(!version.isEmpty());
    const CurlResult result = run(each, version);
    QVERIFY2(result.exitCode == 0, result.errorText.constData());
    QVERIFY2(result.status == each.status, (result.head + result.body).constData());
    QByteArray part = each.body;
    part.replace("{version}", version);
    QVERIFY2(result.body.contains(part), result.body.constData());
    const bool hasBody = each.method != "HEAD" && result.status != 304 && result.status != 204;
    QCOMPARE(result.bodyBytes > 0, hasBody);
    if (result.status >= 400)
        QCOMPARE(result.field("content-type"), "application/problem+json");
    const bool mustHaveAllow = result.status == 405 || result.status == 204;
    QCOMPARE(result.field("allow"), QByteArray(mustHaveAllow ? kAllowed : ""));
    checkTags(each, result, version);

    const bool isAbsent = each.target.startsWith("/key/absent");
    const auto after = rest.get(isAbsent ? "/key/absent" : "/key/there");
    QCOMPARE(after.status, each.after.isEmpty() ? 404 : 200);
    if (!each.after.isEmpty())
        QCOMPARE(after.body, each.after);
}

void TestCurl::checkTags(const CurlCase &each, const CurlResult &result, const QByteArray &version)
{
    const QByteArray tag = result.field("etag");
    const bool isAbsent = each.target.startsWith("/key/absent");
    const bool isRead = each.method == "GET" || each.method == "HEAD";
    if ((isRead || each.method == "PATCH") && (result.status == 200 || result.status == 304)) {
        QCOMPARE(tag, '"' + version + '"');
    } else if (result.status == 412) {
        // A failed condition must return the current version.
        QCOMPARE(tag, isAbsent ? QByteArray() : '"' + version + '"');
    } else if ((each.method == "PUT" || each.method == "POST") && result.status == 200) {
        QVERIFY(!tag.isEmpty() && tag != '"' + version + '"');
        QVERIFY2(result.body.contains("\"version\":" + tag), result.body.constData());
    } else {
        QCOMPARE(tag, QByteArray());
    }
}

QTEST_GUILESS_MAIN(TestCurl)
#include "tst_curl.moc"
