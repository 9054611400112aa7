// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_source.h"
#include "clients/cli/redis/redis_url.h"

#include <QTest>

#include <map>

using namespace dynakv;
using cli::RedisReply;
using cli::RedisReplyReader;

namespace {

/// A Redis with the one key `k`. Its clock shows 1,000 seconds.
struct ScriptedRedis
{
    std::map<QByteArray, QByteArray> replies = {
        {"INFO", "$12\r\n\ndb0:keys=1,\r\n"},
        {"TIME", "*2\r\n+1000\r\n+0\r\n"},
        {"SELECT", "+OK\r\n"},
        {"SCAN", "*2\r\n+0\r\n*1\r\n+k\r\n"},
        {"TYPE", "+hash\r\n"},
        {"HLEN", ":1\r\n"},
        {"MEMORY", ":80\r\n"},
        {"HGETALL", "*2\r\n+f\r\n+v\r\n"},
        {"HTTL", "*1\r\n:-1\r\n"},
        {"PEXPIRETIME", ":1060000\r\n"},
        {"PTTL", ":60000\r\n"},
    };
    QByteArrayList received = {};
    QByteArray whyLeft = {};
    QByteArray laterInfo = {}; ///< If set, the reply to INFO after the start.
    QByteArray error = {};

    static QByteArray infoWith(const QByteArray &lines)
    {
        const QByteArray text = "# Server\r\n" + lines + "\r\ndb0:keys=1,";
        return '$' + QByteArray::number(text.size()) + "\r\n" + text + "\r\n";
    }

    std::vector<bulk::Change> readPage(qint64 clusterTimeMs = 1'000'000)
    {
        const auto ask = [this](const std::vector<QByteArrayList> &commands,
                                qint64 bytesMax) -> base::Result<std::vector<RedisReply>> {
            RedisReplyReader reader(commands.size(), bytesMax);
            for (const QByteArrayList &command : commands) {
                received.append(command.first());
                if (const auto read = reader.append(replies.at(command.first())); !read)
                    return read.error();
            }
            return reader.take();
        };
        cli::RedisSource source(
            ask, {}, [this](const QByteArray &, const QByteArray &why) { whyLeft = why; });
        const auto opened = source.open([=] { return clusterTimeMs; });
        if (!laterInfo.isEmpty())
            replies["INFO"] = laterInfo;
        const auto page = opened ? source.next() : opened.error();
        error = page ? QByteArray() : page.error().message;
        return page ? page->changes : std::vector<bulk::Change>();
    }
};

} // namespace

/// Tests the parts of `dynakv import redis://HOST`. tests/redis/tst_import.py uses a real Redis.
class TestRedisImport : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void urlIsParsed_data();
    void urlIsParsed();
    void badUrlIsRefusedWithoutItsPassword();
    void largeReplyIsSkipped();
    void badReplyIsRefused();
    void keyThatChangesIsNotCopied_data();
    void keyThatChangesIsNotCopied();
    void unfitServerIsRefusedAtAnyTime_data();
    void unfitServerIsRefusedAtAnyTime();
    void otherDataEndsTheImport();
    void serverWithoutFieldExpiryIsNotAsked();
    void hugeValueIsNotRequested();
    void expiryFollowsTheClockOfTheCluster();
    void serverWithoutTimeAndSelectIsRead();
};

void TestRedisImport::urlIsParsed_data()
{
    QTest::addColumn<QString>("text");
    QTest::addColumn<QString>("variable");
    QTest::addColumn<QString>("parts");
    const auto row = [](const char *text, const char *variable, const char *parts) {
        QTest::addRow("%s %s", text, variable) << text << variable << parts;
    };
    row("redis://host", "", "||host:6379|-1");
    row("rediss://[::1]:7/3", "secret", "|secret|[::1]:7|3");
    row("redis://ada@host/", "secret", "ada|secret|host:6379|-1");
    row("valkeys://:a@host?ssl_cert_reqs=none&db=2", "", "|a|host:6379|2");
    row("REDIS://host/1?username=ada&password=a%26b@c", "", "ada|a&b@c|host:6379|1");
    row("redis://host?client_name=a@b", "", "||host:6379|-1");
    row("redis://word@host", "", "|word|host:6379|-1");
    row("redis://ada:a%20b@/:#@host", "secret", "ada|a b@/:#|host:6379|-1");
}

