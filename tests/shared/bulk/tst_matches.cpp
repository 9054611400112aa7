// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/matches.h"

#include <QTest>

using dynakv::bulk::Matches;

/// Tests how matches are counted by folder.
class TestMatches : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void foldersAreAsDeepAsTheListAllows_data()
    {
        QTest::addColumn<QByteArray>("name"); // Has the number of the key in place of `#`.
        QTest::addColumn<int>("keys");
        QTest::addColumn<QByteArray>("firstFolder");
        QTest::addColumn<int>("folders");
        using Bytes = QByteArray;
        QTest::newRow("few") << Bytes("db/user:#:mail") << 100 << Bytes("db/user:100000:") << 100;
        QTest::newRow("many") << Bytes("db/user:#:mail") << 60'000 << Bytes("db/user:") << 1;
        QTest::newRow("top level") << Bytes("db/#:mail") << 1000 << Bytes("db/100000:") << 1000;
        QTest::newRow("too many there") << Bytes("db/#:mail") << 1001 << Bytes("db/") << 1;
    }

    void foldersAreAsDeepAsTheListAllows()
    {
        QFETCH(const QByteArray, name);
        QFETCH(const int, keys);
        QFETCH(const QByteArray, firstFolder);
        QFETCH(const int, folders);
        const auto keyAt = [&](int number) {
            return QByteArray(QByteArray(name).replace('#', QByteArray::number(100'000 + number)));
        };
        Matches matches("db/", ":");
        for (int number = 0; number < keys; ++number)
            matches.add({keyAt(number), "1"});
        matches.finish();
        QCOMPARE(matches.countChosen(), keys);
        QCOMPARE(std::ssize(matches.folders()), folders);
        const auto &[prefix, folder] = *matches.folders().begin();
        QCOMPARE(prefix, firstFolder);
        QCOMPARE(folder.examples.first(), keyAt(0));
        QVERIFY(folder.examples.size() <= Matches::kExamplesMax);
        QVERIFY(matches.has({keyAt(keys - 1), "1"}));
        QVERIFY(!matches.has({keyAt(keys - 1), "2"}) && !matches.has({keyAt(keys), "1"}));
        matches.choose(prefix, false);
        QVERIFY(matches.isSpared(keyAt(0)));
        QCOMPARE(matches.countChosen(), keys - keys / folders);
    }
};

QTEST_GUILESS_MAIN(TestMatches)
#include "tst_matches.moc"
