# SPDX-License-Identifier: Apache-2.0
# Adds the schema registry's REST API to the cluster of docker-compose.yml:
#   ./compose-features add schemas
#   docker compose up -d
#
#   from this host                    http://localhost:8081, 8181, 8281
#   from containers in this network   http://varve-1:8081, http://varve-2:8081, http://varve-3:8081
#
# It is a separate file because a container does not start if a host port is taken, for example by another registry.
# It can be combined with the other override files, in any order.

x-schemas: &schemas
  VARVE_SCHEMA_REGISTRY_BIND: 0.0.0.0:8081
  # This keeps web pages from reading the registry. Set it to "any" to connect under a public DNS name.
  VARVE_SCHEMA_REGISTRY_HOSTS: ${VARVE_SCHEMA_REGISTRY_HOSTS:-local}

services:
  varve-1:
    environment: *schemas
    ports:
      - 127.0.0.1:${VARVE_SCHEMAS_PORT_1:-8081}:8081

  varve-2:
    environment: *schemas
    ports:
      - 127.0.0.1:${VARVE_SCHEMAS_PORT_2:-8181}:8081

  varve-3:
    environment: *schemas
    ports:
      - 127.0.0.1:${VARVE_SCHEMAS_PORT_3:-8281}:8081

  varve-4:
    environment: *schemas
    ports:
      - 127.0.0.1:${VARVE_SCHEMAS_PORT_4:-8381}:8081
