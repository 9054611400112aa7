#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the libraries that DynaKV needs on Windows from Debian's source packages: Qt (Core, Network, Gui,
# Widgets and Test), OpenSSL and Abseil. Takes half an hour on two cores. Needs root, to install packages.
#
#   installer/windows/build-libraries.sh ARCHIVE.tar.xz
#
# The logs and builds are in ARCHIVE-build, which you can delete afterwards.
set -euo pipefail
if [[ "${1:-}" != *.tar.xz ]]; then
    sed -n 's/^#   /Usage: /p' "${BASH_SOURCE[0]}" >&2
    exit 2
fi
archive=$(realpath -m "$1")
"$(dirname "${BASH_SOURCE[0]}")/../../cmake/install-dependencies.sh" build windows windows-libraries

work=${archive%.tar.xz}-build
prefix=$work/prefix
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
mkdir -p "$work"/build "$prefix"/{include,lib,bin}

log=$work/log
exec 3>&2
trap '(($? == 0)) || tail -n 40 "$log" >&3' EXIT
step() {
    echo "$(date +%T) $1"
    "$1" >>"$log" 2>&1
}

fetch_sources() {
    "$(dirname "${BASH_SOURCE[0]}")/fetch-sources.sh" "$work/src" qt6-base abseil openssl \
        >"$prefix/libraries.txt" 2>&3
}

cat >"$prefix/mingw.cmake" <<'TOOLCHAIN'
# Use it with -DCMAKE_TOOLCHAIN_FILE=.
set(CMAKE_SYSTEM_NAME Windows)
set(CMAKE_SYSTEM_PROCESSOR x86_64)
set(CMAKE_C_COMPILER x86_64-w64-mingw32-gcc-posix)
set(CMAKE_CXX_COMPILER x86_64-w64-mingw32-g++-posix)
set(CMAKE_RC_COMPILER x86_64-w64-mingw32-windres)
set(CMAKE_FIND_ROOT_PATH /usr/x86_64-w64-mingw32 ${CMAKE_CURRENT_LIST_DIR})
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
list(APPEND CMAKE_PREFIX_PATH ${CMAKE_CURRENT_LIST_DIR})
set(QT_HOST_PATH /usr)
set(QT_HOST_PATH_CMAKE_DIR /usr/lib/x86_64-linux-gnu/cmake)
TOOLCHAIN
cross=(-G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_TOOLCHAIN_FILE="$prefix/mingw.cmake"
    -DCMAKE_INSTALL_PREFIX="$prefix")

build_openssl() (
    cd "$work"/src/openssl-*/
    ./Configure mingw64 shared no-tests --cross-compile-prefix=x86_64-w64-mingw32- --prefix="$prefix" --libdir=lib
    make -j "$jobs"
    make install_sw
)

build_abseil() (
    cmake "${cross[@]}" -S "$work"/src/abseil-*/ -B "$work/build/abseil" -DCMAKE_CXX_STANDARD=20 \
        -DABSL_PROPAGATE_CXX_STD=ON -DBUILD_TESTING=OFF
    ninja -C "$work/build/abseil" -j "$jobs" install
)

build_qt() (
    # Without Direct2D, Qt 6.4 does not compile the font database that this file uses.
    sed -i 's/^#if QT_CONFIG(directwrite3)$/#if QT_CONFIG(directwrite3) \&\& QT_CONFIG(direct2d)/' \
        "$work"/src/qt6-base-*/src/plugins/platforms/windows/qwindowsintegration.cpp
    cmake "${cross[@]}" -S "$work"/src/qt6-base-*/ -B "$work/build/qt" \
        -DQT_BUILD_EXAMPLES=OFF -DQT_BUILD_TESTS=OFF -DBUILD_SHARED_LIBS=ON \
        -DINPUT_openssl=linked -DOPENSSL_ROOT_DIR="$prefix" \
        -DFEATURE_{pkg_config,sql,dbus,concurrent,system_pcre2,system_zlib,printsupport}=OFF \
        -DFEATURE_{opengl,vulkan,tabletevent,dynamicgl,direct2d,sql_odbc}=OFF
    ninja -C "$work/build/qt" -j "$jobs" install
)

# Removes what DynaKV does not need, and the paths of the build: a program on Windows would look there for
# plugins and settings, and anybody could put some there.
pack() (
    rm -rf "$work/packed"
    cp -r "$prefix" "$work/packed"
    cd "$work/packed"
    rm -rf lib/pkgconfig lib/*.prl lib/engines-3 lib/ossl-modules lib/lib{crypto,ssl}.a doc share \
        lib/cmake/Qt6/qt.toolchain.cmake bin/{*.sh,*.pl,*.py,qmake,qt-*,qtpaths,c_rehash}
    find mkspecs -mindepth 1 -maxdepth 1 ! -name win32-g++ -exec rm -rf {} +
    python3 - "$prefix" "$work" <<'PYTHON'
import os
import sys

for folder, _, files in os.walk('.'):
    for path in (os.path.join(folder, name) for name in files):
        with open(path, 'rb') as file:
            old = new = file.read()
        # Only administrators can write to the first one. The length of the text must not change.
        for text, start in zip(sys.argv[1:], (b'C:/Program Files/', b'/usr/src/')):
            text = text.encode()
            new = new.replace(text, (start + b'_' * len(text))[:len(text)])
        if new != old:
            with open(path, 'wb') as file:
                file.write(new)
PYTHON
    x86_64-w64-mingw32-strip --strip-unneeded bin/*.dll plugins/*/*.dll
    tar -cf - . | xz -T0 -6 >"$archive.partial"
    mv "$archive.partial" "$archive"
)

cp -r /usr/include/{xxhash.h,xxh3.h,rapidjson} "$prefix/include/"
step fetch_sources
step build_openssl
step build_abseil
step build_qt
step pack
du -h "$archive"
