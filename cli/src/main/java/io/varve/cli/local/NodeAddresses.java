// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The loopback ports of a local node. Immutable.
 *
 * @param portBase the client port, from which the others are derived; the next nine ports are reserved for the node
 */
record NodeAddresses(int portBase) {
    static final int DEFAULT_PORT_BASE = 7171;
    static final int PORTS_BETWEEN_NODES = 100;
    static final int MAX_NODES = 9;
    private static final int PEER = 1;
    private static final int RAFT = 2;
    private static final int MQTT = 3;
    private static final int MQTT_WS = 4;
    private static final int SCHEMAS = 5;
    private static final int HTTP_API = 6;
    private static final int START = 8;
    private static final int HTTP = 9;
    private static final int KAFKA = 9092 - DEFAULT_PORT_BASE;
    private static final int PORT_MAX = 65535;

    static final int LAST_PORT_BASE = PORT_MAX - HTTP;

    NodeAddresses {
        if (portBase < 1 || portBase > LAST_PORT_BASE) {
            throw new IllegalArgumentException(
                    "the port base must be from 1 to " + LAST_PORT_BASE + ", not " + portBase);
        }
    }

    int publicPort() {
        return portBase;
    }

    int peerPort() {
        return portBase + PEER;
    }

    int raftPort() {
        return portBase + RAFT;
    }

    /**
     * Returns the port that {@code local up} binds as a lock while it starts the cluster. Without it, the nodes of a directory and of its copy could
     * start concurrently and form one cluster.
     */
    int startPort() {
        return portBase + START;
    }

    int httpPort() {
        return portBase + HTTP;
    }

    /** Returns empty if the port would be above the highest one. */
    OptionalInt port(OptionalListener listener) {
        int port = switch (listener) {
            case KAFKA -> portBase + KAFKA;
            case MQTT -> portFrom(1883, MQTT);
            case MQTT_WS -> portFrom(8083, MQTT_WS);
            case SCHEMAS -> portBase + SCHEMAS;
            case HTTP_API -> portFrom(8082, HTTP_API);
        };
        return port > PORT_MAX ? OptionalInt.empty() : OptionalInt.of(port);
    }

    /** The nodes of the default cluster count from the standard port. All others stay within their ten ports. */
    private int portFrom(int standardPort, int offset) {
        int shift = portBase - DEFAULT_PORT_BASE;
        boolean isDefault = shift >= 0 && shift < MAX_NODES * PORTS_BETWEEN_NODES && shift % PORTS_BETWEEN_NODES == 0;
        return isDefault ? standardPort + shift : portBase + offset;
    }

    /** Returns the address that the node advertises to clients. */
    String bootstrap() {
        return "localhost:" + publicPort();
    }

    /** Returns the addresses of the required listeners by name, with the client listener first. */
    Map<String, String> all() {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("public", bootstrap());
        all.put("peer", "127.0.0.1:" + peerPort());
        all.put("raft", "127.0.0.1:" + raftPort());
        all.put("http", "127.0.0.1:" + httpPort());
        return all;
    }

    Map<String, Integer> ports() {
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("public", publicPort());
        ports.put("peer", peerPort());
        ports.put("raft", raftPort());
        ports.put("http", httpPort());
        return ports;
    }
}
