// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/tombstone_marks.h"
#include "tests/daemon/redis/stepped_node.h"

#include <QTest>

using namespace dynakv;
using test::SteppedClient;
using test::SteppedNode;

namespace {

/// Returns \a replies in one line, without the lengths of their strings.
QByteArray inOneLine(QByteArray replies)
{
    QByteArrayList lines = replies.replace('\r', "").split('\n');
    lines.removeIf([](const QByteArray &line) { return line.startsWith('$'); });
    return lines.join(' ').trimmed();
}

/// Returns all that \a client gets up to the replies to \a commands.
QByteArray repliesTo(SteppedClient &client, const QByteArray &commands)
{
    const QByteArray end = "$3\r\nend\r\n";
    client.reader.append(commands + "\nping end\n");
    QByteArray replies = client.settleUntil(end).chopped(end.size());
    if (const QByteArray pong = "*2\r\n$4\r\npong\r\n"; replies.endsWith(pong))
        replies.chop(pong.size());
    return inOneLine(replies);
}

/// Two nodes, of which one sends notes to the other.
struct PublishingFixture final : core::Broadcaster
{
    PublishingFixture()
    {
        core::ClusterView view = *here.clusterView();
        view.members = test::viewOfCluster(2, 0).members;
        view.featureLevel = core::kKnownLevel;
        here.setView(view);
        here.context.channels.members = this;
    }
    void broadcast(core::Note note, TakeAnswers done) override
    {
        if (isCut)
            done({});
        else
            there.context.channels.hear({{note.body}}, done);
    }

    std::atomic<bool> isCut = false;
    SteppedNode there = {};
    SteppedNode here = {};
    SteppedClient publisher{here};
    SteppedClient local{here};
    SteppedClient remote{there};
};

/// A node with all notifications turned on, and a subscriber.
struct NotifyingFixture
{
    NotifyingFixture()
    {
        node.table.startChanges(1, node.wallMs);
        node.table.tellExpired(node.wallMs, 1);
        repliesTo(writer, "config set notify-keyspace-events KAn\nset end 1");
        repliesTo(listener, "psubscribe __keyspace@0__:*");
    }

    /// Runs \a commands one by one, and returns all new events as `KEY EVENT`.
    QByteArray eventsOf(const QByteArray &commands)
    {
        for (const QByteArray &command : commands.split('\n'))
            repliesTo(writer, command);
        repliesTo(writer, "set end 1");
        QByteArray events = inOneLine(listener.settleUntil(":end\r\n$3\r\nset\r\n"));
        return events.replace("*4 pmessage __keyspace@0__:* __keyspace@0__:", "")
            .replace("end set", "")
            .trimmed();
    }

    SteppedNode node = {};
    SteppedClient writer{node};
    SteppedClient listener{node};
};

} // namespace

class TestPublishing : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void subscribersOfAllNodesAreCounted();
    void messageWaitsForEarlierWrites();
    void scriptPublishesOnceAndOnlyIfItsChangeIsStored();
    void transactionTellsTheReceivers();
    void messagesComeBeforeTheReplyToUnsubscribe();
    void largeMessageIsNotInterruptedByAReply();
    void slowestSubscriberIsClosed();
    void missedNoteClosesOnlyItsSubscribers();
    void tokenLimitsEachWayToAChannel();
    void patternsOfOneTokenAreLimited();
    void clientsCannotForgeTheChannelsOfNodes();
    void notificationsFollowTheSettingAndTheRights();
    void eachClassIsSent();
    void classesCanBeTurnedOff();
    void expiryIsToldOnce();
    void scriptCountsTheSubscribersOfAllNodes();
    void slowPatternsCountAsTheWorkOfAScript();
    void missedReportIsRepairedAndSilentNodeDoesNotCount();
    void settingNeedsAWholeDatabase();
    void classThatIsNeverSentIsRefused();
};

