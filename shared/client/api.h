// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cache.h"
#include "shared/base/api/key_usage.h"
#include "shared/base/result.h"
#include "shared/client/request.h"

#include <QByteArrayList>

#include <map>

/// The requests of the REST API, each with the type and the reader of its response. The command
/// line and the window build no paths themselves. See also putRequest() and history.h.
///
/// A reader takes a successful response, and fails with Invalid if the body does not follow the
/// API.
namespace dynakv::client {

/// Reads \a key with its version and its times. \a replicas is the parameter `r`, such as `quorum`,
/// or empty for the default. The reader is readValue().
Request getRequest(const QByteArray &key, const QByteArray &replicas = {});
/// What the cluster has for one key.
struct KeyRead
{
    int status = 0;                  ///< The HTTP status: 200 with a value, 404 without one.
    std::optional<Value> value = {}; ///< It has its version, the time of its write, and its expiry.
    QByteArray detail = {};          ///< Why the key was not read, for people.
    std::optional<Value> large = {}; ///< With 413 for a collection, see Value::largeCount.
};
/// Reads up to limits::kBatchLinesMax \a keys, with \a replicas as above. A key that does not fit
/// into the response gets the status 413.
Request readKeysRequest(const std::vector<QByteArray> &keys, const QByteArray &replicas);
base::Result<std::vector<KeyRead>> readKeyReads(const Response &response);

/// Lists one page. The reader is readPage(), or readValuePage() if the query asks for values.
Request listRequest(const ListQuery &query);

/// The response of `POST /v1/snapshots`.
struct OpenedSnapshot
{
    QByteArray id = {};     ///< Empty if no snapshot is possible.
    qint64 atMs = 0;        ///< The moment that it shows, in Unix ms.
    QByteArray reason = {}; ///< Without an id: `feature_level`, `slow_network` or `no_majority`.
};
/// Opens a snapshot of the keys that begin with \a prefix. See snapshot.h.
Request openSnapshotRequest(const QByteArray &prefix);
base::Result<OpenedSnapshot> readOpenedSnapshot(const Response &response);
Request releaseSnapshotRequest(const QByteArray &id);

/// Follows the changes of the keys that begin with \a prefix. The request needs a sink.
Request watchRequest(const QByteArray &prefix);
/// Lets \a key expire after \a ttlSeconds, and keeps its value and its version.
Request renewRequest(const QByteArray &key, qint64 ttlSeconds);
/// Removes the expiry of \a key in the same way.
Request persistRequest(const QByteArray &key);
/// Applies a JSON merge \a patch (RFC 7396) to the object under \a key.
Request mergeRequest(const QByteArray &key, const QByteArray &patch);

/// Deletes the keys that begin with \a prefix, or all keys if it is empty. The node can start a job
/// for that, so send the request with runToEnd(). With \a isMajorityWaived, a node that reaches
/// no majority deletes the keys that it knows.
Request deletePrefixRequest(const QByteArray &prefix, bool isMajorityWaived = false);
/// Returns the number of deleted keys, if the node has started no job.
base::Result<qint64> readDeletedCount(const Response &response);

struct KeyCount
{
    qint64 count = 0;
    bool isEstimated = false;
};
/// Counts the keys that deletePrefixRequest() would delete.
Request countRequest(const QByteArray &prefix);
base::Result<KeyCount> readKeyCount(const Response &response);

/// Counts one page of the keys that begin with \a prefix, by folder. \a after is the `next` of the
/// page before, or empty.
Request usageRequest(const QByteArray &prefix, const QByteArray &delimiter, const QByteArray &after,
                     bool hasGroups = false);
base::Result<base::api::KeyUsage> readUsage(const Response &response);

/// Notes that a restore of all keys of \a prefix has ended, for the caches of the clients.
Request restoredRequest(const QByteArray &prefix);
/// Returns a warning for the user if the \a response to that request is no success. Else empty.
QByteArray restoredWarning(const Response &response);

/// One member's copy of a key.
struct Replica
{
    enum class State : quint8 {
        Silent,  ///< The member did not answer, and `detail` says why.
        Missing, ///< The member has no record of the key.
        Value,
        Expired,
        Tombstone,
    };
    QByteArray member = {}; ///< The id of the member.
    QByteArray address = {};
    State state = State::Silent;
    QByteArray detail = {};
    QByteArray version = {}; ///< Empty if there is no record. A later version has a greater text.
    qint64 size = 0;         ///< The size of the value in bytes.
    qint64 ageMs = 0;
};
struct Replicas
{
    int partition = 0; ///< 0 to 255.
    bool areEqual = false;
    std::vector<Replica> replicas = {};
};
/// Asks each member of \a key for its copy. The node waits \a timeoutMs for a silent member.
Request replicasRequest(const QByteArray &key, int timeoutMs);
base::Result<Replicas> readReplicas(const Response &response);

/// Asks for the cluster as one node sees it. The reader is readCluster(). With \a hasGroups, the
/// response has the members of each partition.
Request statusRequest(bool hasGroups = false);

/// The commands of Redis that a node has.
struct RedisCommands
{
    QByteArrayList names = {};
    QByteArrayList missingSubcommands = {};

