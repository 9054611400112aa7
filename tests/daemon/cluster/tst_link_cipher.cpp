// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/link_cipher.h"
#include "shared/security/authority.h"

#include <QTest>

#include <openssl/pem.h>
#include <openssl/ssl.h>

using namespace dynakv;
using cluster::LinkCipher;

namespace {

const QByteArray kKey(cluster::kLinkKeyBytes, 'k');
const QByteArray kOtherKey(cluster::kLinkKeyBytes, 'o');

/// Both sides of a link, with a wire that the test can change.
struct Ends
{
    explicit Ends(const QByteArrayList &acceptorKeys = {kKey})
        : dialer({kKey}, true)
        , acceptor(acceptorKeys, false)
    {
    }

    /// Passes the messages of the handshake from one side to the other. Returns the first error.
    base::Result<void> connect()
    {
        for (QByteArray bytes = dialer.takeHandshake(); !bytes.isEmpty();) {
            if (const auto read = acceptor.decrypt(bytes); !read)
                return read.error();
            bytes = acceptor.takeHandshake();
            if (const auto read = dialer.decrypt(bytes); !read)
                return read.error();
            bytes = dialer.takeHandshake();
        }
        return {};
    }

    LinkCipher dialer;
    LinkCipher acceptor;
};

} // namespace

class TestLinkCipher : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void bothSidesUnderstandEachOther();
    void bytesArriveInPiecesOfAnySize();
    void keysAreReplaced();
    void nothingReadableIsSent();
    void otherKeyIsRefused();
    void largeHandshakeIsRefused();
    void secondKeyIsAccepted();
    void changedBytesAreNoticed();
    void repeatedAndMissingBytesAreNoticed();
    void earlierLinkCannotBeReplayed();
    void certificateIsNoReplacement();
};

void TestLinkCipher::bothSidesUnderstandEachOther()
{
    Ends ends;
    QVERIFY(!ends.dialer.isReady());
    QVERIFY(ends.connect());
    QVERIFY(ends.dialer.isReady() && ends.acceptor.isReady());
    const QByteArray large(1'000'000, 'x');
    QCOMPARE(*ends.acceptor.decrypt(ends.dialer.encrypt("to the acceptor")),
             QByteArray("to the acceptor"));
    QCOMPARE(*ends.dialer.decrypt(ends.acceptor.encrypt(large)), large);
}

