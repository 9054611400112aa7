// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/sessions/context.h"

#include "daemon/table/table.h"

namespace dynakv::redis {

void Context::tick()
{
    channels.tick();
    peakBytes = std::max(peakBytes.load(), table.memoryBytes());
    const qint64 before = std::exchange(tickedCalls, allCalls());
    callsPerSecond = (tickedCalls - before) * 1000 / Channels::kTickMs;
}

qint64 Context::allCalls() const
{
    qint64 sum = 0;
    for (const Calls &each : calls)
        sum += each.count;
    return sum;
}

} // namespace dynakv::redis
