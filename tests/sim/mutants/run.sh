#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Applies one bug after the other to a copy of the tree. For each of them a test has to fail.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

usage() {
    cat <<'TEXT'
Usage: tests/sim/mutants/run.sh [--list] [--since COMMIT] [NAME...]

Applies each mutant (tests/sim/mutants/NAME.patch) to a copy of the tree in build/mutants, builds
the tests that it names, runs them until one fails, and reverts it. Fails if a mutant survives, does
not apply or does not build. Before the first mutant, all these tests must pass.

  --list           the mutants and what each does
  --since COMMIT   only mutants of files that have changed since COMMIT, at most ten: another sample
                   for each commit

DYNAKV_SIM_SEEDS is 60 unless it is set. CMAKE_BUILD_PARALLEL_LEVEL limits the parallel work.
TEXT
}

here=tests/sim/mutants
names=()
while (($#)); do
    case "$1" in
    --list)
        for patch in "$here"/*.patch; do
            printf '%-32s %s\n' "$(basename "$patch" .patch)" "$(sed -n 's/^What: //p' "$patch")"
        done
        exit 0
        ;;
    --since)
        mapfile -t changed < <(git diff --name-only "$2" -- daemon tests)
        for patch in "$here"/*.patch; do
            if grep -qxFf <(printf '+++ b/%s\n' "${changed[@]}") "$patch"; then
                names+=("$(basename "$patch" .patch)")
            fi
        done
        if ((${#names[@]} == 0)); then
            echo "run.sh: no file of a mutant has changed since $2"
            exit 0
        fi
        mapfile -t names < <(printf '%s\n' "${names[@]}" |
            shuf -n 10 --random-source=<(git log -100 --format=%H))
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
    for patch in "$here"/*.patch; do
        names+=("$(basename "$patch" .patch)")
    done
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

filesOf() { sed -n 's|^+++ b/||p' "$here/$1.patch"; }
testsOf() { sed -n 's/^Tests: //p' "$here/$1.patch"; }

# Prints the first test that fails and the function that failed; nothing if all pass. Ends a test at
# its first failure, because the remaining functions can take minutes.
firstFailure() {
    local test program line output pid
    for test in "$@"; do
        program=$(find "$build/tests" -type f -name "$test" -perm -u+x | head -n 1)
        # Without its crash handler, which would first print a stack trace, a test ends at once.
        exec {output}< <(QTEST_FUNCTION_TIMEOUT=280000 \
            exec timeout 300 "$program" -nocrashhandler 2>&1)
        pid=$!
        while IFS= read -r line <&"$output"; do
            if [[ "$line" =~ ^(FAIL!|QFATAL)\ +:\ ([^ ]*) ]]; then
                kill "$pid" 2>/dev/null || true
                echo "$test ${BASH_REMATCH[2]}"
                return
            fi
        done
        exec {output}<&-
        if ! wait "$pid"; then
            echo "$test (it ended early)"
            return
        fi
    done
}

all=()
mutated=
for name in "${names[@]}"; do
    if [[ ! -f "$here/$name.patch" ]]; then
        echo "run.sh: there is no mutant $name; see --list" >&2
        exit 2
    fi
    read -r -a tests <<<"$(testsOf "$name")"
    all+=("${tests[@]}")
    mutated+=$(filesOf "$name" | tr '\n' ';')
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
broken=$(firstFailure "${all[@]}")
if [[ -n "$broken" ]]; then
    echo "run.sh: $broken fails without any mutant" >&2
    exit 1
fi

survivors=0
for name in "${names[@]}"; do
    read -r -a tests <<<"$(testsOf "$name")"
    began=$SECONDS
    if ! patch -d "$tree" -p1 -s --no-backup-if-mismatch <"$here/$name.patch" >"$build.log" 2>&1; then
        verdict="DOES NOT APPLY"
        caught=
    elif ! cmake --build "$build" --target "${tests[@]}" >"$build.log" 2>&1; then
        verdict="DOES NOT BUILD"
        caught=
    else
        caught=$(firstFailure "${tests[@]}")
        verdict=${caught:+"caught by $caught"}
    fi
    # Restore the files from the repository, in case the patch was applied only in part.
    filesOf "$name" | while IFS= read -r file; do
        cp "$file" "$tree/$file"
        rm -f "$tree/$file.rej" "$tree/$file.orig"
    done
    printf '%-32s %s, %d s\n' "$name" "${verdict:-SURVIVED}" $((SECONDS - began))
    if [[ -z "$caught" ]]; then
        survivors=$((survivors + 1))
    fi
done
echo "${#names[@]} mutants, $((${#names[@]} - survivors)) caught"
((survivors == 0))
