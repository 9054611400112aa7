// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/refusals.h"

#include "shared/base/writes_beyond_limit.h"

#include <QLoggingCategory>

#include <algorithm>
#include <map>
#include <mutex>

namespace dynakv::redis {
namespace {

Q_LOGGING_CATEGORY(lcRefusals, "dynakv.redis")

struct RefusalKind
{
    QByteArray name = {};   ///< docs/monitoring.md lists them. Empty: it is no refusal.
    QByteArray reason = {}; ///< A clause for the log. The error itself can have a value.
    bool isLimit = false;   ///< The same command would fail again. See base::WritesBeyondLimit.
};

RefusalKind refusalKindOf(const ErrorNote &note)
{
    using enum Error::Kind;
    if (note.isUnknown)
        return {"outcome_unknown", "its outcome is unknown"};
    switch (note.kind) {
    case Plain:
    case MayNotRead:
    case MayNotWrite:
        return {};
    case Unsupported:
        return {note.missing, "DynaKV lacks " + note.missing};
    case Unavailable:
    case LongLock:
        return {"unavailable", "the node or the cluster could not serve it then"};
    case NoSpace:
        return {"no_space", "there is no space for it"};
    case SeveralKeys:
        return {"several_keys", "its keys could not change in one step"};
    case ScriptLimit:
        return {"script_limit", "the script has passed a limit", true};
    case NotInScript:
        return {"not_in_script", "it is not allowed in a script"};
    case TransactionLimit:
        return {"transaction_limit", "the transaction is too large", true};
    case NotInTransaction:
        return {"not_in_transaction", "it is not allowed in a transaction"};
    case KeySize:
        return {"key_size", "its key is too long", true};
    case ValueSize:
        return {"value_size", "the value would exceed --max-value-bytes", true};
    case ReplySize:
        return {"reply_size", "its reply would be too large", true};
    case ExpiryLimit:
        return {"expiry_limit", "its expiry is after the year 9999", true};
    case RequestSize:
        return {"request_size", "it is too large", true};
    case Connections:
        return {"connections", "there are more clients than --max-connections allows"};
    case MissedMessage:
        return {"missed_message", "it has missed a message and was closed"};
    case Notifications:
        return {"notifications", "it asks for a class that is never sent"};
    case Other:
        break;
    }
    return {"other", "DynaKV differs from Redis there"}; // Also a kind of a newer member.
}

struct RefusalCounts
{
    std::mutex mutex;
    std::map<QByteArray, qint64> byKind;

    static RefusalCounts &ofProcess()
    {
        static RefusalCounts counts;
        return counts;
    }
};

/// \a subject says what was refused, for people. \a writes of these refusals were those of writes.
void addRefusals(const RefusalKind &kind, qint64 count, const QByteArray &subject, qint64 writes)
{
    for (qint64 i = 0; kind.isLimit && i < writes; ++i)
        base::WritesBeyondLimit::ofProcess().add(subject + " of a Redis client, because " +
                                                 kind.reason);
    RefusalCounts &counts = RefusalCounts::ofProcess();
    std::unique_lock lock(counts.mutex);
    qint64 &total = counts.byKind[kind.name];
    total += count;
    if (total > count)
        return;
    lock.unlock();
    qCWarning(lcRefusals,
              "a Redis client got an error for %s, because %s; check that its program works. "
              "`dynakv status` and the metrics count further errors of the kind %s",
              subject.constData(), kind.reason.constData(), kind.name.constData());
}

} // namespace

void countRefusals(std::span<const ErrorNote> notes, const RefusedCommand &command)
{
    for (const ErrorNote &note : notes) {
        const RefusalKind kind = refusalKindOf(note);
        if (kind.name.isEmpty())
            continue;
        if (note.isOfCall) // Only a write can make a value too large.
            addRefusals(kind, note.count, "a command in a script",
                        note.kind == Error::Kind::ValueSize ? 1 : 0);
        else
            addRefusals(kind, note.count,
                        command.name.isEmpty() ? "a command" : command.name.toByteArray().toUpper(),
                        command.isWrite ? note.count : 0);
    }
}

void countRefusal(const Error &error, const RefusedCommand &command)
{
    const ErrorNote note = ErrorNote::of(error);
    countRefusals({&note, 1}, command);
}

base::api::RedisRefusals refusals()
{
    base::api::RedisRefusals all;
    RefusalCounts &counts = RefusalCounts::ofProcess();
    const std::scoped_lock lock(counts.mutex);
    for (const auto &[kind, count] : counts.byKind)
        all.push_back({kind, count});
    std::ranges::stable_sort(all, std::greater(), &base::api::RedisRefusal::count);
    return all;
}

base::api::RedisRefusals mainRefusals()
{
    base::api::RedisRefusals all = refusals();
    while (all.size() > base::api::kRedisRefusalKindsMax) {
        const qint64 count = all.back().count;
        all.pop_back();
        all.back() = {"more", all.back().count + count};
    }
    return all;
}

} // namespace dynakv::redis
