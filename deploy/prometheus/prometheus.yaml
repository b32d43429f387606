# SPDX-License-Identifier: Apache-2.0
# Scrapes the nodes of docker-compose.yml. If security is on, add these lines to the job:
#   scheme: https
#   tls_config: {ca_file: ca.crt}
#   authorization: {credentials_file: token}     # the token in the nodes' http.token.file
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alarms.yaml]
scrape_configs:
  - job_name: varve
    params: {deprecated: ["false"]}
    static_configs:
      - targets: ["varve-1:7180", "varve-2:7180", "varve-3:7180"]
