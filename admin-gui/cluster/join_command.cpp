// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/join_command.h"

#include "shared/client/redis_port.h"
#include "shared/console/command_line.h"

#include <QSet>

#include <algorithm>

namespace dynakv::admin {

/// Returns the first port from \a port on that is not \a taken, and takes it.
static quint16 takePort(quint16 port, QSet<qint64> &taken)
{
    while (port == 0 || taken.contains(port))
        ++port;
    taken += port;
    return port;
}

JoinCommand::JoinCommand(const base::api::ClusterStatus &status, const base::Endpoint &source,
                         bool isProtected, const QByteArrayList &arguments)
{
    const auto own = base::parseEndpoint(status.self().address);
    const base::Endpoint member = own ? *own : source;
    isLocal = member.isLoopback();
    QSet<qint64> taken;
    QByteArrayList memberZones;
    for (const base::api::MemberStatus &each : status.members) {
        if (const auto address = base::parseEndpoint(each.address); address && isLocal)
            taken += {address->port, each.redisPort};
        if (!each.zone.isEmpty() && each.state != "left")
            memberZones += each.zone;
    }
    const base::Endpoint listen{isLocal ? member.host : "0.0.0.0", takePort(member.port, taken)};
    required = {"dynakvd", listen.toString(), member.toString()};
    if (isProtected)
        required << "--cluster-secret-file"
                 << "cluster.secret";
    else if (!isLocal)
        required << "--insecure-allow-remote";

    if (const auto redis = client::redisAddressOf(status, source))
        options += Option{"--redis-port=" + QByteArray::number(takePort(redis->port, taken))};
    for (const QByteArray &argument : arguments)
        options += Option{argument};

    for (const QByteArray &each : std::as_const(memberZones))
        if (!zones.contains(each))
            zones += each;
    std::ranges::sort(zones, {}, [&memberZones](const QByteArray &each) {
        return std::pair(memberZones.count(each), each);
    });
    zone = zones.value(0);
}

QString JoinCommand::text() const
{
    std::vector<QByteArray> words(required.begin(), required.end());
    if (!zone.isEmpty())
        words.push_back("--zone=" + zone);
    for (const Option &option : options)
        if (option.isChosen)
            words.push_back(option.argument);
    return QString::fromUtf8(console::quoted(words));
}

} // namespace dynakv::admin
