# SPDX-License-Identifier: Apache-2.0
# Gives the cluster of docker-compose.yml a remote store, on a volume that all nodes share:
#   ./compose-features add tiering
#   docker compose up -d
#
# docker compose down --volumes also deletes this volume, and with it the backups.

x-tiering: &tiering
  environment:
    VARVE_NODE_REMOTE_URL: file:///var/lib/varve-remote
  volumes:
    - remote:/var/lib/varve-remote

services:
  varve-1: *tiering
  varve-2: *tiering
  varve-3: *tiering
  varve-4: *tiering

volumes:
  remote:
