// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/qt_router.h"

#include "daemon/http/head_parser.h"

#include <QLoggingCategory>
#ifndef DYNAKV_MINIMAL_QT
#include <QHttpServer>
#include <QHttpServerRequest>
#include <QHttpServerResponder>
#endif

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>

namespace dynakv::http {
namespace {

Q_LOGGING_CATEGORY(lcDispatch, "dynakv.http.connection", QtInfoMsg)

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

} // namespace

void VirtualSocket::dispatch(Method method, QByteArrayView path)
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

qint64 VirtualSocket::bytesAvailable() const
{
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): there is no real socket to ask.
    return m_unread.size() + QIODevice::bytesAvailable();
}

qint64 VirtualSocket::readData(char *data, qint64 bytesMax)
{
    const auto bytes = static_cast<qsizetype>(std::min<qint64>(bytesMax, m_unread.size()));
    std::copy_n(m_unread.data(), bytes, data);
    m_unread = m_unread.sliced(bytes);
    return bytes;
}

qint64 VirtualSocket::writeData(const char *, qint64 bytes)
{
    qCWarning(lcDispatch) << "Qt's HTTP server answered a request by itself; cut off";
    leave();
    return bytes;
}

void VirtualSocket::disconnectFromHost()
{
    leave();
}

#ifndef DYNAKV_MINIMAL_QT

namespace {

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

} // namespace

std::unique_ptr<QObject> makeRouter(std::unique_ptr<QTcpServer> door,
                                    std::vector<RoutingRule> rules, std::function<void()> missing)
{
    silenceQtHttpServer();
    // QHttpServer accepts only a listening server. So the door listens on any port until it is
    // bound.
    const bool isListener = door->isListening();
    if (!isListener && !door->listen(QHostAddress::LocalHost) &&
        !door->listen(QHostAddress::LocalHostIPv6))
        return nullptr;
    auto server = std::make_unique<QHttpServer>();
#if QT_VERSION >= QT_VERSION_CHECK(6, 8, 0)
    for (RoutingRule &rule : rules) {
        server
            ->route<ExactRule>(QString::fromLatin1(rule.name), methodsOf(rule.method), server.get(),
                               [handler = rule.handler](QHttpServerResponder &) { handler(); })
            ->setFitsPath(std::move(rule.fitsPath));
    }
    server->setMissingHandler(
        server.get(), [missing = std::move(missing)](const QHttpServerRequest &,
                                                     QHttpServerResponder &) { missing(); });
    if (!server->bind(door.get()))
        return nullptr;
#else
    for (RoutingRule &rule : rules) {
        server->route<ExactRule>(QString::fromLatin1(rule.name), methodsOf(rule.method),
                                 std::move(rule.fitsPath),
                                 [handler = rule.handler](QHttpServerResponder &&) { handler(); });
    }
    server->setMissingHandler(
        [missing = std::move(missing)](const QHttpServerRequest &, QHttpServerResponder &&) {
            missing();
        });
    server->bind(door.get());
#endif
    QTcpServer *const owned = door.release(); // Its parent is now the server.
    if (!isListener)
        owned->close();
    return server;
}

#else

/// Does the same in builds without QtHttpServer. Returns the door itself.
std::unique_ptr<QObject> makeRouter(std::unique_ptr<QTcpServer> door,
                                    std::vector<RoutingRule> rules, std::function<void()> missing)
{
    const auto serve = std::make_shared<std::function<void(const QByteArray &)>>(
        [rules = std::move(rules), missing = std::move(missing)](const QByteArray &line) {
            const auto rule = std::ranges::find_if(rules, [&line](const RoutingRule &each) {
                const bool isHead = each.method == Method::Get && line.startsWith("HEAD");
                return (isHead || line.startsWith(toText(each.method))) && each.fitsPath();
            });
            return rule == rules.end() ? missing() : rule->handler();
        });
    QTcpServer *const server = door.get();
    QObject::connect(server, &QTcpServer::pendingConnectionAvailable, server, [server, serve] {
        while (QTcpSocket *const client = server->nextPendingConnection()) {
            QObject::connect(client, &QTcpSocket::readyRead, server,
                             [serve, client] { (*serve)(client->readAll()); });
            QObject::connect(client, &QTcpSocket::disconnected, client, &QObject::deleteLater);
        }
    });
    return door;
}

#endif

} // namespace dynakv::http
