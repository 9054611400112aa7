// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/glob.h"

#include <QTest>

using namespace dynakv;
using redis::Args;
using redis::CommandReader;

class TestCommandReader : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void commandsArriveInAnyPieces();
    void badInputIsAFault_data();
    void badInputIsAFault();
    void noCommandFollowsControlBytes();
    void onlyInlineCommandsRefuseControlBytes();
    void wordsOfOneCommandShareTheLimit();
    void globWithManyStarsEnds();
};

void TestCommandReader::commandsArriveInAnyPieces()
{
    const QByteArray wire =
        "*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n\r\n*-1\r\nset \"a\\x41\\n\" 'it\\'s' x\"\"\n";
    const std::vector<Args> expected{{"GET", "a\r\nb"}, {}, {}, {"set", "aA\n", "it's", "x"}};
    for (qsizetype piece = 1; piece <= wire.size(); ++piece) {
        CommandReader reader;
        std::vector<Args> found;
        for (qsizetype at = 0; at < wire.size(); at += piece) {
            reader.append(wire.mid(at, piece));
            while (const auto args = reader.next())
                found.push_back(*args);
        }
        QCOMPARE(found, expected);
        QCOMPARE(reader.heldBytes(), 0);
    }
}

void TestCommandReader::badInputIsAFault_data()
{
    QTest::addColumn<QByteArray>("wire");
    QTest::addColumn<QByteArray>("fault");
    const auto row = [](const char *name, const QByteArray &wire, const QByteArray &fault) {
        QTest::newRow(name) << wire << fault;
    };
    row("huge count", "*9999999999\r\n", "invalid multibulk length");
    row("no count", "*x\r\n", "invalid multibulk length");
    row("huge word", "*1\r\n$9223372036854775807\r\n", "invalid bulk length");
    row("negative word", "*1\r\n$-1\r\n", "invalid bulk length");
    row("nested", "*1\r\n*1\r\n", "expected '$', got '*'");
    row("wrong length", "*1\r\n$1\r\nabc\r\n", "a bulk string does not end");
    row("endless line", QByteArray(70'000, 'a'), "too big inline request");
    row("open quote", "get \"a\r\n", "unbalanced quotes");
}

void TestCommandReader::badInputIsAFault()
{
    QFETCH(QByteArray, wire);
    QFETCH(QByteArray, fault);
    CommandReader reader(wire);
    QVERIFY(!reader.next());
    const QByteArray text = reader.fault().value_or("").text;
    QVERIFY2(text.startsWith("ERR Protocol error: " + fault), text.constData());
    reader.append("\r\nping\r\n");
    QVERIFY(!reader.next());
}

void TestCommandReader::noCommandFollowsControlBytes()
{
    const QByteArray handshake = QByteArray::fromHex("1603010200010001fc0303c8c9");
    for (const QByteArray &head :
         {handshake, "\r\n" + handshake, "\n \n" + handshake, "flushall " + handshake,
          QByteArray(1, '\0'), QByteArray("get '\x1F'"), QByteArray("\x7F")}) {
        const QByteArray wire = head + "\r\nflushall\r\n*1\r\n$8\r\nflushall\r\n";
        for (qsizetype piece = 1; piece <= wire.size(); ++piece) {
            CommandReader reader;
            for (qsizetype at = 0; at < wire.size(); at += piece) {
                reader.append(wire.mid(at, piece));
                while (const auto args = reader.next())
                    QVERIFY2(args->empty(), head.toHex().constData());
            }
            QCOMPARE(reader.fault().value_or("").text,
                     "ERR Protocol error: control byte in inline request");
        }
    }
}

void TestCommandReader::onlyInlineCommandsRefuseControlBytes()
{
    CommandReader reader("*1\r\n$1\r\n\x16\r\nset\t\xC3\xA9 \"\\x16\"\r\n");
    QCOMPARE(reader.next().value_or(Args()), Args{"\x16"});
    QCOMPARE(reader.next().value_or(Args()), (Args{"set", "\xC3\xA9", "\x16"}));
}

void TestCommandReader::wordsOfOneCommandShareTheLimit()
{
    const QByteArray word = "$9000\r\n" + QByteArray(9000, 'a') + "\r\n";
    QVERIFY(CommandReader("*1\r\n" + word).next(CommandReader::kUnauthenticatedBytesMax));
    CommandReader reader("*2\r\n" + word + "$9000\r\n");
    QVERIFY(!reader.next(CommandReader::kUnauthenticatedBytesMax));
    QVERIFY(reader.fault());
}

void TestCommandReader::globWithManyStarsEnds()
{
    const QByteArray pattern = QByteArray("*a").repeated(60);
    QVERIFY(redis::matchesGlob(pattern, QByteArray(1000, 'a')));
    QVERIFY(!redis::matchesGlob(pattern + 'b', QByteArray(1000, 'a')));
    QVERIFY(redis::matchesGlob("[^a-c]\\*?", "d*x"));
    QVERIFY(!redis::matchesGlob("[^a-c]\\*?", "b*x"));
}

QTEST_GUILESS_MAIN(TestCommandReader)
#include "tst_command_reader.moc"
