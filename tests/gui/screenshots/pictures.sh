#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Renews the animation of the README and the pictures of the window in docs/pictures. Takes about five minutes.
#   tests/gui/screenshots/pictures.sh BUILD_DIRECTORY
set -eu
if [ $# -ne 1 ]; then
    echo "usage: $0 BUILD_DIRECTORY" >&2
    exit 64
fi
root=$(dirname "$0")/../../..
programs=$1/tests/gui
bytes_max=2000000
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

"$root/cmake/install-dependencies.sh" pictures
cmake --build "$1" --target dynakvd admin_screenshots sample_screenshots
echo '{"screens":[{"name":"desktop","width":3840,"height":2160}]}' >"$work/screen.json"
export QT_QPA_PLATFORM="offscreen:configfile=$work/screen.json"

"$programs/admin_screenshots" "$work" light
"$programs/sample_screenshots" "$work" pages
for pair in yaml:value history:history conflict:conflict sample-changes:changes sample-preview:preview \
    sample-six-nodes:cluster sample-queue:queue sample-load:activity; do
    cp "$work/light-1x-${pair%:*}.png" "$root/docs/pictures/admin-${pair#*:}.png"
done

"$programs/sample_screenshots" "$work" film
# All frames share one palette, so that only their changed pixels take space.
convert "$work"/frame-*0.png -append +dither -colors 255 -unique-colors "$work/palette.png"
mogrify -format gif +dither -remap "$work/palette.png" "$work"/frame-*.png
gifsicle --optimize=3 --delay=25 --loopcount "$work"/frame-*.gif --output "$work/admin.gif"
bytes=$(wc -c <"$work/admin.gif")
if [ "$bytes" -gt $bytes_max ]; then
    echo "$0: the animation has $bytes bytes, and may have only $bytes_max" >&2
    exit 1
fi
cp "$work/admin.gif" "$root/docs/pictures/admin.gif"
