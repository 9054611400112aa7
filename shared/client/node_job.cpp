// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_job.h"

#include "shared/client/result_reader.h"
#include "shared/text/member_reader.h"

#include <QPointer>
#include <QTimer>

#include <utility>

namespace dynakv::client {
namespace {

constexpr int kJobPollMs = 100;

using Done = std::function<void(const Response &)>;
using Progress = std::function<void(const Job &)>;

base::Result<Job> readJob(const Response &response)
{
    text::MemberReader fields(response.body, "job");
    const QByteArray state = fields.text("state");
    return fields.result(Job{state == "running" ? Job::State::Running
                             : state == "done"  ? Job::State::Done
                                                : Job::State::Failed,
                             fields.optionalNumber("records").value_or(0),
                             fields.optionalNumber("records_expected").value_or(0),
                             fields.optionalNumber("bytes").value_or(0),
                             fields.optionalText("detail")});
}

/// Repeats \a poll until the job has ended.
void follow(RestClient &client, Request poll, QObject *context, const Done &done,
            const Progress &progress)
{
    const auto handle = [=, &client](Response response) {
        const Result<Job> job = resultOf(response, readJob);
        if (!job.ok()) {
            const QByteArray why = response.status == 404 || response.status == 409
                                       ? "its node no longer knows it"
                                       : job.failure.message;
            response.failure = {
                job.failure.kind,
                "it is not known how much the job has done, or whether it goes on: " + why};
            return done(response);
        }
        if (progress)
            progress(*job.value);
        if (job.value->state == Job::State::Running)
            return follow(client, poll, context, done, progress);
        if (job.value->state == Job::State::Failed) {
            response.failure.message = "the job has ended after " +
                                       QByteArray::number(job.value->records) +
                                       " keys: " + job.value->detail;
        }
        done(response);
    };
    QTimer::singleShot(kJobPollMs, context, [=, alive = QPointer(&client)]() mutable {
        // The poll itself is never abandoned: it must find its member to stop the job.
        if (const auto isAbandoned = std::exchange(poll.isAbandoned, {});
            isAbandoned && isAbandoned())
            poll.method = Method::Delete;
        if (alive)
            alive->ask(poll, context, handle);
    });
}

} // namespace

void runToEnd(RestClient &client, const Request &request, QObject *context, const Done &done,
              const Progress &progress)
{
    client.ask(request, context, [=, &client](const Response &response) {
        constexpr int accepted = 202;
        if (response.status != accepted)
            return done(response);
        const QJsonObject body = objectOf(response);
        const QByteArray id = body[u"job"][u"id"].toString().toUtf8();
        const Request poll{.target = "/v1/jobs/" + id.toPercentEncoding(),
                           .nodes = {response.node},
                           .member = body[u"node"].toString().toUtf8(),
                           .isAbandoned = request.isAbandoned};
        if (progress)
            progress({});
        follow(client, poll, context, done, progress);
    });
}

} // namespace dynakv::client
