// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"
#include "shared/client/event_reader.h"
#include "shared/client/request.h"

#include <QObject>
#include <QPointer>
#include <QTimer>

#include <functional>
#include <memory>

namespace dynakv::client {

class RestClient;

/// Returns the request for the changes under \a prefix after the event \a lastId, which may be
/// empty. It fails if the stream is silent for three heartbeats, which is six seconds.
Request watchRequest(const QByteArray &prefix, bool hasValues, const QByteArray &lastId);
/// Returns whether the node of \a status gets changes that the watched \a member may miss. Behind a
/// load balancer, a stream and a status can come from different members.
bool isBetterThanWatched(const base::api::ClusterStatus &status, const QByteArray &member);

/// Follows the changes under a prefix until it is deleted. After a lost connection, it goes on
/// from the last event at the node that the client uses then.
class Watch final : public QObject
{
public:
    /// Must not delete the watch. An event named `error` has a message as its data: the stream has
    /// ended or was refused.
    using Handler = std::function<void(const Event &)>;

    Watch(RestClient &client, const QByteArray &prefix, bool hasValues, Handler handler);

private:
    void request();

    QPointer<RestClient> m_client;
    QByteArray m_prefix;
    bool m_hasValues;
    QByteArray m_lastId;
    QByteArray m_member; ///< The id of the node that sends the stream.
    Handler m_handler;
    QTimer m_timer;
    std::unique_ptr<QObject> m_stream; ///< Context of the running request.
};

} // namespace dynakv::client
