// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/command_hints.h"

#include <QByteArrayList>

#include <utility>

namespace dynakv::admin {

QString syntaxOf(const QByteArray &command)
{
    // Some commands, and the arguments that each of them takes.
    static constexpr std::pair<const char *, const char *> kSyntaxes[] = {
        {"DECR EXPIRETIME GET GETDEL HGETALL HKEYS HLEN HVALS INCR LLEN PERSIST PEXPIRETIME PTTL "
         "SCARD SMEMBERS STRLEN TTL TYPE XLEN ZCARD",
         "key"},
        {"DEL EXISTS MGET PFCOUNT SDIFF SINTER SUNION TOUCH UNLINK", "key [key …]"},
        {"APPEND GETSET SETNX", "key value"},
        {"SET", "key value [NX | XX | IFEQ value] [GET] [EX seconds | PX ms | KEEPTTL]"},
        {"SETEX", "key seconds value"},
        {"PSETEX", "key ms value"},
        {"GETEX", "key [EX seconds | PX ms | PERSIST]"},
        {"MSET MSETNX", "key value [key value …]"},
        {"DECRBY INCRBY INCRBYFLOAT", "key amount"},
        {"GETRANGE LRANGE LTRIM", "key start stop"},
        {"SETRANGE", "key offset value"},
        {"EXPIRE", "key seconds [NX | XX | GT | LT]"},
        {"PEXPIRE", "key ms [NX | XX | GT | LT]"},
        {"EXPIREAT", "key unix-seconds [NX | XX | GT | LT]"},
        {"PEXPIREAT", "key unix-ms [NX | XX | GT | LT]"},
        {"RENAME RENAMENX RPOPLPUSH", "source destination"},
        {"COPY", "source destination [DB number] [REPLACE]"},
        {"KEYS", "pattern"},
        {"SCAN", "cursor [MATCH pattern] [COUNT count] [TYPE type]"},
        {"HSCAN SSCAN ZSCAN", "key cursor [MATCH pattern] [COUNT count]"},
        {"SELECT", "number"},
        {"HEXISTS HGET HSTRLEN", "key field"},
        {"HDEL HMGET", "key field [field …]"},
        {"HMSET HSET", "key field value [field value …]"},
        {"HSETNX", "key field value"},
        {"HINCRBY HINCRBYFLOAT", "key field amount"},
        {"LPUSH LPUSHX PFADD RPUSH RPUSHX", "key element [element …]"},
        {"HRANDFIELD LPOP RPOP SPOP SRANDMEMBER ZPOPMAX ZPOPMIN ZRANDMEMBER", "key [count]"},
        {"LINDEX", "key index"},
        {"LSET", "key index element"},
        {"LREM", "key count element"},
        {"LINSERT", "key BEFORE | AFTER pivot element"},
        {"LPOS", "key element [RANK rank] [COUNT count] [MAXLEN length]"},
        {"LMOVE", "source destination LEFT | RIGHT LEFT | RIGHT"},
        {"BLPOP BRPOP BZPOPMAX BZPOPMIN", "key [key …] seconds"},
        {"SADD SMISMEMBER SREM ZMSCORE ZREM", "key member [member …]"},
        {"SISMEMBER ZRANK ZREVRANK ZSCORE", "key member"},
        {"SMOVE", "source destination member"},
        {"SDIFFSTORE SINTERSTORE SUNIONSTORE PFMERGE", "destination key [key …]"},
        {"ZADD", "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member …]"},
        {"ZINCRBY", "key amount member"},
        {"ZCOUNT ZLEXCOUNT ZREMRANGEBYLEX ZREMRANGEBYSCORE", "key min max"},
        {"ZREMRANGEBYRANK", "key start stop"},
        {"ZRANGE", "key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]"},
        {"ZREVRANGE", "key start stop [WITHSCORES]"},
        {"ZRANGEBYSCORE", "key min max [WITHSCORES] [LIMIT offset count]"},
        {"ZREVRANGEBYSCORE", "key max min [WITHSCORES] [LIMIT offset count]"},
        {"ZINTERSTORE ZUNIONSTORE",
         "destination number-of-keys key [key …] [WEIGHTS weight …] [AGGREGATE SUM | MIN | MAX]"},
        {"XADD", "key [NOMKSTREAM] [MAXLEN | MINID limit] * | id field value [field value …]"},
        {"XRANGE", "key start end [COUNT count]"},
        {"XREVRANGE", "key end start [COUNT count]"},
        {"XDEL", "key id [id …]"},
        {"XTRIM", "key MAXLEN | MINID limit"},
        {"XREAD", "[COUNT count] STREAMS key [key …] id [id …]"},
        {"XREADGROUP", "GROUP group consumer [COUNT count] [NOACK] STREAMS key [key …] id [id …]"},
        {"XACK", "key group id [id …]"},
        {"XPENDING", "key group [[IDLE ms] start end count [consumer]]"},
        {"XCLAIM", "key group consumer idle-ms id [id …]"},
        {"XAUTOCLAIM", "key group consumer idle-ms start [COUNT count]"},
        {"XGROUP", "CREATE | SETID | DESTROY | CREATECONSUMER | DELCONSUMER key group …"},
        {"XINFO", "STREAM key | GROUPS key | CONSUMERS key group"},
        {"GETBIT", "key offset"},
        {"SETBIT", "key offset 0 | 1"},
        {"BITCOUNT", "key [start end [BYTE | BIT]]"},
        {"EVAL", "script number-of-keys [key …] [argument …]"},
        {"EVALSHA", "sha1 number-of-keys [key …] [argument …]"},
        {"PUBLISH", "channel message"},
        {"PUBSUB", "CHANNELS [pattern] | NUMSUB [channel …] | NUMPAT"},
        {"SLOWLOG", "GET [count] | LEN | RESET"},
        {"MEMORY", "USAGE key"},
        {"INFO", "[section …]"},
    };
    const QByteArray name = command.toUpper();
    for (const auto &[names, arguments] : kSyntaxes) {
        if (QByteArray(names).split(' ').contains(name))
            return QString::fromUtf8(name + ' ' + arguments);
    }
    return {};
}

} // namespace dynakv::admin
