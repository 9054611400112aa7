#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs GCC 16, CMake 4.4 and Node.js 26 from conda-forge, for a system whose own are older, such as a
# plain Debian. Prints the directory to put first in the PATH. It needs micromamba, but not root.
#
#   PATH=$(.ci/toolchain.sh):$PATH
#   .ci/toolchain.sh gcc cmake          only these of `gcc`, `cmake` and `node`
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
readonly bin=$PWD/build/tools/bin
mkdir -p "$bin"
(($#)) || set -- gcc cmake node

# Makes the compiler use the headers and libraries of the system, and keep its own directory out of the programs.
install_gcc() {
    local processor prefix name compiler
    processor=$(uname -m)
    # conda-forge calls its platforms linux-64 and linux-aarch64.
    prefix=$(.ci/tool.sh gcc "gxx_impl_linux-${processor#x86_}=16")
    sed -i 's/%{!static:-rpath [^}]*}//' "$prefix"/lib/gcc/*/*/specs
    for name in cc gcc c++ g++; do
        compiler=$prefix/bin/$processor-conda-linux-gnu-$name
        printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$compiler" >"$bin/$name"
        chmod +x "$bin/$name"
        # ccache knows a compiler by its time, so that must change only with the compiler.
        touch -r "$compiler" "$bin/$name"
    done
}

install_programs() { # PACKAGE=VERSION PROGRAM...
    local prefix name
    prefix=$(.ci/tool.sh "${1%=*}" "$1")
    for name in "${@:2}"; do
        ln -sf "$prefix/bin/$name" "$bin/"
    done
}

for tool in "$@"; do
    case "$tool" in
    gcc) install_gcc ;;
    cmake) install_programs cmake=4.4 cmake cpack ctest ;;
    node) install_programs nodejs=26 node npm npx ;;
    *)
        echo "toolchain: unknown tool '$tool'; there are gcc, cmake and node" >&2
        exit 2
        ;;
    esac
done
echo "$bin"
