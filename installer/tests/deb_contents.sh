#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the Debian packages and checks their contents without installing them. Does not need root.
# Ends with "N passed, N failed".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=${1:-build/package}

if [[ "$build" == -* ]]; then
    echo "Usage: installer/tests/deb_contents.sh [BUILD-DIRECTORY]   (default: build/package)" >&2
    exit 2
fi
commit=$(git rev-parse HEAD 2>/dev/null | cut -c 1-12) || true
if [[ ! -f "$build/build.ninja" ]]; then
    cmake --preset package -B "$build" >/dev/null
fi
cmake --build "$build" -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" --target dynakvd_manual dynakv_manual dynakv-admin
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$build" && rm -f ./*.deb && cpack -G DEB >"$work/cpack.log" 2>&1) || {
    cat "$work/cpack.log"
    exit 1
}

passed=0
failed=0
check() { # DESCRIPTION COMMAND...
    local description=$1
    shift
    if "$@" >"$work/output" 2>&1; then
        passed=$((passed + 1))
        echo "ok      $description"
    else
        failed=$((failed + 1))
        echo "FAILED  $description"
        sed 's/^/        /' "$work/output"
    fi
}

one_of() { # Succeeds if the pattern matched exactly one file.
    (($# == 1)) && [[ -f "$1" ]]
}

holds() { # PACKAGE MODE-AND-OWNER PATH
    grep -qE "^$2 +[0-9]+ [0-9-]+ [0-9:]+ \.$3\$" "$work/$1.list" || {
        grep -F "$3" "$work/$1.list" || echo "$3 is not there"
        return 1
    }
}

field_has() { # PACKAGE FIELD REGEX
    local value
    value=$(dpkg-deb -f "$(deb_of "$1")" "$2")
    grep -qE "$3" <<<"$value" || {
        echo "$2: $value"
        return 1
    }
}

field_lacks() {
    ! field_has "$@"
}

deb_of() {
    echo "$build/dynakv-$1"_*.deb
}

is_conffile() {
    grep -qxF "$1" "$work/server-control/conffiles"
}

script_is_sound() {
    [[ -x "$work/server-control/$1" ]] && shellcheck "$work/server-control/$1"
}

no_warnings_from_man() {
    local warnings
    warnings=$(MANROFFSEQ='' man --warnings -E UTF-8 -l -Tutf8 -Z "$1" 2>&1 >/dev/null)
    [[ -z "$warnings" ]] || {
        echo "$warnings"
        return 1
    }
}

# Runs a program from a package, with the libraries of this system, and checks its output.
prints() { # REGEX COMMAND...
    local regex=$1 output
    shift
    output=$(QT_QPA_PLATFORM=offscreen timeout 20 "$@" 2>&1)
    grep -qE "$regex" <<<"$output" || {
        echo "$output"
        return 1
    }
}

# Checks for PIE, full RELRO, the stack protector and fortified functions.
is_hardened() {
    local headers symbols
    headers=$(readelf -dlW "$1")
    symbols=$(readelf -sW "$1")
    grep -q 'Flags:.* PIE' <<<"$headers" && grep -q BIND_NOW <<<"$headers" && grep -q GNU_RELRO <<<"$headers" &&
        grep -q __stack_chk_fail <<<"$symbols" && grep -qE '__[a-z]*(cpy|move|printf)_chk' <<<"$symbols"
}

# The machine that builds has a newer C++ library than Debian, so starting the program here proves nothing.
needs_nothing_of_compiler() {
    ! readelf -d "$1" | grep -E 'RPATH|RUNPATH|libstdc\+\+'
}

for package in server client admin; do
    # The pattern must expand here, so deb_of is not quoted.
    # shellcheck disable=SC2046
    check "dynakv-$package was made" one_of $(deb_of "$package")
    deb=$(deb_of "$package")
    dpkg-deb --fsys-tarfile "$deb" | tar -tv --numeric-owner >"$work/$package.list"
    dpkg-deb -x "$deb" "$work/$package-root"
    dpkg-deb -e "$deb" "$work/$package-control"
    # The metadata have a check of their own below. The lintian of Debian 12 does not know this tag.
    tag=appstream-metadata-validation-failed
    [[ -f "/usr/share/lintian/tags/a/$tag.tag" ]] || tag=
    check "dynakv-$package passes lintian" lintian --fail-on error,warning --no-tag-display-limit \
        ${tag:+--suppress-tags "$tag"} "$deb"
    check "dynakv-$package has its licence" holds "$package" '-rw-r--r-- 0/0' "/usr/share/doc/dynakv-$package/copyright"
    check "dynakv-$package has the changelog" holds "$package" '-rw-r--r-- 0/0' "/usr/share/doc/dynakv-$package/changelog.gz"
done

check "the server's program" holds server '-rwxr-xr-x 0/0' /usr/bin/dynakvd
check "the server's unit" holds server '-rw-r--r-- 0/0' '/(usr/)?lib/systemd/system/dynakvd\.service'
check "the server's configuration" holds server '-rw-r--r-- 0/0' /etc/dynakv/dynakv.conf
check "the server's user" holds server '-rw-r--r-- 0/0' '/(usr/)?lib/sysusers.d/dynakv\.conf'
check "the server's manual" holds server '-rw-r--r-- 0/0' /usr/share/man/man8/dynakvd.8.gz
for file in deploy/*; do
    case "$file" in
    *.sh) check "the server has $file" holds server '-rwxr-xr-x 0/0' /usr/bin/dynakv-backup ;;
    *.service | *.timer)
        check "the server has $file" holds server '-rw-r--r-- 0/0' "/(usr/)?lib/systemd/system/${file#*/}"
        ;;
    *) check "the server has $file" holds server '-rw-r--r-- 0/0' "/usr/share/dynakv/$file" ;;
    esac
