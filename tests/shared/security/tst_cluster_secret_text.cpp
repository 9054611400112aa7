// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/security/cluster_secret.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace dynakv;
using security::ClusterSecret;

namespace {

/// The secret that consists of the bytes 0 to 31.
constexpr char kText[] = "dks1_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh9jDc0p";

} // namespace

class TestClusterSecretText : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void secretTextRoundTrips();
    void changedTextIsRefused();
    void derivedKeysNeverChange();
    void fileIsRead_data();
    void fileIsRead();
    void readableFileIsRefused();
    void errorDoesNotRepeatSecret();
    void byteOrderMarkIsIgnored();
};

void TestClusterSecretText::secretTextRoundTrips()
{
    const ClusterSecret secret = ClusterSecret::generate();
    QVERIFY(secret.toText() != ClusterSecret::generate().toText());
    const auto parsed = ClusterSecret::parse(secret.toText());
    QVERIFY(parsed);
    QCOMPARE(parsed->toText(), secret.toText());
    QCOMPARE(ClusterSecret::parse(kText)->toText(), QByteArray(kText));
}

void TestClusterSecretText::changedTextIsRefused()
{
    const QByteArray text(kText);
    for (qsizetype i = 0; i < text.size(); ++i) {
        QByteArray changed = text;
        changed[i] = changed[i] == 'x' ? 'y' : 'x';
        QVERIFY2(!ClusterSecret::parse(changed), changed.constData());
        QVERIFY2(!ClusterSecret::parse(text.first(i)), QByteArray::number(i).constData());
    }
    QVERIFY(!ClusterSecret::parse(text + 'A'));
}

/// Nodes of different versions have to derive the same keys. The values were computed with the HKDF
/// of OpenSSL's command line.
void TestClusterSecretText::derivedKeysNeverChange()
{
    const auto secret = ClusterSecret::parse(kText);
    QVERIFY(secret);
    QCOMPARE(secret->derive("api ca key v1", 48).toHex(),
             QByteArray("a1d56e84b2786a44894a53d8deb72f05b167a2e67065b07132dfabf110e9233c18921d2b64"
                        "7436df44680f84616333b6"));
    QCOMPARE(secret->rootToken(), QByteArray("dkt1_7WD4nWYnUFmfzIJZ8tLYbFXt7C9KBRbjwJENJIDlgbE"));
}

void TestClusterSecretText::fileIsRead_data()
{
    QTest::addColumn<QByteArray>("content");
    QTest::addColumn<QByteArray>("error");
    const QByteArray text(kText);
    QTest::newRow("one line") << text + '\n' << QByteArray();
    QTest::newRow("comment") << "# our cluster\r\n\r\n  " + text + "\r\n" << QByteArray();
    QTest::newRow("empty") << QByteArray() << QByteArray("dynakv secret");
    QTest::newRow("passphrase") << QByteArray("correct horse") << QByteArray("dks1_");
    QTest::newRow("cut") << text.chopped(1) << QByteArray("incomplete");
    QTest::newRow("two") << text + '\n' + text << QByteArray();
    QTest::newRow("three") << text + '\n' + text + '\n' + text << QByteArray("more than two");
    QTest::newRow("second is cut") << text + '\n' + text.chopped(1) << QByteArray("incomplete");
}

void TestClusterSecretText::fileIsRead()
{
    QFETCH(const QByteArray, content);
    QFETCH(const QByteArray, error);
    const QTemporaryDir directory;
    QFile file(directory.filePath(QStringLiteral("secret")));
    QVERIFY(file.open(QIODevice::WriteOnly) && file.write(content) == content.size());
    file.setPermissions(QFileDevice::ReadOwner);
    file.close();
    const auto secret = security::readSecrets(file.fileName());
    QCOMPARE(secret.has_value(), error.isEmpty());
    if (!secret)
        QVERIFY2(secret.error().message.contains(error), secret.error().message.constData());
}

void TestClusterSecretText::readableFileIsRefused()
{
#ifdef Q_OS_WIN
    QSKIP("Windows has access lists instead");
#endif
    const QTemporaryDir directory;
    QFile file(directory.filePath(QStringLiteral("secret")));
    QVERIFY(file.open(QIODevice::WriteOnly) && file.write(kText) > 0);
    file.close();
    QVERIFY(file.setPermissions(QFileDevice::ReadOwner | QFileDevice::ReadGroup));
    QVERIFY(security::readSecrets(file.fileName()));
    QVERIFY(file.setPermissions(QFileDevice::ReadOwner | QFileDevice::ReadOther));
    const auto refused = security::readSecrets(file.fileName());
    QVERIFY(!refused && refused.error().message.contains("chmod o="));
}

void TestClusterSecretText::errorDoesNotRepeatSecret()
{
    const auto refused = security::readSecrets(QString::fromLatin1(kText));
    QVERIFY(!refused);
    QCOMPARE(refused.error().message, "give the name of a file, not the secret or token itself");
}

void TestClusterSecretText::byteOrderMarkIsIgnored()
{
    const QTemporaryDir directory;
    QFile file(directory.filePath(QStringLiteral("access")));
    QVERIFY(file.open(QIODevice::WriteOnly) && file.write("\xEF\xBB\xBFtext") > 0);
    file.close();
    QCOMPARE(*security::readSmallFile(file.fileName()), "text");
}

QTEST_APPLESS_MAIN(TestClusterSecretText)
#include "tst_cluster_secret_text.moc"
