// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/api.h"
#include "shared/client/node_job.h"
#include "shared/client/selection_reader.h"
#include "shared/console/exit_code.h"

#include <memory>
#include <vector>

namespace dynakv::cli {

using client::addParameter;
using client::isCutOff;
using client::Method;
using client::Response;
using console::ExitCode;

/// How to reach a cluster.
struct Access
{
    std::vector<base::Endpoint> nodes = {};
    /// Null if the cluster is not protected.
    std::shared_ptr<const client::Credentials> credentials = {};
    security::ClusterSecrets secrets = {};
    QString file = {};          ///< The file with the secret or token, if there is one.
    bool isFileNamed = false;   ///< The user named the file for this command.
    bool areNodesNamed = false; ///< The same for the nodes, which the file can name too.
    bool isInArguments = false; ///< The command line has --node or --access-file.
    QByteArray cluster = {}; ///< Its id, if it is known: nodes of other clusters are passed over.
};

/// Returns a client for the cluster of \a access. All clients of this program come from here.
std::unique_ptr<client::RestClient> makeClient(const Access &access);

struct JobResult
{
    Response response = {};              ///< The last response. Its failure describes the job.
    std::optional<client::Job> job = {}; ///< The last known state, if the node has started a job.
};

/// Lets a command ask the cluster and wait for the response. Warns once of stale responses, and of
/// writes that no majority has stored.
class Session
{
public:
    explicit Session(Access access);
    /// Makes ask() give up early. For completion, which has to feel immediate.
    void beQuick();

    /// Sends \a request by the retry rule, see client::Call.
    Response ask(client::Request request);
    /// Asks for the status of the cluster, see client::RestClient::askStatus().
    Response askCluster(bool prefersCurrent = false);
    /// Sends \a request to \a node only. It is sent once, unless it names a member: a load balancer
    /// may choose that one later.
    Response askOnly(const base::Endpoint &node, client::Request request);
    /// Reads all keys of \a prefixes with their values, from one snapshot.
    client::Result<client::Values> readValues(const QByteArrayList &prefixes);
    /// Reads \a key in order to replace it, see client::RestClient::getSettled().
    client::Result<client::Value> readSettled(const QByteArray &key);
    /// Stores \a value if \a key still has the value \a old, or still has none. It keeps its
    /// expiry.
    client::Result<client::Receipt>
    replace(const QByteArray &key, const std::optional<client::Value> &old, client::Value value);
    /// Call it before responses that were only to be shown are saved, or prove that something is
    /// missing. If the safety policy forbids that, prints why and returns the exit code.
    [[nodiscard]] std::optional<ExitCode> failIfStale() const;
    /// Prints that something does not exist and returns NotFound, unless failIfStale() fails.
    [[nodiscard]] ExitCode failAsMissing(const QByteArray &text) const;
    /// Sends \a request. If the node starts a job for it, shows the progress until the job has
    /// ended. \a verb says what the job does, for example `deleted`. After stop(), the node is
    /// asked to stop the job.
    JobResult runToEnd(client::Request request, const QByteArray &verb);
    [[nodiscard]] client::RestClient &client() const { return *m_client; }
    /// Returns the node for a command that asks only one: \a named, or else the first. As with
    /// `--node`, a named node need not belong to the saved cluster.
    base::Endpoint chooseNode(const base::Endpoint &named);

    /// The nodes that the user named, or the default.
    [[nodiscard]] const std::vector<base::Endpoint> &nodes() const { return m_access.nodes; }
    [[nodiscard]] const Access &access() const { return m_access; }
    /// Returns what the token says that it allows. Everything, if the cluster is not protected.
    [[nodiscard]] std::shared_ptr<const security::Rights> rights() const
    {
        return m_access.credentials ? m_access.credentials->rights : security::unlimitedRights();
    }
    /// Returns \a requested, or the only prefix that the token allows to read if the user named
    /// none.
    [[nodiscard]] QByteArray prefixToRead(const QByteArray &requested) const;
    /// Notes that the user wants the command to end.
    void stop() { m_isStopped = true; }
    /// Handles pending events first, because a signal arrives as one.
    [[nodiscard]] bool isStopped() const;

private:
    bool m_isStopped = false;
    bool m_isQuick = false;
    bool m_hasReadStale = false;
    Access m_access;
    const std::unique_ptr<client::RestClient> m_client;
};

/// Returns the \a values whose keys begin with \a prefix, by the rest of their names.
client::Values valuesBelow(const client::Values &values, const QByteArray &prefix);

bool isDone(const Response &response);
/// Waits for client::PageReader::read().
Response askPage(client::PageReader &pages, const client::ListQuery &query, bool isLast = false);
/// Prints why the request failed and returns the exit code for it.
ExitCode fail(const Response &response);
/// The same for a result without a value.
template <typename T>
ExitCode fail(const client::Result<T> &result)
{
    // Only a node sends a problem document with a code.
    const base::api::Problem &problem = result.failure.problem;
    return fail(Response{.status = problem.status,
                         .requestId = problem.code,
                         .failure = result.failure,
                         .node = result.node});
}
/// Prints that the response cannot be read and returns the exit code for it.
ExitCode failToRead(const Response &response, const base::Error &error);

/// Passes the value that \a read makes of \a response to \a use, and returns the exit code of that.
/// If there is no value, prints why and returns the exit code for the failure.
template <typename Read, typename Use>
ExitCode withResult(const Response &response, Read read, Use use)
{
    if (!isDone(response))
        return fail(response);
    const auto value = read(response);
    return value ? use(*value) : failToRead(response, value.error());
}

/// Adds the members of the cluster to \a nodes, so that a later command can ask any of them.
/// \a status is the response of the node \a source.
void addMembers(std::vector<base::Endpoint> &nodes, const base::api::ClusterStatus &status,
                const base::Endpoint &source);

/// Says that \a node has left its cluster, and returns the exit code.
ExitCode failAsLeft(const base::Endpoint &node);
/// Returns whether the node's clock differs from this machine's, and no majority confirms it.
bool isClockInDoubt(const base::api::ClusterStatus &status);

} // namespace dynakv::cli
