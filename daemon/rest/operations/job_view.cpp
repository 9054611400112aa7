// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/operations/job_view.h"

#include "daemon/core/data/version.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "daemon/storage/file_keeper.h"
#include "shared/base/api/key_text.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace dynakv::rest {
namespace {

constexpr char kDeletionMark = 'd';

QJsonObject progressOf(const base::Job &job, const QString &mark, const QByteArray &kind)
{
    QJsonObject object{
        {QStringLiteral("id"), QString(mark + QString::number(job.id))},
        {QStringLiteral("kind"), QString::fromLatin1(kind)},
        {QStringLiteral("state"), QString::fromLatin1(toText(job.state))},
        {QStringLiteral("started_at"), timeOf(job.startedMs)},
        {QStringLiteral("records"), static_cast<qint64>(job.records)},
        {QStringLiteral("records_expected"), static_cast<qint64>(job.recordsExpected)}};
    if (job.endedMs != 0)
        object.insert(QStringLiteral("ended_at"), timeOf(job.endedMs));
    if (!job.detail.isEmpty())
        object.insert(QStringLiteral("detail"), QString::fromUtf8(job.detail));
    return object;
}

} // namespace

QJsonObject toJson(const storage::StorageJob &job)
{
    QJsonObject object = progressOf(job, {}, toText(job.kind));
    object.insert(QStringLiteral("bytes"), job.bytes);
    if (job.endedMs != 0)
        object.insert(QStringLiteral("writes_paused_us"), job.pausedUs);
    return object;
}

QJsonObject toJson(const PrefixDeletion &job)
{
    QJsonObject object = progressOf(job, QChar::fromLatin1(kDeletionMark), "delete_prefix");
    base::api::putBytes(object, QLatin1String("prefix"), job.prefix);
    if (job.hasGivenUp)
        object.insert(QStringLiteral("gave_up"), true);
    return object;
}

HttpReply acceptedReply(const QJsonObject &job, const ApiContext &context)
{
    const QByteArray node = core::toHex16(context.coordinator.clusterView()->self);
    HttpReply reply = jsonReply(QJsonObject{{QStringLiteral("job"), job},
                                            {QStringLiteral("node"), QString::fromLatin1(node)}});
    reply.status = 202;
    reply.headers.emplace_back("Location",
                               "/v1/jobs/" + job.value(QLatin1String("id")).toString().toLatin1() +
                                   "?node=" + node);
    return reply;
}

QJsonArray allJobs(const ApiContext &context)
{
    std::vector<std::pair<qint64, QJsonObject>> jobs;
    for (const storage::StorageJob &job : context.file.jobs())
        jobs.emplace_back(job.startedMs, toJson(job));
    for (const PrefixDeletion &job : context.deletions.all())
        jobs.emplace_back(job.startedMs, toJson(job));
    std::ranges::stable_sort(jobs, std::greater(), [](const auto &job) { return job.first; });
    QJsonArray rows;
    for (const auto &[startedMs, job] : jobs)
        rows.append(job);
    return rows;
}

std::optional<QJsonObject> findJob(const ApiContext &context, QByteArrayView id)
{
    const bool isDeletion = id.startsWith(kDeletionMark);
    const auto number = text::decimalFrom(isDeletion ? id.sliced(1) : id);
    const auto toObject = [](const auto &job) {
        return job ? std::optional(toJson(*job)) : std::nullopt;
    };
    if (!number)
        return std::nullopt;
    return isDeletion ? toObject(context.deletions.find(static_cast<quint64>(*number)))
                      : toObject(context.file.job(static_cast<quint64>(*number)));
}

bool cancelJob(const ApiContext &context, QByteArrayView id)
{
    const auto number =
        id.startsWith(kDeletionMark) ? text::decimalFrom(id.sliced(1)) : std::nullopt;
    if (number)
        context.deletions.cancel(static_cast<quint64>(*number));
    return number.has_value();
}

} // namespace dynakv::rest
