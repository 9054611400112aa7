#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the libraries that DynaKV needs on Windows from Debian's source packages: Qt (Core, Network, Gui,
# Widgets, Test, HTTP Server and SVG), OpenSSL and Abseil. Needs root, to install packages. build.sh calls this.
#
# The result is build/windows-libraries.tar.xz. The logs and builds are in build/windows-libraries-build, which
# you can delete afterwards.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
cmake/install-dependencies.sh build windows windows-libraries
source installer/windows/toolchain.sh

archive=$PWD/build/windows-libraries.tar.xz
work=${archive%.tar.xz}-build
prefix=$work/prefix
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
rm -rf "$work"
mkdir -p "$work"/build "$prefix"/{include,lib,bin}

log=$work/log
exec 3>&2
trap '(($? == 0)) || tail -n 40 "$log" >&3' EXIT
step() {
    echo "$(date +%T) $1"
    "$1" >>"$log" 2>&1
}

fetch_sources() {
    installer/windows/fetch-sources.sh "$work/src" qt6-{base,httpserver,svg} abseil openssl \
        >"$prefix/libraries.txt" 2>&3
}

cat >"$prefix/mingw.cmake" <<'TOOLCHAIN'
# Use it with -DCMAKE_TOOLCHAIN_FILE=.
set(CMAKE_SYSTEM_NAME Windows)
set(CMAKE_SYSTEM_PROCESSOR x86_64)
set(CMAKE_C_COMPILER x86_64-w64-mingw32-gcc)
set(CMAKE_CXX_COMPILER x86_64-w64-mingw32-g++)
set(CMAKE_RC_COMPILER x86_64-w64-mingw32-windres)
set(CMAKE_CXX_FLAGS_INIT -D_WIN32_WINNT=0x0A00) # Windows 10
set(CMAKE_FIND_ROOT_PATH ${CMAKE_CURRENT_LIST_DIR})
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

# `make install` would also build the program, and compile everything again for the static libraries.
build_openssl() (
    cd "$work"/src/openssl-*/
    ./Configure mingw64 shared --cross-compile-prefix=x86_64-w64-mingw32- --prefix="$prefix" --libdir=lib \
        no-{tests,engine,legacy,module,cmp,cms,comp,ct,dtls,ocsp,srp,srtp,ts} \
        no-{aria,bf,blake2,camellia,cast,ec2m,idea,md4,mdc2,ocb,rc4,rmd160,seed,siphash,siv,sm2,sm3,sm4,whirlpool}
    make -j "$jobs" build_generated
    make -j "$jobs" libssl-3-x64.dll
    cp -r include/openssl "$prefix/include/"
    cp lib{crypto,ssl}.dll.a "$prefix/lib/"
    cp lib{crypto,ssl}-3-x64.dll "$prefix/bin/"
)

build_with_cmake() { # SOURCE-PACKAGE OPTION...
    cmake "${cross[@]}" -S "$work/src/$1"-*/ -B "$work/build/$1" "${@:2}"
    ninja -C "$work/build/$1" -j "$jobs" install
}

# DynaKV uses only the B-trees, which are templates. They need two sources, to report errors.
build_abseil() (
    cd "$work"/src/abseil-*/
    x86_64-w64-mingw32-g++ -std=c++20 -O2 -I. -c absl/base/internal/{raw_logging,throw_delegate}.cc
    x86_64-w64-mingw32-ar rcsD "$prefix/lib/libabsl.a" ./*.o
    find absl \( -name '*.h' -o -name '*.inc' \) -exec cp --parents -t "$prefix/include" {} +
    install -D -m 644 /dev/stdin "$prefix/lib/cmake/absl/abslConfig.cmake" <<'CONFIG'
add_library(absl::btree STATIC IMPORTED)
set_target_properties(absl::btree PROPERTIES IMPORTED_LOCATION "${CMAKE_CURRENT_LIST_DIR}/../../libabsl.a"
    INTERFACE_INCLUDE_DIRECTORIES "${CMAKE_CURRENT_LIST_DIR}/../../../include")
CONFIG
)

# The features that are off are those that DynaKV does not use.
build_qt() {
    # Without Direct2D, Qt 6.4 does not compile the font database that this file uses.
    sed -i 's/^#if QT_CONFIG(directwrite3)$/#if QT_CONFIG(directwrite3) \&\& QT_CONFIG(direct2d)/' \
        "$work"/src/qt6-base-*/src/plugins/platforms/windows/qwindowsintegration.cpp
    # What only the window needs is optimized less, which compiles faster.
    sed -i 's/^    add_subdirectory(gui)$/add_compile_options(-O1)\nadd_subdirectory(gui)/' \
        "$work"/src/qt6-base-*/src/CMakeLists.txt
    build_with_cmake qt6-base -DQT_BUILD_EXAMPLES=OFF -DQT_BUILD_TESTS=OFF -DBUILD_SHARED_LIBS=ON \
        -DINPUT_openssl=linked -DOPENSSL_ROOT_DIR="$prefix" \
        -DFEATURE_{pkg_config,sql,dbus,concurrent,xml,system_pcre2,system_zlib,printsupport}=OFF \
        -DFEATURE_{sharedmemory,systemsemaphore,gestures,{jalali,hijri,islamiccivil}calendar}=OFF \
        -DFEATURE_{concatenatetables,identity,transpose}proxymodel=OFF \
        -DFEATURE_{http,dtls,ocsp,schannel,sspi,networkdiskcache,localserver,dnslookup,topleveldomain}=OFF \
        -DFEATURE_{opengl,vulkan,tabletevent,dynamicgl,direct2d,freetype,raster_fp,tuiotouch}=OFF \
        -DFEATURE_{textmarkdownreader,textmarkdownwriter,textodfwriter,pdf,movie,systemtrayicon,undocommand}=OFF \
        -DFEATURE_{graphicsview,mdiarea,calendarwidget,datetimeedit,wizard,lcdnumber,dial,columnview}=OFF \
        -DFEATURE_{datawidgetmapper,toolbox,textbrowser,splashscreen,commandlinkbutton,keysequenceedit}=OFF \
        -DFEATURE_{scroller,listwidget,tablewidget,fontcombobox,errormessage,style_windowsvista}=OFF \
        -DFEATURE_{color,font,progress,input}dialog=OFF
    build_with_cmake qt6-httpserver
    build_with_cmake qt6-svg
}

# Removes what DynaKV does not need, and the paths of the build: a program on Windows would look there for
# plugins and settings, and anybody could put some there.
pack() (
    rm -rf "$work/packed"
    cp -r "$prefix" "$work/packed"
    cd "$work/packed"
    rm -rf lib/pkgconfig lib/*.prl doc share \
        lib/cmake/Qt6/qt.toolchain.cmake bin/{*.sh,*.pl,*.py,qmake,qt-*,qtpaths}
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
    tar -cf - ./* | xz -T0 -6 >"$archive.partial"
    mv "$archive.partial" "$archive"
)

recipe >"$prefix/recipe"
cp -r /usr/include/{xxhash.h,xxh3.h,rapidjson} "$prefix/include/"
step fetch_sources
step build_openssl
step build_abseil
step build_qt
step pack
du -h "$archive"
