// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/scripting/lua_sandbox.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/sessions/session.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

constexpr std::size_t kNamesMax = base::limits::kBatchLinesMax;

/// \a name is null if the client had no subscription to end.
void confirmSubscription(const QByteArray &command, const QByteArray *name, Session &session)
{
    Reply reply = session.reply();
    reply.push(3);
    reply.bulk(command.toLower());
    if (name)
        reply.bulk(*name);
    else
        reply.null();
    reply.integer(session.subscriber().count());
}

/// Answers if it returns false.
bool areChannels(std::span<const QByteArray> names, Session &session)
{
    const auto isShort = [](const QByteArray &name) { return name.size() <= kChannelBytesMax; };
    if (names.size() <= kNamesMax && std::ranges::all_of(names, isShort))
        return true;
    session.reject("ERR a command has at most 10000 channels of 1000 bytes");
    return false;
}

bool mayHear(const QByteArray &channel, const Session &session)
{
    return session.host.rights()->mayRead(keyOfChannel(channel));
}

/// Answers if it returns false.
bool mayHearAll(std::span<const QByteArray> channels, Session &session)
{
    const auto refused = std::ranges::find_if(channels, [&session](const QByteArray &channel) {
        return !isChannelOfNodes(channel) && !mayHear(channel, session);
    });
    if (refused == channels.end())
        return true;
    session.host.logRefusal("NOPERM");
    session.reject(Error(Error::Kind::MayNotRead,
                         "NOPERM this user has no permissions to access one of the channels used "
                         "as arguments: the token must allow reading the prefix " +
                             keyOfChannel(*refused).left(128)));
    return false;
}

/// Answers if it returns false.
bool reachesOthers(Session &session)
{
    const core::ClusterView &view = session.store.view();
    const bool isInside = !lacksMajority(view) && (!view.isOutside() || view.hasStandIn);
    if (!isInside)
        session.reject(Error(Error::Kind::Unavailable,
                             "TRYAGAIN this node is not ready or reaches no majority"));
    return isInside;
}

void addSubscriptions(const Args &args, Session &session, bool isPattern)
{
    const auto names = std::span(args).subspan(1);
    if (!areChannels(names, session) || (!isPattern && !mayHearAll(names, session)))
        return;
    Subscriber &subscriber = session.subscriber();
    if (isPattern && !subscriber.hasSpaceFor(names))
        return session.reject(Error(Error::Kind::RequestSize,
                                    "ERR the patterns of a token have at most 32 KiB at "
                                    "one node, from their first wildcards"));
    for (const QByteArray &name : names) {
        subscriber.add(name, isPattern);
        confirmSubscription(args[0], &name, session);
    }
    session.isReplyFirst = true; // A message of these channels may be waiting already.
}

void removeSubscriptions(const Args &args, Session &session, bool isPattern)
{
    if (!areChannels(std::span(args).subspan(1), session))
        return;
    Subscriber &subscriber = session.subscriber();
    const std::set<QByteArray> &subscribed = subscriber.names(isPattern);
    const Args names = args.size() > 1 ? Args(args.begin() + 1, args.end())
                                       : Args(subscribed.begin(), subscribed.end());
    if (names.empty())
        confirmSubscription(args[0], nullptr, session);
    for (const QByteArray &name : names) {
        subscriber.remove(name, isPattern);
        confirmSubscription(args[0], &name, session);
    }
}

void countSubscribers(const Args &channels, Session &session)
{
    if (!areChannels(channels, session) || !mayHearAll(channels, session))
        return;
    session.pause();
    const auto answer = [channels, &session](const std::vector<qint64> &counts) {
        Reply reply = session.reply();
        reply.array(2 * std::ssize(channels));
        for (std::size_t i = 0; i < channels.size(); ++i) {
            reply.bulk(channels[i]);
            reply.integer(counts[i]);
        }
        session.resume();
    };
    session.context.channels.countSubscribers(channels,
                                              session.store.backHere<std::vector<qint64>>(answer));
}

