// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/refusals.h"

#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/protocol/unsupported_commands.h"
#include "shared/base/writes_beyond_limit.h"

#include <QLoggingCategory>

#include <algorithm>
#include <array>
#include <mutex>

namespace dynakv::redis {
namespace {

Q_LOGGING_CATEGORY(lcRefusals, "dynakv.redis")

struct RefusalKind
{
    const char *name = nullptr;
    const char *reason = nullptr; ///< A clause for the log. The error itself can have a value.
    /// An error has this kind if it contains one of these. One with `-` matches only at the start.
    std::array<QByteArrayView, 9> marks = {};
    bool isLimit = false; ///< The same command would fail again. See base::WritesBeyondLimit.
};

/// Also the kind of each other `ERR` that names DynaKV.
constexpr char kOtherRefusal[] = "other";
/// The first kind that matches counts. docs/monitoring.md lists them.
constexpr RefusalKind kRefusalKinds[] = {
    {"outcome_unknown", "its outcome is unknown", {"-ERR outcome unknown"}},
    {"unavailable", "the node or the cluster could not serve it then", {"-TRYAGAIN "}},
    {"no_space", "there is no space for it", {"-OOM "}},
    {"several_keys", "its keys could not change in one step", {"-CROSSSLOT "}},
    {"script_limit",
     "the script has passed a limit",
     {"the script was stopped", "a script has at most"},
     true},
    {"not_in_script", "it is not allowed in a script", {"not allowed from script"}},
    {"transaction_limit",
     "the transaction is too large",
     {"a transaction has at most", "the transaction handles more", "held memory for too long"},
     true},
    {"not_in_transaction", "it is not allowed in a transaction", {"allowed inside a transaction"}},
    {"key_size", "its key is too long", {"this key can have at most"}, true},
    {"value_size", "the value would exceed --max-value-bytes", {"(--max-value-bytes)"}, true},
    {"reply_size", "its reply would be too large", {"the reply would be too large"}, true},
    {"expiry_limit", "its expiry is after the year 9999", {"ends with the year 9999"}, true},
    {"request_size",
     "it is too large",
     {"the command has more than", "EXISTS takes at most", "pattern is too long",
      "invalid bulk length", "invalid multibulk length", "a channel has at most",
      "a token have at most", "publishes at most"},
     true},
    {"connections", "there are more clients than --max-connections allows", {"max number of"}},
    {"missed_message", "it has missed a message and was closed", {"subscriber has missed"}},
    {"notifications", "it asks for a class that is never sent", {"sends no notifications"}},
    {"older_member", "a member is not upgraded yet", {"when all members are upgraded"}},
    {kOtherRefusal, "DynaKV differs from Redis there", {"--redis-advertise"}},
};

/// Returns the part of \a text between \a before and the next \a after. Empty if there is none.
QByteArray textBetween(const QByteArray &text, QByteArrayView before, char after)
{
    const qsizetype mark = text.indexOf(before);
    const qsizetype begin = mark + before.size();
    const qsizetype end = mark < 0 ? -1 : text.indexOf(after, begin);
    return end < 0 ? QByteArray() : text.sliced(begin, end - begin);
}

/// Returns the kind of the refusal \a reply. Empty: it is none.
QByteArray refusalKindOf(QByteArrayView reply)
{
    constexpr qsizetype kSearchedBytesMax = 400;
    if (!reply.startsWith('-'))
        return {};
    const QByteArray error = reply.first(std::min(reply.size(), kSearchedBytesMax)).toByteArray();
    if (error.startsWith("-ERR unknown command '"))
        return unsupportedName(textBetween(error, "'", '\''));
    if (error.startsWith("-ERR unknown subcommand '"))
        return unsupportedName(textBetween(error, "only a part of ", '.') + '|' +
                               textBetween(error, "'", '\''));
    const auto isMarked = [&error](QByteArrayView mark) {
        return mark.startsWith('-') ? error.startsWith(mark)
                                    : !mark.isEmpty() && error.contains(mark);
    };
    for (const RefusalKind &kind : kRefusalKinds) {
        if (std::ranges::any_of(kind.marks, isMarked))
            return kind.name;
    }
    return error.startsWith("-ERR ") && error.contains("DynaKV") ? kOtherRefusal : QByteArray();
}

/// Calls \a visit with the kind of each refusal in \a reply.
void visitRefusals(QByteArrayView reply, bool isTransaction, const auto &visit)
{
    const auto visitOne = [&visit](QByteArrayView one) {
        if (const QByteArray kind = refusalKindOf(one); !kind.isEmpty())
            visit(kind);
    };
    if (isTransaction && reply.startsWith('*'))
        std::ranges::for_each(elementsOf(reply), visitOne);
    else
        visitOne(reply);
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

/// \a subject says what was refused, for people.
void countRefusal(const QByteArray &kind, qint64 count, const QByteArray &subject, bool isWrite)
{
    const auto *const known = std::ranges::find_if(
        kRefusalKinds, [&kind](const RefusalKind &each) { return kind == each.name; });
    if (isWrite && known != std::end(kRefusalKinds) && known->isLimit)
        base::WritesBeyondLimit::ofProcess().add(subject + " of a Redis client, because " +
                                                 known->reason);
    RefusalCounts &counts = RefusalCounts::ofProcess();
    std::unique_lock lock(counts.mutex);
    qint64 &total = counts.byKind[kind];
    total += count;
    if (total > count)
        return;
    lock.unlock();
    const QByteArray reason = known != std::end(kRefusalKinds) ? QByteArray(known->reason)
                                                               : QByteArray("DynaKV lacks " + kind);
    qCWarning(lcRefusals,
              "a Redis client got an error for %s, because %s; check that its program works. "
              "`dynakv status` and the metrics count further errors of the kind %s",
              subject.constData(), reason.constData(), kind.constData());
}

} // namespace

void countRefusalsIn(QByteArrayView reply, const Command *command, bool isWrite)
{
    const bool isExec = command != nullptr && command->name == "exec";
    if (!isExec && !reply.startsWith('-'))
        return;
    visitRefusals(reply, isExec, [command, isWrite](const QByteArray &kind) {
        countRefusal(kind, 1, command ? command->name.toByteArray().toUpper() : "a command",
                     isWrite);
    });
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

void CallRefusals::add(QByteArrayView reply)
{
    visitRefusals(reply, false, [this](const QByteArray &kind) { ++m_counts[kind]; });
}

void CallRefusals::countHidden(std::span<const QByteArrayView> replies, bool isTransaction) const
{
    std::map<QByteArray, qint64> hidden = m_counts;
    for (const QByteArrayView reply : replies)
        visitRefusals(reply, isTransaction, [&hidden](const QByteArray &kind) { --hidden[kind]; });
    for (const auto &[kind, count] : hidden) {
        if (count > 0) // Only a write can make a value too large.
            countRefusal(kind, count, "a command in a script", kind == "value_size");
    }
}

} // namespace dynakv::redis
