// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/wire/frame_codec.h"
#include "daemon/cluster/transport/send_queue.h"
#include "daemon/core/data/random.h"
#include "tests/sim/support/sim_cluster.h"

#include <map>
#include <memory>
#include <optional>

namespace dynakv::sim {

/// The daemon's message codec and send queue. Each message is encoded, cut into pieces of random
/// size, put together again and decoded.
class RealWire
{
public:
    explicit RealWire(quint64 seed)
        : m_random(seed)
    {
    }
    /// Returns the message as the other end of \a link decodes it, or nothing if that does not give
    /// exactly one message.
    std::optional<core::Message> transfer(core::LinkId link, const core::Message &message);

private:
    struct Stream
    {
        cluster::SendQueue queue;
        cluster::FrameParser parser;
    };
    core::Random m_random;
    std::map<core::LinkId, std::unique_ptr<Stream>> m_streams;
};

/// Sends all messages of \a cluster through a RealWire.
inline void useRealWire(SimCluster &cluster)
{
    cluster.setCodec([wire = std::make_shared<RealWire>(cluster.random().next())](
                         core::LinkId link, const core::Message &message) {
        return wire->transfer(link, message);
    });
}

} // namespace dynakv::sim
