#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Qt Test counts a skipped function as passed. With CI=true, this script fails if the given logs have a skip
# that the list below does not allow. So a missing program or right cannot hide a test.
#
#   tests/check-skips.sh LOG...
set -euo pipefail

# The reasons that the tests give. Each test needs another configuration, another machine or another user.
readonly allowed=(
    "a sanitizer needs additional memory"
    "cannot measure the memory of the server here"
    "needs setrlimit, and the sanitizers need file descriptors"
    "the clients would wait for a handshake that does not come"
    "the plain poller does not choose which client is next"
    "root can write to every directory"
    "this machine has the loopback only"
)

[[ "${CI:-}" == true ]] || exit 0
skips=$(sed -n '/^SKIP  *: /p' "$@")
if [[ -n "$skips" ]] && grep -vFf <(printf '%s\n' "${allowed[@]}") <<<"$skips"; then
    echo "check-skips: with CI=true, these tests must run. Give them what they need." >&2
    exit 1
fi
