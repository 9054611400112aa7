#!/bin/sh
# Saves pictures of the main states of DynaKV Admin, light and dark, at 1x, 1.5x and 2x:
#   tests/gui/screenshots.sh BUILD_DIRECTORY PICTURES
set -eu
if [ $# -ne 2 ]; then
    echo "usage: $0 BUILD_DIRECTORY PICTURES" >&2
    exit 64
fi
cmake --build "$1" --target dynakvd admin_screenshots
mkdir -p "$2"
echo '{"screens":[{"name":"laptop","width":1920,"height":1080}]}' >"$2/screen.json"
for scale in 1 1.5 2; do
    for theme in light dark; do
        QT_QPA_PLATFORM="offscreen:configfile=$2/screen.json" QT_SCALE_FACTOR=$scale \
            "$1/tests/gui/admin_screenshots" "$2" $theme
    done
done
