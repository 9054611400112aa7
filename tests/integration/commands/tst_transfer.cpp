// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/cluster_fixture.h"

#include <QCryptographicHash>
#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

using namespace dynakv;
using test::Cluster;
using test::ExitResult;
using test::RestProbe;

namespace {

/// Enough keys that an import takes seconds and an export has several pages.
constexpr int kManyKeys = 50'000;

QByteArray readFile(const QString &path)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
}

void writeFile(const QString &path, const QByteArray &content)
{
    QFile file(path);
    QVERIFY(file.open(QIODevice::WriteOnly));
    QCOMPARE(file.write(content), content.size());
}

QByteArray targetOf(const QByteArray &key)
{
    return "/key?k64=" +
           key.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals);
}

QStringList texts(const QByteArrayList &arguments)
{
    QStringList result;
    for (const QByteArray &argument : arguments)
        result += QString::fromLatin1(argument);
    return result;
}

/// Creates an export file from the description of the format, without a node.
QByteArray madeExport(int keys, int bytes = 100)
{
    QByteArray text = R"({"dynakv_export":1,"cluster_id":"c","node":"n","prefix":"",)"
                      R"("started":"2026-01-01T00:00:00Z"})"
                      "\n";
    for (int i = 0; i < keys; ++i) {
        const QByteArray number = QByteArray::number(i).rightJustified(8, '0');
        text += R"({"key":"many:)" + number + R"(","value":{"n": )" + QByteArray::number(i) +
                R"(.0, "x":")" + QByteArray(bytes, 'x') +
                "\"},\"version\":\"v\",\"updated_at\":\"2026-01-01T00:00:00Z\"}\n";
    }
    const QByteArray sum = QCryptographicHash::hash(text, QCryptographicHash::Sha256).toHex();
    return text + "{\"count\":" + QByteArray::number(keys) + ",\"sha256\":\"" + sum + "\"}\n";
}

/// Returns the part of each record that an import keeps: everything before the version.
QByteArrayList keysAndValues(const QByteArray &exported)
{
    QByteArrayList records = exported.split('\n');
    records.removeFirst();
    records.removeLast(); // The empty text after the last line break.
    records.removeLast();
    for (QByteArray &record : records)
        record.truncate(record.lastIndexOf(",\"version\":"));
    return records;
}

} // namespace

/// Tests export and import with real daemons.
class TestTransfer : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init();
    void exportAndImportKeepEveryByte();
    void modeDecidesAboutExistingKeys();
    void exportCanBeLimitedToPrefix();
    void truncatedFileIsRefused();
    void filesOfOtherProgramsAreImported();
    void leasedKeyIsLeftOutAndNotPruned();
    void incompleteStreamWritesNothing();
    void importDoesNotWaitForMoreInput();
    void importResumesAfterKill();
    void exportResumesAfterInterruption();
    void exportToFullPipeEndsAtSignal();
    void fullOutputIsReportedAsError();
    void errorsHaveOneLineAndExitCode();
    void cleanup();

private:
    /// Runs `dynakv` with \a arguments in the test directory.
    ExitResult run(const QByteArrayList &arguments)
    {
        return test::runClient(texts(arguments), m_directory->path(), {}, 120'000);
    }
    [[nodiscard]] QString path(const char *name) const
    {
        return m_directory->filePath(QLatin1String(name));
    }
    static QByteArray address(Cluster &cluster) { return cluster.node(0).address().toString(); }
    static int keyCount(Cluster &cluster)
    {
        const auto answer = cluster.rest(0).get("/v1/keys?limit=1", 2000);
        return QJsonDocument::fromJson(answer.body)
            .object()
            .value(QLatin1String("total_estimate"))
            .toInt(-1);
    }

    std::unique_ptr<QTemporaryDir> m_directory;
    std::unique_ptr<Cluster> m_from;
    std::unique_ptr<Cluster> m_to;
};

