#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Copies the files of the image to DIRECTORY: the two installed programs, the libraries that they load,
# and BusyBox for a shell. The Dockerfile runs this in a Debian that has the packages.
set -euo pipefail
root=${1:?name a directory}
# shellcheck source=installer/linux/libraries.sh
source "$(dirname "${BASH_SOURCE[0]}")/../linux/libraries.sh"

programs=(/usr/bin/{dynakvd,dynakv,busybox} /usr/lib/*/qt6/plugins/tls/libqopensslbackend.so)
list=$(libraries_of "${programs[@]}")
mapfile -t libraries <<<"$list"

mkdir -p "$root"/{dev,etc,proc,run/secrets,usr/{bin,lib},var/lib/dpkg/status.d}
ln -s usr/bin usr/lib "$root/"
for file in "${programs[@]}" "${libraries[@]}"; do
    install -D "$file" "$root$file"
done
busybox --install -s "$root/usr/bin"
cp -RL --parents /etc/os-release /usr/lib/locale/C.utf8 /usr/share/common-licenses "$root"
# Scanners for vulnerabilities read the versions in status.d.
packages=$(packages_of "${programs[@]}" "${libraries[@]}")
for package in $packages; do
    dpkg-query --status "$package" >"$root/var/lib/dpkg/status.d/$package"
    install -D -m 0644 {,"$root"}"/usr/share/doc/$package/copyright"
done

# The user id is fixed, so that volumes keep their owner from one image to the next. A new volume gets the
# owner of the directory where it is mounted.
printf '%s\n' root:x:0:0::/:/bin/sh dynakv:x:10001:10001::/var/lib/dynakv:/bin/false >"$root/etc/passwd"
printf '%s\n' root:x:0: dynakv:x:10001: >"$root/etc/group"
install -d -m 0700 -o 10001 -g 10001 "$root/var/lib/dynakv" "$root/run/secrets/dynakv"
install -d -m 1777 "$root/tmp"
