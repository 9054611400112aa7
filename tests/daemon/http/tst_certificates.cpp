// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/server_fixture.h"

#include <QElapsedTimer>
#include <QFile>
#include <QFileInfo>
#include <QSslCertificate>
#include <QSslSocket>
#include <QTemporaryDir>
#include <QTest>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <mutex>

#ifdef Q_OS_LINUX
#include <atomic>
#include <csignal>
#include <fcntl.h>
#endif

using namespace dynakv;
using namespace dynakv::test;

namespace {

constexpr char kHost[] = "db.example.org";

QString pathIn(const QTemporaryDir &directory, const char *name)
{
    return directory.filePath(QLatin1String(name));
}

/// Replaces a file by one with another modification time. The server never sees half of it.
void save(const QString &path, const QByteArray &text, QFileDevice::Permissions others = {})
{
    static int seconds = 0;
    QFile file(path + QStringLiteral(".new"));
    QVERIFY(file.open(QIODevice::WriteOnly));
    QCOMPARE(file.write(text), text.size());
    file.close();
    QVERIFY(file.open(QIODevice::ReadWrite));
    QVERIFY(file.setFileTime(QDateTime::fromSecsSinceEpoch(1'700'000'000 + ++seconds),
                             QFileDevice::FileModificationTime));
    QVERIFY(file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner | others));
    file.close();
    QVERIFY(!QFile::exists(path) || QFile::remove(path));
    QVERIFY(file.rename(path));
}

std::mutex logMutex;
QString logText;

/// Returns whether a line with \a text was logged since the test began.
bool isLogged(const char *text)
{
    const std::scoped_lock lock(logMutex);
    return logText.contains(QLatin1String(text));
}

#ifdef Q_OS_LINUX
/// Whether a thread waits for a file with a lease.
std::atomic<bool> isHanging = false;
#endif

security::Identity newIdentity()
{
    return security::Authority(security::ClusterSecret::generate())
        .issue({kHost}, QDateTime::currentSecsSinceEpoch());
}

QByteArray newRsaKey()
{
    const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY *)> key(EVP_RSA_gen(2048), &EVP_PKEY_free);
    const std::unique_ptr<BIO, int (*)(BIO *)> text(BIO_new(BIO_s_mem()), &BIO_free);
    PEM_write_bio_PrivateKey(text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    char *data = nullptr;
    const long size = BIO_get_mem_data(text.get(), &data);
    return {data, static_cast<qsizetype>(size)};
}

QSslCertificate certificateIn(const QByteArray &pem)
{
    return QSslCertificate::fromData(pem).value(0);
}

/// Returns the certificate that a client gets for the host \a name. If \a name is empty, the client
/// sends no host name.
QSslCertificate shownTo(const char *name, quint16 port)
{
    QSslSocket socket;
    socket.setPeerVerifyMode(QSslSocket::VerifyNone);
    socket.connectToHostEncrypted(QStringLiteral("127.0.0.1"), port, QString::fromLatin1(name));
    return socket.waitForEncrypted(5000) ? socket.peerCertificate() : QSslCertificate();
}

} // namespace

/// Tests a node whose operator has provided a certificate.
class TestCertificates : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void newAddressNeedsNewCertificate();
    void init();
    void hostNameSelectsCertificate();
    void changedFilesAreReloaded();
    void expiredCertificateDoesNotReplaceValidOne();
    void keyIsReloadedOnceItIsPrivate();
    void hangingDiskDoesNotStopNewClients_data();
    void hangingDiskDoesNotStopNewClients();
    void unusableFilesAreRefused();
    void logWarnsBeforeCertificateExpires();

private:
    [[nodiscard]] std::shared_ptr<server::CertificateFiles> files() const
    {
        return std::make_shared<server::CertificateFiles>(pathIn(m_directory, "cert.pem"),
                                                          pathIn(m_directory, "key.pem"), 10);
    }

    QTemporaryDir m_directory;
    security::Identity m_identity = {};
};

