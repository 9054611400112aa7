// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_job.h"

#include <QJsonDocument>
#include <QPointer>
#include <QTimer>

namespace dynakv::client {

constexpr int kJobPollMs = 200;

void runToEnd(RestClient &client, const Request &request, QObject *context,
              const std::function<void(const Exchange &)> &done)
{
    client.ask(request, context, [=, &client](Exchange exchange) {
        const QJsonDocument body = QJsonDocument::fromJson(exchange.body);
        const auto bytes = [](const QJsonValue &value) { return value.toString().toUtf8(); };
        const QByteArray state = bytes(body[u"state"]);
        const bool isJob = exchange.status == 200 && request.target.startsWith("/v1/jobs/");
        if (exchange.status != 202 && (!isJob || body[u"ended_at"].isString())) {
            if (isJob && state != "done")
                exchange.failure.message = "the job has not finished: " + bytes(body[u"detail"]);
            return done(exchange);
        }
        Request poll{.target = request.target, .mayFailOver = false};
        if (!isJob)
            poll.target = "/v1/jobs/" + bytes(body[u"job"][u"id"]).toPercentEncoding() +
                          "?node=" + bytes(body[u"node"]).toPercentEncoding();
        QTimer::singleShot(kJobPollMs, context, [=, alive = QPointer(&client)] {
            if (alive)
                runToEnd(*alive, poll, context, done);
        });
    });
}

} // namespace dynakv::client
