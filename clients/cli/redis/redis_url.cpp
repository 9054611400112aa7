// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_url.h"

#include <QRegularExpression>
#include <QUrl>
#include <QUrlQuery>

namespace dynakv::cli {

bool hasUrlScheme(const QByteArray &text)
{
    static const QRegularExpression scheme(QStringLiteral("^[A-Za-z][A-Za-z0-9+.-]+://"));
    return scheme.match(QString::fromLatin1(text)).hasMatch();
}

base::Result<RedisUrl> parseRedisUrl(const QByteArray &text, const QByteArray &defaultPassword)
{
    constexpr int kDefaultPort = 6379;
    const base::Error invalid{base::ErrorCode::Invalid,
                              "the URL must be redis://HOST or rediss://HOST, or in full "
                              "redis://USER:PASSWORD@HOST:PORT/DATABASE"};
    static const QByteArrayList schemes{"redis", "valkey", "rediss", "valkeys"};
    const QByteArray scheme = text.left(text.indexOf("://")).toLower();
    if (!hasUrlScheme(text) || !schemes.contains(scheme))
        return invalid;
    RedisUrl result{.usesTls = scheme == "rediss" || scheme == "valkeys"};

    // People paste passwords without escaping them, so the last `@` before the query ends it.
    const QByteArray rest = text.sliced(text.indexOf("//") + 2);
    static const QRegularExpression query(QStringLiteral(R"(\?\w+=)"));
    const qsizetype at = rest.lastIndexOf('@', QString::fromLatin1(rest).indexOf(query));
    const QByteArray login = rest.first(qMax<qsizetype>(at, 0));
    const qsizetype colon = login.indexOf(':');
    result.user = QByteArray::fromPercentEncoding(colon < 0 ? login : login.first(colon));
    if (colon >= 0)
        result.password = QByteArray::fromPercentEncoding(login.sliced(colon + 1));

    const QUrl url(QString::fromUtf8("redis://" + rest.sliced(at + 1)), QUrl::StrictMode);
    if (!url.isValid() || url.host().isEmpty() || url.port() == 0 || url.hasFragment())
        return invalid;
    result.server = {url.host().toUtf8(), static_cast<quint16>(url.port(kDefaultPort))};
    QString database = url.path().mid(1);
    // The other parameters only tune the client for which the URL was made.
    for (const auto &[name, value] : QUrlQuery(url).queryItems(QUrl::FullyDecoded)) {
        if (name == u"db" || name == u"database")
            database = value;
        else if (name == u"username")
            result.user = value.toUtf8();
        else if (name == u"password")
            result.password = value.toUtf8();
        else if (name == u"ssl" || name == u"tls")
            result.usesTls |= value.toLower() != u"false" && value != u"0";
    }
    if (result.password.isEmpty())
        result.password = defaultPassword;
    if (colon < 0 && result.password.isEmpty())
        std::swap(result.user, result.password);
    if (!database.isEmpty()) {
        bool isNumber = false;
        result.database = database.toInt(&isNumber);
        if (!isNumber || *result.database < 0)
            return invalid;
    }
    return result;
}

} // namespace dynakv::cli
