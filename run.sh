#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs missing dependencies, builds DynaKV, starts a cluster on this machine, shows that it works
# and opens the desktop application. Works on a new machine.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
readonly checkout=$PWD
readonly build=$checkout/build/release
# The lock keeps two builds out of one directory, such as that of the window and that of ./test.sh.
readonly build_command=(flock "$build" cmake --build "$build" -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" --target)
readonly data=$checkout/dynakv-data
readonly first_port=6660
readonly first_redis_port=6379
readonly nodes_max=16
# Time limit for all nodes to become ready and to see each other.
readonly ready_seconds=60
readonly stop_seconds=30

usage() {
    cat <<TEXT
Usage: ./run.sh [--nodes N] [--no-gui] [--build-only] [--help]

Installs missing dependencies, builds DynaKV and starts a cluster on this machine. Then it writes a value
to the first node and reads it from the last one. While the cluster runs, it builds the command line and the
desktop application, and opens that. Ctrl-C stops everything.

  --nodes N      number of nodes, 1 to $nodes_max (default 3), on 127.0.0.1:$first_port and the next ports
  --no-gui       do not open dynakv-admin
  --build-only   install and build, but start nothing
  --help         show this text

They serve Redis clients on port $first_redis_port and the next ones, where these are free.
The nodes store their data in dynakv-data/ and load it again at the next start.
CMAKE_BUILD_PARALLEL_LEVEL=N limits how many compilers run at once (default: one per processor).
TEXT
}

fail() {
    echo "run.sh: $*" >&2
    exit 1
}

nodes=3
gui=1
build_only=0

read_options() {
    while (($#)); do
        case "$1" in
        --nodes)
            (($# >= 2)) || { echo "run.sh: --nodes needs a number; see ./run.sh --help" >&2; exit 2; }
            nodes=$2
            shift
            ;;
        --nodes=*) nodes=${1#*=} ;;
        --no-gui) gui=0 ;;
        --build-only) build_only=1 ;;
        -h | --help)
            usage
            exit 0
            ;;
        *)
            echo "run.sh: unknown option '$1'; see ./run.sh --help" >&2
            exit 2
            ;;
        esac
        shift
    done
    if ! [[ "$nodes" =~ ^[0-9]{1,2}$ ]] || ((10#$nodes < 1 || 10#$nodes > nodes_max)); then
        echo "run.sh: --nodes takes a number from 1 to $nodes_max, not '$nodes'" >&2
        exit 2
    fi
    nodes=$((10#$nodes))
}

has_display() {
    [[ -n "${DISPLAY:-}" || -n "${WAYLAND_DISPLAY:-}" ]]
}

build_now() { # TARGET...
    "${build_command[@]}" "$@" || fail "the build failed; its output is above"
}

# The other two programs are built while the cluster runs, so that it starts early.
build_daemon() {
    echo "== Install missing dependencies"
    cmake/install-dependencies.sh build run
    echo "== Build (the first time takes some minutes)"
    local log=$build/configure.log
    mkdir -p "$build"
    # Configure only once. After that, ninja itself notices changed CMake files.
    if [[ ! -f "$build/build.ninja" ]]; then
        cmake --preset release >"$log" 2>&1 || {
            cat "$log" >&2
            fail "the build could not be configured; its output is above and in $log"
        }
    fi
    build_now dynakvd
}

address_of() { # node number from 1
    echo "127.0.0.1:$((first_port + $1 - 1))"
}

log_of() {
    echo "$data/node-$((first_port + $1 - 1)).log"
}

# Succeeds if a program accepts connections on this port of 127.0.0.1.
is_listening() {
    (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null
}

check_ports() {
    local node port
    for ((node = 1; node <= nodes; ++node)); do
        for port in $((first_port + node - 1)) $((first_port + node - 1 + 10000)); do
            if is_listening "$port"; then
                echo "run.sh: port $port of 127.0.0.1 is already in use." >&2
                if command -v ss >/dev/null; then
                    ss -Hltnp "sport = :$port" >&2 || true
                fi
                fail "stop the program that uses it (another ./run.sh?) and start again"
            fi
        done
    done
}

declare -a pids=() # Process ids of the nodes. The index is the node number, from 1.
gui_pid=       # Of the window, or of its build. It leads a process group.
is_gui_built=0
redis_port= # The first one that a node has got.

# Stops the processes that this script started, and waits for them.
stop_all() {
    trap '' INT TERM HUP
    trap - EXIT
    local status=$1 node code deadline
    if [[ -n "$gui_pid" ]] && kill -0 "$gui_pid" 2>/dev/null; then
        kill -TERM -- "-$gui_pid" 2>/dev/null || true
        wait "$gui_pid" 2>/dev/null || true
    fi
    if ((${#pids[@]})); then
        echo
        echo "== Stop"
    fi
    for node in "${!pids[@]}"; do
        kill -TERM "${pids[node]}" 2>/dev/null || true
    done
    deadline=$((SECONDS + stop_seconds))
    for node in "${!pids[@]}"; do
        while kill -0 "${pids[node]}" 2>/dev/null && ((SECONDS < deadline)); do
            sleep 0.05
        done
        if kill -0 "${pids[node]}" 2>/dev/null; then
            echo "  $(address_of "$node")  did not stop within $stop_seconds s and was killed; log: $(log_of "$node")"
            kill -KILL "${pids[node]}" 2>/dev/null || true
        fi
        code=0
        wait "${pids[node]}" 2>/dev/null || code=$?
        if ((code == 0)); then
            echo "  $(address_of "$node")  stopped"
        else
            echo "  $(address_of "$node")  ended with code $code; log: $(log_of "$node")"
            status=1
        fi
    done
    exit "$status"
}

show_log_and_fail() { # node number, message
    echo "run.sh: $2. The end of its log, $(log_of "$1"):" >&2
    tail -n 20 "$(log_of "$1")" | sed 's/^/    /' >&2
    exit 1
}

is_running() {
    kill -0 "${pids[$1]}" 2>/dev/null
}

start_nodes() {
    echo "== Start $nodes node$( ((nodes == 1)) || echo s) (data and logs in dynakv-data/)"
    mkdir -p "$data"
    local node name port
    local -a join=() redis_option
    # Remove settings such as DYNAKV_DATA_DIR, which would apply to all of these nodes.
    for name in "${!DYNAKV_@}"; do
        if [[ "$name" != DYNAKV_LOG* && "$name" != DYNAKV_DURABILITY ]]; then
            unset "$name"
        fi
    done
    # With one list, a node that has lost its data joins the others again.
    for ((node = 1; nodes > 1 && node <= nodes; ++node)); do
        join+=("$(address_of "$node")")
    done
    for ((node = 1; node <= nodes; ++node)); do
        port=$((first_redis_port + node - 1))
        redis_option=()
        if ! is_listening "$port"; then
            redis_option=(--redis-port "$port")
            redis_port=${redis_port:-$port}
        fi
        # Each node creates a folder named after its port in the current directory. With `setsid`,
        # Ctrl-C reaches only this script, which then stops the nodes in order.
        (cd "$data" && exec setsid "$build/daemon/dynakvd" "$(address_of "$node")" ${join[@]+"${join[@]}"} \
            ${redis_option[@]+"${redis_option[@]}"}) >"$(log_of "$node")" 2>&1 </dev/null &
        pids[node]=$!
    done
}

wait_until_ready() {
    local node address since=$SECONDS
    for ((node = 1; node <= nodes; ++node)); do
        address=$(address_of "$node")
        until curl -fs -m 2 -o /dev/null "http://$address/readyz"; do
            is_running "$node" || show_log_and_fail "$node" "the node on $address ended while starting"
            ((SECONDS - since < ready_seconds)) ||
                show_log_and_fail "$node" "the node on $address was not ready within $ready_seconds s"
            sleep 0.1
        done
        echo "  $address  ready"
    done
    # A ready node answers requests, but may not know all members yet.
    for ((node = 1; node <= nodes; ++node)); do
        address=$(address_of "$node")
        until lists_all_nodes "$address"; do
            is_running "$node" || show_log_and_fail "$node" "the node on $address ended while joining"
            ((SECONDS - since < ready_seconds)) ||
                show_log_and_fail "$node" "the node on $address did not see all members within $ready_seconds s"
            sleep 0.1
        done
    done
}

lists_all_nodes() {
    local listed node
    listed=$(curl -fs -m 2 "http://$1/membership") || return 1
    for ((node = 1; node <= nodes; ++node)); do
        [[ "$listed" == *"\"$(address_of "$node")\""* ]] || return 1
    done
}

# Prints a command in a form that can be copied, then runs it.
show_command() {
    echo "\$ ${*@Q}" | sed -E "s/'([A-Za-z0-9_./:-]+)'/\1/g"
    "$@" || fail "that command failed with code $?; the nodes' logs are in $data"
    echo
}

show_curl_commands() {
    local first last deadline
    first=$(address_of 1)
    last=$(address_of "$nodes")
    echo "== Try it (copy these into another terminal)"
    show_command curl -sS -X PUT "http://$first/key/mykey" -d '{"value":"mydata"}'
    # A write does not wait for a slow node. On a busy machine, the value may reach the last node later.
    deadline=$((SECONDS + 10))
    until curl -fs -m 2 -o /dev/null "http://$last/key/mykey"; do
        ((SECONDS < deadline)) || fail "the value written on $first did not reach $last within 10 s"
        sleep 0.05
    done
    show_command curl -sS "http://$last/key/mykey"
    show_command curl -sS "http://$first/membership"
    echo "\$ curl -sS -X DELETE http://$first/key/mykey"
    echo "  (not executed, so the desktop application has a key to show)"
}

show_other_commands() {
    echo "The same with the command line of DynaKV:"
    echo "\$ export PATH=$build/daemon:$build/clients/cli:\$PATH"
    PATH=$build/clients/cli:$PATH
    show_command dynakv put greeting hello
    show_command dynakv get greeting
    echo "\$ dynakv --help"
    if [[ -n "$redis_port" ]]; then
        echo
        echo "Programs that speak Redis use redis://127.0.0.1:$redis_port, see docs/redis.md:"
        echo "\$ redis-cli -p $redis_port incr visits"
    fi
}

build_gui() {
    echo "Building dynakv-admin in the background. The first time takes a few minutes."
    setsid nice "${build_command[@]}" dynakv-admin >"$build/dynakv-admin.log" 2>&1 </dev/null &
    gui_pid=$!
}

open_gui() {
    if ((!gui)); then
        return
    fi
    if ! has_display; then
        echo "There is no display, so dynakv-admin was not started. To start it: build/release/admin-gui/dynakv-admin $(address_of 1)"
        return
    fi
    setsid "$build/admin-gui/dynakv-admin" "$(address_of 1)" >"$data/dynakv-admin.log" 2>&1 </dev/null &
    gui_pid=$!
    echo "Opened dynakv-admin on $(address_of 1)."
}

after_gui_process() {
    local code=0
    wait "$gui_pid" || code=$?
    gui_pid=
    if ((is_gui_built)); then
        ((code == 0)) || echo "dynakv-admin ended with an error; see $data/dynakv-admin.log"
        echo "The window was closed. The cluster is still running; Ctrl-C stops it."
    elif ((code == 0)); then
        is_gui_built=1
        echo "Built dynakv-admin."
        open_gui
    else
        echo "dynakv-admin could not be built; see $build/dynakv-admin.log. The cluster is still running."
    fi
}

# Waits for Ctrl-C. It is an error if a node ends by itself, but the window may be closed.
watch_over() {
    local node
    while :; do
        for node in "${!pids[@]}"; do
            is_running "$node" || show_log_and_fail "$node" "the node on $(address_of "$node") ended by itself"
        done
        if [[ -n "$gui_pid" ]] && ! kill -0 "$gui_pid" 2>/dev/null; then
            after_gui_process
        fi
        # Sleep in the background, because a signal interrupts `wait` but not `sleep`.
        sleep 1 &
        wait $! || true
    done
}

read_options "$@"
build_daemon
if ((build_only)); then
    build_now dynakv dynakv-admin
    echo "Built daemon/dynakvd, clients/cli/dynakv and admin-gui/dynakv-admin in build/release."
    exit 0
fi
check_ports
trap 'stop_all 0' INT TERM HUP
trap 'stop_all $?' EXIT
start_nodes
wait_until_ready
echo
show_curl_commands
echo
echo "== Build the command line (the cluster already answers)"
build_now dynakv
echo
"$build/clients/cli/dynakv" status --node "$(address_of 1)"
echo
show_other_commands
echo
build_gui
echo "The cluster is running. Ctrl-C stops it; the data stays in dynakv-data/."
watch_over
