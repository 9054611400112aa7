#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Applies one bug after the other to a copy of the tree. For each of them a test has to fail.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

usage() {
    cat <<'TEXT'
Usage: tests/mutants.sh [--list] [--since COMMIT] [NAME...]

Applies each mutant (tests/*/*/mutants/NAME.patch) to a copy of the tree in build/mutants, builds
the tests that it names, runs them until one fails, and reverts it. Fails if a mutant survives, does
not apply, does not build, or makes a test run out of time. Before the first mutant, all these tests
must pass.

  --list           the mutants and what each does
  --since COMMIT   only the mutants of files that have changed since COMMIT

DYNAKV_SIM_SEEDS is 60 unless it is set. DYNAKV_MUTANT_SECONDS is the time limit of a test (600).
CMAKE_BUILD_PARALLEL_LEVEL limits the parallel work.
TEXT
}

declare -A patches=()
every=()
for patch in tests/*/*/mutants/*.patch; do
    every+=("$(basename "$patch" .patch)")
    patches[${every[-1]}]=$patch
done
files_of() { sed -n 's|^+++ b/||p' "${patches[$1]}"; }
tests_of() { sed -n 's/^Tests: //p' "${patches[$1]}"; }

names=()
while (($#)); do
    case "$1" in
    --list)
        for name in "${every[@]}"; do
            printf '%-38s %s\n' "$name" "$(sed -n 's/^What: //p' "${patches[$name]}")"
        done
        exit 0
        ;;
    --since)
        changed=$(git diff --name-only "$2" --)
        for name in "${every[@]}"; do
            if grep -qxFf <(files_of "$name") <<<"$changed"; then
                names+=("$name")
            fi
        done
        if ((${#names[@]} == 0)); then
            echo "mutants.sh: no file of a mutant has changed since $2"
            exit 0
        fi
        shift
        ;;
    --help)
        usage
        exit 0
        ;;
    -*)
        usage >&2
        exit 2
        ;;
    *) names+=("$1") ;;
    esac
    shift
done
if ((${#names[@]} == 0)); then
    names=("${every[@]}")
fi

export DYNAKV_SIM_SEEDS="${DYNAKV_SIM_SEEDS:-60}"
tree=build/mutants/tree
build=$tree/build/release
mkdir -p "$build"

# Unchanged files keep their time, so that only changed ones are built again.
git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' file; do
    if [[ -f "$file" ]] && ! cmp -s "$file" "$tree/$file"; then
        mkdir -p "$tree/$(dirname "$file")"
        cp -p "$file" "$tree/$file"
        touch "$tree/$file"
    fi
done

# Prints "caught by TEST FUNCTION" for the first test that fails, or "TIMED OUT in TEST". Prints nothing if
# all pass. Ends a test at its first failure, because the remaining functions can take minutes.
first_failure() { # TEST...
    local test program line output pid code=0
    for test in "$@"; do
        program=$(find "$build/tests" -type f -name "$test" -perm -u+x | head -n 1)
        # Qt's own time limit would look like a failure. Without its crash handler, which would first
        # print a stack trace, a test ends at once.
        exec {output}< <(QTEST_FUNCTION_TIMEOUT=100000000 \
            exec timeout "${DYNAKV_MUTANT_SECONDS:-600}" "$program" -nocrashhandler 2>&1)
        pid=$!
        while IFS= read -r line <&"$output"; do
            if [[ "$line" =~ ^(FAIL!|QFATAL)\ +:\ ([^ ]*) ]]; then
                kill "$pid" 2>/dev/null || true
                echo "caught by $test ${BASH_REMATCH[2]}"
                return
            fi
        done
        exec {output}<&-
        wait "$pid" || code=$?
        case "$code" in
        0) continue ;;
        124) echo "TIMED OUT in $test" ;;
        125 | 126 | 127) echo "DOES NOT START: $test" ;;
        *) echo "caught by $test, which crashed" ;;
        esac
        return
    done
}

all=()
mutated=
for name in "${names[@]}"; do
    if [[ -z "${patches[$name]:-}" ]]; then
        echo "mutants.sh: there is no mutant $name; see --list" >&2
        exit 2
    fi
    read -r -a tests <<<"$(tests_of "$name")"
    all+=("${tests[@]}")
    mutated+=$(files_of "$name" | tr '\n' ';')
done
# With the options of the preset, ccache has most of the build already. But a mutated header can cause
# warnings in any source.
strict=ON
if [[ "$mutated" == *'.h;'* ]]; then strict=OFF; fi
cmake -S "$tree" --preset release "-DDYNAKV_MUTATED_SOURCES=${mutated%;}" \
    -DDYNAKV_WARNINGS_AS_ERRORS=$strict >"$build.log" 2>&1 || {
    cat "$build.log" >&2
    exit 1
}
mapfile -t all < <(printf '%s\n' "${all[@]}" | sort -u)
cmake --build "$build" --target "${all[@]}" >"$build.log" 2>&1 || {
    tail -n 30 "$build.log" >&2
    exit 1
}
broken=$(first_failure "${all[@]}")
if [[ -n "$broken" ]]; then
    echo "mutants.sh: the tests fail without any mutant ($broken)" >&2
    exit 1
fi

caught=0
for name in "${names[@]}"; do
    read -r -a tests <<<"$(tests_of "$name")"
    began=$SECONDS
    if ! patch -d "$tree" -p1 -s --no-backup-if-mismatch <"${patches[$name]}" >"$build.log" 2>&1; then
        verdict="DOES NOT APPLY"
    elif ! cmake --build "$build" --target "${tests[@]}" >"$build.log" 2>&1; then
        verdict="DOES NOT BUILD"
    else
        verdict=$(first_failure "${tests[@]}")
    fi
    # Restore the files from the repository, in case the patch was applied only in part.
    files_of "$name" | while IFS= read -r file; do
        cp "$file" "$tree/$file"
        rm -f "$tree/$file.rej" "$tree/$file.orig"
    done
    printf '%-38s %s, %d s\n' "$name" "${verdict:-SURVIVED}" $((SECONDS - began))
    if [[ "$verdict" == caught* ]]; then
        caught=$((caught + 1))
    fi
done
echo "${#names[@]} mutants, $caught caught"
((caught == ${#names[@]}))
