# Prometheus's configuration for compose.yaml in the project's root.
global:
  scrape_interval: 1s
  external_labels: {cluster: streamsocial}
  evaluation_interval: 1s

rule_files: [alerts.yml]

scrape_configs:
  # Add a line for each broker that joins.
  - job_name: kafka
    static_configs:
      - {targets: ['broker-1:9404'], labels: {node: '1'}}
      - {targets: ['broker-2:9404'], labels: {node: '2'}}
      - {targets: ['broker-3:9404'], labels: {node: '3'}}
  - job_name: streamsocial
    static_configs: [{targets: ['dashboard:8080']}]
    authorization: {credentials_file: /tokens/dashboard-token}
  - job_name: gateway
    static_configs: [{targets: ['platform:8081']}]
    authorization: {credentials_file: /tokens/metrics-token}
