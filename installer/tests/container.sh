#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the container image and runs the commands of the documentation and of compose.yaml, without a
# container engine. buildah builds the image. Each container is the root file system of the image in its
# own network and mount namespaces, with the user, environment and entry point of the image. A bridge
# connects the containers, which know each other by name. Publishing of ports is not tested.
# Needs root and a few minutes.
#
#   installer/tests/container.sh                 compiles everything in the build stage of the image
#   installer/tests/container.sh DIRECTORY       uses the packages in DIRECTORY instead
#
# DYNAKV_APT_CONF_DIR=DIR copies the files of DIR to the base image's /etc/apt/apt.conf.d.
# Ends with "N passed, N failed".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
packages=${1:-}
if [[ -n "$packages" ]] && ! compgen -G "$packages/dynakv-server_*.deb" >/dev/null; then
    echo "container: there is no dynakv-server_*.deb in '$packages'" >&2
    exit 2
fi
if [[ "$(id -u)" != 0 ]]; then
    echo "container: needs root, for namespaces and for the chroot isolation of buildah" >&2
    exit 1
fi
cmake/install-dependencies.sh run container-test

work=$(mktemp -d /var/tmp/dynakv-container.XXXXXX)
readonly bridge=dynakv-test
declare -A address=([node1]=10.231.77.11 [node2]=10.231.77.12 [node3]=10.231.77.13)
declare -A pid=()

end_all() {
    local node
    for node in "${!pid[@]}"; do
        kill -KILL "${pid[$node]}" 2>/dev/null || true
    done
    for node in "${!address[@]}"; do
        ip netns delete "dynakv-$node" 2>/dev/null || true
    done
    ip link delete "$bridge" 2>/dev/null || true
    build umount --all >/dev/null 2>&1 || true
    rm -rf --one-file-system "$work"
}
trap end_all EXIT

build() {
    buildah --storage-driver vfs --root "$work/storage" --runroot "$work/run" "$@"
}

source installer/tests/checks.sh
equals() { [[ "$1" == "$2" ]] || { echo "'$1', not '$2'"; return 1; }; }
matches() { [[ "$1" =~ $2 ]] || { echo "'$1' does not match '$2'"; return 1; }; }

