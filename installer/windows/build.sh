#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the installer for Windows on Debian 12: build/windows/dynakv-VERSION-x64.exe.
#
#   installer/windows/build.sh [--target=NAME]...
#
# It first builds build/windows-libraries.tar.xz, unless the same compiler and scripts have made that file.
# --target also builds a program with tests, for example `base_tests`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
checkout=$PWD
build=$checkout/build/windows
stage=$build/stage
libraries=$checkout/build/windows-libraries
small=$checkout/build/windows-small-libraries
targets=(dynakvd dynakv dynakv-admin)
tests=OFF
while (($#)); do
    case "$1" in
    --target=*) targets+=("${1#*=}") tests=ON ;;
    *)
        sed -n 's/^#   /Usage: /p' "${BASH_SOURCE[0]}" >&2
        exit 2
        ;;
    esac
    shift
done
cmake/install-dependencies.sh build windows
source installer/windows/toolchain.sh

if [[ "$(tar -xOf "$libraries.tar.xz" ./recipe 2>/dev/null)" != "$(recipe)" ]]; then
    installer/windows/build-libraries.sh
fi
if [[ ! "$libraries/.unpacked" -nt "$libraries.tar.xz" ]]; then
    rm -rf "$libraries" "$small" "$build" # Another compiler may have built them.
    mkdir -p "$libraries"
    tar -C "$libraries" -xf "$libraries.tar.xz"
    touch "$libraries/.unpacked"
fi
installer/windows/build-small-libraries.sh "$small" "$libraries/mingw.cmake"

# The resource compiler, the linker and strip write fixed times, so that two builds give the same files.
export QT_RCC_SOURCE_DATE_OVERRIDE=1
export CXXFLAGS=-ffile-prefix-map=$mingw=. # The assertions of the C++ library name its headers.
cmake -G Ninja -S "$checkout" -B "$build" -DCMAKE_BUILD_TYPE=Release \
    -DDYNAKV_JOIN_SOURCES=ON -DDYNAKV_PRECOMPILE=ON -DDYNAKV_BUILD_TESTS=$tests \
    -DCMAKE_EXE_LINKER_FLAGS=-Wl,--no-insert-timestamp \
    -DCMAKE_TOOLCHAIN_FILE="$libraries/mingw.cmake" -DOPENSSL_ROOT_DIR="$libraries" \
    -DYAML_INCLUDE_DIR="$small/include" -DYAML_LIBRARY="$small/lib/libyaml.a" \
    -DZLIB_INCLUDE_DIR="$small/include" -DZLIB_LIBRARY="$small/lib/libz.a" \
    -DLUA51_INCLUDE_DIR="$small/lua/include" -DLUA51_LIBRARY="$small/lua/lib/liblua5.1.a"
cmake --build "$build" --target "${targets[@]}"

# Copies FILE to the folder PART of the stage, and the libraries that it needs unless `common` has them.
add() { # PART FILE [FOLDER]
    local target=$stage/$1/${3:-} name directory
    mkdir -p "$target"
    SOURCE_DATE_EPOCH=1 x86_64-w64-mingw32-strip --strip-unneeded -o "$target/${2##*/}" "$2"
    for name in $(x86_64-w64-mingw32-objdump -p "$2" | sed -n 's/.*DLL Name: //p'); do
        if [[ -f "$stage/common/$name" || -f "$stage/$1/$name" ]]; then continue; fi
        for directory in "$libraries/bin" "$mingw/x86_64-w64-mingw32/lib"; do
            # A library that is in none of them belongs to Windows.
            if [[ -f "$directory/$name" ]]; then add "$1" "$directory/$name"; fi
        done
    done
}
rm -rf "$stage"
add common "$libraries/plugins/tls/qopensslbackend.dll" tls
add server "$build/dynakvd.exe"
add client "$build/dynakv.exe"
add admin "$build/dynakv-admin.exe"
add admin "$libraries/plugins/platforms/qwindows.dll" platforms
add admin "$libraries/plugins/iconengines/qsvgicon.dll" iconengines
for name in gif ico jpeg svg; do
    add admin "$libraries/plugins/imageformats/q$name.dll" imageformats
done
cp -R deploy "$stage/server/"
rm "$stage"/server/deploy/dynakv-backup.* # They need systemd.
cp LICENSE "$stage/common/LICENSE.txt"
cp installer/windows/third-party.txt "$stage/common/THIRD-PARTY.txt"

# Lets the uninstaller delete all files, then all folders.
list() { # TYPE COMMAND
    (cd "$stage" && find . -mindepth 2 -type "$1" -printf '%P\n') | LC_ALL=C sort -r |
        sed -E "s|^[^/]+/||; s|/|\\\\|g; s|.*|$2 \"\$INSTDIR\\\\&\"|"
}
{ list f Delete && list d RMDir; } >"$build/files.nsh"
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
output=$build/dynakv-$version-x64.exe
makensis -V2 -WX "-DVERSION=$version" "-DSTAGE=$stage" "-DBUILD=$build" "-DOUTPUT=$output" \
    "-DLICENCE=$checkout/LICENSE" installer/windows/dynakv.nsi
du -h "$output"
