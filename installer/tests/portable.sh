#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests the portable archive in minimal Debian systems that have a font, but no Qt and no X libraries.
# Saves a picture of each window beside the archive. Needs root.
#
#   installer/tests/portable.sh ARCHIVE [RELEASE...]     (default: bullseye trixie)
set -euo pipefail
archive=$(realpath "${1:?name the archive}")
shift
if (($# == 0)); then set -- bullseye trixie; fi
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

if (($$ != 1)); then
    cmake/install-dependencies.sh portable-test
    work=$(mktemp -d /var/tmp/dynakv-portable.XXXXXX)
    trap 'rm -rf --one-file-system "$work"' EXIT
    source installer/tests/checks.sh
    for release in "$@"; do
        make_debian "$release" "$work/$release" --include=fonts-dejavu-core
    done
    # Go on as process 1 of new namespaces, so that all mounts and processes end with the test.
    work=$work unshare --mount --net --pid --fork --kill-child installer/tests/portable.sh "$archive" "$@"
    exit
fi
source installer/tests/checks.sh
ip link set lo up

run() { # PROGRAM ARGUMENT...: runs a program of the archive as the user nobody
    chroot --userspec=65534:65534 "$root" env -i -C /tmp HOME=/tmp LANG=C.UTF-8 "DISPLAY=$DISPLAY" \
        "/opt/any name/bin/$1" "${@:2}"
}
dynakv() { run dynakv "${@:2}" --node "localhost:$1" --access-file secret; }

port=6660
for release in "$@"; do
    root=$work/$release
    echo "== $release, $(chroot "$root" getconf GNU_LIBC_VERSION)"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    echo '127.0.0.1 localhost' >"$root/etc/hosts"
    mkdir "$root/opt/any name"
    tar -C "$root/opt/any name" --strip-components=1 -xf "$archive"
    # The abstract socket of the display belongs to this network namespace, and needs no file.
    Xvfb -displayfd 3 -nolisten unix -ac -noreset -screen 0 1400x900x24 3>"$root/display" >/dev/null 2>&1 &
    within 60 test -s "$root/display"
    DISPLAY=:$(<"$root/display")
    export DISPLAY

    first=$((port++))
    second=$((port++))
    ln -s "/opt/any name/bin/dynakv" "$root/usr/local/bin/link"
    check "a link to a program works" chroot "$root" /usr/local/bin/link --version
    check "dynakv makes a secret" run dynakv secret secret
    run dynakvd "127.0.0.1:$first" --cluster-secret-file secret --log-level warning &
    check "a protected node starts" dynakv "$first" health --wait 60s
    check "it stores a value" dynakv "$first" put greeting hello
    run dynakvd "127.0.0.1:$second" "localhost:$first" --cluster-secret-file secret --log-level warning &
    check "a second node joins by name and has the value" within 60 prints hello dynakv "$second" get greeting
    run dynakv-admin --access-file secret "127.0.0.1:$first" &
    check "DynaKV Admin opens a window" within 60 prints 'DynaKV Admin' xwininfo -root -tree
    sleep 3 # For the picture: the keys appear when the node has answered.
    xwd -root -silent | convert xwd:- "${archive%/*}/portable-$release.png"
done
summary