void TestPublishing::subscribersOfAllNodesAreCounted()
{
    PublishingFixture f;
    repliesTo(f.local, "subscribe news");
    repliesTo(f.remote, "hello 3\nsubscribe news other\npsubscribe n*");
    QCOMPARE(repliesTo(f.publisher, "select 3\npublish news a\npublish news b\npublish none c"),
             "+OK :3 :3 :1");
    QCOMPARE(repliesTo(f.local, ""), "*3 message news a *3 message news b");
    QCOMPARE(repliesTo(f.remote, ""), ">3 message news a >3 message news b >4 pmessage n* news a "
                                      ">4 pmessage n* news b >4 pmessage n* none c");
    QCOMPARE(repliesTo(f.publisher, "pubsub numsub news none"), "*4 news :2 none :0");
    QCOMPARE(repliesTo(f.publisher, "pubsub channels\npubsub channels o*\npubsub numpat"),
             "*2 news other *1 other :1");
}

void TestPublishing::messageWaitsForEarlierWrites()
{
    PublishingFixture f;
    repliesTo(f.remote, "subscribe news");
    f.here.hold();
    f.publisher.send("incr a\nincr b\npublish news late\n");
    f.here.finish();
    f.publisher.settle();
    QCOMPARE(repliesTo(f.local, "publish news early"), ":1");
    f.here.finish();
    repliesTo(f.publisher, "");
    QCOMPARE(repliesTo(f.remote, ""), "*3 message news early *3 message news late");
}

void TestPublishing::scriptPublishesOnceAndOnlyIfItsChangeIsStored()
{
    PublishingFixture f;
    repliesTo(f.remote, "subscribe news");
    // The large message makes the home run the script a second time, with more space.
    const QByteArray large(5000, 'x');
    const QByteArray script = R"x(eval "redis.call('publish', 'news', ARGV[1]) )x"
                              R"x(return redis.call('incr', KEYS[1])" 1 a )x";
    QCOMPARE(repliesTo(f.publisher, script + large), ":1");
    QVERIFY(repliesTo(f.publisher, R"x(eval_ro "redis.call('publish', 'news', 1)" 0)x")
                .contains("read-only"));
    f.here.isFull = true;
    QVERIFY(repliesTo(f.publisher, script + "refused").startsWith("-OOM"));
    QCOMPARE(repliesTo(f.remote, ""), "*3 message news " + large);
}

void TestPublishing::transactionTellsTheReceivers()
{
    PublishingFixture f;
    repliesTo(f.remote, "subscribe news");
    QVERIFY(repliesTo(f.publisher, "multi\npublish news a\nincrby k 7\npublish none b\nexec")
                .endsWith("*3 :1 :7 :0"));
    QVERIFY(repliesTo(f.publisher, "multi\npublish news b\nexec").endsWith("*1 :1"));
    repliesTo(f.publisher, "watch k\nincr k\nmulti\npublish news aborted\nexec");
    QVERIFY(repliesTo(f.publisher, "multi\nincrby v 5\nincrby w 6\npublish news c\nexec")
                .endsWith("*3 :5 :6 :1"));
    QCOMPARE(repliesTo(f.remote, ""), "*3 message news a *3 message news b *3 message news c");
}

void TestPublishing::messagesComeBeforeTheReplyToUnsubscribe()
{
    PublishingFixture f;
    repliesTo(f.local, "subscribe news");
    repliesTo(f.publisher, "publish news a");
    f.local.session.take({"unsubscribe"});
    QCOMPARE(repliesTo(f.publisher, "publish news b"), ":0");
    QCOMPARE(repliesTo(f.local, "incr a"), "*3 message news a *3 unsubscribe news :0 :1");
}

