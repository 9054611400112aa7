#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs the Debian packages that DynaKV needs. This is the only list of them. If no package is
# missing, the script does nothing and needs neither root nor a network. Debian's g++, CMake and Node.js
# are too old, so the script only checks the versions of those in the PATH.
#
#   cmake/install-dependencies.sh GROUP...           install what the groups need
#   cmake/install-dependencies.sh --list GROUP...    only print the package names
#
# DYNAKV_SKIP_DEPENDENCIES=1 makes it a no-op, for systems whose packages have other names.
set -euo pipefail

usage() {
    cat <<'TEXT'
Usage: cmake/install-dependencies.sh [--list] GROUP...

Groups:
  build           Ninja, Qt 6 and the libraries to build dynakvd and dynakv-admin; checks GCC and CMake
  run             also needed by run.sh
  test            also needed by the tests
  display         a virtual display and a window manager, for the tests of the window on X
  pictures        a font and two image tools, for the pictures and the animation of the documents
  lint            clang, clang-tidy, clang-format and shellcheck, for the second compiler and the style checks
  package         needed by cpack
  package-checks  checks the packages without installing them
  package-test    boots a new Debian in a directory and installs the packages there
  portable-test   tests the portable archive in other releases of Debian
  macos-checks    checks the files for macOS without a Mac
  release         makes the apt repository, the bill of materials and the signatures
  qt68            installs Debian 13 in a directory, to build and test with Qt 6.8
  container-test  builds and tests the container image
  windows         icon tools and NSIS, to build the installer for Windows
  windows-libraries
                  builds the libraries for it from source packages
  windows-test    Wine and a virtual display, to test it
  node            only checks Node.js
  clients         Go, to test the clients; checks Node.js
  redis           Redis and its clients for Python, PHP and Ruby, to test the Redis protocol
  failover        etcd, Redis and their clients, to compare what a failed node costs
  width           etcd, Redis, nginx and load generators, to compare the speed
  instructions    valgrind, to count the instructions of a request
  examples        Prometheus, two exporters, systemd and Python's packaging, to check deploy/ and the clients
TEXT
}

# Prints the packages of one group. `a|b` means: b if the distribution has no a.
packages_of() {
    case "$1" in
    build)
        echo "libc6-dev binutils ninja-build ccache pkg-config"
        # The CMake file of Qt HttpServer needs Qt WebSockets, but its package does not depend on it.
        echo "qt6-base-dev qt6-httpserver-dev qt6-websockets-dev qt6-svg-dev|libqt6svg6-dev"
        echo "qt6-svg-plugins|libqt6svg6 qt6-image-formats-plugins"
        echo "libabsl-dev liblua5.1-0-dev libssl-dev libxxhash-dev libyaml-dev rapidjson-dev zlib1g-dev"
        ;;
    run) echo "curl fonts-inter redis-tools" ;;
    test) echo "curl iproute2 fonts-dejavu-core nginx haproxy openssl python3 libfaketime" ;;
    pictures) echo "fonts-inter gifsicle imagemagick" ;;
    display) echo "xvfb openbox" ;;
    lint) echo "clang-22 libclang-rt-22-dev clang-tidy-22 clang-format-22 lld-22 shellcheck git patch golang-etcd-server-dev" ;;
    package) echo "dpkg-dev file git" ;;
    package-checks) echo "desktop-file-utils appstream lintian man-db shellcheck rpm" ;;
    package-test) echo "mmdebstrap systemd-container" ;;
    portable-test) echo "mmdebstrap iproute2 xvfb x11-apps x11-utils imagemagick" ;;
    macos-checks) echo "librsvg2-bin icnsutils python3 ruby" ;;
    release) echo "apt-utils gnupg python3" ;;
    qt68) echo "mmdebstrap" ;;
    container-test) echo "mmdebstrap buildah iproute2 python3 python3-yaml curl" ;;
    windows) echo "librsvg2-bin icoutils nsis dpkg-dev" ;;
    windows-libraries) echo "dpkg-dev make perl python3 xz-utils" ;;
    windows-test) echo "wine wine64 xvfb x11-apps x11-utils imagemagick fonts-dejavu-core procps curl" ;;
    node) ;;
    clients) echo "golang-go" ;;
    redis)
        echo "openssl redis-server redis-tools python3-redis python3-django python3-django-redis"
        echo "php-cli php-predis php-redis php-symfony-lock ruby ruby-redis ruby-activesupport ruby-sidekiq"
        ;;
    failover) echo "iproute2 etcd-server etcd-client golang-go golang-etcd-server-dev redis-server python3-redis" ;;
    width) echo "etcd-server redis-server nginx-light nghttp2-client wrk golang-go golang-etcd-server-dev python3" ;;
    instructions) echo "valgrind python3" ;;
    examples)
        echo "prometheus prometheus-node-exporter prometheus-redis-exporter systemd"
        echo "openssl python3-setuptools python3-wheel redis-tools"
        ;;
    *)
        echo "install-dependencies: unknown group '$1'" >&2
        usage >&2
        return 2
        ;;
    esac
}

