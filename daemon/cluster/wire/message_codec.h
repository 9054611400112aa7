// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/wire/frame_codec.h"
#include "daemon/core/data/message.h"
#include "shared/base/result.h"

#include <QByteArray>

#include <optional>

namespace dynakv::cluster {

/// The frame types. Their numbers never change (docs/formats/cluster_wire.md).
enum class MessageType : quint8 {
    Hello = 1,
    Refusal = 2,
    Heartbeat = 3,
    Gossip = 4,
    ProbeRequest = 5,
    ProbeReply = 6,
    Padding = 7, ///< No message, see paddingFrame().
    Push = 16,
    PushAck = 17,
    RootsRequest = 18,
    RootsReply = 19,
    LeavesRequest = 20,
    LeavesReply = 21,
    StampsRequest = 22,
    StampsReply = 23,
    FetchRequest = 24,
    FetchReply = 25,
    CopyRequest = 26,
    CopyReply = 27,
    ForwardedWrite = 28,
    ForwardedOutcome = 29,
    ListRequest = 30,
    ListReply = 31,
    RevokedTokens = 32,
    RevokedTokensKept = 33,
    Layout = 34,
    ChangesRequest = 35,
    ChangesReply = 36,
    LeaseRequest = 37,
    LeaseStatus = 38,
    ClockRequest = 39,
    ClockReply = 40,
    PrepareRequest = 41,
    PrepareReply = 42,
    CompactionRequest = 43,
    CompactionReply = 44,
    NotesRequest = 45,
    NotesReply = 46,
    ViewRequest = 47,
    ViewReply = 48,
};

/// Encodes \a message as one frame. Receivers refuse more than core::kFrameBytesMax.
QByteArray encodeMessage(const core::Message &message);

/// Returns the first frame of a link. It fills at least one packet, so it does not pass a network
/// that loses large packets. IS-IS pads its Hellos for the same reason (RFC 3719, section 6).
QByteArray paddingFrame();

/// Decodes a frame and checks every field. Returns nullopt for an unknown type that can be ignored.
/// Fails with Unsupported for any other unknown type, and with Corrupt for a malformed frame.
base::Result<std::optional<core::Message>> decodeMessage(const Frame &frame);

} // namespace dynakv::cluster
