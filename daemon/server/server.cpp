// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/server.h"

#include "shared/net/native_socket.h"

#include <QThread>

#include <future>

namespace dynakv::server {
namespace {

base::Error listenError(const QTcpServer &server, const QHostAddress &address, quint16 port)
{
    const QByteArray where = address.toString().toUtf8() + " port " + QByteArray::number(port);
    switch (server.serverError()) {
    case QAbstractSocket::AddressInUseError:
        return {base::ErrorCode::Busy,
                where + " is in use by another program; stop that one or choose another port"};
    case QAbstractSocket::SocketAccessError:
        return {base::ErrorCode::Denied,
                "not allowed to listen on " + where +
                    "; ports below 1024 need a privilege, choose a higher one"};
    case QAbstractSocket::SocketAddressNotAvailableError:
        return {base::ErrorCode::Invalid,
                where + " is no address of this machine; listen on one of its own or on 0.0.0.0"};
    default:
        return {base::ErrorCode::Io,
                "cannot listen on " + where + ": " + server.errorString().toUtf8()};
    }
}

} // namespace

/// One HTTP thread.
struct Server::Thread
{
    /// Everything that is made, used and destroyed on the thread.
    struct Parts
    {
        base::LoopWakes wakes; ///< Destroyed last.
        std::unique_ptr<Protocol> protocol;
        std::unique_ptr<Worker> worker;
    };

    /// Starts the thread. Without an address it serves only the clients that it is handed.
    base::Result<quint16> start(Server &server, const QHostAddress &address, quint16 port);
    base::Result<quint16> open(Server &server, const QHostAddress &address, quint16 port);
    /// Returns when the thread has stopped accepting.
    void beginStop();
    void close();

    ConnectionMetrics *metrics = nullptr;
    MakeProtocol makeProtocol;
    QThread thread;
    base::Mailbox mailbox;
    std::shared_ptr<base::ReturnPath> path = std::make_shared<base::ReturnPath>(mailbox);
    std::unique_ptr<Parts> parts;
    std::promise<void> closed;
};

base::Result<quint16> Server::Thread::start(Server &server, const QHostAddress &address,
                                            quint16 port)
{
    mailbox.moveToThread(&thread);
    thread.start();
    if (!thread.isRunning())
        return base::Error{base::ErrorCode::Io,
                           "cannot start a thread; raise the limit on processes"};
    std::promise<base::Result<quint16>> opened;
    mailbox.post([&] {
        auto bound = open(server, address, port);
        if (!bound)
            close();
        opened.set_value(std::move(bound));
    });
    return opened.get_future().get();
}

base::Result<quint16> Server::Thread::open(Server &server, const QHostAddress &address,
                                           quint16 port)
{
    parts = std::make_unique<Parts>();
    auto worker = std::make_unique<Worker>(server.m_config, *metrics, server.m_shared);
    if (!address.isNull() && !worker->open(address, port))
        return listenError(*worker, address, port);
    if (const quint16 second = worker->config().secondPort.port; !address.isNull() && second != 0) {
        if (const QTcpServer &listener = worker->openSecond(); !listener.isListening())
            return listenError(listener, address, second);
    }
    auto protocol = makeProtocol(*worker, path);
    if (!protocol)
        return protocol.error();
    parts->protocol = *std::move(protocol);
    parts->worker = std::move(worker);
    return parts->worker->serverPort();
}

void Server::Thread::beginStop()
{
    std::promise<void> hasStoppedListening;
    mailbox.post([this, &hasStoppedListening] {
        if (parts)
            parts->worker->stopListening();
        hasStoppedListening.set_value();
    });
    hasStoppedListening.get_future().wait();
    // The last clients are in the mailboxes now, so each worker adopts them before it drains.
    std::promise<void> begun;
    mailbox.post([this, &begun] {
        if (parts) {
            // In a task of its own, because close() destroys the worker.
            const auto closeSoon = [this] { path->post([this] { close(); }); };
            Worker *const worker = parts->worker.get();
            QObject::connect(worker, &Worker::drained, worker, closeSoon);
            parts->protocol->stopping();
            worker->drain();
            const int graceMs = worker->connectionCount() == 0 ? 0 : worker->config().stopGraceMs;
            QTimer::singleShot(graceMs, worker, closeSoon);
        }
        begun.set_value();
    });
    begun.get_future().wait();
}

void Server::Thread::close()
{
    if (!parts)
        return;
    path->close();
    parts.reset();
    closed.set_value();
}

Server::Server(ServerConfig config)
    : m_config(std::move(config))
{
    m_shared.handOver = [this](qintptr descriptor, Port port) {
        Thread &next = *m_threads[m_turn++ % m_threads.size()];
        next.mailbox.post([this, &next, descriptor, port] {
            if (!next.parts)
                net::close(descriptor);
            else if (port == Port::Http)
                next.parts->protocol->adopt(descriptor);
            else
                m_config.secondPort.serve(descriptor, *next.parts->worker, next.path);
        });
    };
    m_shared.resume = [this] {
        Thread &first = *m_threads.front();
        first.path->post([&first] {
            if (first.parts)
                first.parts->worker->resume();
        });
    };
}

Server::~Server()
{
    stop();
}

void Server::addThread(ConnectionMetrics &metrics, MakeProtocol makeProtocol)
{
    Thread &added = *m_threads.emplace_back(std::make_unique<Thread>());
    added.metrics = &metrics;
    added.makeProtocol = std::move(makeProtocol);
    const QString number = m_threads.size() == 1 ? QString() : QString::number(m_threads.size());
    added.thread.setObjectName(QStringLiteral("http") + number);
}

base::Result<quint16> Server::start(const base::Endpoint &listen)
{
    // The listening thread starts last, when the others can take its clients.
    for (std::size_t i = m_threads.size(); --i > 0;) {
        if (auto started = m_threads[i]->start(*this, {}, 0); !started)
            return started;
    }
    // Listen on IPv4 too for `::`, as the cluster port does.
    const QHostAddress address = listen.host == "::" ? QHostAddress(QHostAddress::Any)
                                                     : QHostAddress(QString::fromUtf8(listen.host));
    return m_threads.front()->start(*this, address, listen.port);
}

void Server::stop()
{
    // The listening thread is first, so it hands over its last client before the others close.
    for (const auto &each : m_threads) {
        if (each->thread.isRunning())
            each->beginStop();
    }
    for (const auto &each : m_threads) {
        if (each->thread.isRunning())
            each->closed.get_future().wait();
        each->thread.quit();
        each->thread.wait();
    }
}

} // namespace dynakv::server
