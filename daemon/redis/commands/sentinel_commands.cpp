// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sentinel/sentinel.h"

#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

using SentinelFields = std::vector<std::pair<const char *, QByteArray>>;

struct Primary
{
    QByteArray service;
    core::NodeId id;
    base::Endpoint address;
};

/// Returns the primary of each service. A node that does not serve names none.
std::vector<Primary> namedPrimaries(const Session &session)
{
    const core::ClusterView &view = session.store.view();
    const SentinelConfig &config = session.context.sentinel;
    if (!serves(view))
        return {};
    std::vector<Primary> all{{config.service, view.self, config.ownAddress(session.localHost)}};
    if (const ServingMembers serving = servingMembers(view);
        !config.isBehindNat && !serving.empty())
        all.push_back({config.commonService(), serving.begin()->first, serving.begin()->second});
    return all;
}

/// Returns the other members with a Redis port.
std::vector<SentinelFields> otherSentinels(const Session &session)
{
    std::vector<SentinelFields> sentinels;
    if (session.context.sentinel.isBehindNat)
        return sentinels;
    for (const core::MemberView &member : session.store.view().members) {
        if (const auto address = redisAddressOf(member); address && !member.isSelf) {
            sentinels.push_back({{"name", core::toHex16(member.id)},
                                 {"ip", address->host},
                                 {"port", QByteArray::number(address->port)},
                                 {"runid", core::toHex16(member.id)},
                                 {"flags", "sentinel"}});
        }
    }
    return sentinels;
}

SentinelFields primaryFields(const Primary &primary, const Session &session)
{
    const std::size_t others = otherSentinels(session).size();
    return {{"name", primary.service},
            {"ip", primary.address.host},
            {"port", QByteArray::number(primary.address.port)},
            {"runid", core::toHex16(primary.id)},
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

namespace handlers {

/// A node that does not serve gives each client what makes it ask the next Sentinel. For the
/// address, that is a closed connection: Predis takes an empty answer as final, and redis-rb any
/// error. A primary with the flag `s_down` would not do: node-redis then asks the same one again.
void sentinel(Args &args, Session &session)
{
    session.state.isSentinel = session.state.isSentinel.value_or(true);
    const QByteArray what = args[1].left(32).toLower();
    const bool wantsAddress = what == "get-master-addr-by-name";
    if (!wantsAddress && what != "master" && what != "masters" && what != "sentinels" &&
        what != "replicas" && what != "slaves")
        return session.reject(unknownSubcommand(args));
    if (args.size() != (what == "masters" ? 2U : 3U))
        return session.reject(wrongArity("sentinel|" + what));

    const SentinelConfig &config = session.context.sentinel;
    const std::vector<Primary> primaries = namedPrimaries(session);
    Reply reply = session.reply();
    if (what == "masters") {
        reply.array(std::ssize(primaries));
        for (const Primary &primary : primaries)
            writeSentinelFields(primaryFields(primary, session), reply);
        return;
    }
    const auto primary = std::ranges::find(primaries, args[2], &Primary::service);
    const bool isCommon = args[2] == config.commonService();
    if (isCommon && config.isBehindNat) {
        reply.error(
            Error(Error::Kind::Other,
                  "ERR with --redis-advertise, a node knows only its own address; use the name " +
                      config.service));
    } else if (args[2] != config.service && !isCommon) {
        if (wantsAddress)
            reply.nullArray();
        else
            reply.error("ERR No such master with that name; --redis-service is " + config.service);
    } else if (what == "sentinels") {
        writeSentinelList(otherSentinels(session), reply);
    } else if (what == "replicas" || what == "slaves") {
        reply.array(0); // No node is a replica: each one takes writes.
    } else if (primary == primaries.end()) {
        if (wantsAddress)
            session.end();
        else
            reply.error(
                Error(Error::Kind::Unavailable,
                      "TRYAGAIN this node is not ready or reaches no majority; ask another node"));
    } else if (wantsAddress) {
        reply.array(2);
        reply.bulk(primary->address.host);
        reply.bulk(QByteArray::number(primary->address.port));
    } else {
        writeSentinelFields(primaryFields(*primary, session), reply);
    }
}

void role(Args &, Session &session)
{
    Reply reply = session.reply();
    reply.array(3);
    reply.bulk("master");
    reply.integer(0); // The replication offset.
    reply.array(0);   // The replicas.
}

std::span<const Command> sentinelCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"role", 1, 0, 0, 0, nullptr, role},
        {"sentinel", -2, Connected, 0, 0, nullptr, sentinel},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
