// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/base/api/key_page.h"
#include "shared/client/answer.h"
#include "shared/client/credentials.h"
#include "shared/client/node_list.h"
#include "shared/client/request.h"

#include <QObject>

#include <functional>
#include <vector>

namespace dynakv::client {

class ConnectionPool;

/// Client for the REST API of a cluster. It starts with one node and finds the others.
///
/// Each request goes to the node in use first. If that node is down, silent or not ready, the
/// request goes to the next member, and the member that answers becomes the node in use. The client
/// learns the members from each answer to cluster(). It repeats writes too, since storing the same
/// value twice does no harm. If a write was sent but no node confirmed it, the failure has
/// outcomeUnknown set.
///
/// All calls are asynchronous and need an event loop on the thread of this object. A callback runs
/// exactly once, after the call has returned. It does not run if \a context or the client is
/// deleted first. The client ignores the system's proxy settings.
///
///     auto *client = new RestClient({address}, this);
///     client->cluster(this, [](const Answer<ClusterStatus> &answer) { ... });
class RestClient final : public QObject
{
    Q_OBJECT
public:
    /// \a seeds are the first known nodes, at least one. The first of them is the node in use.
    explicit RestClient(std::vector<base::Endpoint> seeds, QObject *parent = nullptr);

    [[nodiscard]] const base::Endpoint &nodeInUse() const { return m_nodes.inUse(); }
    [[nodiscard]] const NodeList &nodes() const { return m_nodes; }
    /// Returns false if \a node is a load balancer, a tunnel or a forwarded port of \a member.
    [[nodiscard]] bool isOwnAddress(const base::Endpoint &node,
                                    const base::api::MemberStatus &member) const;
    /// Makes \a node the node in use. The other nodes remain known for failover.
    void use(const base::Endpoint &node);
    /// Does the same and emits nodeChanged().
    void moveTo(const base::Endpoint &node, const QByteArray &reason);
    /// Does the same as use() with a random other node, if there is one. Call it if the node in use
    /// answers, but cannot do the work. It prefers nodes that have answered probeMembers().
    void useOtherNode();
    /// Behind a load balancer, the next request may then reach another node.
    void closeIdleConnections();
    /// Finds out in the background which members this client cannot reach. Requests skip those
    /// until a later probe reaches them. Probes only IP addresses, and not while an earlier probe
    /// is under way.
    void probeMembers();
    /// Looks up the names of the known nodes in the background, so that a failover works while the
    /// name server is down. For clients that run for a long time.
    void lookUpNames();
    /// Turns failover off or on (default: on). Without it, only the node in use is asked.
    void setFailover(bool isOn) { m_failover = isOn; }
    /// Sets how long a node may be silent before the next one is asked. Writes and quorum reads get
    /// one more second, because a node may wait three seconds for its replicas before it answers.
    void setSilenceTimeoutMs(int ms) { m_silenceTimeoutMs = ms; }
    /// Sets what a protected cluster wants. Null, the default, means HTTP without a token.
    void setCredentials(std::shared_ptr<const Credentials> credentials);
    /// For a client with one node: reaches its name only at \a machine, which is an
    /// Exchange::machine. Call it after setCredentials().
    void keepToMachine(const QByteArray &machine);

    /// Asks only nodes of the cluster \a id: an address can belong to another one by now.
    void setCluster(const QByteArray &id) { m_cluster = id; }
    /// Refuses requests that could change something, before they are sent.
    void setReadOnly(bool isOn) { m_isReadOnly = isOn; }
    /// Lets each status contain the members of each partition.
    void requestGroups() { m_wantsGroups = true; }

