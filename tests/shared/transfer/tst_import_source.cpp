// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/import_source.h"
#include "shared/transfer/gzip_source.h"
#include "tests/support/gzip_bytes.h"

#include <QStringEncoder>
#include <QTest>

#include <map>

using namespace dynakv;
using transfer::ExportRecord;
using transfer::ImportFormat;
using transfer::ImportSource;

namespace {

/// Returns a source that gives \a text byte by byte, so that everything is split.
ImportSource sourceOf(const QByteArray &text, ImportFormat format = ImportFormat::Records)
{
    return ImportSource(
        [text, place = qsizetype{0}](qint64) mutable {
            const QByteArray piece =
                text.sliced(place, std::min<qsizetype>(1, text.size() - place));
            place += piece.size();
            return base::Result<QByteArray>(piece);
        },
        format);
}

/// Returns the records of \a text as `key=value (type)`, or the error.
QByteArray readAll(const QByteArray &text, ImportFormat format = ImportFormat::Records)
{
    ImportSource source = sourceOf(text, format);
    QByteArrayList records;
    while (true) {
        (void)source.mayBlock(); // Must not skip a record.
        const auto record = source.next();
        if (!record)
            return record.error().message;
        if (!*record)
            return records.join(' ');
        const QByteArray type = (*record)->contentType;
        records +=
            (*record)->key + '=' + (*record)->value + (type.isEmpty() ? "" : " (" + type + ')');
    }
}

} // namespace

/// Tests files that other programs or people have made. Other tests cover exports.
class TestImportSource : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void recordsAreFound_data();
    void recordsAreFound();
    void errorsNameTheLine_data();
    void errorsNameTheLine();
    void snapshotsOfOtherProgramsAreNamed();
    void cutFileIsNeverComplete();
    void formatsAreNamedNotGuessed();
    void utf16IsRead();
    void gzipIsRead();
    void truncatedOrDamagedGzipIsAnError();
    void gzipComesInBoundedPieces();
    void leasesAndLocksAreLeftOut();
    void longLineNeedsLittleMemory();
};

void TestImportSource::recordsAreFound_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<QByteArray>("records");
    const auto row = [](const char *name, const char *text, const char *records) {
        QTest::newRow(name) << QByteArray(text) << QByteArray(records);
    };
    row("lines", "{\"key\":\"a\",\"value\":1}\n{\"key\":\"b\",\"value\":\"two\"}\n",
        "a=1 b=\"two\"");
    row("no last line feed", R"({"key":"a","value":1})", "a=1");
    row("the HTTP API of Consul",
        R"([{"LockIndex":0,"Key":"a/","Flags":0,"Value":null},)"
        R"({"Key":"a/b","Flags":0,"Value":"MQ=="}])",
        R"(a/="" a/b=1)");
    row("the API v2 of etcd",
        R"({"action":"get","node":{"dir":true,"nodes":[{"key":"/a","dir":true,"nodes":[)"
        R"({"key":"/a/b","value":"db1"}]},{"key":"/c","value":"2"},{"key":"/d","dir":true}]}})",
        R"(/a/b="db1" /c=2)");
    row("Windows, with a byte order mark and empty lines",
        "\xEF\xBB\xBF\r\n{\"key\":\"a\",\"value\":1}\r\n\r\n{\"key\":\"b\",\"value\":2}\r\n\r\n",
        "a=1 b=2");
    row("keys in any order, and twice",
        R"({"key":"b","value":1} {"value":2,"key":"a"} {"key":"b","value":3})", "b=1 a=2 b=3");
    row("an array",
        "[\n {\"key\": \"a\", \"value\": [{}, \"]}\\\"\"]},\n {\"key\":\"b\",\"value\":2}\n]\n",
        "a=[{}, \"]}\\\"\"] b=2");
    row("records without the rest of an export",
        R"({"key_b64":"YQ==","value_b64":"/w==","content_type":"image/png","version":"0-0",)"
        R"("updated_at":"2026-01-01T00:00:00Z","expires_at":"2036-01-01T00:00:00Z"})",
        "a=\xff (image/png)");
    row("a listing",
        R"({"key":"a","size":1,"value":1} {"key":"b","size":1,"value":"/w==",)"
        R"("encoding":"base64","content_type":"image/png"})",
        "a=1 b=\xff (image/png)");
    row("an empty array", "[]", "");
    // As `consul kv export` prints it.
    row("Consul",
        "[\n\t{\n\t\t\"key\": \"flags/beta\",\n\t\t\"flags\": 0,\n\t\t\"value\": "
        "\"ZmFsc2U=\"\n\t},\n"
        "\t{\n\t\t\"key\": \"dir/\",\n\t\t\"flags\": 42,\n\t\t\"value\": \"\"\n\t},\n"
        "\t{\n\t\t\"key\": \"text\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"aGVsbG8=\",\n\t\t"
        "\"namespace\": \"default\"\n\t}\n]\n",
        "flags/beta=false dir/=\"\" text=\"hello\"");
    // As `etcdctl get --prefix "" -w json` prints it.
    row("etcd",
        R"({"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,)"
        R"("revision":4,"raft_term":2},"kvs":[{"key":"YQ==","create_revision":2,)"
        R"("mod_revision":3,"version":2,"value":"eyJhIjoxfQ=="},)"
        R"({"key":"Yg==","create_revision":4,"mod_revision":4,"version":1,)"
        R"("value":"/w==","lease":7587862094992829004},)"
        R"({"key":"Yw==","create_revision":4,"mod_revision":4,"version":1}],"count":3})"
        "\n",
        "a={\"a\":1} b=\xff (application/octet-stream) c=\"\"");
    row("two pages of etcd",
        R"({"kvs":[{"key":"YQ==","mod_revision":3,"value":"MQ=="}],"more":true,"count":2})"
        R"({"kvs":[{"key":"Yg==","mod_revision":3,"value":"Mg=="}],"more":false,"count":1})",
        "a=1 b=2");
    row("etcd without a key", R"({"header":{"cluster_id":1,"revision":4}})", "");
    row("two answers of etcd, formatted",
        "{\n \"count\": 1,\n \"header\": {\"revision\": 4},\n \"kvs\" : [\n  {\"key\": \"YQ==\",\n"
        "  \"mod_revision\": 3, \"value\": \"MQ==\"}\n ],\n \"more\": [{}]\n}\n"
        "{\"kvs\":[{\"key\":\"Yg==\",\"mod_revision\":3,\"value\":\"Mg==\"}]}\n",
        "a=1 b=2");
}

