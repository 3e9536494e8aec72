# How Prometheus finds a holdfast cluster. The rules select by these job names.
global:
  # The rules count on it: with longer intervals one answer that is lost would call somebody at night.
  scrape_interval: 5s
  scrape_timeout: 4s
  evaluation_interval: 5s
scrape_configs:
  - job_name: holdfast-node # listen-http of each holdfastd
    static_configs:
      - targets: ["10.0.0.1:7201", "10.0.0.2:7201", "10.0.0.3:7201"]
  - job_name: holdfast-gateway # listen-monitoring of each holdfast-gateway
    # If the gateways serve HTTPS, with a name from their certificate:
    # scheme: https
    # tls_config: {server_name: shop.example}
    static_configs:
      - targets: ["10.0.0.1:8082", "10.0.0.2:8082"]
  - job_name: holdfast-relay # listen of each holdfast-relay
    static_configs:
      - targets: ["10.0.0.1:8090"]
rule_files: [holdfast.rules.yml]
