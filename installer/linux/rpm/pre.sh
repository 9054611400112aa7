#!/bin/sh
# Creates the user of the server.
getent group dynakv >/dev/null || groupadd --system dynakv
getent passwd dynakv >/dev/null || useradd --system --gid dynakv --home-dir /var/lib/dynakv \
    --no-create-home --shell /usr/sbin/nologin --comment "DynaKV server" dynakv
