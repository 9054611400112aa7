// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/cbor_fields.h"
#include "daemon/cluster/wire/message_codec.h"
#include "daemon/storage/format/record_codec.h"
#include "tests/daemon/cluster/random_messages.h"

#include <QCborArray>
#include <QCborMap>
#include <QCborStreamWriter>
#include <QTest>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

constexpr std::size_t kMessageCount = core::kMessageKinds;

Frame frameOf(const core::Message &message)
{
    FrameParser parser;
    parser.setFrameBytesMax(core::kFrameBytesMax);
    parser.feed(kPreamble.toByteArray() + encodeMessage(message));
    return parser.next().value();
}

Frame frameOf(MessageType type, const QCborMap &map)
{
    return {static_cast<quint8>(type), 0, map.toCborValue().toCbor()};
}

bool isRefused(const Frame &frame)
{
    const auto message = decodeMessage(frame);
    return !message && message.error().code == base::ErrorCode::Corrupt;
}

/// Checks both directions with \a releasedHex, the frame of the first release for \a message: it is
/// read as that message, and today's frame only has more fields at its end.
void checkReleasedBytes(const core::Message &message, const QByteArray &releasedHex)
{
    constexpr qsizetype kMapHeadBytes = 2;
    FrameParser parser;
    parser.feed(kPreamble.toByteArray() + QByteArray::fromHex(releasedHex));
    const Frame released = parser.next().value();
    QVERIFY(decodeMessage(released).value() == message);
    const Frame frame = frameOf(message);
    QCOMPARE(frame.type, released.type);
    QCOMPARE(frame.body.first(released.body.size()).sliced(kMapHeadBytes).toHex(),
             released.body.sliced(kMapHeadBytes).toHex());
}

} // namespace

class TestMessageCodec : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void messagesRoundTripExactly();
    void helloMatchesDocumentation();
    void helloWithFullListsFitsInFirstFrame();
    void heartbeatMatchesGoldenBytes();
    void copyMessagesMatchGoldenBytes();
    void listMessagesMatchGoldenBytes();
    void truncatedMessageIsRefused();
    void damagedMessageDoesNotCrash();
    void numbersAreWrittenAsQtWritesThem();
    void unknownKeysAreIgnored();
    void unknownTypeIsIgnoredUnlessRequired();
    void unknownRefusalReasonIsReadAsProtocol();
    void invalidFieldsAreRefused_data();
    void invalidFieldsAreRefused();
    void claimedSizesAllocateNoMemory_data();
    void claimedSizesAllocateNoMemory();
    void tooManyRecordsAreRefused();
    void largestValueFitsInFrame();
    void anyTextFitsInItsField_data();
    void anyTextFitsInItsField();
};

void TestMessageCodec::messagesRoundTripExactly()
{
    for (quint32 seed = 0; seed < 30; ++seed) {
        RandomMessages random(seed);
        for (std::size_t i = 0; i < kMessageCount; ++i) {
            const core::Message message = random.message(i);
            QCOMPARE(message.index(), i);
            const auto back = decodeMessage(frameOf(message));
            QVERIFY2(back, back ? "" : back.error().message.constData());
            QVERIFY(back->has_value());
            QVERIFY(**back == message);
        }
    }
}

void TestMessageCodec::helloWithFullListsFitsInFirstFrame()
{
    constexpr qsizetype kOtherFieldsBytesMax = 1024;
    core::Hello hello;
    hello.linked = std::vector(core::kLinkedMax, ~quint64{0});
    hello.runs.assign(core::kRunsMax, ~quint64{0});
    QVERIFY(encodeMessage(hello).size() + kOtherFieldsBytesMax <= kFirstFrameBytesMax);
}

