# Scrape configuration for the Prometheus in compose.yaml.
global: { scrape_interval: 5s, evaluation_interval: 15s }
rule_files: [/etc/prometheus/rules/ferrite-alerts.yaml]
scrape_configs:
  - job_name: ferrite
    static_configs: [{ targets: ["node1:8080", "node2:8080", "node3:8080"] }]
