// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/key_space.h"
#include "daemon/redis/sessions/blocked_command.h"
#include "daemon/redis/sessions/pipeline.h"
#include "daemon/redis/channels/subscriptions.h"
#include "shared/security/access_token.h"

#include <set>

namespace dynakv::redis {

/// What a session needs from its connection.
class SessionHost : public PipelineHost
{
public:
    /// Whether clients need a token.
    [[nodiscard]] virtual bool isProtected() const = 0;
    /// Returns what the client may do, or null if it has sent no valid token.
    [[nodiscard]] virtual const security::Rights *rights() const = 0;
    /// Gives the client the rights of \a token.
    virtual Fault logIn(const QByteArray &token) = 0;
    virtual void logOut() = 0;
    /// Sends the start of \a messages, keeps no copy of the rest, and returns how many bytes have
    /// left. The host calls Session::proceed() when more can leave. No reply may be unsent.
    [[nodiscard]] virtual qsizetype sendMessages(QByteArrayView messages) = 0;
    /// Whether a blocking command may wait. Otherwise it tries once, as in MULTI.
    [[nodiscard]] virtual bool mayWait() const { return false; }
    /// Looks at the socket now.
    [[nodiscard]] virtual bool hasClientLeft() { return false; }
    /// Write to the audit log.
    virtual void logRefusal(const QByteArray &code) = 0;
    virtual void logOperation(const QByteArray &command, const QByteArray &result) = 0;

protected:
    ~SessionHost() = default;
};

/// The state and the commands of one client. It has no socket: commands go in, and replies are
/// appended to a buffer.
///
/// Thread: the connection's.
class Session
{
public:
    /// The commands since MULTI.
    struct Transaction
    {
        Task task = {};      ///< Its key is empty until a command has named one.
        qsizetype bytes = 0; ///< The memory of the commands, see bytesOf().
        std::optional<qint64> largeSinceMs = {}; ///< See sweep().
        Fault fault = {};                        ///< If set, EXEC answers with this error.
        std::map<QByteArray, bool> keys = {};    ///< Each with whether a command can create it.
        std::set<QByteArray> furtherKeys = {};   ///< See Command::furtherKeys().
        QByteArray prefix = task.prefix;         ///< That of the last queued SELECT.
        bool needsTransaction = false;           ///< Also with one key.
    };
    struct Watch
    {
        /// No key has these states, so EXEC fails.
        static constexpr char kUnread[] = "unread";
        static constexpr char kChanged[] = "changed";

        QByteArray state = kUnread; ///< See KeyContext::stateOf().
        quint64 tagClock = 0;       ///< A missing key has changed if its record has a later clock.

        static Watch of(const Store::Found &found)
        {
            return {KeyContext::stateOf(found.live()), found.tagClock};
        }
    };
    /// What RESET sets back.
    struct State
    {
        bool isResp3 = false;
        QByteArray prefix = prefixOf(0); ///< The prefix of the selected database.
        QByteArray name = {};
        /// What the client takes this node for. CONFIG or SENTINEL decides it, whichever is first.
        std::optional<bool> isSentinel = {};
        std::unique_ptr<Subscriber> subscriber = {}; ///< Null before the first subscription.
        SwitchWatch switches = {};
        std::optional<Transaction> transaction = {};
        std::map<QByteArray, Watch> watches = {}; ///< By their stored keys.
    };

    /// The references must outlive the session.
    Session(Context &shared, Store::Post post, SessionHost &connection, QByteArray &output,
            CommandLog log);
    ~Session();
    Q_DISABLE_COPY_MOVE(Session)

    /// Puts this session into the list of clients, or renews its `facts` there. It does nothing
    /// without an address.
    void announce();

    /// Goes on with the commands that wait. Call it before and after a series of take().
    void proceed();
    [[nodiscard]] bool canTake() const;
    /// Runs or begins a command. Needs canTake(), and a Store::refresh() after it has arrived.
    void take(Args args);
    /// Refuses each command that has not begun, also later ones, because the node stops.
    void stop() { m_pipeline.stop(); }
    /// Ends the session after the replies that are due. Sends \a error after them.
    void end(const Fault &error = {});
    /// Ends the session now, because the node has lost its majority. See Pipeline::abandon().
    void abandon();
    [[nodiscard]] bool hasEnded() const { return m_hasEnded; }
    [[nodiscard]] bool isBlocked() const { return m_blocked != nullptr; }
    /// Whether each command has its reply in the buffer.
    [[nodiscard]] bool isIdle() const
    {
        return !m_isPaused && m_held.empty() && m_pipeline.isIdle() && !hasDueMessages();
    }
    /// Discards a transaction that has held memory of the budget for \a msMax, and announces a
    /// failover. Call it regularly.
    void sweep(qint64 nowMs, qint64 msMax);
    /// Gives back the memory of the commands that have ended.
    void releaseMemory() { m_memory.count(commandBytes()); }
    /// Whether proceed() has more to do when the buffer has been sent.
    [[nodiscard]] bool waitsForSpace() const
    {
        return m_pipeline.waitsForSpace() || (hasDueMessages() && mayWriteMessages());
    }
    [[nodiscard]] qsizetype replyBytes() const { return m_pipeline.replyBytes(); }
    [[nodiscard]] const ErrorNote &lastError() const { return m_log.lastError(); }

