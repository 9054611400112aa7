#!/bin/sh
# Saves pictures of the main states of DynaKV Admin, light and dark, at 1x and 2x. Takes a quarter of an hour.
#   tests/gui/screenshots/screenshots.sh BUILD_DIRECTORY PICTURES
# pictures.sh makes those of the documents.
set -eu
if [ $# -ne 2 ]; then
    echo "usage: $0 BUILD_DIRECTORY PICTURES" >&2
    exit 64
fi
cmake --build "$1" --target dynakvd admin_screenshots cluster_screenshots sample_screenshots
mkdir -p "$2"
echo '{"screens":[{"name":"desktop","width":3840,"height":2160}]}' >"$2/screen.json"
export QT_QPA_PLATFORM="offscreen:configfile=$2/screen.json"
for scale in 1 2; do
    export QT_SCALE_FACTOR=$scale
    for theme in light dark; do
        "$1/tests/gui/admin_screenshots" "$2" $theme
    done
    "$1/tests/gui/sample_screenshots" "$2" pages
    for nodes in 3 6 30; do
        "$1/tests/gui/cluster_screenshots" "$2" $nodes
    done
done
