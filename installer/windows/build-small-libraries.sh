#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the libraries for Windows that take only seconds: LibYAML, Lua and zlib. build.sh calls this each time, so
# the archive of build-libraries.sh need not contain them.
#
#   installer/windows/build-small-libraries.sh DIRECTORY TOOLCHAIN_FILE
set -euo pipefail
prefix=$(realpath -m "$1")
mkdir -p "$prefix"
"$(dirname "${BASH_SOURCE[0]}")/fetch-sources.sh" "$prefix/src" libyaml lua5.1 zlib >"$prefix/libraries.txt"

# The program must not contain the paths of this build. LibYAML asks for policies that CMake no longer has.
CMAKE_POLICY_VERSION_MINIMUM=3.10 \
    cmake -G Ninja -S "$prefix"/src/libyaml-*/ -B "$prefix/yaml" -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
    -DCMAKE_TOOLCHAIN_FILE="$2" -DCMAKE_INSTALL_PREFIX="$prefix" -DCMAKE_C_FLAGS="-ffile-prefix-map=$prefix=."
cmake --build "$prefix/yaml" --target install

CC=x86_64-w64-mingw32-gcc AR=x86_64-w64-mingw32-ar \
    "$(dirname "${BASH_SOURCE[0]}")/../build-lua.sh" "$prefix"/src/lua5.1-*/ "$prefix/lua"

# Debian's sources of zlib lack the files that its own build needs for Windows.
cd "$prefix"/src/zlib-*/
x86_64-w64-mingw32-gcc -std=gnu17 -O2 -c ./*.c
x86_64-w64-mingw32-ar rcsD "$prefix/lib/libz.a" ./*.o
cp -p zconf.h zlib.h "$prefix/include/"
