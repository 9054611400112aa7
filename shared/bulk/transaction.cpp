// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/transaction.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::bulk {

static QByteArray checkLine(const QByteArray &key, const QByteArray &version)
{
    base::api::JsonWriter json;
    json.beginObject().text("op", "check").bytes("key", key);
    if (version.isEmpty())
        json.text("if_none_match", "*");
    else
        json.text("if_match", version);
    return json.endObject().endLine().take();
}

bool fitsIntoTransaction(const std::vector<Change> &changes, const Premise &premise)
{
    if (changes.size() + premise.unchanged.size() > base::limits::kUnjoinedKeysMax)
        return false;
    qsizetype oldBytes = 0;
    qsizetype newBytes = 0;
    for (const auto &[key, seen] : premise.unchanged)
        oldBytes += seen.bytes;
    for (const Change &change : changes) {
        if (change.isStale || base::api::isHidden(change.key))
            return false;
        oldBytes += change.before ? change.before->bytes.size() : 0;
        newBytes += change.after ? change.after->bytes.size() : 0;
    }
    return std::max(oldBytes, newBytes) <= base::limits::kUnjoinedBytesMax;
}

QByteArray whyInSteps(const std::vector<Change> &changes, const base::api::ClusterStatus &status,
                      const client::SafetyPolicy &policy)
{
    const auto isOlder = [](const auto &member) {
        return member.knownLevel == 1 && member.state != "left";
    };
    if (changes.size() < 2)
        return {};
    if (policy.isWaived)
        return "a transaction needs a majority";
    if (status.featureLevel == 1 && std::ranges::any_of(status.members, isOlder))
        return "a member is not upgraded";
    return fitsIntoTransaction(changes)
               ? ""
               : "a transaction has at most 256 keys and 1 MiB, and no history";
}

void writeTogether(client::RestClient &client, const std::vector<Change> &changes, QObject *context,
                   const std::function<void(const TransactionEnd &)> &done, const Premise &premise)
{
    QByteArray lines;
    QByteArrayList keys;
    for (const Change &change : changes) {
        const QByteArray version = change.before ? change.before->version : QByteArray();
        lines += change.after ? client::putLine(change.key, *change.after, !change.before, version)
                              : client::deleteLine(change.key, version);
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
        const Kind kind =
            answer.failure.outcomeUnknown ? Kind::Unknown
            : !key.isEmpty()              ? (problem.status == 412 ? Kind::Conflict : Kind::Refused)
            : problem.status == client::kUnavailable                            ? Kind::Unavailable
            : problem.code == "older_member" || problem.code == "bad_parameter" ? Kind::Impossible
                                                                                : Kind::Failed;
        done({kind, answer.failure.message, key});
    };
    client.batch(lines, context, ended, true);
}

} // namespace dynakv::bulk