void TestImportSource::recordsAreFound()
{
    QFETCH(const QByteArray, text);
    QFETCH(const QByteArray, records);
    QCOMPARE(readAll(text), records);
}

void TestImportSource::errorsNameTheLine_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<QByteArray>("error");
    const auto row = [](const char *name, const QByteArray &text, const char *error) {
        QTest::newRow(name) << text << QByteArray(error);
    };
    const QByteArray good = "{\"key\":\"a\",\"value\":1}\n\n";
    row("nothing", "", "line 1: the file is empty");
    row("blank", "\n\n", "line 3: the file is empty");
    row("no JSON", "a=1\n", "line 1: there is text that is not");
    row("text after a record", good + "hello", "line 3: there is text that is not");
    row("one level of etcd",
        R"({"action":"get","node":{"dir":true,"nodes":[{"key":"/a","dir":true}]}})",
        "line 1: it lacks the keys of its folders");
    row("UTF-16 without a mark", QByteArray("\0{\0\"", 4), "line 1: this is not JSON in UTF-8");
    row("an open string", good + "{\"key\":\"b}\n" + good, "line 3: a string is not closed");
    row("an open object", good + "{\"key\":\"b\"\n" + good, "line 3: it is incomplete");
    row("a bracket too many", good + "]", "line 3: a bracket is closed");
    row("arrays in an array", "[\n[{\"key\":\"a\",\"value\":1}]]", "line 2: there is an array");
    row("no value", good + R"({"key":"b"})", "line 3: it needs exactly one of 'value'");
    row("an unknown member", good + R"({"key":"b","value":1,"tll":5})", "line 3: its member 'tll'");
    row("no time to live", R"({"key":"b","value":1,"ttl":0})", "line 1: its member 'ttl'");
    row("two expiries", R"({"key":"b","value":1,"ttl":5,"expires_at":"2036-01-01T00:00:00Z"})",
        "line 1: it has both");
    row("etcd has more", R"({"kvs":[{"key":"YQ==","mod_revision":3}], "more": true, "count": 2})",
        "line 1: it is incomplete, because etcd has more");
    row("etcd with --keys-only",
        R"({"kvs":[{"key":"YQ==","mod_revision":3},{"key":"Yg==","mod_revision":4}],"count":2})",
        "line 1: no key of etcd has a value");
    row("etcd with --count-only", R"({"header":{"revision":4},"count":3})",
        "line 1: it is incomplete, because etcd has only counted");
    row("a count of etcd's gateway", R"({ "count": "3", "header": {"revision": "4"} })",
        "line 1: it is incomplete, because etcd has only counted");
    row("no JSON value", good + R"({"key":"b","value":nan})", "line 3: a value is expected");
    row("no base64", "[\n{\"key\":\"a\",\"flags\":0,\"value\":\"?\"}]",
        "line 2: its member 'value'");
    row("flags that are not Consul's", R"({"key":"a","value":"test","flags":["x"]})",
        "line 1: its member 'flags'");
    row("an empty key", good + R"({"key":"","value":1})", "line 3: a key has 1 to 1024 bytes");
    row("a header in the middle", good + R"({"dynakv_export":1})", "line 3: ");
}

