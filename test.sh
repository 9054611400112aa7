#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs missing dependencies, builds everything and runs the tests. Works on a new machine.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

usage() {
    cat <<'TEXT'
Usage: ./test.sh [--all] [--preset NAME] [--label REGEX] [--help]

Installs missing dependencies, builds DynaKV with all its tests and runs them.

  --all           also run the tests with the label `slow`, and the random tests with more seeds
  --preset NAME   a preset of CMakePresets.json: release (default), dev, asan, asan-ubsan, tsan, clang
  --label REGEX   run only tests with a matching label: unit, sim, integration, gui, threads
  --help          show this text

CMAKE_BUILD_PARALLEL_LEVEL=N limits the parallel work (default: one job per processor).
TEXT
}

preset=release
label=
all=0
while (($#)); do
    case "$1" in
    --preset | --label)
        if (($# < 2)); then
            echo "test.sh: $1 needs a value; see ./test.sh --help" >&2
            exit 2
        fi
        if [[ "$1" == --preset ]]; then preset=$2; else label=$2; fi
        shift 2
        ;;
    --all)
        all=1
        shift
        ;;
    -h | --help)
        usage
        exit 0
        ;;
    *)
        echo "test.sh: unknown option '$1'; see ./test.sh --help" >&2
        exit 2
        ;;
    esac
done

jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
groups=(build test)
if [[ "$preset" == clang || "$preset" == asan* || "$preset" == fuzz ]]; then
    groups+=(lint)
fi
cmake/install-dependencies.sh "${groups[@]}"

# ./run.sh may still be building the window in the same directory.
alone=()
if command -v flock >/dev/null; then
    mkdir -p "build/$preset"
    alone=(flock "build/$preset")
fi
echo "== configure ($preset)"
${alone[@]+"${alone[@]}"} cmake --preset "$preset"
echo "== build ($preset)"
${alone[@]+"${alone[@]}"} cmake --build --preset "$preset" -j "$jobs"
echo "== test ($preset)"
selection=()
if ((all)); then
    : "${DYNAKV_SIM_SEEDS:=100}" "${DYNAKV_SIM_MINUTES:=10}" "${DYNAKV_SIM_TIMES:=40}" "${DYNAKV_CRASH_SEEDS:=60}" \
        "${DYNAKV_KILLS:=25}"
else
    : "${DYNAKV_SIM_SEEDS:=20}" "${DYNAKV_CRASH_SEEDS:=3}" "${DYNAKV_CRASH_ROUNDS:=4}"
    selection=(-LE slow)
fi
export "${!DYNAKV_@}"
if [[ -n "$label" ]]; then
    selection+=(-L "$label")
fi
# Run more tests at once than there are processors, because many tests mostly wait. With a sanitizer
# they need more processor time.
case "$preset" in
release | dev) jobs=$((jobs * 5)) ;;
*) jobs=$((jobs + 2)) ;;
esac
# With `set -u`, older shells need the ${...+...} form for an empty array.
ctest --preset "$preset" -j "$jobs" ${selection[@]+"${selection[@]}"}
tests/check-skips.sh "build/$preset/Testing/Temporary/LastTest.log"
