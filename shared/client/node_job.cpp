// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_job.h"

#include <QJsonDocument>
#include <QPointer>
#include <QTimer>

#include <utility>

namespace dynakv::client {
namespace {

constexpr int kJobPollMs = 200;

using Done = std::function<void(const Exchange &)>;

QByteArray bytesOf(const QJsonValue &value)
{
    return value.toString().toUtf8();
}

/// Repeats \a poll until the job has ended.
void follow(RestClient &client, Request poll, QObject *context, const Done &done)
{
    const auto handle = [=, &client](Exchange exchange) {
        const QJsonDocument job = QJsonDocument::fromJson(exchange.body);
        if (exchange.status == 200 && !job[u"ended_at"].isString())
            return follow(client, poll, context, done);
        Failure &failure = exchange.failure;
        if (exchange.status != 200) {
            const QByteArray why = exchange.status == 404 || exchange.status == 409
                                       ? "its node no longer knows it"
                                       : failure.message;
            failure = {failure.kind,
                       "it is not known how much the job has done, or whether it goes on: " + why};
        } else if (bytesOf(job[u"state"]) != "done") {
            failure.message = "the job has ended after " +
                              QByteArray::number(job[u"records"].toInteger()) +
                              " keys: " + bytesOf(job[u"detail"]);
        }
        done(exchange);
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

void runToEnd(RestClient &client, const Request &request, QObject *context, const Done &done)
{
    client.ask(request, context, [=, &client](const Exchange &exchange) {
        if (exchange.status != 202)
            return done(exchange);
        const QJsonDocument body = QJsonDocument::fromJson(exchange.body);
        const Request poll{.target = "/v1/jobs/" + bytesOf(body[u"job"][u"id"]).toPercentEncoding(),
                           .nodes = {exchange.node},
                           .member = bytesOf(body[u"node"]),
                           .isAbandoned = request.isAbandoned};
        follow(client, poll, context, done);
    });
}

} // namespace dynakv::client
