// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/qt_router.h"

#include "daemon/http/head_parser.h"

#include <QHttpServer>
#include <QHttpServerRequest>
#include <QHttpServerResponder>
#include <QLoggingCategory>
#include <QPointer>
#include <QTcpServer>
#include <QTcpSocket>

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>
#include <utility>

namespace dynakv::http {
namespace {

constexpr qsizetype kPathBytesMax = 32;

/// Returns the start of \a path: a slash and what follows it, up to the first byte that could be a
/// delimiter or an escape in a URL.
QByteArrayView firstSegment(QByteArrayView path)
{
    if (!path.startsWith('/'))
        return "/";
    qsizetype end = 1;
    while (end < std::min(path.size(), kPathBytesMax) && isNameByte(path[end]))
        ++end;
    return path.first(end);
}

/// The socket that Qt's HTTP server reads requests from. There is no system socket behind it: it
/// holds one request line at a time, just long enough for Qt to choose the rule. Headers, bodies
/// and responses never pass through here.
class VirtualSocket final : public QTcpSocket
{
public:
    explicit VirtualSocket(QObject *parent)
        : QTcpSocket(parent)
    {
        // No local address: Qt would write it into a URL for each request, a tenth of a GET.
        setOpenMode(QIODevice::ReadWrite);
        setSocketState(ConnectedState);
    }
    /// Otherwise the base class would close a system socket.
    ~VirtualSocket() override { setSocketState(UnconnectedState); }

    /// Lets Qt read the real method, and the first segment of the path. The rules compare the whole
    /// path themselves: Qt would take long to read a key, and could not keep its exact bytes.
    void send(Method method, QByteArrayView path)
    {
        std::array<char, kPathBytesMax + 32> line;
        char *end = line.data();
        // HTTP/1.0 needs no Host, which Qt would parse each time.
        for (const QByteArrayView part : {toText(method), QByteArrayView(" "), firstSegment(path),
                                          QByteArrayView(" HTTP/1.0\r\n\r\n")})
            end = std::copy(part.begin(), part.end(), end);
        m_unread = QByteArrayView(line.data(), end);
        Q_EMIT readyRead();
        m_unread = {};
    }

    [[nodiscard]] qint64 bytesAvailable() const override
    {
        // NOLINTNEXTLINE(bugprone-parent-virtual-call): there is no real socket to ask.
        return m_unread.size() + QIODevice::bytesAvailable();
    }
    /// Qt calls this if it does not understand a request line. It then deletes the socket.
    void disconnectFromHost() override
    {
        setSocketState(UnconnectedState);
        Q_EMIT disconnected();
    }

private:
    qint64 readData(char *data, qint64 bytesMax) override
    {
        const auto bytes = static_cast<qsizetype>(std::min<qint64>(bytesMax, m_unread.size()));
        std::copy_n(m_unread.data(), bytes, data);
        m_unread = m_unread.sliced(bytes);
        return bytes;
    }
    qint64 writeData(const char *, qint64 bytes) override { return bytes; }

