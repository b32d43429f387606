# SPDX-License-Identifier: Apache-2.0
# A cluster of three nodes, each with its own volume. docs/containers.md describes it. Start it with:
#   docker compose up -d
#
#                    from this host               from containers in this network
#   gRPC             localhost:7171, 7271, 7371   varve-1:9171, varve-2:9171, varve-3:9171
#   Kafka protocol   localhost:9092, 9192, 9292   varve-1:9094, varve-2:9094, varve-3:9094
#   console          http://localhost:7180
#
# Add any of these features, which .env then keeps for every later command. ./compose-features --help describes them.
#   ./compose-features add secure http mqtt schemas tiering four monitoring
#   docker compose up -d
# This file works with docker-compose 1.28 or later and with docker compose.

x-environment: &environment
  VARVE_NODE_CLUSTER_ID: ${VARVE_CLUSTER_ID:-VmFydmVDb21wb3NlRGVtbw}
  VARVE_NODE_QUORUM_VOTERS: 1@varve-1:7173:7172,2@varve-2:7173:7172,3@varve-3:7173:7172
  # Without docker-compose.secure.yml there is no authentication or TLS, so ports are published on 127.0.0.1 only.
  VARVE_NODE_SECURITY: open
  VARVE_NODE_PEER_BIND: 0.0.0.0:7172
  VARVE_NODE_RAFT_BIND: 0.0.0.0:7173
  VARVE_NODE_LOG_LEVEL: ${VARVE_LOG_LEVEL:-info}
  VARVE_NODE_AUTO_CREATE_TOPICS_ENABLE: ${VARVE_AUTO_CREATE_TOPICS:-true}
  # Connections through a published port do not come from the container's loopback address.
  VARVE_NODE_CONSOLE_CLIENTS: ${VARVE_CONSOLE_CLIENTS:-any}
  # Set it to false for a read-only console.
  VARVE_NODE_CONSOLE_ACTIONS: ${VARVE_CONSOLE_ACTIONS:-true}
  # Allows varve mirror create --source. Set it to false to accept only source files.
  VARVE_NODE_MIRROR_ALLOW_BOOTSTRAP: ${VARVE_MIRROR_BOOTSTRAP:-true}
  # Set it to none to start a node as a non-voter although the list of voters above names it.
  VARVE_INITIAL_VOTERS: ${VARVE_INITIAL_VOTERS:-}
  # The bootstrap addresses of the varve command inside a container (docker-compose exec varve-1 varve ...).
  VARVE_BOOTSTRAP: varve-1:9171,varve-2:9171,varve-3:9171
  VARVE_JAVA_OPTS: ${VARVE_JAVA_OPTS:-}
  VARVE_JAVA_OPTS_NODE: ${VARVE_JAVA_OPTS_NODE:-}

x-node: &node
  image: ${VARVE_IMAGE:-varve}
  # The image is built here. Anybody could publish one of that name in a registry.
  pull_policy: never
  # Nodes also restart after a reboot of the host, but not after docker-compose stop.
  restart: unless-stopped
  # A graceful shutdown transfers partition leadership and flushes the logs. It times out after 30 s.
  stop_grace_period: 40s
  # The node sizes its heap and direct memory from this limit.
  mem_limit: ${VARVE_MEMORY:-768m}
  # This repeats the Dockerfile's check, which Podman omits from the images that it builds.
  healthcheck:
    test: [CMD, /opt/varve/container/health]
    interval: 5s
    timeout: 5s
    start_period: 60s
    retries: 3

