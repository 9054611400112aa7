// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/frame_codec.h"

#include <QTest>
#include <QtEndian>

#include <vector>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

std::vector<Frame> drain(FrameParser &parser)
{
    std::vector<Frame> frames;
    while (auto frame = parser.next())
        frames.push_back(std::move(*frame));
    return frames;
}

QByteArray lengthField(quint32 length)
{
    QByteArray bytes(4, Qt::Uninitialized);
    qToBigEndian(length, bytes.data());
    return bytes;
}

} // namespace

class TestFrameCodec : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void encodedFrameMatchesDocumentation();
    void framesAreParsedFromPiecesOfAnySize_data();
    void framesAreParsedFromPiecesOfAnySize();
    void wrongClientIsNamedInError_data();
    void wrongClientIsNamedInError();
    void tooLargeLengthIsRefusedBeforeBodyArrives();
    void largerFramesAreAcceptedAfterHello();
    void tooSmallLengthIsRefused();
    void partsAreJoinedToOneFrame();
    void mismatchedPartsAreRefused_data();
    void mismatchedPartsAreRefused();
    void noFramesFollowAnError();
    void bufferStaysSmallDuringLongStream();
};

void TestFrameCodec::encodedFrameMatchesDocumentation()
{
    QCOMPARE(encodeFrame({0x12, 0x01, "\xa0"}).toHex(' '), QByteArray("00 00 00 03 12 01 a0"));
}

void TestFrameCodec::framesAreParsedFromPiecesOfAnySize_data()
{
    QTest::addColumn<qsizetype>("piece");
    for (const qsizetype piece : {1, 2, 3, 5, 7, 64, 1'000'000})
        QTest::addRow("%d", int(piece)) << piece;
}

void TestFrameCodec::framesAreParsedFromPiecesOfAnySize()
{
    QFETCH(qsizetype, piece);
    const std::vector<Frame> sent = {
        {1, 0, {}}, {2, 1, "abc"}, {255, 249, QByteArray(3000, 'x')}, {3, 0, "z"}};
    QByteArray stream = kPreamble.toByteArray();
    for (const Frame &frame : sent)
        stream += encodeFrame(frame);

    FrameParser parser;
    std::vector<Frame> got;
    for (qsizetype at = 0; at < stream.size(); at += piece) {
        parser.feed(QByteArrayView(stream).sliced(at, std::min(piece, stream.size() - at)));
        for (Frame &frame : drain(parser))
            got.push_back(std::move(frame));
    }
    QVERIFY(!parser.fault());
    QCOMPARE(got, sent);
    QCOMPARE(parser.bufferedBytes(), 0);
}

void TestFrameCodec::wrongClientIsNamedInError_data()
{
    QTest::addColumn<QByteArray>("bytes");
    QTest::addColumn<QByteArray>("word");
    QTest::newRow("http get") << QByteArray("GET / HTTP/1.1\r\n\r\n") << QByteArray("HTTP");
    QTest::newRow("http put") << QByteArray("PUT /v1") << QByteArray("HTTP");
    QTest::newRow("tls") << QByteArray("\x16\x03\x01\x02\x00", 5)
                         << QByteArray("requires a cluster secret");
    QTest::newRow("other frame format") << QByteArray("DKV2....") << QByteArray("incompatible");
    QTest::newRow("zeros") << QByteArray(8, '\0') << QByteArray("not a DynaKV");
    QTest::newRow("one byte") << QByteArray("x") << QByteArray("not a DynaKV");
}

void TestFrameCodec::wrongClientIsNamedInError()
{
    QFETCH(QByteArray, bytes);
    QFETCH(QByteArray, word);
    FrameParser parser;
    parser.feed(bytes);
    QVERIFY(!parser.next());
    QVERIFY(parser.fault());
    QCOMPARE(parser.fault()->code, base::ErrorCode::Unsupported);
    QVERIFY2(parser.fault()->message.contains(word), parser.fault()->message.constData());
}

