# SPDX-License-Identifier: Apache-2.0
# For the nodes of docker-compose.yml. With security on, add to the job:
#   scheme: https
#   tls_config: {ca_file: ca.crt}
#   authorization: {credentials_file: token}     # what http.token.file of the nodes has
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alarms.yaml]
scrape_configs:
  - job_name: varve
    params: {deprecated: ["false"]}
    static_configs:
      - targets: ["varve-1:7180", "varve-2:7180", "varve-3:7180"]
