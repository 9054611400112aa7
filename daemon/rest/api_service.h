// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/connection.h"
#include "daemon/http/site.h"
#include "daemon/redis/sessions/request_run.h"
#include "daemon/rest/api_context.h"
#include "daemon/rest/metrics/request_log.h"
#include "daemon/rest/watch/watch_hub.h"
#include "shared/base/task_thread.h"

#include <QByteArrayList>

#include <list>
#include <memory>

namespace dynakv::rest {

/// The REST API on one HTTP thread. Calls the handler of each request and carries out its result:
/// sends the response, begins a stream, or submits a request to the node thread. The Coordinator
/// limits how many requests wait.
class ApiService final : public http::Service, public std::enable_shared_from_this<ApiService>
{
public:
    ApiService(ApiContext context, server::Worker &worker,
               std::shared_ptr<base::ReturnPath> returnPath);
    ~ApiService() override;

    [[nodiscard]] std::vector<http::RoutingRule> rules() override;
    void serve(const HttpRequest &request, std::optional<std::size_t> rule,
               http::Connection &client, qint64 arrivedUs) override;
    void stopping() override { m_watches.sendChanges(); }

private:
    void carryOut(HandlerResult &&result, http::Connection *client, const RequestTrace &trace);
    template <typename Request>
    void submit(Pending<Request> pending, http::Connection &client, RequestTrace trace);
    void runRedis(redis::Request request, http::Connection &client, redis::RequestRun::Done done);
    /// \a client is null if it has left.
    void answer(http::Connection *client, const RequestTrace &trace, HttpResponse response);

    const ApiContext m_context;
    server::Worker &m_worker;
    RequestLog m_log;
    QByteArrayList m_openOperations; ///< Audit lines that wait for their result.
    std::shared_ptr<base::ReturnPath> m_returnPath;
    WatchHub m_watches;
    std::list<redis::RequestRun> m_redisRuns;
    base::TaskThread m_fileThread; ///< This thread runs FileWork.
};

} // namespace dynakv::rest
