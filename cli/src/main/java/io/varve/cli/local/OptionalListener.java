// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

/** A listener that a local node starts without if its port is taken, as it is when Kafka or Mosquitto runs. */
enum OptionalListener {
    KAFKA("kafka", "kafka", "Kafka"),
    MQTT("mqtt", "mqtt", "MQTT"),
    MQTT_WS("mqtt-ws", "mqttWebSocket", "MQTT WebSocket"),
    SCHEMAS("schema-registry", "schemaRegistry", "schema registry"),
    HTTP_API("http", "httpApi", "HTTP API");

    /** The listener's protocol in node.yaml. */
    final String protocol;

    final String jsonName;
    final String title;

    OptionalListener(String protocol, String jsonName, String title) {
        this.protocol = protocol;
        this.jsonName = jsonName;
        this.title = title;
    }

    /** The listener's name in node.yaml. */
    String listenerName() {
        return switch (this) {
            case SCHEMAS -> "schemas";
            case HTTP_API -> "http-api";
            default -> protocol;
        };
    }
}
