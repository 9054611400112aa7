// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/file_system.h"
#include "shared/console/exit_code.h"
#include "tests/integration/support/fake_node_runs.h"
#include "tests/shared/client/fake_node.h"
#include "tests/support/cluster_fixture.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QTest>

using namespace dynakv;
using console::ExitCode;
using test::ExitResult;
using test::nodeResponse;
using test::nodeWith;
using test::runWithFakes;

/// Tests twenty everyday tasks with `dynakv` on three nodes. One node is killed in the middle, and
/// the commands must still work.
class TestEverydayTasks : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void twentyTasksWorkWhileNodeDies();
    void exitCodesTellWhatHappened();
    void damagedSettingsAreReported();
    void secretIsNotWrittenToFileCalledDash();
    void valuesGetTheirType();
    void keysWithLineBreaksStayOneKey();
    void backupGoesToStandardOutput();
    void outputKeepsItsFile_data();
    void outputKeepsItsFile();
    void brokenLinkIsNotReplaced();
    void statusPassesOverNodeThatHasLeft();
    void completionKnowsKeysAndNodes();
    void longListingsAreComplete();
    void unclearDeletesAreRefused();
    void otherServersAreRejected();
    void importOfPipeSaysWhatToDo();
    void copyFromMinorityHasWarning();
    void minorityForgetsHostOnlyWithForce();

private:
    /// Runs \a line in the directory of the cluster. Arguments with spaces are in double quotes.
    ExitResult run(const char *line)
    {
        return test::runClient(QProcess::splitCommand(QString::fromUtf8(line)),
                               m_cluster.directory(), {}, 60'000);
    }
    /// Runs \a line, which must succeed, and returns what it printed.
    QByteArray done(const char *line)
    {
        const ExitResult result = run(line);
        if (result.code != 0)
            qWarning("dynakv %s: exit code %d, %s", line, result.code, result.err.constData());
        return result.code == 0 ? result.out : "(failed)";
    }
    QString path(const char *name) const
    {
        return m_cluster.directory() + QLatin1Char('/') + QLatin1String(name);
    }

    test::Cluster m_cluster{3};
};

