# A tag vVERSION builds, tests and publishes all packages. A start by hand publishes nothing.
# installer/README.md lists the secrets.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  all:
    uses: ./.github/workflows/all.yml

  debian:
    strategy:
      fail-fast: false
      matrix:
        release: [12, 13]
    runs-on: ubuntu-24.04
    container:
      image: debian:${{ matrix.release }}
      options: --privileged --init # The tests make namespaces and mounts.
    env:
      RELEASE: ${{ matrix.release }}
    steps:
      - run: apt-get update && apt-get install -y git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 } # The checks compare with the released commit.
      - uses: mamba-org/setup-micromamba@v2
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, post-cleanup: none }
      - run: .ci/toolchain.sh >>"$GITHUB_PATH"
      - run: .ci/run seeds packages
      - run: cmake --preset package && cmake --build --preset package && mkdir dist
      - run: installer/tests/apt_repository.sh
      - name: Make and test the portable archive, and compare two builds
        if: matrix.release == 12
        run: |
          (cd build/package && cpack -G 'DEB;RPM')
          installer/linux/portable/build.sh
          installer/tests/portable.sh build/package/*.tar.gz
          installer/tests/reproducible.sh
          cp build/package/*.tar.gz dist/
          cp build/package/portable/*/libraries.txt dist/portable.libraries
      - name: Make the Debian packages
        run: |
          (cd build/package && cpack -D "CPACK_DEBIAN_PACKAGE_RELEASE=1deb$RELEASE")
          cp build/package/*-1deb*.deb dist/
          dpkg-query -W qt6-{base,httpserver,svg}-dev {libssl,libabsl,liblua5.1-0,libxxhash,libyaml,rapidjson,zlib1g}-dev \
            >"dist/debian$RELEASE.libraries"
          echo "libstdc++ $(g++ -dumpfullversion)" >>"dist/debian$RELEASE.libraries"
      - uses: actions/upload-artifact@v5
        with: { name: "debian${{ matrix.release }}", path: dist }

  fedora:
    runs-on: ubuntu-24.04
    container: fedora:latest
    steps:
      - run: dnf install -y git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, post-cleanup: none }
      - run: .ci/toolchain.sh cmake >>"$GITHUB_PATH" # Fedora has GCC 16.
      - name: Build
        run: |
          libraries=(qt6-qt{base,httpserver,websockets,svg}-devel
            {openssl,abseil-cpp,compat-lua,xxhash,libyaml,rapidjson,zlib-ng-compat}-devel)
          dnf install -y gcc-c++ libstdc++-static ninja-build rpm-build util-linux "${libraries[@]}"
          cmake --preset package -DDYNAKV_WARNINGS_AS_ERRORS=OFF
          cmake --build --preset package
          installer/tests/rpm_contents.sh
          mkdir dist
          cp build/package/*.rpm dist/
          rpm -q --queryformat '%{NAME} %{EVR}\n' libstdc++-static "${libraries[@]}" >dist/fedora.libraries
      - name: Install, use and remove
        run: |
          dnf install -y dist/*.rpm
          setpriv --reuid dynakv --regid dynakv --clear-groups dynakvd --config /etc/dynakv/dynakv.conf &
          dynakv health --wait 60s
          dynakv put greeting hello
          dynakv get greeting | grep hello
          kill $! && wait $!
          rpm -e dynakv-{server,client,admin}
          test -s /var/lib/dynakv/storage.db
      - uses: actions/upload-artifact@v5
        with: { name: fedora, path: dist }

  windows-build:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --init
    steps:
      - run: apt-get update && apt-get install -y git && git config --global safe.directory "$PWD"
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 } # The checks compare with the released commit.
      - uses: mamba-org/setup-micromamba@v2
        with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, post-cleanup: none }
      - run: .ci/toolchain.sh >>"$GITHUB_PATH"
      - run: .ci/run windows # Builds the libraries too, and writes their libraries.txt.
      - run: installer/tests/reproducible.sh build/windows
      - name: Collect the files
        run: |
          mkdir dist
          cp build/windows/dynakv-*-x64.exe dist/
          cat build/windows-{,small-}libraries/libraries.txt >dist/windows.libraries
          dpkg-query -W {libxxhash,rapidjson}-dev >>dist/windows.libraries
          micromamba list --prefix "$PWD/build/tools/mingw" |
            awk '$1 ~ /^(libgcc|libstdcxx)-devel|-(crt|winpthreads)-git$/ { print $1, $2 }' >>dist/windows.libraries
      - uses: actions/upload-artifact@v5
        with: { name: windows, path: dist }

  windows:
    needs: windows-build
    runs-on: windows-2022
    steps:
      - uses: actions/download-artifact@v5
        with: { name: windows }
      - name: Install, check the access lists, crash, upgrade and remove
        shell: pwsh
        run: |
          $PSNativeCommandUseErrorActionPreference = $true
          $env:Path += ";$env:ProgramFiles\DynaKV"
          function Invoke-Silently($file) {
            if ((Start-Process (Resolve-Path $file) /S -Wait -PassThru).ExitCode) { throw "$file failed" }
          }
          Invoke-Silently dynakv-*-x64.exe
          dynakv health --wait 60s
          dynakv put greeting hello

          # Fails unless exactly these accounts may read the content of the file.
          function Assert-Readers($file, $accounts) {
            $readers = (Get-Acl $file).Access |
              Where-Object { $_.AccessControlType -eq 'Allow' -and ([int]$_.FileSystemRights -band 1) } |
              ForEach-Object { $_.IdentityReference.Value } | Sort-Object -Unique
            if ("$readers" -ne "$($accounts | Sort-Object)") { throw "$file can be read by: $readers" }
          }
          dynakv compact
          foreach ($file in 'cluster.secret', 'dynakv.conf', 'data\storage.db', 'log\dynakvd.log') {
            Assert-Readers "$env:ProgramData\DynaKV\$file" `
              ('BUILTIN\Administrators', 'NT AUTHORITY\SYSTEM', 'NT SERVICE\dynakvd')
          }
          Set-Location $env:PUBLIC # Each user can read what inherits the list of this folder.
          dynakv secret own.secret
          dynakv token own.access --read-all
          dynakv backup own.backup
          foreach ($file in 'own.secret', 'own.access', 'own.backup') {
            Assert-Readers $file ([Security.Principal.WindowsIdentity]::GetCurrent().Name)
          }
          curl.exe --fail --cacert own.access -H '@own.access' --ssl-revoke-best-effort `
            https://127.0.0.1:6660/key/greeting
          Set-Location $env:GITHUB_WORKSPACE

          Stop-Process -Name dynakvd -Force -PassThru | Wait-Process
          dynakv health --wait 60s
          Invoke-Silently dynakv-*-x64.exe
          dynakv health --wait 60s
          if ("$(dynakv get greeting)" -notmatch 'hello') { throw 'the value is lost' }
          Invoke-Silently "$env:ProgramFiles\DynaKV\uninstall.exe"
          if (Test-Path "$env:ProgramFiles\DynaKV") { throw 'the programs are still there' }
          Get-Item "$env:ProgramData\DynaKV\data\storage.db"

  macos:
    runs-on: macos-15
    env:
      DYNAKV_APPLE_DEVELOPER: ${{ secrets.APPLE_DEVELOPER }}
    steps:
      - uses: actions/checkout@v5
      - name: Prepare signing and notarisation
        if: env.DYNAKV_APPLE_DEVELOPER != ''
        env:
          CERTIFICATES: ${{ secrets.APPLE_CERTIFICATES }}
          PASSWORD: ${{ secrets.APPLE_CERTIFICATES_PASSWORD }}
          APPLE_ID: ${{ secrets.APPLE_ID }}
          APPLE_TEAM: ${{ secrets.APPLE_TEAM }}
          APPLE_PASSWORD: ${{ secrets.APPLE_PASSWORD }}
        run: |
          base64 --decode <<<"$CERTIFICATES" >"$RUNNER_TEMP/certificates.p12"
          security create-keychain -p "$PASSWORD" release.keychain
          security set-keychain-settings release.keychain
          security list-keychains -d user -s release.keychain
          security default-keychain -s release.keychain
          security unlock-keychain -p "$PASSWORD" release.keychain
          security import "$RUNNER_TEMP/certificates.p12" -P "$PASSWORD" -T /usr/bin/codesign -T /usr/bin/productbuild
          security set-key-partition-list -S apple-tool:,apple: -k "$PASSWORD" release.keychain >/dev/null
          if [[ -n "$APPLE_ID" ]]; then
            xcrun notarytool store-credentials dynakv \
              --apple-id "$APPLE_ID" --team-id "$APPLE_TEAM" --password "$APPLE_PASSWORD"
            echo DYNAKV_NOTARY_PROFILE=dynakv >>"$GITHUB_ENV"
          fi
      - name: Build
        run: |
          installer/macos/build.sh
          mkdir dist
          cp build/macos/dynakv*.{pkg,dmg} dist/
          cp build/macos/libraries.txt dist/macos.libraries
      - name: Install, upgrade and remove, without Homebrew's Qt
        run: |
          brew uninstall --ignore-dependencies qtbase qthttpserver qtsvg abseil
          sudo installer -pkg dist/*.pkg -target /
          sudo dynakv health --wait 60s
          sudo dynakv put greeting hello
          sudo installer -pkg dist/*.pkg -target /
          sudo dynakv health --wait 60s
          sudo dynakv get greeting | grep hello
          sudo /Library/DynaKV/uninstall.sh
          sudo test -s /var/lib/dynakv/storage.db
          hdiutil attach dist/*.dmg
          "/Volumes/DynaKV Admin/DynaKV Admin.app/Contents/MacOS/dynakv-admin" --version
      - uses: actions/upload-artifact@v5
        with: { name: macos, path: dist }

  image:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - name: Build, and start three nodes
        run: |
          docker build -t dynakv .
          docker compose up -d
          for node in node1 node2 node3; do docker compose exec -T "$node" dynakv health --wait 60s; done
          docker compose exec -T node1 dynakv put greeting hello
          docker compose exec -T node3 dynakv get greeting | grep hello
          mkdir dist
          docker save dynakv | gzip -n >dist/dynakv-image.tar.gz
          docker compose exec -T node1 sh -c 'cat /var/lib/dpkg/status.d/*' |
            awk '/^Package:/ { name = $2 } /^Version:/ { print name, $2 }' >dist/image.libraries
      - uses: actions/upload-artifact@v5
        with: { name: image, path: dist }

  publish:
    if: success() && github.event_name == 'push' # Nothing is published unless each platform has passed.
    needs: [all, debian, fedora, windows, macos, image]
    runs-on: ubuntu-24.04
    environment: github-pages
    permissions: { contents: write, pages: write, id-token: write }
    steps:
      - uses: actions/checkout@v5
      - name: Compare the tag with the version
        run: grep -F "project(DynaKV VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - uses: actions/download-artifact@v5
        with: { path: dist, merge-multiple: true }
      - uses: actions/configure-pages@v5
        id: pages
      - name: Sign the files and make the apt repositories
        env:
          KEY: ${{ secrets.RELEASE_KEY }}
          SITE: ${{ steps.pages.outputs.base_url }}
        run: |
          cmake/install-dependencies.sh release
          gpg --batch --import <<<"$KEY"
          installer/release/finish.sh dist "${GITHUB_REF_NAME#v}" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          for release in 12 13; do
            mkdir -p "_site/debian$release"
            cp dist/*"-1deb$release"_*.deb "_site/debian$release/"
            installer/linux/apt-repository.sh "_site/debian$release" "$SITE/debian$release"
          done
          gpg --armor --export >_site/dynakv.asc
      - uses: actions/upload-pages-artifact@v4
      - run: gh release create "$GITHUB_REF_NAME" --notes-file CHANGELOG.md dist/dynakv* dist/SHA256SUMS*
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/deploy-pages@v4
