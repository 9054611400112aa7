// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/refusals.h"
#include "daemon/redis/protocol/unsupported_commands.h"
#include "shared/base/writes_beyond_limit.h"
#include "tests/daemon/redis/stepped_node.h"

#include <QRegularExpression>
#include <QTest>

#include <numeric>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

/// Tests that each error that Redis would not give counts once, and that no other error counts.
class TestRefusals : public QObject
{
    Q_OBJECT

private:
    /// Returns how the counts grow while \a client sends \a input, such as `VADD=1`.
    static QByteArray countedFor(SteppedClient &client, const QByteArray &input)
    {
        std::map<QByteArray, qint64> grown;
        for (const auto &[kind, count] : redis::refusals())
            grown[kind] -= count;
        client.send(input + '\n');
        for (const auto &[kind, count] : redis::refusals())
            grown[kind] += count;
        QByteArrayList parts;
        for (const auto &[kind, count] : grown) {
            if (count != 0)
                parts.append(kind + '=' + QByteArray::number(count));
        }
        return parts.join(' ');
    }

private Q_SLOTS:
    void onlyTheFirstOfAKindIsLogged()
    {
        SteppedNode node;
        SteppedClient client(node);
        QTest::ignoreMessage(QtWarningMsg, QRegularExpression(QStringLiteral("lacks VCARD")));
        QTest::failOnWarning(QRegularExpression(QStringLiteral("VCARD")));
        QCOMPARE(countedFor(client, "vcard a b\nVCARD a b"), "VCARD=2");
    }

    void refusalCountsOnce_data()
    {
        QTest::addColumn<QByteArray>("input");
        QTest::addColumn<QByteArray>("counted");
        const QByteArray large(200, 'x');
        const auto script = [](const QByteArray &source) {
            return QByteArray("eval \"" + source + "\" 1 a");
        };
        const QByteArray hiding = script("redis.pcall('vadd') pcall(redis.call, 'vadd') return 1");
        const std::pair<QByteArray, QByteArray> rows[] = {
            {"hunter2\nclient hunter2\nget\nset a x\nincr a\nhget a f\nexec", ""},
            {script("return redis.error_reply('ERR mine')"), ""},
            {script("return redis.error_reply('OOM like DynaKV')"), ""},
            {script("return os"), ""},
            {"DUMP s\njson.get a\nclient pause", "CLIENT PAUSE=1 DUMP=1 JSON.*=1"},
            {"msetnx a 1 b 2\nsort a store b\nmulti\nget a\nget b\nexec", "several_keys=1"},
            {"set a " + large + "\nrpush a " + large, "value_size=2"},
            {"get " + QByteArray(1100, 'k'), "key_size=1"},
            {"set a 1 exat 253402300801", "expiry_limit=1"},
            {"setrange a 536870912 x", ""},
            {"config set notify-keyspace-events KEA\nconfig set notify-keyspace-events Em",
             "notifications=1"},
            {"config set maxmemory 1", "other=1"},
            {"multi\nflushdb\nexec", "not_in_transaction=1"},
            {"multi\n" + QByteArray("echo " + QByteArray(60'000, 'x') + '\n').repeated(280) +
                 "exec",
             "transaction_limit=1"},
            {"multi\nget a\nset a " + large + "\nset a " + large + "\nexec", "value_size=2"},
            {script("return redis.call('vadd')"), "VADD=1"},
            {script("return redis.pcall('vadd')"), "VADD=1"},
            {hiding, "VADD=2"},
            {"multi\n" + hiding + '\n' + script("redis.call('vadd')") + "\nexec", "VADD=3"},
            {script("redis.pcall('flushdb')"), "not_in_script=1"},
            {script("redis.pcall('setrange', KEYS[1], 500, 'x')"), "value_size=1"},
            {script("for i=1,300 do redis.pcall('get', i) end redis.pcall('vadd')"), "VADD=1"},
            // This script runs three times, because it needs the highest effort.
            {script("redis.pcall('vadd') while true do end"), "VADD=1 script_limit=1"}};
        for (int row = 0; const auto &[input, counted] : rows)
            QTest::addRow("%d", row++) << input << counted;
    }

    void refusalCountsOnce()
    {
        QFETCH(QByteArray, input);
        QFETCH(QByteArray, counted);
        SteppedNode node;
        node.context.valueBytesMax = 100;
        SteppedClient client(node);
        QCOMPARE(countedFor(client, input), counted);
    }

    void onlyAnErrorThatEndsAScriptIsAFailedWrite()
    {
        SteppedNode node;
        SteppedClient client(node);
        const auto failedWritesOf = [&client](const QByteArray &input) {
            const qint64 before = base::WritesBeyondLimit::ofProcess().total();
            client.send(input);
            return base::WritesBeyondLimit::ofProcess().total() - before;
        };
        const QByteArray call = "call('set', KEYS[1], 1, 'exat', 253402300801)";
        const QByteArray failing = "eval \"redis." + call + "\" 1 a\n";
        QCOMPARE(failedWritesOf(failing), 1);
        QCOMPARE(failedWritesOf("eval \"return redis.p" + call + "\" 1 a\n"), 1);
        QCOMPARE(failedWritesOf("multi\n" + failing + failing + "exec\n"), 2);
        QCOMPARE(failedWritesOf("eval \"redis.p" + call + " error('mine')\" 1 a\n"), 0);
    }

    void refusalOfTheClusterCounts()
    {
        SteppedNode node;
        SteppedClient client(node);
        QCOMPARE(countedFor(client, "multi\nget a\nsetrange b 9999999 x\nexec"), "value_size=1");
        node.isFull = true;
        QCOMPARE(countedFor(client, "incr a"), "no_space=1");
        node.endLease(false);
        QCOMPARE(countedFor(client, "get a"), "unavailable=1");
    }

    void listedSubcommandsAreMissing()
    {
        SteppedNode node;
        SteppedClient client(node);
        for (QByteArray name : redis::unsupportedSubcommands()) {
            name.replace('|', ' ');
            QCOMPARE(countedFor(client, name + " mymaster"), name.toUpper() + "=1");
        }
        for (const redis::Command &command : redis::commands())
            QCOMPARE(redis::unsupportedName(command.name.toByteArray()), "");
    }

    void heartbeatHasTheSumOfManyKinds()
    {
        for (const QByteArray &name : redis::unsupportedSubcommands()) {
            const redis::Args words{name.split('|').first(), name.split('|').last()};
            redis::countRefusal(redis::unknownSubcommand(words));
        }
        const auto sumOf = [](const base::api::RedisRefusals &all) {
            return std::accumulate(all.begin(), all.end(), qint64{0},
                                   [](qint64 sum, const auto &each) { return sum + each.count; });
        };
        QCOMPARE(redis::mainRefusals().size(), base::api::kRedisRefusalKindsMax);
        QCOMPARE(redis::mainRefusals().back().kind, "more");
        QCOMPARE(sumOf(redis::mainRefusals()), sumOf(redis::refusals()));
    }
};

QTEST_GUILESS_MAIN(TestRefusals)
#include "tst_refusals.moc"
