// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/request.h"
#include "daemon/redis/sessions/session.h"

#include <QHostAddress>

namespace dynakv::server {
class Worker;
}

namespace dynakv::redis {

/// Runs one Request in a Session of its own, as a client would: between MULTI and EXEC. A single
/// command needs no transaction, so it can also be one such as SCAN or FLUSHDB.
///
/// Thread: the worker's.
class RequestRun final : private SessionHost
{
public:
    struct Client
    {
        server::CallerPtr caller = {};
        QHostAddress address = {};
        std::function<bool()> hasLeft = {}; ///< Then no further command begins.
    };
    using Done = std::function<void(RequestOutcome)>;

    /// The references must outlive this object.
    RequestRun(Request request, Client client, Context &context, server::Worker &worker,
               Store::Post post);
    /// Calls \a done once, in a later task. It must destroy this object.
    void start(Done done);

private:
    enum class Step : quint8 { Begin, Alone, Queue, Check, Exec };

    [[nodiscard]] bool isProtected() const override { return true; }
    [[nodiscard]] const security::Rights *rights() const override { return m_request.rights.get(); }
    Fault logIn(const QByteArray &) override { return "ERR a request has its own token"; }
    void logOut() override {}
    [[nodiscard]] qsizetype sendMessages(QByteArrayView) override { return 0; } // It has none.
    void logRefusal(const QByteArray &) override {} // The HTTP server logs the status 403.
    void logOperation(const QByteArray &command, const QByteArray &result) override;
    [[nodiscard]] bool reserveReplies(qsizetype bytes) override { return m_memory->reserve(bytes); }
    [[nodiscard]] bool hasUnsentReplies() const override { return false; }
    void progressed() override;

    [[nodiscard]] Fault refusal() const;
    [[nodiscard]] bool needsTransaction() const;
    void proceed();
    [[nodiscard]] std::optional<RequestOutcome> takeStep(QByteArray reply);
    void checkCondition();
    void send(Step step, Args args);
    void finish(RequestOutcome outcome);

    const Request m_request;
    const Client m_client;
    const std::shared_ptr<base::Reservation> m_memory;
    QByteArray m_output = {};
    Session m_session;
    Done m_done = {};
    Step m_step = Step::Begin;
    std::size_t m_queued = 0;
    int m_attempts = 0;
};

} // namespace dynakv::redis
