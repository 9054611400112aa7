// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"

/// SLOWLOG. It is about the whole cluster.
namespace dynakv::redis {
namespace {

using SlowTexts = std::optional<std::set<QByteArray>>;

void tellSlowEntry(const SlowLog::Entry &entry, Reply &reply)
{
    reply.array(6);
    reply.integer(entry.id);
    reply.integer(entry.wallMs / 1000);
    reply.integer(entry.tookUs);
    Args words{entry.command, entry.script, entry.key, "(waited for " + entry.cause + ')'};
    std::erase(words, QByteArray());
    reply.array(std::ssize(words));
    for (const QByteArray &word : words)
        reply.bulk(word);
    reply.bulk(entry.address);
    reply.bulk(entry.clientName);
}

void slowlog(Args &args, Session &session)
{
    const QByteArray what = args[1].left(16).toLower();
    if (what != "get" && what != "len" && what != "reset")
        return session.reject(unknownSubcommand(args));
    if (args.size() > (what == "get" ? 3 : 2))
        return session.reject(wrongArity(QByteArray("slowlog|" + what)));
    const qint64 count = args.size() == 3 ? toInteger(args[2]).value_or(-2) : 10;
    if (count < -1)
        return session.reject("ERR count should be greater than or equal to -1");
    const security::Rights &rights = *session.host.rights();
    Args request{"reset"};
    if (what != "reset") {
        const bool wantsAll = what == "len" || count == -1;
        request = {"get", QByteArray::number(wantsAll ? qint64{SlowLog::kEntriesMax} : count)};
    }
    if (!rights.isUnlimited && (what == "reset" || !rights.canMonitor))
        request.push_back(QByteArray::number(rights.id));
    const auto answer = [what, count, &session, rights](const SlowTexts &texts) {
        std::vector<SlowLog::Entry> entries =
            SlowLog::entriesFor(rights, texts.value_or(SlowTexts::value_type()));
        Reply reply = session.reply();
        if (what == "reset") {
            reply.ok();
        } else if (what == "len") {
            reply.integer(std::ssize(entries));
        } else {
            entries.resize(std::min(entries.size(), static_cast<std::size_t>(count)));
            reply.array(std::ssize(entries));
            for (const SlowLog::Entry &entry : entries)
                tellSlowEntry(entry, reply);
        }
        session.resume();
    };
    session.pause();
    session.context.channels.askSlowLogs(request, session.store.backHere<SlowTexts>(answer));
}

} // namespace

void handlers::setSlowTime(const QByteArray &microseconds, Session &session)
{
    if (toInteger(microseconds) < -1)
        return session.reject("ERR CONFIG SET failed (possibly related to argument "
                              "'slowlog-log-slower-than') - argument must be -1 or more");
    if (!session.allows({}, true))
        return;
    session.pause();
    session.context.channels.askSlowLogs(
        {"set", microseconds}, session.store.backHere<SlowTexts>([&session](const auto &) {
            session.reply().ok();
            session.resume();
        }));
}

std::span<const Command> handlers::slowLogCommands()
{
    static constexpr Command kTable[] = {
        {"slowlog", -2, Command::Alone, 0, 0, nullptr, slowlog},
    };
    return kTable;
}

} // namespace dynakv::redis
