#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Makes the RPMs of a finished build and checks their contents without installing them. Does not need root.
#
#   installer/tests/rpm_contents.sh [BUILD]     (default: build/package)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=${1:-build/package}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source installer/tests/checks.sh
(cd "$build" && rm -f ./*.rpm && cpack -G RPM >/dev/null)

query() { rpm --dbpath "$work" --query "${@:2}" --package "$build/dynakv-$1"-*.rpm; }
files() { query "$1" --queryformat '[%{FILEMODES:perms} %{FILEUSERNAME} %{FILENAMES} %{FILEFLAGS:fflags}\n]'; }
owns_only_its_paths() { ! query "$1" --list | grep -v dynakv; }

for entry in server:dynakvd client:dynakv admin:dynakv-admin; do
    package=${entry%:*}
    check "$package has its program" prints "-rwxr-xr-x root /usr/bin/${entry#*:} " files "$package"
    check "$package has the licence" prints /LICENSE files "$package"
    check "$package requires Qt" prints libQt6Core query "$package" --requires
    check "$package owns no directory of the system" owns_only_its_paths "$package"
done
check "the server has its unit" prints /usr/lib/systemd/system/dynakvd.service files server
for file in /usr/lib/systemd/system/dynakv-backup.{service,timer} /usr/share/dynakv/deploy/alerts.yml; do
    check "the server has ${file##*/}" prints "$file" files server
done
check "the server has the backup script" prints '-rwxr-xr-x root /usr/bin/dynakv-backup ' files server
check "an upgrade keeps changes to the configuration" prints '/etc/dynakv/dynakv.conf cn' files server
check "the server requires the command line" prints dynakv-client query server --requires
check "the server requires no GUI library" not prints libQt6Gui query server --requires
check "the server creates its user" prints useradd query server --queryformat '%{PREIN}'
check "the server creates a secret" prints 'dynakv secret' query server --queryformat '%{POSTIN}'
check "removal stops the server" prints 'disable --now' query server --queryformat '%{PREUN}'
check "the completion is where zsh looks" prints /zsh/site-functions/_dynakv files client
summary
