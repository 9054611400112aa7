// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/console/completion.h"
#include "admin-gui/widgets/tokens.h"
#include "shared/client/redis_request.h"

#include <QObject>

#include <memory>

namespace dynakv::admin {

class Session;

/// Runs the lines of the console, one at a time, in the database of the session's place.
///
/// The node keeps no state between requests. So this class does what SELECT, MULTI, EXEC and
/// DISCARD mean. On a read-only connection, the node refuses each command that could change
/// something.
class Console final : public QObject
{
    Q_OBJECT
public:
    /// \a session must outlive the console.
    explicit Console(Session &session, QObject *parent = nullptr);

    /// Returns a text such as `db0>`, or `db0(TX)>` after MULTI.
    [[nodiscard]] QString prompt() const;
    [[nodiscard]] bool isBusy() const { return m_isBusy; }
    /// Runs each line of \a input until one fails, and prints it with its reply. A word in quotes
    /// can have several lines. Returns false, and does nothing, while isBusy().
    bool enter(const QString &input);

    /// Asks the node which commands it has, unless that is known.
    void loadCommands();
    /// Returns the commands that fit \a line, while it has only one word, and then its arguments.
    [[nodiscard]] QString hintFor(const QString &line) const;
    /// Completes the command or the key at the end of \a line. May call \a done later, or never.
    void complete(const QString &line, const std::function<void(const Completion &)> &done);

Q_SIGNALS:
    void printed(const QString &text, dynakv::admin::Tone tone);
    void cleared();
    /// prompt(), isBusy() or the known commands have changed.
    void changed();
    /// The commands would delete all keys of \a database, or of all databases if there is none.
    /// They run only if the receiver calls \a proceed.
    void flushRequested(std::optional<int> database, const std::function<void()> &proceed);

private:
    [[nodiscard]] int database() const;
    void runLines();
    void dropLines();
    void run(const QByteArrayList &words);
    void select(const QByteArrayList &words);
    void sendIfConfirmed(const client::RedisRequest &request, bool isTransaction);
    void send(client::RedisRequest request, bool isTransaction);
    void printError(const QByteArray &error);
    void followPlace();
    void reset();

    Session &m_session;
    /// The context of all requests to one cluster. A new one drops their responses.
    std::unique_ptr<QObject> m_requests = std::make_unique<QObject>();
    std::optional<client::RedisRequest> m_transaction; ///< The commands since MULTI.
    QByteArrayList m_lines; ///< The commands of the input that have not run yet.
    QByteArrayList m_commands;                         ///< In upper case.
    bool m_isBusy = false;
};

} // namespace dynakv::admin
