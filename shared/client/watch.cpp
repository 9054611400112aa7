// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/watch.h"

#include "shared/client/rest_client.h"

#include <algorithm>

namespace dynakv::client {

/// Delay of the first request. A watch that is replaced at once costs no connection.
constexpr int kWatchDelayMs = 100;
constexpr int kWatchRetryMs = 1000;

Request watchRequest(const QByteArray &prefix, bool hasValues, const QByteArray &lastId)
{
    // After a reboot or a change of address, nothing closes the old connection.
    Request request{.target = "/v1/watch?heartbeat=2&prefix=" + prefix.toPercentEncoding(),
                    .prefersCurrentMember = true,
                    .streamSilenceMs = 6000};
    if (hasValues)
        request.target += "&values=true";
    addParameter(request.target, "after", lastId);
    return request;
}

bool isBetterThanWatched(const base::api::ClusterStatus &status, const QByteArray &member)
{
    const auto watched = std::ranges::find(status.members, member, &base::api::MemberStatus::id);
    return isCurrent(status) && watched != status.members.end() && !watched->isSelf &&
           (mayLackWrites(*watched) || watched->state == "left");
}

Watch::Watch(RestClient &client, const QByteArray &prefix, bool hasValues, Handler handler)
    : m_client(&client)
    , m_prefix(prefix)
    , m_hasValues(hasValues)
    , m_handler(std::move(handler))
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &Watch::request);
    // A node that hangs does not close the stream.
    const auto restart = [this] { m_timer.start(kWatchDelayMs); };
    connect(&client, &RestClient::nodeChanged, this, restart);
    connect(&client, &RestClient::nodeChosen, this, restart);
    connect(&client, &RestClient::statusReceived, this, [this](const auto &status) {
        if (isBetterThanWatched(status, m_member))
            request();
    });
    m_timer.start(kWatchDelayMs);
}

void Watch::request()
{
    if (!m_client)
        return;
    m_stream = std::make_unique<QObject>();
    Request request = watchRequest(m_prefix, m_hasValues, m_lastId);
    request.mayFailOver = false;
    m_member.clear();
    request.onStream = [this](const QByteArray &member) { m_member = member; };
    request.sink = [this, reader = EventReader()](const QByteArray &piece) mutable {
        const auto events = reader.read(piece);
        if (!events)
            return false;
        for (const Event &event : *events) {
            m_lastId = event.id;
            m_handler(event);
        }
        return true;
    };
    m_client->ask(std::move(request), m_stream.get(), [this](const Exchange &exchange) {
        // A token can be renewed, and a node of the right cluster can get the address back. Other
        // refusals would only be repeated.
        if (exchange.status / 100 != 4 || exchange.status == 401 || exchange.status == 421)
            m_timer.start(kWatchRetryMs);
        m_handler({"error", {}, exchange.failure.message});
    });
}

} // namespace dynakv::client
