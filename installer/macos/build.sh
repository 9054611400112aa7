#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds the .pkg and the .dmg in build/macos, on a Mac with Homebrew. These variables are optional:
#
#   DYNAKV_APPLE_DEVELOPER   "NAME (TEAM)" of the two Developer ID certificates in the keychain: signs
#   DYNAKV_NOTARY_PROFILE    a profile of `xcrun notarytool store-credentials`: notarises
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
build=build/macos
developer=${DYNAKV_APPLE_DEVELOPER:-}
libraries=(qtbase qthttpserver qtsvg openssl@3 abseil libyaml rapidjson xxhash)
brew install cmake ninja librsvg libicns "${libraries[@]}"
# Homebrew's libraries need at least this macOS. Without a target, the programs would need its latest update too.
macos=$(sw_vers -productVersion | cut -d . -f 1).0
# Homebrew has no Lua 5.1. The formula names the source and its checksum.
formula_lua() { sed -n "/resource \"lua\"/,/end/s/^ *$1 \"\(.*\)\"/\1/p" installer/macos/dynakv.rb.in; }
mkdir -p "$build"
curl --fail --location --output "$build/lua.tar.gz" "$(formula_lua url)"
shasum -a 256 --check <<<"$(formula_lua sha256)  $build/lua.tar.gz"
tar -xzf "$build/lua.tar.gz" -C "$build"
MACOSX_DEPLOYMENT_TARGET=$macos installer/build-lua.sh "$build/lua-5.1.5" "$build/lua"
cmake --preset package -B "$build" -DDYNAKV_WARNINGS_AS_ERRORS=OFF -DDYNAKV_PRECOMPILE=OFF \
    "-DCMAKE_OSX_DEPLOYMENT_TARGET=$macos" "-DCMAKE_PREFIX_PATH=$PWD/$build/lua;$(brew --prefix)"
cmake --build "$build"
{ brew deps --union "${libraries[@]}" && echo "${libraries[@]}"; } | xargs brew list --versions >"$build/libraries.txt"
echo "lua 5.1.5" >>"$build/libraries.txt"

version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
pkg=$build/dynakv-$version-$(uname -m).pkg
dmg=$build/dynakv-admin-$version-$(uname -m).dmg
app=$build/root/Library/DynaKV/DynaKV.app
rm -rf "${build:?}"/{root,image}
installer/macos/stage.sh "$build" "$build/root"
cp "$build/lua-5.1.5/COPYRIGHT" "$app/Contents/Resources/LICENSE-Lua"
macdeployqt "$app" "-libpath=$(brew --prefix)/lib" -executable="$app"/Contents/MacOS/{dynakvd,dynakv}

# Apple's processors run only signed code. Without a certificate, the signature names nobody.
signing=(--force --sign -)
packing=(--distribution "$build/distribution.xml" --package-path "$build")
if [[ -n "$developer" ]]; then
    signing=(--force --sign "Developer ID Application: $developer" --timestamp --options runtime)
    packing+=(--sign "Developer ID Installer: $developer")
fi
find "$app" -depth \( -name '*.dylib' -o -name '*.framework' \) -exec codesign "${signing[@]}" {} +
codesign "${signing[@]}" "$app"/Contents/MacOS/{dynakvd,dynakv} "$app"
codesign --verify --deep --strict "$app"

pkgbuild --identifier org.dynakv.server --version "$version" --install-location / --root "$build/root" \
    --scripts installer/macos/scripts --component-plist installer/macos/components.plist "$build/server.pkg"
# Installer refuses other processors and older systems.
sed -e "s/@PROCESSOR@/$(uname -m)/" -e "s/@MACOS@/$macos/" \
    installer/macos/requirements.plist.in >"$build/requirements.plist"
productbuild --synthesize --product "$build/requirements.plist" --package "$build/server.pkg" "$build/distribution.xml"
productbuild "${packing[@]}" "$pkg"
ditto "$app" "$build/image/DynaKV Admin.app"
ln -s /Applications "$build/image/"
hdiutil create -ov -format UDZO -volname "DynaKV Admin" -srcfolder "$build/image" "$dmg"
codesign "${signing[@]}" "$dmg"

if [[ -n "${DYNAKV_NOTARY_PROFILE:-}" ]]; then
    for file in "$pkg" "$dmg"; do
        xcrun notarytool submit "$file" --keychain-profile "$DYNAKV_NOTARY_PROFILE" --wait
        xcrun stapler staple "$file" # Fails if Apple has rejected the file.
    done
fi
