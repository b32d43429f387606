# SPDX-License-Identifier: Apache-2.0
# Adds MQTT to the cluster of docker-compose.yml:
#   ./compose-features add mqtt
#   docker compose up -d
#
#                    from this host               from containers in this network
#   MQTT             localhost:1883, 1983, 2083   varve-1:1883, varve-2:1883, varve-3:1883
#   over WebSocket   localhost:8083, 8183, 8283   varve-1:8083, varve-2:8083, varve-3:8083
#
# It is a separate file because a container does not start if a host port is taken, for example by Mosquitto.
# Compose replaces a variable as a whole, so each list repeats the listeners of docker-compose.yml.

services:
  varve-1:
    environment:
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_1:-7171},network=0.0.0.0:9171@varve-1:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_1:-9092},kafka-network:kafka=0.0.0.0:9094@varve-1:9094,
        mqtt:mqtt=0.0.0.0:1883,mqtt-ws:mqtt-ws=0.0.0.0:8083
    ports:
      - 127.0.0.1:${VARVE_MQTT_PORT_1:-1883}:1883
      - 127.0.0.1:${VARVE_MQTT_WS_PORT_1:-8083}:8083

  varve-2:
    environment:
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_2:-7271},network=0.0.0.0:9171@varve-2:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_2:-9192},kafka-network:kafka=0.0.0.0:9094@varve-2:9094,
        mqtt:mqtt=0.0.0.0:1883,mqtt-ws:mqtt-ws=0.0.0.0:8083
    ports:
      - 127.0.0.1:${VARVE_MQTT_PORT_2:-1983}:1883
      - 127.0.0.1:${VARVE_MQTT_WS_PORT_2:-8183}:8083

  varve-3:
    environment:
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_3:-7371},network=0.0.0.0:9171@varve-3:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_3:-9292},kafka-network:kafka=0.0.0.0:9094@varve-3:9094,
        mqtt:mqtt=0.0.0.0:1883,mqtt-ws:mqtt-ws=0.0.0.0:8083
    ports:
      - 127.0.0.1:${VARVE_MQTT_PORT_3:-2083}:1883
      - 127.0.0.1:${VARVE_MQTT_WS_PORT_3:-8283}:8083

  varve-4:
    environment:
      VARVE_NODE_LISTENERS: >-
        host=0.0.0.0:7171@localhost:${VARVE_PORT_4:-7471},network=0.0.0.0:9171@varve-4:9171,
        kafka:kafka=0.0.0.0:9092@localhost:${VARVE_KAFKA_PORT_4:-9392},kafka-network:kafka=0.0.0.0:9094@varve-4:9094,
        mqtt:mqtt=0.0.0.0:1883,mqtt-ws:mqtt-ws=0.0.0.0:8083
    ports:
      - 127.0.0.1:${VARVE_MQTT_PORT_4:-2183}:1883
      - 127.0.0.1:${VARVE_MQTT_WS_PORT_4:-8383}:8083
