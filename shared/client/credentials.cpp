// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/credentials.h"

#include "shared/base/limits.h"

#include <QCryptographicHash>
#include <QSslCertificate>

namespace dynakv::client {
namespace {

// Both are header fields, since curl sends the lines of the file.
constexpr QByteArrayView kTokenField = "Authorization: Bearer ";
constexpr QByteArrayView kNodesField = "DynaKV-Nodes: ";
/// Enough to find one that runs. Nodes refuse header fields above 8 KiB.
constexpr qsizetype kNodesNamedMax = 16;

/// Returns the rest of the first line of \a text that begins with \a field, in any letter case.
QByteArray fieldOf(const QByteArray &text, QByteArrayView field)
{
    for (const QByteArray &line : text.split('\n')) {
        if (line.trimmed().left(field.size()).compare(field, Qt::CaseInsensitive) == 0)
            return line.trimmed().mid(field.size()).trimmed();
    }
    return {};
}

std::shared_ptr<const Credentials> credentialsFrom(const QByteArray &authorities,
                                                   const QByteArray &token, const QByteArray &file)
{
    QSslConfiguration tls;
    tls.setCaCertificates(QSslCertificate::fromData(authorities));
    tls.setProtocol(QSsl::TlsV1_2OrLater);
    tls.setPeerVerifyMode(QSslSocket::VerifyPeer);
    const auto rights = security::readToken(token);
    return std::make_shared<const Credentials>(
        Credentials{tls, token, rights ? rights : security::unlimitedRights(),
                    QCryptographicHash::hash(file, QCryptographicHash::Sha256)});
}

QByteArray authoritiesOf(const security::ClusterSecrets &secrets)
{
    QByteArray certificates;
    for (const security::ClusterSecret &secret : secrets)
        certificates += security::Authority(secret).certificate();
    return certificates;
}

} // namespace

base::Result<AccessFile> readAccessFile(const QString &path)
{
    const auto text = security::readPrivateFile(path);
    return text ? parseAccessFile(path, *text) : text.error();
}

base::Result<AccessFile> parseAccessFile(const QString &path, const QByteArray &text)
{
    const auto invalid = [&path](const QByteArray &why) {
        return base::Error{base::ErrorCode::Invalid, path.toUtf8() + ' ' + why};
    };
    if (const QByteArray token = fieldOf(text, kTokenField); !token.isEmpty()) {
        auto credentials = credentialsFrom(text, token, text);
        if (credentials->tls.caCertificates().isEmpty())
            return invalid("has a token but no certificate; make it again with `dynakv token`");
        return AccessFile{std::move(credentials), {}};
    }
    if (!text.contains("dks1_"))
        return invalid("has neither a cluster secret nor a token from `dynakv token`");
    auto secrets = security::parseSecrets(text);
    if (!secrets)
        return invalid("is not valid: " + secrets.error().message);
    auto credentials = credentialsFrom(authoritiesOf(*secrets), secrets->front().rootToken(), text);
    return AccessFile{std::move(credentials), *std::move(secrets)};
}

std::vector<base::Endpoint> nodesIn(const QByteArray &text)
{
    std::vector<base::Endpoint> nodes;
    for (const QByteArray &address : fieldOf(text, kNodesField).split(',')) {
        const auto node = base::parseEndpoint(address.trimmed(), base::limits::kApiPortDefault);
        if (node && nodes.size() < base::limits::kMembersMax)
            nodes.push_back(*node);
    }
    return nodes;
}

QByteArray accessText(const security::ClusterSecrets &secrets, const QByteArray &token,
                      const std::vector<base::Endpoint> &nodes)
{
    QByteArrayList addresses;
    for (const base::Endpoint &node : nodes) {
        if (addresses.size() < kNodesNamedMax)
            addresses += node.toString();
    }
    const QByteArray named = addresses.isEmpty()
                                 ? QByteArray()
                                 : kNodesField.toByteArray() + addresses.join(", ") + '\n';
    return kTokenField.toByteArray() + token + '\n' + named + authoritiesOf(secrets);
}

QByteArray curlOptions(const QByteArray &file)
{
    QByteArray options = "--cacert " + file + " -H @" + file;
#ifdef Q_OS_WIN
    // Schannel refuses a certificate that names no revocation list, and those of nodes name none.
    options += " --ssl-revoke-best-effort";
#endif
    return options;
}

} // namespace dynakv::client
