# SPDX-License-Identifier: Apache-2.0
# Adds the HTTP API to the cluster of docker-compose.yml:
#   ./compose-features add http
#   docker compose up -d
#
#   from this host                    http://localhost:8082, 8182, 8282
#   from containers in this network   http://varve-1:8082, http://varve-2:8082, http://varve-3:8082
#
# It is a separate file because a container does not start if a host port is taken, for example by a REST proxy.
# It can be combined with the other override files, in any order.

x-http: &http
  VARVE_HTTP_API_BIND: 0.0.0.0:8082
  # The public DNS names under which clients connect, and the web pages that may use the API; both are lists.
  VARVE_NODE_HTTP_API_HOSTS: ${VARVE_HTTP_API_HOSTS:-}
  VARVE_NODE_HTTP_API_ORIGINS: ${VARVE_HTTP_API_ORIGINS:-}

services:
  varve-1:
    environment: *http
    ports:
      - 127.0.0.1:${VARVE_HTTP_API_PORT_1:-8082}:8082

  varve-2:
    environment: *http
    ports:
      - 127.0.0.1:${VARVE_HTTP_API_PORT_2:-8182}:8082

  varve-3:
    environment: *http
    ports:
      - 127.0.0.1:${VARVE_HTTP_API_PORT_3:-8282}:8082

  varve-4:
    environment: *http
    ports:
      - 127.0.0.1:${VARVE_HTTP_API_PORT_4:-8382}:8082
