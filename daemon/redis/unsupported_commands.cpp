// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/unsupported_commands.h"

#include <QLoggingCategory>

#include <map>
#include <mutex>

namespace dynakv::redis {
namespace {

Q_LOGGING_CATEGORY(lcUnsupported, "dynakv.redis")

/// Each name has a space on both sides.
constexpr QByteArrayView kUnsupportedNames =
    " acl bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop bitpos blmove blmpop blpop"
    " brpop brpoplpush bzmpop bzpopmax bzpopmin cluster copy debug dump"
    " failover fcall fcall_ro function geoadd geodist geohash geopos georadius georadiusbymember"
    " geosearch geosearchstore getbit hexpire hexpireat hgetdel hgetex hpersist hpexpire"
    " hpexpireat hpttl hrandfield hsetex httl lastsave latency lcs linsert lmove lmpop lpos"
    " lpushx memory migrate module monitor move object pfadd pfcount pfmerge psync"
    " publish pubsub randomkey readonly renamenx replicaof restore rpoplpush rpushx save sdiff"
    " sdiffstore setbit shutdown sinter sintercard sinterstore slaveof slowlog smove sort"
    " sort_ro spublish ssubscribe substr sunion sunionstore swapdb sync touch wait"
    " xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup"
    " xrevrange xtrim zdiff zdiffstore zinter zintercard zinterstore zlexcount zmpop zrandmember"
    " zrangebylex zrangestore zremrangebylex zrevrangebylex zunion zunionstore ";

struct UnsupportedCalls
{
    std::mutex mutex;
    std::map<QByteArray, qint64> counts;

    static UnsupportedCalls &ofProcess()
    {
        static UnsupportedCalls calls;
        return calls;
    }
};

} // namespace

bool noteUnsupported(QByteArrayView name)
{
    constexpr qsizetype kNameBytesMax = 32;
    const QByteArray lowerCase =
        name.first(qMin(name.size(), kNameBytesMax)).toByteArray().toLower();
    if (lowerCase.contains(' ') || !kUnsupportedNames.contains(QByteArray(' ' + lowerCase + ' ')))
        return false;
    UnsupportedCalls &calls = UnsupportedCalls::ofProcess();
    const std::scoped_lock lock(calls.mutex);
    if (++calls.counts[lowerCase] == 1)
        qCWarning(lcUnsupported,
                  "a Redis client uses the command %s, which DynaKV lacks; check that its program "
                  "works. Further calls are only counted in the metrics",
                  lowerCase.toUpper().constData());
    return true;
}

std::vector<std::pair<QByteArray, qint64>> unsupportedCalls()
{
    UnsupportedCalls &calls = UnsupportedCalls::ofProcess();
    const std::scoped_lock lock(calls.mutex);
    return {calls.counts.begin(), calls.counts.end()};
}

} // namespace dynakv::redis
