// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/connection.h"
#include "daemon/redis/channels/subscriptions.h"
#include "daemon/rest/api_context.h"

#include <QTimer>

namespace dynakv::rest {

/// Sends the messages of some channels to one client of `GET /v1/channels`. Like a connection to
/// the Redis port, it ends as soon as the client may have missed a message.
///
/// Thread: the connection's, which owns it.
class ChannelStream final : public http::BodyStream
{
public:
    /// The references outlive the stream. \a post runs a task on this thread.
    ChannelStream(const ApiContext &context, http::Connection &connection,
                  std::function<void(std::function<void()>)> post);
    ~ChannelStream() override;
    Q_DISABLE_COPY_MOVE(ChannelStream)

    /// Returns false if the token has too many patterns.
    [[nodiscard]] bool subscribe(const PendingChannels &request);
    void onSent() override { m_wake(); }

private:
    void send();
    void beat();

    const ApiContext &m_context;
    http::Connection &m_connection;
    const std::shared_ptr<ChannelStream *> m_self = std::make_shared<ChannelStream *>(this);
    const std::function<void()> m_wake; ///< Any thread may call it.
    redis::Subscriber m_subscriber;
    QByteArray m_notice = "event: subscribed\ndata: {}\n\n"; ///< It goes between two messages.
    QTimer m_beatTimer;
};

} // namespace dynakv::rest
