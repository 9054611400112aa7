<?php
// SPDX-License-Identifier: GPL-3.0-or-later
// Counts with Predis in Sentinel mode, with a new client for each request as in PHP-FPM. See ../failover.py.

error_reporting(E_ALL & ~E_DEPRECATED);
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

$setup = json_decode($argv[1], true);
$sentinels = array_map(fn ($host) => "tcp://$host:{$setup['port']}?timeout=1", $setup['hosts']);
$options = ['replication' => 'sentinel', 'service' => $setup['service'], 'parameters' => ['read_write_timeout' => 5]];
while (true) {
    try {
        (new Predis\Client($sentinels, $options))->incr($setup['key']);
        echo "ok\n";
    } catch (Predis\PredisException $error) {
        echo $error->getMessage(), "\n";
    }
    usleep(50000);
}
