// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/api/key_page.h"
#include "shared/client/result.h"
#include "shared/client/credentials.h"
#include "shared/client/node_list.h"
#include "shared/client/request.h"
#include "shared/client/safety_policy.h"

#include <QObject>

#include <functional>
#include <vector>

namespace dynakv::client {

class ConnectionPool;

/// Client for the REST API of a cluster. It starts with one node and finds the others.
///
/// Each request goes to the node in use first, and then follows the retry rule, see Call. The node
/// that answers becomes the node in use. The client learns the members from each response to
/// cluster(). If a write was sent but no node confirmed it, the failure has outcomeUnknown set.
///
/// All calls are asynchronous and need an event loop on the thread of this object. A callback runs
/// exactly once, after the call has returned. It does not run if \a context or the client is
/// deleted first. The client ignores the system's proxy settings.
///
///     auto *client = new RestClient({address}, this);
///     client->cluster(this, [](const Result<ClusterStatus> &result) { ... });
class RestClient final : public QObject
{
    Q_OBJECT
public:
    /// \a given are the addresses of the user, at least one. The first of them is the node in use.
    explicit RestClient(std::vector<base::Endpoint> given, QObject *parent = nullptr);

    [[nodiscard]] const base::Endpoint &nodeInUse() const { return m_nodes.inUse(); }
    [[nodiscard]] const NodeList &nodes() const { return m_nodes; }
    /// Adds members that the client has learned earlier. The next status replaces them.
    void setMembers(const std::vector<base::Endpoint> &members) { m_nodes.setMembers(members); }
    /// Makes \a node the node in use. The other nodes remain known for failover.
    void use(const base::Endpoint &node);
    /// Does the same and emits nodeChanged().
    void moveTo(const base::Endpoint &node, const QByteArray &reason);
    /// Goes on with the next node. Call it if the node in use answers, but cannot do the work.
    void useNextNode();
    /// Sets the time for each request with all its attempts. The default is 15 seconds.
    void setDeadlineMs(int ms) { m_deadlineMs = ms; }
    /// Sets Request::isOneRound for all requests that any member may answer. For a person who
    /// waits.
    void setOneRound(bool isOn) { m_isOneRound = isOn; }
    /// Sets what a protected cluster wants. Null, the default, means HTTP without a token.
    void setCredentials(std::shared_ptr<const Credentials> credentials);

    /// Asks only nodes of the cluster \a id: an address can belong to another one by now.
    void setCluster(const QByteArray &id) { m_cluster = id; }
    /// Refuses requests that could change something, before they are sent.
    void setReadOnly(bool isOn) { m_isReadOnly = isOn; }
    void setPolicy(SafetyPolicy policy) { m_policy = std::move(policy); }
    [[nodiscard]] const SafetyPolicy &policy() const { return m_policy; }
    /// Lets each status contain the members of each partition.
    void requestGroups() { m_wantsGroups = true; }