    /// Sends any request. \a done gets the answer as it is; answer_reader.h can read it.
    /// A request with a sink ends when \a context is deleted.
    void ask(Request request, QObject *context, std::function<void(const Exchange &)> done);
    /// Asks for `/v1/cluster`. Behind a load balancer, it prefers a member that gets all writes.
    /// While other members may not, Request::prefersCurrentMember chooses that member.
    void askStatus(QObject *context, std::function<void(const Exchange &)> done);
    /// Works like askStatus(), and learns the members. The first answer with a cluster id also
    /// works like setCluster(), unless that was called.
    void cluster(QObject *context, Callback<base::api::ClusterStatus> done);
    /// Lists keys, or groups of keys if the query has a delimiter.
    void keys(const ListQuery &query, QObject *context, Callback<base::api::KeyPage> done);
    /// Lists keys with their values. The size of a page is limited, so it may have fewer keys than
    /// requested, even none. The listing is complete only when `next` is empty.
    void values(const ListQuery &query, QObject *context, Callback<ValuePage> done);
    /// Fails with status 304 if the stored version is \a unlessVersion.
    void get(const QByteArray &key, QObject *context, Callback<Value> done,
             const QByteArray &unlessVersion = {});
    /// Reads what a majority has agreed on. Use it to find out whether a write has taken effect.
    void getSettled(const QByteArray &key, QObject *context, Callback<Value> done);
    /// Stores \a value, which is either JSON text (kept byte for byte) or raw bytes.
    void put(const QByteArray &key, const Value &value, QObject *context, Callback<Receipt> done);
    /// Stores \a value only if the stored version is \a version. Otherwise fails with status 412,
    /// and the problem document has the stored `version`.
    void replace(const QByteArray &key, const QByteArray &version, const Value &value,
                 QObject *context, Callback<Receipt> done);
    /// Stores \a value only if the key does not exist. Otherwise fails with status 412. If
    /// outcomeUnknown is set too, an earlier attempt of this call may have created the key.
    void create(const QByteArray &key, const Value &value, QObject *context,
                Callback<Receipt> done);
    /// Sends several writes in one request and returns one answer for each, in the same order.
    /// \a lines are results of batchLine(), up to limits::kBatchLinesMax and kBatchBytesMax.
    void batch(const QByteArray &lines, QObject *context, Callback<std::vector<LineAnswer>> done);
    /// With \a ifVersion, fails with status 412 unless that version is stored.
    void remove(const QByteArray &key, QObject *context, Callback<Receipt> done,
                const QByteArray &ifVersion = {});

Q_SIGNALS:
    /// Emitted when cluster() has got \a status.
    void statusReceived(const dynakv::base::api::ClusterStatus &status);
    /// Emitted when use() has chosen another node.
    void nodeChosen();
    /// Emitted when \a to became the node in use. \a reason says why \a from failed, for people.
    void nodeChanged(const dynakv::base::Endpoint &from, const dynakv::base::Endpoint &to,
                     const QByteArray &reason);

private:
    template <typename T, typename Read>
    void send(Request request, QObject *context, Callback<T> done, Read read);
    void store(Request request, const Value &value, QObject *context, Callback<Receipt> done);
    void startCall(Request request, QObject *context, std::function<void(const Exchange &)> done);
    void seekCurrentMember(const Exchange &answer, int triesLeft, QObject *context,
                           const std::function<void(const Exchange &)> &done);
    void updateNodeInUse(const Exchange &exchange);
    bool leaveNode(const base::Endpoint &node);

    std::shared_ptr<ConnectionPool> m_pool; ///< Shared with the calls that use it.
    std::shared_ptr<const Credentials> m_credentials;
    QByteArray m_cluster = {};
    NodeList m_nodes;
    base::Endpoint m_balancer = {}; ///< The address at which askStatus() has found m_currentMember.
    QByteArray m_currentMember = {}; ///< Its id. Empty if any member will do.
    bool m_failover = true;
    bool m_isReadOnly = false;
    bool m_wantsGroups = false;
    int m_silenceTimeoutMs = 3000;
    int m_openProbes = 0;
    std::vector<base::Endpoint> m_answeredProbe = {}; ///< The nodes that answered the last probe.
};

} // namespace dynakv::client
