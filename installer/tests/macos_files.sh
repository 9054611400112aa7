#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Checks the files for macOS on Debian, with the Linux programs of a finished build. It runs none of
# Apple's tools and none of the scripts of the package.
#
#   installer/tests/macos_files.sh [BUILD]     (default: build/package)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
cmake/install-dependencies.sh package-checks macos-checks
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source installer/tests/checks.sh
root=$work/root
installer/macos/stage.sh "${1:-build/package}" "$root"

value() { # PROPERTY-LIST KEY-OR-INDEX...
    python3 -c 'import plistlib, sys
value = plistlib.load(open(sys.argv[1], "rb"))
for key in sys.argv[2:]:
    value = value[int(key) if key.isdigit() else key]
print(value)' "$@"
}
contents=$root/$(value installer/macos/components.plist 0 RootRelativeBundlePath)/Contents
service=$root/Library/LaunchDaemons/org.dynakv.dynakvd.plist
version=$(value "$contents/Info.plist" CFBundleVersion)
check "the bundle names its program and its version" \
    prints "dynakv-admin $version" "$contents/MacOS/$(value "$contents/Info.plist" CFBundleExecutable)" --version
check "the bundle names a valid icon" \
    prints 512x512 icns2png --list "$contents/Resources/$(value "$contents/Info.plist" CFBundleIconFile)"
check "the service names the server" prints "dynakvd $version" "$root$(value "$service" ProgramArguments 0)" --version
check "the scripts stop this service" grep -x "service=system/$(value "$service" Label)" "$root/Library/DynaKV/stop.sh"
check "the package names its processor" value installer/macos/requirements.plist.in arch 0
check "the package has the files of deploy/" test -s "$root/Library/DynaKV/deploy/alerts.yml"
check "the scripts pass shellcheck" shellcheck installer/macos/scripts/* "$root"/usr/local/bin/*
check "the formula is valid Ruby" ruby -c installer/macos/dynakv.rb.in

# APPLE is set only after the libraries are found. Otherwise Qt would look for Apple's frameworks.
mkdir "$work/source"
cp -R admin-gui clients cmake daemon deploy installer resources shared CHANGELOG.md LICENSE "$work/source/"
sed 's/^add_subdirectory(shared)/set(APPLE ON)\nset(CMAKE_SYSTEM_NAME Darwin)\n&/' CMakeLists.txt \
    >"$work/source/CMakeLists.txt"
check "CMake runs with APPLE set" cmake -G Ninja -S "$work/source" -B "$work/build" -DDYNAKV_BUILD_TESTS=OFF
check "it chooses the sources for macOS" grep service_other.cpp "$work/build/compile_commands.json"
check "it installs the server" grep daemon/dynakvd "$work/build/installer/macos/cmake_install.cmake"
check "it installs nothing for systemd" not grep systemd "$work/build/installer/cmake_install.cmake"
summary