    /// Sends any request. \a done gets the response as it is, unless the SafetyPolicy refuses it;
    /// result_reader.h can read it.
    /// A request with a sink ends when \a context is deleted.
    void ask(Request request, QObject *context, std::function<void(const Response &)> done);
    /// Sends a request of api.h. \a done gets a Result with what \a read returns.
    template <typename Read, typename Done>
    void send(Request request, Read read, QObject *context, Done done)
    {
        ask(std::move(request), context,
            [read, done](const Response &response) mutable { done(resultOf(response, read)); });
    }
    /// Asks for `/v1/cluster`, and learns the members. The first response of a node that has joined
    /// also works like setCluster(), unless that was called. It passes over a node that has left
    /// its cluster, and with \a prefersCurrent also over one that is not isCurrent().
    void askStatus(QObject *context, std::function<void(const Response &)> done,
                   bool prefersCurrent = false);
    /// Works like askStatus(), and reads the response.
    void cluster(QObject *context, Callback<base::api::ClusterStatus> done,
                 bool prefersCurrent = false);
    /// Lists keys, or groups of keys if the query has a delimiter.
    void keys(const ListQuery &query, QObject *context, Callback<base::api::KeyPage> done);
    /// Lists keys with their values. The size of a page is limited, so it may have fewer keys than
    /// requested, even none. The listing is complete only when `next` is empty.
    void values(ListQuery query, QObject *context, Callback<ValuePage> done);
    /// Works like values(), but reads each partition from a majority.
    void valuesOfMajority(ListQuery query, QObject *context, Callback<ValuePage> done);
    /// Reads a value to show it. Fails with status 304 if the stored version is \a unlessVersion.
    void get(const QByteArray &key, QObject *context, Callback<Value> done,
             const QByteArray &unlessVersion = {});
    /// Reads what a majority has agreed on. Use it to find out whether a write has taken effect.
    /// If the majority is waived and missing, it reads what the node has. The conditions of
    /// replace(), create() and remove() are then checked against that too.
    void getSettled(const QByteArray &key, QObject *context, Callback<Value> done);
    /// Whether \a value is a collection that the nodes take only in parts, and not in a batch. The
    /// next three functions then send it so. The limit is that of the last status.
    [[nodiscard]] bool needsParts(const QByteArray &key, const Value &value) const;
    /// Stores \a value, which is either JSON text (kept byte for byte) or raw bytes.
    void put(const QByteArray &key, const Value &value, QObject *context,
             const Callback<Receipt> &done);
    /// Stores \a value only if the stored version is \a version. Otherwise fails with status 412,
    /// and the problem document has the stored `version`.
    void replace(const QByteArray &key, const QByteArray &version, const Value &value,
                 QObject *context, const Callback<Receipt> &done);
    /// Stores \a value only if the key does not exist. Otherwise fails with status 412.
    void create(const QByteArray &key, const Value &value, QObject *context,
                const Callback<Receipt> &done);
    /// Sends several writes in one request and returns one result for each, in the same order.
    /// \a lines are results of batchLine(), up to limits::kBatchLinesMax and kBatchBytesMax.
    /// They need a majority, unless that is waived.
    void batch(const QByteArray &lines, QObject *context, Callback<std::vector<LineResult>> done,
               bool isAtomic = false);
    /// With \a ifVersion, fails with status 412 unless that version is stored.
    void remove(const QByteArray &key, QObject *context, const Callback<Receipt> &done,
                const QByteArray &ifVersion = {});

Q_SIGNALS:
    /// Emitted when all nodes have failed, and a request waits for its next round.
    void waiting(const QByteArray &why);
    /// Emitted for each response to a read or a list that the policy accepts. \a isStale: see
    /// Response.
    void keysRead(bool isStale);
    /// Emitted for a write that no majority has stored, unless the user has chosen that.
    void wroteToMinority(const QByteArray &durability);
    /// Emitted when use() has chosen another node.
    void nodeChosen();
    /// Emitted when \a to became the node in use. \a reason says why \a from failed, for people.
    void nodeChanged(const dynakv::base::Endpoint &from, const dynakv::base::Endpoint &to,
                     const QByteArray &reason);

private:
    /// A write of one key.
    struct Write
    {
        QByteArray key = {};
        std::optional<Value> value = {};        ///< Nothing: a delete.
        std::optional<QByteArray> version = {}; ///< The condition. Empty: the key is missing.
    };

    void write(const Write &write, QObject *context, const Callback<Receipt> &done);
    void writeAfterRead(const Write &write, const Response &read, QObject *context,
                        const Callback<Receipt> &done);
    void sendWrite(const Write &write, QObject *context, const Callback<Receipt> &done);
    void applyPolicy(const Request &request, Response &response);
    void updateNodeInUse(const Response &response);

    std::shared_ptr<ConnectionPool> m_pool; ///< Shared with the calls that use it.
    std::shared_ptr<const Credentials> m_credentials;
    QByteArray m_cluster = {};
    NodeList m_nodes;
    SafetyPolicy m_policy = {};
    /// No node was current at the last attempt, so a stale response that will do is not compared.
    bool m_lacksMajority = false;
    bool m_isOneRound = false;
    bool m_isReadOnly = false;
    bool m_wantsGroups = false;
    qint64 m_valueBytesMax = base::limits::kValueBytesDefault;
    int m_deadlineMs = 15'000;
};

} // namespace dynakv::client
