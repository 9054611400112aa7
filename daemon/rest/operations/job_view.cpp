// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/operations/job_view.h"

#include "daemon/core/data/version.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "daemon/storage/file_keeper.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace dynakv::rest {
namespace {

constexpr char kDeletionMark = 'd';

} // namespace

JobView viewOf(const storage::StorageJob &job)
{
    return {.id = QByteArray::number(job.id),
            .kind = toText(job.kind),
            .progress = job,
            .bytes = job.bytes,
            .pausedUs = job.endedMs == 0 ? std::nullopt : std::optional(job.pausedUs)};
}

JobView viewOf(const PrefixDeletion &job)
{
    return {kDeletionMark + QByteArray::number(job.id), "delete_prefix", job, job.prefix,
            job.hasGivenUp};
}

void writeJob(JsonWriter &json, const JobView &job)
{
    const base::Job &progress = job.progress;
    json.text("id", job.id).text("kind", job.kind).text("state", toText(progress.state));
    json.timestamp("started_at", progress.startedMs);
    if (progress.endedMs != 0)
        json.timestamp("ended_at", progress.endedMs);
    json.integer("records", static_cast<qint64>(progress.records));
    json.integer("records_expected", static_cast<qint64>(progress.recordsExpected));
    if (!progress.detail.isEmpty())
        json.text("detail", progress.detail);
    if (job.prefix)
        json.bytes("prefix", *job.prefix);
    if (job.hasGivenUp)
        json.flag("gave_up", true);
    if (job.bytes)
        json.integer("bytes", *job.bytes);
    if (job.pausedUs)
        json.integer("writes_paused_us", *job.pausedUs);
}

HttpResponse acceptedResponse(const JobView &job, const ApiContext &context)
{
    const QByteArray node = core::toHex16(context.coordinator.clusterView()->self);
    HttpResponse response = jsonResponse([&](JsonWriter &json) {
        writeJob(json.beginObject("job"), job);
        json.endObject().text("node", node);
    });
    response.status = 202;
    response.headers.emplace_back("Location", "/v1/jobs/" + job.id + "?node=" + node);
    return response;
}

std::vector<JobView> allJobs(const ApiContext &context)
{
    std::vector<JobView> jobs;
    for (const storage::StorageJob &job : context.file.jobs())
        jobs.push_back(viewOf(job));
    for (const PrefixDeletion &job : context.deletions.all())
        jobs.push_back(viewOf(job));
    std::ranges::stable_sort(jobs, std::greater(),
                             [](const JobView &job) { return job.progress.startedMs; });
    return jobs;
}

std::optional<JobView> findJob(const ApiContext &context, QByteArrayView id)
{
    const bool isDeletion = id.startsWith(kDeletionMark);
    const auto number = text::decimalFrom(isDeletion ? id.sliced(1) : id);
    const auto toView = [](const auto &job) {
        return job ? std::optional(viewOf(*job)) : std::nullopt;
    };
    if (!number)
        return std::nullopt;
    return isDeletion ? toView(context.deletions.find(static_cast<quint64>(*number)))
                      : toView(context.file.job(static_cast<quint64>(*number)));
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
