// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/security/cluster_secret.h"

#include "shared/base/text_decoder.h"

#include <QCryptographicHash>
#include <QFile>
#include <QFileInfo>
#include <QMessageAuthenticationCode>
#include <QRandomGenerator>

#include <algorithm>
#include <array>

namespace dynakv::security {
namespace {

using base::ErrorCode;
using base::Result;

constexpr qsizetype kBitsBytes = 32;
constexpr qsizetype kChecksumBytes = 4;
constexpr qint64 kFileBytesMax = 64 * 1024;
constexpr std::size_t kSecretsMax = 2;
constexpr QByteArrayView kPrefix = "dks1_";
constexpr auto kEncoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;

QByteArray checksumOf(const QByteArray &bits)
{
    return QCryptographicHash::hash(bits, QCryptographicHash::Sha256).first(kChecksumBytes);
}

QByteArray keyedHash(const QByteArray &key, const QByteArray &text)
{
    return QMessageAuthenticationCode::hash(text, key, QCryptographicHash::Sha256);
}

/// Whether a secret or a token was given in place of a file. An error must not repeat it.
bool isSecretText(const QString &path)
{
    return path.contains(u"dks1_") || path.contains(u"dkt1_");
}

} // namespace

ClusterSecret ClusterSecret::generate()
{
    std::array<quint32, kBitsBytes / sizeof(quint32)> words = {};
    QRandomGenerator::system()->fillRange(words.data(), words.size());
    return ClusterSecret(QByteArray(reinterpret_cast<const char *>(words.data()), kBitsBytes));
}

Result<ClusterSecret> ClusterSecret::parse(QByteArrayView text)
{
    if (!text.startsWith(kPrefix))
        return base::Error{ErrorCode::Invalid,
                           "it does not begin with dks1_; make a secret with: dynakv secret FILE"};
    const QByteArray bytes =
        QByteArray::fromBase64(text.sliced(kPrefix.size()).toByteArray(), kEncoding);
    ClusterSecret secret(bytes.first(std::min(bytes.size(), kBitsBytes)));
    if (secret.toText() != text) // The checksum or the length is wrong.
        return base::Error{ErrorCode::Invalid, "it is incomplete or was changed; copy it again"};
    return secret;
}

QByteArray ClusterSecret::toText() const
{
    return kPrefix.toByteArray() + (m_bits + checksumOf(m_bits)).toBase64(kEncoding);
}

QByteArray ClusterSecret::derive(QByteArrayView purpose, qsizetype bytes) const
{
    const QByteArray key = keyedHash("dynakv", m_bits);
    QByteArray derived;
    QByteArray block;
    for (char number = 1; derived.size() < bytes; ++number) {
        block = keyedHash(key, block + purpose.toByteArray() + number);
        derived += block;
    }
    return derived.first(bytes);
}

QByteArray ClusterSecret::rootToken() const
{
    return "dkt1_" + derive("root token v1", kBitsBytes).toBase64(kEncoding);
}

Result<ClusterSecrets> parseSecrets(const QByteArray &text)
{
    ClusterSecrets secrets;
    for (const QByteArray &line : text.split('\n')) {
        const QByteArray word = line.trimmed();
        if (word.isEmpty() || word.startsWith('#'))
            continue;
        auto secret = ClusterSecret::parse(word);
        if (!secret)
            return secret.error();
        secrets.push_back(*std::move(secret));
    }
    if (secrets.empty())
        return base::Error{ErrorCode::Invalid,
                           "it is empty; make a secret with: dynakv secret FILE"};
    if (secrets.size() > kSecretsMax)
        return base::Error{ErrorCode::Invalid, "it has more than two secrets"};
    return secrets;
}

Result<ClusterSecrets> readSecrets(const QString &path)
{
    if (!QFileInfo::exists(path) && !isSecretText(path)) {
        const QByteArray name = path.toUtf8();
        return base::Error{ErrorCode::NotFound,
                           "there is no " + name + "; make a secret with: dynakv secret " + name};
    }
    const auto text = readPrivateFile(path);
    if (!text)
        return text.error();
    auto secrets = parseSecrets(*text);
    if (!secrets)
        return base::Error{secrets.error().code, "the cluster secret " + path.toUtf8() +
                                                     " is not valid: " + secrets.error().message};
    return secrets;
}

Result<QByteArray> readSmallFile(const QString &path)
{
    QFile file(path);
    const bool isOpen = file.open(QIODevice::ReadOnly);
    if (!isOpen && isSecretText(path))
        return base::Error{ErrorCode::Invalid,
                           "give the name of a file, not the secret or token itself"};
    QByteArray text;
    while (isOpen && text.size() < kFileBytesMax) { // A pipe gives one piece after another.
        const QByteArray piece = file.read(kFileBytesMax - text.size());
        if (piece.isEmpty())
            break;
        text += piece;
    }
    if (!isOpen || file.error() != QFileDevice::NoError)
        return base::Error{ErrorCode::Io,
                           path.toUtf8() + " cannot be read: " + file.errorString().toUtf8()};
    return base::decodedText(text);
}

Result<QByteArray> readPrivateFile(const QString &path)
{
#ifndef Q_OS_WIN
    const QFileInfo file(path);
    // Container engines show secrets to all users of the container, which has only one.
    if ((file.permission(QFileDevice::ReadOther) || file.permission(QFileDevice::WriteOther)) &&
        !file.absoluteFilePath().startsWith(QLatin1String("/run/secrets/"))) {
        const QByteArray name = path.toUtf8();
        return base::Error{
            ErrorCode::Denied,
            name + " can be read or changed by every user of this machine; run: chmod o= " + name};
    }
#endif
    return readSmallFile(path);
}

} // namespace dynakv::security
