// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/locks/process_group.h"
#include "clients/cli/session.h"

#include <QObject>
#include <QStringList>
#include <QTimer>

#include <functional>
#include <memory>

namespace dynakv::cli {

struct LeaseOptions
{
    QByteArray key = {};
    QByteArray holder = {}; ///< The name that others see.
    qint64 ttlSeconds = 15;
    qint64 waitSeconds = -1; ///< Limit for the wait; -1 for none.
    std::function<qint64()> clockMs = sinceBootMs;
};

/// Takes a lock, renews it and releases it. docs/locks.md describes the requests.
///
/// It repeats a failed renewal without a limit. Its user must stop working in time, see
/// usedPercent(). The value of the key has a random id, which shows whether a request with an
/// unknown outcome has taken the lock.
class Lease final : public QObject
{
    Q_OBJECT
public:
    Lease(const Access &access, LeaseOptions options);

    void acquire();
    /// Releases the lock, or stops waiting for it.
    void release();

    /// Returns the fencing token.
    [[nodiscard]] const QByteArray &version() const { return m_version; }
    /// Returns how much of the TTL has passed since the last successful renewal was sent.
    [[nodiscard]] qint64 usedPercent() const;
    /// Returns why the current renewal has not succeeded.
    [[nodiscard]] QByteArray renewalProblem() const;

Q_SIGNALS:
    void acquired();
    /// The lock was not taken. The reason has been printed.
    void failed(dynakv::console::ExitCode code);
    /// The key is gone or has another version.
    void lost();
    void released();

private:
    enum class State : quint8 { Waiting, Holding, Releasing };
    using Handler = void (Lease::*)(const Response &);

    void sendNext();
    void send(client::Request request, Handler handler);
    void onCreated(const Response &response);
    void onRead(const Response &response);
    void onPermanentKey();
    void onRenewed(const Response &response);
    void onDeleted(const Response &response);
    void onFailure(const Response &response);
    void confirm();
    void waitForRelease();
    void scheduleAttempt();
    void watch();

    const LeaseOptions m_options;
    const QByteArray m_value;
    const qint64 m_startMs;
    const std::unique_ptr<client::RestClient> m_client;
    QTimer m_next;    ///< Calls sendNext(). It does not run while a request is under way.
    QTimer m_members; ///< Keeps the nodes for failover up to date.
    State m_state = State::Waiting;
    QByteArray m_version = {};  ///< Empty unless the key is known to have m_value.
    bool m_mayBeStored = false; ///< An attempt to take the lock had an unknown outcome.
    qint64 m_sentMs = 0;
    qint64 m_confirmedMs = 0;
    std::optional<qint64> m_acquiredMs = {};
    bool m_seemsFree = true;
    /// Limit of the random pause before an attempt. It grows with each refused attempt, and shrinks
    /// when another client wins during the pause. So only a few of many waiting clients try.
    int m_spreadMs = 5;
    bool m_hasReadKey = false;
    bool m_hasNotedPermanentKey = false;
    bool m_hasReachedNode = false;
    int m_failures = 0; ///< Failed requests in a row.
    QByteArray m_problem = {};
    base::Endpoint m_watchedNode = {}; ///< Empty without a watch.
    quint64 m_watchNumber = 0;         ///< Watches with a smaller number are obsolete.
};

/// Runs the command \a words while it holds a lock. Defined in lock_commands.cpp.
ExitCode runLocked(const Access &access, const LeaseOptions &options, const QStringList &words);

} // namespace dynakv::cli
