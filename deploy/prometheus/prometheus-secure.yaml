# SPDX-License-Identifier: Apache-2.0
# Replaces prometheus.yaml for the nodes of docker-compose.secure.yml, which need TLS and the token of their http.token.file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alarms.yaml]
scrape_configs:
  - job_name: varve
    scheme: https
    tls_config: {ca_file: /run/secrets/varve/ca.crt}
    authorization: {credentials_file: /run/secrets/varve/metrics.token}
    static_configs:
      - targets: ["varve-1:7180", "varve-2:7180", "varve-3:7180"]
