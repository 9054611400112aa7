// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/security/access_token.h"

#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"

#include <QFileInfo>

#include <algorithm>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace dynakv::security {
namespace {

constexpr QByteArrayView kTokenPrefix = "dkt1_";
constexpr auto kTokenEncoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;

QByteArray signingKey(const ClusterSecret &secret)
{
    return secret.derive("token signature v1", 32);
}

/// Returns the signature of \a text, with OpenSSL because each request needs it.
QByteArray signatureOf(QByteArrayView text, const QByteArray &key)
{
    unsigned char bytes[EVP_MAX_MD_SIZE];
    unsigned int size = 0;
    if (!HMAC(EVP_sha256(), key.constData(), static_cast<int>(key.size()),
              reinterpret_cast<const unsigned char *>(text.data()),
              static_cast<std::size_t>(text.size()), bytes, &size))
        qFatal("OpenSSL cannot check a token");
    return QByteArray(reinterpret_cast<const char *>(bytes), static_cast<qsizetype>(size))
        .toBase64(kTokenEncoding);
}

/// Compares in a time that does not tell how much is equal.
bool isSame(QByteArrayView given, QByteArrayView expected)
{
    return given.size() == expected.size() &&
           CRYPTO_memcmp(given.data(), expected.data(),
                         static_cast<std::size_t>(expected.size())) == 0;
}

/// Returns the rights as fields with `&` between them. The first letter of a field is its meaning.
QByteArray toFields(const Rights &rights)
{
    QByteArray text =
        'i' + QByteArray::number(rights.id, 16) + "&u" + QByteArray::number(rights.untilSeconds);
    if (rights.issuedSeconds != 0)
        text += "&s" + QByteArray::number(rights.issuedSeconds);
    if (rights.isUnlimited)
        text += "&a";
    if (rights.canMonitor)
        text += "&m";
    if (!rights.name.isEmpty())
        text += "&n" + base::api::toTargetSegment(rights.name);
    for (const QByteArray &prefix : rights.readPrefixes)
        text += "&r" + base::api::toTargetSegment(prefix);
    for (const QByteArray &prefix : rights.writePrefixes)
        text += "&w" + base::api::toTargetSegment(prefix);
    return text;
}

/// Returns null if a later version has written a new field: it could be a restriction.
std::shared_ptr<const Rights> fromFields(const QByteArray &text)
{
    const auto rights = std::make_shared<Rights>();
    for (const QByteArray &field : text.split('&')) {
        const QByteArray value = field.mid(1);
        if (field.startsWith('i'))
            rights->id = value.toULongLong(nullptr, 16);
        else if (field.startsWith('u'))
            rights->untilSeconds = value.toLongLong();
        else if (field.startsWith('s'))
            rights->issuedSeconds = value.toLongLong();
        else if (field.startsWith('a'))
            rights->isUnlimited = true;
        else if (field.startsWith('m'))
            rights->canMonitor = true;
        else if (field.startsWith('n'))
            rights->name = QByteArray::fromPercentEncoding(value);
        else if (field.startsWith('r'))
            rights->readPrefixes.push_back(QByteArray::fromPercentEncoding(value));
        else if (field.startsWith('w'))
            rights->writePrefixes.push_back(QByteArray::fromPercentEncoding(value));
        else
            return nullptr;
    }
    return rights->name.isEmpty() || isTokenName(rights->name) ? rights : nullptr;
}

bool beginsWithOneOf(QByteArrayView text, const std::vector<QByteArray> &prefixes)
{
    return std::ranges::any_of(
        prefixes, [text](const QByteArray &prefix) { return text.startsWith(prefix); });
}

} // namespace

bool Rights::mayRead(QByteArrayView prefix) const
{
    return mayWrite(prefix) || beginsWithOneOf(prefix, readPrefixes);
}