// The worked example of docs/formats/cluster_wire.md.
void TestMessageCodec::helloMatchesDocumentation()
{
    core::Hello hello;
    hello.clusterId = 0x1122334455667788;
    hello.node = 0xa1;
    hello.generation = 3;
    hello.bootId = 7;
    hello.apiPort = 6661;
    hello.clusterPort = 16661;
    hello.hasMembers = true;
    hello.programVersion = "0.1.0";
    hello.runs = {6, 7};
    checkReleasedBytes(hello, "000000490100b818"
                              "0101021b11223344556677880318a104030507"
                              "064007191a0508194115"
                              "09f50a200b000c45302e312e30"
                              "0d000ef40f001000114012801382060714f4"
                              "150016001700181800");
}

// Golden bytes: every later version must be able to read them.
void TestMessageCodec::heartbeatMatchesGoldenBytes()
{
    core::Heartbeat beat;
    beat.timing.sequence = 7;
    beat.membership.tableHash = 0x0123456789abcdef;
    beat.clocks.clock = 0xfffffffffffffffe;
    beat.clocks.wallMs = 1'700'000'000'000;
    beat.timing.sentMs = 5000;
    beat.timing.echoMs = 0;
    beat.timing.echoHeldMs = -1;
    beat.space.keys = 3;
    beat.space.bytes = 300;
    beat.repair.caughtUp = true;
    beat.space.memoryUsedPermille = 951;
    beat.repair.mayLack = true;
    beat.timing.intervalMs = 500;
    beat.repair.treeHash = 0x1122334455667789;
    beat.repair.holdings = {7, 8, 9};
    beat.space.diskUsedPermille = 900;
    beat.membership.replaceable = 7;
    beat.health.problems = 4;
    beat.health.slow = {5};
    beat.api.requestsPerSecond = 2;
    beat.api.meanLatencyUs = 3;
    beat.api.redisPort = 6379;
    beat.routing.unreachable = {6};
    beat.routing.homes.set(1);
    beat.space.memory = {1, 2, 3};
    beat.repair.retirement = {4, 5, 6};
    beat.repair.consent = {7, 8};
    beat.api.tokenWarning = "t";
    checkReleasedBytes(beat, "000000bc0300b82a"
                             "0107021b0123456789abcdef031bfffffffffffffffe"
                             "041b0000018bcfe56800051913880600072008030919012c0af5"
                             "0b1903b70cf50d1901f40e1b11223344556677890f0710081109"
                             "13190384"
                             "14071504160017f4181820181af4181bf4181c00181d80"
                             "181e8105181f0218200318211918eb"
                             "182281061823582002000000000000000000000000000000"
                             "00000000000000000000000000000000"
                             "182401182502182603182704182805182906182a07182b08"
                             "182c4174");
    beat.api.redisRefusals = {{"CLIENT LIST", 3}};
    QVERIFY(decodeMessage(frameOf(beat)).value() == core::Message(beat));
}

void TestMessageCodec::copyMessagesMatchGoldenBytes()
{
    QCOMPARE(encodeMessage(core::CopyRequest{7, "key"}).toHex(),
             "0000000c1a00a3010702436b657904f4");
    const core::ReplicaCopy copy{
        true, {{0x11, 0xa1}, 0x0123456789abcdef}, core::RecordKind::Tombstone, 0, 5, 9};
    QCOMPARE(encodeMessage(core::CopyReply{7, copy}).toHex(), "000000281b00ae010702f5031104"
                                                              "18a1051b0123456789abcdef"
                                                              "060107000805"
                                                              "09090bf40c000df40ef41040");
    QCOMPARE(encodeMessage(core::ClockRequest{7, 9}).toHex(), "000000072700a201070209");
    QCOMPARE(encodeMessage(core::PrepareRequest{{{7, "key", {0x11, 0xa1}, true}}}).toHex(),
             "000000242900a101581e0000000000000007000000000000001100000000000000a10100036b6579");
    const core::Promise promise{7, true, copy.stamp, 5, true, false};
    QCOMPARE(encodeMessage(core::PrepareReply{{promise}, 9}).toHex(),
             "000000332a00a201582b000000000000000701000000000000001100000000000000a1"
             "0123456789abcdef000000000000000501000209");
}

