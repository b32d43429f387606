# SPDX-License-Identifier: Apache-2.0
# Turns on TLS and authentication for every port of the nodes in docker-compose.yml and the other override files:
#   ./compose-features add secure
#   docker compose up -d
#
# Clients trust secrets/ca.crt, and log in as admin with secrets/admin.password.
# Only its owner can read the directory secrets, and the nodes run as another user. The service secrets therefore gives each
# node a copy of its own files in a volume. It runs before the nodes start, and creates the files that are missing.
# This file needs docker-compose 1.29 or later, or docker compose.

x-secure: &secure
  depends_on:
    secrets:
      condition: service_completed_successfully
  environment:
    VARVE_NODE_SECURITY: "on"
    VARVE_NODE_TLS_DIRECTORY: /run/secrets/varve
    VARVE_NODE_ADMIN_FILE: /run/secrets/varve/admin
    VARVE_NODE_HTTP_TOKEN_FILE: /run/secrets/varve/metrics.token
    # The login of the varve command inside a container.
    VARVE_CA: /run/secrets/varve/ca.crt
    VARVE_USER: admin
    VARVE_PASSWORD_FILE: /run/secrets/varve/admin.password

services:
  secrets:
    image: ${VARVE_IMAGE:-varve}
    pull_policy: never
    entrypoint: [/opt/varve/container/secrets, /secrets, /volumes]
    user: root
    network_mode: none
    # Under SELinux, this lets it write ./secrets without a label that would open the CA's key to other containers.
    security_opt: ["label=disable"]
    healthcheck:
      disable: true
    # Otherwise each run would leave an anonymous volume behind.
    tmpfs: [/var/lib/varve]
    volumes:
      # ./compose-features creates this directory. Without the bind option, Compose would create a missing one for root.
      # docker-compose 1.29 does not know create_host_path, which has the same effect.
      - {type: bind, source: ./secrets, target: /secrets, bind: {propagation: rprivate}}
      - secrets-1:/volumes/node-1
      - secrets-2:/volumes/node-2
      - secrets-3:/volumes/node-3
      - secrets-4:/volumes/node-4
      - secrets-prometheus:/volumes/prometheus

  varve-1:
    <<: *secure
    volumes:
      - secrets-1:/run/secrets/varve:ro

  varve-2:
    <<: *secure
    volumes:
      - secrets-2:/run/secrets/varve:ro

  varve-3:
    <<: *secure
    volumes:
      - secrets-3:/run/secrets/varve:ro

  varve-4:
    <<: *secure
    volumes:
      - secrets-4:/run/secrets/varve:ro

  prometheus:
    depends_on:
      secrets:
        condition: service_completed_successfully
    command: [--config.file=/etc/prometheus/prometheus-secure.yaml, --storage.tsdb.path=/prometheus]
    volumes:
      - secrets-prometheus:/run/secrets/varve:ro

volumes:
  secrets-1:
  secrets-2:
  secrets-3:
  secrets-4:
  secrets-prometheus:
