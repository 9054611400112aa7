// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/credentials.h"
#include "shared/client/request.h"

#include <QElapsedTimer>
#include <QHostAddress>
#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>
#include <memory>
#include <vector>

class QNetworkAccessManager;
class QNetworkReply;

namespace dynakv::client {

/// Sends one request to one node after another until one answers. Then it deletes itself.
///
/// The next node is tried if a node cannot be reached, is silent for too long, or answers 503
/// without having changed anything. The number of attempts, the time per attempt and the size of
/// the answer are limited.
class Call final : public QObject
{
    Q_OBJECT
public:
    using Done = std::function<void(const Exchange &)>;

    /// \a nodes are asked in order and must not be empty.
    /// \a credentials are null for a cluster without a secret.
    Call(std::shared_ptr<QNetworkAccessManager> network,
         std::shared_ptr<const Credentials> credentials, Request request,
         std::vector<base::Endpoint> nodes, int silenceTimeoutMs, QObject *parent);
    void start(Done done);
    /// Ends a request with a sink, as if the sink had returned false.
    void endStream();
    /// Whether this call has left connections in \a network that would delay later requests:
    /// - One that it has given up. Qt tries to open it for up to two minutes, and lets new requests
    ///   for the same node wait for it.
    /// - Idle ones to several nodes. After a change of address, each costs a whole time-out.
    [[nodiscard]] bool hasLeftConnectionsIn(const QNetworkAccessManager &network) const
    {
        return m_hasLeftConnections && m_network.get() == &network;
    }

private:
    struct Lookup
    {
        QObject receiver; ///< A late answer is dropped with it.
        std::optional<QList<QHostAddress>> addresses;
    };

    void attempt();
    void noteSilence();
    void lookUpName();
    void noteProgress();
    void takeBody();
    void passOn();
    void abortAttempt(FailureKind kind, const QByteArray &why);
    void finishAttempt();
    [[nodiscard]] bool isAbandoned() const
    {
        return m_request.isAbandoned && m_request.isAbandoned();
    }
    [[nodiscard]] bool maySendAgain() const;
    void failAttempt(FailureKind kind, const QByteArray &why);
    void tryNextOrReport(Exchange exchange);

    const std::shared_ptr<QNetworkAccessManager> m_network;
    const std::shared_ptr<const Credentials> m_credentials;
    const Request m_request;
    std::vector<base::Endpoint> m_nodes;
    const int m_silenceTimeoutMs;
    Done m_done;

    std::size_t m_next = 0;
    QPointer<QNetworkReply> m_reply;
    QTimer m_silence;
    QTimer m_total;
    int m_silentSteps = 0;
    int m_totalSteps = 0;
    QElapsedTimer m_elapsed;
    std::unique_ptr<Lookup> m_lookup; ///< Of the node's name, if this attempt is slow to connect.
    QByteArray m_body = {};           ///< Of the answer to this attempt, so far.
    qint64 m_deliveredBytes = 0;      ///< Bytes of the answer that the sink has got.
    bool m_isSinkDone = false;        ///< The sink has returned false.
    bool m_wasSent = false;           ///< The request of this attempt was sent completely.
    bool m_hasLeftConnections = false;
    bool m_isUntrusted = false;    ///< See Failure::isUntrusted.
    bool m_isClockWrong = false;   ///< The node's certificate is not valid at this time.
    bool m_hasRetried = false;     ///< This node has got its second attempt.
    bool m_outcomeUnknown = false; ///< An earlier attempt of a write may have reached a node.
    QByteArray m_abortReason = {}; ///< Why the client aborted this attempt; empty if it did not.
    FailureKind m_abortKind = FailureKind::TimedOut;
    Exchange m_failure = {}; ///< The result to report if all nodes fail.
    std::vector<std::pair<base::Endpoint, QByteArray>> m_failed; ///< Nodes that failed, and why.
};

} // namespace dynakv::client
