// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_url.h"

#include <QRegularExpression>
#include <QUrl>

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
    RedisUrl result{.usesTls = text.startsWith("rediss://")};
    if (!result.usesTls && !text.startsWith("redis://"))
        return invalid;

    // People paste passwords without escaping them, so the last `@` ends the password.
    const QByteArray rest = text.sliced(text.indexOf("//") + 2);
    const qsizetype at = rest.lastIndexOf('@');
    const QByteArray login = rest.first(qMax<qsizetype>(at, 0));
    const qsizetype colon = login.indexOf(':');
    result.user = QByteArray::fromPercentEncoding(colon < 0 ? login : login.first(colon));
    if (colon >= 0)
        result.password = QByteArray::fromPercentEncoding(login.sliced(colon + 1));
    if (result.password.isEmpty())
        result.password = defaultPassword;
    if (colon < 0 && result.password.isEmpty())
        std::swap(result.user, result.password);

    const QUrl url(QString::fromUtf8("redis://" + rest.sliced(at + 1)), QUrl::StrictMode);
    if (!url.isValid() || url.host().isEmpty() || url.port() == 0 || url.hasQuery() ||
        url.hasFragment())
        return invalid;
    result.server = {url.host().toUtf8(), static_cast<quint16>(url.port(kDefaultPort))};
    if (url.path().size() > 1) {
        bool isNumber = false;
        result.database = url.path().sliced(1).toInt(&isNumber);
        if (!isNumber || *result.database < 0)
            return invalid;
    }
    return result;
}

} // namespace dynakv::cli
