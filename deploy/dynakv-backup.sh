#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Saves a compressed backup in DIRECTORY, checks it, and keeps the last seven. Then it writes the time to
# METRICS-FILE, for the textfile collector of node_exporter, if that file's directory exists. A failed backup
# changes nothing, and one without keys deletes no other. It asks the node of this machine, unless
# DYNAKV_ACCESS_FILE or `dynakv use` names a cluster.
# See "Daily backups" in docs/backups.md.
set -euo pipefail
readonly keep=7 config=/etc/dynakv/dynakv.conf

fail() {
    echo "dynakv-backup: $1" >&2
    exit 1
}

(($# == 1 || $# == 2)) || fail "usage: dynakv-backup DIRECTORY [METRICS-FILE]"
readonly directory=$1 metrics=${2:-} partial=$1/dynakv.partial

setting() { # NAME
    sed -nE "s/^\s*$1\s*=\s*(\"([^\"]*)\"|(\S*)).*/\2\3/p" "$config"
}

# dynakv uses these two variables only if nothing else names a cluster.
if [[ -r "$config" ]]; then
    export DYNAKV_LISTEN=${DYNAKV_LISTEN:-$(setting listen)}
    export DYNAKV_CLUSTER_SECRET_FILE=${DYNAKV_CLUSTER_SECRET_FILE:-$(setting cluster-secret-file)}
fi

# A backup has all values, so only its owner may read it.
umask 077
mkdir -p "$directory"
exec {lock}<"$directory"
flock --nonblock "$lock" || fail "another backup is being written to $directory"
trap 'rm -f "$partial"' EXIT

# A backup to a pipe stops with exit code 75 if its snapshot ends, for example because a node restarts.
for attempt in 1 2 3; do
    dynakv backup - | gzip >"$partial" && break
    status=$?
    ((status == 75 && attempt < 3)) || exit "$status"
done
report=$(dynakvd verify "$partial") || fail "the backup did not pass its check. $report"

# The new backup must be on the disk before an old one is deleted.
newest=$directory/dynakv-$(date -u +%Y%m%dT%H%M%SZ).backup.gz
sync "$partial"
mv "$partial" "$newest"
sync "$directory"

# The names sort by time. The new backup always stays, even if the clock was set back.
others=()
for file in "$directory"/dynakv-????????T??????Z.backup.gz; do
    if [[ "$file" != "$newest" ]]; then others+=("$file"); fi
done
# A node that is no member, or a cluster that was replaced, must not push the real backups out.
grep -qE '^content +[1-9]' <<<"$report" || others=()
for ((i = 0; i < ${#others[@]} - (keep - 1); i++)); do
    rm "${others[i]}"
done
echo "saved $newest"

if [[ -n "$metrics" && -d "$(dirname "$metrics")" ]]; then
    # node_exporter reads only files that end with .prom, so it never sees a half-written one.
    name=dynakv_backup_last_success_timestamp_seconds
    printf '%s\n' "# HELP $name When the last complete backup was finished." "# TYPE $name gauge" \
        "$name $(date +%s)" >"$metrics.partial"
    chmod 644 "$metrics.partial"
    mv "$metrics.partial" "$metrics"
fi