done
check "the backup's manual is well-formed" \
    no_warnings_from_man "$work/server-root/usr/share/man/man8/dynakv-backup.8.gz"
check "an upgrade keeps changes to the configuration" is_conffile /etc/dynakv/dynakv.conf
for script in postinst prerm postrm; do
    check "$script is executable and passes shellcheck" script_is_sound "$script"
done
for program in server-root/usr/bin/dynakvd client-root/usr/bin/dynakv admin-root/usr/bin/dynakv-admin; do
    check "${program##*/} is hardened" is_hardened "$work/$program"
    check "${program##*/} runs without GCC's C++ library" needs_nothing_of_compiler "$work/$program"
    if [[ -e .git ]]; then
        check "${program##*/} names the commit" prints "commit $commit" "$work/$program" --version
    fi
done
check "the server depends on QtHttpServer" field_has server Depends 'libqt6httpserver6 \(>= '
check "the server refuses a newer QtHttpServer" field_has server Depends 'libqt6httpserver6 \(<< 6\.[0-9]+\)'
check "the server does not depend on GUI libraries" field_lacks server Depends 'libqt6(gui|widgets|svg)6'
check "the server runs" prints '^dynakvd [0-9]+\.[0-9]+\.[0-9]+' "$work/server-root/usr/bin/dynakvd" --version
check "its manual is well-formed" no_warnings_from_man "$work/server-root/usr/share/man/man8/dynakvd.8.gz"

check "the server depends on the command line" field_has server Depends dynakv-client

check "the command line" holds client '-rwxr-xr-x 0/0' /usr/bin/dynakv
check "its manual" holds client '-rw-r--r-- 0/0' /usr/share/man/man1/dynakv.1.gz
check "its completion for bash" holds client '-rw-r--r-- 0/0' /usr/share/bash-completion/completions/dynakv
check "its completion for zsh" holds client '-rw-r--r-- 0/0' /usr/share/zsh/vendor-completions/_dynakv
check "its completion for fish" holds client '-rw-r--r-- 0/0' /usr/share/fish/vendor_completions.d/dynakv.fish
check "it does not depend on the server or GUI libraries" field_lacks client Depends 'libqt6(gui|widgets|svg|httpserver)6|dynakv-server'
check "it runs" prints '^dynakv [0-9]+\.[0-9]+\.[0-9]+' "$work/client-root/usr/bin/dynakv" --version
check "its manual is well-formed" no_warnings_from_man "$work/client-root/usr/share/man/man1/dynakv.1.gz"

check "the application's program" holds admin '-rwxr-xr-x 0/0' /usr/bin/dynakv-admin
check "the application's desktop entry" holds admin '-rw-r--r-- 0/0' /usr/share/applications/dynakv-admin.desktop
check "the application's icon" holds admin '-rw-r--r-- 0/0' /usr/share/icons/hicolor/scalable/apps/dynakv-admin.svg
check "the application's manual" holds admin '-rw-r--r-- 0/0' /usr/share/man/man1/dynakv-admin.1.gz
check "the application depends on Widgets" field_has admin Depends libqt6widgets6
check "the application does not depend on the server" field_lacks admin Depends 'libqt6httpserver6|dynakv-server'
check "the application runs" prints '[0-9]+\.[0-9]+\.[0-9]+' "$work/admin-root/usr/bin/dynakv-admin" --version
check "its manual is well-formed" no_warnings_from_man "$work/admin-root/usr/share/man/man1/dynakv-admin.1.gz"
check "its desktop entry is valid" desktop-file-validate "$work/admin-root/usr/share/applications/dynakv-admin.desktop"
# AppStream 1.0 warns of a missing home page. DynaKV has none yet, so the checked copy gets an example.
sed 's|</component>|<url type="homepage">https://example.org</url>&|' \
    "$work/admin-root/usr/share/metainfo/org.dynakv.Admin.metainfo.xml" >"$work/org.dynakv.Admin.metainfo.xml"
check "its metadata are valid apart from the home page" \
    appstreamcli validate --no-net "$work/org.dynakv.Admin.metainfo.xml"

if command -v systemd-analyze >/dev/null; then
    unit=$(find "$work/server-root" -name dynakvd.service)
    # systemd-analyze checks that the program exists, so point the unit to the extracted program.
    mkdir "$work/unit"
    sed "s|^ExecStart=/|ExecStart=$work/server-root/|" "$unit" >"$work/unit/dynakvd.service"
    check "systemd accepts the unit" systemd-analyze verify --man=no "$work/unit/dynakvd.service"
    check "the unit is sandboxed" systemd-analyze security --offline=true --threshold=20 "$unit"
else
    echo "SKIPPED the checks of the unit: systemd-analyze is not installed"
fi

echo "deb_contents: $passed passed, $failed failed"
((failed == 0))
