// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/redis_port.h"

#include <QRegularExpression>

namespace dynakv::client {

std::optional<base::Endpoint> redisAddressOf(const base::api::ClusterStatus &status,
                                             const base::Endpoint &source)
{
    std::optional<base::Endpoint> found;
    for (const base::api::MemberStatus &member : status.members) {
        const auto address = member.isSelf ? source : base::parseEndpoint(member.address);
        if (address && member.redisPort != 0 && (member.isSelf || !found))
            found = {address->host, static_cast<quint16>(member.redisPort)};
    }
    return found;
}

QByteArray redisUrlOf(const base::Endpoint &address, const QByteArray &token)
{
    return "rediss://default:" + token + '@' + address.toString();
}

QByteArray redisPortFault(const QByteArray &answer)
{
    static const QRegularExpression error(
        QStringLiteral(R"(^-[A-Z]+ (?:.*The REST API is at port (\d{1,5})\r)?)"));
    const QRegularExpressionMatch match = error.match(QString::fromLatin1(answer.left(200)));
    if (!match.hasMatch())
        return {};
    const QByteArray port = match.captured(1).toLatin1();
    return "this port is for Redis clients; use " +
           (port.isEmpty() ? "the REST port of a DynaKV node, such as 6660"
                           : "port " + port + " of that node");
}

} // namespace dynakv::client
