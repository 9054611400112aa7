// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/integration/http/front_proxy.h"
#include "tests/integration/support/wire_client.h"

#include <functional>
#include <map>

namespace dynakv::test {

/// Longer than a proxy waits for the rest of a request.
constexpr int kAnswerMs = 5000;

/// Number of requests by method and status, for example "PUT 200".
using Counts = std::map<QByteArray, int>;

/// The server behind a proxy.
struct Backend
{
    quint16 port = 0;
    /// Returns all executed requests under /key since the start, without refused ones.
    std::function<Counts()> executed = {};
    /// Returns whether /key/smuggled exists. This check does not count as a request.
    std::function<bool()> isSmuggled = {};
};

/// How verdict() sends the tested bytes.
enum class Manner : quint8 {
    Alone,     ///< All at once; nothing follows.
    HeadFirst, ///< First the head; the rest after the proxy has read the head.
    Pipelined, ///< All at once, directly followed by another request.
};

/// Returns a new request id.
QByteArray nextId();
/// Returns the request `GET /key/<key>` with the request id \a id.
QByteArray getRequest(const QByteArray &key, const QByteArray &id);
/// Returns whether \a answer is the answer to getRequest(). The expected value equals the key.
bool isAnswerTo(const WireResponse &answer, const QByteArray &key, const QByteArray &id);
/// Sends one request over a new connection.
WireResponse ask(quint16 port, const QByteArray &request);
/// Stores the value that isAnswerTo() expects. verdict() needs the keys `mine` and `theirs`.
bool putKey(quint16 port, const QByteArray &key);

/// Checks whether the proxy and the backend see the same requests in \a bytes.
///
/// It sends \a bytes through the proxy, and then requests of other clients, which share the
/// connections to the backend. Returns an empty text if both have handled the same requests and
/// every client got its own answer. Otherwise returns a description of the error.
QByteArray verdict(const FrontProxy &proxy, const Backend &backend, const QByteArray &bytes,
                   Manner manner);

} // namespace dynakv::test
