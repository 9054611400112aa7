<?php
// SPDX-License-Identifier: GPL-3.0-or-later
// Takes the locks of Symfony through two nodes. Each lock is a sorted set, which scripts change.

require 'Symfony/Component/Lock/autoload.php';

use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\LockInterface;
use Symfony\Component\Lock\Store\RedisStore;

function lockAt(string $url): LockInterface
{
    $parts = parse_url($url);
    $redis = new Redis();
    if ($parts['scheme'] === 'rediss') {
        $context = ['stream' => ['cafile' => getenv('REDIS_CA')]];
        $redis->connect("tls://$parts[host]", $parts['port'], 120, null, 0, 0, $context);
        $redis->auth($parts['pass']);
    } else {
        $redis->connect($parts['host'], $parts['port']);
    }
    return (new LockFactory(new RedisStore($redis)))->createLock('report', 3600, false);
}

function check(bool $condition, string $what): void
{
    if (!$condition) {
        throw new Exception("expected that $what");
    }
}

[$first, $second] = array_map('lockAt', array_slice($argv, 1));
check($first->acquireRead() && $second->acquireRead(), 'two readers share the lock');
check(!$first->acquire(), 'a reader cannot become a writer beside another reader');
$second->release();
check($first->acquire(), 'the only reader can become a writer');
$first->refresh(7200);
check(!$second->acquire() && !$second->acquireRead(), 'a writer excludes all others');
$first->release();
check($second->acquire() && !$first->isAcquired(), 'a released lock is free');
$second->release();