void TestImportSource::errorsNameTheLine()
{
    QFETCH(const QByteArray, text);
    QFETCH(const QByteArray, error);
    const QByteArray found = readAll(text);
    QVERIFY2(found.startsWith(error), found.constData());
}

void TestImportSource::snapshotsOfOtherProgramsAreNamed()
{
    const std::map<QByteArray, QByteArray> commands{
        {"REDIS0010\372\010aof-base\300" + QByteArray(1, '\0'), "dump.rdb"},
        {"VALKEY080\372", "dump.rdb"},
        {"REDIS0009\372\014aof-preamble\300\001", "--appendonly yes"},
        {"*2\r\n$6\r\nSELECT\r\n", "--appendonly yes"},
        {"#TS:1700000000\r\n*2\r\n$6\r\nSELECT\r\n", "--appendonly yes"},
        {"file appendonly.aof.1.base.rdb seq 1 type b\n", "--appendonly yes"},
        {QByteArray::fromHex("00000000000000000400000000000000edda0ced02"), "etcdutl snapshot"},
        {"meta.json" + QByteArray(503, '\0'), "consul snapshot restore"}};
    for (const auto &[start, command] : commands) {
        for (const QByteArray &error :
             {readAll(start), readAll(test::gzipped(start)), readAll(start, ImportFormat::Export)})
            QVERIFY2(error.contains(command), error.constData());
    }
    QVERIFY(readAll("REDIS_URL=a").contains("`dynakv apply`"));
}

void TestImportSource::cutFileIsNeverComplete()
{
    for (const char *text :
         {"[{\"key\":\"a\",\"value\":1},{\"key\":\"b\",\"value\":{\"c\":[]}}]",
          R"({"header":{"revision":4},"kvs":[{"key":"YQ==","mod_revision":3,"value":"MQ=="}]})"}) {
        const QByteArray whole(text);
        QVERIFY(!readAll(whole).startsWith("line "));
        for (qsizetype length = 0; length < whole.size(); ++length)
            QVERIFY2(readAll(whole.first(length)).startsWith("line 1: "),
                     whole.first(length).constData());
    }
}

void TestImportSource::formatsAreNamedNotGuessed()
{
    const QByteArray object = R"({"a": 1.0, "kvs": [{"b": 2}]} {} {"c\n": "x"})";
    QCOMPARE(readAll(object, ImportFormat::Object), QByteArray("a=1.0 kvs=[{\"b\": 2}] c\n=\"x\""));
    QVERIFY(readAll(R"({"a": 1})").contains("--format object"));
    const QByteArray consul = R"([{"key": "a", "value": "dHJ1ZQ=="}])";
    QCOMPARE(readAll(consul, ImportFormat::Consul), QByteArray("a=true"));
    QCOMPARE(readAll(consul), QByteArray(R"(a="dHJ1ZQ==")"));
}

void TestImportSource::utf16IsRead()
{
    const QString line = QStringLiteral("{\"key\": \"\u00e9\U0001F600\", \"value\": 1}\r\n");
    for (const auto order : {QStringEncoder::Utf16LE, QStringEncoder::Utf16BE}) {
        const auto bytesOf = [order](const QString &text) -> QByteArray {
            return QStringEncoder(order, QStringEncoder::Flag::WriteBom).encode(text);
        };
        QCOMPARE(readAll(bytesOf(line)), QByteArray("\xC3\xA9\xF0\x9F\x98\x80=1"));
        QVERIFY(readAll(bytesOf(QString(line).remove(10, 1))).contains("not valid UTF-16"));
    }
}