void TestLinkCipher::bytesArriveInPiecesOfAnySize()
{
    Ends ends;
    QVERIFY(ends.connect());
    const QByteArray sent(50'000, 's');
    const QByteArray wire = ends.dialer.encrypt(sent);
    QByteArray received;
    for (qsizetype at = 0; at < wire.size(); at += 7) {
        const auto plain = ends.acceptor.decrypt(wire.mid(at, 7));
        QVERIFY(plain);
        received += *plain;
    }
    QCOMPARE(received, sent);
}

void TestLinkCipher::keysAreReplaced()
{
    Ends ends;
    QVERIFY(ends.connect());
    const QByteArray sent(16 << 20, 's');
    qint64 received = 0;
    const int times = 20; // 320 MiB; the key changes after 256.
    for (int i = 0; i < times; ++i) {
        const auto plain = ends.acceptor.decrypt(ends.dialer.encrypt(sent));
        QVERIFY(plain);
        received += plain->size();
    }
    QCOMPARE(received, times * sent.size());
    QCOMPARE(*ends.dialer.decrypt(ends.acceptor.encrypt("back")), QByteArray("back"));
}

void TestLinkCipher::nothingReadableIsSent()
{
    Ends ends;
    QVERIFY(ends.connect());
    QVERIFY(!ends.dialer.encrypt("a secret value").contains("secret"));
}

void TestLinkCipher::otherKeyIsRefused()
{
    Ends ends({kOtherKey});
    const auto connected = ends.connect();
    QVERIFY(!connected);
    QCOMPARE(connected.error().code, base::ErrorCode::Denied);
    QVERIFY(!ends.dialer.isReady() && !ends.acceptor.isReady());
    // The other side must report it too.
    const auto told = ends.dialer.decrypt(ends.acceptor.takeHandshake());
    QVERIFY(!told && told.error().message.contains("another cluster secret"));
}

void TestLinkCipher::largeHandshakeIsRefused()
{
    Ends ends;
    // The head of a record of 16 KiB, and that of a ClientHello of 64 KiB.
    QVERIFY(ends.acceptor.decrypt(QByteArray::fromHex("1603014000 01010000")));
    QVERIFY(ends.acceptor.decrypt(QByteArray(6000, 'x')));
    QVERIFY(!ends.acceptor.decrypt(QByteArray(6000, 'x')));
}

void TestLinkCipher::secondKeyIsAccepted()
{
    Ends ends({kOtherKey, kKey});
    QVERIFY(ends.connect());
    const auto plain = ends.acceptor.decrypt(ends.dialer.encrypt("text"));
    QVERIFY(plain && *plain == "text");
}

void TestLinkCipher::changedBytesAreNoticed()
{
    Ends probe;
    QVERIFY(probe.connect());
    const qsizetype size = probe.dialer.encrypt("frame").size();
    for (qsizetype at = 0; at < size; ++at) {
        Ends ends;
        QVERIFY(ends.connect());
        QByteArray wire = ends.dialer.encrypt("frame");
        wire[at] = static_cast<char>(wire[at] ^ 1);
        // A larger length waits for more bytes. Then the next record does not fit.
        auto plain = ends.acceptor.decrypt(wire);
        for (int i = 0; i < 20 && plain; ++i) {
            QVERIFY(plain->isEmpty());
            plain = ends.acceptor.decrypt(ends.dialer.encrypt(QByteArray(1000, 'x')));
        }
        QVERIFY2(!plain, QByteArray::number(at).constData());
        QCOMPARE(plain.error().code, base::ErrorCode::Corrupt);
    }
}

void TestLinkCipher::repeatedAndMissingBytesAreNoticed()
{
    for (const bool isRepeated : {true, false}) {
        Ends ends;
        QVERIFY(ends.connect());
        const QByteArray first = ends.dialer.encrypt("first");
        const QByteArray second = ends.dialer.encrypt("second");
        if (isRepeated)
            QVERIFY(ends.acceptor.decrypt(first));
        QVERIFY(!ends.acceptor.decrypt(isRepeated ? first : second));
    }
}

void TestLinkCipher::earlierLinkCannotBeReplayed()
{
    Ends recorded;
    const QByteArray hello = recorded.dialer.takeHandshake();
    QVERIFY(recorded.acceptor.decrypt(hello));
    QVERIFY(recorded.dialer.decrypt(recorded.acceptor.takeHandshake()));
    const QByteArray rest = recorded.dialer.takeHandshake() + recorded.dialer.encrypt("frame");

    LinkCipher acceptor({kKey}, false);
    QVERIFY(acceptor.decrypt(hello));
    QVERIFY(!acceptor.decrypt(rest));
    QVERIFY(!acceptor.isReady());
}

/// Plays a server with a certificate of the cluster's authority, but without the key.
void TestLinkCipher::certificateIsNoReplacement()
{
    const security::Identity identity = security::Authority(security::ClusterSecret::generate())
                                            .issue({"127.0.0.1"}, 1'800'000'000);
    const auto bufferOf = [](const QByteArray &text) {
        return BIO_new_mem_buf(text.constData(), static_cast<int>(text.size()));
    };
    SSL_CTX *const context = SSL_CTX_new(TLS_server_method());
    BIO *const certificateText = bufferOf(identity.certificate);
    BIO *const keyText = bufferOf(identity.key);
    X509 *const certificate = PEM_read_bio_X509(certificateText, nullptr, nullptr, nullptr);
    EVP_PKEY *const key = PEM_read_bio_PrivateKey(keyText, nullptr, nullptr, nullptr);
    QCOMPARE(SSL_CTX_use_certificate(context, certificate), 1);
    QCOMPARE(SSL_CTX_use_PrivateKey(context, key), 1);
    SSL *const server = SSL_new(context);
    SSL_set_bio(server, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_accept_state(server);

    LinkCipher dialer({kKey}, true);
    const QByteArray hello = dialer.takeHandshake();
    BIO_write(SSL_get_rbio(server), hello.constData(), static_cast<int>(hello.size()));
    SSL_do_handshake(server);
    QByteArray answer(static_cast<qsizetype>(BIO_ctrl_pending(SSL_get_wbio(server))), '\0');
    QVERIFY(answer.size() > 500); // It has sent its certificate.
    BIO_read(SSL_get_wbio(server), answer.data(), static_cast<int>(answer.size()));
    const auto read = dialer.decrypt(answer);
    QVERIFY(!read && read.error().code == base::ErrorCode::Denied);
    QVERIFY(!dialer.isReady());

    SSL_free(server);
    SSL_CTX_free(context);
    X509_free(certificate);
    EVP_PKEY_free(key);
    BIO_free(certificateText);
    BIO_free(keyText);
}

QTEST_APPLESS_MAIN(TestLinkCipher)
#include "tst_link_cipher.moc"