void TestMessageCodec::listMessagesMatchGoldenBytes()
{
    core::ListRequest request{7};
    request.query.prefix = "p/";
    request.query.delimiter = "/";
    request.query.after = "p/a";
    request.query.order = core::Order::Descending;
    QCOMPARE(encodeMessage(request).toHex(), "0000005d1e00b70107"
                                             "0242702f03412f0440"
                                             "0543702f61061864070108f4095820" +
                                                 QByteArray(64, 'f') +
                                                 "0a200b1a000800000cf40df40ef4"
                                                 "0ff4100011001200130014401540160017f4");
    core::ListReply reply{7, true};
    reply.page.listing.keys = {{"p/b", {0x11, 0xa1}, 5, 0, 6}};
    reply.page.listing.prefixes = {{"p/c/", 3, true}};
    reply.page.listing.totalEstimate = 4;
    reply.page.boot = 9;
    reply.page.seq = 2;
    QCOMPARE(encodeMessage(reply).toHex(),
             "000000501f00aa010702f503"
             "5829"
             "000000000000001100000000000000a100000000000000050000000000000000"
             "00000006"
             "0003702f62"
             "044f"
             "0000000000000003010004702f632f"
             "05f40604070908020940"
             "0b00");
}

void TestMessageCodec::truncatedMessageIsRefused()
{
    RandomMessages random(1);
    for (std::size_t i = 0; i < kMessageCount; ++i) {
        const Frame frame = frameOf(random.message(i));
        const qsizetype step = std::max<qsizetype>(1, frame.body.size() / 3000);
        for (qsizetype size = 0; size < frame.body.size(); size += step)
            QVERIFY(isRefused({frame.type, 0, frame.body.first(size)}));
        QVERIFY(isRefused({frame.type, 0, frame.body + '\0'}));
    }
}

void TestMessageCodec::damagedMessageDoesNotCrash()
{
    RandomMessages random(2);
    QRandomGenerator dice(2);
    for (std::size_t i = 0; i < kMessageCount; ++i) {
        const Frame frame = frameOf(random.message(i));
        for (int round = 0; round < 3000; ++round) {
            Frame damaged = frame;
            for (int n = dice.bounded(1, 4); n > 0; --n)
                damaged.body[dice.bounded(damaged.body.size())] =
                    static_cast<char>(dice.bounded(256));
            const auto message = decodeMessage(damaged);
            if (message && message->has_value())
                QVERIFY(decodeMessage(frameOf(**message)));
        }
    }
}

void TestMessageCodec::numbersAreWrittenAsQtWritesThem()
{
    constexpr qint64 kLast = std::numeric_limits<qint64>::max();
    for (const qint64 last :
         std::initializer_list<qint64>{23, 0xff, 0xffff, 0xffffffff, kLast - 1}) {
        for (const qint64 number : {last, last + 1, -1 - last, -2 - last}) {
            QByteArray bytes;
            cbor::Output out{bytes};
            cbor::put(out, number);
            QCOMPARE(bytes.toHex(), QCborValue(number).toCbor().toHex());
        }
    }
}

void TestMessageCodec::unknownKeysAreIgnored()
{
    RandomMessages random(3);
    for (std::size_t i = 0; i < kMessageCount; ++i) {
        const core::Message message = random.message(i);
        Frame frame = frameOf(message);
        // 200: [{1: 'x'}, 1.5], 99999: "abc"
        const bool isLong = frame.body[0] == '\xb8'; // Then the number of fields follows.
        const int fields = isLong ? frame.body[1] : frame.body[0] & 31;
        frame.body.replace(0, isLong ? 2 : 1,
                           QByteArray(1, '\xb8') + static_cast<char>(fields + 2));
        frame.body += QByteArray::fromHex("18c882a1014178f93e001a0001869f63616263");
        const auto back = decodeMessage(frame);
        QVERIFY2(back, back ? "" : back.error().message.constData());
        QVERIFY(**back == message);
    }
}

