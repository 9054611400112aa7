// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QEvent>
#include <QSocketNotifier>

#include <functional>
#include <utility>

namespace dynakv::base {

/// Reports that a QTcpServer cannot accept, for lack of descriptors or memory.
///
/// The signal acceptError() is not enough. Qt keeps the first error of a socket, which is usually
/// "try again", and then retries in a busy loop. So this class also counts the wake-ups that bring
/// no connection.
class AcceptErrors final : public QObject
{
public:
    /// The advice for the log.
    static constexpr const char *kText =
        "cannot accept connections; raise the limit on open files, or free memory";

    /// Call this after listen(). \a server is paused before each call of \a failed, and stays
    /// paused until its resumeAccepting().
    template <typename Server>
    static void watch(Server &server, const std::function<void()> &failed)
    {
        auto *const errors = new AcceptErrors(server, [&server, failed] {
            server.pauseAccepting();
            failed();
        });
        connect(&server, &Server::acceptError, errors, [&server, errors, failed] {
            // If the first error was a real one, Qt repeats it for each "try again". A real error
            // comes again immediately, without a new connection.
            if (std::exchange(errors->m_hasAccepted, false))
                server.resumeAccepting();
            else
                failed();
        });
        connect(&server, &Server::newConnection, errors, [errors] {
            errors->m_wakeUps = 0;
            errors->m_hasAccepted = true;
        });
    }

private:
    AcceptErrors(QObject &server, std::function<void()> failed)
        : QObject(&server)
        , m_failed(std::move(failed))
    {
        if (auto *const notifier = server.findChild<QSocketNotifier *>())
            notifier->installEventFilter(this);
    }

    bool eventFilter(QObject *, QEvent *event) override
    {
        constexpr int kWakeUpsMax = 100;
        if (event->type() != QEvent::SockAct || ++m_wakeUps < kWakeUpsMax)
            return false;
        m_wakeUps = 0;
        m_failed();
        return true;
    }

    const std::function<void()> m_failed;
    int m_wakeUps = 0;
    bool m_hasAccepted = false; ///< Whether a client was accepted since the last error.
};

} // namespace dynakv::base
