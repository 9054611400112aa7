// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/qt_router.h"

namespace dynakv::http {

class Connection;

/// Handles the requests of one HTTP thread. It outlives the connections of that thread.
///
/// Thread: made, used and destroyed on that thread.
class Service
{
public:
    virtual ~Service() = default;

    [[nodiscard]] virtual std::vector<RoutingRule> rules() = 0;
    /// Handles \a request, and calls Connection::answer() of \a client once, now or later. \a rule
    /// is the index in rules() of the first one that matches. \a arrivedUs is when the request was
    /// complete, by server::Worker::nowUs().
    virtual void serve(const HttpRequest &request, std::optional<std::size_t> rule,
                       Connection &client, qint64 arrivedUs) = 0;
    /// Called when the server stops, before it ends the streams.
    virtual void stopping() = 0;
};

} // namespace dynakv::http
