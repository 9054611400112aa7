#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Arranges the files of the .pkg in the new directory ROOT. Uses no tool of Apple, so it also runs on Linux.
# All three programs are in one bundle, where they share Qt.
#
#   installer/macos/stage.sh BUILD ROOT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=$1
root=$2
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
contents=/Library/DynaKV/DynaKV.app/Contents
mkdir -p "$root$contents"/{MacOS,Resources} "$root"/{Library/LaunchDaemons,usr/local/bin}

cp "$build"/{daemon/dynakvd,clients/cli/dynakv,admin-gui/dynakv-admin} "$root$contents/MacOS/"
cp LICENSE "$root$contents/Resources/"
sed "s/@VERSION@/$version/" installer/macos/Info.plist.in >"$root$contents/Info.plist"
for size in 16 32 128 256 512; do
    rsvg-convert --width "$size" --output "$root/$size.png" resources/icons/dynakv-admin.svg
done
png2icns "$root$contents/Resources/dynakv.icns" "$root"/*.png >/dev/null
rm "$root"/*.png

cp resources/config/dynakv.conf installer/macos/uninstall.sh "$root/Library/DynaKV/"
cp -R deploy "$root/Library/DynaKV/"
rm "$root"/Library/DynaKV/deploy/dynakv-backup.* # They need systemd.
cp installer/macos/scripts/preinstall "$root/Library/DynaKV/stop.sh"
cp installer/macos/org.dynakv.dynakvd.plist "$root/Library/LaunchDaemons/"
# Scripts instead of links, because Qt looks for its plugins from the path that started the program.
for program in dynakv dynakvd; do
    printf '#!/bin/sh\nexec %s "$@"\n' "$contents/MacOS/$program" >"$root/usr/local/bin/$program"
    chmod +x "$root/usr/local/bin/$program"
done
chmod -R go=rX "$root"
