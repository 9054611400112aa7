# shellcheck shell=bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Installs the compiler for Windows from conda-forge, and puts it first in the PATH. Source it from the root of
# the checkout.
mingw=$(.ci/tool.sh mingw gxx_impl_win-64=15)
PATH=$mingw/bin:$PATH

# Prints a checksum of the compiler's version and of the scripts that build the libraries. The archive of the
# libraries contains it, and build.sh builds them again if it differs.
recipe() {
    x86_64-w64-mingw32-g++ -dumpfullversion | cat - installer/windows/{build-libraries,fetch-sources}.sh | sha256sum
}
