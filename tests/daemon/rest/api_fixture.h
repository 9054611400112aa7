// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "daemon/table/table.h"
#include "tests/daemon/rest/fake_coordinator.h"
#include "tests/daemon/rest/fake_file_keeper.h"

#include <QJsonObject>

#include <memory>

namespace dynakv::test {

/// The environment of a request handler without a server: a real table, a fake node and a fake
/// file.
struct ApiFixture
{
    explicit ApiFixture(qint64 nowMs, qsizetype valueBytesMax = qsizetype{1} << 20);
    /// Calls the handler of \a request, and ends its wait for missing writes.
    rest::HandlerResult route(const http::HttpRequest &request);

    table::Table table = {};
    FakeCoordinator coordinator{table};
    FakeFileKeeper file = {};
    std::unique_ptr<rest::PrefixDeletions> deletions; ///< A test may destroy it early.
    rest::ApiContext context;
};

/// Returns a request as a handler gets it. \a target is a path with an optional query.
http::HttpRequest requestFor(http::Method method, const QByteArray &target);
/// Returns the first header with this name; empty if there is none.
QByteArray headerOf(const http::HttpResponse &response, const char *name);
QJsonObject objectOf(const http::HttpResponse &response);

} // namespace dynakv::test
