// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/handlers.h"
#include "daemon/redis/session.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// The events of Sentinel that tell a client about a failover. A channel is a sign and an event.
constexpr QByteArrayView kSentinelEvents[] = {
    "convert-to-slave",
    "failover-end",
    "failover-end-for-timeout",
    "odown",
    "reboot",
    "replica-reconf-done",
    "reset-master",
    "role-change",
    "sdown",
    "sentinel",
    "slave",
    "slave-reconf-done",
    "switch-master",
};

/// A pattern such as `*` is refused, because its client may wait for messages of a program.
bool isSentinelChannel(QByteArrayView name, bool isPattern)
{
    if (isPattern && name == QByteArrayView("switch-master"))
        return true; // node-redis omits this sign.
    const qsizetype signBytes = name.startsWith('+') || name.startsWith('-') ? 1
                                : isPattern && name.startsWith("[-+]")       ? 4
                                                                             : 0;
    return signBytes > 0 && std::ranges::count(kSentinelEvents, name.sliced(signBytes)) > 0;
}

std::set<QByteArray> &subscribedNames(Session &session, bool isPattern)
{
    return isPattern ? session.state.subscriptions.patterns : session.state.subscriptions.channels;
}

/// \a name is null if the client had no subscription to end.
void confirmSubscription(const QByteArray &command, const QByteArray *name, Session &session)
{
    Reply reply = session.reply();
    reply.encoded(reply.isResp3() ? ">3\r\n" : "*3\r\n");
    reply.bulk(command.toLower());
    if (name)
        reply.bulk(*name);
    else
        reply.null();
    reply.integer(session.state.subscriptions.count());
}

/// Answers if it returns false. Each name gets a reply that is much larger than the name.
bool hasFewChannels(const Args &args, Session &session)
{
    constexpr std::size_t kChannelsMax = 100;
    const auto isShort = [](const QByteArray &name) { return name.size() <= 256; };
    if (args.size() <= 1 + kChannelsMax && std::ranges::all_of(args, isShort))
        return true;
    session.reject("ERR DynaKV has no publish/subscribe. A command names at most 100 channels of "
                   "256 bytes");
    return false;
}

void addSubscriptions(const Args &args, Session &session, bool isPattern)
{
    if (!hasFewChannels(args, session))
        return;
    const auto names = std::span(args).subspan(1);
    for (const QByteArray &name : names) {
        if (!isSentinelChannel(name, isPattern))
            return session.reject("ERR DynaKV has no publish/subscribe. " + args[0].toUpper() +
                                  " takes only the channels of Sentinel, such as +switch-master");
    }
    for (const QByteArray &name : names) {
        subscribedNames(session, isPattern).insert(name);
        confirmSubscription(args[0], &name, session);
    }
}

void removeSubscriptions(const Args &args, Session &session, bool isPattern)
{
    if (!hasFewChannels(args, session))
        return;
    std::set<QByteArray> &subscribed = subscribedNames(session, isPattern);
    const Args names = args.size() > 1 ? Args(args.begin() + 1, args.end())
                                       : Args(subscribed.begin(), subscribed.end());
    if (names.empty())
        confirmSubscription(args[0], nullptr, session);
    for (const QByteArray &name : names) {
        subscribed.erase(name);
        confirmSubscription(args[0], &name, session);
    }
}

} // namespace

bool answerSubscriber(const Command &command, const Args &args, Session &session)
{
    const QByteArray name = command.name.toByteArray();
    if (session.state.isResp3 || name.endsWith("subscribe") || name == "quit" || name == "reset")
        return false;
    Reply reply = session.reply();
    if (name != "ping") {
        reply.error("ERR Can't execute '" + name +
                    "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                    "in this context");
    } else if (args.size() > 2) {
        reply.error(wrongArity(name));
    } else {
        reply.array(2);
        reply.bulk("pong");
        reply.bulk(args.size() == 2 ? args[1] : QByteArray(""));
    }
    return true;
}

void handlers::subscribe(Args &args, Session &session)
{
    addSubscriptions(args, session, false);
}

void handlers::psubscribe(Args &args, Session &session)
{
    addSubscriptions(args, session, true);
}

void handlers::unsubscribe(Args &args, Session &session)
{
    removeSubscriptions(args, session, false);
}

void handlers::punsubscribe(Args &args, Session &session)
{
    removeSubscriptions(args, session, true);
}

} // namespace dynakv::redis
