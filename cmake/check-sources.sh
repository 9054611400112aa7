#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Checks the rules of CONTRIBUTING.md that a text search can check. Prints each line that breaks a rule,
# with the rule. The last line has the form "N passed, M failed".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

passed=0
failed=0

# rule DESCRIPTION OFFENDING-LINES
rule() {
    if [[ -z "$2" ]]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "-- $1"
        printf '%s\n' "$2" | sed 's/^/   /'
    fi
}

# Lists committed files and new ones that git does not ignore.
files() { # PATTERN...
    git ls-files -z --cached --others --exclude-standard -- "$@" |
        while IFS= read -r -d '' file; do
            if [[ -f "$file" ]]; then printf '%s\0' "$file"; fi
        done
}

search() { # REGEX PATTERN...
    local regex=$1
    shift
    files "$@" | xargs -0 -r grep -nHE -- "$regex" || true
}

search_outside() { # REGEX EXCLUDED-PATH-REGEX PATTERN...
    local regex=$1 excluded=$2
    shift 2
    search "$regex" "$@" | grep -vE "$excluded" || true
}

sources=('*.h' '*.cpp')
code=('*.h' '*.cpp' '*.cmake' 'CMakeLists.txt' '*/CMakeLists.txt' '*.sh' '.ci/run')

without_licence() {
    files "${sources[@]}" | while IFS= read -r -d '' file; do
        if [[ "$(head -n 1 "$file")" != "// SPDX-License-Identifier: GPL-3.0-or-later" ]]; then
            echo "$file"
        fi
    done
}

# Prints the names that are only in the sources or only in the list of names that log rules accept.
log_categories_that_differ() {
    comm -3 <(search 'Q_LOGGING_CATEGORY\(' 'daemon/*.cpp' | sed 's/.*"dynakv\.\(.*\)".*/\1/' | sort -u) \
        <(sed -n '/kOwnCategories = {/,/};/p' daemon/app/log_rules.cpp | grep -oE '"[a-z.]+"' | tr -d '"' |
            grep -vxE 'cluster|http|storage' | sort -u)
}

without_pragma_once() {
    files '*.h' | xargs -0 -r grep -L '^#pragma once$' || true
}

without_final_newline() {
    files "${code[@]}" '*.md' | while IFS= read -r -d '' file; do
        if [[ -s "$file" && -n "$(tail -c 1 "$file")" ]]; then echo "$file"; fi
    done
}

# Prints the includes by which one of the FOLDERS of ROOT uses a later one, or anything else that begins
# with ROOT/.
includes_that_run_upwards() { # ROOT FOLDER...
    local root=$1 folder below=
    for folder in "${@:2}"; do
        below+="${below:+|}$folder"
        search_outside "#include \"$root/" "#include \"$root/($below)/" "$root/$folder/*"
    done
}

rule "a source file begins with its licence line" "$(without_licence)"
rule "a header has #pragma once" "$(without_pragma_once)"
rule "a file ends with a newline" "$(without_final_newline)"
rule "spaces, no tabs" "$(search $'\t' "${code[@]}")"
rule "no trailing whitespace" "$(search '[[:blank:]]+$' "${code[@]}")"
rule "no carriage returns" "$(search $'\r$' "${code[@]}" '*.md')"
rule "at most 100 columns" "$(search '^.{101,}' "${sources[@]}")"
rule "no TODO or FIXME: do it, or open an issue" \
    "$(search_outside '(//|/\*|#).*\b(TODO|FIXME|XXX)\b' '^cmake/check-sources.sh' "${code[@]}")"
rule "connect() uses member pointers, because the compiler checks them" \
    "$(search '\b(SIGNAL|SLOT)\(' "${sources[@]}")"
rule "a node uses the disk only through base::FileSystem, which the crash tests control" \
    "$(search_outside '\b(QSaveFile|QLockFile|QFile|QTemporaryFile)\b' \
        '^(daemon/(app|tools)/|shared/(base/qt_file_system|console|security|transfer))' \
        'daemon/*.h' 'daemon/*.cpp' 'shared/*.h' 'shared/*.cpp' | grep -v '^shared/base/platform')"
