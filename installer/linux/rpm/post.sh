#!/bin/sh
# Creates the data directory and the secret. $1 is 1 for a first installation, and more for an upgrade.
# As usual on Fedora, the administrator enables the service. An upgrade restarts it if it runs.
set -e
[ -d /var/lib/dynakv ] || install -d -m 0750 -o dynakv -g dynakv /var/lib/dynakv
if [ "$1" = 1 ] && ! [ -e /etc/dynakv/cluster.secret ]; then
    dynakv secret /etc/dynakv/cluster.secret >/dev/null
    chown root:dynakv /etc/dynakv/cluster.secret
    chmod 0640 /etc/dynakv/cluster.secret
fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || true
    systemctl try-restart dynakvd.service || true
fi
