# Prometheus for the cluster that `streamsocial up` or `streamsocial demo` starts on this machine:
#
#   prometheus --config.file=deploy/prometheus/prometheus.yml --storage.tsdb.path=/tmp/prometheus
#
# Both engines serve /metrics on the same ports with the same names. Apache Kafka needs the JMX exporter for this, with
# ../jmx-exporter.yml.
global:
  # One second is short enough for a test of three minutes and a failover of two seconds. In production, 15s is enough
  # (also for evaluation_interval). The rules' waiting times work with both.
  scrape_interval: 1s
  scrape_timeout: 1s
  evaluation_interval: 1s
  external_labels:
    cluster: streamsocial

rule_files:
  - alerts.yml

# Where alerts are sent. Without an Alertmanager, they are on Prometheus's own page and in the Grafana board.
# Its usual port, 9093, belongs to broker 2 here, so start it with --web.listen-address=127.0.0.1:9193 and
# --cluster.listen-address= (which would take 9094, the port of broker 3).
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ['127.0.0.1:9193']

scrape_configs:
  # List every node here, with its id as the label `node`. The rules ignore targets that `nodes remove` has removed.
  - job_name: kafka
    static_configs:
      - targets: ['127.0.0.1:9404']
        labels: {node: '1'}
      - targets: ['127.0.0.1:9405']
        labels: {node: '2'}
      - targets: ['127.0.0.1:9406']
        labels: {node: '3'}
  # The monitor in `up`, `demo` and `dashboard`: consumer lag with kafka_exporter's names, the verdict, the canary, and
  # what the platform's users find. If it needs a token, as after `up --secure`: authorization: {credentials_file: …}.
  - job_name: streamsocial
    static_configs:
      - targets: ['127.0.0.1:8080']
