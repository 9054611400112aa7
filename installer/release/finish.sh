#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Completes a directory of packages for a release. Adds the sources, the Homebrew formula, the bill of
# materials and the checksums, and signs the checksums with the default key of gpg.
#
#   installer/release/finish.sh DIRECTORY VERSION REPOSITORY-URL
set -euo pipefail
homepage=${3:?name a directory, a version and the URL of the repository}
version=$2
checkout=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
cd "$1"

sources=dynakv-$version.tar.gz
git -C "$checkout" archive --format=tar.gz "--prefix=dynakv-$version/" HEAD >"$sources"
sed -e "s|@HOMEPAGE@|$homepage|" -e "s|@URL@|$homepage/releases/download/v$version/$sources|" \
    -e "s|@SHA256@|$(sha256sum "$sources" | cut -d ' ' -f 1)|" "$checkout/installer/macos/dynakv.rb.in" >dynakv.rb
"$checkout/installer/release/bill-of-materials.py" "$version" ./*.libraries >"dynakv-$version.cdx.json"
sha256sum dynakv* >SHA256SUMS
gpg --batch --yes --armor --detach-sign SHA256SUMS
