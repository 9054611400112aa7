// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/commands.h"

/// The handlers in the table of commands, by their files. Each does what Redis 7 does, unless
/// docs/redis.md says otherwise.
namespace dynakv::redis::handlers {

// value_commands.cpp
KeyHandler get, set, setex, psetex, setnx, getset, getdel, getex, mget, mset, msetnx, del, exists,
    type, strlen, append, getrange, setrange;
// move_commands.cpp
KeyHandler rename, renamenx, copy, smove, lmove, rpoplpush;
// combining_commands.cpp. Each also has the forms with STORE and CARD.
KeyHandler sunion, sinter, sdiff, zunion, zinter, zdiff;
// counter_commands.cpp
KeyHandler incr, decr, incrby, decrby, incrbyfloat;
// hash_commands.cpp
KeyHandler hset, hsetnx, hmset, hget, hmget, hgetall, hdel, hexists, hlen, hkeys, hvals, hstrlen,
    hincrby, hincrbyfloat, hrandfield, hscan;
// set_commands.cpp
KeyHandler sadd, srem, smembers, sismember, smismember, scard, spop, srandmember, sscan;
// sorted_set_commands.cpp
KeyHandler zadd, zincrby, zrem, zscore, zmscore, zcard, zcount, zrank, zrevrank, zrange, zrevrange,
    zrangebyscore, zrevrangebyscore, zremrangebyscore, zremrangebyrank, zpopmin, zpopmax, zscan,
    zrangebylex, zrevrangebylex, zlexcount, zremrangebylex, zrandmember;
// list_commands.cpp
KeyHandler lpush, rpush, lpop, rpop, llen, lrange, lindex, lset, lrem, ltrim, lpushx, rpushx,
    linsert, lpos;
// sort_command.cpp
KeyHandler sort;
// several_keys.cpp
SessionHandler readSeveral;
// expiry_commands.cpp
KeyHandler expire, pexpire, expireat, pexpireat, ttl, pttl, expiretime, pexpiretime, persist;
// connection_commands.cpp
KeyHandler ping, echo, time;
SessionHandler hello, auth, select, client, info, command, quit, reset;
// config_command.cpp
SessionHandler config;
// sentinel_commands.cpp
SessionHandler sentinel, role;
// subscribe_commands.cpp
KeyHandler publishLater;
SessionHandler publish, pubsub, subscribe, psubscribe, unsubscribe, punsubscribe;
// database_commands.cpp
SessionHandler scan, keys, dbsize, flushdb, flushall;
// transaction_commands.cpp
KeyHandler queuedUnwatch;
SessionHandler multi, exec, discard, watch, unwatch;
// script_commands.cpp
KeyHandler eval, missingScript;
SessionHandler prepareEval, prepareEvalsha, script;

} // namespace dynakv::redis::handlers
