// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/message_codec.h"
#include "tests/support/cluster_fixture.h"
#include "tests/integration/support/frame_relay.h"

#include <QCborStreamReader>
#include <QCborStreamWriter>
#include <QTest>

using namespace dynakv;
using cluster::Frame;
using cluster::MessageType;
using test::Cluster;
using test::HttpResult;

namespace {

constexpr quint8 kUnknownType = 200;
constexpr quint64 kUnknownKey = 250;

quint8 typeOf(MessageType type)
{
    return static_cast<quint8>(type);
}

bool is(const Frame &frame, MessageType type)
{
    return frame.type == typeOf(type);
}

/// Copies one CBOR value and adds unknown fields of every type to each map in it. Uses streams,
/// because QCborValue converts large unsigned numbers to doubles.
void addUnknownFields(QCborStreamReader &in, QCborStreamWriter &out)
{
    if (in.isUnsignedInteger()) {
        out.append(in.toUnsignedInteger());
        in.next();
    } else if (in.isNegativeInteger()) {
        out.append(in.toNegativeInteger());
        in.next();
    } else if (in.isByteArray()) {
        out.append(in.readByteArray().data);
        in.readByteArray(); // Moves the reader behind the string.
    } else if (in.isArray()) {
        out.startArray(in.length());
        in.enterContainer();
        while (in.hasNext())
            addUnknownFields(in, out);
        in.leaveContainer();
        out.endArray();
    } else if (in.isMap()) {
        out.startMap(in.length() + 2);
        out.append(kUnknownKey);
        out.startArray(4);
        out.append(-2);
        out.append(2.5);
        out.append(QLatin1String("text"));
        out.startMap(1);
        out.append(QCborSimpleType::Null);
        out.append(QByteArrayView("bytes").toByteArray());
        out.endMap();
        out.endArray();
        in.enterContainer();
        while (in.hasNext())
            addUnknownFields(in, out);
        in.leaveContainer();
        out.append(kUnknownKey + 1);
        out.append(true);
        out.endMap();
    } else {
        out.append(in.toSimpleType());
        in.next();
    }
}

QByteArray withUnknownFields(const QByteArray &body)
{
    QByteArray result;
    QCborStreamReader in(body);
    QCborStreamWriter out(&result);
    addUnknownFields(in, out);
    return result;
}

/// Replaces the protocol number in a Hello. Returns any other frame unchanged.
Frame withProtocol(const Frame &frame, quint16 protocol)
{
    if (!is(frame, MessageType::Hello))
        return frame;
    auto hello = std::get<core::Hello>(**cluster::decodeMessage(frame));
    hello.protocol = protocol;
    const QByteArray bytes = cluster::encodeMessage(hello);
    return {frame.type, frame.flags, bytes.sliced(cluster::kFrameHeadBytes)};
}

/// Changes a frame as a node of the next version might send it.
std::vector<Frame> asNextVersion(const Frame &frame)
{
    std::vector<Frame> frames{{frame.type, frame.flags, withUnknownFields(frame.body)}};
    // Add a frame of an unknown type. Its body is not CBOR, because no node may decode it. It comes
    // last, because the first frame must be the Hello.
    frames.push_back({kUnknownType, 0, "unknown content"});
    return frames;
}

} // namespace

/// Tests two real nodes. A relay between them changes their frames to those of other versions.
class TestProtocolVersions : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void additionsOfNextVersionAreIgnored();
    void otherProtocolIsRefusedAndBothNodesLogWhichIsOld();
    void unknownRequiredFrameClosesLink();
    void cleanup();

private:
    /// Starts two nodes. The second one joins the first through the relay.
    void start(test::FrameRelay::Rewrite rewrite);
    /// Returns whether both nodes have logged \a text.
    [[nodiscard]] bool bothNodesLogged(const QByteArray &text)
    {
        return m_cluster->node(0).log().contains(text) && m_cluster->node(1).log().contains(text);
    }

    std::unique_ptr<Cluster> m_cluster;
    std::unique_ptr<test::FrameRelay> m_relay;
};

void TestProtocolVersions::cleanup()
{
    m_cluster.reset();
    m_relay.reset();
}

void TestProtocolVersions::start(test::FrameRelay::Rewrite rewrite)
{
    m_cluster = std::make_unique<Cluster>(2);
    const base::Endpoint first = m_cluster->node(0).address();
    m_relay = std::make_unique<test::FrameRelay>(
        base::Endpoint{first.host, base::defaultClusterPort(first.port)}, std::move(rewrite));
    QVERIFY(m_cluster->node(0).start());
    QVERIFY(
        m_cluster->node(1).start({first.toString() + '/' + QByteArray::number(m_relay->port())}));
}

