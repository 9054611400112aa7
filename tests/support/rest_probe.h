// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"

#include <QByteArray>
#include <QJsonObject>
#include <QList>
#include <QSslSocket>

#include <map>
#include <memory>

namespace dynakv::test {

/// The answer of a node. Without an answer, `status` is 0 and `failure` says why.
struct HttpResult
{
    int status = 0;
    std::map<QByteArray, QByteArray> headers = {}; ///< Names in lower case.
    QByteArray body = {};
    QByteArray failure = {};

    /// Returns the body as a JSON object; empty if it is not one.
    [[nodiscard]] QJsonObject object() const;
};

/// One running HTTP request. The constructor sends it, and finish() waits for the answer. Tests use
/// several at once to send concurrent requests without threads.
class Response
{
public:
    /// With a \a token, the connection is encrypted. The certificate is not checked.
    Response(const base::Endpoint &node, const QByteArray &requestHead, const QByteArray &body,
             const QByteArray &token = {});

    /// Returns whether the head of the answer has arrived.
    bool hasBegun();
    /// Returns whether the answer is complete, so that finish() returns immediately.
    bool isOver();
    HttpResult finish(int timeoutMs = 10'000);

private:
    bool isComplete() const;

    std::unique_ptr<QSslSocket> m_socket;
    QByteArray m_request;
    QByteArray m_received;
};

/// A small blocking HTTP client that shares no code with the product. It opens one connection per
/// request. PUT and POST use the same content type as `curl -d`.
class RestProbe
{
public:
    /// \a token is that of a node with a secret.
    explicit RestProbe(base::Endpoint node, QByteArray token = {})
        : m_node(std::move(node))
        , m_token(std::move(token))
    {
    }

    /// Sends a request. \a fields are additional header lines, each with its `\r\n`.
    [[nodiscard]] Response begin(const QByteArray &method, const QByteArray &target,
                                 const QByteArray &body = {}, const QByteArray &fields = {}) const;
    HttpResult get(const QByteArray &target, int timeoutMs = 10'000) const;
    HttpResult put(const QByteArray &target, const QByteArray &body) const;
    HttpResult del(const QByteArray &target) const;
    /// Sends `POST /v1/batch`. \a query is empty or begins with a question mark.
    HttpResult batch(const QByteArray &lines, const QByteArray &query = {},
                     int timeoutMs = 20'000) const;

    /// Sends `PUT /key/<key>` with `{"value": <json>}`. \a key is not encoded. Returns whether the
    /// node has acknowledged the write.
    bool putValue(const QByteArray &key, const QByteArray &json) const;
    /// Returns the JSON text of the value; empty if the key does not exist.
    QByteArray value(const QByteArray &key) const;
    /// Returns the sorted list of `/membership`; empty if the node does not answer within a second.
    QList<QByteArray> members() const;
    /// Whether the node answers reads. It may refuse writes.
    bool isReady() const;
    /// Returns the id of the node.
    QByteArray nodeId() const;
    /// Makes the node leave its cluster permanently.
    HttpResult leave() const;

private:
    [[nodiscard]] HttpResult write(const QByteArray &method, const QByteArray &target,
                                   const QByteArray &body) const;

    base::Endpoint m_node;
    QByteArray m_token;
};

} // namespace dynakv::test
