#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns a directory with the packages for one Debian release into an apt repository, signed with the
# default key of gpg. URL is where you will publish the directory. Users copy its file dynakv.sources,
# which contains the public key, to /etc/apt/sources.list.d.
#
#   installer/linux/apt-repository.sh DIRECTORY URL
set -euo pipefail
url=${2:?name a directory and its URL}
cd "$1"
rm -f InRelease
apt-ftparchive packages . >Packages
release=$(apt-ftparchive -o APT::FTPArchive::Release::Origin=DynaKV release .)
key=$(gpg --batch --status-fd 1 --clearsign --output InRelease <<<"$release" | awk '/SIG_CREATED/ { print $NF }')
{
    printf 'Types: deb\nURIs: %s\nSuites: ./\nSigned-By:\n' "$url"
    gpg --armor --export "${key:?}" | sed 's/^$/./; s/^/ /'
} >dynakv.sources
