#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds with the newest Qt, OpenSSL and g++ of conda-forge, and runs the unit tests. Fedora and Homebrew
# have such versions long before Debian does.
#
# conda-forge has no Qt HTTP Server, so the programs that link it are left out. Its Qt can need an older
# OpenSSL than the newest. So our own code gets the newest one from a second directory.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
readonly build=build/newest

cmake/install-dependencies.sh build test
# Ask for the newest versions again once a week.
find build/tools -mindepth 2 -maxdepth 2 -path '*/newest*/requested' -mtime +7 -delete 2>/dev/null || true
prefix=$(.ci/tool.sh newest qt6-main gxx_linux-64 libabseil lua=5.1 rapidjson xxhash yaml zlib)
openssl=$(.ci/tool.sh newest-openssl openssl)
micromamba list --prefix "$prefix" '^(qt6-main|gxx_linux-64)$' | tail -n 2
"$openssl/bin/openssl" version

# An empty library in the place of Qt HTTP Server lets CMake configure the rest.
mkdir -p "$build"
echo 'add_library(Qt6::HttpServer INTERFACE IMPORTED)' >"$build/Qt6HttpServerConfig.cmake"
echo 'set(PACKAGE_VERSION_COMPATIBLE TRUE)' >"$build/Qt6HttpServerConfigVersion.cmake"

# The headers and libraries of the newest OpenSSL must come before those beside Qt.
cmake --preset release -B "$build" --fresh "-DQt6HttpServer_DIR=$PWD/$build" \
    "-DCMAKE_CXX_COMPILER=$(echo "$prefix"/bin/*-conda-linux-gnu-g++)" "-DCMAKE_PREFIX_PATH=$prefix" \
    "-DOPENSSL_ROOT_DIR=$openssl" "-DCMAKE_CXX_FLAGS=-isystem $openssl/include" \
    "-DCMAKE_BUILD_RPATH=$openssl/lib;$prefix/lib" >"$build.log" 2>&1 || {
    cat "$build.log"
    exit 1
}
tests=()
for name in $(ctest --test-dir "$build" -L '^unit$' -N | sed -n 's/^ *Test *#[0-9]*: *//p' | grep -v '_tls$'); do
    if [[ "$(ninja -C "$build" -t inputs "$name")" != *libdynakv_http.a* ]]; then tests+=("$name"); fi
done
cmake --build "$build" -j "$jobs" --target dynakv dynakv-admin "${tests[@]}" -- -k 0
ctest --test-dir "$build" -R "^($(IFS='|' && echo "${tests[*]}"))(_tls)?$" -j "$((jobs * 2))" \
    --output-on-failure --no-tests=error
