// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/round_trip.h"

#include <QElapsedTimer>
#include <QTimer>

#include <functional>
#include <memory>
#include <vector>

namespace dynakv::client {

/// Sends one request by the retry rule of clients/README.md, and then deletes itself.
///
/// It tries the next node if this one is unreachable, refuses, or is silent for a third of the
/// deadline. It never repeats a write that may have arrived, unless Request::isRepeatable. After
/// the last node it begins again, unless waiting cannot help: for example, nothing listens at any
/// address.
class Call final : public QObject
{
    Q_OBJECT
public:
    using Done = std::function<void(const Response &)>;

    /// \a route is asked in order and must not be empty. Each 8 kB of a request or its response add
    /// a second to \a deadlineMs. A stream that has begun has no deadline.
    Call(std::shared_ptr<ConnectionPool> pool, Request request, std::vector<base::Endpoint> route,
         int deadlineMs, QObject *parent);
    void start(Done done);
    /// Ends a request with a sink, as if the sink had returned false.
    void endStream();

Q_SIGNALS:
    /// Emitted once, when all nodes have failed and the second round is about to begin.
    void waiting(const QByteArray &why);

private:
    enum class Verdict : quint8 {
        Final,   ///< No other node is asked.
        Lasting, ///< The next node is asked. This one would fail again.
        Passing, ///< The next node is asked. This one may do better in the next round.
    };

    void attempt();
    void noteProgress();
    void noteSilence();
    void noteTime();
    void abortAttempt(FailureKind kind, const QByteArray &why);
    void finishAttempt();
    Verdict takeFault(Response &response);
    Verdict takeResponse(Response &response);
    void noteFailure(Response response);
    void tryNext();
    [[nodiscard]] bool isOver() const;
    void giveUp();
    void report(Response response);

    const std::shared_ptr<ConnectionPool> m_pool;
    const Request m_request;
    const std::vector<base::Endpoint> m_route;
    const int m_deadlineMs;
    Done m_done;

    std::size_t m_place = 0;     ///< The index in the route.
    RoundTrip *m_trip = nullptr; ///< The current attempt. Null during a pause.
    QTimer m_clock{this};
    QTimer m_silence{this};
    qint64 m_usedMs = 0; ///< The time that m_clock has counted.
    qint64 m_silentMs = 0;
    int m_pauseMs = 0;
    QElapsedTimer m_latency;
    bool m_isStreaming = false;          ///< The sink has got a part of the response.
    bool m_isSinkDone = false;           ///< The sink has returned false.
    bool m_mayPass = false;              ///< A failure of this round was Verdict::Passing.
    bool m_isUntrusted = false;          ///< See Failure::isUntrusted.
    bool m_outcomeUnknown = false;       ///< An attempt of a write may have reached a node.
    std::optional<Failure> m_abort = {}; ///< Why the client has aborted this attempt.
    std::optional<Response> m_best = {}; ///< The result to report if all nodes fail.
    std::vector<std::pair<base::Endpoint, QByteArray>> m_failed; ///< Nodes that failed, and why.
};

} // namespace dynakv::client
