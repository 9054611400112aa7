#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Formats the changed lines of C++ with clang-format 22. A line is changed if it differs from the commit below, up
# to which clang-format 14 decided. A move of a file changes no line.
#
#   .ci/format.sh [PATH...]            formats them: all, or those in these files and folders
#   .ci/format.sh --check [PATH...]    only prints what that would change
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
readonly base=e75bc45c

if [[ "$(git rev-parse --is-shallow-repository)" == true ]] && ! git cat-file -e "$base" 2>/dev/null; then
    echo "not checked: this shallow clone lacks the commit $base; run \`git fetch --unshallow\`"
    exit
fi
is_check=false
if [[ "${1:-}" == --check ]]; then
    is_check=true
    shift
fi
paths=$(IFS='|' && echo "$*")

# A copy of the index lets the comparison include the files that are not added yet.
index=$(mktemp)
trap 'rm -f "$index"' EXIT
cp -p "$(git rev-parse --git-path index)" "$index"
export GIT_INDEX_FILE=$index
git add --intent-to-add -- '*.h' '*.cpp'

clang_format() { # OPTION...
    git diff-index --unified=0 --find-renames=30% -l0 "$base" -- '*.h' '*.cpp' |
        clang-format-diff-22 -binary clang-format-22 -p1 -regex "($paths).*" "$@"
}

if ! $is_check; then
    # Formatting a line can change its neighbour, which then counts as changed too.
    for _ in 1 2 3; do
        clang_format -i
        if clang_format >/dev/null; then exit; fi
    done
fi
clang_format
