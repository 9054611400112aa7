#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Lets many `dynakv lock` processes compete for one lock on three nodes. Each holds it for 0.25 seconds and
# then waits for it again. Fails if two commands overlap or a fencing token does not grow. Prints the time
# from the end of one command to the start of the next. Before that, lock_clients.py measures the nodes
# without the cost of so many processes. Needs curl and Python. The disk is that of TMPDIR.
#
#   tests/bench/lock.sh [BUILD_DIR [CLIENTS [HANDOVERS]]]      build/release 100 200
#
# DYNAKV_BENCH_PORT     first of three ports (17900)
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/../.."
build=$(realpath "${1:-build/release}")
clients=${2:-100}
handovers=${3:-200}
base=${DYNAKV_BENCH_PORT:-17900}
nodes=("127.0.0.1:$base" "127.0.0.1:$((base + 1))" "127.0.0.1:$((base + 2))")
light=$PWD/tests/bench/lock_clients.py
dynakv=$build/clients/cli/dynakv
work=$(mktemp -d "${TMPDIR:-/var/tmp}/dynakv-bench.XXXXXX")
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"
touch holders notes

# compete NODE
compete() {
    trap 'kill -9 $! 2>/dev/null; exit' TERM
    while true; do
        # shellcheck disable=SC2016  # The command expands them.
        "$dynakv" lock bench --node "$1" -- bash -c 'echo "start $DYNAKV_FENCING_TOKEN $EPOCHREALTIME"
            sleep 0.25; echo "end $DYNAKV_FENCING_TOKEN $EPOCHREALTIME"' >>holders 2>>notes &
        wait $! || touch failed
        sleep 0.1
    done
}
# await COUNT TEXT FILE: waits until so many lines of the file have the text.
await() {
    local deadline=$((SECONDS + 60 + $1))
    while (($(grep -c "$2" "$3") < $1)); do
        if [[ -e failed ]] || ((SECONDS > deadline)); then
            echo "a client failed, or the lock does not change hands" >&2
            sort -u notes log >&2
            exit 1
        fi
        sleep 1
    done
}

for node in "${nodes[@]}"; do
    "$build/daemon/dynakvd" "$node" "${nodes[@]}" --log-level warning 2>>log &
    pids+=($!)
done
for node in "${nodes[@]}"; do
    curl -sf -o /dev/null --retry 30 --retry-delay 1 --retry-all-errors "http://$node/readyz"
done
"$light" "$clients" "$handovers" "${nodes[@]}"
# The lock is taken until all clients wait for it.
"$dynakv" put bench taken --new --node "${nodes[0]}" >/dev/null
for ((i = 0; i < clients; ++i)); do
    compete "${nodes[i % 3]}" &
    pids+=($!)
done
await "$clients" 'waiting for the lock' notes
"$dynakv" delete bench --write-replicas quorum --node "${nodes[0]}" >/dev/null
await $((handovers + 1)) start holders

head -n $((2 * handovers + 1)) holders | awk '
    NR % 2 == 1 && $1 == "start" && $2 > token { token = $2; if (NR > 1) print ($3 - end) * 1000; next }
    NR % 2 == 0 && $1 == "end" && $2 == token { end = $3; next }
    { print "two holders: " token " and " $2 >"/dev/stderr"; exit 1 }' >gaps
sort -g gaps | awk -v clients="$clients" '{ ms[NR] = $1 } END {
    printf "%d clients, %d handovers, never two holders: p50 %.1f ms, p99 %.1f ms, at most %.1f ms\n",
           clients, NR, ms[int((NR + 1) / 2)], ms[int((NR * 99 + 99) / 100)], ms[NR] }'
