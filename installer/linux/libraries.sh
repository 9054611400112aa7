#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Functions for the scripts that ship Debian's libraries. Load this file with `source`.

# Prints the paths of all libraries that the files need, including the loader. Fails if one is missing.
libraries_of() { # FILE...
    ldd "$@" | awk '
        /not found/ { print > "/dev/stderr"; exit 1 }
        $2 == "=>" { print $3 }
        /^\t\// && $2 != "=>" { print $1 }' | LC_ALL=C sort -u
}

# Prints the Debian packages that installed the files.
packages_of() { # FILE...
    local file
    for file in $(realpath "$@"); do
        # dpkg knows some files of /usr/lib only by their name in /lib.
        dpkg-query -S "$file" 2>/dev/null || dpkg-query -S "${file#/usr}" || exit
    done | grep -v '^diversion' | cut -d : -f 1 | LC_ALL=C sort -u
}