bool Rights::mayWrite(QByteArrayView prefix) const
{
    return isUnlimited || beginsWithOneOf(prefix, writePrefixes);
}

QByteArray Rights::firstPrefix() const
{
    const auto &prefixes = readPrefixes.empty() ? writePrefixes : readPrefixes;
    return prefixes.empty() ? QByteArray() : prefixes.front();
}

Rights readOnly(const Rights &rights)
{
    Rights reading = rights;
    reading.isUnlimited = false;
    reading.readPrefixes.insert(reading.readPrefixes.end(), rights.writePrefixes.begin(),
                                rights.writePrefixes.end());
    if (rights.isUnlimited)
        reading.readPrefixes = {QByteArray("")};
    reading.writePrefixes.clear();
    return reading;
}

std::shared_ptr<const Rights> unlimitedRights()
{
    static const Rights rights{.isUnlimited = true};
    // Without a reference count, which all threads would change with each request.
    return {std::shared_ptr<const Rights>(), &rights};
}

QByteArray issueToken(const ClusterSecret &secret, const Rights &rights)
{
    const QByteArray fields = toFields(rights).toBase64(kTokenEncoding);
    return kTokenPrefix.toByteArray() + fields + '.' + signatureOf(fields, signingKey(secret));
}

bool isTokenName(const QByteArray &name)
{
    return !name.isEmpty() && name.size() <= base::limits::kTokenNameBytesMax &&
           base::api::isPlainText(name) &&
           std::ranges::all_of(QString::fromUtf8(name), [](QChar each) { return each.isPrint(); });
}

QByteArray tokenNameFor(const QString &file)
{
    const QByteArray name = QFileInfo(file).completeBaseName().toUtf8();
    return isNewTokenName(name) ? name : QByteArray();
}

QByteArray tokenIdText(quint64 id)
{
    return QByteArray::number(id, 16).rightJustified(16, '0');
}

std::shared_ptr<const Rights> readToken(QByteArrayView token)
{
    const qsizetype dot = token.indexOf('.');
    if (!token.startsWith(kTokenPrefix) || dot < 0)
        return nullptr;
    const QByteArray fields = token.first(dot).sliced(kTokenPrefix.size()).toByteArray();
    return fromFields(QByteArray::fromBase64(fields, kTokenEncoding));
}

TokenVerifier::TokenVerifier(const ClusterSecrets &secrets)
{
    for (const ClusterSecret &secret : secrets)
        m_keys.push_back({secret.rootToken(), signingKey(secret)});
}

std::shared_ptr<const Rights> TokenVerifier::rightsOf(QByteArrayView token, qint64 unixSeconds)
{
    constexpr qsizetype validMax = 256;
    const auto known = m_valid.constFind(QByteArray::fromRawData(token.data(), token.size()));
    auto rights = known != m_valid.constEnd() ? *known : signedRights(token);
    if (!rights || (rights->untilSeconds != 0 && unixSeconds >= rights->untilSeconds))
        return nullptr;
    if (known == m_valid.constEnd()) {
        if (m_valid.size() >= validMax)
            m_valid.clear();
        m_valid.insert(token.toByteArray(), rights);
    }
    return rights;
}

/// Returns the rights of a token that was made with one of the secrets, even if it has expired.
std::shared_ptr<const Rights> TokenVerifier::signedRights(QByteArrayView token) const
{
    if (!token.startsWith(kTokenPrefix))
        return nullptr;
    const QByteArrayView content = token.sliced(kTokenPrefix.size());
    const qsizetype dot = content.indexOf('.');
    for (const Keys &keys : m_keys) {
        if (isSame(token, keys.rootToken))
            return std::make_shared<Rights>(Rights{.isUnlimited = true, .name = kSecretName});
        if (dot >= 0 &&
            isSame(content.sliced(dot + 1), signatureOf(content.first(dot), keys.signing)))
            return readToken(token);
    }
    return nullptr;
}

} // namespace dynakv::security
