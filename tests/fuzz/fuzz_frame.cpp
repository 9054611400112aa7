// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the cluster protocol: frames and messages. The first input byte is the size of the pieces
// in which the parser gets the rest. An accepted message must stay the same when it is encoded and
// decoded again.
#include "daemon/cluster/wire/frame_codec.h"
#include "daemon/cluster/wire/message_codec.h"
#include "daemon/cluster/wire/persisted_state_codec.h"
#include "tests/fuzz/require.h"

#include <algorithm>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

void takeFrame(const Frame &frame)
{
    const auto message = decodeMessage(frame);
    if (!message || !message->has_value())
        return;
    FrameParser parser;
    parser.setFrameBytesMax(core::kFrameBytesMax);
    parser.feed(kPreamble);
    parser.feed(encodeMessage(**message));
    const auto again = parser.next();
    require(again.has_value());
    const auto same = decodeMessage(*again);
    require(same.has_value() && same->has_value() && **same == **message);
}

void takeStream(QByteArrayView bytes, qsizetype piece)
{
    FrameParser parser;
    parser.setFrameBytesMax(core::kFrameBytesMax);
    parser.feed(kPreamble);
    while (!bytes.isEmpty()) {
        const qsizetype size = std::min(piece, bytes.size());
        parser.feed(bytes.first(size));
        bytes = bytes.sliced(size);
        while (const auto frame = parser.next())
            takeFrame(*frame);
    }
}

void takeState(QByteArrayView bytes)
{
    const auto state = decodeState(bytes);
    if (!state)
        return;
    const auto same = decodeState(encodeState(*state));
    require(same.has_value() && *same == *state);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const quint8 *data, std::size_t size)
{
    if (size == 0)
        return 0;
    const QByteArrayView bytes(data + 1, static_cast<qsizetype>(size - 1));
    takeStream(bytes, 1 + qsizetype{data[0]});
    if (!bytes.isEmpty())
        takeFrame({static_cast<quint8>(bytes[0]), data[0], bytes.sliced(1).toByteArray()});
    takeState(bytes);
    return 0;
}
