# Prometheus' configuration for three brokers on this machine; see docs/operate/monitor.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # One job for each cluster. Its name has to begin with "kronika".
  - job_name: kronika
    static_configs:
      - targets: ["127.0.0.1:9644", "127.0.0.1:9645", "127.0.0.1:9646"]
