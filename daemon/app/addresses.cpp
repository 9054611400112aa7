// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/addresses.h"

#include <QHostAddress>
#include <QHostInfo>
#include <QNetworkInterface>
#include <QTcpServer>

#include <algorithm>
#include <future>
#include <thread>
#include <utility>

namespace dynakv::app {
namespace {

using base::Endpoint;
using base::JoinTarget;

QByteArray literalOf(const QHostAddress &address)
{
    QHostAddress plain = address;
    plain.setScopeId({});
    return plain.toString().toLatin1().toLower();
}

/// Returns the first of \a targets that may be on another machine, or null.
const JoinTarget *firstElsewhere(const std::vector<JoinTarget> &targets,
                                 const std::vector<QByteArray> &ownHosts)
{
    const auto found = std::ranges::find_if(targets, [&](const JoinTarget &target) {
        return !target.api.isLoopback() && std::ranges::count(ownHosts, target.api.host) == 0;
    });
    return found == targets.end() ? nullptr : &*found;
}

std::optional<StartFailure> probe(const Endpoint &where, const char *what, const char *option)
{
    QTcpServer server;
    const QHostAddress address(QString::fromLatin1(where.host));
    const bool isAny = address == QHostAddress(QHostAddress::AnyIPv6); // The node adds IPv4.
    if (server.listen(isAny ? QHostAddress(QHostAddress::Any) : address, where.port))
        return std::nullopt;
    QByteArray why = server.errorString().toUtf8();
    if (server.serverError() == QAbstractSocket::AddressInUseError)
        why = QByteArray("the port is in use; stop the program that uses it or choose another ") +
              option;
    else if (server.serverError() == QAbstractSocket::SocketAccessError)
        why = QByteArray("permission denied; ports below 1024 need a privilege, choose another ") +
              option;
    else if (server.serverError() == QAbstractSocket::SocketAddressNotAvailableError)
        why = "this machine does not have that address; use one that it has, for example 127.0.0.1";
    return StartFailure{ExitCode::Unavailable,
                        "cannot listen on " + where.toString() + " (" + what + "): " + why};
}

net::NameLookup::Addresses resolveInTime(const net::NameLookup::Resolve &resolve,
                                         const QByteArray &name, int waitMs)
{
    std::packaged_task<net::NameLookup::Addresses(const QByteArray &)> task(resolve);
    auto found = task.get_future();
    try {
        std::thread(std::move(task), name).detach();
    } catch (const std::system_error &) { // The system has no thread left.
        return std::nullopt;
    }
    const auto status = found.wait_for(std::chrono::milliseconds(waitMs));
    return status == std::future_status::ready ? found.get() : std::nullopt;
}

} // namespace

base::Result<Endpoint> resolveListen(const Endpoint &listen)
{
    if (listen.host == "localhost")
        return Endpoint{"127.0.0.1", listen.port};
    if (!QHostAddress(QString::fromLatin1(listen.host)).isNull())
        return listen;
    const QHostInfo info = QHostInfo::fromName(QString::fromLatin1(listen.host));
    const QList<QHostAddress> addresses = info.addresses();
    if (addresses.isEmpty()) {
        return base::Error{base::ErrorCode::NotFound,
                           "cannot listen on " + listen.toString() + ": the name " + listen.host +
                               " has no address; use an IP address of this machine"};
    }
    // Debian lists a machine's own name with 127.0.1.1, sometimes beside its real address.
    const auto rank = [](const QHostAddress &each) {
        return std::pair(each.isLoopback(), each.protocol() != QAbstractSocket::IPv4Protocol);
    };
    return Endpoint{literalOf(*std::ranges::min_element(addresses, {}, rank)), listen.port};
}

std::optional<StartFailure> probeAddresses(const Endpoint &api, const Endpoint &cluster,
                                           quint16 redisPort)
{
    if (auto failure = probe(api, "REST API", "LISTEN port"))
        return failure;
    if (redisPort != 0) {
        if (auto failure = probe({api.host, redisPort}, "Redis clients", "--redis-port"))
            return failure;
    }
    return probe(cluster, "other nodes", "--cluster-port");
}

std::vector<QByteArray> ownHosts()
{
    std::vector<QByteArray> hosts{"localhost", QHostInfo::localHostName().toLatin1().toLower()};
    for (const QHostAddress &address : QNetworkInterface::allAddresses())
        hosts.push_back(literalOf(address));
    return hosts;
}

JoinPlan planJoin(const std::vector<JoinTarget> &requested, const Endpoint &listen,
                  const std::vector<QByteArray> &ownHosts, const Endpoint &advertise)
{
    JoinPlan plan;
    QByteArray own;
    for (const JoinTarget &each : requested) {
        JoinTarget target = each;
        const bool isOwnHost = target.api.isWildcard() || target.api.host == listen.host ||
                               (listen.isLoopback() && target.api.host == "localhost") ||
                               (listen.isWildcard() &&
                                (target.api.isLoopback() ||
                                 std::ranges::find(ownHosts, target.api.host) != ownHosts.end()));
        if (isOwnHost && target.api.port == listen.port) {
            own = each.api.toString();
            plan.isListed = true;
            if (!target.api.isWildcard() && !target.api.isLoopback())
                plan.listedAs = target.api;
            continue;
        }
        if (target.api.isWildcard()) {
            target.api.host = target.api.host.contains(':') ? "::1" : "127.0.0.1";
            target.cluster.host = target.api.host;
            plan.remarks.push_back("JOIN " + each.api.toString() +
                                   " is not a usable address; using " + target.api.toString() +
                                   " instead");
        }
        if (std::ranges::find(plan.targets, target) == plan.targets.end())
            plan.targets.push_back(std::move(target));
    }
    // A node with a wrong --advertise must not lose its only join address and stay alone.
    const Endpoint advertised{advertise.host, advertise.port != 0 ? advertise.port : listen.port};
    const auto listed = std::ranges::find(plan.targets, advertised, &JoinTarget::api);
    if (own.isEmpty() && plan.targets.size() > 1 && listed != plan.targets.end()) {
        plan.targets.erase(listed);
        plan.isListed = true;
        plan.listedAs = advertised.isLoopback() ? Endpoint() : advertised;
    }
    // All machines can have the same list. But a list with nothing else is probably a mistake.
    if (plan.targets.empty() && !own.isEmpty())
        plan.remarks.push_back("JOIN " + own + " is this node's own address and was ignored");
    const JoinTarget *const elsewhere = firstElsewhere(plan.targets, ownHosts);
    if (listen.isLoopback() && elsewhere) {
        plan.remarks.push_back(
            "this node listens on " + listen.host + ", which other machines cannot reach. If " +
            elsewhere->api.toString() + " is on another machine, listen on 0.0.0.0:" +
            QByteArray::number(listen.port) + " or on an IP address of this machine");
    }
    return plan;
}

std::optional<QByteArray> advertiseWarning(const Endpoint &advertise,
                                           const std::vector<JoinTarget> &join,
                                           const std::vector<QByteArray> &ownHosts,
                                           const net::NameLookup::Resolve &resolve, int waitMs)
{
    const QByteArray option = "--advertise " + advertise.host;
    if (advertise.isLoopback()) {
        const JoinTarget *const elsewhere = firstElsewhere(join, ownHosts);
        if (!elsewhere)
            return std::nullopt;
        return option + " cannot be reached from other machines. If " + elsewhere->api.toString() +
               " is on another machine, advertise an address that it can reach";
    }
    if (advertise.isEmpty() || std::ranges::count(ownHosts, advertise.host) > 0)
        return std::nullopt;
    if (QHostAddress(QString::fromLatin1(advertise.host)).isNull()) {
        const auto addresses = resolveInTime(resolve, advertise.host, waitMs);
        if (!addresses)
            return option + " was not checked, because the name server is slow or down";
        if (addresses->isEmpty())
            return option + ": the name has no address here. Check it, because clients will use it";
        // Debian maps the name of a machine to 127.0.1.1 on that machine.
        if (std::ranges::any_of(*addresses, [&](const QHostAddress &each) {
                return each.isLoopback() || std::ranges::count(ownHosts, literalOf(each)) > 0;
            }))
            return std::nullopt;
    }
    return option + " is not an address of this machine. Correct it, unless it is forwarded to "
                    "this node, for example by NAT";
}

} // namespace dynakv::app
