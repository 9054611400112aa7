#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the libraries for Windows that take only seconds: LibYAML. build.sh calls this each time, so the archive
# of build-libraries.sh need not contain them.
#
#   installer/windows/build-small-libraries.sh DIRECTORY TOOLCHAIN_FILE
set -euo pipefail
prefix=$(realpath -m "$1")
mkdir -p "$prefix"
"$(dirname "${BASH_SOURCE[0]}")/fetch-sources.sh" "$prefix/src" libyaml >"$prefix/libraries.txt"

# The program must not contain the paths of this build.
cmake -G Ninja -S "$prefix"/src/libyaml-*/ -B "$prefix/yaml" -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
    -DCMAKE_TOOLCHAIN_FILE="$2" -DCMAKE_INSTALL_PREFIX="$prefix" -DCMAKE_C_FLAGS="-ffile-prefix-map=$prefix=."
cmake --build "$prefix/yaml" --target install
