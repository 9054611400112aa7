#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Functions that the tests of the packages share. Load this file with `source`, after setting `work` to
# a temporary directory.

passed=0
failed=0
check() { # DESCRIPTION COMMAND...
    if "${@:2}" >"${work:?}/output" 2>&1; then
        passed=$((passed + 1))
        echo "ok      $1"
    else
        failed=$((failed + 1))
        echo "FAILED  $1"
        tail -n 20 "$work/output" | sed 's/^/        /'
    fi
}

# Prints the counts, and fails if a check failed.
summary() {
    echo "$(basename "$0" .sh): $passed passed, $failed failed"
    ((failed == 0))
}

not() { ! "$@"; }

prints() { # TEXT COMMAND...
    local output
    output=$("${@:2}" 2>&1) || true
    [[ "$output" == *"$1"* ]] || { echo "'$output' does not contain '$1'" && return 1; }
}

within() { # SECONDS COMMAND...
    local end=$((SECONDS + $1))
    until "${@:2}"; do
        ((SECONDS < end)) || return 1
        sleep 0.5
    done
}

# Installs a minimal Debian into a directory, from the first Debian mirror of this machine. Needs root.
make_debian() { # RELEASE DIRECTORY [MMDEBSTRAP-OPTION...]
    local mirror
    # shellcheck disable=SC2016  # A placeholder of apt.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    mmdebstrap --quiet --variant=apt "${@:3}" "$1" "$2" "${mirror:?run apt-get update first}"
}
