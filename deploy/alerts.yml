# Alert rules for Prometheus. They need a scrape at least every 30 seconds. docs/recovery.md says what to do.
groups:
  - name: dynakv
    rules:
      # Fires unless some node answers, is ready and reaches a majority. So it also covers a total outage.
      - alert: DynaKVNoMajority
        expr: >
          absent(dynakv_cluster_problems{job="dynakv", code="no_majority"} == 0
            and on (job, instance) dynakv_ready == 1)
        for: 30s
        labels: {severity: critical, job: dynakv}
        annotations:
          summary: No node that Prometheus can scrape reaches a majority. Redis clients, counters and locks fail.
      # Only requests for keys count, because a health check that gets 503 hurts no user.
      # In this rule and the next, `for` is longer than the range, so one short burst of errors does not fire.
      - alert: DynaKVRestErrors
        expr: >
          sum by (job) (rate(dynakv_http_requests_total{route=~"/key.*|/v1/keys|/v1/batch", code=~"5.."}[1m])
            or rate(dynakv_http_rejected_total{reason=~"overload|no_answer"}[1m]))
          / sum by (job) (rate(dynakv_http_requests_total{route=~"/key.*|/v1/keys|/v1/batch"}[1m])
            or rate(dynakv_http_rejected_total{reason=~"overload|no_answer"}[1m]))
          > 0.01
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $value | humanizePercentage }} of the REST requests fail."}
      - alert: DynaKVRedisErrors
        expr: >
          sum by (job) (rate(dynakv_redis_failures_total[1m])) / sum by (job) (rate(dynakv_redis_commands_total[1m]))
          > 0.01
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $value | humanizePercentage }} of the Redis commands fail."}
      # Such writes can be few among all requests, and still be every new order. One burst does not fire.
      - alert: DynaKVWritesBeyondLimit
        expr: sum by (job) (increase(dynakv_writes_beyond_limit_total[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "Writes keep failing, because a value, a key or a transaction is too large."}
      - alert: DynaKVNodeDown
        expr: up{job="dynakv"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer, or the token of Prometheus has expired."}
      - alert: DynaKVRefusesWrites
        expr: dynakv_takes_writes == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} refuses writes. `dynakv status` says why."}
      # An expiring token and writes beyond a limit have their own alerts.
      - alert: DynaKVNeedsAttention
        expr: max by (job, code) (dynakv_cluster_problems{code!~"token_expiring|writes_beyond_limit"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The cluster reports {{ $labels.code }}. `dynakv status` names the node."}
      - alert: DynaKVNoCapacityForLoss
        expr: min by (job) (dynakv_placement_survives_loss) == 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "If a machine is lost, the others have no space for its data. Add a machine."}
      - alert: DynaKVDiskErrors
        expr: increase(dynakv_storage_sync_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} has errors."}
      - alert: DynaKVTokenExpires
        expr: max by (job, token, name) (dynakv_token_expiring) == 1
        labels: {severity: warning}
        annotations: {summary: "The token {{ $labels.name }} ({{ $labels.token }}) is in use and expires soon."}
      # node_exporter reports the time that dynakv-backup.sh writes. The metric is absent if no backup has ever
      # succeeded, or if that machine is down. Remove this rule if you make backups in another way.
      - alert: DynaKVBackupIsOld
        expr: >
          absent(dynakv_backup_last_success_timestamp_seconds)
          or (time() - dynakv_backup_last_success_timestamp_seconds) / 3600 > 26
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "No complete backup was reported in the last 26 hours."}
