#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Tests the installer for Windows under Wine: install, serve, join, upgrade, remove, install again. Also
# starts DynaKV Admin and saves a picture of its window to build/windows/window.png.
#
#   installer/tests/windows.sh [PORT]     (default: 21660)
#
# Uses PORT, PORT + 1 and the same two + 10000. Wine does not restart services, and it has no access lists,
# accounts of services and firewall. Ends with "N passed, N failed".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
port=${1:-21660}
build=$PWD/build/windows
setup=$(compgen -G "$build/dynakv-*-x64.exe") || {
    echo "windows: there is no installer; run installer/windows/build.sh first" >&2
    exit 1
}
cmake/install-dependencies.sh windows windows-test

work=$(mktemp -d)
umask 022
# Wine would offer to download the first two. The third would wait for a click after a crash. The
# last would add DynaKV Admin to the menu of this machine.
export WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml,winedbg.exe,winemenubuilder.exe="
finish() {
    for machine in first second; do
        WINEPREFIX=$work/$machine wineserver -k || true
        WINEPREFIX=$work/$machine wineserver -w || true
    done
    if [[ -n "${screen:-}" ]]; then kill "$screen"; fi
    rm -rf "$work"
}
trap finish EXIT

source installer/tests/checks.sh

# Each of the two machines is a directory of Wine.
machine() {
    export WINEPREFIX=$work/$1
    files="$WINEPREFIX/drive_c/Program Files/DynaKV"
    data=$WINEPREFIX/drive_c/ProgramData/DynaKV
    if [[ ! -d "$WINEPREFIX" ]]; then
        mkdir "$WINEPREFIX"
        wineboot -i >/dev/null 2>&1
        wineserver -w # No service starts before Wine has been restarted.
        # Wine ends all services when no other program runs.
        tail -f /dev/null --pid=$$ | wine cmd >/dev/null 2>&1 &
    fi
}
install() {
    local code=0
    timeout 300 wine "$@" </dev/null || code=$?
    if ((code == 124)); then # Show what still runs.
        pgrep -af '\.exe' | tail -n 18
    fi
    return "$code"
}
ends_with() { # CODE COMMAND...
    local code=0
    "${@:2}" || code=$?
    echo "exit code $code"
    ((code == $1))
}
# The variable names the node that `dynakv` asks. It must not reach the service.
dynakv() { DYNAKV_LISTEN=127.0.0.1:$port timeout 60 wine "$files/dynakv.exe" "$@" </dev/null; }
service() { timeout 180 wine net "$1" dynakvd </dev/null; }
registry() { timeout 60 wine reg query "$1" /v "$2" </dev/null; }
uninstall() { # OPTION...
    timeout 180 wine "$files/uninstall.exe" /S "$@" </dev/null
    if ! within 60 test ! -e "$files"; then # It goes on in a process of its own.
        ls -m "$files"
        pgrep -af '\.exe' | tail -n 8
        return 1
    fi
}
readonly uninstall_key='HKLM\Software\Microsoft\Windows\CurrentVersion\Uninstall\DynaKV'
readonly service_key='HKLM\SYSTEM\CurrentControlSet\Services\dynakvd'
readonly environment_key='HKLM\SYSTEM\CurrentControlSet\Control\Session Manager\Environment'

# Without -noreset, the server restarts each time that its last client ends.
Xvfb -noreset -displayfd 3 -screen 0 1400x900x24 3>"$work/display" >/dev/null 2>&1 &
screen=$!
within 60 test -s "$work/display"
DISPLAY=:$(<"$work/display")
export DISPLAY

echo "== install"
machine first
check "the silent installation succeeds" install "$setup" /S "/LISTEN=127.0.0.1:$port"
((failed == 0)) || summary # Otherwise each check below waits for its limit.
check "the service runs" within 60 prints RUNNING wine sc query dynakvd
check "the node is ready" dynakv health --wait 30s
check "dynakv stores a value" dynakv put greeting hello
check "dynakv reads it" prints hello dynakv get greeting
check "the node speaks HTTPS" prints 200 curl -sk -o /dev/null -w '%{http_code}' "https://127.0.0.1:$port/livez"
check "it refuses clients without the secret" \
    prints 401 curl -sk -o /dev/null -w '%{http_code}' "https://127.0.0.1:$port/key/greeting"
check "the advice for curl fits Windows" prints --ssl-revoke-best-effort dynakv token 'C:\own.access' --read-all
# Wine gives the user and its group the rights of an explicit access list. Without one, only the umask counts.
mode_of() { stat -c %a "$1"; }
check "a user's own token is private" prints 640 mode_of "$WINEPREFIX/drive_c/own.access"
for file in cluster.secret data/storage.db; do
    check "$file has no access list of its own" prints 644 mode_of "$data/$file"
