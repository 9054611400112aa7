// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes the Redis commands, also scripts. Each command must get exactly one well-formed reply. The
// input also runs as the update of a peer.
#include "tests/daemon/redis/stepped_node.h"
#include "tests/fuzz/require.h"

#include <QDeadlineTimer>

#include <cstdint>

using namespace dynakv;

/// Removes one reply from the start of \a wire.
static void takeReply(QByteArrayView &wire)
{
    const qsizetype end = wire.indexOf("\r\n");
    require(end > 0 && QByteArrayView("+-:_$=*%").contains(wire.front()));
    const char type = wire.front();
    const qint64 size = redis::toInteger(wire.sliced(1, end - 1)).value_or(-1);
    wire = wire.sliced(end + 2);
    if ((type == '$' || type == '=') && size >= 0) {
        require(wire.size() >= size + 2 && wire.sliced(size).startsWith("\r\n"));
        wire = wire.sliced(size + 2);
    }
    for (qint64 i = type == '*' ? size : type == '%' ? 2 * size : 0; i > 0; --i)
        takeReply(wire);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray input(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    static test::SteppedNode node; // A new table would take longer than the commands.
    for (const core::ListedKey &left : node.table.list({.limit = 1000, .hasDead = true}).keys)
        node.table.drop(core::slotOf(left.key).partition);
    node.context.valueBytesMax = 1000;
    test::SteppedClient client(node);
    QByteArray replies = client.send(input);
    // Another thread answers some commands, such as SLOWLOG.
    for (const QDeadlineTimer patience(5000); !client.session.isIdle() && !patience.hasExpired();)
        replies += client.settle();
    require(client.session.isIdle() && client.session.replyBytes() == 0);
    QByteArrayView rest = replies;
    for (redis::CommandReader reader(input); const auto args = reader.next();) {
        if (!args->empty() && !(rest.isEmpty() && client.session.hasEnded()))
            takeReply(rest);
    }
    require(rest.isEmpty());

    const auto update = redis::toUpdate({"redis/0/a", input, size % 2 == 0, 1000, size % 3 == 0});
    require(redis::runAsUpdate(update, nullptr, 1).value.size() <= 1000);
    return 0;
}
