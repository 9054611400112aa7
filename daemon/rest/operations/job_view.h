// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"
#include "daemon/rest/http_names.h"

#include <QJsonArray>
#include <QJsonObject>

#include <optional>

namespace dynakv::storage {
struct StorageJob;
}

/// Jobs as the API shows them. Jobs of the data file have a number as id. Jobs that delete keys
/// have a `d` before their number, so that ids are unique.
namespace dynakv::rest {

struct PrefixDeletion;

QJsonObject toJson(const storage::StorageJob &job);
QJsonObject toJson(const PrefixDeletion &job);

/// Returns 202 with \a job and its address. That names this node: behind a load balancer, the next
/// request can reach another one, which has jobs of its own.
HttpReply acceptedReply(const QJsonObject &job, const ApiContext &context);

/// Returns the jobs that this process remembers, newest first.
QJsonArray allJobs(const ApiContext &context);
std::optional<QJsonObject> findJob(const ApiContext &context, QByteArrayView id);
/// Asks the job \a id to stop. Returns false if it is no deletion: other jobs cannot be stopped.
bool cancelJob(const ApiContext &context, QByteArrayView id);

} // namespace dynakv::rest
