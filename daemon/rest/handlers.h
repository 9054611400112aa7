// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"
#include "daemon/rest/query.h"

/// The handlers of all requests. router.cpp has the table of their paths and parameters.
namespace dynakv::rest {

using Handler = HandlerResult(const HttpRequest &request, const Query &query,
                              const ApiContext &context);

// Single keys.
Handler getKey;
Handler putKey;
Handler patchKey; ///< Merges the body into the value. Without a body, it sets only the expiry.
Handler postKey;  ///< Adds to a counter.
Handler deleteKey;
Handler getKeyReplicas; ///< What each member holds for the key, or why that is unknown.
Handler getPart;        ///< Some entries of a collection of any size.
Handler getRows;        ///< Those of a collection that a table shows, or that have a text.
Handler postPart;       ///< Adds some to an upload. The key gets all of them with the last part.
/// Returns the key of a request: the rest of the path, percent-decoded once, or `k64`.
base::Result<QByteArray> keyOf(const HttpRequest &request, const Query &query);

// Many keys.
Handler getKeys;    ///< Keys in byte order, page by page.
Handler deleteKeys; ///< Deletes the first thousand keys of a prefix in the request, the rest as a
                    ///< job.
Handler postSnapshot;
Handler deleteSnapshot;
Handler getUsage;  ///< The size of the folders of a prefix, page by page.
Handler postBatch; ///< Lines of puts, gets and deletes, answered line by line.
Handler postRedis; ///< Redis commands, as one transaction.
Handler getWatch;  ///< The changes of this node as server-sent events.
Handler getChannels; ///< The messages of some channels, in the same form.

// The end of a restore, which the caches of the clients wait for.
Handler getRestored;  ///< Whether a restore that covers a prefix has ended in this cluster.
Handler postRestored; ///< Notes that a restore of all keys of a prefix has ended.

// The history of keys.
Handler getHistory;    ///< The versions of a key, or of all keys of a prefix, page by page.
Handler deleteHistory; ///< Erases one page of them, except those of the current values.
Handler getHistoryRules;
Handler postHistoryRule; ///< Sets how many versions the keys of a prefix keep.

// Caches.
Handler postCache;   ///< Lets the cluster evict the keys of a prefix.
Handler deleteCache; ///< Ends that. The keys stay.

// The cluster.
Handler getMembership; ///< The API addresses of the alive and suspect members, sorted bytewise.
Handler getCluster;    ///< Every known member as this node sees it.
Handler getSlow;       ///< The slow requests of all nodes.
Handler getClients;    ///< The connections to the Redis ports of all nodes.
Handler postCopies;    ///< Sets how many members have each key.
Handler postForget;    ///< 404 for an unknown node, 409 for one that is not down.
Handler postLeave;     ///< Answers when other nodes hold all data of this node.
Handler postRepair;    ///< Compares with every connected member now.
Handler postRevoke;    ///< All members refuse a token from now on.
Handler getRevokedTokens;

// This node.
Handler getLiveness;  ///< 200 whenever this thread can answer.
Handler getReadiness; ///< 200 when this node answers from its own table, else 503 with the reason.
Handler getVersion;
Handler getIndex;    ///< Links to all paths.
Handler getDocument; ///< The compiled-in resources/api/openapi.json.
Handler getStats;    ///< Figures about this node's table, data file and requests.
Handler getMetrics;  ///< All metrics in the Prometheus text format.
Handler getTop;      ///< The load of the last seconds, with the busiest keys and clients.
Handler getLoad;     ///< The load of the last hour.
Handler postCompact; ///< 202 with the job that rewrites the file.
Handler getJobs;
Handler getJob;
Handler deleteJob;
/// The change lasts until the next start. Without `level` it only returns the current one.
Handler postLogLevel;

} // namespace dynakv::rest
