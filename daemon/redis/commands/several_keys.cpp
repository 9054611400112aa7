// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"
#include "daemon/redis/sessions/session.h"

/// Reads of several keys that need no transaction, because this node has their leases.
namespace dynakv::redis {
namespace {

/// Answers MGET or EXISTS now. Returns false instead if a key has to wait, or if the reply is
/// large.
bool readAllAlone(const Command &command, const Args &args, Session &session)
{
    constexpr qsizetype kRepliesBytesMax = 256 * 1024;
    const bool isMget = command.name == "mget";
    QByteArray values;
    Reply reply(values, session.state.isResp3);
    qint64 count = 0;
    QByteArray key = session.state.prefix;
    const auto keyAt = [&](std::size_t index) -> const QByteArray & {
        key.resize(session.state.prefix.size());
        return key.append(args[index + 1]);
    };
    const auto read = [&](const QByteArray &, const core::Record *live) {
        count += live ? 1 : 0;
        if (isMget) {
            const KeyContext one(key, live, session.store.wallMs(), session.context.valueBytesMax);
            one.exists() && !one.kind() ? reply.bulk(one.value()) : reply.null();
        }
        return values.size() <= kRepliesBytesMax;
    };
    if (!session.mayReadNow() ||
        !session.store.readAloneTogether(args.size() - 1, std::cref(keyAt), std::cref(read)) ||
        !session.hasSpaceFor(values.size()))
        return false;
    if (isMget)
        session.reply().array(std::ssize(args) - 1);
    else
        session.reply().integer(count);
    session.reply().encoded(values);
    return true;
}

} // namespace

void handlers::readSeveral(Args &args, Session &session)
{
    if (const Command &command = *findCommand(args[0]); !readAllAlone(command, args, session))
        session.runOnKey(command, args);
}

} // namespace dynakv::redis
