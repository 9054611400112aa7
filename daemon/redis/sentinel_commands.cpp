// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sentinel.h"

#include "daemon/redis/handlers.h"
#include "daemon/redis/session.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

using SentinelFields = std::vector<std::pair<const char *, QByteArray>>;

/// In a large cluster, two dead nodes leave some partitions without a majority. The other nodes
/// still serve most keys, and none of them is better. So most members must be out of reach too.
bool lacksMajority(const core::ClusterView &view)
{
    using core::MemberState;
    if (view.readiness == core::Readiness::Left)
        return true;
    if (view.ownProblem(core::ProblemKind::NoMajority) == nullptr)
        return false;
    const auto self = std::ranges::find_if(view.members, &core::MemberView::isSelf);
    int present = 0;
    int reached = 0;
    for (const core::MemberView &member : view.members) {
        const bool isUp = member.state == MemberState::Alive &&
                          std::ranges::count(self->unreached, member.id) == 0;
        present += member.state != MemberState::Left ? 1 : 0;
        reached += member.isSelf || isUp ? 1 : 0;
    }
    return 2 * reached <= present;
}

bool namesItself(const core::ClusterView &view)
{
    return view.readiness == core::Readiness::Ready && !lacksMajority(view);
}

base::Endpoint namedAddress(const Session &session)
{
    const base::Endpoint &address = session.context.sentinel.address;
    return {address.isEmpty() ? session.localHost : address.host, address.port};
}

/// Returns the other members with a Redis port. Only a member with a link has told its port.
std::vector<SentinelFields> otherSentinels(const Session &session)
{
    std::vector<SentinelFields> sentinels;
    if (session.context.sentinel.isBehindNat)
        return sentinels;
    for (const core::MemberView &member : session.store.view().members) {
        if (member.isSelf || member.redisPort == 0 || member.state == core::MemberState::Left)
            continue;
        if (const auto api = base::parseEndpoint(member.address)) {
            sentinels.push_back({{"name", core::toHex16(member.id)},
                                 {"ip", api->host},
                                 {"port", QByteArray::number(member.redisPort)},
                                 {"runid", core::toHex16(member.id)},
                                 {"flags", "sentinel"}});
        }
    }
    return sentinels;
}

SentinelFields primaryFields(const Session &session)
{
    const base::Endpoint address = namedAddress(session);
    const std::size_t others = otherSentinels(session).size();
    return {{"name", session.context.sentinel.service},
            {"ip", address.host},
            {"port", QByteArray::number(address.port)},
            {"runid", core::toHex16(session.store.view().self)},
            {"flags", "master"},
            {"role-reported", "master"},
            {"config-epoch", "0"},
            {"num-slaves", "0"},
            {"num-other-sentinels", QByteArray::number(others)},
            {"quorum", QByteArray::number((others + 1) / 2 + 1)}};
}

void writeSentinelFields(const SentinelFields &fields, Reply &reply)
{
    reply.map(std::ssize(fields));
    for (const auto &[name, value] : fields) {
        reply.bulk(name);
        reply.bulk(value);
    }
}

void writeSentinelList(const std::vector<SentinelFields> &list, Reply &reply)
{
    reply.array(std::ssize(list));
    for (const SentinelFields &fields : list)
        writeSentinelFields(fields, reply);
}

} // namespace

bool MajorityWait::isOver(const core::Coordinator &node)
{
    if (!lacksMajority(*node.clusterView())) {
        m_sinceMs.reset();
        return false;
    }
    const qint64 nowMs = node.monoMs();
    m_sinceMs = m_sinceMs.value_or(nowMs);
    return nowMs - *m_sinceMs >= kWaitMs;
}

/// A node that does not name itself answers as if it did not know the service. A primary with the
/// flag `s_down` would not do: node-redis then asks the same Sentinel again.
void handlers::sentinel(Args &args, Session &session)
{
    const QByteArray what = args[1].left(32).toLower();
    const bool wantsAddress = what == "get-master-addr-by-name";
    if (!wantsAddress && what != "master" && what != "masters" && what != "sentinels" &&
        what != "replicas" && what != "slaves")
        return session.reject(unknownSubcommand(args));
    if (args.size() != (what == "masters" ? 2U : 3U))
        return session.reject(wrongArity("sentinel|" + what));

    const QByteArray &service = session.context.sentinel.service;
    const bool isPrimary = namesItself(session.store.view());
    Reply reply = session.reply();
    if (what == "masters") {
        reply.array(isPrimary ? 1 : 0);
        if (isPrimary)
            writeSentinelFields(primaryFields(session), reply);
    } else if (wantsAddress && (args[2] != service || !isPrimary)) {
        reply.nullArray();
    } else if (wantsAddress) {
        const base::Endpoint address = namedAddress(session);
        reply.array(2);
        reply.bulk(address.host);
        reply.bulk(QByteArray::number(address.port));
    } else if (args[2] != service) {
        reply.error("ERR No such master with that name; --redis-service is " + service);
    } else if (what == "sentinels") {
        writeSentinelList(otherSentinels(session), reply);
    } else if (what != "master") {
        reply.array(0); // No node is a replica: each one takes writes.
    } else if (isPrimary) {
        writeSentinelFields(primaryFields(session), reply);
    } else {
        reply.error("TRYAGAIN this node is not ready or reaches no majority; ask another node");
    }
}

void handlers::role(Args &, Session &session)
{
    Reply reply = session.reply();
    reply.array(3);
    reply.bulk("master");
    reply.integer(0); // The replication offset.
    reply.array(0);   // The replicas.
}

} // namespace dynakv::redis