void TestEverydayTasks::twentyTasksWorkWhileNodeDies()
{
    QVERIFY(m_cluster.start());
    const QByteArray first = m_cluster.node(0).address().toString();
    const QByteArray dead = m_cluster.node(2).address().toString();

    // 1 Connect to the cluster, once for all following commands.
    QVERIFY(done(("use " + first + ',' + dead).constData()).contains(first + ", " + dead));
    QVERIFY(done(("use " + dead).constData()).contains(first));
    // 2 See whether it is healthy.
    QVERIFY(done("status").contains("3 of 3 up"));
    // 3 Store a value, 4 read it.
    QVERIFY(done("put greeting \"hello world\"").contains("stored greeting"));
    QCOMPARE(done("get greeting"), QByteArray("hello world"));
    // 5 Store a JSON object that other programs can read.
    QVERIFY(done("put user/1 {\"\"\"name\"\"\":\"\"\"Ada\"\"\"} --type json").contains("stored"));
    QVERIFY(m_cluster.waitForValue("user/1", R"({"name":"Ada"})"));
    // 6 Store a file, 7 save it to another file.
    QFile photo(path("1.jpg"));
    QVERIFY(photo.open(QIODevice::WriteOnly));
    const QByteArray pixels = QByteArray(100'000, '\xff') + QByteArray(1, '\0') + '\n';
    QCOMPARE(photo.write(pixels), pixels.size());
    photo.close();
    QVERIFY(done("put photos/1 --file 1.jpg --type image/jpeg").contains("stored"));

    m_cluster.node(2).killHard();

    QCOMPARE(done("get photos/1 --output copy.jpg"), QByteArray());
    QFile copy(path("copy.jpg"));
    QVERIFY(copy.open(QIODevice::ReadOnly) && copy.readAll() == pixels);
    // 8 Store a value that expires.
    QVERIFY(done("put session/7 open --ttl 15m").contains("stored"));
    QVERIFY(done("get session/7 --json").contains("expires_at"));
    // 9 List keys by prefix, 10 like folders.
    QCOMPARE(done("list user/"), QByteArray("user/1\n"));
    QCOMPARE(done("list --delimiter /"), QByteArray("greeting\nphotos/\nsession/\nuser/\n"));
    // 11 Replace a value, but only if it has not changed.
    const QByteArray version = QJsonDocument::fromJson(done("get greeting --json"))
                                   .object()[QLatin1String("version")]
                                   .toString()
                                   .toLatin1();
    const QByteArray replace = "put greeting bye --if-version " + version;
    QVERIFY(done(replace.constData()).contains("stored"));
    QCOMPARE(run(replace.constData()).code, 3);
    // 12 Create a key, but never overwrite it.
    QVERIFY(done("put leader node1 --new").contains("stored"));
    QCOMPARE(run("put leader node2 --new").code, 3);
    // 13 Follow changes.
    const auto watch = test::startClient({QStringLiteral("watch"), QStringLiteral("jobs/"),
                                          QStringLiteral("--count"), QStringLiteral("1"),
                                          QStringLiteral("--values"), QStringLiteral("--node"),
                                          QString::fromLatin1(first)},
                                         m_cluster.directory());
    for (int i = 0; i < 200 && watch->state() == QProcess::Running; ++i) {
        done("put jobs/1 ready"); // Repeat it, because the watch may start later.
        watch->waitForFinished(100);
    }
    const QByteArray change = watch->readAllStandardOutput();
    QVERIFY2(change.contains("put     jobs/1\tready\n"), change.constData());
    // 14 Find the node that is down.
    QVERIFY(test::waitUntil(
        [&] { return run("status").out.contains(dead + " has been down for "); }, 60'000));
    QCOMPARE(run("status").code, 1);
    QVERIFY(done("members").contains(" down "));
    // 15 Compare the copies of a key.
    QVERIFY(done("replicas greeting").contains("hold the same"));
    QVERIFY(done("replicas .").contains("hold the same")); // URL classes remove such a path.
    // 16 Export some keys, 17 delete them, 18 import them again.
    QCOMPARE(done("export user/ --output users.ndjson"), QByteArray());
    QCOMPARE(run("delete --prefix user/").code, 2); // Without a terminal, it needs --yes.
    QCOMPARE(done("delete --prefix user/ --yes"), QByteArray("deleted 1 key\n"));
    QCOMPARE(run("get user/1").code, 1);
    QCOMPARE(done("import users.ndjson --only-missing"), QByteArray());
    QCOMPARE(done("get user/1"), QByteArray(R"({"name":"Ada"})"));
    // 19 Make a backup.
    QVERIFY(run("backup monday.db").err.contains("saved "));
    const ExitResult verified = test::runDaemon(
        {QStringLiteral("verify"), QStringLiteral("monday.db")}, m_cluster.directory());
    QVERIFY2(verified.code == 0 && verified.out.contains("intact"), verified.err.constData());
    QVERIFY(!QFileInfo::exists(path("monday.db.partial")));
    // 20 Remove the dead node permanently.
    QVERIFY(done(("forget " + dead + " --yes").constData()).startsWith("forgot " + dead));
    QVERIFY(test::waitUntil([&] { return run("status").code == 0; }, 60'000));
}

void TestEverydayTasks::exitCodesTellWhatHappened()
{
    const QByteArray nobody = test::freeAddress().toString();
    const auto expect = [this](const QByteArray &line, int code, const char *part) {
        const ExitResult result = run(line.constData());
        QVERIFY2(result.code == code && result.err.contains(part) && result.err.count('\n') == 1,
                 (line + ": " + QByteArray::number(result.code) + ' ' + result.err).constData());
    };
    expect("get nothing", 1, "no value");
    expect("set a b", 2, "`dynakv put`");
    expect("statsu", 2, "`dynakv status`");
    expect("get", 2, "KEY is missing; for example: dynakv get greeting");
    expect("put a b --jsno", 2, "--json?");
    expect("put a", 2, "VALUE is missing");
    expect("put a {x --type json", 2, "not JSON");
    expect("put leader x --if-version 0", 3, "condition");
    expect("put leader x --new", 3, "leader exists already");
    expect("put absent x --new --if-version 0", 2, "not both");
    expect("put -x 1", 2, "write -- before it");
    expect("put a b --write-replicas 99", 4, "");
    expect("list a b", 2, "unexpected argument 'b'; for example: dynakv list user/ --long");
    expect("list --prefix a --prefix b", 2, "--prefix is given twice");
    QFile large(path("large"));
    QVERIFY(large.open(QIODevice::WriteOnly) && large.resize(2 << 20));
    expect("put a --file large", 4, "at most 1048576 bytes here; see --max-value-bytes");
    QFile quotes(path("quotes")); // Small enough, but twice as large as a JSON string.
    QVERIFY(quotes.open(QIODevice::WriteOnly) && quotes.write(QByteArray(600'000, '"')) > 0);
    quotes.close();
    QVERIFY(run("put a --file quotes").err.contains("--type text/plain stores it unchanged"));
    expect("forget 10.0.0.1:1", 1, "`dynakv members`");
    expect("get a --node " + nobody, 7, "refused");
    expect("backup no/such/directory/f", 73, "no/such/directory");
    QCOMPARE(run("--help").code, 0);
    QCOMPARE(run("put --help").code, 0);
    QCOMPARE(run("").code, 2);
    QCOMPARE(
        run(("--node " + m_cluster.node(0).address().toString() + " get leader").constData()).out,
        QByteArray("node1"));
}

void TestEverydayTasks::damagedSettingsAreReported()
{
    const QByteArray use = "use " + m_cluster.node(0).address().toString();
    QVERIFY(done(use.constData()).startsWith("From now on"));
    QFile saved(path("dynakv/client.conf"));
    QVERIFY(saved.open(QIODevice::WriteOnly) && saved.write("node = :\n") > 0);
    saved.close();
    QCOMPARE(run("get greeting").code, 2);
    QCOMPARE(run("use").code, 2);
    // Another cluster has the saved address now.
    const QByteArray other = "node = " + use.mid(4) + "\ncluster = 00000000000000c1\n";
    QVERIFY(saved.open(QIODevice::WriteOnly) && saved.write(other) > 0);
    saved.close();
    QFile lines(path("other.ndjson"));
    QVERIFY(lines.open(QIODevice::WriteOnly) && lines.write(R"({"key":"other","value":1})"
                                                            "\n") > 0);
    lines.close();
    for (const char *line : {"export", "import other.ndjson --overwrite", "lock other -- true",
                             "compact", "repair", "log-level", "health"})
        QVERIFY2(run(line).code == 7, line);
    // An address on the command line counts as `--node` does, except for a node that is to leave.
    QCOMPARE(run(("health --wait 1m " + use.mid(4)).constData()).code, 0);
    QCOMPARE(run(("log-level " + use.mid(4)).constData()).code, 0);
    QCOMPARE(run(("leave --yes " + use.mid(4)).constData()).code, 7);
    QVERIFY(done(use.constData()).startsWith("From now on"));
    QCOMPARE(run("use").code, 0);
}

void TestEverydayTasks::secretIsNotWrittenToFileCalledDash()
{
    QCOMPARE(run("secret -").code, static_cast<int>(ExitCode::Usage));
    QVERIFY(!QFile::exists(path("-")));
}

void TestEverydayTasks::valuesGetTheirType()
{
    QVERIFY(done("put type/a false").startsWith("stored type/a as a boolean, version "));
    QVERIFY(done("put type/b 1.10").startsWith("stored type/b as text, version "));
    QVERIFY(done("put type/c 12 --type text").startsWith("stored type/c as text, version "));
    const test::RestProbe rest = m_cluster.rest(0);
    QCOMPARE(rest.value("type/a"), QByteArray("false"));
    QCOMPARE(rest.value("type/b"), QByteArray(R"("1.10")"));
    QCOMPARE(rest.value("type/c"), QByteArray(R"("12")"));
    for (const char *content : {"{\"a\": 1}\n", " 5", "[1]", "\"a\"\r\n", "\xff\n"}) {
        QVERIFY(base::writeFile(base::realFileSystem(), path("in.json"), content).has_value());
        QCOMPARE(run("put type/file --file in.json").code, 0);
        QCOMPARE(done("get type/file"), QByteArray(content));
    }
    // What `get` prints can be stored again.
    for (const char *key : {"type/a", "type/b"}) {
        const QByteArray before = rest.value(key);
        const QByteArray text = done((QByteArray("get ") + key).constData());
        QVERIFY(done((QByteArray("put ") + key + ' ' + text).constData()).contains("stored"));
        QCOMPARE(rest.value(key), before);
    }
}

void TestEverydayTasks::keysWithLineBreaksStayOneKey()
{
    QCOMPARE(m_cluster.rest(0).put("/key/lines%2Fa%0Ab", R"({"value":1})").status, 200);
    QCOMPARE(done("list lines/"), QByteArray("lines/a\\u000ab\n"));
    QCOMPARE(done("list --prefix lines/ --values"), QByteArray("lines/a\\u000ab\t1\n"));
    QVERIFY(done("list lines/ --json").contains(R"("lines/a\nb")"));
    QCOMPARE(m_cluster.rest(0).put("/key/lines%2Fb", "{\"value\":[\n1]}").status, 200);
    QCOMPARE(done("list lines/ --values --json").count('\n'), 2);
}

void TestEverydayTasks::backupGoesToStandardOutput()
{
    const auto backup =
        test::startClient({QStringLiteral("backup"), QStringLiteral("-"), QStringLiteral("--node"),
                           QString::fromLatin1(m_cluster.node(0).address().toString())},
                          m_cluster.directory(), {}, path("piped.db"));
    QVERIFY(backup->waitForFinished(60'000));
    const QByteArray told = backup->readAllStandardError();
    QVERIFY2(backup->exitCode() == 0 && told.contains("saved "), told.constData());
    QVERIFY(!QFileInfo::exists(path("-")));
    const ExitResult verified = test::runDaemon(
        {QStringLiteral("verify"), QStringLiteral("piped.db")}, m_cluster.directory());
    QVERIFY2(verified.code == 0 && verified.out.contains("intact"), verified.err.constData());
}

void TestEverydayTasks::outputKeepsItsFile_data()
{
    QTest::addColumn<QByteArray>("command");
    for (const char *command : {"get greeting --output ", "export --output ", "backup "})
        QTest::newRow(command) << QByteArray(command);
}

void TestEverydayTasks::outputKeepsItsFile()
{
    QFETCH(const QByteArray, command);
    QVERIFY(done("put greeting bye").contains("stored"));
    QFile file(path("output"));
    QVERIFY(file.open(QIODevice::ReadWrite | QIODevice::Truncate));
    QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ReadGroup));
    const auto permissions = file.permissions();
    QVERIFY(done((command + "output").constData()) != "(failed)");
    QCOMPARE(QFile::permissions(path("output")), permissions);
#ifdef Q_OS_UNIX
    // `(date; dynakv get KEY --output /dev/stdout) > FILE` must not replace FILE.
    for (const char *name : {"/dev/stdout", "/dev/fd/1"}) {
        QFile redirected(path("redirected"));
        QVERIFY(redirected.open(QIODevice::ReadWrite | QIODevice::Truncate));
        const auto client = test::startClient(
            QProcess::splitCommand(QString::fromLatin1(command + name + " --node " +
                                                       m_cluster.node(0).address().toString())),
            m_cluster.directory(), {}, redirected.fileName());
        QVERIFY(client->waitForFinished(60'000));
        QCOMPARE(client->exitCode(), 0);
        QVERIFY(!redirected.readAll().isEmpty());
    }
#endif
}

void TestEverydayTasks::brokenLinkIsNotReplaced()
{
#ifndef Q_OS_UNIX
    QSKIP("needs symbolic links");
#endif
    QVERIFY(QFile::link(path("unmounted/backup.db"), path("link")));
    QVERIFY(run("backup link").err.contains("which does not exist"));
    QVERIFY(QFileInfo(path("link")).isSymbolicLink());
}

void TestEverydayTasks::statusPassesOverNodeThatHasLeft()
{
    const test::FakeNode left(nodeWith({.state = "left"}));
    const test::FakeNode member(nodeWith({.state = "ready"}));
    const auto stateAt = [this](const QByteArray &nodes) {
        return runWithFakes("members --json --node " + nodes, m_cluster.directory()).out;
    };
    const QByteArray first = left.endpoint().toString();
    QVERIFY(stateAt(first).contains(R"("left")"));
    QVERIFY(stateAt(first + ',' + member.endpoint().toString()).contains(R"("ready")"));
    for (const QByteArray &line : QByteArrayList{"use " + first, "watch --node " + first,
                                                 "lock k --node " + first + " -- true"}) {
        QVERIFY(runWithFakes(line, m_cluster.directory()).err.contains("has left its cluster"));
    }
}

void TestEverydayTasks::completionKnowsKeysAndNodes()
{
    QCOMPARE(done("complete -- get gre"), QByteArray("greeting\t5 bytes\n"));
    QVERIFY(done("complete -- get pho").startsWith("photos/\t"));
    QVERIFY(done("complete -- leave 127").contains(m_cluster.node(1).address().toString()));

    // Run the completion script in bash.
    const QByteArray script = done("completion bash");
    QVERIFY(script.contains("complete ") && done("completion zsh").startsWith("#compdef dynakv"));
    QVERIFY(done("completion fish").contains("complete -c dynakv"));
    QProcess shell;
    shell.setProcessChannelMode(QProcess::MergedChannels);
    shell.start(QStringLiteral("bash"), {QStringLiteral("-c"), QStringLiteral(R"(
        dynakv() { printf 'a:one\tx\na:two\ty\n'; }
        eval "$0"
        COMP_LINE='dynakv get a:' COMP_POINT=13
        _dynakv
        printf '%s,' "${COMPREPLY[@]}")"),
                                         QString::fromUtf8(script)});
    if (!shell.waitForStarted())
        QSKIP("needs bash");
    QVERIFY(shell.waitForFinished());
    QCOMPARE(shell.readAll(), QByteArray("one,two,"));
}

void TestEverydayTasks::longListingsAreComplete()
{
    constexpr int count = 2500; // A page has 1000 keys.
    QByteArray lines;
    for (int i = 0; i < count; ++i) {
        // The first value does not fit into a double.
        lines += R"({"op":"put","key":"n/)" + QByteArray::number(i).rightJustified(4, '0') +
                 R"(","value":)" + (i == 0 ? "1e-400" : "1") + "}\n";
    }
    QCOMPARE(m_cluster.rest(0).batch(lines).status, 200);
    for (const char *command : {"list n/", "list n/ --values", "list n/ --json --values",
                                "list n/ --long --json", "list n/ --reverse", "list n/ --from n/"})
        QCOMPARE(done(command).count('\n'), count);
    QCOMPARE(done("list n/ --from n/0500").count('\n'), count - 500);
    QCOMPARE(done("list n/ --limit 1200").count('\n'), 1200);
    QVERIFY(done("list n/ --values --limit 1") == "n/0000\t1e-400\n");
}

void TestEverydayTasks::unclearDeletesAreRefused()
{
    QVERIFY(done("put precious 1").contains("stored"));
    for (const char *command :
         {"delete precious --dry-run", "delete --prefix= --yes", "delete --yes",
          "delete precious n/0001 --if-version 0", "delete precious --all"})
        QCOMPARE(run(command).code, 2);
    // The node estimates numbers above 1000.
    QVERIFY(done("delete --prefix n/ --dry-run").startsWith("about "));
    QCOMPARE(done("delete --prefix n/ --yes --json"), QByteArray("{\"deleted\":2500}\n"));
    QCOMPARE(done("get precious"), QByteArray("1"));
    // Completion must not insert keys that the shell would execute as commands.
    QVERIFY(done("put \"evil;touch x\" 1").contains("stored"));
    QVERIFY(done("put \"evil$(touch x)\" 1").contains("stored"));
    QCOMPARE(done("complete -- get ev"), QByteArray());
}

void TestEverydayTasks::otherServersAreRejected()
{
    const test::FakeNode server(
        [](const test::FakeRequest &) { return test::FakeNode::response(200, "{}"); });
    const QString address = QString::fromLatin1(server.endpoint().toString());
    for (const char *command : {"status", "get k", "put k v", "list", "health", "repair",
                                "backup foreign.db", "delete --prefix a/ --yes", "watch"}) {
        const auto process = test::startClient(QProcess::splitCommand(QString::fromLatin1(command))
                                                   << QStringLiteral("--node") << address,
                                               m_cluster.directory());
        QVERIFY(test::waitUntil([&] { return process->state() == QProcess::NotRunning; }, 20'000));
        const QByteArray error = process->readAllStandardError();
        QVERIFY2(process->exitCode() == 4 && error.contains("not a DynaKV node"),
                 (QByteArray(command) + ": " + error).constData());
    }
    QVERIFY(!QFileInfo::exists(path("foreign.db")));
}

void TestEverydayTasks::importOfPipeSaysWhatToDo()
{
#ifndef Q_OS_UNIX
    QSKIP("needs /dev");
#endif
    QVERIFY(run("import /dev/null --overwrite").err.contains("| dynakv import -"));
    QVERIFY(run("import /dev/stdin --overwrite --resume").err.contains("standard input can be"));
}

void TestEverydayTasks::copyFromMinorityHasWarning()
{
    QVERIFY(test::waitUntil([this] { return run("backup last.db").code == 0; }, 60'000));
    m_cluster.node(1).killHard();
    QVERIFY(test::waitUntil([this] { return run("status").out.contains("reaches only 1 of"); },
                            60'000));
    // A rolling restart must not go on to the next node.
    const ExitResult health =
        run(("health --wait 1s " + m_cluster.node(0).address().toString()).constData());
    QVERIFY2(health.code == 1 && health.out.contains("reaches only 1 of"), health.out.constData());
    const ExitResult put = run("put alone 1");
    QVERIFY2(put.code == 0 && put.err.contains("no majority of the copies"), put.err.constData());
    for (const char *command : {"backup last.db", "export --output last.ndjson"}) {
        QCOMPARE(run(command).code, 4);
        const ExitResult result = run((command + QByteArray(" --without-majority")).constData());
        QVERIFY2(result.code == 0 && result.err.contains("may lack recent writes"),
                 result.err.constData());
    }
}

void TestEverydayTasks::minorityForgetsHostOnlyWithForce()
{
    const base::Endpoint dead = m_cluster.node(1).address();
    QVERIFY(test::waitUntil(
        [&] { return run("status").out.contains(dead.toString() + " has been down for "); },
        60'000));
    const QByteArray line = "forget --yes localhost:" + QByteArray::number(dead.port);
    const ExitResult refused = run(line.constData());
    QVERIFY2(refused.code == 3 && refused.err.contains("--force"), refused.err.constData());
    QVERIFY(done((line + " --force").constData()).startsWith("forgot " + dead.toString()));
    QVERIFY(test::waitUntil([this] { return run("status").out.contains("1 of 1 up"); }, 60'000));
}

QTEST_GUILESS_MAIN(TestEverydayTasks)
#include "tst_everyday_tasks.moc"
