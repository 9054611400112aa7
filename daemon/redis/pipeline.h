// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/store.h"

#include <QHash>

namespace dynakv::redis {

inline constexpr char kStopping[] = "TRYAGAIN this node is stopping; nothing was changed";

/// The commands of one connection that are under way. Different keys run at once. The commands of
/// one key keep their order, and those that wait share one update. Replies leave in order.
/// A plain write that is the only command of its key needs no update, which saves a round of Paxos.
///
/// Thread: the connection's.
class Pipeline
{
public:
    /// One command, or one transaction, on one key.
    struct Task
    {
        Program program = {};
        bool isWrite = false;
        bool isHeavy = false; ///< See Command::Heavy.
        bool isPlain = false; ///< See Command::isPlainWrite().
    };
    /// How the replies of several tasks become one.
    enum class Join : quint8 { Same, Array, Sum };

    /// Appends replies to \a output. Calls \a progressed after a task has ended. The references
    /// must outlive the pipeline.
    Pipeline(Store &store, QByteArray &output, std::function<void()> progressed);

    /// Adds a reply that is known already.
    void answer(QByteArrayView reply);
    /// Adds a reply that waits for \a tasks. There must be at least one.
    void add(std::span<Task> tasks, Join join);
    /// Begins the tasks that can run now. Their writes are signed by \a author.
    void start(const core::Author &author);
    /// Makes start() refuse the commands that have not begun, because the node stops. A command
    /// with several keys still runs, since some of them may have been changed.
    void stop() { m_isStopping = true; }

    [[nodiscard]] bool isStopping() const { return m_isStopping; }
    [[nodiscard]] bool isIdle() const { return m_answers.empty(); }
    [[nodiscard]] bool isFull() const;
    /// Whether a task for \a key has not ended yet.
    [[nodiscard]] bool has(const QByteArray &key) const { return m_lanes.contains(key); }
    [[nodiscard]] qsizetype commandBytes() const { return m_commandBytes; }
    /// Returns the size of the replies that wait for earlier ones.
    [[nodiscard]] qsizetype replyBytes() const { return m_replyBytes; }

private:
    struct Answer
    {
        std::vector<QByteArray> parts = {};
        std::size_t missing = 0;
        Join join = Join::Same;
        qsizetype bytes = 0;   ///< Of the parts.
        QByteArray error = {}; ///< Replaces the parts.
    };
    struct Waiting : Task
    {
        Answer *answer = nullptr;
        std::size_t part = 0;
    };
    using Lane = std::vector<Waiting>;

    void put(std::vector<core::WriteRequest> writes, std::vector<QByteArray> replies);
    qsizetype run(const Lane &lane, const core::Author &author);
    void finish(const QByteArray &key, std::size_t tasks, QByteArrayView replies,
                const QByteArray &error);
    void fill(const Waiting &task, QByteArrayView reply);
    void sendFinished();

    Store &m_store;
    QByteArray &m_output;
    std::function<void()> m_progressed;
    std::deque<Answer> m_answers = {};
    QHash<QByteArray, Lane> m_lanes = {}; ///< The tasks of each key. The first ones may be running.
    std::deque<QByteArray> m_ready = {};  ///< Keys with tasks of which none is running.
    bool m_isStopping = false;
    int m_running = 0;
    qsizetype m_commandBytes = 0;
    qsizetype m_replyBytes = 0;
};

} // namespace dynakv::redis