void TestProtocolVersions::additionsOfNextVersionAreIgnored()
{
    start(asNextVersion);
    QVERIFY(m_cluster->waitForAll());
    const test::RestProbe one = m_cluster->rest(0);
    const test::RestProbe other = m_cluster->rest(1);
    const QByteArray large = '"' + QByteArray(200'000, 'l') + '"';
    QCOMPARE(one.put("/key/small?w=all", R"({"value":1})").status, 200);
    QCOMPARE(other.put("/key/large?w=all", R"({"value":)" + large + '}').status, 200);
    QVERIFY(m_cluster->waitForValue("small", "1") && m_cluster->waitForValue("large", large));
    QCOMPARE(one.del("/key/small?w=all").status, 200);
    QVERIFY(m_cluster->waitForValue("small", {}));
    // For about half of these keys, the other node decides about the condition.
    for (int i = 0; i < 16; ++i) {
        const QByteArray target = "/key/made-" + QByteArray::number(i);
        const auto create = [&target](const test::RestProbe &rest) {
            return rest.begin("PUT", target, R"({"value":2})", "If-None-Match: *\r\n")
                .finish()
                .status;
        };
        QCOMPARE(create(one), 200);
        QCOMPARE(create(other), 412);
        QCOMPARE(other.get(target + "?r=all").status, 200);
    }
    const HttpResult copies = one.get("/v1/key-replicas/large");
    QCOMPARE(copies.status, 200);
    QVERIFY2(copies.body.contains(R"("equal":true)"), copies.body.constData());

    // All messages must have passed the relay, and the first link must still exist.
    for (const MessageType type :
         {MessageType::Heartbeat, MessageType::Gossip, MessageType::Push, MessageType::PushAck,
          MessageType::RootsRequest, MessageType::ClockReply, MessageType::PrepareReply,
          MessageType::ForwardedWrite, MessageType::ForwardedOutcome})
        QVERIFY2(m_relay->seen(typeOf(type)) > 0, QByteArray::number(typeOf(type)).constData());
    QCOMPARE(m_relay->seen(typeOf(MessageType::Hello)),
             4); // The first link only names the cluster.
    QCOMPARE(m_relay->endedLinks(), 1);
    for (int i = 0; i < 2; ++i)
        QVERIFY2(!m_cluster->node(i).log().contains("warning"),
                 m_cluster->node(i).log().constData());
}

void TestProtocolVersions::otherProtocolIsRefusedAndBothNodesLogWhichIsOld()
{
    start([](const Frame &frame) { return std::vector<Frame>{withProtocol(frame, 2)}; });
    const QByteArray text = "the versions of the cluster protocol differ: node ";
    QVERIFY(test::waitUntil(
        [&] { return bothNodesLogged(text) && bothNodesLogged("speaks 2; upgrade node "); },
        30'000));
    // The refused node must answer 503.
    QVERIFY(m_cluster->waitForMembers({0}));
    QCOMPARE(m_cluster->rest(1).get("/readyz").status, 503);
    QCOMPARE(m_cluster->rest(1).put("/key/k", R"({"value":1})").status, 503);
    QVERIFY(m_cluster->rest(0).putValue("k", "1"));
}

void TestProtocolVersions::unknownRequiredFrameClosesLink()
{
    start([isSent = false](const Frame &frame) mutable {
        std::vector<Frame> frames{frame};
        if (is(frame, MessageType::PushAck) && !std::exchange(isSent, true))
            frames.push_back({kUnknownType, cluster::kMustUnderstand, "unknown content"});
        return frames;
    });
    QVERIFY(m_cluster->waitForAll());
    QCOMPARE(m_cluster->rest(0).put("/key/k?w=all", R"({"value":1})").status, 200);
    QVERIFY(test::waitUntil([this] { return m_relay->endedLinks() > 0; }, 30'000));
    const QByteArray text = "does not know the required frame type";
    QTRY_VERIFY_WITH_TIMEOUT(
        m_cluster->node(0).log().contains(text) || m_cluster->node(1).log().contains(text), 30'000);
    // The nodes must connect again.
    QVERIFY(test::waitUntil(
        [this] {
            return m_cluster->rest(1).put("/key/k?w=all&timeout=500", R"({"value":2})").status ==
                   200;
        },
        30'000));
}

QTEST_GUILESS_MAIN(TestProtocolVersions)
#include "tst_protocol_versions.moc"
