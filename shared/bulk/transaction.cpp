// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/transaction.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <utility>

namespace dynakv::bulk {
namespace {

QByteArray checkLine(const QByteArray &key, const QByteArray &version)
{
    base::api::JsonWriter json;
    json.beginObject().text("op", "check").bytes("key", key);
    if (version.isEmpty())
        json.text("if_none_match", "*");
    else
        json.text("if_match", version);
    return json.endObject().endLine().take();
}

QByteArray changeLine(const Change &change)
{
    const QByteArray version = change.before ? change.before->version : QByteArray();
    return change.after ? client::putLine(change.key, *change.after, !change.before, version)
                        : client::deleteLine(change.key, version);
}

/// Returns what \a change counts towards base::limits::kCommitBytesMax.
qsizetype commitBytesOf(const Change &change)
{
    constexpr qsizetype kFixedBytes = 21;
    const auto &value = change.after;
    return kFixedBytes + change.key.size() +
           (value ? value->bytes.size() + (value->isRaw ? value->contentType.size() : 0) : 0);
}

QByteArray exceededUnjoinedLimit(const std::vector<Change> &changes, const Premise &premise)
{
    if (changes.size() + premise.unchanged.size() > base::limits::kUnjoinedKeysMax)
        return "a transaction has at most 256 keys until all members are upgraded";
    qsizetype oldBytes = 0;
    qsizetype newBytes = 0;
    for (const auto &[key, seen] : premise.unchanged)
        oldBytes += seen.bytes;
    for (const Change &change : changes) {
        oldBytes += change.before ? change.before->bytes.size() : 0;
        newBytes += change.after ? change.after->bytes.size() : 0;
    }
    if (std::max(oldBytes, newBytes) > base::limits::kUnjoinedBytesMax)
        return "a transaction has at most 1 MiB of old values and 1 MiB of new ones until all "
               "members are upgraded";
    return {};
}

bool isForTransaction(const Change &change)
{
    return !change.isStale && !base::api::isHidden(change.key);
}

} // namespace

QByteArray exceededLimit(const std::vector<Change> &changes, qint64 featureLevel,
                         const Premise &premise)
{
    constexpr qint64 kJoinLevel = 3;
    if (featureLevel < kJoinLevel)
        return exceededUnjoinedLimit(changes, premise);
    if (std::cmp_greater(changes.size() + premise.unchanged.size(), base::limits::kBatchLinesMax))
        return "a transaction has at most 10,000 keys";
    qsizetype commitBytes = 0;
    qsizetype requestBytes = 0;
    for (const Change &change : changes) {
        commitBytes += commitBytesOf(change);
        if (commitBytes > base::limits::kCommitBytesMax)
            return "a transaction has at most 15 MiB of changes";
        requestBytes += changeLine(change).size();
    }
    for (const auto &[key, seen] : premise.unchanged)
        requestBytes += checkLine(key, seen.version).size();
    if (requestBytes > base::limits::kBatchBytesMax)
        return "the request of a transaction has at most 16 MiB";
    return {};
}

bool fitsIntoTransaction(const std::vector<Change> &changes, qint64 featureLevel,
                         const Premise &premise)
{
    return std::ranges::all_of(changes, isForTransaction) &&
           exceededLimit(changes, featureLevel, premise).isEmpty();
}

QByteArray whyInSteps(const std::vector<Change> &changes, const base::api::ClusterStatus &status,
                      const client::SafetyPolicy &policy)
{
    if (changes.size() < 2)
        return {};
    if (policy.isWaived)
        return "a transaction needs a majority";
    if (!std::ranges::all_of(changes, isForTransaction))
        return "a transaction cannot write history entries";
    return exceededLimit(changes, status.featureLevel);
}

void writeTogether(client::RestClient &client, const std::vector<Change> &changes, QObject *context,
                   const std::function<void(const TransactionEnd &)> &done, const Premise &premise)
{
    QByteArray lines;
    QByteArrayList keys;
    for (const Change &change : changes) {
        lines += changeLine(change);
        keys += change.key;
    }
    for (const auto &[key, seen] : premise.unchanged) {
        lines += checkLine(key, seen.version);
        keys += key;
    }
    const auto ended = [keys, done](const client::Result<std::vector<client::LineResult>> &answer) {
        using Kind = TransactionEnd::Kind;
        if (answer.ok())
            return done({});
        const base::api::Problem &problem = answer.failure.problem;
        const QByteArray key = keys.value(problem.extra[QLatin1String("line")].toInt() - 1);
        const Kind kind = answer.failure.outcomeUnknown ? Kind::Unknown
                          : !key.isEmpty()
                              ? (problem.status == 412 ? Kind::Conflict : Kind::Refused)
                          : problem.status == client::kUnavailable ? Kind::Unavailable
                                                                   : Kind::Failed;
        done({kind, answer.failure.message, key});
    };
    client.batch(lines, context, ended, true);
}

} // namespace dynakv::bulk
