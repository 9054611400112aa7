// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/file_value.h"
#include "shared/bulk/folder_source.h"
#include "shared/bulk/yaml_reader.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using Kind = bulk::Change::Kind;

/// Tests how files become values, and when two values are the same.
class TestFolderSource : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void filesComeBack_data()
    {
        QTest::addColumn<QByteArray>("file");
        QTest::addColumn<QByteArray>("stored");
        QTest::addColumn<QByteArray>("pulled");
        const auto row = [](const char *name, const QByteArray &file, const QByteArray &stored,
                            const QByteArray &pulled = {}) {
            QTest::newRow(name) << file << stored << (pulled.isNull() ? file : pulled);
        };
        row("flag", "true\n", "true");
        row("number without a line feed", "19", "19", "19\n");
        row("object", "{\r\n \"a\": 1.0\r\n}\r\n\r\n", "{\r\n \"a\": 1.0\r\n}",
            "{\r\n \"a\": 1.0\r\n}\n");
        row("version", "1.10\n", "\"1.10\\n\"");
        row("null", "null\n", "\"null\\n\"");
        row("string", "\"a\"", "\"\\\"a\\\"\"");
        row("empty", "", "\"\"");
        row("flag with a mark",
            "\xEF\xBB\xBF"
            "false\r\n",
            "false", "false\n");
        row("flag in UTF-16",
            QByteArray("\xFF\xFE"
                       "7\0\r\0\n\0",
                       8),
            "7", "7\n");
        row("text with a mark", "\xEF\xBB\xBFhost\r\n", "\xEF\xBB\xBFhost\r\n");
        row("bytes", QByteArray("\xff\0", 2), QByteArray("\xff\0", 2));
    }
    void filesComeBack()
    {
        QFETCH(const QByteArray, file);
        QTEST(bulk::valueOfFile(file).bytes, "stored");
        QTEST(bulk::fileOfValue(bulk::valueOfFile(file)), "pulled");
    }

    void sameMeansBytesTypeAndExpiry()
    {
        const auto kindOf = [](const client::Value &wanted) {
            bulk::Change change{"a", wanted};
            change.compareWith(client::Value{.bytes = "1", .expiresAtMs = 50'000});
            return change.kind;
        };
        QCOMPARE(kindOf({.bytes = "1", .expiresAtMs = 50'999}), Kind::Same);
        QCOMPARE(kindOf({.bytes = "1", .keepsExpiry = true}), Kind::Same);
        QCOMPARE(kindOf({.bytes = "1", .expiresAtMs = 51'000}), Kind::Update);
        QCOMPARE(kindOf({.bytes = "1"}), Kind::Update);
        QCOMPARE(kindOf({.bytes = "1.0", .expiresAtMs = 50'000}), Kind::Update);
        QCOMPARE(kindOf({.bytes = "1", .isRaw = true, .expiresAtMs = 50'000}), Kind::Update);
    }

    void onlyWhatTheFormatForbidsIsRefused()
    {
        for (const QByteArray &json :
             QByteArrayList{R"({"a": 1, "a": 2})", "[1e999, 1E+999]", R"("\udc00 \ud800")",
                            QByteArray(500, '[') + QByteArray(500, ']')})
            QVERIFY2(text::findJsonFault(json) && !text::findJsonSyntaxFault(json),
                     json.constData());
        for (const char *json :
             {"", "{a: 1}", "[1,]", "// c\n1", "1e", "1 2", R"("\ud80")", "\"\xff\""})
            QVERIFY2(text::findJsonSyntaxFault(json), json);
        for (const char *yaml :
             {"1: a\n'1': b", "a: &a {x: 1}\nb:\n  <<: *a\n  <<: *a", "a: !Ref b",
              "a: &x.y 1\nb: *x.y", R"(a: "\ud83d\ude00")", "%YAML 1.2\n---\na: 1"})
            QVERIFY2(!bulk::findYamlFault(yaml), yaml);
        for (const char *yaml : {"a: 1\n'a': 2", "a: *.example.org", "{{- if x }}\na: 1"})
            QVERIFY2(bulk::findYamlFault(yaml), yaml);
    }

    void patternsAreThoseOfGit_data()
    {
        QTest::addColumn<QString>("lines");
        QTest::addColumn<QString>("covered");
        QTest::addColumn<QString>("others");
        const auto row = [](const char *lines, const char *covered, const char *others) {
            QTest::newRow(lines) << lines << covered << others;
        };
        row("*.md", "a.md,b/a.md,a.md/c", "a.mdx,amd");
        row("/a", "a,a/b", "b/a");
        row("a/", "a/b,b/a/c", "a");
        row("a/*.c", "a/b.c", "a/b/c.c,x/a/b.c");
        row("a/**/b", "a/b,a/x/y/b", "ab,x/a/b");
        row("a/**", "a/b/c", "a");
        row("*.md\r\n!keep.md\r\n", "a.md", "keep.md");
        row("a/\n!a/keep", "a/keep", "keep");
        row("[!a-c]?[[:digit:]]", "dx1", "bx1,dxy,d/1");
        row("# a\n\\#b\nc  \nd\\ \n[e", "#b,c,d ", "# a,d,[e,e");
    }
    void patternsAreThoseOfGit()
    {
        QFETCH(const QString, lines);
        QFETCH(const QString, covered);
        QFETCH(const QString, others);
        bulk::IgnoreRules rules;
        rules.add({}, lines);
        for (const QString &path : covered.split(u','))
            QVERIFY2(rules.covers(path), qPrintable(path));
        for (const QString &path : others.split(u','))
            QVERIFY2(!rules.covers(path), qPrintable(path));
    }

#ifdef Q_OS_UNIX
    /// A file that is silently missing would be pruned.
    void brokenLinksAreErrors()
    {
        const QTemporaryDir folder;
        const QString link = folder.filePath(QStringLiteral("link"));
        for (const QString &target : {folder.path(), folder.filePath(QStringLiteral("missing"))}) {
            QVERIFY(QFile::link(target, link));
            QVERIFY(!bulk::listFolder(folder.path(), true));
            QVERIFY(QFile::remove(link));
        }
        QVERIFY(bulk::listFolder(folder.path(), true)->files.empty());
    }
#endif
};

QTEST_GUILESS_MAIN(TestFolderSource)
#include "tst_folder_source.moc"
