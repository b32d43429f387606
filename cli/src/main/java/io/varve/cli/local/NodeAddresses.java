// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Where a local node listens, all on loopback and counted from one port. Immutable.
 *
 * @param portBase the public port; other nodes come to the one after it, the metadata quorum has the second after it, HTTP the ninth, and the rest up to that
 *     is kept free for the node's other ports
 */
record NodeAddresses(int portBase) {
    static final int DEFAULT_PORT_BASE = 7171;
    private static final int PEER = 1;
    private static final int RAFT = 2;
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
     * Taken by whoever starts this node and its cluster, as long as that takes: two directories with the same ports, as a
     * copy and its original, would else find themselves in one cluster.
     */
    int startPort() {
        return portBase + START;
    }

    int httpPort() {
        return portBase + HTTP;
    }

    /** Kafka's own port for the first node of an ordinary cluster; empty where there is none so far up. */
    OptionalInt kafkaPort() {
        return portBase + KAFKA > PORT_MAX ? OptionalInt.empty() : OptionalInt.of(portBase + KAFKA);
    }

    /** What clients are told. */
    String bootstrap() {
        return "localhost:" + publicPort();
    }

    /** Name and address of each listener, the public one first. */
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