void TestFrameCodec::tooLargeLengthIsRefusedBeforeBodyArrives()
{
    for (const quint32 length : {quint32(kFirstFrameBytesMax - 3), 0x7fffffffU, 0xffffffffU}) {
        FrameParser parser;
        parser.feed(kPreamble.toByteArray() + lengthField(length));
        QVERIFY(!parser.next());
        QVERIFY(parser.fault());
        QCOMPARE(parser.fault()->code, base::ErrorCode::Corrupt);
        QCOMPARE(parser.bufferedBytes(), 0);
    }
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + lengthField(quint32(kFirstFrameBytesMax - 4)));
    QVERIFY(!parser.next());
    QVERIFY(!parser.fault());
}

void TestFrameCodec::largerFramesAreAcceptedAfterHello()
{
    const Frame hello{1, 0, "h"};
    const Frame big{2, 0, QByteArray(100'000, 'b')};
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + encodeFrame(hello) + encodeFrame(big));
    QCOMPARE(parser.next(), std::optional(hello));
    parser.setFrameBytesMax(core::kFrameBytesMax);
    QCOMPARE(parser.next(), std::optional(big));
}

void TestFrameCodec::tooSmallLengthIsRefused()
{
    for (const quint32 length : {0U, 1U}) {
        FrameParser parser;
        parser.feed(kPreamble.toByteArray() + lengthField(length) + "xx");
        QVERIFY(!parser.next());
        QVERIFY(parser.fault());
    }
}

void TestFrameCodec::partsAreJoinedToOneFrame()
{
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + encodeFrame({9, 7, "one "}) + encodeFrame({1, 0, "x"}) +
                encodeFrame({9, 7, {}}) + encodeFrame({9, 7, "two "}) +
                encodeFrame({9, 3, "three"}) + encodeFrame({9, 3, "alone"}));
    QCOMPARE(drain(parser),
             (std::vector<Frame>{{1, 0, "x"}, {9, 1, "one two three"}, {9, 1, "alone"}}));
    QVERIFY(!parser.fault());
    QCOMPARE(parser.bufferedBytes(), 0);
}

void TestFrameCodec::mismatchedPartsAreRefused_data()
{
    QTest::addColumn<QByteArray>("frames");
    const QByteArray first = encodeFrame({9, 6, "first"});
    QTest::newRow("another type") << first + encodeFrame({8, 2, "last"});
    QTest::newRow("other flags") << first + encodeFrame({9, 3, "last"});
    QTest::newRow("more, but no part") << encodeFrame({9, 4, "x"});
    QTest::newRow("more together than a frame may have")
        << encodeFrame({9, 6, QByteArray(3000, 'x')}) +
               encodeFrame({9, 6, QByteArray(kFirstFrameBytesMax - 3005, 'x')});
}

void TestFrameCodec::mismatchedPartsAreRefused()
{
    QFETCH(QByteArray, frames);
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + frames);
    QVERIFY(drain(parser).empty());
    QVERIFY(parser.fault());
    QCOMPARE(parser.fault()->code, base::ErrorCode::Corrupt);
    QCOMPARE(parser.bufferedBytes(), 0);
}

void TestFrameCodec::noFramesFollowAnError()
{
    FrameParser parser;
    parser.feed("?");
    QVERIFY(!parser.next());
    parser.feed(kPreamble.toByteArray() + encodeFrame({1, 0, "a"}));
    QVERIFY(!parser.next());
    QVERIFY(parser.fault());
    QCOMPARE(parser.bufferedBytes(), 0);
}

// The parser must remove parsed bytes, even if the buffer is never empty between two reads.
void TestFrameCodec::bufferStaysSmallDuringLongStream()
{
    const QByteArray frame = encodeFrame({7, 0, QByteArray(1000, 'f')});
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + frame.first(1));
    int got = 0;
    for (int i = 0; i < 10'000; ++i) {
        parser.feed(frame.sliced(1) + frame.first(1));
        got += int(drain(parser).size());
        QCOMPARE(parser.bufferedBytes(), 1);
    }
    QCOMPARE(got, 10'000);
    QVERIFY(parser.capacityBytes() < 1'000'000);
}

QTEST_GUILESS_MAIN(TestFrameCodec)
#include "tst_cluster_frame_codec.moc"
