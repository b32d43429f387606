# SPDX-License-Identifier: Apache-2.0
# Scrapes the nodes of docker-compose.yml. With security on, prometheus-secure.yaml replaces this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alarms.yaml]
scrape_configs:
  - job_name: varve
    static_configs:
      - targets: ["varve-1:7180", "varve-2:7180", "varve-3:7180"]
