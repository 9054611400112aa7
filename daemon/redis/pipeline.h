// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/command_log.h"
#include "daemon/redis/store.h"

#include <QHash>

#include <deque>

namespace dynakv::redis {

inline constexpr char kStopping[] = "TRYAGAIN this node is stopping; nothing was changed";
inline constexpr char kNoMajority[] = "TRYAGAIN this node reaches no majority";
inline constexpr char kNoSpace[] =
    "TRYAGAIN too many large commands and replies are under way; nothing was changed";

/// What a pipeline needs from its connection.
class PipelineHost
{
public:
    /// Reserves memory for the unsent replies and \a bytes more. Returns false if there is none.
    [[nodiscard]] virtual bool reserveReplies(qsizetype bytes) = 0;
    [[nodiscard]] virtual bool hasUnsentReplies() const = 0;
    /// Called when a command has got further. The host has to call Session::proceed() soon.
    virtual void progressed() = 0;

protected:
    ~PipelineHost() = default;
};

/// The commands of one connection that are under way. A command begins when the earlier ones have
/// ended. But if kBulkCommands writes wait, they are a bulk load, in which different keys run at
/// the same time. The same holds for reads. The commands of one key always keep their order, and
/// neighbours share one update. A plain write that is the only command of its key needs no update,
/// which saves a round of Paxos. Replies and published messages leave in order.
///
/// A task with several keys has a place in the order of each, and begins when it is first in all.
///
/// A task begins when there is space for its reply. Until then it waits for the earlier replies to
/// leave. If there are none, it is refused.
///
/// Thread: the connection's.
class Pipeline
{
public:
    /// Writes one reply for those of several tasks, of which none is an error. Empty: the reply is
    /// that of the first task.
    using Join = std::function<void(std::span<const QByteArray> parts, Reply &reply)>;
    struct Steps;
    /// What a task needs if it has several keys, or may turn out to have.
    struct Wide
    {
        QByteArray prefix = {};            ///< That of the database.
        std::vector<QByteArray> keys = {}; ///< The different keys besides that of its program.
        std::map<QByteArray, QByteArray> watched = {};
        /// The keys that it begins with as a transaction. Empty: it first tries its own key alone.
        std::vector<QByteArray> together = {};
        /// If set, it returns what runs instead of a transaction that is beyond the limits.
        std::function<Steps(const Program &program, const QByteArray &prefix)> inSteps = {};
        const char *hint = ""; ///< Otherwise this ends the error.
    };
    /// One command, or one transaction.
    struct Task
    {
        Program program = {};
        bool isWrite = false;
        /// The command, if Command::isPlainWrite(). It enters the program only if it needs an
        /// update.
        Args plainWrite = {};
        bool returnsValue = false; ///< See Command::Returns.
        bool isDeletion = false;   ///< A shared update would hide it from the notifications.
        std::shared_ptr<Wide> wide = {};

        /// Whether it can take long, or have a large reply.
        [[nodiscard]] bool isHeavy() const
        {
            return returnsValue || program.effort != core::Effort::Light;
        }
    };
    /// A command as tasks with one key each.
    struct Steps
    {
        std::vector<Task> tasks = {};
        Join join = {};
        QByteArray error = {}; ///< If set, it cannot be split.
    };
    static constexpr int kBulkCommands = 16;
    /// The memory that a task takes besides its key and its commands.
    static constexpr qsizetype kTaskBytes = 400;
    /// EXEC holds its commands this often: as bytes, as words, and as changes, replies or messages
    /// before and after their encoding.
    static constexpr qsizetype kTransactionCopies = 4;

    /// Appends replies to \a output. The references must outlive the pipeline.
    Pipeline(Store &store, QByteArray &output, PipelineHost &host, CommandLog &log);

    /// Adds a reply that is known already.
    void answer(QByteArrayView reply);
    /// Adds a reply that waits for \a tasks. There must be at least one. The log gets that reply
    /// with \a trace. The transactions of several keys run in their order, unless they are a bulk
    /// load.
    void add(std::span<Task> tasks, Join join, const CommandTrace &trace);
    /// Adds a PUBLISH, whose message leaves when the earlier commands have ended.
    void publish(const QByteArray &channel, const QByteArray &message, const CommandTrace &trace);
    /// Begins the tasks that can run now.
    void start();
    /// Makes start() refuse the commands that have not begun, because the node stops. A command
    /// with several keys still runs, since some of them may have been changed.
    void stop() { m_isStopping = true; }
    /// Answers each command now, without waiting for its outcome. Later ones are refused.
    void abandon();

