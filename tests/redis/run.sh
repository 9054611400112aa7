#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests the Redis protocol with the dynakvd and dynakv of the PATH. Installs the clients for Node.js in
# build/ from the configured npm registry. `.ci/run redis` builds the programs and calls this.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly out=$PWD/build/redis
dynakvd=$(command -v dynakvd)

cmake/install-dependencies.sh test redis node
mkdir -p "$out"
cp tests/redis/clients/package.json tests/redis/clients/package-lock.json "$out/"
(cd "$out" && npm ci --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error)

failed=0
check() { # COMMAND...
    echo "== $*"
    timeout 900 "$@" || failed=1
}
check tests/redis/differential.py "$dynakvd"
check tests/redis/differential.py "$dynakvd" --nodes 4 --commands 60000
check tests/redis/differential.py "$dynakvd" --page-bytes 64
check tests/redis/differential.py "$dynakvd" --page-bytes 64 --nodes 5 --commands 60000
check python3 tests/redis/clients/tst_redis_clients.py
check python3 tests/redis/tst_channels.py
check python3 tests/redis/tst_import.py
check python3 tests/redis/tst_queue_recipes.py
check tests/redis/faults.py "$dynakvd" --seconds 30
check tests/redis/queue_faults.py "$dynakvd" --seconds 30
check tests/redis/queue_faults.py "$dynakvd" --seconds 30 --bullmq --backlog 5000
check tests/redis/transfers.py "$dynakvd" --seconds 30
check tests/redis/failover.py "$dynakvd"
check tests/redis/failover.py "$dynakvd" --protected
exit "$failed"
