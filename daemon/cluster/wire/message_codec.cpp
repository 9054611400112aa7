// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/wire/message_codec.h"

#include "daemon/cluster/wire/message_fields.h"

#include <algorithm>
#include <array>

namespace dynakv::cluster {
namespace {

using core::Message;

/// The types of core::Message's alternatives, in the same order.
constexpr MessageType kTypes[] = {
    MessageType::Hello,
    MessageType::Refusal,
    MessageType::Heartbeat,
    MessageType::Gossip,
    MessageType::ProbeRequest,
    MessageType::ProbeReply,
    MessageType::Push,
    MessageType::PushAck,
    MessageType::RootsRequest,
    MessageType::RootsReply,
    MessageType::LeavesRequest,
    MessageType::LeavesReply,
    MessageType::StampsRequest,
    MessageType::StampsReply,
    MessageType::FetchRequest,
    MessageType::FetchReply,
    MessageType::CopyRequest,
    MessageType::CopyReply,
    MessageType::ForwardedWrite,
    MessageType::ForwardedOutcome,
    MessageType::ListRequest,
    MessageType::ListReply,
    MessageType::RevokedTokens,
    MessageType::RevokedTokensKept,
    MessageType::Layout,
    MessageType::ChangesRequest,
    MessageType::ChangesReply,
    MessageType::LeaseRequest,
    MessageType::LeaseStatus,
    MessageType::ClockRequest,
    MessageType::ClockReply,
    MessageType::PrepareRequest,
    MessageType::PrepareReply,
    MessageType::CompactionRequest,
    MessageType::CompactionReply,
    MessageType::NotesRequest,
    MessageType::NotesReply,
    MessageType::ViewRequest,
    MessageType::ViewReply,
};
static_assert(std::size(kTypes) == core::kMessageKinds);

using Decoded = base::Result<std::optional<Message>>;

template <std::size_t index>
Decoded decodeAs(const Frame &frame)
{
    auto parsed = cbor::parseMap<std::variant_alternative_t<index, core::AnyMessage>>(frame.body);
    if (!parsed)
        return base::Error{base::ErrorCode::Corrupt, "a frame of type " +
                                                         QByteArray::number(frame.type) + ": " +
                                                         parsed.error().message};
    return std::optional<Message>(std::move(*parsed));
}

template <std::size_t... indexes>
Decoded decodeAny(const Frame &frame, std::index_sequence<indexes...>)
{
    static constexpr std::array kDecoders{&decodeAs<indexes>...};
    const auto *const known = std::ranges::find(kTypes, static_cast<MessageType>(frame.type));
    if (known != std::end(kTypes))
        return kDecoders[static_cast<std::size_t>(known - std::begin(kTypes))](frame);
    if ((frame.flags & kMustUnderstand) != 0)
        return base::Error{base::ErrorCode::Unsupported,
                           "this version does not know the required frame type " +
                               QByteArray::number(frame.type) +
                               "; upgrade this node to the other node's version"};
    return std::optional<Message>();
}

} // namespace

QByteArray encodeMessage(const Message &message)
{
    QByteArray frame = encodeFrame({static_cast<quint8>(kTypes[message.index()]), 0, {}});
    frame.reserve(cbor::kSmallFrameBytes);
    cbor::Output out{frame};
    std::visit([&out](const auto &each) { cbor::writeMap(out, each); }, message);
    finishFrame(frame);
    return frame;
}

QByteArray paddingFrame()
{
    // A map whose field 1 has 1,500 zero bytes.
    return encodeFrame({static_cast<quint8>(MessageType::Padding), 0,
                        "\xa1\x01\x59\x05\xdc" + QByteArray(1500, '\0')});
}

Decoded decodeMessage(const Frame &frame)
{
    return decodeAny(frame, std::make_index_sequence<core::kMessageKinds>());
}

} // namespace dynakv::cluster
