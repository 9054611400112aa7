// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/operations/job_view.h"
#include "daemon/storage/file_keeper.h"

namespace dynakv::rest {
namespace {

constexpr QByteArrayView kJobsPath("/v1/jobs/");

HttpResponse errorResponse(const base::Error &error)
{
    switch (error.code) {
    case base::ErrorCode::Invalid:
        return problemResponse(400, "bad_parameter", error.message);
    case base::ErrorCode::Conflict:
        return problemResponse(409, "conflict", error.message);
    case base::ErrorCode::NoSpace:
        return unavailableResponse("full", error.message);
    default:
        return unavailableResponse("unavailable", error.message);
    }
}

/// Returns 409 on a node without a data file. Not 503, because waiting would not help.
std::optional<HttpResponse> refusedWithoutFile(const ApiContext &context)
{
    if (context.settings.durability != core::Durability::Memory)
        return std::nullopt;
    return problemResponse(
        409, "memory_mode",
        "This node runs with --durability memory and has no file: ask another node.");
}

HttpResponse begunResponse(const base::Result<quint64> &begun, const ApiContext &context)
{
    if (!begun)
        return errorResponse(begun.error());
    const auto job = context.file.job(*begun);
    return acceptedResponse(job ? viewOf(*job) : JobView(), context);
}

/// Returns whether the client may see \a job. A client that may delete keys may also see the job
/// that deletes them.
bool hasWriteRight(const security::Rights &rights, const JobView &job)
{
    return rights.isUnlimited || (job.prefix && rights.mayWrite(*job.prefix));
}

/// Removes the prefix of a deletion if the client has no right to those keys.
JobView withoutHiddenPrefix(const security::Rights &rights, JobView job)
{
    if (job.prefix && !rights.mayRead(*job.prefix) && !rights.mayWrite(*job.prefix))
        job.prefix.reset();
    return job;
}

HttpResponse jobResponse(const JobView &job)
{
    return jsonResponse([&job](JsonWriter &json) { writeJob(json, job); });
}

/// Returns the job that \a request names, if its client may see it.
std::optional<JobView> jobFor(const HttpRequest &request, const ApiContext &context)
{
    auto job = findJob(context, QByteArrayView(request.path).sliced(kJobsPath.size()));
    return job && (request.rights->canMonitor || hasWriteRight(*request.rights, *job))
               ? std::optional(withoutHiddenPrefix(*request.rights, *job))
               : std::nullopt;
}

HandlerResult onFileThread(std::function<HandlerResult()> work)
{
    return Pending<FileWork>{{std::move(work)},
                             [](const FileWork::Outcome &result) { return std::move(*result); }};
}

HttpResponse noSuchJobResponse()
{
    return problemResponse(404, "no_such_job",
                           "There is no job of this number; a node forgets them when it stops.");
}

} // namespace

HandlerResult postCompact(const HttpRequest &, const Query &, const ApiContext &context)
{
    if (auto refused = refusedWithoutFile(context))
        return *std::move(refused);
    return onFileThread([&context] { return begunResponse(context.file.compact(), context); });
}

HandlerResult getJobs(const HttpRequest &request, const Query &, const ApiContext &context)
{
    return jsonResponse([&](JsonWriter &json) {
        json.beginArray("jobs");
        for (const JobView &job : allJobs(context)) {
            writeJob(json.beginObject(), withoutHiddenPrefix(*request.rights, job));
            json.endObject();
        }
        json.endArray();
    });
}

HandlerResult getJob(const HttpRequest &request, const Query &, const ApiContext &context)
{
    const auto job = jobFor(request, context);
    return job ? jobResponse(*job) : noSuchJobResponse();
}

HandlerResult deleteJob(const HttpRequest &request, const Query &, const ApiContext &context)
{
    const auto job = jobFor(request, context);
    if (!job)
        return noSuchJobResponse();
    if (!hasWriteRight(*request.rights, *job))
        return problemResponse(403, "forbidden", "The token does not allow this.");
    if (!cancelJob(context, QByteArrayView(request.path).sliced(kJobsPath.size())))
        return problemResponse(400, "bad_parameter", "Only a deletion by prefix can be stopped.");
    return jobResponse(*job);
}

HandlerResult postLogLevel(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto rules = query.value("level");
    if (rules && rules->isEmpty())
        return problemResponse(400, "bad_parameter", "The parameter 'level' is empty.");
    const auto changed = context.settings.process.changeLogRules(rules.value_or(QByteArray()));
    if (!changed)
        return errorResponse(changed.error());
    return jsonResponse([&](JsonWriter &json) {
        json.text("level", changed->now).text("before", changed->before);
    });
}

} // namespace dynakv::rest
