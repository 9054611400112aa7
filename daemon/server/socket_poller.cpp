// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/socket_poller.h"

#include "shared/base/mailbox.h"

#include <QSocketNotifier>

#include <unordered_map>

#ifdef Q_OS_LINUX
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <span>
#endif

namespace dynakv::server {
namespace {

/// Deletes a notifier only after its signal has returned.
struct DeleteLater
{
    void operator()(QSocketNotifier *notifier) const
    {
        notifier->setEnabled(false);
        notifier->deleteLater();
    }
};
using Notifier = std::unique_ptr<QSocketNotifier, DeleteLater>;

class NotifierPoller final : public SocketPoller
{
public:
    bool await(qintptr descriptor, PolledSocket &socket, SocketEvents interest) override
    {
        if (interest == SocketEvents{}) {
            m_pairs.erase(&socket);
            return true;
        }
        Pair &pair = m_pairs[&socket];
        set(pair.read, interest.reading, descriptor, QSocketNotifier::Read, socket);
        set(pair.write, interest.writing, descriptor, QSocketNotifier::Write, socket);
        return true;
    }

private:
    struct Pair
    {
        Notifier read = {};
        Notifier write = {};
    };

    static void set(Notifier &notifier, bool isOn, qintptr descriptor, QSocketNotifier::Type type,
                    PolledSocket &socket)
    {
        if (!notifier && isOn) {
            notifier.reset(new QSocketNotifier(descriptor, type));
            QObject::connect(notifier.get(), &QSocketNotifier::activated, notifier.get(),
                             [&socket, isReading = type == QSocketNotifier::Read] {
                                 socket.onReady({isReading, !isReading});
                             });
        } else if (notifier) {
            notifier->setEnabled(isOn);
        }
    }

    std::unordered_map<PolledSocket *, Pair> m_pairs;
};

#ifdef Q_OS_LINUX
class EpollPoller final : public SocketPoller
{
public:
    EpollPoller()
    {
        // So the notifier also reports sockets that are ready in m_waiting.
        epoll_event event = {};
        event.events = EPOLLIN;
        if (::epoll_ctl(m_epoll, EPOLL_CTL_ADD, m_waiting, &event) != 0)
            return;
        m_notifier = std::make_unique<QSocketNotifier>(m_epoll, QSocketNotifier::Read);
        QObject::connect(m_notifier.get(), &QSocketNotifier::activated, m_notifier.get(),
                         [this] { serveReady(); });
    }
    ~EpollPoller() override
    {
        m_notifier.reset();
        ::close(m_waiting);
        ::close(m_epoll);
    }
    Q_DISABLE_COPY_MOVE(EpollPoller)

    [[nodiscard]] bool isUsable() const { return m_notifier != nullptr; }

    bool await(qintptr descriptor, PolledSocket &socket, SocketEvents interest) override
    {
        const int fd = static_cast<int>(descriptor);
        if (interest == SocketEvents{}) {
            // Remove the socket: epoll reports hang-ups and errors even if no event is wanted.
            if (::epoll_ctl(m_epoll, EPOLL_CTL_DEL, fd, nullptr) != 0)
                ::epoll_ctl(m_waiting, EPOLL_CTL_DEL, fd, nullptr);
            for (epoll_event &event : ready()) {
                if (event.data.ptr == &socket)
                    event.data.ptr = nullptr;
            }
            return true;
        }
        epoll_event event = {};
        event.events =
            (interest.reading ? quint32{EPOLLIN} : 0) | (interest.writing ? quint32{EPOLLOUT} : 0);
        event.data.ptr = &socket;
        const int now = interest.areOthersFirst ? m_waiting : m_epoll;
        if (::epoll_ctl(now, EPOLL_CTL_MOD, fd, &event) == 0)
            return true;
        ::epoll_ctl(now == m_epoll ? m_waiting : m_epoll, EPOLL_CTL_DEL, fd, nullptr);
        return ::epoll_ctl(now, EPOLL_CTL_ADD, fd, &event) == 0;
    }

private:
    /// While other sockets are ready, one of those that wait is served only once in this many
    /// turns.
    static constexpr int kPatientTurns = 8;

    [[nodiscard]] std::span<epoll_event> ready()
    {
        return std::span(m_ready).first(static_cast<std::size_t>(m_readyCount));
    }

    /// Serves some of the ready sockets, and at most one of those that let others go first. Qt's
    /// event loop calls this again for the rest, after its other work.
    void serveReady()
    {
        m_readyCount =
            std::max(::epoll_wait(m_epoll, m_ready.data(), static_cast<int>(m_ready.size()), 0), 0);
        bool hasServed = false;
        for (epoll_event &event : ready()) {
            if (event.data.ptr) {
                serve(event);
                hasServed = true;
            }
        }
        m_readyCount = 0;
        if (hasServed && ++m_patientTurns < kPatientTurns)
            return;
        m_patientTurns = 0;
        base::Wakes::endTurn(); // The responses of the others must not wait for a handshake.
        // The system puts a socket that it has reported behind the others that are ready. So each
        // gets its turn, also if some always have something to read.
        epoll_event next = {};
        if (::epoll_wait(m_waiting, &next, 1, 0) == 1)
            serve(next);
    }

    static void serve(epoll_event &event)
    {
        auto *const socket = static_cast<PolledSocket *>(event.data.ptr);
        event.data.ptr = nullptr;
        // The socket notices a hang-up or an error when it reads or writes.
        const bool isBroken = (event.events & (EPOLLERR | EPOLLHUP)) != 0;
        socket->onReady({isBroken || (event.events & EPOLLIN) != 0,
                         isBroken || (event.events & EPOLLOUT) != 0});
    }

    const int m_epoll = ::epoll_create1(EPOLL_CLOEXEC);
    /// The sockets with SocketEvents::areOthersFirst.
    const int m_waiting = ::epoll_create1(EPOLL_CLOEXEC);
    std::unique_ptr<QSocketNotifier> m_notifier = {};
    std::array<epoll_event, 128> m_ready = {};
    int m_readyCount = 0;
    int m_patientTurns = 0;
};
#endif

} // namespace

std::unique_ptr<SocketPoller> makeNotifierPoller()
{
    return std::make_unique<NotifierPoller>();
}

std::unique_ptr<SocketPoller> makeSocketPoller()
{
#ifdef Q_OS_LINUX
    if (auto poller = std::make_unique<EpollPoller>(); poller->isUsable())
        return poller;
#endif
    return makeNotifierPoller();
}

} // namespace dynakv::server
