// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/broadcaster.h"
#include "daemon/redis/channels/audience.h"
#include "daemon/redis/channels/client_list.h"
#include "daemon/redis/channels/notifications.h"
#include "daemon/redis/channels/publication.h"
#include "daemon/redis/channels/slow_log.h"
#include "daemon/redis/channels/waiters.h"
#include "daemon/redis/protocol/resp.h"
#include "daemon/redis/channels/subscriber_reports.h"
#include "shared/base/task_thread.h"

#include <deque>

namespace dynakv::redis {

/// Publish/subscribe for the whole cluster. Each request is a note, which every node answers for
/// its own subscribers. One thread of each node does that, so that no fan-out delays the node
/// thread or a connection. See docs/decisions/0050-publishing.md.
///
/// Thread: any. Each `then` runs on another thread, and has the sum of all nodes.
class Channels
{
public:
    static constexpr int kTickMs = 250;

    using Counts = std::function<void(std::vector<qint64> counts)>;
    /// Gets nothing if there are too many names.
    using Names = std::function<void(std::optional<std::set<QByteArray>> names)>;

    /// The references must be valid until stop().
    Channels(const table::Table &table, core::Coordinator &node, std::function<qint64()> wallMs,
             std::shared_ptr<Audience> all);
    ~Channels() { stop(); }
    Q_DISABLE_COPY_MOVE(Channels)

    /// Starts the thread. Otherwise the first request does, but could not report a failure.
    base::Result<void> start() { return m_thread.start(); }
    /// Call it when the last subscriber has ended. Notes are still answered.
    void stop() { m_gate.close(); }
    /// Call it every kTickMs.
    void tick();
    [[nodiscard]] Waiters &waiters() { return m_waiters; }

    /// Gives the number of receivers of each message.
    void publish(std::span<const Publication> messages, Counts then);
    void countSubscribers(std::span<const QByteArray> channels, Counts then);
    /// Gives the channels with a subscriber that match \a pattern.
    void listChannels(const QByteArray &pattern, Names then);
    void listPatterns(Names then);
    /// Gives the lines of ClientList::select().
    void selectClients(const Args &filters, bool kills, Names then);
    /// Gives the texts of SlowLog::answer().
    void askSlowLogs(Args request, Names then);
    /// See core::Broadcaster::Listener.
    void hear(core::HeardNotes notes, const core::Broadcaster::TakeAnswers &reply);

    core::Broadcaster *members = nullptr; ///< Null: there are no other nodes.
    const std::shared_ptr<Audience> audience;
    Subscriptions &subscriptions = audience->here;
    ClientList clients = {};
    SlowLog slowLog = {};

private:
    void askAll(const Args &request, std::vector<QByteArray> topics,
                core::Broadcaster::TakeAnswers then);
    void count(const Args &request, std::vector<QByteArray> topics, std::size_t size, Counts then);
    void list(const Args &request, Names then);
    void askFirstQuestion();
    [[nodiscard]] QByteArray answer(const QByteArray &body);
    void run(const std::function<void()> &task);

    core::Coordinator &m_node;
    std::function<qint64()> m_wallMs;
    TaskGate m_gate{[this](const TaskGate::Task &task) { run(task); }};
    Notifications m_notifications;
    Waiters m_waiters;
    SubscriberReports m_reports{subscriptions, members, m_gate};
    std::deque<std::pair<Args, Names>> m_questions; ///< See list(). Only m_thread uses it.
    base::TaskThread m_thread = {}; ///< The last member, because its tasks use the others.
};

} // namespace dynakv::redis
