#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs the server from a signed repository in a new Debian, then lets unattended-upgrades upgrade it.
# Needs root and a finished build.
#
#   installer/tests/apt_repository.sh [BUILD]     (default: build/package)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=${1:-build/package}
cmake/install-dependencies.sh package package-test release
work=$(mktemp -d /var/tmp/dynakv-apt.XXXXXX)
export GNUPGHOME=$work DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
trap 'gpgconf --kill all; rm -rf --one-file-system "$work"' EXIT
source installer/tests/checks.sh
root=$work/root

new_key() { gpg --quiet --batch --passphrase '' --quick-generate-key "$1" ed25519; }
publish() { # REVISION
    cpack --config "$build/CPackConfig.cmake" -B "$work/$1" -D "CPACK_DEBIAN_PACKAGE_RELEASE=$1" >/dev/null
    cp "$work/$1"/*.deb "$root/srv/"
    installer/linux/apt-repository.sh "$root/srv" file:/srv
}
inside() { chroot "$root" env -u GNUPGHOME "$@"; }
update() { inside apt-get update --error-on=any; }

make_debian "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$root" --include=unattended-upgrades
cp -L /etc/hosts "$root/etc/"
new_key publisher
publish 1
cp "$root/srv/dynakv.sources" "$root/etc/apt/sources.list.d/"
check "apt accepts the signature" update
check "apt installs the server" inside apt-get install -y --no-install-recommends dynakv-server

publish 2
echo 'Unattended-Upgrade::Origins-Pattern { "origin=DynaKV"; };' >"$root/etc/apt/apt.conf.d/60dynakv"
check "apt accepts the new list" update
check "unattended-upgrades runs" inside unattended-upgrade
check "the server is upgraded" prints -2 inside dpkg-query -W dynakv-server

new_key other
echo 'default-key other' >"$GNUPGHOME/gpg.conf"
installer/linux/apt-repository.sh "$root/srv" file:/srv
check "apt refuses the signature of another key" not update
summary
