// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/http_names.h"
#include <algorithm>

namespace dynakv::rest {
namespace {

using base::api::LoadReport;
using Reports = std::vector<server::Activity::Report>;

/// Adds up the responses of all HTTP threads.
base::api::ProtocolLoad loadOf(const char *protocol, server::Port port, const Reports &reports)
{
    base::api::ProtocolLoad load{protocol};
    base::HistogramCounts tookUs;
    for (const server::Activity::Report &report : reports) {
        const server::Activity::Responses &part = report.responses[static_cast<std::size_t>(port)];
        const double seconds = static_cast<double>(std::max<qint64>(report.ms, 1)) / 1000;
        load.requestsPerSecond += static_cast<double>(part.tookUs.count) / seconds;
        load.errorsPerSecond += static_cast<double>(part.errors) / seconds;
        tookUs += part.tookUs;
    }
    load.p50Us = tookUs.percentile(500);
    load.p99Us = tookUs.percentile(990);
    return load;
}

} // namespace

HandlerResult getTop(const HttpRequest &request, const Query &, const ApiContext &context)
{
    Reports reports;
    LoadReport load{.mayHideKeys = !request.rights->mayRead({})};
    for (const auto &thread : context.allMetrics.threads) {
        const auto &report = reports.emplace_back(thread->connections.activity.report());
        std::ranges::copy_if(report.keys, std::back_inserter(load.keys),
                             [&](const auto &row) { return request.rights->mayRead(row.key); });
        std::ranges::copy(report.clients, std::back_inserter(load.clients));
    }
    load.keys = base::api::busiestOf(load.keys, LoadReport::kRowsMax);
    load.clients = base::api::busiestOf(load.clients, LoadReport::kRowsMax);
    load.protocols.push_back(loadOf("rest", server::Port::Http, reports));
    if (context.settings.process.redisStats().port != 0)
        load.protocols.push_back(loadOf("redis", server::Port::Second, reports));
    return jsonResponse([&load](JsonWriter &json) {
        writeProtocols(json, load.protocols);
        writeBusiest(json, load);
    });
}

} // namespace dynakv::rest
