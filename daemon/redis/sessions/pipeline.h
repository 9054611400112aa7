// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/command_log.h"
#include "daemon/redis/sessions/store.h"
#include "daemon/redis/sessions/task.h"

#include <deque>

namespace dynakv::redis {

inline const Error kStopping =
    Error::unchanged(Error::Kind::Unavailable, "TRYAGAIN this node is stopping");
inline const Error kNoMajority =
    Error(Error::Kind::Unavailable, "TRYAGAIN this node reaches no majority");
inline const Error kNoSpace = Error::unchanged(
    Error::Kind::Unavailable, "TRYAGAIN too many large commands and replies are under way");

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

/// The commands of one connection that are under way. They take effect in their order: only one
/// *run* is under way at a time, and it has the first tasks that wait. Several tasks share a run
/// as one update of their key, as one commit of plain writes, or as one transaction. Replies and
/// published messages leave in order too.
///
/// A run begins when there is space for its replies. Until then it waits for the earlier replies to
/// leave. If there are none, its first task is refused.
///
/// Thread: the connection's.
class Pipeline
{
public:
    /// Appends replies to \a output. The references must outlive the pipeline.
    Pipeline(Store &store, QByteArray &output, PipelineHost &host, CommandLog &log);

    /// Adds a reply that is known already.
    void answer(QByteArrayView reply);
    /// Adds a reply that waits for \a task. The log gets that reply with \a trace.
    void add(Task task, const CommandTrace &trace);
    /// Adds a PUBLISH, whose message leaves when the earlier commands have ended.
    void publish(const QByteArray &channel, const QByteArray &message, const CommandTrace &trace);
    /// Begins the next run, if it can begin now.
    void start();
    /// Makes start() refuse the commands that have not begun, because the node stops.
    void stop() { m_isStopping = true; }
    /// Answers each command now, without waiting for its outcome. Later ones are refused.
    void abandon();

    [[nodiscard]] bool isStopping() const { return m_isStopping; }
    [[nodiscard]] bool isIdle() const { return m_answers.empty(); }
    [[nodiscard]] bool isFull() const;
    /// Whether the last start() has left a task that lacks space for its reply.
    [[nodiscard]] bool waitsForSpace() const { return m_waitsForSpace; }
    /// Whether a task has not ended. A new read has to wait for it.
    [[nodiscard]] bool hasTasks() const { return !m_tasks.empty(); }
    [[nodiscard]] qsizetype commandBytes() const { return m_commandBytes; }
    /// Returns the size of the replies that wait for earlier ones, and of those that are expected.
    [[nodiscard]] qsizetype replyBytes() const { return m_replyBytes + m_run.freeBytes; }

    /// See LookupHandler.
    std::function<void(const Lookup &, bool hasAsked, const Store::Then<Lookups> &)> lookUp = {};

private:
    static constexpr std::size_t kAnswersMax = 256;

    struct Answer
    {
        QByteArray reply = {};
        std::optional<CommandTrace> trace = {}; ///< Nothing for a reply from answer().
        bool isMissing = false;                 ///< Its task has not ended.
        bool hasWrite = false;
        std::vector<Publication> messages = {}; ///< They have to leave before the reply.
        std::vector<ErrorNote> notes = {};
    };
    struct Waiting : Task
    {
        Answer *answer = nullptr;
        qsizetype bytes = 0;         ///< Its share of commandBytes().
        qsizetype neededBytes = 0;   ///< The space for the replies that an earlier run has lacked.
        bool sharesNoCommit = false; ///< It has been among plain writes that could not.
        int lookupRounds = 0;
        int longWaits = 0;           ///< See Store::isWorthRepeating().
    };
    /// The first tasks, which run together.
    struct Run
    {
        enum class Way : quint8 { OneKey, PlainWrites, Transaction };

        Way way = Way::OneKey;
        std::size_t tasks = 0;   ///< 0: no run is under way.
        qsizetype freeBytes = 0; ///< Reserved for the replies.
    };

    // pipeline_runs.cpp
    [[nodiscard]] Run nextRun() const;
    [[nodiscard]] qsizetype replyBytesOf(const Waiting &task) const;
    [[nodiscard]] qsizetype returnedBytesOf(const Waiting &task) const;
    [[nodiscard]] Run runOnOneKey() const;
    [[nodiscard]] Run runOfPlainWrites() const;
    [[nodiscard]] Run runAsTransaction() const;
    static const Program &programOf(Waiting &task);
    bool put();
    void beginOnKey();
    void transact();
    void transacted(const Store::Transacted &got, const Fault &error);
    void finishOnKey(const std::optional<Replies> &got, const Fault &error);
    void repeatAsTransaction(const std::vector<QByteArray> &otherKeys);
    void repeatWith(qsizetype neededBytes);
    void lookUpNext(std::vector<Lookup> missed, const std::shared_ptr<Lookups> &found);

    // pipeline.cpp
    void fail(const Error &error);
    void fill(QByteArrayView replies, const ErrorNotes &notes);
    void fillFirst(QByteArray reply, std::vector<ErrorNote> notes);
    void failFirst(const Error &error);
    void endRun();
    void keep(Answer &answer, Publication message);
    void sendMessages();
    void countReceivers(std::span<const qint64> counts);
    void sendFinished();

    Store &m_store;
    QByteArray &m_output;
    PipelineHost &m_host;
    CommandLog &m_log;
    std::deque<Answer> m_answers = {};
    std::deque<Waiting> m_tasks = {};
    Run m_run = {};
    /// Limit for the tasks of a transaction. It shrinks if one is refused or ends early.
    std::size_t m_stepsMax = kAnswersMax;
    bool m_isPublishing = false;
    bool m_isAbandoned = false;
    bool m_isStopping = false;
    bool m_waitsForSpace = false;
    qsizetype m_commandBytes = 0;
    qsizetype m_replyBytes = 0;
};

} // namespace dynakv::redis