rule "core, table and storage have no QObject, socket, timer or thread class" \
    "$(search '#include <(QObject|QTimer|QThread|QTcpSocket|QTcpServer|QNetwork.*|QCoreApplication)>' \
        'daemon/core/*' 'daemon/table/*' |
        cat - <(search_outside '#include <(QObject|QTimer|QTcpSocket|QTcpServer|QNetwork.*)>' \
            '^daemon/storage/storage_worker\.' 'daemon/storage/*'))"
rule "core reads no clock and no random source: callers pass them as arguments" \
    "$(search '(QDateTime::current|QElapsedTimer|_clock::now\(|QRandomGenerator::(system|global)|std::random_device)' \
        'daemon/core/*.h' 'daemon/core/*.cpp')"
rule "core does not iterate in an order that differs between runs" \
    "$(search '#include <(QHash|QSet|unordered_map|unordered_set)>' 'daemon/core/*.h' 'daemon/core/*.cpp')"
rule "core includes nothing else of the daemon" \
    "$(search_outside '#include "daemon/' '#include "daemon/core/' 'daemon/core/*')"
rule "a folder includes only the folders below it" "$(
    includes_that_run_upwards daemon/core data state membership replication repair placement control
    includes_that_run_upwards daemon/core/replication voting replica writes reads updates lists snapshots \
        transactions routing
    includes_that_run_upwards daemon/cluster wire transport driver
    includes_that_run_upwards daemon/redis protocol channels sentinel programs scripting sessions commands
)"
rule "the desktop application and the shared libraries do not include the daemon" \
    "$(search '#include "daemon/' 'admin-gui/*.h' 'admin-gui/*.cpp' 'shared/*.h' 'shared/*.cpp')"
rule "the daemon and the shared libraries do not include the desktop application" \
    "$(search '#include "admin-gui/' 'daemon/*.h' 'daemon/*.cpp' 'shared/*.h' 'shared/*.cpp')"
rule "project headers are included from the root" \
    "$(search_outside '#include "' '#include "((shared|daemon|clients/cli|admin-gui|tests)/|[a-z0-9_]+\.moc")' \
        "${sources[@]}")"
rule "no QtConcurrent and no QFuture: the thread sanitizer cannot see through them" \
    "$(search '#include <Q(tConcurrent|Future|Promise)' "${sources[@]}")"
rule "the server and HTTP do not include the rest of the daemon" \
    "$(includes_that_run_upwards daemon server http)"
rule "the Redis port does not include HTTP" "$(search '#include "daemon/http/' 'daemon/redis/*')"
rule "only one file of the daemon uses QtHttpServer" \
    "$(search_outside '#include <QHttpServer|VirtualSocket' '^daemon/http/qt_router.cpp' 'daemon/*')"
rule "the command line does not include the daemon" \
    "$(search '#include "daemon/' 'clients/cli/*')"
rule "the command line and the window get their paths from shared/client" \
    "$(search '"/v1/' 'clients/cli/*' 'admin-gui/*')"
rule "the daemon writes JSON only with JsonWriter" "$(search 'QJson' 'daemon/*')"
rule "no nested event loop in a node" \
    "$(search '(#include <QEventLoop>|processEvents\(|waitFor(ReadyRead|BytesWritten|Connected)\()' \
        'daemon/*.h' 'daemon/*.cpp')"
rule "no meaningless names: Manager, Helper, Util" \
    "$(search_outside '\b(class|struct|namespace) +[A-Za-z_]*(Manager|Helper|Util)s?\b' \
        '(class|struct) Q[A-Z]' "${sources[@]}")"
rule "log rules know each log category" "$(log_categories_that_differ)"
rule "the tests of the window wait with the macros of tests/gui/support/soon.h" \
    "$(search_outside 'QTRY_' '^tests/gui/support/soon\.h:' 'tests/gui/*.h' 'tests/gui/*.cpp')"

echo "check-sources: $passed passed, $failed failed"
((failed == 0))