    // For handlers.
    /// Returns a writer for the reply of the current command.
    [[nodiscard]] Reply reply() { return {m_reply, state.isResp3, &m_notes}; }
    /// Answers with \a error, which also makes an open transaction fail.
    void reject(const Error &error);
    /// Returns whether the token allows all keys of \a prefix. Otherwise it answers with an error.
    bool allows(const QByteArray &prefix, bool isWrite);
    /// Returns a task without commands, for the stored \a key.
    [[nodiscard]] Task taskFor(const QByteArray &key, bool isWrite) const;
    /// Returns a task with one \a command.
    [[nodiscard]] Task taskFor(const QByteArray &key, const Command &command,
                               const Args &args) const;
    /// Returns a task with one \a command that can have several keys.
    [[nodiscard]] Task wideTaskFor(const Command &command, const Args &args) const;
    /// Whether a read need not wait for earlier commands.
    [[nodiscard]] bool mayReadNow() const { return !m_pipeline.hasTasks(); }
    /// Reserves the memory for a reply of \a bytes. Returns false if there is none.
    [[nodiscard]] bool hasSpaceFor(qsizetype bytes)
    {
        return host.reserveReplies(replyBytes() + bytes);
    }
    /// Runs a command with Command::onKey. After MULTI it queues the command instead.
    void runOnKey(const Command &command, const Args &args);
    /// Names the script of the current command in the slow log.
    void noteScript(const QByteArray &sha) { m_trace.script = sha; }
    void run(Task task) { m_pipeline.add(std::move(task), m_trace); }
    void publish(const QByteArray &channel, const QByteArray &message)
    {
        m_pipeline.publish(channel, message, m_trace);
    }
    /// See Program::channelGrant.
    [[nodiscard]] QByteArray channelGrant() const;
    /// Returns the subscriber of this session, and creates it if needed.
    Subscriber &subscriber();
    /// Takes no further command until resume(). The handler answers between the two.
    void pause();
    void resume();
    /// Runs a blocking command. The session must be idle.
    void block(Blocking blocking);
    /// Ends that command with the reply in \a done, if there is one.
    void unblock(const TransactionProgram::Done &done);
    /// See BlockedCommand::sendAway(). It does nothing unless a command is blocked.
    void sendWaiterAway();

    Context &context;
    SessionHost &host;
    Store store;
    const qint64 id;
    QByteArray localHost = {}; ///< The IP address that the client has connected to.
    State state = {};
    ClientList::Facts facts = {};
    bool isReplyFirst = false; ///< The current reply leaves before the messages that wait.

private:
    /// Returns the memory of the commands that have not ended.
    [[nodiscard]] qsizetype commandBytes() const;
    [[nodiscard]] bool reserveFor(const Command &command, const Args &args);
    void followToken();
    void noteActivity(const Command &command);
    void dispatch(const Command &command, Args &args);
    bool admits(const Command &command, const Args &args);
    /// Answers a \a command that only reads the stored \a key. Returns false if it has to wait for
    /// earlier commands, other members or another thread. Then the caller has to discard the reply.
    bool readAlone(const Command &command, const Args &args, const QByteArray &key);
    void queue(const Command &command, const Args &args);
    void sendReply();
    [[nodiscard]] bool needsTransaction(const Command &command) const;
    /// Returns the prefix for the keys of the next command.
    [[nodiscard]] const QByteArray &nextPrefix() const
    {
        return state.transaction ? state.transaction->prefix : state.prefix;
    }
    [[nodiscard]] bool hasDueMessages() const
    {
        return state.subscriber && state.subscriber->hasDue() && !m_hasEnded;
    }
    [[nodiscard]] bool mayWriteMessages() const;
    void takeMessages();
    void writeMessages();

    ClientList::Activity m_activity = {};
    CommandLog m_log;
    CommandTrace m_trace = {}; ///< The trace of the last command.
    Pipeline m_pipeline;
    base::Reservation &m_memory; ///< The reservation for commandBytes().
    QByteArray m_reply = {};
    ErrorNotes m_notes = {}; ///< Those of m_reply.
    Args m_held = {}; ///< A command that waits until the pipeline is idle.
    /// The memory of the last command. Its handler keeps it during a pause.
    qsizetype m_lastBytes = 0;
    std::shared_ptr<BlockedCommand> m_blocked = {};
    bool m_isPaused = false;
    bool m_hasEnded = false;
};

} // namespace dynakv::redis
