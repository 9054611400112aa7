#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Removes what the .pkg installed. Only --purge deletes the data, configuration, secret and user.
set -euo pipefail
if ((EUID != 0)) || [[ "${1:---purge}" != --purge ]]; then
    echo "Usage: sudo /Library/DynaKV/uninstall.sh [--purge]" >&2
    exit 2
fi
/Library/DynaKV/stop.sh
rm -rf /Library/DynaKV /Library/LaunchDaemons/org.dynakv.dynakvd.plist /usr/local/bin/{dynakv,dynakvd}
pkgutil --forget org.dynakv.server
if [[ "${1:-}" == --purge ]]; then
    rm -rf /var/lib/dynakv /var/log/dynakv /etc/dynakv
    dscl . -delete /Users/_dynakv
    dscl . -delete /Groups/_dynakv
else
    echo "The data stays in /var/lib/dynakv, and the configuration in /etc/dynakv."
fi
