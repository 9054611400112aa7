#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests the Python, JavaScript and Go clients with the dynakvd and dynakv of the PATH. The tests mostly
# wait, so all clients run at the same time. `.ci/run clients` builds the programs and calls this.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly out=$PWD/build/clients

cmake/install-dependencies.sh test clients
mkdir -p "$out"
(cd clients/go && go vet .)
(cd tests/clients/drivers && go build -buildvcs=false -o "$out/driver")

readonly clients=(Python JavaScript JavaScriptWithFetch Go)
declare -A running=()
for client in "${clients[@]}"; do
    timeout 900 python3 tests/clients/tst_clients.py "$client" >"$out/$client.log" 2>&1 &
    running[$client]=$!
done
failed=0
for client in "${clients[@]}"; do
    if wait "${running[$client]}"; then
        echo "$client: $(grep '^Ran ' "$out/$client.log")"
    else
        cat "$out/$client.log"
        echo "$client: FAILED"
        failed=1
    fi
done
exit "$failed"