void TestPublishing::largeMessageIsNotInterruptedByAReply()
{
    PublishingFixture f;
    repliesTo(f.local, "hello 3\nsubscribe news");
    const QByteArray large(300'000, 'x');
    QByteArray command;
    redis::appendCommand(command, {"publish", "news", large});
    repliesTo(f.publisher, command);
    const QByteArray start = f.local.settle();
    QVERIFY(!start.isEmpty() && start.size() < large.size());
    f.local.reader.append("incr a\n");
    QCOMPARE(inOneLine(start + f.local.settleUntil(":1\r\n")), ">3 message news " + large + " :1");
}

void TestPublishing::slowestSubscriberIsClosed()
{
    PublishingFixture f;
    f.here.context.channels.subscriptions.bytesMax = 10'000;
    SteppedClient slow(f.here);
    repliesTo(slow, "subscribe news");
    repliesTo(f.local, "subscribe news");
    const QByteArray message(1000, 'x');
    for (int i = 0; i < 20; ++i) {
        repliesTo(f.publisher, "publish news " + message);
        QCOMPARE(repliesTo(f.local, ""), "*3 message news " + message);
    }
    QCOMPARE(slow.settle(), "");
    QVERIFY(slow.session.hasEnded() && slow.session.isIdle());
}

void TestPublishing::missedNoteClosesOnlyItsSubscribers()
{
    PublishingFixture f;
    SteppedClient byPattern(f.there);
    SteppedClient other(f.there);
    SteppedClient ofSentinel(f.there);
    repliesTo(f.remote, "subscribe news");
    repliesTo(byPattern, "psubscribe n*");
    repliesTo(other, "subscribe other");
    repliesTo(ofSentinel, "subscribe +switch-master");
    const auto closedAfter = [&](const core::HeardNotes &notes) {
        f.there.context.channels.hear(notes, [](const auto &) {});
        repliesTo(f.publisher, "publish marker 1");
        QByteArray closed;
        for (SteppedClient *const client : {&f.remote, &byPattern, &other, &ofSentinel}) {
            client->settle();
            closed += client->session.hasEnded() ? 'x' : '.';
        }
        return closed;
    };
    QCOMPARE(closedAfter({.missedTopics = {"news"}}), "xx..");
    QCOMPARE(closedAfter({.hasMissedOthers = true}), "xxx.");
}

void TestPublishing::tokenLimitsEachWayToAChannel()
{
    PublishingFixture f;
    f.remote.granted = {.readPrefixes = {"redis/0/mine:", "redis/1/"}};
    QVERIFY(repliesTo(f.remote, "select 1\nsubscribe mine:a theirs").startsWith("+OK -NOPERM"));
    QCOMPARE(repliesTo(f.remote, "psubscribe *\nsubscribe +sdown"),
             "*3 psubscribe * :1 *3 subscribe +sdown :2");
    QCOMPARE(repliesTo(f.publisher, "publish theirs 1\npublish mine:a 2"), ":0 :1");
    QCOMPARE(repliesTo(f.remote, ""), "*4 pmessage * mine:a 2");

    repliesTo(f.local, "subscribe mine:a theirs");
    f.publisher.granted = {.writePrefixes = {"redis/0/mine:"}};
    QCOMPARE(repliesTo(f.publisher, "pubsub channels"), "*1 mine:a");
    const auto script = [](const QByteArray &channel) {
        return R"x(eval "return redis.call('publish', ARGV[1], 3)" 0 )x" + channel;
    };
    for (const QByteArray &refused :
         QByteArrayList{"publish theirs 3", "multi\npublish theirs 3\nexec", "pubsub numsub theirs",
                        script("theirs")})
        QVERIFY2(repliesTo(f.publisher, refused).contains("NOPERM"), refused.constData());
    QCOMPARE(
        repliesTo(f.publisher,
                  R"x(eval "return redis.acl_check_cmd('publish', 'theirs', 1) and 1 or 0" 0)x"),
        ":0");
    repliesTo(f.publisher, script("mine:a"));
    QCOMPARE(repliesTo(f.local, ""), "*3 message mine:a 3");
}

void TestPublishing::patternsOfOneTokenAreLimited()
{
    PublishingFixture f;
    const auto subscribes = [](SteppedClient &client, const QByteArray &wildcard) {
        QByteArray command = "psubscribe";
        for (int i = 0; i < 20; ++i)
            command += ' ' + wildcard + QByteArray(990, 'z') + QByteArray::number(i) + '*';
        return !repliesTo(client, command).startsWith("-ERR");
    };
    QVERIFY(subscribes(f.local, "*"));
    QVERIFY(!subscribes(f.publisher, "?"));
    QVERIFY(subscribes(f.publisher, ""));
    SteppedClient other(f.here);
    other.granted.id = 7;
    QVERIFY(subscribes(other, "?"));
    repliesTo(f.local, "punsubscribe");
    QVERIFY(subscribes(f.publisher, "?"));
}

void TestPublishing::clientsCannotForgeTheChannelsOfNodes()
{
    PublishingFixture f;
    for (const QByteArray channel :
         {"+switch-master", "-sdown", "failover-end", "__keyevent@0__:del", "__keyspace@1__:a"}) {
        QVERIFY(repliesTo(f.publisher, "publish " + channel + " a").contains("only the nodes"));
        QVERIFY(repliesTo(f.publisher, R"x(eval "redis.call('publish', ARGV[1], 1)" 0 )x" + channel)
                    .contains("only the nodes"));
    }
    QCOMPARE(repliesTo(f.publisher, "publish reboot a"), ":0");
}

void TestPublishing::notificationsFollowTheSettingAndTheRights()
{
    PublishingFixture f;
    f.here.table.startChanges(1, f.here.wallMs);
    f.local.granted = {.readPrefixes = {"redis/2/mine:"}};
    repliesTo(f.local, "psubscribe __key*");
    repliesTo(f.publisher, "config set notify-keyspace-events Egx\nselect 2");
    repliesTo(f.publisher, "mset theirs 1 mine:a 1\ndel theirs\ndel mine:a");
    QCOMPARE(inOneLine(f.local.settleUntil("mine:a\r\n")),
             "*4 pmessage __key* __keyevent@2__:del mine:a");
    // A member reports the same deletion again.
    const core::Record deleted = f.here.table.find("redis/2/mine:a").value_or(core::Record());
    f.here.table.addChanges({{.kind = table::ChangeKind::Delete,
                              .version = core::tagOf(deleted),
                              .key = deleted.key,
                              .isForeign = true}});
    repliesTo(f.publisher, "set mine:b 1\ndel mine:b");
    QCOMPARE(inOneLine(f.local.settleUntil("mine:b\r\n")),
             "*4 pmessage __key* __keyevent@2__:del mine:b");

    repliesTo(f.publisher, "config set notify-keyspace-events Kx");
    repliesTo(f.publisher, "set mine:c 1\ndel mine:c\nset mine:d 1 px 5");
    f.here.table.tellExpired(f.here.wallMs += 2000, 10);
    QCOMPARE(inOneLine(f.local.settleUntil("expired\r\n")),
             "*4 pmessage __key* __keyspace@2__:mine:d expired");

    // Touching an expired key is no deletion, and a key that is set again has still expired.
    repliesTo(f.publisher, "config set notify-keyspace-events Egx\ndel mine:d\nset mine:e 1 px 5");
    const qint64 laterMs = f.here.wallMs += 10;
    f.here.table.apply(core::Record{
        .key = "redis/2/mine:e", .version = {core::clockAt(laterMs), 7}, .value = "2"});
    QCOMPARE(inOneLine(f.local.settleUntil("expired\r\n$6\r\nmine:e\r\n")),
             "*4 pmessage __key* __keyevent@2__:expire mine:e "
             "*4 pmessage __key* __keyevent@2__:expired mine:e");

    f.here.table.addChanges({{.kind = table::ChangeKind::Gap, .isForeign = true}});
    f.local.settleUntil("never");
    QVERIFY(f.local.session.hasEnded());
}

void TestPublishing::eachClassIsSent()
{
    NotifyingFixture f;
    QCOMPARE(f.eventsOf("set a 1 ex 1000\nincr a"), "a new a set a expire a set");
    QCOMPARE(f.eventsOf("expire a 500\nexpire a 600\npersist a\npersist a"),
             "a expire a expire a persist");
    QCOMPARE(f.eventsOf("hset h f 1\nhincrby h f 1\nhdel h f"), "h new h hset h hset h del");
    QCOMPARE(f.eventsOf("sadd s 1\nzadd z 1 a\nlpush l 1"),
             "s new s sadd z new z zadd l new l rpush");
    QCOMPARE(f.eventsOf("rename l m"), "l del m new m rpush");

    // REST stores a tombstone also for a missing key.
    const auto bury = [&f](const QByteArray &name, quint64 writer) {
        f.node.table.apply(
            core::Record{"redis/0/" + name, core::RecordKind::Tombstone, {1000, writer}});
    };
    bury("none", 7);
    bury("h", 7);
    QCOMPARE(f.eventsOf("expire other 5\ndel other"), "");
    bury("s", core::evictionWriter(7));
    QCOMPARE(f.eventsOf(""), "s evicted");
    f.eventsOf("config set notify-keyspace-events Kg$");
    bury("z", core::evictionWriter(7));
    QCOMPARE(f.eventsOf("hset i f 1"), "z del");
}

void TestPublishing::classesCanBeTurnedOff()
{
    NotifyingFixture f;
    repliesTo(f.writer, "config set notify-keyspace-events ''\nset a 1");
    // The thread that reads the changes also answers PUBLISH. So it has read them after these.
    for (int i = 0; i < 3; ++i)
        repliesTo(f.writer, "publish marker 1");
    QCOMPARE(f.eventsOf("config set notify-keyspace-events KA\ndel a"), "a del");
}

void TestPublishing::expiryIsToldOnce()
{
    NotifyingFixture f;
    f.eventsOf("set a 1 ex 500\nset b 1 ex 900");
    // The clock of the home is ahead of the table's.
    f.node.wallMs += 1'000'000;
    QCOMPARE(f.eventsOf("del b"), "b expired");

    // An update that has found the value is stored after the expiry.
    core::Record late = f.node.table.find("redis/0/a").value();
    f.node.table.tellExpired(f.node.wallMs, 10);
    late.version = {late.version.clock, 9};
    late.context.clear();
    QCOMPARE(f.node.table.apply(late), table::Applied::Newer);
    f.node.table.tellExpired(f.node.wallMs, 10);
    QCOMPARE(f.eventsOf("del a"), "a expired");
    QCOMPARE(f.eventsOf("incr a"), "a new a set");
}

void TestPublishing::scriptCountsTheSubscribersOfAllNodes()
{
    PublishingFixture f;
    SteppedClient limited(f.here);
    SteppedClient sender(f.there);
    limited.granted = {.readPrefixes = {"redis/0/user:1"}};
    const auto countOf = [&sender](const QByteArray &channel) {
        return repliesTo(sender,
                         R"x(eval "return redis.call('publish', ARGV[1], 1)" 1 k )x" + channel);
    };
    f.there.context.channels.audience->monoMs = [] { return qint64{0}; };
    repliesTo(f.remote, "subscribe user:1");
    QCOMPARE(countOf("user:1"), ":1");
    repliesTo(f.local, "subscribe user:1\npsubscribe user:*");
    repliesTo(limited, "psubscribe user:*");
    QTRY_COMPARE(countOf("user:1"), ":4");
    QCOMPARE(countOf("user:2"), ":1");
    QCOMPARE(countOf("other"), ":0");
    repliesTo(f.local, "unsubscribe\npunsubscribe");
    QTRY_COMPARE(countOf("user:1"), ":2");
}

/// Each count can take a million steps, and a transaction needs none.
void TestPublishing::slowPatternsCountAsTheWorkOfAScript()
{
    PublishingFixture f;
    const QByteArray channel(1000, 'a');
    repliesTo(f.local, "psubscribe *b" + QByteArray(990, 'a') + " a*");
    const auto publish = [&](const QByteArray &times) {
        return repliesTo(
            f.publisher,
            R"x(eval "local n for i = 1, ARGV[2] do n = redis.call('publish', ARGV[1], 1) )x"
            R"x(end return n" 1 k )x" +
                channel + ' ' + times);
    };
    QCOMPARE(publish("1"), ":1");
    QVERIFY(publish("100").contains("the script was stopped"));
    const QByteArray queued = QByteArray("publish " + channel + " 1\n").repeated(100);
    QVERIFY(repliesTo(f.publisher, "multi\n" + queued + "exec").endsWith(":1 :1"));
}

