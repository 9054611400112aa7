// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/round_trip.h"

#include <QElapsedTimer>
#include <QSet>
#include <QTimer>

#include <functional>
#include <memory>
#include <span>
#include <vector>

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
    Call(std::shared_ptr<ConnectionPool> pool, Request request, std::vector<base::Endpoint> nodes,
         int silenceTimeoutMs, QObject *parent);
    void start(Done done);
    /// Ends a request with a sink, as if the sink had returned false.
    void endStream();

private:
    void attempt();
    void noteSilence();
    [[nodiscard]] std::span<const base::Endpoint> laterNodes() const;
    [[nodiscard]] bool isWorthWaiting() const;
    void noteProgress();
    void abortAttempt(FailureKind kind, const QByteArray &why);
    void finishAttempt();
    void takeAnswer();
    [[nodiscard]] bool isAbandoned() const
    {
        return m_request.isAbandoned && m_request.isAbandoned();
    }
    [[nodiscard]] bool maySendAgain() const;
    [[nodiscard]] bool nameHasOtherMachine() const;
    bool retry();
    bool seekMember(const QByteArray &refusal);
    bool acceptAnyMember();
    void failAttempt(FailureKind kind, const QByteArray &why);
    void tryNextOrReport(Exchange exchange);

    const std::shared_ptr<ConnectionPool> m_pool;
    Request m_request;
    const std::vector<base::Endpoint> m_nodes;
    const int m_silenceTimeoutMs;
    Done m_done;

    std::size_t m_next = 0;
    RoundTrip *m_trip = nullptr; ///< The latest attempt.
    QTimer m_silence;
    QTimer m_total;
    QTimer m_connect;
    int m_silentSteps = 0;
    int m_totalSteps = 0;
    QElapsedTimer m_elapsed;
    qint64 m_deliveredBytes = 0;   ///< Bytes of the answer that the sink has got.
    bool m_isSinkDone = false;     ///< The sink has returned false.
    bool m_isUntrusted = false;    ///< See Failure::isUntrusted.
    bool m_hasRetried = false;     ///< This node has got its second attempt.
    bool m_outcomeUnknown = false; ///< An earlier attempt of a write may have reached a node.
    int m_refusals = 0;            ///< Answers from other members than Request::member.
    QSet<std::size_t> m_refusers;  ///< Hashes of their texts, which name the member.
    QElapsedTimer m_seeking;       ///< Time since the first of these answers.
    std::size_t m_overloads = 0;   ///< Answers with the code `overload`.
    QByteArray m_abortReason = {}; ///< Why the client aborted this attempt; empty if it did not.
    FailureKind m_abortKind = FailureKind::TimedOut;
    Exchange m_failure = {}; ///< The result to report if all nodes fail.
    std::vector<std::pair<base::Endpoint, QByteArray>> m_failed; ///< Nodes that failed, and why.
};

} // namespace dynakv::client
