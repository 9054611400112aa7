#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The surroundings of the commands that tst_documents.py runs. Functions stand in for systemd, sudo and
# apt on the machine 10.0.0.3. The nodes are real.
set -eE
trap 'echo "failed: $BASH_COMMAND"; tail -n 3 ./*.log' ERR

# Runs a command, checks its exit code, and checks that it prints a text as whole words.
prints() { # TEXT COMMAND [EXIT-CODE]
    local output code=0
    output=$(eval "$2" 2>&1) || code=$?
    echo "$output"
    ((code == ${3:-0})) || echo "exit code $code"
    ((code == ${3:-0})) && grep -qwF -- "$1" <<<"$output"
}

# Repeats `prints` until it succeeds.
await() { # TEXT COMMAND [EXIT-CODE]
    local deadline=$((SECONDS + 90))
    until prints "$@" >awaited; do
        if ((SECONDS > deadline)); then
            cat awaited
            return 1
        fi
        sleep 0.3
    done
}

names() {
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 a db1.example.org' '10.0.0.2 b' '10.0.0.3 c' >hosts
    mount --bind hosts /etc/hosts
}

open_node() {
    dynakvd 127.0.0.1:6660 2>0.log &
    dynakv health --wait 2m
}

certificate() { # DAYS
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=db1.example.org -days "$1" -keyout privkey.pem -out fullchain.pem
}

members=(10.0.0.{1,2,3}:6660)
join=("${members[@]}")
start() { # NUMBER...
    local n directory
    for n; do
        directory=data$n
        if ((n == 3)); then directory=/var/lib/dynakv; fi
        dynakvd "10.0.0.$n:6660" "${join[@]}" --data-dir "$directory" --cluster-secret-file cluster.secret \
            --tls-cert fullchain.pem --tls-key privkey.pem >>"$n.log" 2>&1 &
        pids[n]=$!
    done
}

stop() { # NUMBER...
    local n
    for n; do
        if kill "${pids[n]}"; then wait "${pids[n]}"; fi
    done
}

machine() {
    mount -t tmpfs -o size=400m none /var/lib
    certificate 1
    [[ -f cluster.secret ]] || dynakv secret cluster.secret
}

# Runs a command on the machines a, b and c, each with its own network, until they form a cluster.
on_three_machines() { # dynakvd LISTEN JOIN...
    local n name=${3%:*} running=()
    [[ -f cluster.secret ]] || dynakv secret cluster.secret
    printf '%s\n' '127.0.0.1 localhost' '10.0.1.1 a' '10.0.1.2 b' '10.0.1.3 c' >hosts
    if [[ "$name" != a ]]; then printf "10.0.1.%s $name\n" 1 2 3 >>hosts; fi
    mount -t tmpfs none /run
    ip link add lan up type bridge
    ip address add 10.0.1.9/24 dev lan
    for n in 1 2 3; do
        ip netns add "m$n"
        ip link add "m$n" up master lan type veth peer name eth0 netns "m$n"
        ip -n "m$n" -batch <(printf '%s\n' "address add 10.0.1.$n/24 dev eth0" 'link set '{lo,eth0}' up')
        RESOLV_MULTI=on DYNAKV_DATA_DIR=/run/data$n ip netns exec "m$n" "$@" 2>"m$n.log" &
        running+=($!)
    done
    await '3 of 3' 'dynakv status --node 10.0.1.1:6660 --access-file cluster.secret'
    kill "${running[@]}"
    wait "${running[@]}"
    for n in m1 m2 m3 lan; do ip link delete "$n"; done
    names
}

healthy() {
    local n
    for n in 1 2 3; do await '3 of 3' "dynakv status --node 10.0.0.$n:6660 --access-file cluster.secret"; done
    for n in 1 2 3; do dynakv health "10.0.0.$n:6660" --access-file cluster.secret --wait 2m; done
}

lose_third() {
    healthy
    stop 3
    await down 'dynakv members --node 10.0.0.1:6660'
}

systemctl() { "$1" 3; }
journalctl() { tail -n 20 3.log; }
sudo() { "${@:3}"; }
apt() { stop 3 && start 3; }
