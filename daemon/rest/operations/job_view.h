// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"
#include "daemon/rest/http_names.h"
#include "shared/base/job.h"

#include <optional>
#include <vector>

namespace dynakv::storage {
struct StorageJob;
}

/// Jobs as the API shows them. Jobs of the data file have a number as id. Jobs that delete keys
/// have a `d` before their number, so that ids are unique.
namespace dynakv::rest {

struct PrefixDeletion;

struct JobView
{
    QByteArray id = {};
    QByteArray kind = {};
    base::Job progress = {};
    std::optional<QByteArray> prefix = {}; ///< The keys that a deletion removes.
    bool hasGivenUp = false;
    std::optional<qint64> bytes = {};    ///< The size of the file that a compaction has written.
    std::optional<qint64> pausedUs = {}; ///< How long an ended compaction has held writes up.
};

JobView viewOf(const storage::StorageJob &job);
JobView viewOf(const PrefixDeletion &job);
/// Adds the members of \a job to the open object of \a json.
void writeJob(JsonWriter &json, const JobView &job);

/// Returns 202 with \a job and its address. That names this node: behind a load balancer, the next
/// request can reach another one, which has jobs of its own.
HttpResponse acceptedResponse(const JobView &job, const ApiContext &context);

/// Returns the jobs that this process remembers, newest first.
std::vector<JobView> allJobs(const ApiContext &context);
std::optional<JobView> findJob(const ApiContext &context, QByteArrayView id);
/// Asks the job \a id to stop. Returns false if it is no deletion: other jobs cannot be stopped.
bool cancelJob(const ApiContext &context, QByteArrayView id);

} // namespace dynakv::rest
