// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/eviction_policy.h"
#include "daemon/redis/protocol/glob.h"
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/channels/notify_setting.h"
#include "daemon/redis/sessions/session.h"

#include <algorithm>

/// CONFIG, with the settings that clients read, and those that they change.
namespace dynakv::redis {
namespace {

constexpr char kNotifySetting[] = "notify-keyspace-events";
constexpr char kSlowSetting[] = "slowlog-log-slower-than";

bool asksFor(const Args &args, QByteArrayView setting)
{
    return std::any_of(args.begin() + 2, args.end(), [setting](const QByteArray &pattern) {
        return pattern.size() <= 64 && matchesGlob(pattern.toLower(), setting);
    });
}

void writeSettings(const Args &args, const QByteArray &notifyFlags, Session &session)
{
    std::vector<std::pair<QByteArray, QByteArray>> settings{
        {"appendonly", "yes"},
        {"databases", QByteArray::number(kDatabases)},
        {"maxclients", QByteArray::number(session.context.clientsMax)},
        {"maxmemory-policy", evictionPolicyOf(session.store.view().caches, session.state.prefix)},
        {kNotifySetting, notifyFlags},
        {"proto-max-bulk-len", QByteArray::number(session.context.valueBytesMax)},
        {"save", ""},
        {kSlowSetting, QByteArray::number(session.context.channels.slowLog.slowUs)},
        {"slowlog-max-len", QByteArray::number(SlowLog::kEntriesMax)},
        {"timeout", "0"}};
    std::erase_if(settings, [&args](const auto &each) { return !asksFor(args, each.first); });
    Reply reply = session.reply();
    reply.map(std::ssize(settings));
    for (const auto &[name, value] : settings) {
        reply.bulk(name);
        reply.bulk(value);
    }
}

void getSettings(const Args &args, Session &session)
{
    if (args.size() < 3)
        return session.reject(wrongArity("config|get"));
    if (!asksFor(args, kNotifySetting))
        return writeSettings(args, {}, session);
    session.pause();
    session.store.read(kNotifyKey, [args, &session](const Store::Found &found, const auto &error) {
        if (!error)
            writeSettings(args, notifyFlagsOf(found.live()), session);
        else
            session.reject(*error);
        session.resume();
    });
}

/// Answers if it returns false.
bool mayWriteDatabase(Session &session)
{
    for (int database = 1; database < kDatabases; ++database) {
        if (session.host.rights()->mayWrite(prefixOf(database)))
            return true;
    }
    return session.allows(prefixOf(0), true);
}

void setSetting(const Args &args, Session &session)
{
    if (args.size() < 4 || args.size() % 2 != 0)
        return session.reject(wrongArity("config|set"));
    if (args.size() == 4 && isWord(args[2], kSlowSetting))
        return handlers::setSlowTime(args[3], session);
    if (args.size() > 4 || !isWord(args[2], kNotifySetting))
        return session.reject(Error(Error::Kind::Other,
                                    "ERR CONFIG SET changes only notify-keyspace-events and "
                                    "slowlog-log-slower-than in DynaKV"));
    const auto flags = checkedNotifyFlags(args[3]);
    if (!flags)
        return session.reject(
            {flags.error().kind, "ERR CONFIG SET failed (possibly related to argument "
                                 "'notify-keyspace-events') - " +
                                     flags.error().text});
    if (!mayWriteDatabase(session))
        return;
    Task task = session.taskFor(kNotifyKey, *findCommand("set"),
                                {"set", nameOf(kNotifyKey).toByteArray(), *flags});
    task.prefix.clear();
    session.run(std::move(task));
}

} // namespace

namespace handlers {

void config(Args &args, Session &session)
{
    session.state.isSentinel = session.state.isSentinel.value_or(false);
    if (isWord(args[1], "get"))
        getSettings(args, session);
    else if (isWord(args[1], "set"))
        setSetting(args, session);
    else
        session.reject(unknownSubcommand(args));
}

std::span<const Command> configCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"config", -2, Alone, 0, 0, nullptr, config},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis
