// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/response_reader.h"

#include <QTest>

using dynakv::client::ResponseReader;

/// Tests the HTTP responses that the client accepts.
class ResponseReaderTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void piecesOfAnySizeGiveOneResult_data();
    void piecesOfAnySizeGiveOneResult();
    void fieldsAreFoundByTheirWholeName();
    void bytesAfterTheResponseEndTheConnection();
};

void ResponseReaderTest::piecesOfAnySizeGiveOneResult_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<QByteArray>("result");
    const auto row = [](const char *name, const QByteArray &bytes, const QByteArray &result) {
        QTest::newRow(name) << bytes << result;
    };
    const QByteArray ok = "HTTP/1.1 200 OK\r\n";
    const QByteArray abc = "Content-Length: 3\r\n\r\nabc";
    const QByteArray chunked = "Transfer-Encoding: Chunked\r\n\r\n";
    row("length", ok + abc, "200 abc, keep");
    row("chunks", ok + chunked + "1;x\r\na\r\n2\r\nbc\r\n0\r\nT: 1\r\n\r\n", "200 abc, keep");
    row("no length", ok + "\r\nabc", "200 abc, until close");
    row("close", ok + "Connection: Close\r\n" + abc, "200 abc, close");
    row("old version", "HTTP/1.0 200 OK\r\n" + abc, "200 abc, close");
    row("bare line ends", "HTTP/1.1 404\nContent-Length: 0\n\n", "404 , keep");
    row("not modified", "HTTP/1.1 304 X\r\nContent-Length: 9\r\n\r\n", "304 , keep");
    row("interim", "HTTP/1.1 100 Continue\r\n\r\n" + ok + abc, "200 abc, keep");
    row("cut", ok + abc.chopped(1), "200 ab, open");
    row("endless interims", QByteArray("HTTP/1.1 100 X\r\n\r\n").repeated(4000), "malformed");
    row("endless head", ok + QByteArray(70'000, 'x'), "malformed");
    row("no HTTP", "SSH-2", "malformed");
    row("no status", "HTTP/1.1 OK\r\n\r\n", "malformed");
    row("negative length", ok + "Content-Length: -1\r\n\r\n", "malformed");
    row("two lengths", ok + "Content-Length: 2\r\n" + abc, "malformed");
    row("length and chunks", ok + "Content-Length: 2\r\n" + chunked, "malformed");
    row("other coding", ok + "Transfer-Encoding: gzip\r\n\r\n", "malformed");
    row("bad chunk", ok + chunked + "x", "malformed");
}

void ResponseReaderTest::piecesOfAnySizeGiveOneResult()
{
    using Progress = ResponseReader::Progress;
    QFETCH(const QByteArray, bytes);
    QFETCH(const QByteArray, result);
    for (const qsizetype size : {qsizetype{1}, qsizetype{7}, bytes.size()}) {
        ResponseReader reader;
        QByteArray body;
        Progress progress = Progress::NeedMore;
        for (qsizetype at = 0; at < bytes.size() && progress == Progress::NeedMore; at += size)
            progress = reader.read(bytes.mid(at, size), body);
        QByteArray got = QByteArray::number(reader.status()) + ' ' + body + ", ";
        if (progress == Progress::Done)
            got += reader.keepsConnection() ? "keep" : "close";
        else
            got += reader.endsAtClose() ? "until close" : "open";
        QCOMPARE(progress == Progress::Malformed ? QByteArray("malformed") : got, result);
    }
}

void ResponseReaderTest::fieldsAreFoundByTheirWholeName()
{
    ResponseReader reader;
    QByteArray body;
    reader.read("HTTP/1.1 200 OK\r\nETag-2: no\r\nX-ETag: no\r\nETAG:\t\"v\" \r\n\r\nA: no\r\n",
                body);
    QCOMPARE(reader.field("etag"), QByteArray("\"v\""));
    QCOMPARE(reader.field("a"), QByteArray());
}

void ResponseReaderTest::bytesAfterTheResponseEndTheConnection()
{
    ResponseReader reader;
    QByteArray body;
    QVERIFY(reader.read("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nab", body) ==
            ResponseReader::Progress::Done);
    QCOMPARE(body, QByteArray("a"));
    QVERIFY(!reader.keepsConnection());
}

QTEST_GUILESS_MAIN(ResponseReaderTest)
#include "tst_response_reader.moc"
