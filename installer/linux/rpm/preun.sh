#!/bin/sh
# Stops the server when the package is removed ($1 is 0). The data, the secret and the user stay.
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now dynakv-backup.timer dynakvd.service || true
fi