    [[nodiscard]] bool isStopping() const { return m_isStopping; }
    [[nodiscard]] bool isIdle() const { return m_answers.empty(); }
    [[nodiscard]] bool isFull() const;
    /// Whether the last start() has left a task that lacks space for its reply.
    [[nodiscard]] bool waitsForSpace() const { return m_waitsForSpace; }
    /// Whether a new read of \a key may run before the commands that wait.
    [[nodiscard]] bool letsReadPass(const QByteArray &key) const
    {
        return m_lanes.isEmpty() || (m_hasBulk && !m_lanes.contains(key));
    }
    [[nodiscard]] qsizetype commandBytes() const { return m_commandBytes; }
    /// Returns the size of the replies that wait for earlier ones, and of those that are expected.
    [[nodiscard]] qsizetype replyBytes() const { return m_replyBytes; }

private:
    struct Answer
    {
        std::vector<QByteArray> parts = {};
        std::size_t missing = 0;
        Join join = {};
        bool hasWrite = false;
        qsizetype bytes = 0;                    ///< The size of the parts.
        QByteArray error = {};                  ///< Replaces the parts.
        std::optional<CommandTrace> trace = {}; ///< Nothing for a reply from answer().
        quint64 number = 0; ///< Counts the answers with tasks or messages. 0: it has neither.
        bool hasTasks = false;
        bool isBulk = false;
        std::size_t awaitedLanes = 0; ///< Those of Wide::keys in which its task is not first yet.
        bool isSerial = false;        ///< Its parts run one after the other.
        /// The messages that have to leave before the reply, each with the index of its part.
        std::vector<std::pair<Publication, std::size_t>> messages = {};
    };
    struct Waiting : Task
    {
        Answer *answer = nullptr;
        std::size_t part = 0;
        qsizetype bytes = 0;        ///< Its share of commandBytes().
        qsizetype neededBytes = 0;  ///< The space for the replies that an earlier run has lacked.
        bool isPlaceholder = false; ///< It only keeps the place of a task in another lane.
    };
    using Lane = std::vector<Waiting>;
    /// The first tasks of a lane, which run as one program.
    struct Run
    {
        QByteArray key = {};
        std::size_t tasks = 1;
        qsizetype freeBytes = 0; ///< Reserved for the replies.
    };

    void enter(Answer &answer, std::span<Task> tasks, bool isAtFront);
    void countWaiting(Answer &added);
    [[nodiscard]] bool isFirst(const Answer &answer) const { return &answer == &m_answers.front(); }
    void unblock();
    [[nodiscard]] Run nextRun(const Lane &lane) const;
    void put(std::vector<core::WriteRequest> writes, std::vector<QByteArray> replies);
    void begin(const Lane &lane, const Run &run);
    void transact(const Waiting &task, const Program &program, const Run &run);
    void goInSteps(const Run &run, Steps steps);
    void finishWrite(const Run &run, const Replies &got, const QByteArray &error);
    void finishRead(const Run &run, const std::optional<Replies> &got);
    void repeatTogether(const Run &run, std::vector<QByteArray> keys);
    void leave(const QByteArray &key, std::size_t tasks);
    void repeat(const Run &run, qsizetype neededBytes);
    void finish(const Run &run, QByteArrayView replies, const QByteArray &error);
    void fill(const Waiting &task, QByteArrayView reply);
    void keep(Answer &answer, std::size_t part, Publication message);
    void sendMessages();
    void countReceivers(std::span<const qint64> counts);
    void sendFinished();

    Store &m_store;
    QByteArray &m_output;
    PipelineHost &m_host;
    CommandLog &m_log;
    std::deque<Answer> m_answers = {};
    QHash<QByteArray, Lane> m_lanes = {}; ///< The tasks of each key. The first ones may be running.
    std::deque<QByteArray> m_ready = {};  ///< Keys with tasks of which none is running.
    std::deque<QByteArray> m_blocked = {}; ///< The same, if they wait for earlier commands.
    quint64 m_lastNumber = 0;
    int m_reads = 0; ///< The number of answers with tasks that only read.
    int m_writes = 0;
    bool m_hasBulk = false; ///< The last answer with tasks is a part of a bulk load.
    bool m_isPublishing = false;
    bool m_isAbandoned = false;
    bool m_isStopping = false;
    bool m_waitsForSpace = false;
    int m_running = 0;
    qsizetype m_commandBytes = 0;
    qsizetype m_replyBytes = 0;
};

} // namespace dynakv::redis
