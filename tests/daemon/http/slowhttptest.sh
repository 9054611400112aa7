#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Attacks a real node with slow clients. slowhttptest opens 500 connections that send their head or body
# slowly, ask for overlapping ranges, or read slowly. At the same time, other clients read a key. The test
# passes if the node was always available, answered the other clients quickly and disconnected the slow
# ones. Needs slowhttptest and curl. Takes about two minutes and uses only the loopback.
#
#   tests/daemon/http/slowhttptest.sh [BUILD_DIR [PART...]]      build/release head body range read
#
# DYNAKV_SLOWHTTP_PORT    port of the node (17700)
# DYNAKV_SLOWHTTP_P99_MS  highest allowed p99 latency of the other clients (500)
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
build=${1:-build/release}
shift $(($# < 1 ? $# : 1))
parts=("$@")
(($# > 0)) || parts=(head body range read)
for tool in slowhttptest curl; do
    command -v "$tool" >/dev/null || {
        echo "$tool is not installed" >&2
        exit 2
    }
done
dynakvd=$PWD/$build/daemon/dynakvd
[[ -x "$dynakvd" ]] || {
    echo "$build/daemon/dynakvd does not exist: build it first" >&2
    exit 2
}
node=http://127.0.0.1:${DYNAKV_SLOWHTTP_PORT:-17700}
p99_max_ms=${DYNAKV_SLOWHTTP_P99_MS:-500}
connections=500
work=$(mktemp -d "${TMPDIR:-/var/tmp}/dynakv-slowhttp.XXXXXX")
daemon=
readers=
stop_all() {
    local pid
    for pid in $readers $daemon; do
        kill "$pid" 2>/dev/null || true
        wait "$pid" 2>/dev/null || true
    done
    rm -rf "$work"
}
trap stop_all EXIT
ulimit -n "$(ulimit -Hn)"

passed=0
failed=0
check() { # DESCRIPTION COMMAND...
    local description=$1
    shift
    if "$@"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $description"
    fi
}

counter() { # SERIES
    curl -sf "$node/metrics" | awk -v series="dynakv_$1" '$1 == series { print $2 }'
}

# Prints how many clients timed out in these phases.
ended() { # PHASE...
    local phase sum=0
    for phase; do sum=$((sum + $(counter "http_timeouts_total{phase=\"$phase\"}"))); done
    echo "$sum"
}

start_node() {
    "$dynakvd" "${node#http://}" --data-dir "$work/data" --log-level warning >"$work/log" 2>&1 &
    daemon=$!
    for _ in {1..100}; do
        if curl -sf -o /dev/null "$node/readyz"; then
            # A small value for the other clients, and one that does not fit into the socket buffers.
            curl -sf -o /dev/null -X PUT -d '{"value":1}' "$node/key/small"
            head -c 900000 /dev/zero | tr '\0' x |
                curl -sf -o /dev/null -X PUT -H 'Content-Type: application/octet-stream' \
                    --data-binary @- "$node/key/large"
            return
        fi
        sleep 0.1
    done
    cat "$work/log" >&2
    exit 1
}

# Reads the key again and again, each time on a new connection. Prints the status and the seconds.
read_on() {
    while :; do
        curl -s -o /dev/null -w '%{http_code} %{time_total}\n' --max-time 5 "$node/key/small" || true
        sleep 0.02
    done
}

# Reads one number per line. Prints their count, the 99th percentile and the maximum.
percentiles() {
    sort -n | awk '{ all[NR] = $1 }
        END { if (NR) printf "%d %.1f %.1f\n", NR, all[int((NR * 99 + 99) / 100)], all[NR] }'
}

# Succeeds if slowhttptest could reach the service in every second.
always_available() { # CSV
    awk -F, 'NR > 1 { seconds++; if ($5 == 0) dark++ } END { exit !(seconds > 0 && !dark) }' "$1"
}
# Prints the highest number of connections at the same time.
most_connected() { # CSV
    awk -F, 'NR > 1 && $4 > most { most = $4 } END { print most + 0 }' "$1"
}

attack() { # PART
    local part=$1 before after gone count=0 p99=0 max=0 most text
    local -a phases=() options=(-c "$connections" -r 250 -p 3 -g -o "$work/$part")
    case "$part" in
    head)
        phases=(head)
        options+=(-H -i 2 -x 8 -l 30 -u "$node/key/small")
        ;;
    body)
        phases=(body)
        options+=(-B -i 2 -x 8 -s 8192 -t PUT -f application/json -l 30 -u "$node/key/slow")
        ;;
    range) options+=(-R -t GET -a 5 -b 3000 -l 30 -u "$node/key/small") ;;
    read)
        # The node cuts some clients because they do not read in time, and others because their unsent
        # answers use too much memory.
        phases=(write unsent)
        options+=(-X -k 6 -r 100 -n 1 -z 64 -w 512 -y 1024 -l 110 -u "$node/key/large?raw")
        ;;
    *)
        echo "unknown part '$part'" >&2
        exit 2
        ;;
    esac
    before=$(ended "${phases[@]}")
    : >"$work/times"
    read_on >"$work/times" &
    readers=$!
    check "$part: slowhttptest ran" timeout 180 slowhttptest "${options[@]}" >"$work/$part.out" 2>&1
    kill "$readers" 2>/dev/null || true
    wait "$readers" 2>/dev/null || true
    readers=

    # Remove the terminal colours from the report.
    text=$(sed 's/\x1b\[[0-9;]*[A-Za-z]//g' "$work/$part.out")
    most=$(most_connected "$work/$part.csv")
    check "$part: the service was always available" always_available "$work/$part.csv"
    check "$part: no slow connection was left open" \
        grep -q 'Exit status: *No open connections left' <<<"$text"
    # shellcheck disable=SC2016
    check "$part: the other clients got all their answers" \
        awk '$1 != 200 { bad++ } END { exit !(NR > 20 && !bad) }' "$work/times"
    read -r count p99 max < <(awk '{ print $2 * 1000 }' "$work/times" | percentiles)
    check "$part: the p99 latency of the other clients is at most $p99_max_ms ms, not $p99" \
        awk -v p99="$p99" -v limit="$p99_max_ms" 'BEGIN { exit !(p99 <= limit) }'
    gone=0
    if ((${#phases[@]} > 0)); then
        after=$(ended "${phases[@]}")
        gone=$((after - before))
        check "$part: there were $connections connections at the same time, not $most" \
            test "$most" -eq "$connections"
        check "$part: the node disconnected all of them, not $gone" \
            test "$gone" -eq "$connections"
    fi
    printf '%-6s %s connected at most, %s ended by the node; %s other reads, p99 %s ms, longest %s ms\n' \
        "$part" "$most" "$gone" "$count" "$p99" "$max"
}

start_node
for part in "${parts[@]}"; do
    attack "$part"
done
check "only the connection of this request is left" \
    test "$(counter http_connections)" -eq 1
check "the incomplete requests have written nothing" \
    test "$(curl -s -o /dev/null -w '%{http_code}' "$node/key/slow")" = 404
echo "$passed passed, $failed failed"
((failed == 0))
