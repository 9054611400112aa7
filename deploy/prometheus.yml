# Scrapes a protected cluster. docs/operations.md shows how to make the two files.
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: dynakv
    static_configs: [{targets: ["10.0.0.1:6660", "10.0.0.2:6660", "10.0.0.3:6660"]}]
    scheme: https
    tls_config: {ca_file: prometheus.access, server_name: node.dynakv.internal}
    authorization: {credentials_file: prometheus.token}
  # node_exporter on the machine that runs dynakv-backup.timer. It reports the time of the last backup.
  - job_name: node
    static_configs: [{targets: ["10.0.0.1:9100"]}]
