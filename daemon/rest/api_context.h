// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/pages/collection_view.h"
#include "daemon/redis/sessions/request.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/metrics/http_metrics.h"
#include "daemon/rest/metrics/load_history.h"
#include "daemon/rest/metrics/token_use.h"
#include "daemon/rest/process_hooks.h"
#include "shared/base/limits.h"

#include <concepts>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <variant>
#include <vector>

namespace dynakv::redis {
struct Context;
}

namespace dynakv::table {
class Table;
}

namespace dynakv::storage {
class FileKeeper;
}

namespace dynakv::rest {

class PrefixDeletions;

/// Settings of the REST API. Those of the HTTP server are in http::HttpConfig.
struct ApiSettings
{
    qsizetype valueBytesMax = base::limits::kValueBytesDefault;
    QByteArray programVersion = {};
    core::Durability durability = core::Durability::Sync;         ///< Default of `durability`.
    core::WriteConcern writeConcern = core::kDefaultWriteConcern; ///< Default of `w`.
    core::ReadConcern readConcern = {};                           ///< Default of `r`.
    int watchBeatMs = 15'000; ///< Interval of keep-alive comments on an event stream.
    /// RestServer derives it from the connection limit.
    qint64 watchesMax = std::numeric_limits<qint64>::max();
    ProcessHooks process = {};
    redis::Context *redis = nullptr; ///< Outlives the server. Null: Redis commands get 503.
    qsizetype pageBytes = pages::Shape::kPageBytesDefault;
};

/// The objects and settings that handlers use. All of them outlive the handlers, and any thread may
/// use them.
struct ApiContext
{
    const table::Table &table;
    core::Coordinator &coordinator;
    storage::FileKeeper &file;
    PrefixDeletions &deletions;
    std::function<qint64()> wallMs; ///< Unix time, decides which values have expired.
    ApiSettings settings = {};
    /// The metrics of this thread.
    std::shared_ptr<HttpMetrics> metrics = std::make_shared<HttpMetrics>();
    AllMetrics allMetrics = {{metrics}};
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
    std::shared_ptr<TokenUse> tokens = std::make_shared<TokenUse>();
    std::shared_ptr<const LoadHistory> load = std::make_shared<LoadHistory>();
};

/// A request for the node thread, and a function that converts its outcome to a response.
template <typename Request>
struct Pending
{
    Request request = {};
    std::function<HttpResponse(const typename Request::Outcome &)> toResponse = {};
};

struct HandlerResult;

/// A step that uses the data directory. It runs on another thread, because a disk can hang.
struct FileWork
{
    using Outcome = std::shared_ptr<HandlerResult>;
    std::function<HandlerResult()> run = {};
};

/// A question that redis::Channels asks all nodes.
struct QuestionToAll
{
    using Outcome = std::optional<std::set<QByteArray>>;
    std::function<void(redis::Context &, std::function<void(Outcome)>)> ask = {};
};

/// A further step may follow these requests: for example, the writes of a batch after its gets.
template <typename Request>
    requires std::same_as<Request, core::ReadGroup> ||
             std::same_as<Request, core::ListingRequest> ||
             std::same_as<Request, core::WriteGroup> ||
             std::same_as<Request, core::WaitForWrites> ||
             std::same_as<Request, core::SnapshotRequest> ||
             std::same_as<Request, core::CutRequest> || std::same_as<Request, core::ReadRequest> ||
             std::same_as<Request, core::TransactionRequest> || std::same_as<Request, FileWork>
struct Pending<Request>
{
    Request request = {};
    std::function<HandlerResult(const typename Request::Outcome &)> toResponse = {};
};

/// An endless stream of changes.
struct PendingWatch
{
    QByteArray prefix = {};
    bool hasValues = false;
    std::optional<QByteArray> after = {}; ///< The last event id that the client has seen.
    int heartbeatMs = 0;                  ///< Interval of additional comments; 0 for none.
    qint64 sinceMs = 0;                   ///< No change before this Unix time is repeated.
};

/// An endless stream of messages.
struct PendingChannels
{
    std::vector<QByteArray> patterns = {};
    std::shared_ptr<const security::Rights> rights = {};
};

using AnyHandlerResult =
    core::ForEachRequest<Pending, HttpResponse, PendingWatch, PendingChannels,
                         Pending<QuestionToAll>, Pending<FileWork>, Pending<redis::Request>>;
/// The result of a handler: the response itself, or what is needed to answer.
struct HandlerResult : AnyHandlerResult
{
    using AnyHandlerResult::AnyHandlerResult;
    std::vector<QByteArray> batchKeys = {}; ///< The keys in the lines of a batch.
    bool hasForbiddenLines = false;         ///< The token does not allow some lines of a batch.
    bool writesHistory = false; ///< The request writes history entries, so it is audited.
};

} // namespace dynakv::rest
