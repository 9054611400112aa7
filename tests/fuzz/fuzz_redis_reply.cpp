// SPDX-License-Identifier: GPL-3.0-or-later

// Fuzzes what `dynakv import` reads from a Redis. How the input is cut into pieces must not matter,
// no reply may exceed its limit, and any replies must give valid pages or an error.
#include "clients/cli/redis/redis_source.h"
#include "clients/cli/redis/redis_stream.h"
#include "tests/fuzz/require.h"

#include <cstdint>

using namespace dynakv;
using Replies = std::vector<cli::RedisReply>;

constexpr qint64 kBytesMax = 200;

static Replies repliesIn(const QByteArray &input, qsizetype piece)
{
    cli::RedisReplyReader reader(1000, kBytesMax);
    for (qsizetype at = 0; at < input.size() && reader.append(input.mid(at, piece));)
        at += piece;
    return reader.take();
}

static void importFrom(const Replies &replies)
{
    auto next = replies.begin();
    const auto ask = [&](const std::vector<QByteArrayList> &commands,
                         qint64) -> base::Result<Replies> {
        if (replies.end() - next < std::ssize(commands))
            return base::Error();
        next += std::ssize(commands);
        return Replies(next - std::ssize(commands), next);
    };
    cli::RedisSource source(ask, {.valueBytesMax = kBytesMax}, [](const auto &, const auto &) {});
    if (!source.open([] { return 0; }))
        return;
    for (auto page = source.next(); page; page = source.next()) {
        for (const bulk::Change &change : page->changes)
            require(source.covers(change.key) && change.after->bytes.size() <= kBytesMax);
        if (page->isLast)
            return;
    }
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const QByteArray input(reinterpret_cast<const char *>(data), static_cast<qsizetype>(size));
    const Replies replies = repliesIn(input, input.size());
    require(repliesIn(input, 1 + input.size() % 7) == replies);
    for (const cli::RedisReply &reply : replies)
        require(reply.items.join().size() + reply.items.size() <= kBytesMax);
    for (const cli::RedisReply &reply : replies)
        (void)cli::streamJsonOf(reply);
    importFrom(replies);
    return 0;
}