void TestImportSource::gzipIsRead()
{
    const QByteArray text = R"({"key":"a","value":1} {"key":"b","value":2})";
    QCOMPARE(readAll(test::gzipped(text)), "a=1 b=2");
    QCOMPARE(
        readAll(test::gzipped(text.first(9)) + test::gzipped({}) + test::gzipped(text.sliced(9))),
        "a=1 b=2");
    QVERIFY(readAll(test::gzipped(text), ImportFormat::Export).contains("not a backup"));
}

void TestImportSource::truncatedOrDamagedGzipIsAnError()
{
    const QByteArray whole = test::gzipped(R"({"key":"a","value":1})");
    for (qsizetype size = 1; size < whole.size(); ++size)
        QCOMPARE(readAll(whole.first(size)), "the gzip data is truncated");
    for (qsizetype fromEnd = 1; fromEnd <= 8; ++fromEnd) { // The checksum and the length.
        QByteArray damaged = whole;
        damaged[whole.size() - fromEnd] ^= 1;
        QVERIFY(readAll(damaged).startsWith("the gzip data is damaged"));
    }
    QVERIFY(readAll(whole + "more").startsWith("the gzip data is damaged"));
}

void TestImportSource::gzipComesInBoundedPieces()
{
    constexpr qsizetype kBytes = 8'000'000;
    constexpr qsizetype kPieceBytes = 100'000;
    const auto source =
        transfer::decompressed([file = test::gzipped(QByteArray(kBytes, ' '))](qint64) mutable {
            return base::Result<QByteArray>(std::exchange(file, {}));
        });
    for (qsizetype bytes = 0; bytes < kBytes; bytes += kPieceBytes)
        QCOMPARE(source(kPieceBytes)->size(), kPieceBytes);
    QVERIFY(source(kPieceBytes)->isEmpty());
}

void TestImportSource::leasesAndLocksAreLeftOut()
{
    ImportSource source = sourceOf(R"({"kvs":[{"key":"YQ==","mod_revision":3,"lease":10},)"
                                   R"({"key":"Yg==","mod_revision":3,"value":"MQ=="},)"
                                   R"({"key":"Yw==","mod_revision":"3","lease":"75"},)"
                                   R"({"key":"ZA==","mod_revision":3,"lease":0}]})"
                                   R"([{"key":"e","flags":3304740253564472344,"value":""},)"
                                   R"({"key":"f","flags":42,"value":""},)"
                                   R"({"key":"g","flags":16210313421097356768,"value":""},)"
                                   R"({"key":"h","flags":0,"value":""}])");
    QByteArray leftOut;
    for (auto record = source.next(); record && *record; record = source.next())
        leftOut += source.whyLeftOut().isEmpty() ? "-" : (*record)->key;
    QCOMPARE(leftOut, "a-c-e-g-");
    QCOMPARE(source.flagged(), 1);
}

void TestImportSource::longLineNeedsLittleMemory()
{
    // One line of 27 MB. A reader of lines would refuse it.
    constexpr int count = 27'000;
    const QByteArray record =
        R"({"key":"YQ==","mod_revision":3,"value":")" + QByteArray(1000, 'x') + "\"}";
    int given = 0;
    ImportSource source([&](qint64) {
        QByteArray piece = given == 0 ? QByteArray(R"({"header":{"revision":4},"kvs":[)") : "";
        for (int i = 0; i < 1000 && given < count; ++i)
            piece += record + (++given < count ? "," : "]}\n");
        return base::Result<QByteArray>(piece);
    });
    const auto plan = transfer::planImport(source);
    QVERIFY2(plan && !plan->damage, plan ? "" : plan.error().message.constData());
    QCOMPARE(plan->records, count);

    // An object without an end is refused before it fills the memory.
    qint64 endless = 0;
    ImportSource other([&](qint64 bytesMax) {
        const QByteArray piece =
            endless == 0 ? QByteArray("{\"key\":\"") : QByteArray(bytesMax, 'x');
        endless += piece.size();
        return base::Result<QByteArray>(piece);
    });
    const auto refused = other.next();
    QVERIFY(!refused && refused.error().message.startsWith("line 1: it is too long"));
    QVERIFY(endless < 2 * transfer::kExportLineBytesMax);
}

QTEST_APPLESS_MAIN(TestImportSource)
#include "tst_import_source.moc"
