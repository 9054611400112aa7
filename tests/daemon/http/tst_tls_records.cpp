// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/tls_session.h"
#include "shared/net/native_socket.h"
#include "tests/daemon/rest/raw_client.h"
#include "tests/daemon/rest/server_fixture.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

#include <openssl/ssl.h>

using namespace dynakv;
using namespace dynakv::test;

namespace {

/// A client whose encrypted bytes the test can change before they are sent.
class RecordClient
{
public:
    /// \a groups are the key exchanges that the client offers. Empty: the usual ones.
    explicit RecordClient(quint16 port, const QByteArray &groups = {})
        : m_context(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free)
        , m_tls(SSL_new(m_context.get()), &SSL_free)
    {
        if (!groups.isEmpty())
            SSL_set1_groups_list(m_tls.get(), groups.constData());
        SSL_set_bio(m_tls.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        m_socket.connectToHost(QHostAddress::LocalHost, port);
        m_socket.waitForConnected(5000);
    }

    /// Returns the first message of the TLS handshake.
    QByteArray hello()
    {
        SSL_connect(m_tls.get());
        return takeEncrypted();
    }
    bool connect()
    {
        while (SSL_connect(m_tls.get()) != 1) {
            send(takeEncrypted());
            if (!receiveEncrypted())
                return false;
        }
        send(takeEncrypted());
        return true;
    }
    QByteArray encrypt(const QByteArray &text)
    {
        SSL_write(m_tls.get(), text.constData(), static_cast<int>(text.size()));
        return takeEncrypted();
    }
    /// Makes the first message larger by about \a bytes.
    void padHello(int bytes)
    {
        const QByteArray names = QByteArray("\x03xyz").repeated(bytes / 4);
        SSL_set_alpn_protos(m_tls.get(), reinterpret_cast<const unsigned char *>(names.constData()),
                            static_cast<unsigned>(names.size()));
    }
    void useTls12()
    {
        SSL_set_max_proto_version(m_tls.get(), TLS1_2_VERSION);
        SSL_set_options(m_tls.get(), SSL_OP_NO_TICKET); // OpenSSL would leak it in renegotiate().
    }
    /// Returns the first message of a new handshake.
    QByteArray renegotiate(int paddingBytes)
    {
        // A second hello has no names of protocols, but it can have a ticket.
        QByteArray ticket(paddingBytes, 'x');
        SSL_set_session_ticket_ext(m_tls.get(), ticket.data(), paddingBytes);
        SSL_clear_options(m_tls.get(), SSL_OP_NO_TICKET);
        SSL_renegotiate(m_tls.get());
        SSL_do_handshake(m_tls.get());
        return takeEncrypted();
    }
    void updateKeys(int times)
    {
        for (; times > 0; --times) {
            SSL_key_update(m_tls.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
            SSL_do_handshake(m_tls.get());
        }
        send(takeEncrypted());
    }
    void send(const QByteArray &bytes)
    {
        m_socket.write(bytes);
        m_socket.flush();
    }
    /// Returns the first bytes of the next response.
    QByteArray receive()
    {
        QByteArray text(4096, '\0');
        int bytes = 0;
        while ((bytes = SSL_read(m_tls.get(), text.data(), static_cast<int>(text.size()))) <= 0) {
            if (!receiveEncrypted())
                return {};
        }
        return text.first(bytes);
    }
    bool isClosedByServer()
    {
        while (m_socket.waitForReadyRead(5000))
            m_socket.readAll();
        return m_socket.state() == QAbstractSocket::UnconnectedState;
    }
    void closeWriting() { net::closeWriting(m_socket.socketDescriptor()); }
    void close() { m_socket.disconnectFromHost(); }

private:
    bool receiveEncrypted()
    {
        if (m_socket.bytesAvailable() == 0 && !m_socket.waitForReadyRead(5000))
            return false;
        const QByteArray bytes = m_socket.readAll();
        BIO_write(SSL_get_rbio(m_tls.get()), bytes.constData(), static_cast<int>(bytes.size()));
        return true;
    }
    QByteArray takeEncrypted()
    {
        BIO *const written = SSL_get_wbio(m_tls.get());
        QByteArray bytes(static_cast<qsizetype>(BIO_ctrl_pending(written)), '\0');
        if (!bytes.isEmpty())
            BIO_read(written, bytes.data(), static_cast<int>(bytes.size()));
        return bytes;
    }

    std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> m_context;
    std::unique_ptr<SSL, decltype(&SSL_free)> m_tls;
    QTcpSocket m_socket;
};

} // namespace

/// Tests an attacker between client and node who changes, repeats or cuts the encrypted data.
class TestTlsRecords : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void repeatedRequestIsNotServed();
    void changedRequestIsNotServed();
    void cutRequestIsNotServed();
    void halfOpenHandshakeIsCut();
    void endlessKeyUpdatesAreCut();
    void largeHandshakeIsCut();
    void announcedLargeHelloIsCut_data();
    void announcedLargeHelloIsCut();
    void unfinishedRenegotiationIsCut();
    void waitingHandshakesCostNoKeptConnection();
    void oldHelloIsAnsweredOnlyIfClientWaits();
    void onlyFastKeyExchangesAreAccepted_data();
    void onlyFastKeyExchangesAreAccepted();
};

void TestTlsRecords::repeatedRequestIsNotServed()
{
    ServerFixture fixture(encrypted({}));
    RecordClient client(fixture.server.port());
    QVERIFY(client.connect());
    const QByteArray request = client.encrypt(putRequest("/key/a", R"({"value":1})"));
    client.send(request);
    QVERIFY(client.receive().startsWith("HTTP/1.1 200 "));
    client.send(request);
    QVERIFY(client.isClosedByServer());
    QCOMPARE(fixture.coordinator.submittedCount(), 1);
}

void TestTlsRecords::changedRequestIsNotServed()
{
    ServerFixture fixture(encrypted({}));
    RecordClient client(fixture.server.port());
    QVERIFY(client.connect());
    QByteArray request = client.encrypt(putRequest("/key/a", R"({"value":1})"));
    request[request.size() / 2] = static_cast<char>(request[request.size() / 2] ^ 1);
    client.send(request);
    QVERIFY(client.isClosedByServer());
    QCOMPARE(fixture.coordinator.submittedCount(), 0);
}

void TestTlsRecords::cutRequestIsNotServed()
{
    ServerFixture fixture(encrypted({}));
    RecordClient client(fixture.server.port());
    QVERIFY(client.connect());
    const QByteArray body = R"({"value":1})";
    const QByteArray request = putRequest("/key/a", body);
    // Send the head, but only a part of the record with the body.
    client.send(client.encrypt(request.chopped(body.size())));
    client.send(client.encrypt(body).chopped(1));
    client.close();
    QVERIFY(client.isClosedByServer());
    QCOMPARE(fixture.coordinator.submittedCount(), 0);
}

void TestTlsRecords::halfOpenHandshakeIsCut()
{
    ServerFixture fixture(encrypted(withServer([](auto &server) { server.headTimeoutMs = 100; })));
    RecordClient silent(fixture.server.port());
    RecordClient half(fixture.server.port());
    const QByteArray hello = half.hello();
    half.send(hello.first(hello.size() / 2));
    RecordClient waiting(fixture.server.port());
    waiting.send(waiting.hello()); // Never continues the handshake.
    QVERIFY(silent.isClosedByServer());
    QVERIFY(half.isClosedByServer());
    QVERIFY(waiting.isClosedByServer());
}

void TestTlsRecords::endlessKeyUpdatesAreCut()
{
    const ServerFixture fixture(encrypted({}));
    RecordClient client(fixture.server.port());
    QVERIFY(client.connect());
    client.updateKeys(3);
    client.send(client.encrypt(getRequest("/livez")));
    QVERIFY(client.receive().startsWith("HTTP/1.1 200"));
    client.updateKeys(2000);
    client.send(client.encrypt(getRequest("/livez")));
    QCOMPARE(client.receive(), "");
    QVERIFY(client.isClosedByServer());
}

void TestTlsRecords::largeHandshakeIsCut()
{
    const ServerFixture fixture(encrypted({}));
    RecordClient usual(fixture.server.port());
    usual.padHello(6000);
    QVERIFY(usual.connect());
    usual.send(
        usual.encrypt(putRequest("/key/a", "{\"value\":\"" + QByteArray(9000, 'v') + "\"}")));
    QVERIFY(usual.receive().startsWith("HTTP/1.1 200"));
    RecordClient large(fixture.server.port());
    large.padHello(12'000);
    QVERIFY(!large.connect());
}

void TestTlsRecords::announcedLargeHelloIsCut_data()
{
    QTest::addColumn<QByteArray>("groups"); // Of a first hello. Empty: there is none.
    QTest::addColumn<QByteArray>("hex");
    const QByteArray whole = "1603030006 0101ffb8 0303";
    QTest::newRow("one record") << QByteArray() << whole;
    QTest::newRow("in pieces") << QByteArray()
                               << QByteArray("1603030002 0101 1603030001 ff 1603030001 b8");
    QTest::newRow("second hello") << QByteArray("ffdhe2048:P-256") << "1403030001 01" + whole;
}

/// OpenSSL would allocate the announced 128 KiB, and wait for them.
void TestTlsRecords::announcedLargeHelloIsCut()
{
    QFETCH(const QByteArray, groups);
    QFETCH(const QByteArray, hex);
    const ServerFixture fixture(
        encrypted(withServer([](auto &server) { server.headTimeoutMs = 600'000; })));
    RecordClient usual(fixture.server.port(), groups);
    QVERIFY(usual.connect());
    RecordClient intruder(fixture.server.port(), groups);
    intruder.send((groups.isEmpty() ? QByteArray() : intruder.hello()) + QByteArray::fromHex(hex));
    QVERIFY(intruder.isClosedByServer());
}

void TestTlsRecords::unfinishedRenegotiationIsCut()
{
    const ServerFixture fixture(
        encrypted(withServer([](auto &server) { server.headTimeoutMs = 600'000; })));
    RecordClient intruder(fixture.server.port());
    intruder.useTls12();
    QVERIFY(intruder.connect());
    const QByteArray hello = intruder.renegotiate(40'000);
    QVERIFY(hello.size() > 40'000);
    intruder.send(hello.first(20'000));
    QVERIFY(intruder.isClosedByServer());
}

/// Unauthenticated clients send handshakes faster than the node computes them, so all places are in
/// use.
void TestTlsRecords::waitingHandshakesCostNoKeptConnection()
{
    auto config = encrypted(withServer([](auto &server) {
        server.connectionsMax = 32;
        server.lingerMs = 20; // So the worker looks at its connections often.
    }));
    config.threads = 1;
    const ServerFixture fixture(config);
    RecordClient kept(fixture.server.port());
    QVERIFY(kept.connect());
    kept.send(kept.encrypt(getRequest("/livez")));
    QVERIFY(kept.receive().startsWith("HTTP/1.1 200"));
    const QByteArray hello = RecordClient(fixture.server.port(), "P-384").hello();
    for (int i = 0; i < 150; ++i) { // The backlog of macOS holds 128.
        QTcpSocket intruder;
        intruder.connectToHost(QHostAddress::LocalHost, fixture.server.port());
        QVERIFY(intruder.waitForConnected(30'000));
        intruder.write(hello);
        intruder.flush();
    }
    for (int i = 0; i < 100; ++i) {
        kept.send(kept.encrypt(getRequest("/livez")));
        QVERIFY(kept.receive().startsWith("HTTP/1.1 200"));
    }
}

void TestTlsRecords::oldHelloIsAnsweredOnlyIfClientWaits()
{
#ifdef Q_OS_LINUX
    QTcpServer server;
    QVERIFY(server.listen(QHostAddress::LocalHost));
    for (const bool hasLeft : {false, true}) {
        RecordClient client(server.serverPort());
        client.send(client.hello());
        if (hasLeft)
            client.closeWriting();
        QVERIFY(server.waitForNewConnection(30'000));
        const qintptr descriptor = server.nextPendingConnection()->socketDescriptor();
        QTest::qSleep(1000); // Without an event loop, Qt does not read the hello.
        server::TlsSession session(encrypted({}).server.tls->context(), descriptor);
        char byte = 0;
        QCOMPARE(session.receive(&byte, 1).outcome == net::Outcome::Failed, hasLeft);
        const bool isHelloUnread = net::receive(descriptor, &byte, 1).bytes == 1;
        QCOMPARE(isHelloUnread, hasLeft);
    }
#else
    QSKIP("only Linux tells how long a hello has waited");
#endif
}

void TestTlsRecords::onlyFastKeyExchangesAreAccepted_data()
{
    QTest::addColumn<bool>("isAccepted");
    for (const char *const fast : {"X25519", "P-256", "P-384"})
        QTest::newRow(fast) << true;
    for (const char *const slow : {"ffdhe2048", "ffdhe8192", "P-521", "X448"})
        QTest::newRow(slow) << false;
}

void TestTlsRecords::onlyFastKeyExchangesAreAccepted()
{
    QFETCH(const bool, isAccepted);
    const ServerFixture fixture(encrypted({}));
    QCOMPARE(RecordClient(fixture.server.port(), QTest::currentDataTag()).connect(), isAccepted);
}

QTEST_GUILESS_MAIN(TestTlsRecords)
#include "tst_tls_records.moc"
