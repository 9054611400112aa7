// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/security/authority.h"

#include <QDateTime>
#include <QFile>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using security::Authority;
using security::ClusterSecret;

/// Checks the certificates with the program `openssl`.
class TestAuthority : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void initTestCase();
    void anyNodeTrustsTheOthers();
    void otherClustersAreNotTrusted();
    void certificateNamesItsServer();
    void certificateExpires();

private:
    QString save(const char *name, const QByteArray &text) const
    {
        QFile file(m_directory.filePath(QLatin1String(name)));
        if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size())
            qFatal("cannot write a file");
        return file.fileName();
    }
    static QByteArray openssl(const QStringList &arguments)
    {
        QProcess program;
        program.setProcessChannelMode(QProcess::MergedChannels);
        program.start(QStringLiteral("openssl"), arguments);
        program.waitForFinished();
        return program.readAll().replace("\r\n", "\n");
    }
    /// Verifies that \a authority has signed \a certificate. \a unixSeconds is the time of the
    /// check.
    QByteArray verify(const QByteArray &authority, const QByteArray &certificate,
                      qint64 unixSeconds = kNow)
    {
        return openssl({QStringLiteral("verify"), QStringLiteral("-x509_strict"),
                        QStringLiteral("-attime"), QString::number(unixSeconds),
                        QStringLiteral("-CAfile"), save("ca.pem", authority),
                        save("node.pem", certificate)});
    }

    static constexpr qint64 kNow = 1'800'000'000;
    const ClusterSecret m_secret = ClusterSecret::generate();
    QTemporaryDir m_directory;
};

void TestAuthority::initTestCase()
{
    if (!openssl({QStringLiteral("version")}).startsWith("OpenSSL"))
        QSKIP("needs the program openssl");
}

void TestAuthority::anyNodeTrustsTheOthers()
{
    const Authority one(m_secret);
    const Authority other(m_secret);
    QVERIFY(one.certificate() != other.certificate());
    const QByteArray node = other.issue({"127.0.0.1"}, kNow).certificate;
    const QByteArray verified = verify(one.certificate(), node);
    QVERIFY2(verified.contains("node.pem: OK"), verified.constData());
}

void TestAuthority::otherClustersAreNotTrusted()
{
    const Authority other(ClusterSecret::generate());
    const QByteArray node = Authority(m_secret).issue({"127.0.0.1"}, kNow).certificate;
    QVERIFY(!verify(other.certificate(), node).contains("node.pem: OK"));
}

void TestAuthority::certificateNamesItsServer()
{
    const auto identity = Authority(m_secret).issue(
        {"10.0.0.1", "::1", "node1.example", "101", "", "a,b", "fe80::1%eth0", "1.2.3.999"}, kNow);
    const QString file = save("node.pem", identity.certificate);
    const QByteArray text = openssl({QStringLiteral("x509"), QStringLiteral("-noout"),
                                     QStringLiteral("-text"), QStringLiteral("-in"), file});
    QVERIFY2(
        text.contains("DNS:node.dynakv.internal, IP Address:10.0.0.1, "
                      "IP Address:0:0:0:0:0:0:0:1, DNS:node1.example, DNS:101, DNS:1.2.3.999\n"),
        text.constData());
    QVERIFY(text.contains("CA:FALSE") && text.contains("TLS Web Server Authentication"));
    QVERIFY(identity.key.startsWith("-----BEGIN PRIVATE KEY-----"));
}

void TestAuthority::certificateExpires()
{
    constexpr qint64 day = 86'400;
    const Authority authority(m_secret);
    const QByteArray node = authority.issue({"127.0.0.1"}, kNow).certificate;
    QVERIFY(verify(authority.certificate(), node, kNow - day).contains("node.pem: OK"));
    QVERIFY(verify(authority.certificate(), node, kNow + 89 * day).contains("node.pem: OK"));
    QVERIFY(verify(authority.certificate(), node, kNow + 91 * day).contains("expired"));
    QVERIFY(verify(authority.certificate(), node, kNow - 3 * day).contains("not yet valid"));
}

QTEST_APPLESS_MAIN(TestAuthority)
#include "tst_authority.moc"
