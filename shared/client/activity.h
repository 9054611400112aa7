// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/activity_report.h"
#include "shared/client/api.h"

/// The requests for what goes on in a cluster.
namespace dynakv::client {

/// The response is about the one node that gets the request.
Request loadHistoryRequest();
base::Result<std::vector<base::api::LoadSample>> readLoadHistory(const Response &response);

Request slowRequestsRequest();
base::Result<std::vector<base::api::SlowRequest>> readSlowRequests(const Response &response);

/// Asks for at most \a limit clients with the text \a search in one of their fields.
Request clientsRequest(const QByteArray &search, qint64 limit);
base::Result<base::api::ConnectedClients> readClients(const Response &response);

/// Needs a sink for the events. \a patterns are separated by commas.
Request channelsRequest(const QByteArray &patterns);

struct ChannelMessage
{
    QByteArray channel = {};
    qint64 size = 0;
    QByteArray text = {}; ///< Empty if the message is too large for an event.
};
/// Reads the \a data of an event `message`.
base::Result<ChannelMessage> readChannelMessage(const QByteArray &data);

} // namespace dynakv::client
