// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/client.h"
#include "daemon/server/server_config.h"
#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/sessions/session.h"

namespace dynakv::redis {

/// Returns the Redis port, for server::ServerConfig. \a context must outlive the server. An HTTP
/// client is told to use \a restPort.
server::SecondPort makePort(quint16 port, quint16 restPort, Context &context);

/// The connection of one Redis client. It passes commands from the socket to a Session, in turns,
/// and sends the replies. It stays open while it is idle. It ends with the client's token, and when
/// the node leaves or has lost its majority.
///
/// Thread: the worker's. It deletes itself after close().
class Connection final : public QObject, public server::Client, private SessionHost
{
public:
    Connection(qintptr descriptor, server::Worker &worker, Context &context, Store::Post post,
               quint16 restPort);

    void sweep(qint64 nowMs) override;
    [[nodiscard]] qint64 idleMs(qint64) const override { return 0; }
    /// Replies to each command that has arrived, and closes. Those that have not begun are refused.
    void drain() override;
    void close() override;

private:
    [[nodiscard]] bool isProtected() const override;
    [[nodiscard]] const security::Rights *rights() const override { return m_rights.get(); }
    Fault logIn(const QByteArray &token) override;
    void logOut() override;
    [[nodiscard]] qsizetype sendMessages(QByteArrayView messages) override;
    [[nodiscard]] bool mayWait() const override { return true; }
    [[nodiscard]] bool hasClientLeft() override;
    void logRefusal(const QByteArray &code) override;
    void logOperation(const QByteArray &command, const QByteArray &result) override;
    [[nodiscard]] bool reserveReplies(qsizetype bytes) override { return reserveOutput(bytes); }
    [[nodiscard]] bool hasUnsentReplies() const override { return m_client.bytesToWrite() > 0; }
    void progressed() override;
    void onWritten() override;

    void pump();
    void pumpLater();
    void readInput();
    [[nodiscard]] bool takeCommands();
    [[nodiscard]] bool hasTakenLastCommand() const;
    [[nodiscard]] bool isDraining() const;
    [[nodiscard]] bool hasBegunToLeave(const core::ClusterView &view) const;
    [[nodiscard]] bool isBackedUp() const;
    [[nodiscard]] qsizetype aheadBytesMax() const;
    [[nodiscard]] bool hasStalledMessages(qint64 nowMs);
    [[nodiscard]] bool hasLostToken() const;
    [[nodiscard]] bool hasLostMajority();
    [[nodiscard]] bool authenticate();
    [[nodiscard]] bool isAbandoned(const Args &args);
    void refuseHttp();
    void finish();

    CommandReader m_reader = CommandReader();
    std::optional<Session> m_session; ///< Nothing after close().
    Context &m_context;
    const quint16 m_restPort;
    const bool m_wasMember; ///< The node had not left its cluster when the connection opened.
    QByteArray m_password = {};
    MajorityWait m_majorityWait = {};
    bool m_hasInput = false;       ///< The socket may have unread input.
    bool m_hasInputEnded = false;  ///< The client has closed its side.
    bool m_needsInput = true;      ///< The reader has no complete command.
    bool m_mayBeAbandoned = false; ///< The next write may have waited unread, see isAbandoned().
    bool m_awaitsNode = false;     ///< See takeCommands().
    bool m_hasInputSpace = true;   ///< See server::Client::holdInput().
    bool m_hasSentPart = false;    ///< The system has taken all of the last sendMessages().
    bool m_isPumpPosted = false;
    /// All replies are written. Input is dropped until the client closes.
    bool m_isLingering = false;
    const qint64 m_openedMs;
    /// When the client must have read more of its messages. 0: none waits for space.
    qint64 m_messagesDeadlineMs = 0;
    qint64 m_activeMs = 0; ///< When the client last sent or read something.
};

} // namespace dynakv::redis
