# Unit tests of deploy/alerts.yml, for `promtool test rules`. tst_deploy.py runs them, and checks with real nodes that
# the metrics behave like these series. A failed scrape sets `up` to 0, and marks the other series of the node stale.
rule_files: [../../deploy/alerts.yml]
evaluation_interval: 15s
tests:
  - name: one dead node is a warning, a second one is critical
    interval: 15s
    input_series:
      - {series: 'up{job="dynakv", instance="a"}', values: 1x40}
      - {series: 'up{job="dynakv", instance="b"}', values: 1x19 0x20}
      - {series: 'up{job="dynakv", instance="c"}', values: 1x3 0x36}
      - {series: 'dynakv_ready{job="dynakv", instance="a"}', values: 1x40}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="no_majority"}', values: 0x19 1x20}
    alert_rule_test:
      - {eval_time: 1m45s, alertname: DynaKVNodeDown}
      - eval_time: 2m
        alertname: DynaKVNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: dynakv, instance: c}
            exp_annotations: {summary: "c does not answer, or the token of Prometheus has expired."}
      - {eval_time: 5m15s, alertname: DynaKVNoMajority}
      - eval_time: 5m30s
        alertname: DynaKVNoMajority
        exp_alerts: &no_majority
          - exp_labels: {severity: critical, job: dynakv}
            exp_annotations:
              summary: No node that Prometheus can scrape reaches a majority. Redis clients, counters and locks fail.

  - name: a total outage is critical, although another cluster is healthy
    interval: 15s
    input_series:
      - {series: 'up{job="dynakv", instance="a"}', values: 1x3 0x10}
      - {series: 'dynakv_ready{job="dynakv", instance="a"}', values: 1x3 stale}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="no_majority"}', values: 0x3 stale}
      - {series: 'dynakv_ready{job="other", instance="z"}', values: 1x14}
      - {series: 'dynakv_cluster_problems{job="other", instance="z", code="no_majority"}', values: 0x14}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: DynaKVNoMajority}
      - {eval_time: 1m30s, alertname: DynaKVNoMajority, exp_alerts: *no_majority}

  - name: one node that is cut off is not critical, unless the other node is not ready
    interval: 15s
    input_series:
      - {series: 'dynakv_ready{job="dynakv", instance="a"}', values: 1x20}
      - {series: 'dynakv_ready{job="dynakv", instance="b"}', values: 1x11 0x8}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="no_majority"}', values: 1x20}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="b", code="no_majority"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: DynaKVNoMajority}
      - {eval_time: 3m30s, alertname: DynaKVNoMajority, exp_alerts: *no_majority}

  - name: errors that last are critical
    interval: 15s
    input_series:
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key/{key}", code="200"}', values: 0+980x20}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key/{key}", code="503"}', values: _x4 20+20x16}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/readyz", code="200"}', values: 0+5000x20}
      - {series: 'dynakv_redis_commands_total{job="dynakv", command="get"}', values: 0+500x20}
      - {series: 'dynakv_redis_commands_total{job="dynakv", command="incr"}', values: 0+500x20}
      - {series: 'dynakv_redis_failures_total{job="dynakv", outcome="refused"}', values: 0x3 10+10x16}
      - {series: 'dynakv_redis_failures_total{job="dynakv", outcome="unknown"}', values: 0x3 10+10x16}
    alert_rule_test:
      - eval_time: 4m
        alertname: DynaKVRestErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: dynakv}
            exp_annotations: {summary: 2% of the REST requests fail.}
      - eval_time: 4m
        alertname: DynaKVRedisErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: dynakv}
            exp_annotations: {summary: 2% of the Redis commands fail.}

  - name: requests that an overloaded node refuses before any handler are errors
    interval: 15s
    input_series:
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="200"}', values: 0+75x20}
      - {series: 'dynakv_http_rejected_total{job="dynakv", reason="overload"}', values: 0+25x20}
    alert_rule_test:
      - eval_time: 4m
        alertname: DynaKVRestErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: dynakv}
            exp_annotations: {summary: 25% of the REST requests fail.}

  - name: one burst of errors does not fire
    interval: 15s
    input_series:
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="200"}', values: 0+10x20}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="503"}', values: 1x3 500x16}
      - {series: 'dynakv_redis_commands_total{job="dynakv", command="incr"}', values: 0+10x3 540+10x16}
      - {series: 'dynakv_redis_failures_total{job="dynakv", outcome="unknown"}', values: 0x3 500x16}
    promql_expr_test:
      - {eval_time: 5m, expr: 'max_over_time(ALERTS{alertname=~".*Errors", alertstate="firing"}[5m])'}

  - name: rare errors, health checks and mistakes of clients do not fire
    interval: 15s
    input_series:
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="200"}', values: 0+900x20}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="412"}', values: 0+95x20}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/key", code="503"}', values: 0+5x20}
      - {series: 'dynakv_http_requests_total{job="dynakv", route="/readyz", code="503"}', values: 0+500x20}
      - {series: 'dynakv_http_rejected_total{job="dynakv", reason="unauthorized"}', values: 0+500x20}
      - {series: 'dynakv_redis_commands_total{job="dynakv", command="incr"}', values: 0+1000x20}
      - {series: 'dynakv_redis_failures_total{job="dynakv", outcome="refused"}', values: 0+5x20}
    alert_rule_test:
      - {eval_time: 5m, alertname: DynaKVRestErrors}
      - {eval_time: 5m, alertname: DynaKVRedisErrors}

  - name: writes that keep failing at a limit are critical, and one burst is not
    interval: 1m
    input_series:
      - {series: 'dynakv_writes_beyond_limit_total{job="dynakv", instance="a"}', values: 0x3 50x20 51+1x20}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="writes_beyond_limit"}', values: 1x44}
    alert_rule_test:
      - {eval_time: 8m, alertname: DynaKVWritesBeyondLimit}
      - {eval_time: 15m, alertname: DynaKVWritesBeyondLimit}
      - {eval_time: 15m, alertname: DynaKVNeedsAttention}
      - eval_time: 36m
        alertname: DynaKVWritesBeyondLimit
        exp_alerts:
          - exp_labels: {severity: critical, job: dynakv}
            exp_annotations: {summary: "Writes keep failing, because a value, a key or a transaction is too large."}

  - name: an expiring token fires one alert, which names it
    interval: 15s
    input_series:
      - {series: 'dynakv_token_expiring{job="dynakv", instance="a", token="1f", name="shop"}', values: 1x40}
      - {series: 'dynakv_token_expiring{job="dynakv", instance="b", token="1f", name="shop"}', values: 1x40}
      - {series: 'dynakv_token_expiring{job="dynakv", instance="a", token="2e", name="ci"}', values: 0x40}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="token_expiring"}', values: 2x40}
      - {series: 'dynakv_cluster_problems{job="dynakv", instance="a", code="disk_slow"}', values: 1x40}
    alert_rule_test:
      - eval_time: 10m
        alertname: DynaKVTokenExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: dynakv, token: 1f, name: shop}
            exp_annotations: {summary: The token shop (1f) is in use and expires soon.}
      - eval_time: 10m
        alertname: DynaKVNeedsAttention
        exp_alerts:
          - exp_labels: {severity: warning, job: dynakv, code: disk_slow}
            exp_annotations: {summary: The cluster reports disk_slow. `dynakv status` names the node.}

  - name: an old backup fires until the next one, although another machine has a recent backup
    interval: 1m
    input_series:
      - {series: 'dynakv_backup_last_success_timestamp_seconds{job="node", instance="a"}', values: 0x1619 97200x10}
      - {series: 'dynakv_backup_last_success_timestamp_seconds{job="node", instance="z"}', values: 0+60x1630}
    alert_rule_test:
      - {eval_time: 26h, alertname: DynaKVBackupIsOld}
      - eval_time: 26h16m
        alertname: DynaKVBackupIsOld
        exp_alerts:
          - exp_labels: {severity: warning, job: node, instance: a}
            exp_annotations: &no_backup {summary: No complete backup was reported in the last 26 hours.}
      - {eval_time: 27h1m, alertname: DynaKVBackupIsOld}

  - name: a missing time of the last backup fires, but not during a short restart
    interval: 1m
    input_series:
      - {series: 'dynakv_backup_last_success_timestamp_seconds{job="node"}', values: _x20 0x9 stale _x9 0x10}
    alert_rule_test:
      - eval_time: 15m
        alertname: DynaKVBackupIsOld
        exp_alerts: [{exp_labels: {severity: warning}, exp_annotations: *no_backup}]
      - {eval_time: 39m, alertname: DynaKVBackupIsOld}