    QByteArrayView m_unread = {}; ///< The rest of the request line.
};

/// Gives virtual sockets to Qt's HTTP server.
class VirtualListener final : public QTcpServer
{
public:
    VirtualSocket *connectSocket()
    {
        VirtualSocket *const socket = m_pending = new VirtualSocket(this);
        // By name, because this signal of QTcpServer is private.
        QMetaObject::invokeMethod(this, "pendingConnectionAvailable", Qt::DirectConnection);
        return socket;
    }
    QTcpSocket *nextPendingConnection() override { return std::exchange(m_pending, nullptr); }

private:
    VirtualSocket *m_pending = nullptr;
};

/// A rule of Qt's router that calls `fitsPath` to compare the path. Qt's own rule runs a regular
/// expression over a decoded copy of the path, which no longer has a key's exact bytes.
class ExactRule final : public QHttpServerRouterRule
{
public:
    using Methods = QHttpServerRequest::Methods;
    using FitsPath = std::function<bool()>;

#if QT_VERSION >= QT_VERSION_CHECK(6, 8, 0)
    template <typename Handler>
    ExactRule(const QString &pattern, Methods methods, const QObject *context, Handler &&handler)
        : QHttpServerRouterRule(pattern, methods, context, std::forward<Handler>(handler))
        , m_methods(methods)
    {
    }
    void setFitsPath(FitsPath fitsPath)
    {
        m_fitsPath = std::move(fitsPath);
    }
#else
    ExactRule(const QString &pattern, Methods methods, FitsPath fitsPath, RouterHandler handler)
        : QHttpServerRouterRule(pattern, methods, std::move(handler))
        , m_methods(methods)
        , m_fitsPath(std::move(fitsPath))
    {
    }
#endif

protected:
    bool matches(const QHttpServerRequest &request, QRegularExpressionMatch *) const override
    {
        return m_methods.testFlag(request.method()) && m_fitsPath();
    }

private:
    Methods m_methods;
    FitsPath m_fitsPath = {};
};

QHttpServerRequest::Methods methodsOf(Method method)
{
    using QtMethod = QHttpServerRequest::Method;
    switch (method) {
    case Method::Get:
        return QtMethod::Get | QtMethod::Head;
    case Method::Head:
        return QtMethod::Head;
    case Method::Put:
        return QtMethod::Put;
    case Method::Post:
        return QtMethod::Post;
    case Method::Delete:
        return QtMethod::Delete;
    case Method::Patch:
        return QtMethod::Patch;
    case Method::Options:
        return QtMethod::Options;
    }
    return {};
}

std::atomic<QLoggingCategory::CategoryFilter> previousFilter = nullptr;

void filterCategory(QLoggingCategory *category)
{
    if (const auto previous = previousFilter.load())
        previous(category);
    if (QByteArrayView(category->categoryName()).startsWith("qt.httpserver"))
        category->setEnabled(QtDebugMsg, false);
}

/// Turns off the debug log of Qt's HTTP server, which would print every request.
void silenceQtHttpServer()
{
    static std::once_flag once;
    std::call_once(once, [] { previousFilter = QLoggingCategory::installFilter(filterCategory); });
}

class QtRouter final : public Router
{
public:
    explicit QtRouter(std::vector<RoutingRule> rules)
    {
        silenceQtHttpServer();
        for (std::size_t index = 0; index < rules.size(); ++index)
            addRule(index, std::move(rules[index]));
#if QT_VERSION >= QT_VERSION_CHECK(6, 8, 0)
        m_server.setMissingHandler(
            &m_server,
            [this](const QHttpServerRequest &, QHttpServerResponder &) { m_choice = {true}; });
#else
        m_server.setMissingHandler(
            [this](const QHttpServerRequest &, QHttpServerResponder &&) { m_choice = {true}; });
#endif
    }

    /// QHttpServer accepts only a listening server. So that listens on any port until it is bound.
    [[nodiscard]] bool bind()
    {
        m_listener->setParent(&m_server);
        if (!m_listener->listen(QHostAddress::LocalHost) &&
            !m_listener->listen(QHostAddress::LocalHostIPv6))
            return false;
        m_server.bind(m_listener);
        m_listener->close();
        return true;
    }

    Choice choose(Method method, QByteArrayView path) override
    {
        if (!m_socket || m_socket->state() != QAbstractSocket::ConnectedState)
            m_socket = m_listener->connectSocket();
        m_path = path;
        m_socket->send(method, path);
        if (!m_choice.isMade)
            m_socket->disconnectFromHost(); // Its parser may have kept a part of the line.
        return std::exchange(m_choice, {});
    }

private:
    void addRule(std::size_t index, RoutingRule rule)
    {
        const QString name = QString::fromLatin1(rule.name);
        auto fitsPath = [this, fits = std::move(rule.fitsPath)] { return fits(m_path); };
        const auto take = [this, index] { m_choice = {true, index}; };
#if QT_VERSION >= QT_VERSION_CHECK(6, 8, 0)
        m_server
            .route<ExactRule>(name, methodsOf(rule.method), &m_server,
                              [take](QHttpServerResponder &) { take(); })
            ->setFitsPath(std::move(fitsPath));
#else
        m_server.route<ExactRule>(name, methodsOf(rule.method), std::move(fitsPath),
                                  [take](QHttpServerResponder &&) { take(); });
#endif
    }

    QHttpServer m_server;
    VirtualListener *const m_listener = new VirtualListener; ///< A child of the server.
    QPointer<VirtualSocket> m_socket = {};
    QByteArrayView m_path = {}; ///< The path of the request that Qt is routing.
    Choice m_choice = {};
};

} // namespace

std::unique_ptr<Router> Router::make(std::vector<RoutingRule> rules)
{
    auto router = std::make_unique<QtRouter>(std::move(rules));
    return router->bind() ? std::move(router) : nullptr;
}

} // namespace dynakv::http
