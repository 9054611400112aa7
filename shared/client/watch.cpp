// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/watch.h"

#include "shared/client/api.h"
#include "shared/client/rest_client.h"

namespace dynakv::client {

/// Delay of the first request. A watch that is replaced immediately costs no connection.
constexpr int kWatchDelayMs = 100;
constexpr int kWatchRetryMs = 1000;

Watch::Watch(RestClient &client, const QByteArray &prefix, bool hasValues, Handler handler,
             qint64 sinceMs)
    : m_client(&client)
    , m_prefix(prefix)
    , m_hasValues(hasValues)
    , m_sinceMs(sinceMs)
    , m_handler(std::move(handler))
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &Watch::request);
    // A node that hangs does not close the stream.
    const auto restart = [this] { m_timer.start(kWatchDelayMs); };
    connect(&client, &RestClient::nodeChanged, this, restart);
    connect(&client, &RestClient::nodeChosen, this, restart);
    m_timer.start(kWatchDelayMs);
}

void Watch::request()
{
    if (!m_client)
        return;
    m_stream = std::make_unique<QObject>();
    // After a reboot or a change of address, nothing closes the old connection. So the stream
    // fails if it is silent for three heartbeats.
    Request request = watchRequest(m_prefix);
    addParameter(request.target, "heartbeat", "2");
    request.streamSilenceMs = 6000;
    addParameter(request.target, "values", m_hasValues ? "true" : "");
    addParameter(request.target, "after", m_lastId);
    if (m_sinceMs != 0)
        addParameter(request.target, "since", QByteArray::number(m_sinceMs));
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
    m_client->ask(std::move(request), m_stream.get(), [this](const Response &response) {
        // A token can be renewed, and a node of the right cluster can get the address back. Other
        // refusals would only be repeated.
        if (response.status / 100 != 4 || response.status == 401 || response.status == 421)
            m_timer.start(kWatchRetryMs);
        if (response.status / 100 == 4)
            m_refusal = response;
        m_handler({"error", {}, response.failure.message});
    });
}

} // namespace dynakv::client
