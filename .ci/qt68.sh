#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests DynaKV with the newest supported Qt (6.8). The script installs Debian 13 into a
# temporary directory, builds everything there and tests the programs and packages. It needs root, about
# 2 GiB in /var/tmp, and half an hour. build/qt68-ccache keeps the compiler cache for the next run.
#
#   .ci/qt68.sh                    runs every test
#   .ci/qt68.sh -L unit            passes its arguments to ctest
#
# DYNAKV_APT_CONF_DIR=DIR copies the files of DIR to the new system's /etc/apt/apt.conf.d.
#
# Code in single quotes is expanded by a shell inside the new system.
# shellcheck disable=SC2016
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
readonly release=trixie
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}

if [[ "$(id -u)" != 0 ]]; then
    echo "qt68: needs root, to install Debian into a directory and to mount file systems there" >&2
    exit 1
fi
cmake/install-dependencies.sh qt68
if ! command -v mmdebstrap >/dev/null; then
    echo "qt68: mmdebstrap is missing; install the package mmdebstrap" >&2
    exit 1
fi

toolchain=$(.ci/toolchain.sh gcc cmake)

work=$(mktemp -d /var/tmp/dynakv-qt68.XXXXXX)
root=$work/root
trap 'rm -rf --one-file-system "$work"' EXIT

# Runs a shell command inside the new system. The mounts are private to the command and disappear with
# its processes. The processes end with the command, or when this script is killed. So the final `rm`
# can never reach the host's files through a mount.
inside() { # SHELL-COMMAND [ARGUMENT...]
    setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child bash -c '
        set -e
        root=$1
        ccache=$2
        tools=$3
        shift 3
        mount --make-rprivate /
        mount --rbind "$root" "$root" # Tests that mount file systems need / to be a mount point.
        mount -t proc proc "$root/proc"
        mount -t sysfs -o ro sysfs "$root/sys"
        mount --rbind /dev "$root/dev"
        mount --bind "$ccache" "$root/ccache"
        mount --bind -o ro --mkdir "$tools" "$root$tools" # These programs work only at the same path.
        exec chroot "$root" /usr/bin/env -i -C /src HOME=/root LC_ALL=C.UTF-8 CCACHE_DIR=/ccache \
            PATH="$tools/bin":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
            bash -euc "$@"' _ "$root" "$PWD/build/qt68-ccache" "${toolchain%/bin}" "$1" inside "${@:2}"
}

# Use the package archive of the host, but with the release Debian 13.
sources=(/etc/apt/sources.list.d/*.sources)
if [[ ! -f "${sources[0]}" ]]; then
    sources=(/etc/apt/sources.list)
fi
codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
sed "s/\\b${codename:-$release}\\b/$release/g" "${sources[0]}" >"$work/${sources[0]##*/}"

echo "-- install Debian 13"
mmdebstrap --quiet --variant=minbase \
    ${DYNAKV_APT_CONF_DIR:+--setup-hook="mkdir -p \"\$1/etc/apt/apt.conf.d\" && cp \"$DYNAKV_APT_CONF_DIR\"/* \"\$1/etc/apt/apt.conf.d/\""} \
    "$release" "$root" "$work/${sources[0]##*/}"
cp -L /etc/resolv.conf /etc/hosts "$root/etc/"
mkdir -p "$root/src" "$root/ccache" build/qt68-ccache
# Copy the committed files and new ones that git does not ignore. Skip files that were deleted without
# a commit.
git ls-files -z --cached --others --exclude-standard |
    tar --create --null --files-from=- --ignore-failed-read --warning=no-failed-read |
    tar --extract --directory="$root/src"

echo "-- install the dependencies"
inside 'cmake/install-dependencies.sh build run test package package-checks' >"$work/install.log" 2>&1 || {
    tail -n 40 "$work/install.log"
    echo "qt68: the dependencies could not be installed"
    exit 1
}
inside 'dpkg-query -W -f "\${Package} \${Version}\n" qt6-base-dev qt6-httpserver-dev'

echo "-- build"
inside 'cmake --preset release >/dev/null && cmake --build --preset release -j "$1" -- -k 0' "$jobs"
echo "-- test"
inside 'ctest --preset release "$@"' -j "$((jobs * 5))" "$@" # Many tests mostly wait.
echo "-- packages"
inside 'installer/tests/deb_contents.sh build/release && cd build/release && cpack >/dev/null && du -cb ./*.deb'
