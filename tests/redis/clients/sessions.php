<?php
// SPDX-License-Identifier: GPL-3.0-or-later
// Two processes count visits in one PHP session, each through its own node. The session lock keeps them apart.

function openSession(string $url): void
{
    $parts = parse_url($url);
    $path = "tcp://$parts[host]:$parts[port]";
    if ($parts['scheme'] === 'rediss') {
        $path = "tls://$parts[host]:$parts[port]?auth=$parts[pass]";
    }
    ini_set('session.save_handler', 'redis');
    ini_set('redis.session.locking_enabled', '1');
    ini_set('redis.session.lock_retries', '-1');
    ini_set('redis.session.lock_expire', '3600');
    session_id('visitor');
    session_start(['save_path' => $path, 'use_cookies' => false, 'cache_limiter' => '']);
}

function check(bool $condition, string $what): void
{
    if (!$condition) {
        throw new Exception("expected that $what");
    }
}

set_error_handler(fn ($level, $message) => throw new Exception($message));

if ($argv[1] === 'visit') {
    for ($visit = 0; $visit < 25; ++$visit) {
        openSession($argv[2]);
        $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
        session_write_close();
    }
    exit;
}

// This version of the session handler has no option for a certificate, so OpenSSL gets it from the environment.
putenv('SSL_CERT_FILE=' . getenv('REDIS_CA'));
$visitors = array_map(fn ($url) => proc_open([PHP_BINARY, __FILE__, 'visit', $url], [], $pipes), array_slice($argv, 1));
check(array_map('proc_close', $visitors) === [0, 0], 'both visitors succeed');
openSession($argv[1]);
check($_SESSION['visits'] === 50, 'the session has all visits');
session_destroy();
openSession($argv[2]);
check($_SESSION === [], 'the session is destroyed');
session_write_close();