services:
  varve-1:
    <<: *node
    build:
      context: .
      args:
        BUILD_IMAGE: ${VARVE_BUILD_IMAGE:-}
        BASE_IMAGE: ${VARVE_BASE_IMAGE:-eclipse-temurin:25-jre}
    environment:
      <<: *environment
      VARVE_NODE_NODE_ID: 1
      VARVE_NODE_PEER_ADVERTISED: varve-1:7172
      VARVE_CONSOLE_ADVERTISED: localhost:${VARVE_HTTP_PORT_1:-7180}
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_1:-7171},network=0.0.0.0:9171@varve-1:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_1:-9092},kafka-network:kafka=0.0.0.0:9094@varve-1:9094
    ports:
      - 127.0.0.1:${VARVE_PORT_1:-7171}:7171
      - 127.0.0.1:${VARVE_KAFKA_PORT_1:-9092}:9092
      - 127.0.0.1:${VARVE_HTTP_PORT_1:-7180}:7180
    volumes:
      - varve-1:/var/lib/varve

  varve-2:
    <<: *node
    environment:
      <<: *environment
      VARVE_NODE_NODE_ID: 2
      VARVE_NODE_PEER_ADVERTISED: varve-2:7172
      VARVE_CONSOLE_ADVERTISED: localhost:${VARVE_HTTP_PORT_2:-7280}
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_2:-7271},network=0.0.0.0:9171@varve-2:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_2:-9192},kafka-network:kafka=0.0.0.0:9094@varve-2:9094
    ports:
      - 127.0.0.1:${VARVE_PORT_2:-7271}:7171
      - 127.0.0.1:${VARVE_KAFKA_PORT_2:-9192}:9092
      - 127.0.0.1:${VARVE_HTTP_PORT_2:-7280}:7180
    volumes:
      - varve-2:/var/lib/varve

  varve-3:
    <<: *node
    environment:
      <<: *environment
      VARVE_NODE_NODE_ID: 3
      VARVE_NODE_PEER_ADVERTISED: varve-3:7172
      VARVE_CONSOLE_ADVERTISED: localhost:${VARVE_HTTP_PORT_3:-7380}
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_3:-7371},network=0.0.0.0:9171@varve-3:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_3:-9292},kafka-network:kafka=0.0.0.0:9094@varve-3:9094
    ports:
      - 127.0.0.1:${VARVE_PORT_3:-7371}:7171
      - 127.0.0.1:${VARVE_KAFKA_PORT_3:-9292}:9092
      - 127.0.0.1:${VARVE_HTTP_PORT_3:-7380}:7180
    volumes:
      - varve-3:/var/lib/varve

  varve-4:
    <<: *node
    profiles: [four]
    environment:
      <<: *environment
      VARVE_NODE_NODE_ID: 4
      VARVE_NODE_PEER_ADVERTISED: varve-4:7172
      VARVE_CONSOLE_ADVERTISED: localhost:${VARVE_HTTP_PORT_4:-7480}
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_4:-7471},network=0.0.0.0:9171@varve-4:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_4:-9392},kafka-network:kafka=0.0.0.0:9094@varve-4:9094
    ports:
      - 127.0.0.1:${VARVE_PORT_4:-7471}:7171
      - 127.0.0.1:${VARVE_KAFKA_PORT_4:-9392}:9092
      - 127.0.0.1:${VARVE_HTTP_PORT_4:-7480}:7180
    volumes:
      - varve-4:/var/lib/varve

  prometheus:
    profiles: [monitoring]
    image: ${VARVE_PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yaml, --storage.tsdb.path=/prometheus]
    ports:
      - 127.0.0.1:${VARVE_PROMETHEUS_PORT:-9090}:9090
    volumes:
      # The option z labels a directory for containers, which SELinux requires.
      - ./deploy/prometheus:/etc/prometheus:ro,z

  grafana:
    profiles: [monitoring]
    image: ${VARVE_GRAFANA_IMAGE:-grafana/grafana:12.1.1}
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/boards/varve.json
    ports:
      - 127.0.0.1:${VARVE_GRAFANA_PORT:-3000}:3000
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro,z
      - ./deploy/grafana/boards:/etc/grafana/boards:ro,z

volumes:
  varve-1:
  varve-2:
  varve-3:
  varve-4:
