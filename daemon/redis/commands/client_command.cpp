// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"

#include <algorithm>

/// CLIENT. Its lists are about the whole cluster.
namespace dynakv::redis {
namespace {

constexpr qsizetype kClientNameBytesMax = 1024;

bool isClientName(const QByteArray &name)
{
    return name.size() <= kClientNameBytesMax &&
           std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; });
}

/// Returns the filters of CLIENT LIST or CLIENT KILL, see ClientList::select().
std::expected<Args, QByteArray> clientFiltersOf(std::span<const QByteArray> words, bool kills,
                                                qint64 ownId)
{
    constexpr std::size_t kFilterWordsMax = 1000;
    if (kills && words.size() == 1)
        return Args{"addr", words[0]};
    Args filters{"not", QByteArray::number(kills ? ownId : 0)};
    const bool isOfIds = !kills && words.size() > 1 && isWord(words[0], "id");
    if (words.size() > kFilterWordsMax || (!isOfIds && words.size() % 2 != 0))
        return std::unexpected(kSyntaxError);
    for (std::size_t i = 1; i < words.size(); i += isOfIds ? 1 : 2) {
        const QByteArray name = isOfIds ? "id" : words[i - 1].left(16).toLower();
        const QByteArray value = words[i].left(kClientNameBytesMax);
        if ((name == "id" || name == "maxage") && toInteger(value) <= 0)
            return std::unexpected("ERR " + name + " should be greater than 0");
        if (name == "type" &&
            !QByteArrayList{"normal", "pubsub", "master", "replica", "slave"}.contains(
                value.toLower()))
            return std::unexpected("ERR Unknown client type '" + value + '\'');
        if (name == "skipme" && (isWord(value, "yes") || isWord(value, "no")))
            filters[1] = QByteArray::number(isWord(value, "yes") ? ownId : 0);
        else if (QByteArrayList{"id", "addr", "laddr", "type", "user", "maxage"}.contains(name))
            filters.insert(filters.end(), {name, name == "type" ? value.toLower() : value});
        else
            return std::unexpected(kSyntaxError);
    }
    return filters;
}

/// A token that is not unlimited reaches only its own connections.
void selectClients(const Args &args, bool kills, Session &session)
{
    auto filters = clientFiltersOf(std::span(args).subspan(2), kills, session.id);
    if (!filters)
        return session.reply().error(filters.error());
    if (const security::Rights &rights = *session.host.rights(); !rights.isUnlimited)
        filters->insert(filters->end(), {"token", QByteArray::number(rights.id)});
    using Lines = std::optional<std::set<QByteArray>>;
    const auto answer = [&session, kills, isOldForm = args.size() == 3](const Lines &lines) {
        Reply reply = session.reply();
        if (!lines)
            reply.error(kReplyTooLarge);
        else if (!kills)
            reply.verbatim(QByteArrayList(lines->begin(), lines->end()).join());
        else if (!isOldForm)
            reply.integer(std::ssize(*lines));
        else if (lines->empty())
            reply.error("ERR No such client");
        else
            reply.ok();
        if (kills && lines)
            session.host.logOperation("CLIENT KILL", QByteArray::number(std::ssize(*lines)));
        session.resume();
    };
    session.pause();
    session.context.channels.selectClients(*filters, kills, session.store.backHere<Lines>(answer));
}

/// A newer attribute is not shown, and neither is a value with spaces.
void setClientInfo(const Args &args, Session &session)
{
    if (isClientName(args[3]) && isWord(args[2], "lib-name"))
        session.facts.library = args[3];
    if (isClientName(args[3]) && isWord(args[2], "lib-ver"))
        session.facts.libraryVersion = args[3];
    session.reply().ok();
}

} // namespace

bool handlers::setClientName(const QByteArray &name, Session &session)
{
    if (!isClientName(name)) {
        session.reject("ERR Client names cannot contain spaces, newlines or special characters.");
        return false;
    }
    session.state.name = name;
    return true;
}

void handlers::client(Args &args, Session &session)
{
    static const std::map<QByteArray, int> kArities{{"getname", 2}, {"id", 2},    {"info", 2},
                                                    {"kill", -3},   {"list", -2}, {"setinfo", 4},
                                                    {"setname", 3}};
    const QByteArray what = args[1].left(16).toLower();
    Reply reply = session.reply();
    if (!kArities.contains(what))
        return reply.error(unknownSubcommand(args));
    if (!Command{.arity = kArities.at(what)}.fits(args))
        return reply.error(wrongArity(QByteArray("client|" + what)));
    if (what == "list" || what == "kill")
        return selectClients(args, what == "kill", session);
    if (what == "setinfo")
        return setClientInfo(args, session);
    if (what == "info") {
        const Args lines = session.context.channels.clients.select(
            Args{"id", QByteArray::number(session.id)}, session.store.wallMs(), false);
        reply.verbatim(lines.empty() ? QByteArray() : lines.front());
    } else if (what == "id") {
        // StackExchange.Redis sends this only on its connections for data.
        session.state.isSentinel = session.state.isSentinel.value_or(false);
        reply.integer(session.id);
    } else if (what == "getname" && session.state.name.isEmpty()) {
        reply.null();
    } else if (what == "getname") {
        reply.bulk(session.state.name);
    } else if (setClientName(args[2], session)) {
        reply.ok();
    }
}

} // namespace dynakv::redis
