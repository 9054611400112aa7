#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the last commit again, from a source archive in another directory and without the compiler cache.
# Each .deb, .rpm and .tar.gz in BUILD must come out the same. In build/windows, the installer must.
#
#   installer/tests/reproducible.sh [BUILD]     (default: build/package)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=$(realpath "${1:-build/package}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source installer/tests/checks.sh

git archive HEAD | tar -x -C "$work"
cd "$work"
export CCACHE_DISABLE=1
if [[ "$build" == */windows ]]; then
    install -D -t build "$build-libraries.tar.xz"
    installer/windows/build.sh
    files=("$build"/dynakv-*-x64.exe) second=build/windows
else
    cmake --preset package >/dev/null
    cmake --build --preset package
    (cd build/package && cpack -G 'DEB;RPM' >/dev/null)
    installer/linux/portable/build.sh
    files=("$build"/*.{deb,rpm,tar.gz}) second=build/package
fi
for file in "${files[@]}"; do
    check "${file##*/} is the same" cmp "$file" "$second/${file##*/}"
done
summary