    /// \a name is in lower case, and can be that of a subcommand, such as `client|list`.
    [[nodiscard]] bool has(const QByteArray &name) const
    {
        return names.contains(name.split('|').first()) && !missingSubcommands.contains(name);
    }
};
Request redisCommandsRequest();
base::Result<RedisCommands> readRedisCommands(const Response &response);

enum class Readiness : quint8 {
    ForReads,
    ForWrites,
    Current, ///< The node takes writes, and has all writes of the others.
};
/// Succeeds if the node is ready, and fails with 503 if it is not.
Request readinessRequest(Readiness readiness);

/// Sets on how many nodes the cluster keeps each key.
Request copiesRequest(qint64 copies);

/// Declares \a cache, or ends it. ClusterStatus lists the caches.
Request cacheRequest(const base::api::Cache &cache, bool isOn);

/// Rewrites the data file of one node in a job, so send the request with runToEnd().
Request compactRequest();

/// Starts anti-entropy between one node and all others.
Request repairRequest();
/// Returns the number of those other nodes.
base::Result<qint64> readRepairPeers(const Response &response);

/// Lets the member with the id \a member hand its data over and leave. While its partitions are
/// moving, the request fails with the code `still_moving`, and can be repeated.
Request leaveRequest(const QByteArray &member);
/// Removes a dead member. \a member is its id, or `down` for all members that are down.
Request forgetRequest(const QByteArray &member, bool isForced);
/// Returns what a node says about a member that has left or was forgotten.
QByteArray readDetail(const Response &response);

struct LogRules
{
    QByteArray now = {};
    QByteArray before = {};
};
/// Changes what one node logs. Empty \a rules change nothing.
Request logLevelRequest(const QByteArray &rules);
base::Result<LogRules> readLogRules(const Response &response);

struct Revocation
{
    qint64 members = 0;             ///< The number of members that refuse the token now.
    QByteArrayList notReached = {}; ///< The addresses of the members that still accept it.
    bool isOnDisk = true;
    QByteArray detail = {}; ///< Why the revocation may get lost. Empty if it is safe.
};
/// Revokes the token \a id. \a untilSeconds is its expiry in Unix seconds, if that is known.
Request revokeRequest(const QByteArray &id, std::optional<qint64> untilSeconds);
base::Result<Revocation> readRevocation(const Response &response);

Request revokedTokensRequest();
/// Returns the expiry of each revoked token in Unix seconds, by its id.
base::Result<std::map<QByteArray, qint64>> readRevokedTokens(const Response &response);

} // namespace dynakv::client
