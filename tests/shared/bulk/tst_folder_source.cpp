// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/folder_source.h"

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

#ifdef Q_OS_UNIX
    /// A file that is silently missing would be pruned.
    void brokenLinksAreErrors()
    {
        const QTemporaryDir folder;
        const QString link = folder.filePath(QStringLiteral("link"));
        for (const QString &target : {folder.path(), folder.filePath(QStringLiteral("missing"))}) {
            QVERIFY(QFile::link(target, link));
            QVERIFY(!bulk::filesIn(folder.path()));
            QVERIFY(QFile::remove(link));
        }
        QVERIFY(bulk::filesIn(folder.path())->empty());
    }
#endif
};

QTEST_GUILESS_MAIN(TestFolderSource)
#include "tst_folder_source.moc"