void TestMessageCodec::unknownTypeIsIgnoredUnlessRequired()
{
    for (const quint8 type : {quint8{0}, quint8{7}, quint8{99}, quint8{255}}) {
        const auto ignored = decodeMessage({type, 0, "anything"});
        QVERIFY(ignored);
        QVERIFY(!ignored->has_value());
        const auto refused = decodeMessage({type, kMustUnderstand, "anything"});
        QVERIFY(!refused);
        QCOMPARE(refused.error().code, base::ErrorCode::Unsupported);
    }
}

void TestMessageCodec::unknownRefusalReasonIsReadAsProtocol()
{
    const auto back =
        decodeMessage(frameOf(MessageType::Refusal, {{1, 77}, {2, QByteArray("why")}, {3, 0}}));
    QVERIFY(back);
    QVERIFY(std::get<core::Refusal>(**back) ==
            (core::Refusal{core::Refusal::Reason::Protocol, "why"}));
}

void TestMessageCodec::invalidFieldsAreRefused_data()
{
    QTest::addColumn<int>("type");
    QTest::addColumn<QByteArray>("body");
    // Each row changes one field of a message that is valid otherwise.
    const auto row = [](const char *name, const core::Message &valid, int key,
                        const QCborValue &value) {
        const Frame frame = frameOf(valid);
        QCborMap map = QCborValue::fromCbor(frame.body).toMap();
        const auto type = static_cast<MessageType>(frame.type);
        QVERIFY2(!isRefused(frameOf(type, map)), name);
        map.remove(key);
        if (!value.isInvalid())
            map.insert(key, value);
        QTest::newRow(name) << int(type) << frameOf(type, map).body;
    };
    row("missing field", core::ProbeRequest{5, 1}, 2, QCborValue(QCborValue::Invalid));
    row("node 0", core::ProbeRequest{5, 1}, 2, 0);
    row("negative id", core::ProbeRequest{5, 1}, 1, -5);
    row("text for a number", core::ProbeRequest{5, 1}, 1, QStringLiteral("5"));
    row("number for a flag", core::ProbeReply{5, 1}, 3, 1);
    row("double for a number", core::RootsRequest{5}, 1, 1.5);
    row("partition 256", core::LeavesRequest{5}, 2, 256);
    row("durability 4", core::PushAck{5}, 3, 4);
    row("255 hashes", core::RootsReply{5}, 2, QByteArray(255 * 8, 'h'));
    row("257 hashes", core::RootsReply{5}, 2, QByteArray(257 * 8, 'h'));
    row("31 bytes of leaves", core::StampsRequest{5}, 3, QByteArray(31, 'l'));
    row("long key", core::StampsRequest{5}, 4, QByteArray(1025, 'k'));
    row("long `reached`", core::StampsReply{5}, 4, QByteArray(1025, 'k'));
    row("empty key", core::FetchRequest{5}, 2, QCborArray{QByteArray()});
    row("key is text", core::FetchRequest{5}, 2, QCborArray{QStringLiteral("k")});
    row("half a stamp", core::StampsReply{5}, 3, QByteArray(25, '\0'));
    row("stamp without key", core::StampsReply{5}, 3, QByteArray(26, '\0'));
    row("half a row", core::ListReply{5}, 3, QByteArray(33, '\0'));
    row("row without key", core::ListReply{5}, 3, QByteArray(38, '\0'));
    row("row's key cut short", core::ListReply{5}, 3, QByteArray(37, '\0') + "\2k");
    row("1001 rows", core::ListReply{5}, 3, (QByteArray(37, '\0') + "\1k").repeated(1001));
    row("group without name", core::ListReply{5}, 4, QByteArray(11, '\0'));
    row("group's flag is 2", core::ListReply{5}, 4, QByteArray(8, '\0') + '\2' + '\0' + "\1k");
    row("limit 1001", core::ListRequest{5}, 6, 1001);
    row("large page", core::ListRequest{5}, 11, base::limits::kValuePageBytesMax + 1);
    row("order 2", core::ListRequest{5}, 7, 2);
    row("long prefix", core::ListRequest{5}, 2, QByteArray(1025, 'p'));
    row("long last row", core::ListRequest{5}, 5, QByteArray(1025, 'a'));
    const auto layoutRow = [&](const char *name, const char *group, int groups = 256) {
        const QByteArray ids = "0003" + QByteArray(31, '0') + '5' + QByteArray(15, '0') + '6';
        row(name, core::Layout(), 4, QByteArray::fromHex(ids + QByteArray(group).repeated(groups)));
    };
    layoutRow("no group", "", 0);
    layoutRow("half a group", "0002 0001", 1);
    layoutRow("257 groups", "0002 0001 0002 0000 0000", 257);
    layoutRow("voters out of order", "0002 0002 0001 0000 0000");
    layoutRow("voter twice", "0002 0001 0001 0000 0000");
    layoutRow("voter 0", "0001 0000 0000 0000");
    layoutRow("unknown index", "0001 0003 0000 0000");
    layoutRow("outgoing member is no voter", "0001 0001 0000 0002");
    row("garbage record", core::Push{5}, 2, QByteArray(40, 'r'));
    row("line break", core::Refusal{}, 2, QByteArray("a\nb"));
    row("long text", core::Refusal{}, 2, QByteArray(1025, 'a'));
    const core::Gossip gossip{{{.id = 9}}, true};
    const auto memberRow = [&](const char *name, int key, const QCborValue &value) {
        const QCborMap all = QCborValue::fromCbor(frameOf(gossip).body).toMap();
        QCborMap member = all.value(1).toArray().at(0).toMap();
        member.insert(key, value);
        row(name, gossip, 1, QCborArray{member});
    };
    memberRow("member 0", 1, 0);
    memberRow("member state 6", 4, 6);
    memberRow("host with a space", 5, QByteArray("a b"));
    memberRow("host with a line break", 7, QByteArray("a\n"));
    memberRow("host of 254", 7, QByteArray(254, 'a'));
    memberRow("port 65536", 8, 65536);
    memberRow("incarnation 2^32", 3, qint64{1} << 32);
    row("member is no map", gossip, 1, QCborArray{5});

    const auto raw = [](const char *name, MessageType type, const char *hex) {
        QTest::newRow(name) << int(type) << QByteArray::fromHex(hex);
    };
    raw("empty", MessageType::RootsRequest, "");
    raw("no map", MessageType::RootsRequest, "80");
    raw("key twice", MessageType::RootsRequest, "a201050105");
    raw("text key", MessageType::RootsRequest, "a2010561610a");
    raw("map of unknown length", MessageType::RootsRequest, "bf0105ff");
    raw("string of unknown length", MessageType::Refusal, "a20100025f4161ff");
    raw("array of unknown length", MessageType::FetchRequest, "a20105029fff");
    raw("wall below -2^63", MessageType::RootsRequest, "a1013bffffffffffffffff");
    raw("reserved length", MessageType::RootsRequest, "a1011c");
    raw("number cut short", MessageType::RootsRequest, "a1011a0000");
    raw("float with the bits of true", MessageType::Gossip, "a2018002f90015");
    raw("nesting under an unknown key", MessageType::RootsRequest,
        "a201051832818181818181818181818181818181818181818181818181818100");
}