void TestTransfer::init()
{
    m_directory = std::make_unique<QTemporaryDir>();
    m_from = std::make_unique<Cluster>(1);
    m_to = std::make_unique<Cluster>(1);
    QVERIFY(m_from->start() && m_to->start());
}

void TestTransfer::cleanup()
{
    m_from.reset();
    m_to.reset();
}

void TestTransfer::exportAndImportKeepEveryByte()
{
    const RestProbe from = m_from->rest(0);
    const RestProbe to = m_to->rest(0);
    QByteArrayList keys;
    const auto put = [&](const QByteArray &key, const QByteArray &body,
                         const QByteArray &query = {}) {
        keys += key;
        QCOMPARE(from.put(targetOf(key) + query, body).status, 200);
    };
    int number = 0;
    for (const char *value :
         {"12345678901234567890", "1.0", "1e2", "-0", "null", "\"\"", R"({"b":1,  "a":[2 ,3]})",
          "{\n\t\"a\": 1\r\n}", R"("\u0041\n\ud83d\ude00\/")", "\"\xf0\x9f\x98\x80\""})
        put("json:" + QByteArray::number(number++), QByteArray("{\"value\": ") + value + " }");
    put(QByteArray("\0\xff\n\r\"\\", 6), R"({"value":"a binary key"})");
    put("\xEF\xBB\xBFmark", R"({"value":1})");
    put("..", R"({"value":1})");
    put(QByteArray(1024, '\xfe'), R"({"value":1})");
    QByteArray everyByte;
    for (int i = 0; i < 256; ++i)
        everyByte += static_cast<char>(i);
    put("raw", everyByte, "&raw");
    put("raw:empty", "", "&raw");
    put("large", "{\"value\":\"" + QByteArray(1'000'000, 'x') + "\"}");
    put("large:raw", QByteArray(1 << 20, '\xff'), "&raw");
    put("lives", R"({"value":1})", "&ttl=3600");
    put("gone", R"({"value":1})", "&ttl=1");
    keys.removeLast();

    const ExitResult exported = run({"export", "--node", address(*m_from), "--output", "a.ndjson"});
    QVERIFY2(exported.code == 0, exported.err.constData());
    // The import must skip keys that have expired since the export.
    QVERIFY(test::waitUntil([&] { return from.get(targetOf("gone")).status == 404; }, 30'000));
    const ExitResult imported =
        run({"import", "a.ndjson", "--node", address(*m_to), "--only-missing"});
    QVERIFY2(imported.code == 0, imported.err.constData());
    const QByteArray summary = QByteArray::number(keys.size()) + " written, 0 skipped existing, ";
    QVERIFY2(imported.err.contains(summary), imported.err.constData());

    QCOMPARE(keyCount(*m_to), keys.size());
    for (const QByteArray &key : keys) {
        const auto sent = from.get(targetOf(key));
        const auto came = to.get(targetOf(key));
        QCOMPARE(sent.status, 200);
        QCOMPARE(came.body, sent.body);
        QCOMPARE(to.get(targetOf(key) + "&raw").headers["content-type"],
                 from.get(targetOf(key) + "&raw").headers["content-type"]);
    }
    const auto expiry = [&](const RestProbe &rest) {
        const QJsonObject meta =
            QJsonDocument::fromJson(rest.get(targetOf("lives") + "&meta=true").body).object();
        return QDateTime::fromString(meta.value(QLatin1String("expires_at")).toString(),
                                     Qt::ISODateWithMs);
    };
    QVERIFY(expiry(from).isValid());
    QVERIFY(qAbs(expiry(from).msecsTo(expiry(to))) < 5000);

    // Export to a pipe and import from it. The records must be equal byte for byte.
    const ExitResult stream = run({"export", "--node", address(*m_to)});
    QCOMPARE(stream.code, 0);
    writeFile(path("b.ndjson"), stream.out);
    const auto input =
        test::startClient(texts({"import", "-", "--node", address(*m_from), "--overwrite"}),
                          m_directory->path(), path("b.ndjson"));
    QVERIFY(input->waitForFinished(60'000));
    QVERIFY2(input->exitCode() == 0, input->readAllStandardError().constData());
    const ExitResult again = run({"export", "--node", address(*m_from)});
    QVERIFY(keysAndValues(again.out) == keysAndValues(stream.out));
    QCOMPARE(keysAndValues(again.out).size(), keys.size());
}

void TestTransfer::modeDecidesAboutExistingKeys()
{
    const RestProbe from = m_from->rest(0);
    const RestProbe to = m_to->rest(0);
    for (const char *key : {"a", "b", "c"})
        QVERIFY(from.putValue(key, "\"from\""));
    QVERIFY(to.putValue("b", "\"to\""));
    QCOMPARE(run({"export", "--node", address(*m_from), "--output", "f"}).code, 0);

    const ExitResult missing = run({"import", "f", "--node", address(*m_to), "--only-missing"});
    QVERIFY2(missing.err.contains("2 written, 1 skipped existing"), missing.err.constData());
    QCOMPARE(to.value("a"), QByteArray("\"from\""));
    QCOMPARE(to.value("b"), QByteArray("\"to\""));
    const QByteArray before = to.get("/key/a").headers["etag"];
    const ExitResult all = run({"import", "f", "--node", address(*m_to), "--overwrite"});
    QVERIFY2(all.err.contains("1 written, 2 unchanged, 0 skipped existing"), all.err.constData());
    QCOMPARE(to.value("b"), QByteArray("\"from\""));
    QVERIFY(to.get("/key/a").headers["etag"] == before); // An equal value is not written.
}

void TestTransfer::exportCanBeLimitedToPrefix()
{
    for (const char *key : {"a", "p:1", "p:2", "q"})
        QVERIFY(m_from->rest(0).putValue(key, "1"));
    const ExitResult exported = run({"export", "--node", address(*m_from), "p:"});
    QCOMPARE(exported.code, 0);
    QVERIFY(exported.out.contains(R"("prefix":"p:")"));
    QCOMPARE(keysAndValues(exported.out),
             (QByteArrayList{R"({"key":"p:1","value":1)", R"({"key":"p:2","value":1)"}));
    QVERIFY2(exported.err.contains("exported 2 keys"), exported.err.constData());
}

void TestTransfer::truncatedFileIsRefused()
{
    const QByteArray whole = madeExport(10);
    const qsizetype seventh = whole.indexOf("many:00000005");
    writeFile(path("f"), whole.first(seventh + 4));
    const ExitResult refused = run({"import", "f", "--node", address(*m_to), "--overwrite"});
    QCOMPARE(refused.code, 65);
    QVERIFY2(refused.err.contains("f: line 7: ") && refused.err.contains("nothing was written"),
             refused.err.constData());
    QCOMPARE(keyCount(*m_to), 0);

    QByteArray altered = whole;
    altered.replace("{\"n\": 3.0", "{\"n\": 4.0");
    writeFile(path("g"), altered);
    for (const QByteArrayList &force : {QByteArrayList(), QByteArrayList{"--force"}}) {
        const ExitResult damaged =
            run(QByteArrayList{"import", "g", "--node", address(*m_to), "--overwrite"} + force);
        QCOMPARE(damaged.code, 65);
        QVERIFY2(damaged.err.contains("g: line 12: "), damaged.err.constData());
    }
    QCOMPARE(keyCount(*m_to), 0);

    const ExitResult forced =
        run({"import", "f", "--node", address(*m_to), "--overwrite", "--force"});
    QVERIFY2(forced.code == 0, forced.err.constData());
    QVERIFY2(forced.err.contains("line 7: ") && forced.err.contains("5 records before it"),
             forced.err.constData());
    QCOMPARE(keyCount(*m_to), 5);
}

void TestTransfer::filesOfOtherProgramsAreImported()
{
    const RestProbe to = m_to->rest(0);
    const auto import = [&](const QByteArray &content, const QByteArray &mode = "--overwrite") {
        writeFile(path("f"), content);
        return run({"import", "f", "--node", address(*m_to), mode});
    };
    // Lines that somebody wrote, on Windows. The order of a key that comes twice counts.
    const QByteArray lines = "{\"key\":\"b\",\"value\":\"two\"}\r\n\r\n"
                             "{\"key\":\"a\",\"value\":{\"n\": 1.0}}\r\n"
                             "{\"key\":\"b\",\"value\":3}\r\n";
    const ExitResult written = import(lines);
    QVERIFY2(written.code == 0 && written.err.contains("3 written"), written.err.constData());
    QCOMPARE(to.value("a"), QByteArray(R"({"n": 1.0})"));
    QCOMPARE(to.value("b"), QByteArray("3"));
    const ExitResult wrong = import("{\"key\":\"c\",\"value\":1}\n\n{\"key\":\"d\" \"value\":1}\n");
    QVERIFY2(wrong.code == 65 && wrong.err.contains("f: line 3: ") &&
                 wrong.err.contains("nothing was written"),
             wrong.err.constData());
    QCOMPARE(keyCount(*m_to), 2);

    const ExitResult consul = import("[\n\t{\n\t\t\"key\": \"flags/beta\",\n\t\t\"flags\": 0,\n"
                                     "\t\t\"value\": \"ZmFsc2U=\"\n\t}\n]\n");
    QVERIFY2(consul.code == 0, consul.err.constData());
    QCOMPARE(to.value("flags/beta"), QByteArray("false"));

    writeFile(path("o"), R"({"flags/beta": true})");
    QCOMPARE(
        run({"import", "o", "--node", address(*m_to), "--overwrite", "--format", "object"}).code,
        0);
    QCOMPARE(to.value("flags/beta"), QByteArray("true"));

    writeFile(path("g"), R"({"header":{"revision":4},"kvs":[)"
                         R"({"key":"YQ==","mod_revision":3,"version":2,"value":"aGVsbG8="},)"
                         R"({"key":"/w==","mod_revision":4,"version":1,"value":"AP8="}],)"
                         R"("count":2})");
    const auto etcd =
        test::startClient(texts({"import", "-", "--node", address(*m_to), "--only-missing"}),
                          m_directory->path(), path("g"));
    QVERIFY(etcd->waitForFinished(60'000));
    const QByteArray told = etcd->readAllStandardError();
    QVERIFY2(etcd->exitCode() == 0 && told.contains("1 written, 1 skipped existing"),
             told.constData());
    QCOMPARE(to.get(targetOf("\xff") + "&raw").body, QByteArray("\0\xff", 2));

    // etcd allows longer keys. The import names such a key, and goes on.
    const ExitResult tooLong =
        import(R"({"kvs":[{"key":")" + QByteArray("app/").leftJustified(1025, 'x').toBase64() +
               R"(","mod_revision":3},{"key":"eg==","mod_revision":4,"value":"Nw=="}]})");
    QVERIFY2(tooLong.code == 1 && tooLong.err.contains("key app/xxx") &&
                 tooLong.err.contains("1024 bytes"),
             tooLong.err.constData());
    QCOMPARE(to.value("z"), QByteArray("7"));

    // A part of an export needs no header and no trailer.
    QVERIFY(m_from->rest(0).putValue("p:1", "1") && m_from->rest(0).putValue("q:1", "1"));
    const QByteArray exported = run({"export", "--node", address(*m_from)}).out;
    const ExitResult part = import(exported.split('\n').at(2) + '\n');
    QVERIFY2(part.code == 0, part.err.constData());
    QCOMPARE(to.value("q:1"), QByteArray("1"));
}

void TestTransfer::leasedKeyIsLeftOutAndNotPruned()
{
    const RestProbe to = m_to->rest(0);
    QVERIFY(to.putValue("ab", "\"mine\"") && to.putValue("ad", "1"));
    writeFile(path("f"), R"({"kvs":[{"key":"YQ==","mod_revision":3,"value":"MQ==","lease":7},)"
                         R"({"key":"YWI=","mod_revision":3,"value":"MQ==","lease":7},)"
                         R"({"key":"YWM=","mod_revision":3,"value":"MQ=="}]})");
    QByteArrayList line{"import",      "f",        "--node", address(*m_to),
                        "--overwrite", "--prefix", "a",      "--prune"};
    QCOMPARE(run(line + QByteArrayList{"--dry-run"}).code, 1);
    const ExitResult ended = run(line + QByteArrayList{"--yes", "--partial-prefix"});
    QVERIFY2(ended.code == 1 && ended.err.contains("ab is left out, because it has a lease") &&
                 ended.err.contains("1 written, 1 deleted") && ended.err.contains("2 left out"),
             ended.err.constData());
    QCOMPARE(to.get("/key/a").status, 404);
    QCOMPARE(to.value("ab"), "\"mine\"");
}

void TestTransfer::incompleteStreamWritesNothing()
{
    QVERIFY(m_to->rest(0).putValue("a", "\"mine\""));
    const QByteArrayList inputs{
        R"({"kvs":[{"key":"YQ==","mod_revision":3}],"count":1})",
        R"({"kvs":[{"key":"YQ==","mod_revision":3,"value":"MQ=="}],"more":true,"count":2})",
        R"({"header":{"revision":4},"count":2})", madeExport(3).chopped(20)};
    for (const QByteArray &input : inputs) {
        writeFile(path("f"), input);
        const auto import =
            test::startClient(texts({"import", "-", "--node", address(*m_to), "--overwrite"}),
                              m_directory->path(), path("f"));
        QVERIFY(import->waitForFinished(60'000));
        QVERIFY2(import->exitCode() == 65, import->readAllStandardError().constData());
        QCOMPARE(m_to->rest(0).value("a"), "\"mine\"");
        QCOMPARE(keyCount(*m_to), 1);
    }
}

void TestTransfer::importDoesNotWaitForMoreInput()
{
#ifndef Q_OS_UNIX
    QSKIP("a read of standard input has no time limit here");
#endif
    const auto import = test::startClient(
        texts({"import", "-", "--node", address(*m_to), "--overwrite"}), m_directory->path());
    for (const int count : {1, 2}) {
        import->write(R"({"value":1,"key":"k)" + QByteArray::number(count) + "\"}\n");
        QVERIFY(test::waitUntil([&] { return keyCount(*m_to) == count; }, 60'000));
    }
    import->closeWriteChannel();
    QVERIFY(import->waitForFinished(60'000));
    QCOMPARE(import->exitCode(), 0);
}

void TestTransfer::importResumesAfterKill()
{
    const QByteArray whole = madeExport(kManyKeys);
    writeFile(path("f"), whole);
    const QByteArrayList arguments{"import", "f", "--node", address(*m_to), "--only-missing"};
    const auto import = test::startClient(texts(arguments), m_directory->path());
    QVERIFY(test::waitUntil([this] { return keyCount(*m_to) > kManyKeys / 10; }, 60'000));
    m_to->node(0).killHard();
    QVERIFY(import->waitForFinished(60'000));
    const QByteArray errors = import->readAllStandardError();
    // A batch is nearly always under way, and its outcome is unknown then.
    QVERIFY2(import->exitCode() == (errors.contains("perhaps") ? 5 : 75), errors.constData());
    QVERIFY2(errors.contains("--resume"), errors.constData());
    const QString progress = path("f.import-progress");
    const int records = QJsonDocument::fromJson(readFile(progress))
                            .object()
                            .value(QLatin1String("records"))
                            .toInt();
    QVERIFY2(errors.contains("imported the first " + QByteArray::number(records) + " of " +
                             QByteArray::number(kManyKeys) + " records"),
             errors.constData());
    QVERIFY(records > 0 && records < kManyKeys);

    QVERIFY(m_to->node(0).restart() && m_to->waitForAll());
    QVERIFY(keyCount(*m_to) >= records); // All records that count as imported must be there.
    const ExitResult other =
        run({"import", "f", "--node", address(*m_to), "--overwrite", "--resume"});
    QVERIFY2(other.code == 65 && other.err.contains("--only-missing"), other.err.constData());
    const ExitResult elsewhere =
        run({"import", "f", "--node", address(*m_from), "--only-missing", "--resume"});
    QVERIFY2(elsewhere.code == 65 && elsewhere.err.contains("into cluster"),
             elsewhere.err.constData());
    const ExitResult resumed = run(arguments + QByteArrayList{"--resume"});
    QVERIFY2(resumed.code == 0, resumed.err.constData());
    QVERIFY(!QFileInfo::exists(progress));
    QVERIFY(keysAndValues(run({"export", "--node", address(*m_to)}).out) == keysAndValues(whole));
}

void TestTransfer::exportResumesAfterInterruption()
{
    writeFile(path("f"), madeExport(kManyKeys));
    const ExitResult loaded = run({"import", "f", "--node", address(*m_from), "--overwrite"});
    QVERIFY2(loaded.code == 0, loaded.err.constData());
    QCOMPARE(run({"export", "--node", address(*m_from), "--output", "whole"}).code, 0);
    const QByteArray whole = readFile(path("whole"));

    // After a kill during the export, only a partial file exists.
    const QString partial = path("cut.partial");
    const QByteArrayList arguments{"export", "--node", address(*m_from), "--output", "cut"};
    bool isInterrupted = false;
    for (int attempt = 0; attempt < 20 && !isInterrupted; ++attempt) {
        QFile::remove(path("cut"));
        const auto process = test::startClient(texts(arguments), m_directory->path());
        while (process->state() == QProcess::Running && QFileInfo(partial).size() == 0)
            process->waitForFinished(1);
        process->kill();
        process->waitForFinished();
        isInterrupted = QFileInfo::exists(partial) && readFile(partial).count('\n') > 1;
    }
    QVERIFY(isInterrupted);
    QVERIFY(!QFileInfo::exists(path("cut")));
    QVERIFY(readFile(partial).size() < whole.size());
    const ExitResult resumed = run(arguments + QByteArrayList{"--resume"});
    QVERIFY2(resumed.code == 0, resumed.err.constData());
    QVERIFY(!QFileInfo::exists(partial));
    QVERIFY(keysAndValues(readFile(path("cut"))) == keysAndValues(whole));

    // The snapshot of the complete file has ended.
    writeFile(partial, whole.first(whole.size() / 2));
    const ExitResult again = run(arguments + QByteArrayList{"--resume"});
    QVERIFY2(again.code == 0 && again.err.contains("beginning again"), again.err.constData());
    QVERIFY(keysAndValues(readFile(path("cut"))) == keysAndValues(whole));

    // Resume a file that ends in the middle of a line. The result must equal the complete file.
    QCOMPARE(run(arguments + QByteArrayList{"--no-snapshot"}).code, 0);
    const QByteArray pages = readFile(path("cut"));
    writeFile(partial, pages.first(pages.size() / 2));
    QCOMPARE(run(arguments + QByteArrayList{"--no-snapshot", "--resume"}).code, 0);
    QVERIFY(readFile(path("cut")) == pages);

    writeFile(partial, whole.first(whole.size() / 2));
    const ExitResult elsewhere =
        run({"export", "--node", address(*m_to), "--output", "cut", "--resume"});
    QVERIFY2(elsewhere.code == 65 && elsewhere.err.contains("of cluster"),
             elsewhere.err.constData());
}

void TestTransfer::exportToFullPipeEndsAtSignal()
{
#ifndef Q_OS_UNIX
    QSKIP("needs signals and a named pipe");
#endif
    writeFile(path("f"), madeExport(4, 500'000));
    QCOMPARE(run({"import", "f", "--node", address(*m_from), "--overwrite"}).code, 0);
    QCOMPARE(QProcess::execute(QStringLiteral("mkfifo"), {path("pipe")}), 0);
    QFile pipe(path("pipe"));
    QVERIFY(pipe.open(QIODevice::ReadWrite | QIODevice::Unbuffered));
    const auto process = test::startClient(texts({"export", "--node", address(*m_from)}),
                                           m_directory->path(), {}, pipe.fileName());
    QCOMPARE(pipe.read(1000).size(), 1000); // The first value has begun, and fills the pipe.
    process->terminate();
    QVERIFY(process->waitForFinished(60'000));
    QCOMPARE(process->exitStatus(), QProcess::CrashExit);
}

void TestTransfer::fullOutputIsReportedAsError()
{
    const QString full = QStringLiteral("/dev/full");
    if (!QFileInfo::exists(full))
        QSKIP("needs /dev/full");
    // So little output that it stays in a buffer until the program ends. The error must be reported
    // nevertheless.
    const auto process = test::startClient(texts({"export", "--node", address(*m_from)}),
                                           m_directory->path(), {}, full);
    QVERIFY(process->waitForFinished(60'000));
    QCOMPARE(process->exitCode(), 74);
    const QByteArray told = process->readAllStandardError();
    QVERIFY2(told.contains("standard output") && told.contains("incomplete"), told.constData());
}

void TestTransfer::errorsHaveOneLineAndExitCode()
{
    const auto says = [this](const QByteArrayList &arguments, int code, const QByteArray &part) {
        const ExitResult ended = run(arguments);
        QVERIFY2(ended.code == code && ended.err.count('\n') == 1 && ended.err.contains(part),
                 (QByteArray::number(ended.code) + ": " + ended.err).constData());
    };
    const QByteArray nobody = test::freeAddress().toString();
    says({"export", "--node", nobody}, 7, "refused");
    says({"export", "--node", address(*m_from), "--output", "none", "--resume"}, 73, "none");
    QVERIFY(!QFileInfo::exists(path("none.lock")));
    writeFile(path("f"), madeExport(1));
    says({"import", "f", "--node", nobody, "--overwrite"}, 7, "refused");
    says({"import", "none", "--node", nobody, "--overwrite"}, 73, "none");
    says({"import", ".", "--node", nobody, "--overwrite"}, 74, "");
    says({"import", "f", "--node", address(*m_to), "--overwrite", "--resume"}, 65,
         "remove --resume");
    says({"import", "f", "--node", address(*m_to)}, 2, "--only-missing");
    says({"export", "--node", address(*m_from), "--output", "no/such/f"}, 73, "no/such/f");
    says({"export", "--node", address(*m_from), "--output", "g", "--resume"}, 73, "g.partial");

    // The import must report a record that the target refuses, and write the others.
    m_to->node(0).setOptions(texts({"--max-value-bytes", "50"}));
    QCOMPARE(m_to->node(0).terminate(), 0);
    QVERIFY(m_to->node(0).restart() && m_to->waitForAll());
    QVERIFY(m_to->rest(0).putValue("small", "1"));
    for (const int bytes : {100, 3'000'000}) {
        writeFile(path("f"), madeExport(3, bytes));
        const ExitResult ended = run({"import", "f", "--node", address(*m_to), "--overwrite"});
        QVERIFY2(
            ended.code == 1 && ended.err.contains("line 3, key many:00000001: refused: ") &&
                ended.err.contains("0 written, 0 skipped existing, 0 skipped expired, 3 failed"),
            ended.err.constData());
    }
}

QTEST_GUILESS_MAIN(TestTransfer)
#include "tst_transfer.moc"
