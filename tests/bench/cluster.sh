#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Measures a cluster of three nodes on one machine:
#   visible   time until a write is visible on all nodes, without and with 10,000 other writes per second
#   join      time until a new node has copied a million values while the others serve clients
#   repair    latency of a member's clients while another member returns and is repaired
#   handover  latency of a member's clients while a new node copies all values
# The first member and its clients have one CPU core and the disk for themselves. The other members share
# a second core and keep their files in memory. Needs curl and wrk; takes about seven minutes. The disk is
# that of TMPDIR.
#
#   tests/bench/cluster.sh [BUILD_DIR [PART...]]      build/release visible join repair handover
#
# DYNAKV_BENCH_PORT           first port (17700)
# DYNAKV_BENCH_KEYS           number of values (1000000)
# DYNAKV_BENCH_ROUNDS         how often repair and handover are measured (7)
# DYNAKV_BENCH_SECRET=1       use a cluster secret
# DYNAKV_BENCH_ALL_ON_DISK=1  keep the files of the other members on the disk too
set -euo pipefail
cd "$(dirname "$0")/../.."
build=${1:-build/release}
shift $(($# > 0 ? 1 : 0))
parts=("${@:-visible}")
(($# > 0)) || parts=(visible join repair handover)
for program in curl wrk taskset; do
    command -v "$program" >/dev/null || { echo "cluster.sh: $program is not installed" >&2 && exit 1; }
done
cmake --build "$build" -j2 --target dynakvd dynakv bench_replication >/dev/null
bench=$PWD/$build/tests/bench/bench_replication
dynakvd=$PWD/$build/daemon/dynakvd
lua=$PWD/tests/bench/http.lua
base=${DYNAKV_BENCH_PORT:-17700}
keys=${DYNAKV_BENCH_KEYS:-1000000}
rounds=${DYNAKV_BENCH_ROUNDS:-7}
work=$(mktemp -d "${TMPDIR:-/var/tmp}/dynakv-bench.XXXXXX")
memory=$work
[[ "${DYNAKV_BENCH_ALL_ON_DISK:-0}" != 1 && -d /dev/shm && -w /dev/shm ]] && memory=$(mktemp -d /dev/shm/dynakv-bench.XXXXXX)
pids=()
declare -A node_pids
stop_all() {
    local pid
    for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
    for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
    pids=()
    rm -rf "$work"/data-* "$memory"/data-*
}
trap 'stop_all; rm -rf "$work" "$memory"' EXIT
secret=()
if [[ "${DYNAKV_BENCH_SECRET:-0}" == 1 ]]; then
    echo "dks1_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh9jDc0p" >"$work/secret"
    chmod 600 "$work/secret"
    secret=(--cluster-secret-file "$work/secret")
fi

# In a real cluster, each node has its own machine. So the measured member and its clients get one CPU core,
# and the other nodes and this script share another one.
first=()
others=()
if (($(nproc) >= 2)); then
    read -r processor another _ <<<"$(taskset -pc $$ | sed 's/.*: //' | tr , '\n' | awk -F- '{ for (i = $1; i <= ($2 == "" ? $1 : $2); ++i) printf "%d ", i }')"
    first=(taskset -c "$processor")
    others=(taskset -c "$another")
    taskset -pc "$another" $$ >/dev/null
fi

# directory NUMBER: prints the data directory of a node. Only the first node uses the disk.
directory() {
    if (($1 == 0)); then echo "$work/data-0"; else echo "$memory/data-$1"; fi
}

# launch NUMBER JOIN...: starts a node in the background.
launch() {
    local number=$1 port=$((base + $1)) processor=("${others[@]}")
    ((number > 0)) || processor=("${first[@]}")
    shift
    "${processor[@]}" "$dynakvd" "127.0.0.1:$port" "$@" --data-dir "$(directory "$number")" --cluster-port "$((port + 100))" \
        --log-level warning "${secret[@]}" >>"$work/log" 2>&1 &
    pids+=($!)
    node_pids[$number]=$!
}
# answers NUMBER: waits until a node has loaded its file and answers.
answers() {
    local i
    for ((i = 0; i < 600; ++i)); do
        [[ $(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$((base + $1))/readyz") == 000 ]] || return 0
        sleep 0.02
    done
}
# ready NUMBER SECONDS: waits until a node is ready.
ready() {
    local i
    for ((i = 0; i < $2 * 20; ++i)); do
        if curl -sf -o /dev/null "http://127.0.0.1:$((base + $1))/readyz"; then return; fi
        sleep 0.05
    done
    echo "node $1 is not ready" >&2
    tail -5 "$work/log" >&2
    exit 1
}
now() { date +%s.%N; }

visible() {
    echo "== time from sending a write until it is visible on all three nodes"
    launch 0
    ready 0 10
    launch 1 "127.0.0.1:$base/$((base + 100))"
    launch 2 "127.0.0.1:$base/$((base + 100))"
    ready 1 20
    ready 2 20
    echo "  alone: $("$bench" visible 1000 "$base" $((base + 1)) $((base + 2)))"
    # 64 connections, each with a pause of 3 ms after each answer.
    "${first[@]}" wrk -t1 -c64 -d12s -s "$lua" "http://127.0.0.1:$base" -- paced-put 3 >"$work/wrk" &
    local load=$!
    pids+=("$load")
    sleep 1
    echo "  with other writes to the same node: $("$bench" visible 1000 "$base" $((base + 1)) $((base + 2)))"
    wait "$load"
    sed -n 's/^#\([0-9.]*\) .*/  other writes: \1 per second/p' "$work/wrk"
    stop_all
}
join() {
    echo "== a new node copies $keys values of 100 bytes while the others serve clients"
    launch 0
    ready 0 10
    "$bench" fill "$base" "$keys"
    "${first[@]}" wrk -t1 -c8 -d120s -s "$lua" "http://127.0.0.1:$base/key/fill-000000000001" -- paced 3 >"$work/wrk" &
    local load=$! start
    pids+=("$load")
    sleep 1
    start=$(now)
    launch 1 "127.0.0.1:$base/$((base + 100))"
    ready 1 110
    awk -v start="$start" -v end="$(now)" 'BEGIN { printf "  ready after %.1f s\n", end - start }'
    kill "$load" 2>/dev/null || true
    curl -sf "http://127.0.0.1:$((base + 1))/v1/cluster" |
        grep -o '"keys":[0-9]*' | sort -u | sed 's/^/  /'
    stop_all
}

# latency SECONDS: prints `GET_P99 PUT_P99` of the first node in ms, with 16 connections each and a pause
# of 3 ms after each answer.
latency() {
    "${first[@]}" wrk -t1 -c16 "-d$1" -s "$lua" "http://127.0.0.1:$base/key/fill-000000000001" -- paced 3 >"$work/get" &
    local get=$!
    "${first[@]}" wrk -t1 -c16 "-d$1" -s "$lua" "http://127.0.0.1:$base" -- paced-put 3 >"$work/put"
    wait "$get"
    awk '/^#/ { printf "%s ", $3 } END { print "" }' "$work/get" "$work/put"
}
# Prints a summary of $work/rounds, which has GET and PUT latencies before, during and after the background
# work. The effect of that work is the ratio of `during` to `after`. `before` cannot be compared, because
# there was one member less, and so fewer pushes.
print_rounds() {
    local name column
    for name in GET PUT; do
        column=1
        [[ $name == GET ]] || column=2
        awk -v c="$column" '{ print $(c + 2) / $(c + 4), $c, $(c + 2), $(c + 4) }' "$work/rounds" | sort -n | awk -v name="$name" '
            { ratio[NR] = $1; before[NR] = $2; during[NR] = $3; after[NR] = $4 }
            END { m = int((NR + 1) / 2)
                  printf "  p99 of %s: %.2f ms before, %.2f during, %.2f after, during to after %.2f (%.2f to %.2f, %d rounds)\n",
                         name, before[m], during[m], after[m], ratio[m], ratio[1], ratio[NR], NR }'
    done
}
three() {
    launch 0
    ready 0 10
    launch 1 "127.0.0.1:$base/$((base + 100))"
    launch 2 "127.0.0.1:$base/$((base + 100))"
    ready 1 20
    ready 2 20
}
repair() {
    local i before during start
    echo "== latency of a member's clients while another member returns and gets 600,000 missed writes"
    three
    : >"$work/rounds"
    for ((i = 0; i < rounds; ++i)); do
        kill -9 "${node_pids[2]}"
        wait "${node_pids[2]}" 2>/dev/null || true
        "$bench" fill "$base" 600000
        before=$(latency 2s)
        start=$(now)
        launch 2 "127.0.0.1:$base/$((base + 100))"
        answers 2
        (ready 2 60 && echo "$(now) $start" >>"$work/took") &
        local waiter=$!
        during=$(latency 2s)
        wait "$waiter"
        echo "$before $during $(latency 2s)" >>"$work/rounds"
    done
    print_rounds
    awk '{ print $1 - $2 }' "$work/took" | sort -n | awk '{ t[NR] = $1 } END { printf "  ready %.1f s after its start\n", t[int((NR + 1) / 2)] }'
    rm "$work/took"
    stop_all
}
handover() {
    local i before during
    echo "== latency of a member's clients while a new node copies $keys values"
    launch 0
    ready 0 10
    "$bench" fill "$base" "$keys"
    : >"$work/rounds"
    for ((i = 0; i < rounds; ++i)); do
        before=$(latency 2s)
        launch 1 "127.0.0.1:$base/$((base + 100))"
        during=$(latency 2s)
        ready 1 110
        echo "$before $during $(latency 2s)" >>"$work/rounds"
        "${bench%/tests/*}/clients/cli/dynakv" leave --yes "127.0.0.1:$((base + 1))" >/dev/null
        kill "${node_pids[1]}"
        wait "${node_pids[1]}" || true
        rm -rf "$(directory 1)"
    done
    print_rounds
    stop_all
}

for part in "${parts[@]}"; do
    case $part in
    visible | join | repair | handover) "$part" ;;
    *) echo "unknown part: $part" >&2; exit 2 ;;
    esac
done