/// Returns what answers a command with the names, by \a write.
Channels::Names answerNames(Session &session, std::function<void(std::set<QByteArray>)> write)
{
    session.pause();
    using Names = std::optional<std::set<QByteArray>>;
    const auto memory = session.store.newReservation();
    const auto answer =
        session.store.backHere<Names>([&session, memory, write = std::move(write)](Names names) {
            if (names)
                write(*std::move(names));
            else
                session.reply().error(kReplyTooLarge);
            session.resume();
        });
    const auto refuse = session.store.backHere<Error>([&session](const Error &error) {
        session.reply().error(error);
        session.resume();
    });
    // The names are counted before they wait for the connection's thread.
    return [memory, answer, refuse](Names names) {
        qsizetype bytes = 0;
        if (names) {
            for (const QByteArray &name : *names)
                bytes += name.size() + Subscriber::kNameOverheadBytes;
        }
        if (memory->take(bytes))
            answer(std::move(names));
        else
            refuse(kNoSpace);
    };
}

void listChannels(const QByteArray &pattern, Session &session)
{
    if (!areChannels({&pattern, 1}, session))
        return;
    session.context.channels.listChannels(
        pattern, answerNames(session, [&session](auto names) {
            std::erase_if(names, [&session](const auto &each) { return !mayHear(each, session); });
            Reply reply = session.reply();
            reply.array(std::ssize(names));
            for (const QByteArray &name : names)
                reply.bulk(name);
        }));
}

} // namespace

namespace handlers {

void publish(Args &args, Session &session)
{
    if (reachesOthers(session))
        session.publish(args[1], args[2]);
}

/// In a script or a transaction. For the latter, the pipeline corrects the number of receivers.
void publishLater(const Args &args, KeyContext &keyContext, Reply &reply)
{
    if (const Fault fault = publishFault(args, keyContext.channelGrant, keyContext.valueBytesMax()))
        return reply.error(*fault);
    keyContext.publishedBytes += bytesOf(args);
    if (keyContext.publishedBytes > base::limits::kValueBytesMax)
        keyContext.fault = Error::unchanged(
            Error::Kind::RequestSize, "ERR a script or a transaction publishes at most 16 MiB");
    else
        keyContext.published.push_back({args[1], args[2]});
    if (!keyContext.isInScript || keyContext.audience == nullptr)
        return reply.integer(0);
    const auto mayWork = [&keyContext](qsizetype steps) {
        keyContext.addWork(steps);
        return !keyContext.hasWorkedTooLong();
    };
    reply.integer(keyContext.audience->receiversOf(args[1], mayWork));
    if (keyContext.hasWorkedTooLong() && !keyContext.fault)
        keyContext.reachLimit(
            Error::unchanged(Error::Kind::ScriptLimit, "ERR the script was stopped, because " +
                                                           QByteArray(LuaSandbox::kTooLong)));
}

void pubsub(Args &args, Session &session)
{
    const QByteArray what = args[1].left(16).toLower();
    if (what != "channels" && what != "numsub" && what != "numpat")
        return session.reject(unknownSubcommand(args));
    if (args.size() > (what == "numsub" ? args.size() : what == "channels" ? 3U : 2U))
        return session.reject(wrongArity("pubsub|" + what));
    if (!reachesOthers(session))
        return;
    if (what == "numsub")
        return countSubscribers({args.begin() + 2, args.end()}, session);
    if (what == "channels")
        return listChannels(args.size() == 3 ? args[2] : "*", session);
    session.context.channels.listPatterns(answerNames(
        session, [&session](const auto &names) { session.reply().integer(std::ssize(names)); }));
}

void subscribe(Args &args, Session &session)
{
    addSubscriptions(args, session, false);
}

void psubscribe(Args &args, Session &session)
{
    addSubscriptions(args, session, true);
}

void unsubscribe(Args &args, Session &session)
{
    removeSubscriptions(args, session, false);
}

void punsubscribe(Args &args, Session &session)
{
    removeSubscriptions(args, session, true);
}

std::span<const Command> subscribeCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"psubscribe", -2, Alone | Connected, 0, 0, nullptr, psubscribe},
        {"publish", 3, Publishes, 0, 0, publishLater, publish},
        {"pubsub", -2, Alone, 0, 0, nullptr, pubsub},
        {"punsubscribe", -1, Alone | Connected, 0, 0, nullptr, punsubscribe},
        {"subscribe", -2, Alone | Connected, 0, 0, nullptr, subscribe},
        {"unsubscribe", -1, Alone | Connected, 0, 0, nullptr, unsubscribe},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
