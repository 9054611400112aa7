// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <memory>

namespace dynakv::server {

/// Events that a socket waits for, or that have happened.
struct SocketEvents
{
    bool reading = false;
    bool writing = false;
    /// Other ready sockets are served first. True for a client without a valid token, and during a
    /// TLS handshake, which takes long. Only for SocketPoller::await().
    bool areOthersFirst = false;
    bool operator==(const SocketEvents &) const = default;
};

/// Receives the events of a SocketPoller.
class PolledSocket
{
public:
    /// May stop this and other sockets from waiting.
    virtual void onReady(SocketEvents events) = 0;

protected:
    ~PolledSocket() = default;
};

/// Reports events to the sockets of one thread, repeatedly as long as they are ready.
///
/// Thread: the one that creates it.
class SocketPoller
{
public:
    virtual ~SocketPoller() = default;

    /// Makes \a socket wait for \a interest, or stop waiting. Returns false if the system refused.
    virtual bool await(qintptr descriptor, PolledSocket &socket, SocketEvents interest) = 0;
};

/// Returns the fastest poller for many sockets. On Linux that is one epoll behind a single
/// QSocketNotifier, because Qt's event loop checks every notifier on each turn.
std::unique_ptr<SocketPoller> makeSocketPoller();
/// Returns a poller that uses one QSocketNotifier for each socket and direction.
std::unique_ptr<SocketPoller> makeNotifierPoller();

} // namespace dynakv::server
