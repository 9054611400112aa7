#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs packages of conda-forge into build/tools/NAME, unless they are there, and prints that directory.
#
#   .ci/tool.sh NAME PACKAGE...
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
prefix=$PWD/build/tools/$1
shift
if [[ "$(cat "$prefix/requested" 2>/dev/null)" != "$*" ]]; then
    if ! command -v micromamba >/dev/null; then
        echo "this needs micromamba, to install these packages of conda-forge: $*" >&2
        exit 1
    fi
    rm -rf "$prefix"
    micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" >&2
    echo "$*" >"$prefix/requested"
fi
echo "$prefix"