done
check "the files of deploy/ are there" test -s "$files/deploy/alerts.yml"
check "the PATH has the directory" prints 'Program Files\DynaKV' registry "$environment_key" Path
check "Installed apps has DynaKV" prints DynaKV registry "$uninstall_key" DisplayName
check "the start menu has DynaKV Admin" \
    test -e "$WINEPREFIX/drive_c/ProgramData/Microsoft/Windows/Start Menu/Programs/DynaKV Admin.lnk"

echo "== window"
wine "$files/dynakv-admin.exe" --access-file 'C:\ProgramData\DynaKV\cluster.secret' "127.0.0.1:$port" \
    >"$work/admin.log" 2>&1 &
has_window() { xwininfo -root -tree | grep -q 'DynaKV Admin'; }
check "DynaKV Admin opens a window" within 60 has_window
sleep 1 # For the picture: the keys appear when the node has answered.
xwd -root -silent | convert xwd:- "$build/window.png"
check "an upgrade waits until the window is closed" ends_with 2 install "$setup" /S
timeout 60 wine taskkill /F /IM dynakv-admin.exe >/dev/null 2>&1 || true

echo "== join from a second machine"
secret=$(<"$data/cluster.secret")
machine second
if ((EUID == 0)); then # Only root can give a file to another user.
    for planted in "$data"{,/dynakv.conf,/cluster.secret,/data}; do
        mkdir -p "$data/data"
        touch "$planted"
        chown nobody "$planted"
        check "it refuses a ${planted##*/} of another user" ends_with 2 install "$setup" /S
        rm -r "$data"
    done
fi
check "a part can be left out" install "$setup" /S /PARTS=server,client "/LISTEN=127.0.0.1:$((port + 1))" \
    "/JOIN=127.0.0.1:$port" "/SECRET=$secret"
check "DynaKV Admin is not there" test ! -e "$files/dynakv-admin.exe"
port=$((port + 1)) check "the second node has the value" within 60 prints hello dynakv get greeting
check "uninstall /PURGE deletes the data" uninstall /PURGE
check "nothing is left" within 60 test ! -e "$data"
without_sc() { WINEDLLOVERRIDES="$WINEDLLOVERRIDES;sc.exe=d" "$@"; }
check "it fails if it cannot create the service" ends_with 3 without_sc install "$setup" /S /PARTS=server

echo "== crash, and a log that is too large"
machine first
service_process() {
    local id
    for id in $(pgrep -f 'DynaKV.dynakvd.exe --service'); do
        if grep -qzFx "WINEPREFIX=$WINEPREFIX" "/proc/$id/environ"; then echo "$id"; fi
    done
}
kill -9 "$(service_process)"
head -c 11000000 /dev/zero | tr '\0' '\n' >>"$data/log/dynakvd.log"
within 30 service start >/dev/null 2>&1 || true
check "the data survives a crash" within 60 prints hello dynakv get greeting
small_log() { (($(stat -c %s "$data/log/dynakvd.log") < 100000)) && [[ -s "$data/log/dynakvd.old.log" ]]; }
check "the log starts again" within 60 small_log

echo "== upgrade"
makensis -V1 '-XSetCompressor /FINAL zlib' -DVERSION=99.0.0 "-DSTAGE=$build/stage" "-DBUILD=$build" \
    "-DOUTPUT=$work/newer.exe" "-DLICENCE=$PWD/LICENSE" installer/windows/dynakv.nsi
echo 'slow-request-ms = 2000' >>"$data/dynakv.conf"
before=$(service_process)
check "an upgrade over the running service succeeds" install "$work/newer.exe" /S
check "the service is a new process" not test "$before" = "$(service_process)"
check "the old one stopped cleanly" grep -q 'dynakv.app: stopped' "$data/log/dynakvd.log"
check "Installed apps has the new version" prints 99.0.0 registry "$uninstall_key" DisplayVersion
check "the configuration is kept" grep -q 'slow-request-ms = 2000' "$data/dynakv.conf"
check "the data is served" within 60 prints hello dynakv get greeting

echo "== remove, and install again"
check "the service is registered" registry "$service_key" ImagePath
check "uninstall removes the programs" uninstall
check "the service is gone" within 60 not registry "$service_key" ImagePath
check "the PATH is as before" not prints DynaKV registry "$environment_key" Path
check "Installed apps has no DynaKV" not registry "$uninstall_key" DisplayName
check "the data is still there" test -s "$data/data/storage.db"
traced() { WINEDEBUG=-all,+process "$@" 2>"$work/trace"; }
check "it can be installed again" traced install "$setup" /S /FIREWALL
check "it asks for the firewall rule" grep -q 'firewall add rule' "$work/trace"
check "the old data is served" within 60 prints hello dynakv get greeting

summary
