// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/store.h"

#include <QDeadlineTimer>
#include <QTimer>

namespace dynakv::redis {

class Session;

/// What a blocking command waits for.
struct Blocking
{
    /// Tries once, and answers null if there is nothing. It is the command itself, as in MULTI.
    Args args = {};
    std::vector<QByteArray> sources = {}; ///< The names of the keys that it takes from.
    qint64 timeoutMs = 0;                 ///< With 0, it waits forever.
    QByteArray line = {};                 ///< See Waiters::Waiter.
    bool takesFromAny = true;             ///< A source that exists has an entry for it.
    /// Returns the command that puts the entries of a \a reply back. Null: it loses none.
    std::function<Args(QByteArrayView reply)> undoing = {};
    /// Reads that run once before the first try. \a prepare changes `args` by their replies.
    std::vector<Args> preludes = {};
    std::function<void(Args &args, std::span<const QByteArrayView> replies)> prepare = {};
};

/// A blocking command that is under way. Its session is paused until it has answered. Each try is a
/// transaction, and between them it holds nothing.
///
/// Thread: the connection's.
class BlockedCommand : public std::enable_shared_from_this<BlockedCommand>
{
public:
    /// \a session must outlive this object.
    BlockedCommand(Session &session, Blocking blocking);
    ~BlockedCommand();
    Q_DISABLE_COPY_MOVE(BlockedCommand)

    void start();
    /// Ends the session without a reply, unless the try that is under way finds something.
    void sendAway();

private:
    [[nodiscard]] TransactionProgram::Step stepOf(std::span<const Args> commands) const;
    void attempt(bool isChanged);
    void attempted(const Store::Transacted &got, const Fault &error);
    void take(const TransactionProgram::Done &done);
    void setTimer(qint64 msMax);

    Session &m_session;
    Blocking m_blocking;
    Waiters::Waiter m_waiter = {};
    QDeadlineTimer m_deadline;
    QTimer m_timer = QTimer();
    TransactionProgram::Done m_last = {}; ///< The reply if the time ends now.
    qsizetype m_replyBytes = 16'384;
    bool m_isTrying = false;
    bool m_hasFailed = false; ///< The last try was refused, and the timer repeats it.
    bool m_isSentAway = false;
};

} // namespace dynakv::redis
