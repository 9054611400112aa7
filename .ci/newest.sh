#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds with the newest Qt, OpenSSL and g++ of conda-forge, and runs the unit tests. Fedora and Homebrew
# have such versions long before Debian does.
#
# conda-forge has no Qt HTTP Server, so this is a build with DYNAKV_MINIMAL_QT. Its Qt can need an older
# OpenSSL than the newest. So our own code gets the newest one from a second directory.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
readonly build=build/newest

cmake/install-dependencies.sh build test newest
# Ask for the newest versions again once a week.
find build/tools -mindepth 2 -maxdepth 2 -path '*/newest*/requested' -mtime +7 -delete 2>/dev/null || true
prefix=$(.ci/tool.sh newest qt6-main gxx_linux-64 libabseil lua=5.1 rapidjson xxhash yaml zlib)
openssl=$(.ci/tool.sh newest-openssl openssl)
micromamba list --prefix "$prefix" '^(qt6-main|gxx_linux-64)$' | tail -n 2
"$openssl/bin/openssl" version

# The headers and libraries of the newest OpenSSL must come before those beside Qt.
cmake --preset release -B "$build" --fresh -DDYNAKV_MINIMAL_QT=ON \
    "-DCMAKE_CXX_COMPILER=$(echo "$prefix"/bin/*-conda-linux-gnu-g++)" "-DCMAKE_PREFIX_PATH=$prefix" \
    "-DOPENSSL_ROOT_DIR=$openssl" "-DCMAKE_CXX_FLAGS=-isystem $openssl/include" \
    "-DCMAKE_BUILD_RPATH=$openssl/lib;$prefix/lib" >"$build.log" 2>&1 || {
    cat "$build.log"
    exit 1
}
mapfile -t tests < <(ctest --test-dir "$build" -L '^unit$' -N | sed -n 's/^ *Test *#[0-9]*: *//p' | grep -v '_tls$')
cmake --build "$build" -j "$jobs" --target dynakvd dynakv dynakv-admin "${tests[@]}" -- -k 0
ctest --test-dir "$build" -L '^unit$' -j "$((jobs * 2))" --output-on-failure --no-tests=error
