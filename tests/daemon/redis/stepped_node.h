// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/sessions/session.h"
#include "daemon/table/table.h"

#include <deque>
#include <mutex>

namespace dynakv::test {

/// A single node without a thread. It runs each write as an update: at once, or when a test says
/// so.
///
/// Thread: any.
class SteppedNode final : public core::Coordinator
{
public:
    SteppedNode();

    [[nodiscard]] std::shared_ptr<const core::ClusterView> clusterView() const override;
    [[nodiscard]] qint64 monoMs() const override { return nowMs; }

    /// Makes writes wait for finish().
    void hold(bool isOn = true);
    [[nodiscard]] std::size_t waiting() const;
    [[nodiscard]] const core::WriteRequest &firstWaiting() const { return m_waiting.at(0).request; }
    /// Runs the waiting write at \a index, or answers it with \a failure.
    void finish(std::size_t index = 0, std::optional<core::WriteOutcome::Status> failure = {});
    /// Ends the lease. \a hasMajority: otherwise reads and lists are marked as stale.
    void endLease(bool hasMajority, core::Readiness readiness = core::Readiness::Ready);
    void setView(const core::ClusterView &view);

    table::Table table = {};
    core::WriteRequest last = {}; ///< The write that has run last. Not for other threads.
    int transactions = 0;         ///< Counts them. They never wait. Not for other threads.
    /// If set, each transaction gets this outcome.
    std::optional<core::TransactionOutcome> transactionFailure = {};
    bool sharesCommits = true; ///< See core::WriteRequest::isInOrder.
    bool isFull = false;       ///< Refuses new values. Not for other threads.
    std::atomic<qint64> wallMs = 1'700'000'000'000;
    std::atomic<qint64> nowMs = 0; ///< The monotonic clock.
    redis::Context context{table, *this, [this] { return wallMs.load(); }};

private:
    void begin(AnyCall call) override;
    core::WriteOutcome apply(const core::WriteRequest &write);

    mutable std::recursive_mutex m_mutex;
    std::shared_ptr<const core::ClusterView> m_view;
    std::deque<Call<core::WriteRequest>> m_waiting;
    bool m_isHeld = false;
    bool m_isStale = false;
    quint64 m_clock = 0;
};

/// Returns the view of the first of \a members nodes, while the last \a down of them are down.
/// Member N has the address 10.0.0.N and the Redis port 6379.
core::ClusterView viewOfCluster(int members, int down);

/// A session without a socket. Its tasks run in settle().
class SteppedClient final : public redis::SessionHost
{
public:
    explicit SteppedClient(SteppedNode &node);

    /// Gives the session the commands in \a input. Returns what settle() returns.
    QByteArray send(const QByteArray &input);
    /// Runs all that can run. Returns the new replies.
    QByteArray settle();
    /// Also waits for other threads, until the new replies end with \a last or the session ends.
    QByteArray settleUntil(const QByteArray &last);

    [[nodiscard]] bool isProtected() const override { return false; }
    [[nodiscard]] const security::Rights *rights() const override { return &granted; }
    redis::Fault logIn(const QByteArray &) override { return {}; }
    void logOut() override {}
    [[nodiscard]] qsizetype sendMessages(QByteArrayView messages) override
    {
        output += messages;
        return messages.size();
    }
    void logRefusal(const QByteArray &code) override { log += code; }
    void logOperation(const QByteArray &command, const QByteArray &result) override
    {
        log += command + ": " + result;
    }
    [[nodiscard]] bool reserveReplies(qsizetype bytes) override
    {
        return output.size() + bytes <= replyBytesMax;
    }
    [[nodiscard]] bool hasUnsentReplies() const override { return !output.isEmpty(); }
    void progressed() override {}

    security::Rights granted{.isUnlimited = true};
    qsizetype replyBytesMax = base::MemoryBudget::kBytesMax;
    QByteArrayList log = {};
    QByteArray output = {};
    std::mutex tasksMutex = {}; ///< The thread of redis::Channels adds tasks too.
    std::deque<std::function<void()>> tasks = {};
    redis::CommandReader reader = redis::CommandReader();
    server::Activity activity;
    base::Counter slowCommands;
    server::AccessLog accessLog{slowCommands, 0};
    server::CallerPtr caller = std::make_shared<base::api::Caller>(base::api::Caller{"10.0.0.9"});
    redis::Session session;
};

} // namespace dynakv::test