void TestPublishing::missedReportIsRepairedAndSilentNodeDoesNotCount()
{
    PublishingFixture f;
    redis::Audience &audience = *f.there.context.channels.audience;
    audience.monoMs = [&f] { return f.there.nowMs.load(); };
    const auto receiversOf = [&audience](const QByteArray &channel) {
        return audience.receiversOf(channel, [](qsizetype) { return true; });
    };
    repliesTo(f.local, "subscribe old");
    QTRY_COMPARE(receiversOf("old"), 1);

    f.isCut = true;
    QByteArray many = "unsubscribe old\nsubscribe";
    for (int i = 1000; i < 4000; ++i)
        many += ' ' + QByteArray::number(i);
    repliesTo(f.local, many);
    repliesTo(f.publisher, "publish marker 1");
    f.isCut = false;
    const auto afterTick = [&](const QByteArray &channel) {
        f.here.context.channels.tick();
        return receiversOf(channel);
    };
    QTRY_VERIFY(afterTick("1000") == 1 && afterTick("3999") == 1 && afterTick("old") == 0);

    f.isCut = true;
    const auto afterSilence = [&] {
        f.there.nowMs += redis::Audience::kSilenceMsMax + 1;
        return receiversOf("1000");
    };
    QTRY_COMPARE(afterSilence(), 0);
}

