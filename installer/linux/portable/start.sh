#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Starts the program of the same name with the libraries of this archive. A link to this file works too.
self=$(readlink -f "$0")
root=${self%/bin/*}
name=${self##*/}
# The plugins of another Qt do not work with this one.
unset QT_PLUGIN_PATH QT_QPA_PLATFORM_PLUGIN_PATH
# lib/NAME is the loader of the C library. It has this name so that `ps` and `top` show the program.
exec "$root/lib/$name" --library-path "$root/lib" --argv0 "$root/lib/$name" "$root/libexec/$name" "$@"