void TestMessageCodec::invalidFieldsAreRefused()
{
    QFETCH(int, type);
    QFETCH(QByteArray, body);
    QVERIFY(isRefused({static_cast<quint8>(type), 0, body}));
}

void TestMessageCodec::claimedSizesAllocateNoMemory_data()
{
    QTest::addColumn<int>("type");
    QTest::addColumn<QByteArray>("body");
    const auto raw = [](const char *name, MessageType type, const char *hex) {
        QTest::newRow(name) << int(type) << QByteArray::fromHex(hex);
    };
    raw("records of 19 MiB", MessageType::Push, "a20105025a0130000041");
    raw("records of 2^63", MessageType::Push, "a20105025b800000000000000041");
    raw("text of 2^64 - 1", MessageType::Refusal, "a20100025bffffffffffffffff41");
    raw("array of 2^32", MessageType::FetchRequest, "a20105029b000000010000000040");
    raw("array of 1024", MessageType::FetchRequest, "a20105029904004161");
    raw("members of 4096", MessageType::Gossip, "a201991000a002f5");
    raw("map of 2^40", MessageType::RootsRequest, "bb00000100000000000105");
    raw("unknown bytes of 2^62", MessageType::RootsRequest, "a2010518325b400000000000000041");
    raw("unknown array of 2^62", MessageType::RootsRequest, "a2010518329b400000000000000041");
}

