#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# Compares the REST API with plain HTTP servers on this machine. Prints the median ratio of interleaved runs
# and the spread. All servers have one HTTP thread and share one CPU core, and wrk has another core. Only for
# the batches, all programs may use all cores.
#
# Needs two cores and nginx (nginx-light), wrk and curl. Takes about five minutes.
#
#   tests/bench/http.sh [PAIRS [BUILD_DIR [PART...]]]  7 build/release get tls unauthenticated replicas
#                                                      batch crowd flood
#
# DYNAKV_BENCH_PORT     first of ten ports (17600)
# DYNAKV_BENCH_SECONDS  duration of a run (2)
set -euo pipefail

cd "$(dirname "$0")/../.."
pairs=${1:-7}
build=${2:-build/release}
shift $(($# < 2 ? $# : 2))
parts=("${@:-get}")
(($# > 0)) || parts=(get tls unauthenticated replicas batch crowd flood)
export PATH=$PATH:/usr/sbin
for tool in nginx wrk curl taskset; do
    command -v "$tool" >/dev/null || { echo "$tool is not installed" >&2; exit 1; }
done
cmake --build "$build" -j2 --target dynakvd dynakv bench_answer bench_crowd >/dev/null
bench=$PWD/$build/tests/bench
dynakvd=$PWD/$build/daemon/dynakvd
dynakv=$PWD/$build/clients/cli/dynakv
lua=$PWD/tests/bench/http.lua
base=${DYNAKV_BENCH_PORT:-17600}
seconds=${DYNAKV_BENCH_SECONDS:-2}
value=$(printf 'v%.0s' $(seq 100))
work=$(mktemp -d "${TMPDIR:-/var/tmp}/dynakv-bench.XXXXXX")
pids=()
stop_all() {
    local pid
    for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
    for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
    pids=()
}
trap 'stop_all; rm -rf "$work"' EXIT
cd "$work"
mkdir results
ulimit -n "$(ulimit -Hn)"

# start CORES COMMAND...: starts a program in the background.
start() {
    local cores=$1
    shift
    taskset -c "$cores" "$@" >>"$work/servers.log" 2>&1 &
    pids+=($!)
}
# answers CURL_ARGUMENT...: waits until the request succeeds.
answers() {
    for _ in $(seq 100); do
        if curl -sf -o /dev/null "$@"; then return; fi
        sleep 0.1
    done
    echo "no answer: $*" >&2
    tail -5 "$work/servers.log" >&2
    exit 1
}
# start_dynakv CORES PORT OPTION...
start_dynakv() {
    local cores=$1 port=$2
    shift 2
    start "$cores" "$dynakvd" "127.0.0.1:$port" --data-dir "$work/data-$port" --log-level warning "$@"
    answers "http://127.0.0.1:$port/readyz"
    answers -X PUT -d "{\"value\":\"$value\"}" "http://127.0.0.1:$port/key/bench"
}
start_nginx() {
    mkdir -p www/key nginx
    printf '{"value":"%s"}' "$value" >www/key/bench
    cat >nginx.conf <<CONF
daemon off; worker_processes 1; user $(id -un) $(id -gn); pid $work/nginx/pid; error_log /dev/null;
events { worker_connections 1024; }
http {
    access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000000;
    client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d;
    scgi_temp_path e; default_type application/json;
    server { listen 127.0.0.1:$1 ${2:-}; root $work/www; ${3:-} }
}
CONF
    start 0 nginx -p "$work/nginx/" -c "$work/nginx.conf"
    answers -k "http${2:+s}://127.0.0.1:$1/key/bench"
}
start_answer() {
    start 0 "$bench/bench_answer" "$1" "$2" "{\"value\":\"$value\"}"
    answers "http://127.0.0.1:$2/key/bench"
}

# run NAME CONNECTIONS URL SCRIPT_ARGUMENT...: measures once and adds a line to results/NAME.
run() {
    local name=$1 connections=$2 url=$3 line
    shift 3
    line=$(taskset -c "$client_cores" wrk -t1 -c"$connections" -d"${seconds}s" -s "$lua" "$url" -- "$@" |
        sed -n 's/^#//p')
    case $line in
    *' 0') echo "$line" >>"results/$name" ;;
    *) echo "$name: requests failed: $line" >&2; exit 1 ;;
    esac
}
# spread FORMAT: reads one number per line and prints the median, minimum and maximum.
spread() {
    sort -g | awk -v format="$1" '{ all[NR] = $1 } END {
        printf format " (" format " to " format ")", all[int((NR + 1) / 2)], all[1], all[NR] }'
}
# print_results NAME...
print_results() {
    local name
    for name; do
        awk '{ print $1 }' "results/$name" | spread '%.0f' | sed "s|^|  $name: |; s|\$| requests/s|"
        for column in 2:p50 3:p99 4:p99.9; do
            awk -v c="${column%:*}" '{ print $c }' "results/$name" | spread '%.2f' |
                sed "s|^|, ${column#*:} |; s|\$| ms|"
        done
        echo
    done
}
# ratio COLUMN OURS PEER
ratio() {
    printf '  %s to %s: ' "$2" "$3"
    paste "results/$2" "results/$3" | awk -v c="$1" '{ print $c / $(c + 5) }' | spread '%.2f'
    echo
}

get() {
    echo "== GET, 32 connections, a value of 100 bytes"
    start_dynakv 0 "$base" --http-threads 1
    start_answer plain $((base + 1))
    start_answer epoll $((base + 2))
    start_nginx $((base + 3))
    for _ in $(seq "$pairs"); do
        run get-dynakv 32 "http://127.0.0.1:$base/key/bench" get
        run get-plain 32 "http://127.0.0.1:$((base + 1))/key/bench" get
        run get-nginx 32 "http://127.0.0.1:$((base + 3))/key/bench" get
        run get-epoll 32 "http://127.0.0.1:$((base + 2))/key/bench" get
    done
    stop_all
    print_results get-dynakv get-plain get-nginx get-epoll
    for peer in plain nginx epoll; do ratio 1 get-dynakv "get-$peer"; done
}
# start_protected: starts a node with a secret and sets the token for wrk.
start_protected() {
    rm -rf secret token "$work/data-tls"
    "$dynakv" secret secret >/dev/null
    "$dynakv" token token --write-all --access-file secret >/dev/null
    start 0 "$dynakvd" "127.0.0.1:$base" --data-dir "$work/data-tls" --log-level warning --http-threads 1 \
        --cluster-secret-file secret
    answers -k "https://127.0.0.1:$base/readyz"
    answers -k -H @token -X PUT -d "{\"value\":\"$value\"}" "https://127.0.0.1:$base/key/bench"
    export DYNAKV_BENCH_AUTHORIZATION
    DYNAKV_BENCH_AUTHORIZATION=$(sed -n '1s/^[^:]*: //p' token)
}
tls() {
    echo "== GET over TLS 1.3 with certificates of P-256, 32 connections, a value of 100 bytes"
    start_protected
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=bench -keyout key.pem \
        -out cert.pem 2>/dev/null
    start_nginx $((base + 3)) ssl "ssl_protocols TLSv1.3; ssl_certificate $work/cert.pem; ssl_certificate_key $work/key.pem;"
    for _ in $(seq "$pairs"); do
        run tls-dynakv 32 "https://127.0.0.1:$base/key/bench" get
        run tls-nginx 32 "https://127.0.0.1:$((base + 3))/key/bench" get
        DYNAKV_BENCH_CLOSE=1 run new-dynakv 32 "https://127.0.0.1:$base/key/bench" get
        DYNAKV_BENCH_CLOSE=1 run new-nginx 32 "https://127.0.0.1:$((base + 3))/key/bench" get
    done
    unset DYNAKV_BENCH_AUTHORIZATION
    stop_all
    print_results tls-dynakv tls-nginx new-dynakv new-nginx
    ratio 1 tls-dynakv tls-nginx
    echo "  with a new connection for each request:"
    ratio 1 new-dynakv new-nginx
}
unauthenticated() {
    local kind
    echo "== GET, 3,000 a second over TLS, while 32 clients send wrong tokens as fast as they can"
    start_protected
    for _ in $(seq "$pairs"); do
        run alone 4 "https://127.0.0.1:$base/key/bench" paced 1
        for kind in kept new; do
            DYNAKV_BENCH_AUTHORIZATION='Bearer wrong' DYNAKV_BENCH_CLOSE=${kind#kept} nice -n 19 \
                taskset -c "$client_cores" wrk -t1 -c32 -d$((seconds + 2))s -s "$lua" \
                "https://127.0.0.1:$base/key/bench" -- get >wrong &
            sleep 1
            run "beside-$kind" 4 "https://127.0.0.1:$base/key/bench" paced 1
            wait $!
            sed -n 's/^#//p' wrong >>"results/wrong-$kind"
        done
    done
    unset DYNAKV_BENCH_AUTHORIZATION
    stop_all
    print_results alone beside-kept wrong-kept beside-new wrong-new
    echo "  p99, with kept connections and with a new one for each wrong token:"
    ratio 3 beside-kept alone
    ratio 3 beside-new alone
}
replicas() {
    local node
    echo "== three nodes that share one core, 32 connections, values of 100 bytes, on disk before the answer"
    start_dynakv 0 "$base" --http-threads 1
    for node in 1 2; do
        start 0 "$dynakvd" "127.0.0.1:$((base + node))" "127.0.0.1:$base" --http-threads 1 \
            --data-dir "$work/data-$((base + node))" --log-level warning
        answers "http://127.0.0.1:$((base + node))/readyz"
    done
    for _ in $(seq "$pairs"); do
        run put-default 32 "http://127.0.0.1:$base" put
        run put-w1 32 "http://127.0.0.1:$base" put '?w=1'
        run put-quorum 32 "http://127.0.0.1:$base" put '?w=quorum'
        run get-quorum 32 "http://127.0.0.1:$base/key/bench?r=quorum" get
    done
    stop_all
    print_results put-default put-w1 put-quorum get-quorum
    ratio 1 put-default put-w1
    ratio 2 put-default put-w1
}
batch() {
    echo "== POST /v1/batch, 4 connections, 1000 puts of 100 bytes, on disk before the answer"
    start_dynakv "$all_cores" "$base" --http-threads 1 --durability sync
    client_cores=$all_cores
    for _ in $(seq "$pairs"); do run batch-dynakv 4 "http://127.0.0.1:$base" batch 1000; done
    client_cores=1
    stop_all
    print_results batch-dynakv
    awk '{ print $1 * 1000 }' results/batch-dynakv | spread '%.0f' | sed 's|^|  |; s|$| keys/s\n|'
}
crowd() {
    local crowd
    echo "== GET at about a third of the peak, with 300 half-open and 1000 idle clients"
    start_dynakv 0 "$base" --http-threads 1 --max-connections 4096
    start_answer epoll $((base + 2))
    for _ in $(seq "$pairs"); do
        run crowd-none 32 "http://127.0.0.1:$base/key/bench" paced 3
        mkfifo said
        taskset -c 1 "$bench/bench_crowd" quiet "$base" $((seconds + 5)) 300 1000 >said &
        crowd=$!
        pids+=("$crowd")
        read -r _ <said
        rm said
        run crowd-there 32 "http://127.0.0.1:$base/key/bench" paced 3
        kill "$crowd"
        wait "$crowd" || true
        sleep 0.3
        run crowd-epoll 32 "http://127.0.0.1:$((base + 2))/key/bench" paced 3
    done
    stop_all
    print_results crowd-none crowd-there crowd-epoll
    echo "  p99:"
    ratio 3 crowd-there crowd-none
    ratio 3 crowd-none crowd-epoll
}
flood() {
    local kind length pid
    echo "== memory while 50 clients send endless requests"
    for kind in heads bodies; do
        for length in 3 12; do
            start_dynakv 0 "$base" --http-threads 1
            pid=${pids[0]}
            "$bench/bench_crowd" "$kind" "$base" 1 50
            memory "  $kind, after a second" "$pid"
            "$bench/bench_crowd" "$kind" "$base" "$length" 50
            memory "  $kind, after $length seconds more" "$pid"
            stop_all
        done
    done
}
memory() {
    awk -v what="$1" '/^VmHWM/ { printf "%s: at most %.1f MiB\n", what, $2 / 1024 }' "/proc/$2/status"
}

client_cores=1
all_cores=0-$(($(nproc) - 1))
echo "== $(nproc) cores, $pairs pairs of $seconds s, nginx $(nginx -v 2>&1 | cut -d/ -f2)"
for part in "${parts[@]}"; do
    case $part in
    get | tls | unauthenticated | replicas | batch | crowd | flood) "$part" ;;
    *) echo "unknown part: $part" >&2; exit 2 ;;
    esac
done
