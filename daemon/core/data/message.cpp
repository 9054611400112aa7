// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/message.h"

#include <array>

namespace dynakv::core {

Message::Message() = default;
Message::Message(const Message &other) = default;
Message::Message(Message &&other) noexcept = default;
Message &Message::operator=(const Message &other) = default;
Message &Message::operator=(Message &&other) noexcept = default;
Message::~Message() = default;

bool Message::operator==(const Message &other) const
{
    return static_cast<const AnyMessage &>(*this) == static_cast<const AnyMessage &>(other);
}

const char *kindName(std::size_t index)
{
    static constexpr std::array names{"hello",
                                      "refusal",
                                      "heartbeat",
                                      "gossip",
                                      "probe_request",
                                      "probe_reply",
                                      "push",
                                      "push_ack",
                                      "roots_request",
                                      "roots_reply",
                                      "leaves_request",
                                      "leaves_reply",
                                      "stamps_request",
                                      "stamps_reply",
                                      "fetch_request",
                                      "fetch_reply",
                                      "copy_request",
                                      "copy_reply",
                                      "forwarded_write",
                                      "forwarded_outcome",
                                      "list_request",
                                      "list_reply",
                                      "revoked_tokens",
                                      "revoked_tokens_kept",
                                      "layout",
                                      "changes_request",
                                      "changes_reply",
                                      "lease_request",
                                      "lease_status",
                                      "clock_request",
                                      "clock_reply",
                                      "prepare_request",
                                      "prepare_reply",
                                      "compaction_request",
                                      "compaction_reply",
                                      "notes_request",
                                      "notes_reply",
                                      "view_request",
                                      "view_reply"};
    static_assert(names.size() == kMessageKinds);
    return names.at(index);
}

namespace {

/// Whether \a message is a small question or answer that a client waits for.
bool isQuery(const Message &message)
{
    if (const auto *const question = std::get_if<FetchRequest>(&message))
        return question->keys.size() == 1;
    if (const auto *const answer = std::get_if<FetchReply>(&message))
        return answer->answeredKeys == 1 &&
               (answer->records.empty() ||
                answer->records.front().value.size() <= kQueryValueBytesMax);
    return std::holds_alternative<CopyRequest>(message) ||
           std::holds_alternative<CopyReply>(message) ||
           std::holds_alternative<ClockRequest>(message) ||
           std::holds_alternative<ClockReply>(message) ||
           std::holds_alternative<PrepareRequest>(message) ||
           std::holds_alternative<PrepareReply>(message);
}

} // namespace

Lane laneOf(const Message &message)
{
    // Writers wait while a snapshot opens. Only the record of a slot can be large.
    if (const auto *const request = std::get_if<ViewRequest>(&message))
        return request->records.empty() ? Lane::Control : Lane::Data;
    if (const auto *const reply = std::get_if<ViewReply>(&message))
        return reply->records.empty() ? Lane::Control : Lane::Data;
    const bool isControl =
        std::holds_alternative<Hello>(message) || std::holds_alternative<Refusal>(message) ||
        std::holds_alternative<Heartbeat>(message) || std::holds_alternative<Gossip>(message) ||
        std::holds_alternative<ProbeRequest>(message) ||
        std::holds_alternative<ProbeReply>(message) ||
        std::holds_alternative<RevokedTokens>(message) ||
        std::holds_alternative<RevokedTokensKept>(message) ||
        std::holds_alternative<CompactionRequest>(message) ||
        std::holds_alternative<CompactionReply>(message) ||
        std::holds_alternative<Layout>(message) || std::holds_alternative<LeaseRequest>(message) ||
        std::holds_alternative<LeaseStatus>(message);
    return isControl ? Lane::Control : isQuery(message) ? Lane::Query : Lane::Data;
}

} // namespace dynakv::core