void TestPublishing::settingNeedsAWholeDatabase()
{
    PublishingFixture f;
    f.publisher.granted = {.writePrefixes = {"redis/0/mine:"}};
    QVERIFY(repliesTo(f.publisher, "config set notify-keyspace-events Ex").startsWith("-NOPERM"));
    f.publisher.granted = {.writePrefixes = {"redis/5/"}};
    QVERIFY(repliesTo(f.publisher, "config set notify-keyspace-events Q").startsWith("-ERR"));
    QCOMPARE(repliesTo(f.publisher, "config set notify-keyspace-events EKA"), "+OK");
    QCOMPARE(repliesTo(f.local, "flushall\nconfig get notify*"),
             "+OK *2 notify-keyspace-events AKE");
}

void TestPublishing::classThatIsNeverSentIsRefused()
{
    PublishingFixture f;
    const auto settingAfter = [&f](const QByteArray &flags) {
        return repliesTo(f.publisher,
                         "config set notify-keyspace-events " + flags + "\nconfig get notify*");
    };
    QCOMPARE(settingAfter("EKAtn"), "+OK *2 notify-keyspace-events AnKE");
    QCOMPARE(settingAfter("Khex"), "+OK *2 notify-keyspace-events hxeK");
    for (const char *const flags : {"Em", "Ext", "Kd", "AKEm"})
        QVERIFY2(settingAfter(flags).endsWith("t, d and m *2 notify-keyspace-events hxeK"), flags);
    QCOMPARE(settingAfter("''"), "+OK *2 notify-keyspace-events");

    // Release 0.2.0 has stored such classes. Spring Session sends back what it reads.
    f.here.table.apply(core::Record{
        .key = "redis/config/notify-keyspace-events", .version = {1000, 7}, .value = "xtEm"});
    QCOMPARE(repliesTo(f.publisher, "config get notify*"), "*2 notify-keyspace-events xE");
}

QTEST_GUILESS_MAIN(TestPublishing)
#include "tst_publishing.moc"
