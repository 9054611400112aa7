// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/connection.h"

#include "daemon/server/worker.h"
#include "shared/base/writes_beyond_limit.h"

#include <limits>

namespace dynakv::redis {
namespace {

/// Reading the clock would be a tenth of a GET, so a turn ends only after each such group.
constexpr int kCommandsPerCheck = 4;

constexpr char kNeedsTls[] = "-ERR this cluster is protected: use TLS (rediss://), and a token as "
                             "the password\r\n";
const Error kTooManyClients =
    Error(Error::Kind::Connections, "ERR max number of clients reached; raise --max-connections");

/// Returns whether \a args are the first line of an HTTP request, and no valid command.
bool isRequestLine(const Args &args)
{
    if (args.size() != 3 || !args[2].startsWith("HTTP/1.") || !args[1].startsWith('/'))
        return false;
    const Command *const command = findCommand(args[0]);
    return command == nullptr || command->name == "get";
}

} // namespace

server::SecondPort makePort(quint16 port, quint16 restPort, Context &context)
{
    return {port, [&context, restPort](qintptr descriptor, server::Worker &worker, auto path) {
                auto *const connection = new Connection(
                    descriptor, worker, context, [path](auto task) { path->post(std::move(task)); },
                    restPort);
                if (!worker.admit(*connection))
                    connection->close();
            }};
}

Connection::Connection(qintptr descriptor, server::Worker &worker, Context &context,
                       Store::Post post, quint16 restPort)
    : QObject(&worker)
    , Client(descriptor, worker, kNeedsTls)
    , m_context(context)
    , m_restPort(restPort)
    , m_wasMember(context.coordinator.clusterView()->readiness != core::Readiness::Left)
    , m_openedMs(worker.nowMs())
    , m_activeMs(worker.nowMs())
{
    m_session.emplace(context, std::move(post), static_cast<SessionHost &>(*this),
                      m_client.unsent(),
                      CommandLog(context, worker.metrics().activity, worker.accessLog(), caller()));
    if (!hasSocket())
        return;
    // Otherwise the connection of a vanished machine would stay forever.
    net::keepAlive(descriptor);
    m_session->localHost = net::localHostOf(descriptor);
    (void)hasLostMajority();
    if (!isProtected())
        identify(security::unlimitedRights());
    m_session->facts = {net::endpointOf(descriptor, true), net::endpointOf(descriptor, false)};
    m_session->announce();
    connect(&m_client, &server::ClientSocket::readable, this, [this] {
        m_hasInput = true;
        pump();
    });
    connect(&m_client, &server::ClientSocket::written, this, &Connection::onWritten);
    connect(&m_client, &server::ClientSocket::gone, this, &Connection::close);
}

void Connection::pump()
{
    if (!m_session)
        return;
    countTurn();
    readInput();
    if (!hasSocket() || hasLostToken())
        return close();
    const bool hasMore = isBackedUp() || takeCommands();
    if (m_hasInputEnded || isDraining())
        m_session->sendWaiterAway();
    m_hasInputSpace = holdInput(m_reader.heldBytes(), m_token);
    // Without space, the input waits until the earlier commands have ended. If one command alone
    // does not fit, its end cannot be found, and so the connection has to close.
    if (!m_hasInputSpace && m_needsInput && m_session->isIdle() && !m_session->hasEnded()) {
        m_worker.metrics().addRefusal("overload");
        m_session->end(kNoSpace);
    }
    const bool hadUnsent = hasUnsentReplies();
    sendOutput(m_session->replyBytes());
    // If the system takes all replies immediately, onWritten() is not called.
    if (std::exchange(m_hasSentPart, false) ||
        (hadUnsent && !hasUnsentReplies() && m_session->waitsForSpace()))
        pumpLater();
    if (m_session->isIdle() && (m_session->hasEnded() || hasTakenLastCommand()))
        return finish();
    const bool wantsInput = !m_hasInputEnded && m_reader.heldBytes() < aheadBytesMax();
    m_client.setReading(wantsInput);
    if (isBackedUp())
        return; // onWritten() goes on.
    if (hasMore && !isAuthenticated())
        m_client.awaitTurn();
    else if (hasMore || (wantsInput && m_hasInput))
        pumpLater();
}

/// A node that stops or leaves takes the commands that have arrived, and waits for no others.
bool Connection::hasTakenLastCommand() const
{
    return m_needsInput &&
           (m_hasInputEnded || (isDraining() && !m_hasInput && !m_client.hasInput()));
}

bool Connection::isDraining() const
{
    return m_worker.isDraining() || hasBegunToLeave(m_session->store.view());
}

/// A connection to a node that has left already stays open for a while, and gets the reason.
bool Connection::hasBegunToLeave(const core::ClusterView &view) const
{
    return view.readiness == core::Readiness::Leaving ||
           (view.readiness == core::Readiness::Left && m_wasMember);
}

/// Many clients send a whole pipeline before they read. So input is still read when replies wait.
/// So it is behind a command that blocks, because the node must notice if that client leaves.
qsizetype Connection::aheadBytesMax() const
{
    if (!m_hasInputSpace)
        return 0;
    if (m_needsInput && !isBackedUp() && m_session->canTake())
        return std::numeric_limits<qsizetype>::max(); // The reader limits each command.
    return isAuthenticated() && (isBackedUp() || m_session->isBlocked())
               ? base::limits::kBatchBytesMax
               : CommandReader::kUnauthenticatedBytesMax;
}

void Connection::readInput()
{
    if (!m_hasInput || (!m_isLingering && m_reader.heldBytes() >= aheadBytesMax()))
        return;
    std::vector<char> &buffer = m_worker.readBuffer();
    const net::Transfer transfer = m_client.read(buffer.data(), std::ssize(buffer));
    m_hasInput = transfer.hasMore;
    m_hasInputEnded |= transfer.outcome == net::Outcome::Ended;
    if (transfer.outcome == net::Outcome::Failed)
        m_client.close();
    if (transfer.outcome != net::Outcome::Done)
        return;
    // Dropped input prolongs a connection only during a stop, which has its own time limit.
    if (!m_isLingering || m_worker.isDraining())
        m_activeMs = m_worker.nowMs();
    if (m_isLingering)
        return;
    m_mayBeAbandoned |= m_reader.heldBytes() == 0 && m_session->isIdle();
    m_reader.append({buffer.data(), transfer.bytes});
    m_needsInput = false;
}

bool Connection::hasClientLeft()
{
    m_hasInput = true;
    readInput();
    return m_hasInputEnded || !hasSocket();
}

/// Runs the commands of one turn. Returns whether more can run immediately.
bool Connection::takeCommands()
{
    Session &session = *m_session;
    session.store.refresh();
    // A new connection waits for a node that is catching up, as long as a request would. After a
    // quick restart a proxy still sends clients here, and they do not repeat a refused command.
    m_awaitsNode = session.store.view().isOutside() && !isDraining() &&
                   m_worker.nowMs() - m_openedMs < base::limits::kRequestTimeoutMsDefault;
    session.proceed();
    if (m_awaitsNode)
        return false;
    qint64 endUs = 0;
    const auto isTurnOver = [&] {
        const qint64 nowUs = m_worker.nowUs();
        endUs = endUs == 0 ? nowUs + m_worker.config().turnUs : endUs;
        return nowUs >= endUs || !reserveOutput(session.replyBytes());
    };
    bool hasMore = false;
    for (int count = 0; !m_needsInput && session.canTake(); ++count) {
        // A client without a token gets one reply in each turn.
        hasMore =
            count > 0 && (!isAuthenticated() || (count % kCommandsPerCheck == 1 && isTurnOver()));
        if (hasMore)
            break;
        auto args =
            m_rights ? m_reader.next() : m_reader.next(CommandReader::kUnauthenticatedBytesMax);
        m_needsInput = !args || m_reader.heldBytes() == 0;
        if (m_rights && m_reader.isBeyondLimit())
            base::WritesBeyondLimit::ofProcess().add(
                "a command of a Redis client, because it has more than 16 MiB");
        if (m_reader.fault())
            session.end(m_reader.fault());
        else if (args && isRequestLine(*args))
            refuseHttp();
        else if (args && m_rights && !authenticate())
            session.end(kTooManyClients);
        else if (args && isAbandoned(*args))
            session.end(
                Error(Error::Kind::Unavailable,
                      "TRYAGAIN the client closed the connection while the command waited"));
        else if (args)
            session.take(*std::move(args));
    }
    session.proceed();
    return hasMore;
}

/// client::redisPortFault() reads the port from this error.
void Connection::refuseHttp()
{
    logRefusal("an HTTP request at the Redis port");
    m_session->end("ERR this port is for Redis clients. The REST API is at port " +
                   QByteArray::number(m_restPort));
}

/// A client that has given up may have written a newer value through another node since.
bool Connection::isAbandoned(const Args &args)
{
    const Command *const command =
        m_mayBeAbandoned && !args.empty() ? findCommand(args[0]) : nullptr;
    if (command == nullptr || !(command->has(Command::Writes) || command->name == "exec"))
        return false;
    m_mayBeAbandoned = false;
    return m_client.isAbandoned(m_worker.config().abandonedMs);
}

bool Connection::isBackedUp() const
{
    return m_client.bytesToWrite() > backlogBytesMax();
}

/// Several commands often end in one turn of the thread. Their replies share one system call.
void Connection::progressed()
{
    if (m_session->isIdle() && m_needsInput && !m_hasInputEnded && !m_session->hasEnded() &&
        !m_worker.isDraining() && m_hasInputSpace &&
        !hasBegunToLeave(*m_context.coordinator.clusterView())) {
        m_session->releaseMemory();
        sendOutput();
        m_client.setReading(true);
        if (!m_hasInput)
            return;
    }
    pumpLater();
}

qsizetype Connection::sendMessages(QByteArrayView messages)
{
    const qsizetype sent = m_client.sendUnbuffered(messages);
    if (sent > 0)
        m_activeMs = m_worker.nowMs();
    if (sent == messages.size()) {
        m_messagesDeadlineMs = 0;
        m_hasSentPart = true;
    } else if (sent > 0 || m_messagesDeadlineMs == 0) {
        m_messagesDeadlineMs = m_worker.nowMs() + m_worker.config().writeStallMs;
    }
    return sent;
}

/// The poller reports space only after the client has read a lot, so this tries once more.
bool Connection::hasStalledMessages(qint64 nowMs)
{
    const auto isLate = [&] { return m_messagesDeadlineMs != 0 && nowMs >= m_messagesDeadlineMs; };
    if (isLate()) {
        m_session->proceed();
        pumpLater();
    }
    return isLate();
}

void Connection::pumpLater()
{
    if (std::exchange(m_isPumpPosted, true))
        return;
    QMetaObject::invokeMethod(
        this,
        [this] {
            m_isPumpPosted = false;
            pump();
        },
        Qt::QueuedConnection);
}

void Connection::onWritten()
{
    noteWritten();
    m_activeMs = m_worker.nowMs();
    pump();
}

/// Closing with unread input would reset the connection, and the client could lose replies.
void Connection::finish()
{
    if (!std::exchange(m_isLingering, true)) {
        m_reader = CommandReader();
        m_hasInputSpace = holdInput(0, 0);
        m_session->end();
        m_activeMs = m_worker.nowMs();
        m_client.closeWriting();
    }
    m_client.setReading(!m_hasInputEnded);
    if (m_client.bytesToWrite() == 0 && m_hasInputEnded)
        close();
}

void Connection::drain()
{
    m_session->stop();
    pump();
}

void Connection::close()
{
    if (!m_session)
        return;
    m_session.reset();
    if (isAuthenticated())
        --m_context.clients;
    checkOut();
    deleteLater();
}

void Connection::sweep(qint64 nowMs)
{
    if (sweepWrites(nowMs))
        return;
    if (hasStalledMessages(nowMs)) {
        m_worker.metrics().addCut(server::Cut::WriteTimeout);
        m_client.cut();
        return close();
    }
    if (hasLostToken())
        return close();
    m_session->sweep(nowMs, m_worker.config().bodyPauseMsMax);
    if (!m_session->hasEnded() && hasLostMajority()) {
        m_session->abandon();
        return pump();
    }
    if (m_awaitsNode || !m_hasInputSpace ||
        (!m_isLingering && hasBegunToLeave(*m_context.coordinator.clusterView())))
        return pump();
    const server::ServerConfig &config = m_worker.config();
    const qint64 silentMs = m_client.bytesToWrite() == 0 ? nowMs - m_activeMs : 0;
    std::optional<server::Cut> cut;
    // A client with a pool does not close its idle connections, and must not delay a stop.
    const bool isQuick = m_worker.isDraining() && m_client.isDelivered();
    if (m_isLingering && silentMs >= (isQuick ? config.lastRequestMs : config.lingerMs))
        cut = server::Cut::Linger;
    else if (!m_rights && silentMs >= config.idleTimeoutMs)
        cut = server::Cut::Idle;
    else if (m_needsInput && m_reader.heldBytes() > 0 && m_session->isIdle() &&
             silentMs >= config.bodyPauseMsMax)
        cut = server::Cut::BodyTimeout;
    if (cut) {
        m_worker.metrics().addCut(*cut);
        close();
    }
}

bool Connection::hasLostMajority()
{
    return m_majorityWait.isOver(*m_context.coordinator.clusterView(),
                                 m_context.coordinator.monoMs());
}

bool Connection::isProtected() const
{
    return static_cast<bool>(m_worker.config().rightsOf);
}

bool Connection::hasLostToken() const
{
    return !m_password.isEmpty() && !m_worker.config().rightsOf(m_password);
}

/// Idle Redis connections stay open, so they must leave space for REST and for health checks.
bool Connection::authenticate()
{
    if (isAuthenticated())
        return true;
    if (m_context.clients++ >= std::max(m_worker.config().connectionsMax * 3 / 4, 1)) {
        --m_context.clients;
        m_worker.config().whenFull();
        return false;
    }
    setAuthenticated(true);
    return true;
}

Fault Connection::logIn(const QByteArray &token)
{
    const auto granted = m_worker.config().rightsOf(token);
    if (!granted) {
        const server::TokenFault fault = m_worker.config().faultOf(token);
        if (fault == server::TokenFault::InDoubt)
            return Error(Error::Kind::Unavailable, "TRYAGAIN this node cannot check the token now");
        logRefusal("WRONGPASS");
        // Some clients compare the first sentence.
        return QByteArray("WRONGPASS invalid username-password pair or user is disabled. ") +
               (fault == server::TokenFault::Expired   ? "The token has expired."
                : fault == server::TokenFault::Revoked ? "The token was revoked."
                                                       : "The password is a token of DynaKV.");
    }
    if (!countFor(granted->id) || m_isSurplus || !authenticate()) {
        logOut();
        m_session->end();
        return kTooManyClients;
    }
    m_password = token;
    identify(granted);
    return {};
}

void Connection::logOut()
{
    if (!isProtected())
        return;
    if (isAuthenticated())
        --m_context.clients;
    setAuthenticated(false);
    (void)countFor(0);
    m_password.clear();
    identify(nullptr);
}

void Connection::logRefusal(const QByteArray &code)
{
    m_worker.audit().refused(peerAddress(), m_rights.get(), code, m_worker.nowMs());
}

void Connection::logOperation(const QByteArray &command, const QByteArray &result)
{
    server::AuditLog::operated(server::AuditLog::lineFor(command, m_rights.get(), peerAddress()),
                               result);
}

} // namespace dynakv::redis
