# For a Prometheus on a host that `holdfastctl setup` made. The rules select by these job names.
# For several hosts, or a Prometheus on another host, see /usr/share/doc/holdfast/operations/monitoring.md.
global:
  # The rules count on it: with longer intervals one answer that is lost would call somebody at night.
  scrape_interval: 5s
  scrape_timeout: 4s
  evaluation_interval: 5s
scrape_configs:
  - job_name: holdfast-node
    static_configs:
      - targets: ["127.0.0.1:7201"]
  - job_name: holdfast-gateway # holdfast-gateway and holdfast-admin; both accept plain HTTP from this host
    static_configs:
      - targets: ["127.0.0.1:8082", "127.0.0.1:8081"]
  - job_name: holdfast-relay # remove this job if you have no PostgreSQL
    static_configs:
      - targets: ["127.0.0.1:8090"]
rule_files: [holdfast.rules.yml]
