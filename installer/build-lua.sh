#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Builds Lua 5.1.5 for a system that has no package of it. SOURCES is the unpacked archive, and is not changed.
# CC and AR name other tools. Give PREFIX to CMake in CMAKE_PREFIX_PATH.
#
#   installer/build-lua.sh SOURCES PREFIX
set -euo pipefail
mkdir -p "$2"/{include,lib,objects}
cp "$1"/src/*.{c,h} "$1/etc/lua.hpp" "$2/objects/"
cd "$2/objects"
rm lua.c luac.c print.c linit.c l{db,io,os}lib.c loadlib.c

replace() { # FILE OLD NEW: the line must be there afterwards. Debian's sources have some of the changes already.
    sed -i.old "s/$2/$3/" "$1"
    grep -qF "$3" "$1"
}
# A call could write beyond Lua's stack (CVE-2014-5461).
replace ldo.c 'luaD_checkstack(L, p->maxstacksize);' 'luaD_checkstack(L, p->maxstacksize + p->numparams);'
# A long has only 32 bits on Windows, but tonumber() must give the same on all members. So must string.format().
replace lbaselib.c 'unsigned long n;' 'unsigned long long n;'
replace lbaselib.c 'strtoul(' 'strtoull('
# Debian's luaconf.h includes this file.
echo '#define DEB_HOST_MULTIARCH ""' >lua5.1-deb-multiarch.h

"${CC:-cc}" -std=gnu99 -O2 -fwrapv -DLUA_USELONGLONG -D__USE_MINGW_ANSI_STDIO=1 -c ./*.c
ZERO_AR_DATE=1 "${AR:-ar}" rcs ../lib/liblua5.1.a ./*.o
cp lua.h luaconf.h lualib.h lauxlib.h lua.hpp lua5.1-deb-multiarch.h ../include/