void TestRedisImport::urlIsParsed()
{
    QFETCH(QString, text);
    QFETCH(QString, variable);
    QFETCH(QString, parts);
    const auto url = cli::parseRedisUrl(text.toUtf8(), variable.toUtf8());
    QVERIFY(url);
    const QByteArrayList found = {url->user, url->password, url->server.toString(),
                                  QByteArray::number(url->database.value_or(-1))};
    QCOMPARE(found.join('|'), parts.toUtf8());
}

void TestRedisImport::badUrlIsRefusedWithoutItsPassword()
{
    for (const char *text : {"http://:secret@host", "redis://:secret@", "redis://ada:secret",
                             "redis://:secret@host/x", "redis://host?password=secret&db=x"}) {
        QVERIFY(cli::hasUrlScheme(text));
        const auto url = cli::parseRedisUrl(text, {});
        QVERIFY2(!url && !url.error().message.contains("secret"), text);
    }
    QVERIFY(!cli::hasUrlScheme("C://keys.ndjson"));
}

void TestRedisImport::largeReplyIsSkipped()
{
    const QByteArray input = "*2\r\n$9\r\n123456789\r\n$9\r\n123456789\r\n"
                             "*2\r\n:7\r\n*2\r\n$2\r\n\r\n\r\n$0\r\n\r\n$-1\r\n*0\r\n-ERR no\r\n";
    RedisReplyReader reader(5, 20);
    for (qsizetype i = 0; i < input.size(); ++i)
        QVERIFY(!reader.isComplete() && reader.append(input.mid(i, 1)));
    using Kind = RedisReply::Kind;
    const std::vector<RedisReply> expected = {{Kind::TooLarge},
                                              {Kind::Value, {"7", "\r\n", ""}, {2, -2, 2, -2, -2}},
                                              {Kind::Null, {}, {-1}},
                                              {Kind::Value, {}, {0}},
                                              {Kind::Error, {"ERR no"}, {-2}}};
    QVERIFY(reader.take() == expected);
}

void TestRedisImport::badReplyIsRefused()
{
    const QByteArrayList inputs = {
        "HTTP/1.1 400\r\n",         "$-2\r\n",        "$1\r\nab\r\n",       "+OK\n",
        "*9223372036854775807\r\n", "+OK\r\n+OK\r\n", QByteArray(5000, '+')};
    for (const QByteArray &input : inputs)
        QVERIFY2(!RedisReplyReader(1, 100).append(input), input.left(30).constData());
}

void TestRedisImport::keyThatChangesIsNotCopied_data()
{
    QTest::addColumn<QString>("command");
    QTest::addColumn<QString>("reply");
    QTest::addColumn<bool>("isReported");
    const auto row = [](const char *command, const char *reply, bool isReported) {
        QTest::addRow("%s %s", command, reply) << command << reply << isReported;
    };
    row("TYPE", "+none", false);
    row("HGETALL", "*0", false);
    row("PEXPIRETIME", ":-2", false);
    row("TYPE", "+ReJSON-RL", true);
    row("HLEN", "-WRONGTYPE", true);
    row("HGETALL", "-WRONGTYPE", true);
    row("HTTL", "*1\r\n:0", true);
    row("HTTL", "*1\r\n:-2", true);
    row("HTTL", "-NOPERM", true);
}