// In the address sanitizer run, allocating such sizes would fail.
void TestMessageCodec::claimedSizesAllocateNoMemory()
{
    invalidFieldsAreRefused();
}

void TestMessageCodec::tooManyRecordsAreRefused()
{
    core::Push push;
    core::Record record;
    record.key = "k";
    record.version = {1, 1};
    record.value = "1";
    push.records.assign(quint64(core::kPushRecordsMax), record);
    QVERIFY(decodeMessage(frameOf(push)));
    push.records.push_back(record);
    QVERIFY(isRefused(frameOf(push)));
}

void TestMessageCodec::largestValueFitsInFrame()
{
    core::Record record;
    record.key = QByteArray(1024, 'k');
    record.version = {1, 1};
    record.contentType = QByteArray(255, 't');
    record.context = QByteArray(4096, 'c');
    record.value = QByteArray(qsizetype{16} << 20, 'v');
    const core::Message message = core::Push{1, {record}};
    QVERIFY(encodeMessage(message).size() < core::kFrameBytesMax);
    QVERIFY(**decodeMessage(frameOf(message)) == message);
}

void TestMessageCodec::anyTextFitsInItsField_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<QByteArray>("received");
    const QByteArray full(1024, 'a');
    QTest::newRow("longest") << full << full;
    QTest::newRow("too long") << full + 'a' << full.first(1021) + "...";
    QTest::newRow("cut inside a character")
        << full.first(1020) + "\u00fc\u00fc\u00fc" << full.first(1020) + "...";
    QTest::newRow("control characters") << QByteArray("a\nb\tc\x7f") << QByteArray("a b c ");
}

/// A peer drops the link after a text that it does not accept.
void TestMessageCodec::anyTextFitsInItsField()
{
    QFETCH(const QByteArray, text);
    QFETCH(const QByteArray, received);
    const auto refusal =
        decodeMessage(frameOf(core::Refusal{core::Refusal::Reason::Protocol, text}));
    QVERIFY2(refusal, refusal ? "" : refusal.error().message.constData());
    QCOMPARE(std::get<core::Refusal>(**refusal).text, received);
    core::ForwardedOutcome forwarded;
    forwarded.groups.emplace_back().outcomes.emplace_back().detail = text;
    const auto outcome = decodeMessage(frameOf(forwarded));
    QVERIFY2(outcome, outcome ? "" : outcome.error().message.constData());
    QCOMPARE(std::get<core::ForwardedOutcome>(**outcome).groups.at(0).outcomes.at(0).detail,
             received);
}

QTEST_GUILESS_MAIN(TestMessageCodec)
#include "tst_message_codec.moc"