require_version() { # NAME OLDEST-VERSION COMMAND...
    local found
    found=$("${@:3}" 2>/dev/null | grep -m 1 -oE '[0-9]+(\.[0-9]+)*') || true
    if ! printf '%s\n' "$2" "$found" | sort --check=quiet --version-sort; then
        echo "install-dependencies: DynaKV needs $1 $2 or newer, but the PATH has ${found:-none}." >&2
        echo "Install it, or let micromamba fetch it from conda-forge. In the checkout, run:" >&2
        # shellcheck disable=SC2016
        echo '    PATH=$(.ci/toolchain.sh):$PATH' >&2
        return 1
    fi
}

check_tools_of() { # GROUP
    case "$1" in
    build)
        require_version GCC 16 g++ -dumpfullversion
        require_version CMake 4.4 cmake --version
        ;;
    node | clients | width) require_version Node.js 26 node --version ;;
    esac
}

is_installed() {
    [[ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" == installed ]]
}

exists_in_archive() {
    apt-cache show --no-all-versions "$1" >/dev/null 2>&1
}

as_root() {
    if [[ "$(id -u)" == 0 ]]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        echo "install-dependencies: this needs root, and sudo is not installed. Run this as root, then try again:" >&2
        echo "    $*" >&2
        return 1
    fi
}

# A new machine often updates itself in its first minutes and locks apt. `apt-get install` can wait for
# the lock, but `apt-get update` cannot.
readonly lock_seconds=600
update_lists() {
    local output is_said=0 deadline=$((SECONDS + lock_seconds))
    until output=$(as_root env LC_ALL=C apt-get update -q 2>&1); do
        if [[ "$output" != *"Could not get lock"* ]] || ((SECONDS >= deadline)); then
            echo "$output" >&2
            return 1
        fi
        if ((!is_said)); then
            echo "Another program is using apt. Waiting for it for up to $((lock_seconds / 60)) minutes."
            is_said=1
        fi
        sleep 1
    done
}

# Stops and disables the services of newly installed packages. The tests start nginx and haproxy
# themselves, and the services would occupy port 80 on a developer's machine.
quieten_services() { # PACKAGE...
    local name
    for name in "$@"; do
        case "$name" in nginx | haproxy | prometheus* | redis-server) ;; etcd-server) name=etcd ;; *) continue ;; esac
        if [[ -d /run/systemd/system ]]; then
            as_root systemctl --quiet disable --now "$name.service"
        elif [[ -x "/etc/init.d/$name" ]]; then
            as_root "/etc/init.d/$name" stop >/dev/null || true
            as_root update-rc.d "$name" disable
        fi
    done
}

main() {
    local list_only=0
    local -a groups=() wanted=() missing=() chosen=()
    while (($#)); do
        case "$1" in
        --list) list_only=1 ;;
        -h | --help)
            usage
            return 0
            ;;
        *) groups+=("$1") ;;
        esac
        shift
    done
    if ((${#groups[@]} == 0)); then
        usage >&2
        return 2
    fi

    local group words
    for group in "${groups[@]}"; do
        words=$(packages_of "$group") || return 2
        # packages_of prints a string, which must be split into words here.
        # shellcheck disable=SC2206
        wanted+=($words)
    done
    if ((list_only)); then
        printf '%s\n' "${wanted[@]}"
        return 0
    fi
    if [[ -n "${DYNAKV_SKIP_DEPENDENCIES:-}" ]]; then
        return 0
    fi
    if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
        echo "install-dependencies: packages can be installed automatically only on Debian." >&2
        echo "DynaKV needs Qt 6.4 or newer, GCC 16, CMake 4.4 and the contents of these Debian packages:" >&2
        printf '    %s\n' "${wanted[@]}" >&2
        echo "Install them, then run this again with DYNAKV_SKIP_DEPENDENCIES=1." >&2
        return 1
    fi

    for group in "${groups[@]}"; do
        check_tools_of "$group"
    done

    local entry name found
    for entry in "${wanted[@]}"; do
        found=0
        for name in ${entry//|/ }; do
            if is_installed "$name"; then
                found=1
            fi
        done
        if ((!found)); then
            missing+=("$entry")
        fi
    done
    if ((${#missing[@]} == 0)); then
        return 0
    fi

    echo "Installing ${#missing[@]} missing packages: ${missing[*]}"
    update_lists
    for entry in "${missing[@]}"; do
        found=0
        for name in ${entry//|/ }; do
            if ((!found)) && exists_in_archive "$name"; then
                chosen+=("$name")
                found=1
            fi
        done
        if ((!found)); then
            echo "install-dependencies: the package '$entry' is not available for this system." >&2
            echo "DynaKV needs Debian 12 or newer, because older releases have no Qt HTTP server." >&2
            return 1
        fi
    done
    as_root env DEBIAN_FRONTEND=noninteractive apt-get -o "DPkg::Lock::Timeout=$lock_seconds" \
        install -y -q --no-install-recommends "${chosen[@]}"
    quieten_services "${chosen[@]}"
}

main "$@"