/// Clients that check the address would refuse the old one.
void TestCertificates::newAddressNeedsNewCertificate()
{
    std::vector<QByteArray> names{"10.0.0.1"};
    qint64 now = 1'700'000'000;
    server::TlsIdentity identity(
        security::ClusterSecret::generate(), [&names] { return names; }, [&now] { return now; });
    const server::TlsContext first = identity.context();
    now += 60;
    QVERIFY(identity.context() == first);
    names = {"10.0.0.2"};
    now += 60;
    QVERIFY(identity.context() != first);
}

void TestCertificates::init()
{
    m_identity = newIdentity();
    save(pathIn(m_directory, "cert.pem"), m_identity.certificate);
    save(pathIn(m_directory, "key.pem"), m_identity.key);
    qInstallMessageHandler([](QtMsgType, const QMessageLogContext &, const QString &text) {
        const std::scoped_lock lock(logMutex);
        logText += text + QLatin1Char('\n');
    });
    const std::scoped_lock lock(logMutex);
    logText.clear();
}

void TestCertificates::hostNameSelectsCertificate()
{
    const auto own = files();
    QVERIFY(own->open());
    const ServerFixture fixture(encrypted({}, own));
    const quint16 port = fixture.server.port();
    QCOMPARE(shownTo(kHost, port), certificateIn(m_identity.certificate));
    const QSslCertificate derived = shownTo(security::kNodeName, port);
    QVERIFY(!derived.isNull());
    QVERIFY(derived != certificateIn(m_identity.certificate));
    QCOMPARE(shownTo("", port), derived);
}

void TestCertificates::changedFilesAreReloaded()
{
    const auto own = files();
    QVERIFY(own->open());
    const ServerFixture fixture(encrypted({}, own));
    const quint16 port = fixture.server.port();
    const security::Identity next = newIdentity();
    // Until both files are replaced, the key does not match the certificate.
    save(pathIn(m_directory, "cert.pem"), next.certificate);
    QTRY_VERIFY(isLogged("keeps the previous"));
    QCOMPARE(shownTo(kHost, port), certificateIn(m_identity.certificate));
    save(pathIn(m_directory, "key.pem"), next.key);
    QTRY_COMPARE(shownTo(kHost, port), certificateIn(next.certificate));
}

void TestCertificates::expiredCertificateDoesNotReplaceValidOne()
{
    const auto own = files();
    QVERIFY(own->open());
    const ServerFixture fixture(encrypted({}, own));
    const security::Identity old =
        security::Authority(security::ClusterSecret::generate()).issue({kHost}, 1'000'000'000);
    save(pathIn(m_directory, "key.pem"), old.key);
    save(pathIn(m_directory, "cert.pem"), old.certificate);
    QTRY_VERIFY(isLogged("has expired"));
    QCOMPARE(shownTo(kHost, fixture.server.port()), certificateIn(m_identity.certificate));
}

void TestCertificates::keyIsReloadedOnceItIsPrivate()
{
#ifdef Q_OS_WIN
    QSKIP("Windows has other permissions, which are not checked");
#else
    const auto own = files();
    QVERIFY(own->open());
    const ServerFixture fixture(encrypted({}, own));
    const security::Identity next = newIdentity();
    save(pathIn(m_directory, "cert.pem"), next.certificate);
    const QString key = pathIn(m_directory, "key.pem");
    save(key, next.key, QFileDevice::ReadOther);
    QFile file(key);
    QTRY_VERIFY(isLogged("chmod o="));
    QCOMPARE(shownTo(kHost, fixture.server.port()), certificateIn(m_identity.certificate));
    // Some file systems store times in steps of milliseconds, so repeat until the time changes.
    const QDateTime before = QFileInfo(key).metadataChangeTime();
    QTRY_VERIFY(file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner) &&
                QFileInfo(key).metadataChangeTime() != before);
    QTRY_COMPARE(shownTo(kHost, fixture.server.port()), certificateIn(next.certificate));
#endif
}

void TestCertificates::hangingDiskDoesNotStopNewClients_data()
{
    QTest::addColumn<bool>("nodeStops");
    QTest::newRow("the disk comes back") << false;
    QTest::newRow("the node stops meanwhile") << true;
}

