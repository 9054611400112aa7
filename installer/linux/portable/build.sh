#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Packs the three programs of a finished build on Debian into BUILD/dynakv-VERSION-linux-MACHINE.tar.gz.
# The archive has all libraries, even the C library, so it also runs on older distributions.
#
#   installer/linux/portable/build.sh [BUILD]     (default: build/package)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
source installer/linux/libraries.sh
build=${1:-build/package}
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
name=dynakv-$version-linux-$(uname -m)
root=$build/portable/$name
rm -rf "$build/portable"
mkdir -p "$root"/{bin,lib,libexec,licences}

programs=("$build"/{daemon/dynakvd,clients/cli/dynakv,admin-gui/dynakv-admin})
qt=$(qmake6 -query QT_INSTALL_PLUGINS)
# No plugin for OpenGL: it would load the system's graphics driver, which needs the system's C library.
plugins=("$qt"/{tls/libqopensslbackend,platforms/libqxcb,iconengines/libqsvgicon}.so
    "$qt"/imageformats/libq{gif,ico,jpeg,svg,webp}.so
    "$qt"/platforminputcontexts/lib{compose,ibus}platforminputcontextplugin.so)
# A newer compiler can make the loader prefer its libraries, or replace the link libstdc++.so.6.
# The archive gets those of Debian.
debian=$build/portable/debian
mkdir "$debian"
ln -s "$(dpkg-query -L libstdc++6 | grep '^/usr/lib/.*\.so\.6\.')" "$debian/libstdc++.so.6"
list=$(LD_LIBRARY_PATH=$debian:/lib/$(uname -m)-linux-gnu libraries_of "${programs[@]}" "${plugins[@]}")
mapfile -t libraries <<<"$list"

cp -L "${libraries[@]}" "$root/lib/"
for plugin in "${plugins[@]}"; do
    install -D -m 0644 "$plugin" "$root/lib/plugins/${plugin#"$qt"/}"
done
printf '[Paths]\nPlugins = plugins\n' >"$root/lib/qt.conf"
for program in "${programs[@]}"; do
    strip -o "$root/libexec/${program##*/}" "$program"
    cp "$root"/lib/ld-linux* "$root/lib/${program##*/}"
    cp installer/linux/portable/start.sh "$root/bin/${program##*/}"
done

cp LICENSE installer/linux/portable/README.txt "$root/"
cp -R deploy "$root/"
cp -RL /usr/share/common-licenses "$root/licences/"
packages=$(packages_of "${libraries[@]}" "${plugins[@]}")
for package in $packages libabsl-dev libxxhash-dev rapidjson-dev; do
    cp "/usr/share/doc/$package/copyright" "$root/licences/$package"
    dpkg-query -W "$package"
done >"$root/libraries.txt"

tar -C "$build/portable" --create --sort=name --owner=root:0 --group=root:0 --mode=u+w,go=rX \
    --mtime="@$(<"$build/source-date")" "$name" | gzip -n >"$build/$name.tar.gz"
du -h "$build/$name.tar.gz"
