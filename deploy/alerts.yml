# Alert rules for Prometheus. docs/recovery.md says what to do.
groups:
  - name: dynakv
    rules:
      - alert: DynaKVNodeDown
        expr: up{job="dynakv"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not answer, or the token of Prometheus has expired."}
      - alert: DynaKVRefusesWrites
        expr: dynakv_takes_writes == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} refuses writes. `dynakv status` says why."}
      - alert: DynaKVNeedsAttention
        expr: max by (job, code) (dynakv_cluster_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The cluster reports {{ $labels.code }}. `dynakv status` names the node."}
      - alert: DynaKVNoRoomForLoss
        expr: min by (job) (dynakv_placement_survives_loss) == 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "If a machine is lost, the others have no room for its data. Add a machine."}
      - alert: DynaKVDiskErrors
        expr: increase(dynakv_storage_sync_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} has errors."}