/// Simulates a network disk that hangs: a lease on the file blocks every thread that opens it.
void TestCertificates::hangingDiskDoesNotStopNewClients()
{
#ifndef Q_OS_LINUX
    QSKIP("only Linux has file leases");
#else
    QFETCH(const bool, nodeStops);
    auto own = files();
    QVERIFY(own->open());
    auto fixture = std::make_unique<ServerFixture>(encrypted({}, own));
    const quint16 port = fixture->server.port();
    const security::Identity next = newIdentity();
    // The system sends this signal when another thread opens the file.
    isHanging = false;
    std::signal(SIGIO, [](int) { isHanging = true; });
    const QString path = pathIn(m_directory, "cert.pem");
    save(path + QStringLiteral(".next"), next.certificate);
    QFile hanging(path + QStringLiteral(".next"));
    QVERIFY(hanging.open(QIODevice::ReadOnly));
    if (::fcntl(hanging.handle(), F_SETLEASE, F_WRLCK) != 0)
        QSKIP("this file system has no leases");
    save(pathIn(m_directory, "key.pem"), next.key);
    QCOMPARE(std::rename(qPrintable(hanging.fileName()), qPrintable(path)), 0);
    QTRY_VERIFY(isHanging);
    QElapsedTimer timer;
    timer.start();
    QVERIFY(own->context() != nullptr);
    // The system ends a lease after 45 seconds.
    QVERIFY2(timer.elapsed() < 30'000, "an HTTP thread waited for the disk");
    QCOMPARE(shownTo(kHost, port), certificateIn(m_identity.certificate));
    if (nodeStops) {
        fixture.reset();
        own.reset();
    }
    QCOMPARE(::fcntl(hanging.handle(), F_SETLEASE, F_UNLCK), 0);
    QTRY_VERIFY(isLogged("uses the new certificate"));
    if (!nodeStops)
        QTRY_COMPARE(shownTo(kHost, port), certificateIn(next.certificate));
#endif
}

void TestCertificates::unusableFilesAreRefused()
{
    const auto reason = [this] {
        const auto opened = files()->open();
        return opened ? QByteArray("none") : opened.error().message;
    };
    QCOMPARE(reason(), "none");
    save(pathIn(m_directory, "key.pem"), newIdentity().key);
    QVERIFY2(reason().contains("does not belong"), reason().constData());
    save(pathIn(m_directory, "key.pem"), newRsaKey()); // A key of another type.
    QVERIFY2(reason().contains("does not belong"), reason().constData());
    save(pathIn(m_directory, "key.pem"), "no key");
    QVERIFY2(reason().contains("no private key"), reason().constData());
    save(pathIn(m_directory, "key.pem"), m_identity.key);
    save(pathIn(m_directory, "cert.pem"), "no certificate");
    QVERIFY2(reason().contains("no valid certificate"), reason().constData());
    QByteArray damaged = m_identity.certificate;
    save(pathIn(m_directory, "cert.pem"),
         m_identity.certificate + damaged.replace("BEGIN CERTIFICATE-----\n", // The second one.
                                                  "BEGIN CERTIFICATE-----\n!!!!"));
    QVERIFY2(reason().contains("no valid certificate"), reason().constData());
    QVERIFY(QFile::remove(pathIn(m_directory, "cert.pem")));
    QVERIFY2(reason().contains("cannot be read"), reason().constData());
}

void TestCertificates::logWarnsBeforeCertificateExpires()
{
    const auto own = files();
    QVERIFY(own->open());
    QVERIFY(!isLogged("expires"));
    constexpr qint64 ageSeconds = 85 * 86'400 + 3600; // Of 90 days.
    const security::Identity old =
        security::Authority(security::ClusterSecret::generate())
            .issue({kHost}, QDateTime::currentSecsSinceEpoch() - ageSeconds);
    save(pathIn(m_directory, "key.pem"), old.key);
    save(pathIn(m_directory, "cert.pem"), old.certificate);
    QTRY_VERIFY(isLogged("cert.pem expires within 5 days"));
    QCOMPARE(own->expiryWarning(), "expires within 5 days; renew it");
}

QTEST_GUILESS_MAIN(TestCertificates)
#include "tst_certificates.moc"
