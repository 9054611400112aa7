// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/activity.h"

#include "shared/text/member_reader.h"

namespace dynakv::client {

using text::MemberReader;

constexpr qsizetype kActivityResponseMax = qsizetype{32} << 20;

Request loadHistoryRequest()
{
    return {.target = "/v1/load", .responseBytesMax = kActivityResponseMax, .isOneRound = true};
}

base::Result<std::vector<base::api::LoadSample>> readLoadHistory(const Response &response)
{
    MemberReader reader(response.body, "load");
    std::vector<base::api::LoadSample> samples;
    for (MemberReader &each : reader.objects("samples"))
        samples.push_back(
            {each.timestamp("at"), each.optionalReal("requests_per_second").value_or(0),
             each.optionalReal("errors_per_second").value_or(0), each.number("p50_us"),
             each.number("p99_us"), each.number("memory_bytes")});
    return reader.result(std::move(samples));
}

Request slowRequestsRequest()
{
    return {.target = "/v1/slow", .responseBytesMax = kActivityResponseMax};
}

base::Result<std::vector<base::api::SlowRequest>> readSlowRequests(const Response &response)
{
    MemberReader reader(response.body, "slow requests");
    std::vector<base::api::SlowRequest> requests;
    for (MemberReader &each : reader.objects("requests"))
        requests.push_back({each.timestamp("at"), each.number("took_us"), each.text("command"),
                            each.text("script"), each.textOrBytes("key", "key_b64"),
                            each.text("waited_for"), each.text("client"), each.text("client_name"),
                            each.text("node")});
    return reader.result(std::move(requests));
}

Request clientsRequest(const QByteArray &search, qint64 limit)
{
    Request request{.target = "/v1/clients", .responseBytesMax = kActivityResponseMax};
    addParameter(request.target, "search", search);
    addParameter(request.target, "limit", QByteArray::number(limit));
    return request;
}

base::Result<base::api::ConnectedClients> readClients(const Response &response)
{
    MemberReader reader(response.body, "clients");
    base::api::ConnectedClients all{reader.number("count")};
    for (MemberReader &each : reader.objects("clients"))
        all.clients.push_back({each.text("address"), each.text("node"), each.text("name"),
                               each.text("user"), each.text("library"), each.text("command"),
                               each.text("state"), each.number("age_seconds"),
                               each.number("idle_seconds")});
    return reader.result(std::move(all));
}

Request channelsRequest(const QByteArray &patterns)
{
    constexpr int kThreeBeatsMs = 6000;
    Request request{.target = "/v1/channels"};
    request.streamSilenceMs = kThreeBeatsMs;
    addParameter(request.target, "patterns", patterns);
    return request;
}

base::Result<ChannelMessage> readChannelMessage(const QByteArray &data)
{
    MemberReader reader(data, "message");
    ChannelMessage message{reader.textOrBytes("channel", "channel_b64"), reader.number("size")};
    if (reader.has("message") || reader.has("message_b64"))
        message.text = reader.textOrBytes("message", "message_b64");
    return reader.result(std::move(message));
}

} // namespace dynakv::client
