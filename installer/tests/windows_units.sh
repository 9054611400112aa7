#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the unit tests for Windows and runs them under Wine. Run installer/windows/build.sh first.
#
#   installer/tests/windows_units.sh [TEST...]     (default: all with the label `unit`)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=$PWD/build/windows
cmake/install-dependencies.sh windows-test
cmake -B "$build" -DDYNAKV_BUILD_TESTS=ON >/dev/null
tests=("$@")
if (($# == 0)); then
    mapfile -t tests < <(ctest --test-dir "$build" -N -L unit | sed -n 's/^ *Test *#[0-9]*: *//p')
fi
cmake --build "$build" --target "${tests[@]%_tls}"

work=$(mktemp -d)
trap 'wineserver -k || true; wineserver -w; rm -rf "$work"' EXIT
source installer/tests/checks.sh
libraries=$build-libraries
export WINEPREFIX=$work WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml=;winedbg.exe=d" LC_ALL=C.UTF-8 DISPLAY=
export WINEPATH="$libraries/bin;$build/stage/common;$build/stage/admin;$build/stage/server"
export WINEQT_PLUGIN_PATH=Z:$libraries/plugins WINEQT_FORCE_STDERR_LOGGING=1 # Wine hides QT_NAME, and renames WINEQT_NAME.
wineserver -p
wineboot -i >/dev/null 2>&1

run() { # TEST: a name that ends with _tls repeats a test with TLS
    local -a variables=()
    if [[ "$1" == *_tls ]]; then variables=(DYNAKV_TEST_TLS=1); fi
    env -C "$work" "${variables[@]}" timeout 300 wine "$(find "$build/tests" -name "${1%_tls}.exe")" -silent </dev/null
}
for name in "${tests[@]}"; do
    check "$name" run "$name"
done
summary
