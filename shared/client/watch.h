// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/event_reader.h"
#include "shared/client/request.h"

#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>
#include <memory>

namespace dynakv::client {

class RestClient;

/// Follows the changes under a prefix until it is deleted. After a lost connection, it goes on
/// from the last event at the node that the client uses then.
class Watch final : public QObject
{
public:
    /// Must not delete the watch. An event named `error` has a message as its data: the stream has
    /// ended or was refused.
    using Handler = std::function<void(const Event &)>;

    /// With \a sinceMs, another node repeats no change from before that Unix time.
    Watch(RestClient &client, const QByteArray &prefix, bool hasValues, Handler handler,
          qint64 sinceMs = 0);

    /// Returns the last response with a status of 4xx. Its status is 0 if there was none.
    [[nodiscard]] const Response &refusal() const { return m_refusal; }

private:
    void request();

    QPointer<RestClient> m_client;
    QByteArray m_prefix;
    bool m_hasValues;
    qint64 m_sinceMs;
    QByteArray m_lastId;
    Response m_refusal;
    Handler m_handler;
    QTimer m_timer;
    std::unique_ptr<QObject> m_stream; ///< Context of the running request.
};

} // namespace dynakv::client
