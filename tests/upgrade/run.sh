#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Checks the promises of docs/compatibility.md against the last release in CHANGELOG.md. Builds that commit in
# build/released. The new dynakvd and dynakv come from the PATH. `.ci/run upgrade` calls this.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
commit=$(grep -m 1 -oP '^Released as commit \K[0-9a-f]+' CHANGELOG.md)
readonly commit released=$PWD/build/released/$commit

if [[ ! -x "$released/build/release/clients/cli/dynakv" || ! -x "$released/build/release/daemon/dynakvd" ]]; then
    echo "== build the released commit $commit"
    rm -rf "$released"
    git clone --quiet --no-checkout . "$released"
    git -C "$released" checkout --quiet --detach "$(git rev-parse --verify "$commit^{commit}")"
    # That commit was written for the g++ of Debian. cmake/DynakvOptions.cmake explains the linker's options.
    (cd "$released" && cmake/install-dependencies.sh build &&
        cmake --preset release -DDYNAKV_BUILD_TESTS=OFF -DDYNAKV_BUILD_ADMIN=OFF -DDYNAKV_WARNINGS_AS_ERRORS=OFF \
            -DCMAKE_EXE_LINKER_FLAGS='-static-libstdc++ -Wl,--exclude-libs,libstdc++.a' >/dev/null &&
        cmake --build --preset release -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" --target dynakvd dynakv)
fi

failed=0
check() { # TITLE COMMAND...
    echo "== $1"
    "${@:2}" || {
        echo "FAILED: $1"
        failed=1
    }
}
# shellcheck disable=SC2317  # check() calls it.
with_old_command_line() { # COMMAND...
    PATH=$released/build/release/clients/cli:$PATH "$@"
}
export RELEASED_CHECKOUT=$released
check "openapi.json" python3 tests/upgrade/tst_openapi.py
check "a rolling upgrade, and the old backup" python3 tests/upgrade/tst_upgrade.py
check "transfers under faults during a rolling upgrade" tests/redis/transfers.py "$(command -v dynakvd)" \
    --upgrade-from "$released/build/release/daemon/dynakvd" --seconds 60
# These are the tests of the released commit, so they use what its documents promise.
check "the old clients with new nodes" with_old_command_line "$released/tests/clients/run.sh"
for test in tst_config_from_git tst_load_and_tokens; do
    check "the old command line with new nodes: $test" \
        with_old_command_line python3 "$released/tests/integration/commands/$test.py"
done
exit "$failed"