void TestRedisImport::keyThatChangesIsNotCopied()
{
    QFETCH(QString, command);
    QFETCH(QString, reply);
    QFETCH(bool, isReported);
    ScriptedRedis redis;
    redis.replies[command.toUtf8()] = reply.toUtf8() + "\r\n";
    QVERIFY(redis.readPage().empty());
    QCOMPARE(redis.error, "");
    QCOMPARE(!redis.whyLeft.isEmpty(), isReported);
}

void TestRedisImport::unfitServerIsRefusedAtAnyTime_data()
{
    QTest::addColumn<QString>("info");
    QTest::addColumn<QString>("error");
    const auto row = [](const char *info, const char *error) {
        QTest::newRow(info) << info << error;
    };
    row("master_link_status:down", "lost its primary");
    row("master_sync_in_progress:1", "still copying");
    row("loading:1", "still loading");
    row("async_loading:1", "still loading");
    row("cluster_enabled:1", "Redis Cluster");
    row("server_mode:cluster", "Redis Cluster");
    row("redis_mode:sentinel", "Sentinel");
}

void TestRedisImport::unfitServerIsRefusedAtAnyTime()
{
    QFETCH(QString, info);
    QFETCH(QString, error);
    for (const bool isAtStart : {true, false}) {
        ScriptedRedis redis;
        (isAtStart ? redis.replies["INFO"] : redis.laterInfo) = redis.infoWith(info.toUtf8());
        QVERIFY(redis.readPage().empty());
        QVERIFY2(redis.error.contains(error.toUtf8()), redis.error.constData());
        QCOMPARE(redis.received.contains("SCAN"), !isAtStart);
    }
}

void TestRedisImport::otherDataEndsTheImport()
{
    const auto isCopied = [](const QByteArray &first, const QByteArray &later) {
        ScriptedRedis redis;
        redis.replies["INFO"] = redis.infoWith(first);
        redis.laterInfo = redis.infoWith(later);
        return !redis.readPage().empty();
    };
    const QByteArray replica = "master_link_status:up\r\nmaster_replid:";
    QVERIFY(isCopied(replica + 'a', replica + 'a'));
    QVERIFY(isCopied("master_replid:a", "master_replid:b"));
    QVERIFY(!isCopied(replica + 'a', replica + 'b'));
    QVERIFY(!isCopied(replica + 'a', "master_replid:b"));
    QVERIFY(!isCopied("run_id:a", "run_id:b"));
}

void TestRedisImport::serverWithoutFieldExpiryIsNotAsked()
{
    ScriptedRedis redis;
    redis.replies["HTTL"] = "-ERR unknown command 'HTTL'\r\n";
    QCOMPARE(redis.readPage().size(), 1U);
    QCOMPARE(redis.received.count("HTTL"), 1);
}

void TestRedisImport::hugeValueIsNotRequested()
{
    for (const char *command : {"HLEN", "MEMORY"}) {
        ScriptedRedis redis;
        redis.replies[command] = ":5000000\r\n";
        QVERIFY(redis.readPage().empty());
        QVERIFY(redis.whyLeft.contains("larger"));
        QCOMPARE(redis.received.last(2), (QByteArrayList{command, "INFO"}));
    }
}

void TestRedisImport::expiryFollowsTheClockOfTheCluster()
{
    for (const char *expireTime : {":1060000\r\n", "-ERR unknown command\r\n"}) {
        ScriptedRedis redis;
        redis.replies["PEXPIRETIME"] = expireTime;
        QCOMPARE(redis.readPage(1'002'000).at(0).after->expiresAtMs, 1'060'000);
        QCOMPARE(redis.readPage(5'000'000).at(0).after->expiresAtMs, 5'060'000);
    }
}

void TestRedisImport::serverWithoutTimeAndSelectIsRead()
{
    ScriptedRedis redis;
    redis.replies["TIME"] = redis.replies["SELECT"] = "-ERR unknown command\r\n";
    QCOMPARE(redis.readPage(5'000'000).at(0).after->expiresAtMs, 5'060'000);
}

QTEST_APPLESS_MAIN(TestRedisImport)
#include "tst_redis_import.moc"
