#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the last commit again, from a source archive in another directory and without the compiler cache.
# Each .deb, .rpm and .tar.gz in BUILD must come out the same.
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
cmake --preset package >/dev/null
CCACHE_DISABLE=1 cmake --build --preset package
(cd build/package && cpack -G 'DEB;RPM' >/dev/null)
installer/linux/portable/build.sh
for file in "$build"/*.{deb,rpm,tar.gz}; do
    check "${file##*/} is the same" cmp "$file" "build/package/${file##*/}"
done
summary
