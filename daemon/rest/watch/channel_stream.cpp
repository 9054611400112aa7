// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/watch/channel_stream.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/sessions/context.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/watch/watch_event.h"

#include <utility>

namespace dynakv::rest {
namespace {

constexpr qsizetype kMessagePartBytes = qsizetype{64} * 1024;
constexpr int kChannelBeatMs = 2000;

bool missesMessages(const core::ClusterView &view)
{
    return redis::lacksMajority(view) || view.isOutside();
}

} // namespace

HandlerResult getChannels(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const QByteArrayList patterns = query.value("patterns").value_or("*").split(',');
    const auto isPattern = [](const QByteArray &each) {
        return !each.isEmpty() && each.size() <= redis::kChannelBytesMax;
    };
    if (!std::ranges::all_of(patterns, isPattern))
        return problemResponse(400, "bad_parameter", "A pattern has 1 to 1000 bytes.");
    if (context.settings.redis == nullptr || missesMessages(*context.coordinator.clusterView()))
        return unavailableResponse("unavailable", "This node is not ready or reaches no majority.");
    if (auto refused = refusedStream(context))
        return *std::move(refused);
    return PendingChannels{{patterns.begin(), patterns.end()}, request.rights};
}

ChannelStream::ChannelStream(const ApiContext &context, http::Connection &connection,
                             std::function<void(std::function<void()>)> post)
    : m_context(context)
    , m_connection(connection)
    , m_wake([post = std::move(post), weak = std::weak_ptr(m_self)] {
        post([weak] {
            if (const auto self = weak.lock())
                (*self)->send();
        });
    })
    , m_subscriber(context.settings.redis->channels.subscriptions, m_wake)
{
    m_context.metrics->watchers.add();
    m_beatTimer.callOnTimeout([this] { beat(); });
    m_beatTimer.start(kChannelBeatMs);
}

ChannelStream::~ChannelStream()
{
    m_context.metrics->watchers.add(-1);
}

bool ChannelStream::subscribe(const PendingChannels &request)
{
    m_subscriber.follow(*request.rights, redis::MessageForm::Events);
    if (!m_subscriber.hasSpaceFor(request.patterns))
        return false;
    for (const QByteArray &pattern : request.patterns)
        m_subscriber.add(pattern, true);
    m_wake();
    return true;
}

void ChannelStream::beat()
{
    if (missesMessages(*m_context.coordinator.clusterView()))
        return m_connection.endStream();
    if (m_notice.isEmpty())
        appendComment(m_notice);
    send();
}

void ChannelStream::send()
{
    if (!m_connection.hasSpace())
        return;
    QByteArray text = m_subscriber.hasDue() ? QByteArray() : std::exchange(m_notice, {});
    if (!m_subscriber.takeTurn())
        return m_connection.endStream();
    const QByteArray messages = m_subscriber.nextPart(kMessagePartBytes);
    m_subscriber.markSent(messages.size());
    text += messages;
    if (!text.isEmpty())
        m_connection.sendPart(text);
}

} // namespace dynakv::rest