# Make the base image from the package archive of the host.
sources=(/etc/apt/sources.list.d/*.sources)
if [[ ! -f "${sources[0]}" ]]; then
    sources=(/etc/apt/sources.list)
fi
echo "== make the base image"
mmdebstrap --quiet --variant=minbase \
    ${DYNAKV_APT_CONF_DIR:+--setup-hook="mkdir -p \"\$1/etc/apt/apt.conf.d\" && cp \"$DYNAKV_APT_CONF_DIR\"/* \"\$1/etc/apt/apt.conf.d/\""} \
    bookworm "$work/base.tar" "${sources[0]}"
base=$(build from scratch)
build add --quiet "$base" "$work/base.tar" / >/dev/null
build commit --quiet "$base" docker.io/library/debian:bookworm-slim >/dev/null
build rm "$base" >/dev/null
rm "$work/base.tar"
if [[ -z "$packages" ]]; then # The build stage copies micromamba from an image. Make that from the host's.
    base=$(build from scratch)
    build add --quiet "$base" "$(command -v micromamba)" /bin/micromamba >/dev/null
    build commit --quiet --rm "$base" docker.io/mambaorg/micromamba:2 >/dev/null
fi

echo "== build the image"
printf 'unqualified-search-registries = ["docker.io"]\n' >"$work/registries.conf"
context=$PWD
cp Dockerfile "$work/Dockerfile"
if [[ -n "$packages" ]]; then
    context=$work/context
    mkdir "$context"
    cp "$packages"/dynakv-{server,client}_*.deb "$context/"
    cp -R installer "$context/"
    {
        printf 'FROM debian:bookworm-slim AS build\nCOPY *.deb /packages/\n'
        sed -n '/^FROM debian:bookworm-slim AS installed$/,$p' Dockerfile
    } >"$work/Dockerfile"
fi
CONTAINERS_REGISTRIES_CONF=$work/registries.conf build bud --pull-never --isolation chroot --format docker \
    --file "$work/Dockerfile" --tag dynakv "$context" >"$work/build.log" 2>&1 || {
    tail -n 40 "$work/build.log"
    echo "container: the image was not built"
    exit 1
}
config() { # NAME: prints an entry of the image configuration
    build inspect --type image dynakv |
        python3 -c 'import json, sys
value = json.load(sys.stdin)["Docker"]["config"].get(sys.argv[1])
print("\n".join(value) if isinstance(value, (list, dict)) else value)' "$1"
}
check "the image runs as a fixed user other than root" equals "$(config User)" 10001:10001
check "the image keeps its data in a volume" equals "$(config Volumes)" /var/lib/dynakv
check "the image exposes both ports" equals "$(config ExposedPorts | sort | tr '\n' ' ')" "16660/tcp 6660/tcp "
check "the image stops by SIGTERM" equals "$(config StopSignal)" SIGTERM
check "the entry point is dynakvd" equals "$(config Entrypoint)" /usr/bin/dynakvd
check "the image has a health check" matches "$(build inspect --type image dynakv)" 'dynakv.*health'

ip link add "$bridge" type bridge
ip address add 10.231.77.1/24 dev "$bridge"
ip link set "$bridge" up
for node in "${!address[@]}"; do
    ip netns add "dynakv-$node"
    ip link add "dkv-$node" type veth peer name eth0 netns "dynakv-$node"
    ip link set "dkv-$node" master "$bridge" up
    ip -n "dynakv-$node" link set lo up
    ip -n "dynakv-$node" address add "${address[$node]}/24" dev eth0
    ip -n "dynakv-$node" link set eth0 up
done

# run NODE PROGRAM ARGUMENT...: does the same as
# `docker run --network dynakv --name NODE $secret --entrypoint PROGRAM dynakv ARGUMENT...`
run() {
    local node=$1 container root name
    shift
    container=$(build from --pull-never dynakv)
    root=$(build mount "$container")
    echo '127.0.0.1 localhost' >"$root/etc/hosts"
    for name in "${!address[@]}"; do echo "${address[$name]} $name"; done >>"$root/etc/hosts"
    # A container engine gives an empty volume the owner and mode that the directory has in the image.
    if [[ ! -d "$work/secret" ]]; then
        cp -a "$root/run/secrets/dynakv" "$work/secret"
    fi
    # shellcheck disable=SC2016  # Expanded by the inner shell.
    secret=$work/secret ip netns exec "dynakv-$node" unshare --mount bash -c '
        root=$1; shift
        mount --make-rprivate /
        mount --bind "$root" "$root"
        mount -o remount,bind,ro "$root"
        mount --bind "$root/var/lib/dynakv" "$root/var/lib/dynakv"
        mount -o remount,bind,rw "$root/var/lib/dynakv"
        mount --bind "$secret" "$root/run/secrets/dynakv"
        mount -t proc proc "$root/proc"
        mount --rbind /dev "$root/dev"
        mount -t tmpfs tmpfs "$root/tmp"
        exec unshare --root="$root" --wd=/var/lib/dynakv --setuid=10001 --setgid=10001 "$@"' _ "$root" \
        env -i "${environment[@]}" "$@" >"$work/$node.log" 2>&1 </dev/null &
    pid[$node]=$!
    root_of[$node]=$root
}
declare -A root_of=()

in_node() { # NODE COMMAND...: runs a command in the container, like HEALTHCHECK and `docker exec`
    local node=$1
    shift
    nsenter --target "${pid[$node]}" --net --mount --root --wd \
        --setuid=10001 --setgid=10001 env -i "${environment[@]}" "$@"
}
ready_within() { # NODE SECONDS
    local i
    for ((i = 0; i < $2 * 10; ++i)); do
        if in_node "$1" /usr/bin/dynakv health >/dev/null 2>&1; then return 0; fi
        sleep 0.1
    done
    tail -n 20 "$work/$1.log"
    return 1
}
serves_within() { # SECONDS NODE PATH TEXT
    local i answer=
    for ((i = 0; i < $1 * 10; ++i)); do
        answer=$(curl_with_token -m 2 "https://${address[$2]}:6660$3" 2>&1) || true
        if [[ "$answer" == "$4" ]]; then return 0; fi
        sleep 0.1
    done
    echo "$answer"
    tail -n 20 "$work/$2.log"
    return 1
}
curl_with_token() {
    curl -sS --cacert "$access" -H "@$access" "$@"
}
ends_with() { # NODE CODE TEXT
    local code=0
    wait "${pid[$1]}" || code=$?
    unset "pid[$1]"
    equals "$code" "$2" && matches "$(cat "$work/$1.log")" "$3"
}
stops_cleanly() {
    local code=0
    kill -TERM "${pid[$1]}"
    wait "${pid[$1]}" || code=$?
    unset "pid[$1]"
    ((code == 0)) || {
        echo "code $code"
        tail -n 20 "$work/$1.log"
        return 1
    }
}

echo "== run"
mapfile -t environment < <(config Env)
daemon=$(config Entrypoint)
run node1 "$daemon" 0.0.0.0:6660
check "a node without a secret shows how to create one" ends_with node1 78 'dynakv secret /run/secrets/dynakv/cluster.secret'
run node1 /usr/bin/dynakv secret /run/secrets/dynakv/cluster.secret
check "the secret is created in a new volume" ends_with node1 0 'Copy'
run node1 "$daemon" 0.0.0.0:6660
check "node1 starts a cluster and is healthy" ready_within node1 15
run node2 "$daemon" 0.0.0.0:6660 node1:6660
check "node2 joins it and is healthy" ready_within node2 15
check "dynakv finds the secret" in_node node1 /usr/bin/dynakv token /var/lib/dynakv/test.access --write-all
access=${root_of[node1]}/var/lib/dynakv/test.access
both="[\"${address[node1]}:6660\",\"${address[node2]}:6660\"]"
check "node1 lists both nodes with reachable addresses" serves_within 15 node1 /membership "$both"
check "node2 lists the same" serves_within 15 node2 /membership "$both"
check "a client without a token is refused" equals "$(curl -sk -m 5 -o /dev/null -w '%{http_code}' "https://${address[node1]}:6660/key/mykey")" 401
check "node1 accepts a write" curl_with_token -f -m 5 -X PUT -d '{"value":"mydata"}' "https://${address[node1]}:6660/key/mykey"
check "node2 returns the value" serves_within 5 node2 /key/mykey '{"value":"mydata"}'
check "the process is not root" equals "$(stat -c %u "/proc/${pid[node1]}")" 10001
check "the data is in the volume" test -s "${root_of[node1]}/var/lib/dynakv/storage.db"
check "node1 stops cleanly" stops_cleanly node1
check "node2 still returns the value" serves_within 5 node2 /key/mykey '{"value":"mydata"}'
check "node2 stops cleanly" stops_cleanly node2

echo "== the commands of compose.yaml"
run_service() { # NODE SERVICE
    local -a words
    mapfile -t words < <(/usr/bin/python3 -c 'import sys, yaml
service = yaml.safe_load(open("compose.yaml"))["services"][sys.argv[1]]
print("\n".join(service.get("entrypoint", [sys.argv[2]]) + service["command"]))' "$2" "$daemon")
    run "$1" "${words[@]}"
}
rm -r "$work/secret"
run_service node1 secret
check "the first start creates the secret" ends_with node1 0 Copy
run_service node1 secret
check "the second start keeps it" ends_with node1 0 '^$'
for node in node1 node2 node3; do run_service "$node" "$node"; done
for node in node1 node2 node3; do check "$node is healthy" ready_within "$node" 30; done
check "node1 writes to three nodes" in_node node1 dynakv put greeting hello --write-replicas 3
check "node3 has the value" prints hello in_node node3 dynakv get greeting
for node in node1 node2 node3; do check "$node stops cleanly" stops_cleanly "$node"; done

build images dynakv
summary
