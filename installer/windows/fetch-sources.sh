#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Unpacks source packages of Debian into DIRECTORY/NAME-VERSION, unless they are there already. Prints their
# names and versions, for the bill of materials. Uses the mirrors of this system, with lists of its own.
#
#   installer/windows/fetch-sources.sh DIRECTORY NAME...
set -euo pipefail
mkdir -p "$1/lists/partial"
cd "$1"
shift
own=(-qq -o Dir::Etc::sourcelist="$PWD/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o Dir::State::lists="$PWD/lists" -o Dir::Cache::srcpkgcache= -o Dir::Cache::pkgcache=
    -o APT::Sandbox::User=root)

list_mirrors() {
    # shellcheck disable=SC2016 # apt replaces these names.
    apt-get indextargets --no-release-info --format 'deb-src $(REPO_URI) $(RELEASE) main' \
        'Identifier: Packages' 'Component: main' | grep ' bookworm[a-z-]* ' | sort -u
}

for name in "$@"; do
    if compgen -G "$name-*/" >/dev/null; then continue; fi
    list_mirrors >sources.list
    apt-get "${own[@]}" update
    apt-get "${own[@]}" source "$name" || {
        echo "warning: the mirror lacks the newest sources of $name; security updates may be missing"
        apt-get "${own[@]}" source "$name/bookworm"
    }
done >&2
sed -sn '1s/ (\(.*\)).*/ \1/p' ./*/debian/changelog
